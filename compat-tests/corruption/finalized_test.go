package corruption

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
	"gojn/storage/storagetest/frame"
)

// writeThreeSegments writes and finalizes 1-10, 11-20 and 21-30.
func writeThreeSegments(q *nodeset.BareQuorum) *wire.Writer {
	q.T.Helper()
	w := q.TakeOver(0)
	for first := int64(1); first < 30; first += 10 {
		check(q.T, q.WriteSegment(w, first, first+9))
	}
	return w
}

// TestCorruption_NoGoodCopyOfFinalizedSegment: a corrupt finalized segment that no node can repair is still listed,
// served unchanged, and recovered, and the node is degraded until an intact copy appears.
func TestCorruption_NoGoodCopyOfFinalizedSegment(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name         string
		nodes, holds int // how many nodes there are, and how many of them have the segment
		first        int64
	}{
		{"older, on every node", 3, 3, 11},
		{"newest, on every node", 3, 3, 21},
		{"older, the only copy", 3, 1, 11},
		{"older, the only node", 1, 1, 11},
		{"newest, the only node", 1, 1, 21},
	} {
		harness.ParallelCase(t, tt.name, func(t *testing.T) {
			q := newBareQuorumIn(t, hadoop.Properties{"dfs.journalnode.sync.interval": "1000"}, make([]string, tt.nodes)...)
			writeThreeSegments(q)
			q.Kill(q.All()...)
			first, last := tt.first, tt.first+9
			holders, others := q.All()[:tt.holds], q.All()[tt.holds:]
			var damaged []byte
			for _, n := range holders {
				damaged = flipBit(q.Set, q.FinalizedPath(n, first, last), first+4)
			}
			for _, n := range others {
				check(t, os.Remove(q.FinalizedPath(n, first, last)))
			}
			q.Start(q.All()...)
			sent := func() {
				t.Helper()
				for _, n := range holders {
					check(t, q.CheckServes(n, first, damaged))
				}
			}
			sent() // Simulate a NameNode's failed start, whose reads reveal the damage to the nodes.
			for _, n := range holders {
				q.Await(func() error { return q.Health(n, http.StatusServiceUnavailable) })
			}
			sent()
			check(t, q.WriteSegment(q.TakeOver(30), 31, 40))
			sent()
			for _, n := range holders {
				check(t, q.Health(n, http.StatusServiceUnavailable))
			}
			for _, n := range others {
				if _, err := os.Stat(q.FinalizedPath(n, first, last)); err == nil {
					t.Errorf("%s has installed a damaged download", q.Nodes[n].Name)
				}
			}

			// An operator finds a good copy and gives it to one node.
			q.Kill(nodeset.NodeA)
			check(t, os.WriteFile(q.FinalizedPath(nodeset.NodeA, first, last), q.Content(first, last), 0o644))
			q.Start(nodeset.NodeA)
			for _, n := range holders {
				q.Await(func() error {
					return errors.Join(q.CheckServes(n, first, q.Content(first, last)), q.Health(n, http.StatusOK))
				})
			}
		})
	}
}

// TestCorruption_SegmentCopiedIn: a finalized segment that an operator copies into a gap is in the next manifest.
func TestCorruption_SegmentCopiedIn(t *testing.T) {
	t.Parallel()
	q := newBareQuorum(t, hadoop.Properties{"dfs.journalnode.enable.sync": "false"}) // Otherwise B might fetch A's new copy.
	writeThreeSegments(q)
	q.Kill(q.All()...)
	for _, n := range q.All() {
		check(t, os.Remove(q.FinalizedPath(n, 11, 20)))
	}
	q.Start(q.All()...)
	check(t, q.WriteOpenSegment(q.TakeOver(30), 31, 35))
	for _, n := range q.All() {
		if listed := must(q.Writer().Manifest(q.Ctx, n))(t); len(listed) != 2 {
			t.Fatalf("%s lists %v: there is no gap", q.Nodes[n].Name, listed)
		}
		check(t, os.WriteFile(q.FinalizedPath(n, 11, 20), q.Content(11, 20), 0o644))
		check(t, q.CheckServes(n, 11, q.Content(11, 20)))
	}
}

