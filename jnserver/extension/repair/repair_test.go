package repair_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// offsetsOf returns the byte range of a transaction in a file that history returned.
func offsetsOf(tx storage.TxID) (from, to int) {
	return len(history(tx-1, "one")), len(history(tx, "one"))
}

// edited returns a copy of file in which change has been applied to the bytes of the given transactions.
func edited(file []byte, change func(frame []byte), txs ...storage.TxID) []byte {
	file = bytes.Clone(file)
	for _, tx := range txs {
		from, to := offsetsOf(tx)
		change(file[from:to])
	}
	return file
}

// wrongBit flips one bit in each of the given transactions, which leaves them recognizable.
func wrongBit(file []byte, txs ...storage.TxID) []byte {
	return edited(file, func(frame []byte) { frame[12] ^= 0x40 }, txs...)
}

// overwritten replaces all bytes of the given transactions with garbage.
func overwritten(file []byte, txs ...storage.TxID) []byte {
	return edited(file, func(frame []byte) { copy(frame, bytes.Repeat([]byte{0xA5}, len(frame))) }, txs...)
}

// torn returns a segment with txids 1-40 in which the batch that starts at txid 11 has lost its first sector.
func torn(fill byte) []byte {
	file := padded(history(40, "one"))
	from, _ := offsetsOf(11)
	copy(file[from:512], bytes.Repeat([]byte{fill}, 512))
	return file
}

// one returns an in-progress segment with txids 1 through last, as written by a first NameNode.
func one(last storage.TxID) []byte { return padded(history(last, "one")) }

// two is like one, but returns the different edits of a second NameNode.
func two(last storage.TxID) []byte { return padded(history(last, "two")) }

func accepted(end storage.TxID, in storage.Epoch) storage.PaxosRecord {
	return storage.PaxosRecord{Start: 1, End: end, InProgress: true, AcceptedIn: in}
}

var off = disk{down: true}

// abstains is used in place of a last txid for a node that refuses to take part in the recovery.
const abstains = -1

