package compat_test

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
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/frame"
)

// threeSegments writes and finalizes 1-10, 11-20 and 21-30.
func (q *bareQuorum) threeSegments() *wire.Writer {
	q.t.Helper()
	w := q.takeOver(0)
	for first := int64(1); first < 30; first += 10 {
		check(q.t, q.writeSegment(w, first, first+9))
	}
	return w
}

// TestQuorumDamage_NoGoodCopyOfFinalizedSegment: a corrupt finalized segment that no node can repair is still listed,
// served unchanged, and recovered, and the node is degraded until an intact copy appears.
func TestQuorumDamage_NoGoodCopyOfFinalizedSegment(t *testing.T) {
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
		parallelCase(t, tt.name, func(t *testing.T) {
			q := newBareQuorumIn(t, hadoop.Properties{"dfs.journalnode.sync.interval": "1000"}, make([]string, tt.nodes)...)
			q.threeSegments()
			q.kill(q.all()...)
			first, last := tt.first, tt.first+9
			holders, others := q.all()[:tt.holds], q.all()[tt.holds:]
			var damaged []byte
			for _, n := range holders {
				damaged = q.flipBit(q.finalizedPath(n, first, last), first+4)
			}
			for _, n := range others {
				check(t, os.Remove(q.finalizedPath(n, first, last)))
			}
			q.start(q.all()...)
			sent := func() {
				t.Helper()
				for _, n := range holders {
					check(t, q.checkServes(n, first, damaged))
				}
			}
			sent() // Simulate a NameNode's failed start, whose reads reveal the damage to the nodes.
			for _, n := range holders {
				q.await(func() error { return q.health(n, http.StatusServiceUnavailable) })
			}
			sent()
			check(t, q.writeSegment(q.takeOver(30), 31, 40))
			sent()
			for _, n := range holders {
				check(t, q.health(n, http.StatusServiceUnavailable))
			}
			for _, n := range others {
				if _, err := os.Stat(q.finalizedPath(n, first, last)); err == nil {
					t.Errorf("%s has installed a damaged download", q.nodes[n].Name)
				}
			}

			// An operator finds a good copy and gives it to one node.
			q.kill(nodeA)
			check(t, os.WriteFile(q.finalizedPath(nodeA, first, last), q.content(first, last), 0o644))
			q.start(nodeA)
			for _, n := range holders {
				q.await(func() error {
					return errors.Join(q.checkServes(n, first, q.content(first, last)), q.health(n, http.StatusOK))
				})
			}
		})
	}
}

// TestQuorumDamage_SegmentCopiedIn: a finalized segment that an operator copies into a gap is in the next manifest.
func TestQuorumDamage_SegmentCopiedIn(t *testing.T) {
	t.Parallel()
	q := newBareQuorum(t, hadoop.Properties{"dfs.journalnode.enable.sync": "false"}) // Otherwise B might fetch A's new copy.
	q.threeSegments()
	q.kill(q.all()...)
	for _, n := range q.all() {
		check(t, os.Remove(q.finalizedPath(n, 11, 20)))
	}
	q.start(q.all()...)
	check(t, q.writeOpenSegment(q.takeOver(30), 31, 35))
	for _, n := range q.all() {
		if listed := must(q.writer().Manifest(q.ctx, n))(t); len(listed) != 2 {
			t.Fatalf("%s lists %v: there is no gap", q.nodes[n].Name, listed)
		}
		check(t, os.WriteFile(q.finalizedPath(n, 11, 20), q.content(11, 20), 0o644))
		check(t, q.checkServes(n, 11, q.content(11, 20)))
	}
}

// TestQuorumDamage_ShorterSegmentCopiedIn: a finalized segment that is copied in but fits no gap is renamed, so that no
// recovery chooses it after a restart. The test adds a NameNode's local segment 1-19 next to the open segment 1-20.
func TestQuorumDamage_ShorterSegmentCopiedIn(t *testing.T) {
	t.Parallel()
	q := newBareQuorum(t, nil)
	w := q.takeOver(0)
	check(t, q.writeOpenSegment(w, 1, 19))
	check(t, q.writeBatch(w, 20, 20))
	for _, n := range q.all() {
		check(t, os.WriteFile(q.finalizedPath(n, 1, 19), q.content(1, 19), 0o644))
	}
	if listed := must(w.Manifest(q.ctx, nodeA))(t); len(listed) > 0 { // B and C must notice the file without a call.
		t.Errorf("A lists %v", listed)
	}
	for _, n := range q.all() {
		q.await(func() error { return checkSegmentFile(q.finalizedPath(n, 1, 19)+".rejected", q.content(1, 19)) })
	}
	q.kill(q.all()...)
	q.start(q.all()...)
	q.requireContinues(q.takeOver(20), 1, 20, q.all()...)
}

// largeOperation is a size above the default dfs.namenode.max.op.size of 50 MiB, and below Hadoop 2.7's request limit
// of 64 MiB.
const largeOperation = 53_000_000

