package compat_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
)

// TestRecovery_Downloads: a node downloads the edits that it lacks during a recovery, and an interrupted download
// changes nothing. Hadoop's QuorumJournalManager recovers segments that are incomplete on the third node. A proxy in
// front of each node counts, truncates, or stalls its HTTP responses. In all but one case the second node is down, so
// the recovery needs the third.
func TestRecovery_Downloads(t *testing.T) {
	onReleases(t, releases{Long: "all"}, downloads)
}

func downloads(t *testing.T, ctx context.Context, site *hadoop.Site) {
	s := newStream(t, ctx, site)
	s.do("format", "open")
	s.segment()
	for _, c := range []struct {
		name    string
		recover func(r *recoveryCase)
	}{
		{"short log", (*recoveryCase).shortLog},
		{"lost segment", (*recoveryCase).lostSegment},
		{"cut, the others suffice", (*recoveryCase).cutWithQuorum},
		{"cut, then tried again", (*recoveryCase).cutAndRetried},
		{"killed in the download", (*recoveryCase).killedInDownload},
		{"killed between record and rename", (*recoveryCase).killedBeforeRename},
	} {
		t.Logf("--- %s", c.name)
		r := &recoveryCase{stream: s}
		c.recover(r)
		s.segment()
	}
	s.finish()
}

// cutAfter is the byte offset at which responses are truncated or stalled. It lies after the header and first
// transactions of a 1 MiB segment file.
const cutAfter = 5000

// A recoveryCase is a test case in which the third node has only the start of the segment to be recovered.
type recoveryCase struct {
	*stream
	first int64 // first txid of the segment
	short int64 // last txid of the segment on the third node
}

// fallBehind starts a segment on all nodes, kills the third node, writes more edits, and abandons the segment without
// finalizing it.
func (r *recoveryCase) fallBehind() {
	r.t.Helper()
	r.first = r.last + 1
	r.do("start")
	r.write(5)
	r.awaitTxID(r.last, true, r.nodes...)
	r.short = r.last
	r.nodes[2].Kill()
	r.write(20)
	r.awaitTxID(r.last, true, r.nodes[:2]...)
	r.do("abandon")
}

// fallBehindAlone calls fallBehind, kills the second node, and restarts the third.
func (r *recoveryCase) fallBehindAlone() {
	r.t.Helper()
	r.fallBehind()
	r.nodes[1].Kill()
	check(r.t, r.nodes[2].Start(r.ctx))
}

func (r *recoveryCase) shortLog() {
	r.fallBehindAlone()
	r.requireRecovery(true)
}

func (r *recoveryCase) lostSegment() {
	r.fallBehind()
	r.nodes[1].Kill()
	check(r.t, os.Remove(r.inProgress(r.nodes[2])))
	check(r.t, r.nodes[2].Start(r.ctx))
	r.requireRecovery(true)
}

// cutWithQuorum truncates the third node's download while the other two nodes form a quorum. The recovery must succeed
// and leave the third node's segment unchanged.
func (r *recoveryCase) cutWithQuorum() {
	r.fallBehind()
	check(r.t, r.nodes[2].Start(r.ctx))
	for _, f := range r.fronts {
		f.Cut(cutAfter)
	}
	before := r.requests()
	r.do("open")
	r.awaitTxID(r.last, false, r.nodes[:2]...)
	// Once the third node has written the next segment, it must have processed all calls of the recovery.
	r.segment()
	if r.requests() == before {
		r.t.Error("the third node asked for nothing: this shows nothing")
	}
	r.unchanged()
	r.heal()
}

// cutAndRetried truncates the third node's download while the quorum depends on that node. The recovery must fail, and
// a second attempt must succeed.
func (r *recoveryCase) cutAndRetried() {
	r.fallBehindAlone()
	r.fronts[0].Cut(cutAfter)
	before := r.requests()
	r.mustFail("open")
	if r.requests() == before {
		r.t.Error("the third node asked for nothing: this shows nothing")
	}
	r.unchanged()
	r.heal()
	r.requireRecovery(true)
}

// killedInDownload kills the third node when it has received the first part of the segment.
func (r *recoveryCase) killedInDownload() {
	r.fallBehindAlone()
	r.fronts[0].Stall(cutAfter)
	opened := make(chan error, 1)
	go func() {
		_, err := r.writer.Do(r.ctx, "open")
		opened <- err
	}()
	r.await("the download has begun", func() error {
		if found := r.downloads(r.nodes[2]); len(found) == 1 {
			if info, err := os.Stat(found[0]); err != nil || info.Size() > 0 {
				return err
			}
		}
		return fmt.Errorf("downloads %v", r.downloads(r.nodes[2]))
	})
	r.nodes[2].Kill()
	if err := <-opened; err == nil {
		r.t.Error("the recovery succeeded without a quorum")
	}
	if left := r.downloads(r.nodes[2]); len(left) != 1 {
		r.t.Errorf("the kill left downloads %v: this shows nothing", left)
	}
	if r.hasRecord() {
		r.t.Error("there is a recovery record, of a download that is not complete")
	}
	r.unchangedSegment()
	r.heal()
	check(r.t, r.nodes[2].Start(r.ctx))
	r.requireRecovery(true)
}