// TestRepairInRecovery: a node with a damaged segment responds to prepareRecovery if the other nodes' copies allow a
// safe repair. Otherwise it abstains and leaves its file unchanged.
func TestRepairInRecovery(t *testing.T) {
	cutOut := func(file []byte, tx storage.TxID) []byte {
		from, to := offsetsOf(tx)
		return slices.Concat(file[:from], file[to:])
	}
	noHeader := func(file []byte) []byte { return slices.Concat([]byte{0x7F}, file[1:]) }
	// Two writers have begun and ended the segment alike, with other operations between.
	ended := func(writer string) []byte { return padded(append(history(2, writer), jt.FrameWith(3, "")...)) }
	for _, c := range []struct {
		name  string
		disks []disk
		end   storage.TxID
		why   string // it abstains
		kept  string // the suffix of the old file
	}{
		{"a wrong bit, and a node that lags", []disk{{file: wrongBit(one(20), 5), committed: 10}, off, {file: one(10)}}, 20, "", ""},
		{"a wrong bit beyond the one that lags", []disk{{file: wrongBit(one(20), 15), committed: 10}, off, {file: one(10)}},
			abstains, "has txid 15", ""},
		{"a wrong bit in the last frame", []disk{{file: wrongBit(one(20), 20)}, {file: one(20)}, off}, 20, "", ""},
		{"the same, and no other node has it", []disk{{file: wrongBit(one(20), 20)}, {file: one(19)}, {file: one(19)}},
			abstains, "this node has damage that no power cut leaves", ""},
		{"a longer copy is not taken over", []disk{{file: wrongBit(one(10), 5)}, {file: one(20)}, off}, 10, "", ""},
		{"pieces of two copies", []disk{{file: overwritten(one(20), 5, 6)}, {file: overwritten(one(20), 5)}, {file: overwritten(one(9), 6)}},
			20, "", ""},
		{"a transaction cut out", []disk{{file: cutOut(one(20), 5)}, {file: cutOut(one(20), 9)}, off}, 20, "", ""},
		{"the header", []disk{{file: noHeader(one(20))}, {file: one(3)}, off}, 20, "", ""},
		{"the header on all", []disk{{file: noHeader(one(20))}, {file: noHeader(one(20))}, off}, abstains, "has txid 1", ""},
		{"from Java's node", []disk{{file: overwritten(one(20), 5)}, {file: one(10), java: true}, off}, 20, "", ""},
		{"five nodes", []disk{{file: overwritten(one(3), 2, 3)}, {file: one(3)}, {}, off, off}, 3, "", ""},
		{"a frame that its checksum proves", []disk{{file: wrongBit(one(2), 2)}, {file: one(2), java: true}, off}, 2, "", ""},

		{"an earlier writer's copy", []disk{{file: overwritten(two(3), 2, 3), writer: 2}, off, {file: one(3)}}, abstains, "has txid 2", ""},
		{"the same on Java's node", []disk{{file: overwritten(two(3), 2, 3), writer: 2}, off, {file: one(3), java: true}},
			abstains, "has txid 2", ""},
		{"equal ends of the segment", []disk{{file: overwritten(ended("two"), 2), writer: 2}, off, {file: ended("one"), java: true}},
			abstains, "has txid 2", ""},
		{"a copy that contradicts", []disk{{file: overwritten(two(3), 2), writer: 2}, off, {file: one(3), java: true}},
			abstains, "txid 3 at offset 54 is a different operation in the copy", ""},
		{"an older file on a node of the same writer", []disk{{file: overwritten(two(3), 2, 3), writer: 2}, off, {file: one(3), writer: 2, later: true}},
			abstains, "has txid 2", ""},
		{"the same writer, and too few nodes to know that it has not moved on",
			[]disk{{file: overwritten(two(3), 2, 3), writer: 2}, {file: one(3), writer: 2}, off, off, off}, abstains, "has txid 2", ""},
		{"the same writer, and a copy from a recovery", []disk{{file: overwritten(two(3), 2, 3), writer: 4, accepted: accepted(3, 5)}, off,
			{file: one(3), writer: 4}}, abstains, "has txid 2", ""},
		{"two copies of one recovery", []disk{{file: overwritten(two(3), 2, 3), accepted: accepted(3, 5)}, off,
			{file: two(3), writer: 2, accepted: accepted(3, 5)}}, 3, "", ""},
		{"an accepted copy that was cut short", []disk{{file: history(2, "one"), accepted: accepted(4, 5)}, off, {file: one(9)}}, 4, "", ""},
		{"garbage after an accepted copy", []disk{{file: wrongBit(one(5), 5), accepted: accepted(4, 5)}, off, off}, 4, "", ""},

		{"the others have finalized less", []disk{{file: overwritten(one(9), 8)}, {file: history(6, "one"), finalized: 6}, off}, 6, "", ".stale"},
		{"the others have finalized another history", []disk{{file: overwritten(two(4), 3)}, {file: history(6, "one"), finalized: 6}, off},
			abstains, "txid 2 at offset", ""},
		{"a later recovery has chosen less", []disk{{file: overwritten(one(9), 8)}, {file: one(6), accepted: accepted(6, 5)}, off}, 6, "", ".stale"},
		{"an earlier recovery has chosen less", []disk{{file: overwritten(one(9), 8), writer: 6}, {file: one(6), accepted: accepted(6, 5)}, off},
			abstains, "has txid 8", ""},
		{"a later recovery has chosen another history", []disk{{file: overwritten(one(4), 3)}, {file: two(6), accepted: accepted(6, 5)}, off},
			abstains, "is a different operation in the copy", ""},
		{"a later writer has started the segment again", []disk{{file: overwritten(one(4), 3)}, {file: one(1), writer: 2}, off}, 2, "", ".stale"},
		{"a later writer has other edits in it", []disk{{file: overwritten(one(4), 3)}, {file: two(2), writer: 2}, off},
			abstains, "is a different operation in the copy", ""},
		{"a later writer, on a node that lacks the segment", []disk{{file: overwritten(one(4), 3)}, {writer: 2}, off}, abstains, "has txid 3", ""},

		{"torn, whole, off", []disk{{file: torn(0xFF), committed: 10}, {file: one(40)}, off}, 40, "", ""},
		{"torn, torn, whole", []disk{{file: torn(0xFF)}, {file: torn(0)}, {file: one(40), java: true}}, 40, "", ""},
		{"torn on all", []disk{{file: torn(0xFF), committed: 10}, {file: torn(0)}, {file: torn(0xFF), java: true}}, 10, "", ".torn"},
		{"torn, torn, without the batch", []disk{{file: torn(0xFF)}, {file: torn(0xFF)}, {file: one(10)}}, 10, "", ".torn"},
		{"torn, and another node has its beginning", []disk{{file: torn(0xFF)}, {file: one(12)}, {}}, 12, "", ".torn"},
		{"torn on the only node", []disk{{file: torn(0xFF)}}, 10, "", ".torn"},
		{"torn, torn, off", []disk{{file: torn(0xFF)}, {file: torn(0xFF)}, off}, abstains, "not all nodes have answered", ""},
		{"torn, without the batch, off", []disk{{file: torn(0xFF)}, {file: one(10)}, off}, abstains, "not all nodes have answered", ""},
		{"torn, torn, wiped", []disk{{file: torn(0xFF)}, {file: torn(0xFF)}, {wiped: true}}, abstains, "C was wiped", ""},
		{"torn, torn, an empty Java node", []disk{{file: torn(0xFF)}, {file: torn(0xFF)}, {java: true}}, abstains, "C may have been wiped", ""},
		{"torn, but committed", []disk{{file: torn(0xFF)}, {file: torn(0xFF)}, {file: one(10), committed: 11}}, abstains, "C knows that it was written", ""},
		{"torn, but accepted", []disk{{file: torn(0xFF), writer: 6}, {file: torn(0xFF), accepted: accepted(40, 5)}, {file: one(10)}},
			abstains, "B has accepted it", ""},
		{"torn, but finalized", []disk{{file: torn(0xFF)}, {file: torn(0xFF), finalized: 40}, {file: one(10)}}, abstains, "B has finalized", ""},
		{"torn, and damaged there on another node", []disk{{file: torn(0xFF)}, {file: wrongBit(one(40), 11)}, {file: one(10)}},
			abstains, "B has damage that no power cut leaves", ""},
		{"torn, and damaged further on", []disk{{file: wrongBit(torn(0xFF), 30)}, {file: one(10)}, {file: one(10)}},
			abstains, "this node has damage that no power cut leaves", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := newCluster(t, c.disks...)
			a, before := all.all[0], all.metadata()
			all.promise()
			answer, err := a.PrepareRecovery(a.info(), 1)
			if c.end == abstains {
				if err == nil || !strings.Contains(err.Error(), c.why) {
					t.Errorf("it answers %v, %v; want %q", answer.Segment, err, c.why)
				}
				if !bytes.Equal(jt.ReadFile(t, a.mem, openFile), c.disks[0].file) {
					t.Error("the file has changed")
				}
				return
			}
			if end := (vote{answer, a}).end(); err != nil || end != c.end {
				t.Fatalf("it answers txid %d, %v; want %d", end, err, c.end)
			}
			if scan, err := jt.ReadSegment(t, a.Journal, 1); err != nil || scan.Holds(1, c.end) != nil || a.Snapshot().Highest != c.end {
				t.Errorf("readers get %+v, %v, up to txid %d", scan, err, a.Snapshot().Highest)
			}
			var kept []string
			for _, name := range jt.Names(t, a.mem, jt.CurrentDir) {
				if suffix, ok := strings.CutPrefix(jt.CurrentDir+name, openFile); ok && suffix != "" {
					if kept = append(kept, suffix); !bytes.Equal(jt.ReadFile(t, a.mem, openFile+suffix), c.disks[0].file) {
						t.Errorf("%s is not the old file", name)
					}
				}
			}
			if got := strings.Join(kept, ""); got != c.kept {
				t.Errorf("the old file is kept as %q, want %q", got, c.kept)
			}
			if after := all.metadata(); after != before {
				t.Errorf("epochs and records were\n%s\nand are\n%s", before, after)
			}
			if slices.Contains(jt.Names(t, a.mem, jt.Root), "edits.sync") {
				t.Errorf("left over: %v", jt.Names(t, a.mem, jt.Root+"/edits.sync"))
			}
		})
	}
}