// TestCorruption_ShorterSegmentCopiedIn: a finalized segment that is copied in but fits no gap is renamed, so that no
// recovery chooses it after a restart. The test adds a NameNode's local segment 1-19 next to the open segment 1-20.
func TestCorruption_ShorterSegmentCopiedIn(t *testing.T) {
	t.Parallel()
	q := newBareQuorum(t, nil)
	w := q.TakeOver(0)
	check(t, q.WriteOpenSegment(w, 1, 19))
	check(t, q.WriteBatch(w, 20, 20))
	for _, n := range q.All() {
		check(t, os.WriteFile(q.FinalizedPath(n, 1, 19), q.Content(1, 19), 0o644))
	}
	if listed := must(w.Manifest(q.Ctx, nodeset.NodeA))(t); len(listed) > 0 { // B and C must notice the file without a call.
		t.Errorf("A lists %v", listed)
	}
	for _, n := range q.All() {
		q.Await(func() error { return checkSegmentFile(q.FinalizedPath(n, 1, 19)+".rejected", q.Content(1, 19)) })
	}
	q.Kill(q.All()...)
	q.Start(q.All()...)
	q.RequireContinues(q.TakeOver(20), 1, 20, q.All()...)
}

// largeOperation is a size above the default dfs.namenode.max.op.size of 50 MiB, and below Hadoop 2.7's request limit
// of 64 MiB.
const largeOperation = 53_000_000

// TestCorruption_LargeOperation: an operation of 53 MB that the nodes have acknowledged is recovered and sent like
// any other.
func TestCorruption_LargeOperation(t *testing.T) {
	t.Parallel()
	const opSetXAttr = 43
	for name, last := range map[string]int64{"finalized": 3, "open": 2} {
		harness.ParallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, hadoop.Properties{"gojn.compat.release": "2.7"})
			w := q.TakeOver(0)
			check(t, q.Begin(w, 1))
			check(t, q.Send(w, 2, frame.Encode(opSetXAttr, 2, bytes.Repeat([]byte("0123456789"), largeOperation/10))))
			if last == 3 {
				check(t, q.End(w, 3))
				check(t, q.CheckServes(nodeset.NodeA, 1, q.Content(1, 3)))
			}
			q.Kill(q.All()...)
			q.Start(q.All()...)
			q.RequireContinues(q.TakeOver(last), 1, last, q.All()...)
			for _, n := range q.All() {
				check(t, q.Health(n, http.StatusOK))
			}
		})
	}
}

// TestCorruption_DisksFilledByRolls: when ordinary rolls have filled all disks, a new writer can still become active,
// purge, and continue writing.
func TestCorruption_DisksFilledByRolls(t *testing.T) {
	t.Parallel()
	const size, perSegment = 6 << 20, 100 // A segment of about 35 KB fits in the space reserved for a new segment.
	q := newBareQuorumIn(t, nil, mountTmpfs(t, size), mountTmpfs(t, size), mountTmpfs(t, size))
	w := q.TakeOver(0)
	first := int64(1)
	var full error
	for full == nil {
		if full = q.WriteSegment(w, first, first+perSegment-1); full == nil {
			first += perSegment
		}
	}
	if !strings.Contains(strings.ToLower(full.Error()), "space") || first == 1 {
		t.Fatalf("segment %d failed for another reason than a full disk: %v", first, full)
	}
	acknowledged := int64(len(q.Frames))
	t.Logf("the disks are full after txid %d", acknowledged)

	w = q.Writer()
	recovery, err := w.Recover(q.Ctx)
	if err == nil {
		err = q.Begin(w, recovery.Last+1)
	}
	if err != nil {
		t.Fatalf("no writer becomes active: %v", err)
	}
	if recovery.Last < acknowledged {
		t.Fatalf("the recovery ends the journal at txid %d, want %d", recovery.Last, acknowledged)
	}
	check(t, q.WriteBatch(w, recovery.Last+2, recovery.Last+3))
	keep := first - perSegment
	check(t, w.Purge(q.Ctx, keep))
	for _, n := range q.All() { // The files are deleted after the response, oldest first.
		q.Await(func() error {
			if _, err := os.Stat(q.FinalizedPath(n, keep-perSegment, keep-1)); err == nil {
				return fmt.Errorf("%s has not purged", q.Nodes[n].Name)
			}
			return nil
		})
	}
	check(t, q.End(w, recovery.Last+4))
	first = recovery.Last + 5
	check(t, q.WriteSegment(w, first, first+2000)) // too large for the reserved space
	for _, n := range q.All() {
		check(t, q.CheckServes(n, keep, q.Content(keep, keep+perSegment-1)))
		check(t, q.CheckServes(n, recovery.Last+1, q.Content(recovery.Last+1, recovery.Last+4)))
		check(t, q.CheckServes(n, first, q.Content(first, first+2000)))
	}
}

