package journal_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestRecoveryFromAnotherSource: if the node that the writer names does not send the segment, it is fetched from one that has it
// finalized with exactly that range.
func TestRecoveryFromAnotherSource(t *testing.T) {
	const named, second, third = "http://jn1:8480/a", "http://jn2:8480/b", "http://jn3:8480/c"
	good := jt.SegmentFile(1, 4)
	refusing := errors.New("404")
	for _, c := range []struct {
		name    string
		files   map[string][]byte // the file served at each URL; any other URL returns an error
		sources []string          // the peers that have the finalized segment
		asked   []string          // the expected requests, in order
		from    string            // the expected source of the accepted copy, or "" if the call fails
		err     string
	}{
		{"named source succeeds", map[string][]byte{named: good}, []string{second}, []string{named}, named, ""},
		{"fallback succeeds", map[string][]byte{second: good}, []string{second}, []string{named, second}, second, ""},
		{"named source has the wrong end", map[string][]byte{named: jt.SegmentFile(1, 3), second: good}, []string{second},
			[]string{named, second}, second, ""},
		{"first fallback is bad too", map[string][]byte{second: jt.SegmentFile(1, 5), third: good}, []string{second, third},
			[]string{named, second, third}, third, ""},
		{"named source is not retried", nil, []string{named, second}, []string{named, second}, "", "404"},
		{"no fallback exists", map[string][]byte{second: good}, nil, []string{named}, "", "404"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var asked []string
			env := jt.NewEnv(memfs.New(), jt.FetchFunc(func(_ context.Context, url string, dst io.Writer) (int64, error) {
				asked = append(asked, url)
				file, has := c.files[url]
				if !has {
					return 0, refusing
				}
				n, err := dst.Write(file)
				return int64(n), err
			}))
			env.Peers = &jt.Peers{URLs: c.sources}
			from := ""
			env.Events = func(_ string, e journal.Event) {
				if e, ok := e.(journal.RecoveryAccepted); ok {
					from = e.From
				}
			}
			failed := jt.RecordEvents[journal.SourceFailed](&env.Events)
			j := jt.Open(t, env)
			jt.Must(t, j.Format(jt.FormatRequest()))
			w := jt.NewWriter(t, j, 3)
			err := j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 1, End: 4}, named)
			if from != c.from || (err == nil) != (c.from != "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("downloaded from %q, error %v", from, err)
			}
			if !slices.Equal(asked, c.asked) {
				t.Errorf("asked %q, want %q", asked, c.asked)
			}
			if len(c.sources) == 0 && len(*failed) > 0 || len(asked) > 1 && (len(*failed) == 0 || (*failed)[0].From != named) {
				t.Errorf("SourceFailed events = %+v; want the named source reported only if fallbacks were tried", *failed)
			}
			for _, url := range asked[1:] {
				if slices.ContainsFunc(*failed, func(e journal.SourceFailed) bool { return e.From == url }) == (url == from) {
					t.Errorf("%s was tried, and must be reported only if it failed: %+v", url, *failed)
				}
			}
			if err == nil {
				jt.Must(t, j.FinalizeLogSegment(w.Info(), 1, 4))
			}
		})
	}
}

// TestFallbackSourcesHaveTimeout: the download from the source that the writer names has no time limit, as in Java, but the fallback
// sources share one minute, which is how long the writer waits.
func TestFallbackSourcesHaveTimeout(t *testing.T) {
	var asked []string
	env := jt.NewEnv(memfs.New(), jt.FetchFunc(func(ctx context.Context, url string, _ io.Writer) (int64, error) {
		asked = append(asked, url)
		return 0, errors.Join(errors.New("404"), ctx.Err())
	}))
	env.Peers = &jt.Peers{URLs: []string{"http://jn2:8480/b", "http://jn3:8480/c"}}
	var limit time.Duration
	env.Within = func(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
		limit = d
		ctx, cancel := context.WithCancel(ctx)
		cancel() // the timeout expires immediately
		return ctx, cancel
	}
	j := jt.Open(t, env)
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 3)
	err := j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 1, End: 4}, "http://jn1:8480/a")
	if err == nil || !slices.Equal(asked, []string{"http://jn1:8480/a"}) || limit != time.Minute {
		t.Errorf("%v; asked %q, limit %v", err, asked, limit)
	}
}

// TestLocalErrorEndsDownload: after an error of this node's disk no other source is asked.
func TestLocalErrorEndsDownload(t *testing.T) {
	full := false
	env := jt.NewEnv(memfs.Inject(memfs.New(), func(op memfs.Op) error {
		if full && op.Kind == "writeat" && strings.HasSuffix(op.Path, ".part") {
			return jt.ErrDisk
		}
		return nil
	}), jt.FetchBytes(jt.SegmentFile(1, 4)))
	env.Peers = &jt.Peers{URLs: []string{"http://jn2:8480/b"}}
	tried := 0
	env.Events = func(_ string, e journal.Event) {
		if _, ok := e.(journal.SourceFailed); ok {
			tried++
		}
	}
	j := jt.Open(t, env)
	jt.Must(t, j.Format(jt.FormatRequest()))
	w := jt.NewWriter(t, j, 3)
	full = true
	err := j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 1, End: 4}, "http://jn1:8480/a")
	if !errors.Is(err, jt.ErrDisk) || tried != 0 {
		t.Errorf("%v, and %d sources are reported as failed", err, tried)
	}
}

// TestWrongDownloads: a download that does not hold exactly the accepted transactions changes nothing; Java does not check it.
func TestWrongDownloads(t *testing.T) {
	damaged, after := jt.SegmentFile(4, 9), jt.SegmentFile(4, 12)
	damaged[8+2*jt.FrameLen+15] ^= 1
	after[8+6*jt.FrameLen+15] ^= 1
	for name, data := range map[string][]byte{
		"too short": jt.SegmentFile(4, 8), "too long": jt.SegmentFile(4, 10), "another segment": jt.SegmentFile(5, 9), "empty": jt.SegmentFile(4, 3),
		"no header": {}, "damaged": damaged, "damaged after the end": after,
	} {
		t.Run(name, func(t *testing.T) {
			mem := memfs.New()
			j, _ := jt.Written(t, jt.NewEnv(mem, jt.FetchBytes(data)))
			w := jt.NewWriter(t, j, 2)
			before := jt.Names(t, mem, jt.Root+"/current")
			err := j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 9, InProgress: true}, "x")
			jt.WantError(t, err, javaerr.IOException, "4 to 9 were expected")
			if after := jt.Names(t, mem, jt.Root+"/current"); strings.Join(after, " ") != strings.Join(before, " ") {
				t.Errorf("the files changed to %v from %v", after, before)
			}
			answer, err := j.PrepareRecovery(w.Info(), 4)
			jt.Must(t, err)
			if answer.HasAccepted || answer.Segment == nil || answer.Segment.End != 8 {
				t.Errorf("prepareRecovery = %+v with segment %v, want the original segment", answer, answer.Segment)
			}
		})
	}
}