// metadata returns the writer epochs, recovery records, and committed txids of all nodes, which a repair must not
// change.
func (c *cluster) metadata() (text string) {
	for _, n := range c.all {
		if n.Journal != nil {
			text += fmt.Sprintln(n.name, *n.Journal.Holder(1).Origin, n.Snapshot().CommittedTxID())
		}
	}
	return text
}

// TestRepairWithoutWriter: outside a recovery, a repair restores unreadable transactions, but drops transactions only
// in favor of a copy that is finalized and committed.
func TestRepairWithoutWriter(t *testing.T) {
	finalized := func(file []byte) disk { return disk{file: file, finalized: 6} }
	whole := history(6, "one")
	for _, c := range []struct {
		name  string
		disks []disk
		want  []byte // nil: it stays
		why   string
	}{
		{"in progress", []disk{{file: wrongBit(one(6), 2)}, {file: one(3)}, off}, whole, ""},
		{"finalized", []disk{finalized(overwritten(whole, 1, 2, 3, 4, 5, 6)), finalized(whole), off}, whole, ""},
		{"finalized, and empty", []disk{finalized([]byte{}), finalized(whole), off}, whole, ""},
		{"finalized, from a copy in progress", []disk{finalized(overwritten(whole, 2)), {file: one(3)}, off}, whole, ""},
		{"finalized, from an older copy in progress", []disk{finalized(overwritten(whole, 2)), {file: one(3), later: true}, off}, whole, ""},
		{"finalized, and nothing to compare", []disk{finalized(overwritten(whole, 2, 3)), {file: two(3)}, off}, nil, "has txid 2; C is down"},
		{"finalized with another end", []disk{finalized(overwritten(whole, 2)), {file: history(7, "one"), finalized: 7}, off}, nil, "has txid 2"},
		{"finalized, with more than its name says", []disk{finalized(history(7, "one")), finalized(whole), off}, nil, "has txid 7"},
		{"torn on all", []disk{{file: torn(0xFF)}, {file: torn(0xFF)}, {file: torn(0xFF)}}, nil, "has txid 11"},
		{"the others have finalized less", []disk{{file: overwritten(one(9), 8), committed: 5}, finalized(whole), off}, nil, "has txid 8"},
		{"and a writer says so", []disk{{file: overwritten(one(9), 8), committed: 6}, finalized(whole), off}, whole, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newCluster(t, c.disks...).all[0]
			if len(a.Snapshot().Bad) != 1 {
				t.Fatal("the start has not found it")
			}
			err := a.Repair(t.Context(), 1, nil)
			got := jt.ReadFile(t, a.mem, jt.CurrentDir+a.Snapshot().Segments[0].Name)
			if c.want == nil {
				if err == nil || !strings.Contains(a.problems(), c.why) || !bytes.Equal(got, c.disks[0].file) {
					t.Errorf("%v, want %q and the old file; %s", err, c.why, a.problems())
				}
				if strings.Contains(a.problems(), "cut off") || strings.Contains(a.problems(), "%!") {
					t.Errorf("it names more than has stood in the way: %s", a.problems())
				}
			} else if err != nil || !bytes.Equal(got, c.want) || len(a.Snapshot().Bad) > 0 || a.repairedFrom != "B" ||
				a.hasFinalized(c.want, 6) != (c.disks[0].finalized+c.disks[1].finalized > 0) {
				t.Errorf("%v, %q; %s", err, got, a.problems())
			}
		})
	}
}

