package power

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
)

// A scenario is a sequence of operations on running nodes that start with empty disks.
type scenario struct {
	name  string
	nodes int
	play  func(*history)
}

var (
	writing   = scenario{"writing", 1, func(h *history) { h.firstEdits(); h.writeAndFailOver() }}
	scenarios = []scenario{writing, {"upgrades", 1, upgrades}, {"full disk", 1, fullDisk}, {"three nodes", 3, threeNodes}, {"repairs", 3, repairs}}
)

func (h *history) firstEdits() {
	h.format()
	h.beginPhase("the first edits")
	h.failOver()
	h.open(2)
	h.close()
}

func (h *history) writeAndFailOver() {
	h.beginPhase("small batches and rolls")
	h.open(4)
	h.close()
	h.open(1)
	h.beginPhase("large batches")
	for _, count := range []int64{9, 300, 400, 700} { // the segment grows beyond its padding
		h.must(h.write(opSetXAttr, count, 2000))
	}
	h.beginPhase("a failover")
	h.failOver()
	h.open(2)
	h.beginPhase("a restart")
	h.kill(h.all...)
	h.must(h.start(h.all...))
	h.failOver()
	h.open(1)
	h.beginPhase("epochs that gain a digit") // The epoch files are replaced, and then overwritten again.
	h.epoch = 9
	for range 2 {
		h.failOver()
		h.open(1)
	}
}

// callUnlessCTime returns a command that calls the given methods, unless the journal already has the given cTime.
func (h *history) callUnlessCTime(cTime int64, methods ...string) func() error {
	return func() error {
		now, err := h.call(0, "getJournalCTime", id())
		for _, method := range methods {
			if request := id(); err == nil && field(now, 1) != cTime {
				if method == "doUpgrade" {
					request = request.Bytes(2, namespace(cTime).StorageInfo())
				}
				err = h.send(method, request, nil)
			}
		}
		return err
	}
}

func upgrades(h *history) {
	segmentOfNewWriter := func() {
		h.failOver()
		h.open(1)
		h.close()
	}
	h.firstEdits()
	before := h.clone()
	h.cTime = 1
	h.runRepeatable("an upgrade", h.callUnlessCTime(1, "doPreUpgrade", "doUpgrade"))
	segmentOfNewWriter()
	before.acked[0].promised, before.ends = h.epoch, true
	h.state = before
	h.runRepeatable("a rollback", h.callUnlessCTime(0, "doRollback"))
	segmentOfNewWriter()

	h.cTime = 2
	h.runRepeatable("an upgrade", h.callUnlessCTime(2, "doPreUpgrade", "doUpgrade"))
	h.runRepeatable("finalizing an upgrade", func() error { return h.send("doFinalize", id(), nil) })
	marker := h.committed + 1
	segmentOfNewWriter()
	h.open(1)
	h.forget(marker, math.MaxInt64)
	h.committed, h.ends, h.first = marker-1, true, 0
	h.runRepeatable("a discard", func() error { return h.send("discardSegments", id().Int(2, marker), nil) })
	segmentOfNewWriter()

	h.forget(1, marker-1)
	h.kept = marker
	h.beginPhase("a purge")
	h.must(h.send("purgeLogs", h.info(h.epoch, h.written).Int(2, marker), nil))
	h.open(2)
	h.close()
}

// changeDisks disables power cuts until the next phase, calls change, and syncs the disks.
func (h *history) changeDisks(change func() error) {
	h.beginPhase("")
	h.must(change())
	for _, node := range h.all {
		_, err := run("sync", "--file-system", h.mountPoint(node))
		h.must(err)
	}
}