// mountTmpfs returns a path on a new tmpfs of the given size. It requires root.
func mountTmpfs(t *testing.T, size int) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprintf("size=%d", size), "gojn", dir).CombinedOutput(); err != nil {
		if hadoop.Required() {
			t.Fatalf("no tmpfs can be mounted here: %v: %s", err, out)
		}
		t.Skipf("no tmpfs can be mounted here: %v: %s", err, out)
	}
	t.Cleanup(func() { harness.Exec(t, "umount", "-l", dir) })
	return filepath.Join(dir, "edits")
}

// TestCorruption_TransactionCutOut: a finalized segment that lacks an entire transaction is replaced once the scrub,
// a read, or fsck --repair encounters it.
func TestCorruption_TransactionCutOut(t *testing.T) {
	t.Parallel()
	fsck := func(q *nodeset.BareQuorum, args ...string) {
		q.T.Helper()
		args = append([]string{"fsck", "--config", q.Nodes[nodeset.NodeA].ConfDir(), "--repair",
			"--max-wait", nodeset.RepairTimeout.String()}, args...)
		if out, err := exec.CommandContext(q.Ctx, harness.Binary(q.T), args...).CombinedOutput(); err != nil {
			q.T.Fatalf("fsck --repair: %v: %s", err, out)
		}
		check(q.T, checkSegmentFile(q.FinalizedPath(nodeset.NodeA, 11, 20), q.Content(11, 20)))
	}
	noScrub := hadoop.Properties{"gojn.scrub.bandwidthPerSec": "0"}
	for _, tt := range []struct {
		name string
		keys hadoop.Properties
		find func(q *nodeset.BareQuorum)
	}{
		{"scrub", hadoop.Properties{"gojn.scrub.interval": "200"}, func(*nodeset.BareQuorum) {}},
		{"read", noScrub, func(q *nodeset.BareQuorum) {
			_ = q.CheckServes(nodeset.NodeA, 11, nil) // The first reader's result does not matter.
		}},
		{"fsck", noScrub, func(q *nodeset.BareQuorum) { fsck(q) }},
		{"fsck of a stopped node", noScrub, func(q *nodeset.BareQuorum) {
			check(q.T, q.Nodes[nodeset.NodeA].Stop())
			fsck(q, q.Nodes[nodeset.NodeA].Edits)
			q.Start(nodeset.NodeA)
		}},
	} {
		harness.ParallelCase(t, tt.name, func(t *testing.T) {
			q := newBareQuorum(t, tt.keys)
			check(t, q.WriteOpenSegment(writeThreeSegments(q), 31, 35))
			path := q.FinalizedPath(nodeset.NodeA, 11, 20)
			editSegment(q.Set, path, 15, slices.Delete[[]byte])
			tt.find(q)
			q.Await(func() error { return checkSegmentFile(path, q.Content(11, 20)) })
			q.Await(func() error { return q.CheckServes(nodeset.NodeA, 11, q.Content(11, 20)) })
		})
	}
}