// TestTruncationWaitsForPromises: a batch may still reach a node that has not promised the recovery's epoch. A repair
// therefore waits for that promise before it truncates the batch, and keeps the batch if it has arrived.
func TestTruncationWaitsForPromises(t *testing.T) {
	for _, arrives := range []bool{false, true} {
		c := newCluster(t, disk{file: torn(0xFF)}, disk{file: torn(0xFF)}, disk{})
		c.limits = map[time.Duration]int{}
		a, late := c.all[0], c.all[2]
		w := &jt.Writer{Epoch: 1}
		jt.Must(t, late.StartLogSegment(w.Info(), 1, jt.Layout))
		write := func(first, last storage.TxID) {
			from, _ := offsetsOf(first)
			jt.Must(t, late.Write(w.Info(), journal.Batch{Segment: 1, First: first, Count: int64(last - first + 1), Records: history(last, "one")[from:]}))
		}
		write(1, 10)
		late.down = true
		c.promise()
		late.down = false
		asked := 0
		c.beforeDownload = func(from *node) { // after its first answer and its file, before the second answer
			if from != late {
				if asked++; asked == 2 {
					if arrives {
						write(11, 40)
					}
					_, _, err := late.NewEpoch(jt.Info, c.epoch, "")
					jt.Must(t, err)
				}
			}
		}
		answer, err := a.PrepareRecovery(a.info(), 1)
		if end, want := (vote{answer, a}).end(), map[bool]storage.TxID{false: 10, true: 40}[arrives]; err != nil || end != want {
			t.Errorf("the batch arrives: %t; the answer is txid %d, %v", arrives, end, err)
		}
	}
}

