package scenarios

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
)

// Downloads checks that a recovery makes a node download the edits that it lacks, and that an interrupted download changes nothing.
func Downloads(t *testing.T, ctx context.Context, site *hadoop.Site) {
	s := newStream(t, ctx, site)
	s.Do("format", "open")
	s.Segment()
	for _, c := range []struct {
		name    string
		recover func(r *RecoveryCase)
	}{
		{"short log", (*RecoveryCase).shortLog},
		{"lost segment", (*RecoveryCase).lostSegment},
		{"cut, the others suffice", (*RecoveryCase).cutWithQuorum},
		{"cut, then tried again", (*RecoveryCase).cutAndRetried},
		{"killed in the download", (*RecoveryCase).killedInDownload},
		{"killed between record and rename", (*RecoveryCase).killedBeforeRename},
	} {
		t.Logf("--- %s", c.name)
		r := &RecoveryCase{Stream: s}
		c.recover(r)
		s.Segment()
	}
	s.Finish()
}

// cutAfter is the byte offset at which responses are truncated or stalled. It lies after the header and first
// transactions of a 1 MiB segment file.
const cutAfter = 5000

// A RecoveryCase is a test case in which the third node has only the start of the segment to be recovered.
type RecoveryCase struct {
	*Stream
	First int64 // first txid of the segment
	short int64 // last txid of the segment on the third node
}

// fallBehind starts a segment on all nodes, kills the third node, writes more edits, and abandons the segment without
// finalizing it.
func (r *RecoveryCase) fallBehind() {
	r.T.Helper()
	r.First = r.Last + 1
	r.Do("start")
	r.Write(5)
	r.AwaitTxID(r.Last, true, r.Nodes...)
	r.short = r.Last
	r.Nodes[2].Kill()
	r.Write(20)
	r.AwaitTxID(r.Last, true, r.Nodes[:2]...)
	r.Do("abandon")
}

// fallBehindAlone calls fallBehind, kills the second node, and restarts the third.
func (r *RecoveryCase) fallBehindAlone() {
	r.T.Helper()
	r.fallBehind()
	r.Nodes[1].Kill()
	check(r.T, r.Nodes[2].Start(r.Ctx))
}

func (r *RecoveryCase) shortLog() {
	r.fallBehindAlone()
	r.requireRecovery(true)
}

func (r *RecoveryCase) lostSegment() {
	r.fallBehind()
	r.Nodes[1].Kill()
	check(r.T, os.Remove(r.inProgress(r.Nodes[2])))
	check(r.T, r.Nodes[2].Start(r.Ctx))
	r.requireRecovery(true)
}

// cutWithQuorum truncates the third node's download while the other two nodes form a quorum. The recovery must succeed
// and leave the third node's segment unchanged.
func (r *RecoveryCase) cutWithQuorum() {
	r.fallBehind()
	check(r.T, r.Nodes[2].Start(r.Ctx))
	for _, f := range r.fronts {
		f.Cut(cutAfter)
	}
	before := r.requests()
	r.Do("open")
	r.AwaitTxID(r.Last, false, r.Nodes[:2]...)
	// Once the third node has written the next segment, it must have processed all calls of the recovery.
	r.Segment()
	if r.requests() == before {
		r.T.Error("the third node asked for nothing: this shows nothing")
	}
	r.unchanged()
	r.heal()
}

// cutAndRetried truncates the third node's download while the quorum depends on that node. The recovery must fail, and
// a second attempt must succeed.
func (r *RecoveryCase) cutAndRetried() {
	r.fallBehindAlone()
	r.fronts[0].Cut(cutAfter)
	before := r.requests()
	r.mustFail("open")
	if r.requests() == before {
		r.T.Error("the third node asked for nothing: this shows nothing")
	}
	r.unchanged()
	r.heal()
	r.requireRecovery(true)
}

// killedInDownload kills the third node when it has received the first part of the segment.
func (r *RecoveryCase) killedInDownload() {
	r.fallBehindAlone()
	r.fronts[0].Stall(cutAfter)
	opened := make(chan error, 1)
	go func() {
		_, err := r.Writer.Do(r.Ctx, "open")
		opened <- err
	}()
	r.Await("the download has begun", func() error {
		if found := r.downloads(r.Nodes[2]); len(found) == 1 {
			if info, err := os.Stat(found[0]); err != nil || info.Size() > 0 {
				return err
			}
		}
		return fmt.Errorf("downloads %v", r.downloads(r.Nodes[2]))
	})
	r.Nodes[2].Kill()
	if err := <-opened; err == nil {
		r.T.Error("the recovery succeeded without a quorum")
	}
	if left := r.downloads(r.Nodes[2]); len(left) != 1 {
		r.T.Errorf("the kill left downloads %v: this shows nothing", left)
	}
	if r.hasRecord() {
		r.T.Error("there is a recovery record, of a download that is not complete")
	}
	r.unchangedSegment()
	r.heal()
	check(r.T, r.Nodes[2].Start(r.Ctx))
	r.requireRecovery(true)
}