// TestQuorumDamage_LargeOperation: an operation of 53 MB that the nodes have acknowledged is recovered and sent like
// any other.
func TestQuorumDamage_LargeOperation(t *testing.T) {
	t.Parallel()
	const opSetXAttr = 43
	for name, last := range map[string]int64{"finalized": 3, "open": 2} {
		parallelCase(t, name, func(t *testing.T) {
			q := newBareQuorum(t, hadoop.Properties{"gojn.compat.release": "2.7"})
			w := q.takeOver(0)
			check(t, q.begin(w, 1))
			check(t, q.send(w, 2, frame.Encode(opSetXAttr, 2, bytes.Repeat([]byte("0123456789"), largeOperation/10))))
			if last == 3 {
				check(t, q.end(w, 3))
				check(t, q.checkServes(nodeA, 1, q.content(1, 3)))
			}
			q.kill(q.all()...)
			q.start(q.all()...)
			q.requireContinues(q.takeOver(last), 1, last, q.all()...)
			for _, n := range q.all() {
				check(t, q.health(n, http.StatusOK))
			}
		})
	}
}

// TestQuorumDamage_DisksFilledByRolls: when ordinary rolls have filled all disks, a new writer can still become active,
// purge, and continue writing.
func TestQuorumDamage_DisksFilledByRolls(t *testing.T) {
	t.Parallel()
	const size, perSegment = 6 << 20, 100 // A segment of about 35 KB fits in the space reserved for a new segment.
	q := newBareQuorumIn(t, nil, mountTmpfs(t, size), mountTmpfs(t, size), mountTmpfs(t, size))
	w := q.takeOver(0)
	first := int64(1)
	var full error
	for full == nil {
		if full = q.writeSegment(w, first, first+perSegment-1); full == nil {
			first += perSegment
		}
	}
	if !strings.Contains(strings.ToLower(full.Error()), "space") || first == 1 {
		t.Fatalf("segment %d failed for another reason than a full disk: %v", first, full)
	}
	acknowledged := int64(len(q.frames))
	t.Logf("the disks are full after txid %d", acknowledged)

	w = q.writer()
	recovery, err := w.Recover(q.ctx)
	if err == nil {
		err = q.begin(w, recovery.Last+1)
	}
	if err != nil {
		t.Fatalf("no writer becomes active: %v", err)
	}
	if recovery.Last < acknowledged {
		t.Fatalf("the recovery ends the journal at txid %d, want %d", recovery.Last, acknowledged)
	}
	check(t, q.writeBatch(w, recovery.Last+2, recovery.Last+3))
	keep := first - perSegment
	check(t, w.Purge(q.ctx, keep))
	for _, n := range q.all() { // The files are deleted after the response, oldest first.
		q.await(func() error {
			if _, err := os.Stat(q.finalizedPath(n, keep-perSegment, keep-1)); err == nil {
				return fmt.Errorf("%s has not purged", q.nodes[n].Name)
			}
			return nil
		})
	}
	check(t, q.end(w, recovery.Last+4))
	first = recovery.Last + 5
	check(t, q.writeSegment(w, first, first+2000)) // too large for the reserved space
	for _, n := range q.all() {
		check(t, q.checkServes(n, keep, q.content(keep, keep+perSegment-1)))
		check(t, q.checkServes(n, recovery.Last+1, q.content(recovery.Last+1, recovery.Last+4)))
		check(t, q.checkServes(n, first, q.content(first, first+2000)))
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
	t.Cleanup(func() { run(t, "umount", "-l", dir) })
	return filepath.Join(dir, "edits")
}

// TestQuorumDamage_TransactionCutOut: a finalized segment that lacks an entire transaction is replaced once the scrub,
// a read, or fsck --repair encounters it.
func TestQuorumDamage_TransactionCutOut(t *testing.T) {
	t.Parallel()
	fsck := func(q *bareQuorum, args ...string) {
		q.t.Helper()
		args = append([]string{"fsck", "--config", q.nodes[nodeA].ConfDir(), "--repair", "--max-wait", repairTimeout.String()}, args...)
		if out, err := exec.CommandContext(q.ctx, journalnode(q.t), args...).CombinedOutput(); err != nil {
			q.t.Fatalf("fsck --repair: %v: %s", err, out)
		}
		check(q.t, checkSegmentFile(q.finalizedPath(nodeA, 11, 20), q.content(11, 20)))
	}
	noScrub := hadoop.Properties{"gojn.scrub.bandwidthPerSec": "0"}
	for _, tt := range []struct {
		name string
		keys hadoop.Properties
		find func(q *bareQuorum)
	}{
		{"scrub", hadoop.Properties{"gojn.scrub.interval": "200"}, func(*bareQuorum) {}},
		{"read", noScrub, func(q *bareQuorum) {
			_ = q.checkServes(nodeA, 11, nil) // The first reader's result does not matter.
		}},
		{"fsck", noScrub, func(q *bareQuorum) { fsck(q) }},
		{"fsck of a stopped node", noScrub, func(q *bareQuorum) {
			check(q.t, q.nodes[nodeA].Stop())
			fsck(q, q.nodes[nodeA].Edits)
			q.start(nodeA)
		}},
	} {
		parallelCase(t, tt.name, func(t *testing.T) {
			q := newBareQuorum(t, tt.keys)
			check(t, q.writeOpenSegment(q.threeSegments(), 31, 35))
			path := q.finalizedPath(nodeA, 11, 20)
			q.editSegment(path, 15, slices.Delete[[]byte])
			tt.find(q)
			q.await(func() error { return checkSegmentFile(path, q.content(11, 20)) })
			q.await(func() error { return q.checkServes(nodeA, 11, q.content(11, 20)) })
		})
	}
}