// killedBeforeRename kills the third node after it has stored the download and the recovery record, just before it
// renames the download. After a restart, the node must have the segment without downloading it again.
func (r *recoveryCase) killedBeforeRename() {
	if _, err := exec.LookPath("strace"); err != nil && r.nodes[2].Kind == hadoop.Java {
		if hadoop.Required() {
			r.t.Fatal(err)
		}
		r.t.Logf("SKIPPED for Java's node: %v", err)
		return
	}
	r.fallBehind()
	r.nodes[1].Kill()
	r.killAtRename(r.nodes[2])
	check(r.t, r.nodes[2].Start(r.ctx))
	r.mustFail("open")
	if code, err := r.nodes[2].ExitCode(r.ctx); err != nil || code != -1 {
		r.t.Fatalf("the node ended with %d, %v; want a kill", code, err)
	}
	if left := r.downloads(r.nodes[2]); len(left) != 1 || !r.hasRecord() {
		r.t.Errorf("downloads %v, record %v: this is not the moment between record and rename", left, r.hasRecord())
	}
	r.unchangedSegment()
	r.nodes[2].Use(journalnode(r.t))
	r.nodes[2].Under = nil
	check(r.t, r.nodes[2].Start(r.ctx))
	r.requireRecovery(false)
}

// killAtRename arranges for the next process of j to die just before it renames a download. For gojn it uses a
// fault-injecting build; for Java, strace sends SIGKILL at the system call.
func (r *recoveryCase) killAtRename(j *hadoop.JournalNode) {
	r.t.Helper()
	if j.Kind == hadoop.Ours {
		plan := filepath.Join(r.site.Dir, "kill-before")
		check(r.t, os.WriteFile(plan, []byte(fmt.Sprintf("rename /paxos/%d; rename /%s", r.first, filepath.Base(r.inProgress(j)))), 0o644))
		j.Use(faultyBinary(r.t, r.site, "kill-before="+plan))
		return
	}
	var promised int64
	for _, node := range r.nodes {
		text := must(os.ReadFile(filepath.Join(node.Current(hadoop.JournalID), "last-promised-epoch")))(r.t)
		promised = max(promised, must(strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64))(r.t))
	}
	const calls = "rename,renameat,renameat2"
	j.Under = []string{"strace", "-f", "-qq", "-o", os.DevNull, "-P", fmt.Sprintf("%s.epoch=%d", r.inProgress(j), promised+1),
		"-e", "trace=" + calls, "-e", "inject=" + calls + ":error=EIO:signal=SIGKILL"}
}

// requireRecovery opens a new writer, which must recover the segment with the first and third nodes, and compares their
// copies. The downloads argument specifies whether a download is expected.
func (r *recoveryCase) requireRecovery(downloads bool) {
	r.t.Helper()
	before := r.requests()
	r.do("open")
	r.awaitTxID(r.last, false, r.nodes[0], r.nodes[2])
	if got := r.requests() > before; got != downloads {
		r.t.Errorf("the segment %d-%d, of which %s had %d, was downloaded: %v, want %v", r.first, r.last,
			r.nodes[2].Name, r.short, got, downloads)
	}
	source, copied := r.finalized(r.nodes[0]), r.finalized(r.nodes[2])
	if _, problems := oracle.CheckSame(source, copied); len(problems) > 0 || len(copied.Segments) != 1 {
		r.t.Errorf("the recovered segment: %q (%d segments)", problems, len(copied.Segments))
	}
	if r.hasRecord() {
		r.t.Error("the recovery record is still there")
	}
	check(r.t, r.revive(r.nodes[1]))
}

// finalized returns the finalized copy of the recovered segment on j.
func (r *recoveryCase) finalized(j *hadoop.JournalNode) oracle.Copy {
	r.t.Helper()
	all := must(oracle.ReadCopy(j.Name, j.Current(hadoop.JournalID)))(r.t)
	one := oracle.Copy{Node: j.Name}
	for _, s := range all.Segments {
		if s.First == r.first && !s.InProgress {
			one.Segments = append(one.Segments, s)
		}
	}
	return one
}

// unchanged checks that a failed download has neither changed the third node's segment nor left any files behind.
func (r *recoveryCase) unchanged() {
	r.t.Helper()
	if left := r.downloads(r.nodes[2]); len(left) != 0 {
		r.t.Errorf("a failed download left %v", left)
	}
	if r.hasRecord() {
		r.t.Error("a failed download left a recovery record")
	}
	r.unchangedSegment()
}

func (r *recoveryCase) unchangedSegment() {
	r.t.Helper()
	for _, s := range must(oracle.ReadJournal(r.nodes[2].Current(hadoop.JournalID)))(r.t) {
		if s.First == r.first {
			if !s.InProgress || s.Last != r.short {
				r.t.Errorf("the third node's segment is %s up to %d now, was up to %d", s.Name, s.Last, r.short)
			}
			return
		}
	}
	r.t.Errorf("the third node's segment %d is gone", r.first)
}

func (r *recoveryCase) inProgress(j *hadoop.JournalNode) string {
	return filepath.Join(j.Current(hadoop.JournalID), fmt.Sprintf("edits_inprogress_%019d", r.first))
}

// downloads returns the paths of the downloaded copies on j that have not yet been renamed into place.
func (r *recoveryCase) downloads(j *hadoop.JournalNode) []string {
	r.t.Helper()
	return must(filepath.Glob(r.inProgress(j) + ".epoch=*"))(r.t)
}

// hasRecord reports whether the third node has a recovery record of the segment.
func (r *recoveryCase) hasRecord() bool {
	_, err := os.Stat(filepath.Join(r.nodes[2].Current(hadoop.JournalID), "paxos", fmt.Sprint(r.first)))
	return err == nil
}

// await waits until ready returns nil.
func (s *stream) await(what string, ready func() error) {
	s.t.Helper()
	if err := poll.UntilNil(s.ctx, time.Minute, 10*time.Millisecond, ready); err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
}