// TestRepairDetectsConcurrentChanges: nothing is installed if a NameNode changes the segment, locally or at the source,
// during the download.
func TestRepairDetectsConcurrentChanges(t *testing.T) {
	t.Run("here", func(t *testing.T) {
		c := newCluster(t, disk{file: wrongBit(one(9), 2)}, disk{file: one(9)}, disk{file: one(6)})
		a := c.all[0]
		c.beforeDownload = func(*node) {
			c.beforeDownload = nil
			c.promise()
			jt.Must(t, a.AcceptRecovery(t.Context(), a.info(), journal.SegmentState{Start: 1, End: 6, InProgress: true}, "C segment 1"))
		}
		jt.Must(t, a.Repair(t.Context(), 1, nil))
		if !bytes.Equal(jt.ReadFile(t, a.mem, openFile), one(6)) {
			t.Error("the repair has replaced what a recovery accepted")
		}
	})
	t.Run("only the record of a recovery", func(t *testing.T) {
		c := newCluster(t, disk{file: wrongBit(one(9), 2), accepted: accepted(9, 5)}, disk{file: one(9)}, disk{file: one(6)})
		a := c.all[0]
		c.beforeDownload = func(*node) {
			c.beforeDownload = nil
			c.promise()
			a.hook = (&jt.Fault{Armed: true, Match: func(op memfs.Op) bool { return op.Kind == "rename" && op.To == openFile }}).Hook
			jt.WantError(t, a.AcceptRecovery(t.Context(), a.info(), journal.SegmentState{Start: 1, End: 6, InProgress: true}, "C segment 1"),
				javaerr.IOException, "rename")
			a.hook = nil
		}
		jt.WantError(t, a.Repair(t.Context(), 1, nil), javaerr.IOException, "a NameNode has called in the meantime")
	})
	t.Run("it is trusted again", func(t *testing.T) {
		c := newCluster(t, disk{}, off, off)
		a := c.all[0]
		jt.Must(t, a.StartLogSegment(a.info(), 1, jt.Layout))
		lagging := a.info()
		lagging.Committed, lagging.HasCommitted = 3, true
		jt.Must(t, a.Write(lagging, jt.Writes(1, 1, 3)))
		a.hook = (&jt.Fault{Armed: true, Match: func(op memfs.Op) bool { return op.Kind == "syncdata" }}).Hook
		_ = a.FinalizeLogSegment(a.info(), 1, 3)
		jt.WantBad(t, a.Journal, openFile, journal.Unverified)
		a.hook = func(op memfs.Op) error {
			if op.Kind == "writeat" { // of the new file. Without room for a copy the recovery writes the old one over itself.
				a.hook = nil
				a.mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 1 << 30, FreeBytes: 20 << 20, FreeInodes: 1 << 20})
				c.promise()
			}
			return nil
		}
		before := jt.ReadFile(t, a.mem, openFile)
		a.repairedFrom = "no repair"
		if err := a.Repair(t.Context(), 1, nil); err != nil || a.repairedFrom != "no repair" || !bytes.Equal(jt.ReadFile(t, a.mem, openFile), before) {
			t.Errorf("it was replaced: %v", err)
		}
	})
	t.Run("a later recovery", func(t *testing.T) {
		c := newCluster(t, disk{file: torn(0xFF)}, disk{file: one(10)})
		a := c.all[0]
		c.promise()
		c.beforeDownload = func(*node) { jt.Must(t, a.Heartbeat(journal.RequestInfo{Epoch: c.epoch + 1})) }
		if _, err := a.PrepareRecovery(a.info(), 1); err == nil || !bytes.Equal(jt.ReadFile(t, a.mem, openFile), torn(0xFF)) {
			t.Errorf("it was cut for a recovery that is over: %v", err)
		}
	})
	t.Run("a later call of the recovery", func(t *testing.T) {
		c := newCluster(t, disk{file: wrongBit(one(9), 2)}, disk{file: one(9)})
		a := c.all[0]
		c.promise()
		c.beforeDownload = func(*node) { jt.Must(t, a.Heartbeat(a.info())) }
		_, err := a.PrepareRecovery(a.info(), 1)
		jt.WantError(t, err, javaerr.IOException, "went on while this node repaired it")
	})
	t.Run("the source cannot read its epochs any more", func(t *testing.T) {
		c := newCluster(t, disk{file: overwritten(one(3), 2, 3)}, disk{file: one(3)}, off)
		c.beforeDownload = func(from *node) { from.java = true }
		if c.all[0].Repair(t.Context(), 1, nil) == nil {
			t.Error("it has relied on the writer's epoch of the first answer")
		}
	})
	t.Run("at the source", func(t *testing.T) {
		c := newCluster(t, disk{file: overwritten(one(3), 2, 3)}, disk{file: one(1)}, off)
		a, b := c.all[0], c.all[1]
		c.beforeDownload = func(*node) {
			w := &jt.Writer{Epoch: 2}
			jt.Must(t, b.StartLogSegment(w.Info(), 1, jt.Layout))
			jt.Must(t, b.Write(w.Info(), journal.Batch{Segment: 1, First: 1, Count: 3, Records: history(3, "two")[editlog.HeaderLen:]}))
		}
		if a.Repair(t.Context(), 1, nil) == nil {
			t.Errorf("it has taken the next writer's transactions: %q", jt.ReadFile(t, a.mem, openFile))
		}
	})
}

// TestRepairWhileRunning: a file that is removed, truncated, or made unreadable while the node runs is repaired up to
// the last txid that the node acknowledged.
func TestRepairWhileRunning(t *testing.T) {
	for name, lose := range map[string]func(n *node, file string){
		"removed":   func(n *node, file string) { jt.Must(t, n.mem.Remove(file)) },
		"cut short": func(n *node, file string) { jt.Truncate(t, n.mem, file, 30) },
		"unreadable": func(n *node, file string) {
			n.hook = func(op memfs.Op) error {
				if op.Kind == "rename" && op.To == file {
					n.hook = nil
				} else if op.Kind == "readat" && op.Path == file {
					return syscall.EIO
				}
				return nil
			}
		},
	} {
		for _, finalize := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", finalized ", finalize), func(t *testing.T) {
				c := newCluster(t, disk{}, disk{}, off)
				file := openFile
				for _, n := range c.all[:2] {
					w := &jt.Writer{Epoch: 1}
					jt.Must(t, n.StartLogSegment(w.Info(), 1, jt.Layout))
					jt.Must(t, n.Write(w.Info(), journal.Batch{Segment: 1, First: 1, Count: 6, Records: history(6, "one")[editlog.HeaderLen:]}))
					if finalize {
						jt.Must(t, n.FinalizeLogSegment(w.Info(), 1, 6))
						file = jt.CurrentDir + storage.FinalizedName(1, 6)
					}
				}
				lose(c.all[0], file)
				if end := c.recover(); end != 6 || !c.all[0].hasFinalized(history(6, "one"), 6) {
					t.Errorf("the recovery ends at txid %d%s", end, c.problems())
				}
			})
		}
	}
}