func fullDisk(h *history) {
	h.firstEdits()
	h.open(1)
	ballast := filepath.Join(h.mountPoint(0), "ballast")
	h.changeDisks(func() error {
		f, err := os.Create(ballast)
		for size, step := int64(0), int64(16<<20); err == nil && step >= 64<<10; {
			if unix.Fallocate(int(f.Fd()), 0, size, step) == nil {
				size += step
			} else {
				step /= 4
			}
		}
		return cmp.Or(err, f.Close())
	})
	free := func() error { // some file systems free the space only with their next commit
		_, err := run("sh", "-c", `rm -f "$0" && sync --file-system "$1"`, ballast, h.mountPoint(0))
		return err
	}
	h.repeat = free
	h.beginPhase("a full disk")
	var refusal error
	for refusal == nil {
		refusal = h.write(opSetXAttr, 1, 200_000)
	}
	if !strings.Contains(strings.ToLower(refusal.Error()), "space") {
		h.must(refusal)
	}
	h.failOver()
	h.epoch = 9 // The next promise needs a new file.
	h.failOver()
	h.runRepeatable("freeing space", free)
	h.open(1)
}

// threeNodes runs the writing scenario and a recovery with a download. All three disks lose power at the same moment.
func threeNodes(h *history) {
	writing.play(h)
	h.reach = []int{0, 1}
	h.must(h.write(opSetXAttr, 50, 2000))
	h.reach = h.all
	h.beginPhase("a recovery with a download")
	h.failOver()
	h.open(1)
}

func repairs(h *history) {
	const node = 2
	file := func(name string) string { return filepath.Join(h.nodes[node].Current(hadoop.JournalID), name) }
	catchesUp := func() {
		h.must(eventually(func() error { return h.checkLog(node, h.state) }))
		h.acked[node].segments = maps.Clone(h.acked[0].segments)
		h.open(0)
		h.close()
	}
	whileStopped := func(words ...string) func() error {
		return func() error {
			h.kill(node)
			_, err := h.command(node, words...)
			return cmp.Or(err, h.start(node))
		}
	}
	corruptFirstSegment := func() error {
		h.kill(node)
		name := file(fmt.Sprintf("edits_%019d-%019d", 1, h.acked[node].segments[1].last))
		delete(h.acked[node].segments, 1)
		data, err := os.ReadFile(name)
		h.must(err)
		data[len(data)/2] ^= 1
		return os.WriteFile(name, data, 0o644)
	}
	h.firstEdits()
	h.past = nil // the other scenarios cover power cuts up to here

	h.beginPhase("a fetch")
	h.open(1)
	h.reach = []int{0, 1}
	h.close()
	h.open(1)
	h.close()
	h.reach = h.all
	h.open(0)
	h.close()
	catchesUp()

	h.changeDisks(corruptFirstSegment)
	h.beginPhase("a repair")
	h.must(h.start(node))
	catchesUp()

	h.changeDisks(func() error {
		h.acked[node].promised, h.acked[node].writer, h.acked[node].withheld = 0, 0, true
		return errors.Join(corruptFirstSegment(), os.WriteFile(file("last-promised-epoch"), []byte("x"), 0o644))
	})
	h.runRepeatable("fsck --repair", whileStopped("fsck", "--repair", h.nodes[node].Edits))
	catchesUp()

	h.changeDisks(func() error {
		h.kill(node)
		h.acked[node] = ackedState{segments: map[int64]segment{}, withheld: true}
		return os.RemoveAll(filepath.Join(h.nodes[node].Edits, hadoop.JournalID))
	})
	h.runRepeatable("join", whileStopped("join", "--no-wait"))
	catchesUp()
}

// firstEditsOnUsedDisk writes the first edits to a disk whose free blocks contain old data.
func firstEditsOnUsedDisk(h *history) {
	other := filepath.Join(h.mountPoint(0), "other")
	h.changeDisks(func() error {
		if err := os.WriteFile(other, slices.Repeat([]byte("old data"), usedDiskSize/8), 0o600); !errors.Is(err, unix.ENOSPC) {
			return fmt.Errorf("the disk was not filled: %w", err)
		}
		return nil
	})
	h.changeDisks(func() error { return os.Remove(other) })
	h.firstEdits()
}

const usedDiskSize = 48 << 20
