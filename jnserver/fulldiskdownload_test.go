package jnserver_test

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// TestRecoveryDownloadOnAFullDisk: a recovery's download may use three quarters of the space reserved for segments, but
// none for padding. After a download that does not fit, a segment can still be started.
func TestRecoveryDownloadOnAFullDisk(t *testing.T) {
	padding := func(n int) string { return strings.Repeat(string([]byte{editlog.OpInvalid}), n) }
	endsLikePadding := "a"
	for !bytes.HasSuffix(jt.FrameWith(9, endsLikePadding), []byte(padding(1))) {
		endsLikePadding += "a"
	}
	for name, tt := range map[string]struct {
		body string
		fits bool
	}{
		"short":                   {"x", true},
		"ends like padding":       {endsLikePadding, true},
		"padding within the data": {"x" + padding(200_000) + "x", true},
		"a MiB":                   {strings.Repeat("x", 1<<20), true},
		"too long":                {strings.Repeat("x", 1200<<10), false},
	} {
		t.Run(name, func(t *testing.T) {
			data := append(jt.SegmentFile(4, 8), jt.FrameWith(9, tt.body)...)
			mem, j, _, _ := fullJournal(t, syscall.ENOSPC)
			jt.Must(t, j.Close())
			env := jnservertest.NewEnv(mem, jt.FetchFunc(func(_ context.Context, _ string, dst io.Writer) (n int64, err error) {
				for part := range slices.Chunk([]byte(string(data)+padding(2<<20)), 32<<10) {
					if _, err := dst.Write(part); err != nil {
						return n, err
					}
					n += int64(len(part))
				}
				return n, nil
			}))
			env.Reserve = fulldisk.DefaultReserve
			j = jnservertest.Open(t, env)
			w := jt.NewWriter(t, j, 2)
			err := j.AcceptRecovery(t.Context(), w.Info(), journal.SegmentState{Start: 4, End: 9, InProgress: true}, "copy")
			if tt.fits {
				jt.Must(t, err)
				jt.Must(t, j.FinalizeLogSegment(w.Info(), 4, 9))
				got := jt.ReadFile(t, mem.CrashClone(nil), jt.Root+"/current/"+storage.FinalizedName(4, 9))
				if !bytes.HasPrefix(got, data) || len(got) > len(data)+4096 {
					t.Errorf("the copy has %d bytes for %d, or others", len(got), len(data))
				}
			} else if !vfs.NoSpace(err) {
				t.Errorf("the copy: %v", err)
			}
			jt.Must(t, j.StartLogSegment(w.Info(), 10, jt.Layout))
		})
	}
}