// TestDamagedDownloadIsFilled: a damaged copy that a Java JournalNode offers in a recovery is installed only if its
// unreadable transactions can be restored from the local copy or from other nodes.
func TestDamagedDownloadIsFilled(t *testing.T) {
	source := disk{file: overwritten(one(20), 5), java: true}
	for name, c := range map[string]struct {
		own, third disk
		filled     bool
	}{
		"from here":          {disk{file: one(10)}, off, true},
		"from a third node":  {disk{}, disk{file: one(10)}, true},
		"from nowhere":       {disk{file: one(3)}, disk{file: one(4)}, false},
		"of another history": {disk{file: two(10)}, off, false},
	} {
		t.Run(name, func(t *testing.T) {
			all := newCluster(t, c.own, source, c.third)
			a := all.all[0]
			all.promise()
			err := a.AcceptRecovery(t.Context(), a.info(), journal.SegmentState{Start: 1, End: 20, InProgress: true}, "B segment 1")
			want := c.own.file
			if c.filled {
				want = history(20, "one")
			}
			if got := jt.ReadFile(t, a.mem, openFile); (err == nil) != c.filled || !bytes.Equal(got, want) {
				t.Errorf("%v, %q", err, got)
			}
			if !c.filled {
				jt.WantError(t, err, javaerr.IOException, "has txid 5")
			}
		})
	}
}

// TestDownloadWithGarbageAtItsEnd: data after the accepted last txid of a download is dropped. A failure to read the
// result is reported as a local disk error.
func TestDownloadWithGarbageAtItsEnd(t *testing.T) {
	for _, fails := range []bool{false, true} {
		c := newCluster(t, disk{}, disk{file: wrongBit(one(22), 21), java: true}, off)
		a, refilled := c.all[0], false
		a.hook = func(op memfs.Op) error {
			part := strings.HasSuffix(op.Path, ".part")
			if refilled = refilled || part && op.Kind == "truncate"; fails && refilled && part && op.Kind == "readat" {
				return jt.ErrDisk
			}
			return nil
		}
		c.promise()
		err := a.AcceptRecovery(t.Context(), a.info(), journal.SegmentState{Start: 1, End: 20, InProgress: true}, "B segment 1")
		if fails && !errors.Is(err, jt.ErrDisk) || !fails && (err != nil || !bytes.Equal(jt.ReadFile(t, a.mem, openFile), history(20, "one"))) {
			t.Errorf("the reading fails: %t; %v", fails, err)
		}
	}
}

