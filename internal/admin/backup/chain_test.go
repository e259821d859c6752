package backup

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

func TestAppendRace(t *testing.T) {
	target := &Target{store: filestore.Local{FS: vfs.OS()}, root: t.TempDir()}
	a, err := target.openChain("ns1")
	nodetest.Must(t, err)
	b, winner := *a, &Entry{Range: txids(1, 2)}
	err = a.append(t.Context(), nil, &Entry{Range: txids(1, 3)}, func(io.Writer) error {
		return b.append(t.Context(), nil, winner, func(io.Writer) error { return nil })
	})
	if names, _ := a.store.List(a.dir); !filestore.Refused(err) || len(names) != 1 || verify(t, target).Hash != winner.hash {
		t.Errorf("%v; the target has %v", err, names)
	}
}

// TestAppendSurvivesFaults: after a power failure or an error at any file operation, the next backup completes the
// chain and removes the leftovers.
func TestAppendSurvivesFaults(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1. .2.")
	for at := 1; ; at++ {
		mem := memfs.New()
		disks := []*memfs.Mem{mem}
		count := 0
		w.Target = memTarget(memfs.Inject(mem, func(memfs.Op) error {
			if count++; count != at {
				return nil
			}
			keep := false
			disks = append(disks, mem.CrashClone(nil), mem.CrashReordered(func() bool { keep = !keep; return keep }))
			return syscall.EIO
		}))
		if got := w.save(); at > count {
			w.Target = memTarget(mem.CrashClone(nil))
			w.wantSpans("[0-6]")
			return
		} else if strings.HasPrefix(got, "refused") {
			t.Errorf("operation %d: %s", at, got)
		}
		for _, disk := range disks {
			w.Target = memTarget(disk)
			w.wantSave("ok")
			w.wantSpans("[0-6]")
			if names, _ := w.store.List("/saved/ns1"); fmt.Sprint(names) != "[0000000001 0000000002 0000000003]" {
				t.Fatalf("operation %d: %v", at, names)
			}
		}
	}
}

func mustOpenChain(t *testing.T, target *Target) *chain {
	t.Helper()
	c, err := target.openChain("ns1")
	nodetest.Must(t, err)
	return c
}

func mustReadHead(t *testing.T, c *chain) *Entry {
	t.Helper()
	e, err := c.readHead()
	nodetest.Must(t, err)
	return e
}

// failingTarget returns a target in which every file operation of the given kind fails with EIO.
func failingTarget(mem *memfs.Mem, kind string) *Target {
	return memTarget(memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind == kind {
			return syscall.EIO
		}
		return nil
	}))
}

// TestAppendedEntry: append records the compressed and uncompressed sizes, and removes only those partial entries that
// no process can complete.
func TestAppendedEntry(t *testing.T) {
	target := appendEntries(t, memTarget(memfs.New()), "1-3@0")
	for number := 1; number <= 3; number++ {
		nodetest.Must(t, target.store.Mkdir(fmt.Sprintf("/saved/ns1/%010d.partial-x", number)))
	}
	c, e := mustOpenChain(t, target), &Entry{Range: txids(4, 6)}
	const size = 300_000 // several zstd blocks
	nodetest.Must(t, c.append(t.Context(), mustReadHead(t, c), e, fillFrom(io.LimitReader(strings.NewReader(strings.Repeat("x", size)), size))))
	if packed, err := c.store.Size(c.entryDir(2) + "/" + e.FileName() + ".zst"); err != nil || e.CompressedSize != packed || e.Size != size {
		t.Errorf("%+v for a file of %d bytes, %v", e, packed, err)
	}
	if names, _ := c.store.List(c.dir); fmt.Sprint(names) != "[0000000001 0000000002 0000000003.partial-x]" {
		t.Errorf("the target has %v", names)
	}
}

// TestOnlyFirstEntryIsReadBack: appending the first entry fails on a write-only target. Later entries are not read
// back.
func TestOnlyFirstEntryIsReadBack(t *testing.T) {
	c := mustOpenChain(t, failingTarget(memfs.New(), "readat"))
	if err := c.append(t.Context(), nil, new(Entry), fillFrom(strings.NewReader("x"))); !errors.Is(err, syscall.EIO) {
		t.Errorf("the first entry: %v", err)
	}
	nodetest.Must(t, c.append(t.Context(), &Entry{Number: 1}, new(Entry), fillFrom(strings.NewReader("x"))))
}

// TestUnrelatedDirectoriesAreIgnored: a directory whose name a backup would not generate is ignored and never pruned.
func TestUnrelatedDirectoriesAreIgnored(t *testing.T) {
	target := appendEntries(t, memTarget(memfs.New()), "1-3@0")
	for _, name := range []string{"0000000000", "7", "notes", startRecord{1, 5}.name(), "tail/99"} {
		nodetest.Must(t, target.store.MkdirAll("/saved/ns1/"+name))
	}
	c := mustOpenChain(t, target)
	if _, tails, err := c.listTails(); err != nil || len(tails) > 0 || len(c.numbers) != 1 || len(c.pruned) > 0 || c.start.imageTxID != 0 {
		t.Errorf("%+v with the tails %v, %v", c, tails, err)
	}
}

// TestHeadIsRemembered: a process detects the loss of the last entry even if it only read that entry and did not write
// it.
func TestHeadIsRemembered(t *testing.T) {
	target := appendEntries(t, memTarget(memfs.New()), "1-3@0")
	target.heads = new(knownHeads)
	mustReadHead(t, mustOpenChain(t, target))
	nodetest.Must(t, target.store.RemoveAll("/saved/ns1"))
	if _, err := target.openChain("ns1"); err == nil {
		t.Error("the loss is not noticed")
	}
}

// TestWalkBack: walkBack requires every entry since the last gap to be present and correctly linked, but no earlier
// entry.
func TestWalkBack(t *testing.T) {
	for lost, want := range map[int]string{0: "[3 2] <nil>", 1: "[3 2] <nil>", 2: "[3] entry 2: "} {
		c := mustOpenChain(t, appendEntries(t, memTarget(memfs.New()), "1-3@0 7-9@0 10-12@0"))
		nodetest.Must(t, c.store.RemoveAll(c.entryDir(lost)))
		var visited []int
		err := c.walkBack(mustReadHead(t, c), func(e *Entry) bool { visited = append(visited, e.Number); return true })
		if got := fmt.Sprint(visited, err); !strings.HasPrefix(got, want) {
			t.Errorf("without entry %d: %s, want %s", lost, got, want)
		}
	}
	c := mustOpenChain(t, appendEntries(t, memTarget(memfs.New()), "1-3@0"))
	err := c.walkBack(&Entry{Number: 2, ContiguousFrom: 1, Range: txids(4, 6)}, func(*Entry) bool { return true })
	if !filestore.Refused(err) || !strings.Contains(err.Error(), "entry 2 does not follow entry 1") {
		t.Errorf("another hash: %v", err)
	}
}