// killedBeforeRename kills the third node after it has stored the download and the recovery record, just before it
// renames the download. After a restart, the node must have the segment without downloading it again.
func (r *RecoveryCase) killedBeforeRename() {
	if _, err := exec.LookPath("strace"); err != nil && r.Nodes[2].Kind == hadoop.Java {
		if hadoop.Required() {
			r.T.Fatal(err)
		}
		r.T.Logf("SKIPPED for Java's node: %v", err)
		return
	}
	r.fallBehind()
	r.Nodes[1].Kill()
	r.killAtRename(r.Nodes[2])
	check(r.T, r.Nodes[2].Start(r.Ctx))
	r.mustFail("open")
	if code, err := r.Nodes[2].ExitCode(r.Ctx); err != nil || code != -1 {
		r.T.Fatalf("the node ended with %d, %v; want a kill", code, err)
	}
	if left := r.downloads(r.Nodes[2]); len(left) != 1 || !r.hasRecord() {
		r.T.Errorf("downloads %v, record %v: this is not the moment between record and rename", left, r.hasRecord())
	}
	r.unchangedSegment()
	r.Nodes[2].Use(harness.Binary(r.T))
	r.Nodes[2].Under = nil
	check(r.T, r.Nodes[2].Start(r.Ctx))
	r.requireRecovery(false)
}

// killAtRename arranges for the next process of j to die just before it renames a download. For gojn it uses a
// fault-injecting build; for Java, strace sends SIGKILL at the system call.
func (r *RecoveryCase) killAtRename(j *hadoop.JournalNode) {
	r.T.Helper()
	if j.Kind == hadoop.Ours {
		plan := filepath.Join(r.Site.Dir, "kill-before")
		check(r.T, os.WriteFile(plan, []byte(fmt.Sprintf("rename /paxos/%d; rename /%s", r.First, filepath.Base(r.inProgress(j)))), 0o644))
		j.Use(harness.FaultyBinary(r.T, r.Site, "kill-before="+plan))
		return
	}
	var promised int64
	for _, node := range r.Nodes {
		text := must(os.ReadFile(filepath.Join(node.Current(hadoop.JournalID), "last-promised-epoch")))(r.T)
		promised = max(promised, must(strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64))(r.T))
	}
	const calls = "rename,renameat,renameat2"
	j.Under = []string{"strace", "-f", "-qq", "-o", os.DevNull, "-P", fmt.Sprintf("%s.epoch=%d", r.inProgress(j), promised+1),
		"-e", "trace=" + calls, "-e", "inject=" + calls + ":error=EIO:signal=SIGKILL"}
}

// requireRecovery opens a new writer, which must recover the segment with the first and third nodes, and compares their
// copies. The downloads argument specifies whether a download is expected.
func (r *RecoveryCase) requireRecovery(downloads bool) {
	r.T.Helper()
	before := r.requests()
	r.Do("open")
	r.AwaitTxID(r.Last, false, r.Nodes[0], r.Nodes[2])
	if got := r.requests() > before; got != downloads {
		r.T.Errorf("the segment %d-%d, of which %s had %d, was downloaded: %v, want %v", r.First, r.Last,
			r.Nodes[2].Name, r.short, got, downloads)
	}
	source, copied := r.Finalized(r.Nodes[0]), r.Finalized(r.Nodes[2])
	if _, problems := oracle.CheckSame(source, copied); len(problems) > 0 || len(copied.Segments) != 1 {
		r.T.Errorf("the recovered segment: %q (%d segments)", problems, len(copied.Segments))
	}
	if r.hasRecord() {
		r.T.Error("the recovery record is still there")
	}
	check(r.T, r.revive(r.Nodes[1]))
}

// Finalized returns the finalized copy of the recovered segment on j.
func (r *RecoveryCase) Finalized(j *hadoop.JournalNode) oracle.Copy {
	r.T.Helper()
	all := must(oracle.ReadCopy(j.Name, j.Current(hadoop.JournalID)))(r.T)
	one := oracle.Copy{Node: j.Name}
	for _, s := range all.Segments {
		if s.First == r.First && !s.InProgress {
			one.Segments = append(one.Segments, s)
		}
	}
	return one
}

// unchanged checks that a failed download has neither changed the third node's segment nor left any files behind.
func (r *RecoveryCase) unchanged() {
	r.T.Helper()
	if left := r.downloads(r.Nodes[2]); len(left) != 0 {
		r.T.Errorf("a failed download left %v", left)
	}
	if r.hasRecord() {
		r.T.Error("a failed download left a recovery record")
	}
	r.unchangedSegment()
}

func (r *RecoveryCase) unchangedSegment() {
	r.T.Helper()
	for _, s := range must(oracle.ReadJournal(r.Nodes[2].Current(hadoop.JournalID)))(r.T) {
		if s.First == r.First {
			if !s.InProgress || s.Last != r.short {
				r.T.Errorf("the third node's segment is %s up to %d now, was up to %d", s.Name, s.Last, r.short)
			}
			return
		}
	}
	r.T.Errorf("the third node's segment %d is gone", r.First)
}

func (r *RecoveryCase) inProgress(j *hadoop.JournalNode) string {
	return filepath.Join(j.Current(hadoop.JournalID), fmt.Sprintf("edits_inprogress_%019d", r.First))
}

// downloads returns the paths of the downloaded copies on j that have not yet been renamed into place.
func (r *RecoveryCase) downloads(j *hadoop.JournalNode) []string {
	r.T.Helper()
	return must(filepath.Glob(r.inProgress(j) + ".epoch=*"))(r.T)
}

// hasRecord reports whether the third node has a recovery record of the segment.
func (r *RecoveryCase) hasRecord() bool {
	_, err := os.Stat(filepath.Join(r.Nodes[2].Current(hadoop.JournalID), "paxos", fmt.Sprint(r.First)))
	return err == nil
}