// TestRepairTimeouts: a recovery waits 100 seconds for a repair, divided among the other nodes, and five seconds for
// their promises. Any other repair may take an hour. Nothing is downloaded if the local file is sufficient.
func TestRepairTimeouts(t *testing.T) {
	for name, c := range map[string]struct {
		own      disk
		recovery bool
		want     string
	}{
		"whole":                 {disk{file: one(10)}, true, "map[]"},
		"garbage after the end": {disk{file: wrongBit(history(6, "one"), 5), finalized: 4}, true, "map[1m40s:1]"},
		"no promises come":      {disk{file: torn(0xFF)}, true, "map[250ms:20 50s:42 1m40s:1]"},
		"no recovery":           {disk{file: torn(0xFF)}, false, "map[30m0s:2 1h0m0s:1]"},
	} {
		all := newCluster(t, c.own, disk{file: one(10)}, disk{file: one(10)})
		a := all.all[0]
		if all.limits = map[time.Duration]int{}; c.recovery {
			_, _ = a.PrepareRecovery(a.info(), 1)
		} else {
			_ = a.Repair(t.Context(), 1, nil)
		}
		if got := fmt.Sprint(all.limits); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// TestRepairWithActiveWriter: a finalized segment is repaired while a NameNode has a later segment open. An intact
// segment is left alone.
func TestRepairWithActiveWriter(t *testing.T) {
	whole := history(6, "one")
	c := newCluster(t, disk{file: wrongBit(whole, 2), finalized: 6}, disk{file: whole, finalized: 6}, off)
	a := c.all[0]
	jt.Must(t, a.StartLogSegment(a.info(), 7, jt.Layout))
	if err := a.Repair(t.Context(), 1, nil); err != nil || !a.hasFinalized(whole, 6) {
		t.Fatalf("%v%s", err, c.problems())
	}
	c.limits = map[time.Duration]int{}
	a.hook = func(op memfs.Op) error {
		if strings.Contains(op.Path, "/edits.sync") {
			t.Errorf("a whole segment: %+v", op)
		}
		return nil
	}
	jt.Must(t, a.Repair(t.Context(), 1, nil))
	a.hook = nil
	jt.Must(t, a.mem.Remove(jt.CurrentDir+storage.FinalizedName(1, 6)))
	c.all[1].down = true
	_, _ = a.PrepareRecovery(a.info(), 1)
	jt.WantBad(t, a.Journal, jt.CurrentDir+storage.FinalizedName(1, 6), journal.Missing)
	c.all[1].down = false
	if _, err := a.PrepareRecovery(a.info(), 1); err != nil || !a.hasFinalized(whole, 6) {
		t.Errorf("after its removal: %v%s", err, c.problems())
	}
}

// TestRepairErrors: a failed repair reports read errors, and a canceled repair is not recorded as a failure.
func TestRepairErrors(t *testing.T) {
	c := newCluster(t, disk{file: wrongBit(one(6), 5)}, disk{file: one(3)}, disk{file: one(3)})
	a := c.all[0]
	ctx, cancel := context.WithCancel(t.Context())
	c.beforeDownload = func(*node) { cancel() }
	if err := a.Repair(ctx, 1, nil); !errors.Is(err, context.Canceled) || a.Snapshot().Bad[0].NotRepaired != nil {
		t.Errorf("%v%s", err, c.problems())
	}
	a.hook = (&jt.Fault{Armed: true, Match: func(op memfs.Op) bool { return op.Kind == "readat" && op.Path == openFile }}).Hook
	if err := a.Repair(t.Context(), 1, nil); !errors.Is(err, syscall.EIO) {
		t.Errorf("the file cannot be read: %v", err)
	}
}

// TestHolderAndOpenCopy: Holder reports how far the segment has been written. OpenCopy serves the acknowledged part of
// the open segment, and the entire file of any other in-progress segment.
func TestHolderAndOpenCopy(t *testing.T) {
	mem := memfs.New()
	j, w := jnservertest.Written(t, jnservertest.NewEnv(mem, jt.NoFetch))
	if open, earlier := j.Holder(4).Had, j.Holder(1).Had; open != 8 || earlier != 6 {
		t.Errorf("it has had txid %d of the open segment, and knows %d as committed", open, earlier)
	}
	want := func(size int) {
		t.Helper()
		r, err := j.OpenCopy(4)
		jt.Must(t, err)
		if jt.Must(t, r.File.Close()); r.Visible != int64(size) {
			t.Errorf("%d bytes, want %d", r.Visible, size)
		}
	}
	want(len(jt.SegmentFile(4, 8)))
	jt.Must(t, j.StartLogSegment(w.Info(), 9, jt.Layout))
	jt.Flip(t, mem, jt.InProgressPath, 20)
	jt.Must(t, j.Close())
	j = jnservertest.Open(t, jnservertest.NewEnv(mem, jt.NoFetch))
	jt.Must(t, j.StartLogSegment(w.Info(), 10, jt.Layout))
	want(len(jt.ReadFile(t, mem, jt.InProgressPath)))
	_, err := j.OpenCopy(5)
	jt.WantError(t, err, javaerr.ClassOf(fs.ErrNotExist), "no edit log found starting at txid 5")
}

// TestRepairWithLowDiskSpace: a repair leaves the last free space for new edits, unless a recovery is waiting for it.
func TestRepairWithLowDiskSpace(t *testing.T) {
	c := newCluster(t, disk{file: wrongBit(one(6), 2)}, disk{file: one(6)}, off)
	c.all[0].mem.SetInfo(vfs.FSInfo{Kind: "mem", TotalBytes: 1 << 30, FreeBytes: 20 << 20, FreeInodes: 1 << 20})
	if err := c.all[0].Repair(t.Context(), 1, nil); !errors.Is(err, fetch.ErrNoRoomToSync) {
		t.Errorf("without a recovery: %v", err)
	}
	if end := c.recover(); end != 6 {
		t.Errorf("the recovery ends at txid %d%s", end, c.problems())
	}
}

// TestNodesRepairEachOther: repairs that run at the same time, on one node and on several, do not wait for each other.
func TestNodesRepairEachOther(t *testing.T) {
	c := newCluster(t, disk{file: wrongBit(one(9), 2)}, disk{file: wrongBit(one(9), 3)}, off)
	var repairing sync.WaitGroup
	for i := range 6 {
		repairing.Go(func() { _ = c.all[i%2].Repair(t.Context(), 1, nil) })
	}
	repairing.Wait()
	for _, n := range c.all[:2] {
		if !bytes.Equal(jt.ReadFile(t, n.mem, openFile), history(9, "one")) {
			t.Error(n.problems())
		}
	}
}

// TestRepairAndPowerCut: a power failure or an error at any step of a repair leaves either the old file or the new
// file. A repair is durable once the node has responded, the original of a truncated file is retained, and the next
// recovery succeeds.
func TestRepairAndPowerCut(t *testing.T) {
	skipUnderRace(t)
	for name, c := range map[string]struct {
		disks []disk
		end   storage.TxID
		kept  string
	}{
		"in progress": {[]disk{{file: wrongBit(one(9), 2)}, {file: one(6)}, off}, 9, ""},
		"finalized":   {[]disk{{file: wrongBit(history(9, "one"), 2), finalized: 9}, {file: one(6)}, off}, 9, ""},
		"decided":     {[]disk{{file: overwritten(one(9), 8)}, {file: history(6, "one"), finalized: 6}, off}, 6, ""},
		"torn":        {[]disk{{file: torn(0xFF)}, {file: one(10)}}, 10, ".torn"},
	} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			for at, reached := 0, true; reached; at++ {
				all := newCluster(t, c.disks...)
				a, ops := all.all[0], 0
				all.promise()
				var disks []*memfs.Mem
				powerCut := func() {
					for _, keep := range []int{0, 1, 1, 1, 2} {
						disks = append(disks, a.mem.CrashClone(func() bool { return random.IntN(2) < keep }))
					}
					if c.kept != "" { // the second name must not rely on the order of a directory's changes
						for range 8 {
							disks = append(disks, a.mem.CrashReordered(func() bool { return random.IntN(2) == 0 }))
						}
					}
				}
				reached, a.hook = false, func(memfs.Op) error {
					if ops++; ops != at+1 {
						return nil
					}
					reached = true
					powerCut()
					return syscall.EIO
				}
				answer, err := a.PrepareRecovery(a.info(), 1)
				a.hook = nil
				if end := (vote{answer, a}).end(); err == nil && end != c.end {
					t.Fatalf("an error at operation %d: the answer is txid %d", at, end)
				}
				durable := len(disks)
				powerCut()
				for i, mem := range append(disks, nil) { // at last without a restart
					again := all
					if mem != nil {
						again = newCluster(t, c.disks...)
						again.epoch = all.epoch
						again.all[0].mem = mem
						again.all[0].start()
						if bad := again.all[0].Snapshot().Bad; !reached && i >= durable && len(bad) > 0 {
							t.Fatalf("a power cut after the answer: %+v", bad)
						}
					}
					if end := again.recover(); end != c.end || !again.all[0].hasFinalized(history(end, "one"), end) {
						t.Fatalf("operation %d, disk %d: the next recovery ends at txid %d%s", at, i, end, again.problems())
					}
					if c.kept != "" && !bytes.Equal(jt.ReadFile(t, again.all[0].mem, openFile+c.kept), c.disks[0].file) {
						t.Fatalf("operation %d, disk %d: the old file is not kept", at, i)
					}
				}
			}
		})
	}
}

// TestAcceptedFileIsGone: a node that has a recovery record but not the segment's file attempts a repair, and abstains
// if the repair fails.
func TestAcceptedFileIsGone(t *testing.T) {
	c := newCluster(t, disk{accepted: accepted(4, 5)}, off, off)
	a := c.all[0]
	c.promise()
	_, err := a.PrepareRecovery(a.info(), 1)
	jt.WantError(t, err, javaerr.IOException, "what is on disk is nothing; not repaired: ")
}

// TestRepair_AfterUndo: after the undo of a format that reused the namespace, the journal repairs a segment from other
// nodes only if a recovery is waiting.
func TestRepair_AfterUndo(t *testing.T) {
	c := newCluster(t, disk{file: one(6)}, disk{file: one(6)}, off)
	a, format := c.all[0], jt.FormatRequest()
	format.Force = new(true)
	jt.Must(t, a.Format(format))
	k := a.Kept()[0]
	jt.Must(t, a.Close())
	d, err := jnserver.OpenDir(storage.Options{FS: a.mem, Root: jt.Root, Now: jt.NewClock().Now}, fulldisk.ReserveSize{}, nil)
	jt.Must(t, err)
	jt.Must(t, errors.Join(d.Copies.UndoFormat(storage.FormatUndo{Of: k.Holds, From: k.Name, Reused: true, Promised: 8}, storage.Origin{}), d.Close()))
	jt.WriteFile(t, a.mem, openFile, wrongBit(one(6), 2))
	a.start()
	jt.WantError(t, a.Repair(t.Context(), 1, nil), javaerr.IOException, "a format was undone here")
	if end := c.recover(); end != 6 {
		t.Errorf("the recovery ends at txid %d%s", end, c.problems())
	}
}
