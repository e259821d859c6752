package storage_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"gojn/storage"
	"gojn/storage/vfs"
)

// growing is a segment of a node that grows ahead by a part of a step.
type growing struct {
	*storage.SegmentWriter
	t     *testing.T
	mem   *vfs.Mem
	spare int // how often it has asked for the space of kept copies
}

// startGrowing starts a segment; free is the room that it finds.
func startGrowing(t *testing.T, ahead float64, free int64) *growing {
	t.Helper()
	g := &growing{t: t, mem: formatted(t).settled()}
	d, err := storage.Open(storage.Options{FS: g.mem, Root: rootDir, LockOwner: "1@jn", Now: time.Now,
		GrowAhead: func() float64 { return ahead }, FreeKept: func() bool { g.spare++; return false }})
	must(t, err)
	fill(g.mem, free, 100)
	g.SegmentWriter = startSegment(t, d, 10)
	t.Cleanup(func() { _, _ = g.Abort(), d.Close() })
	return g
}

func (g *growing) size() int64 {
	info, err := g.mem.Stat(currentDir + "/" + storage.InProgressName(10))
	must(g.t, err)
	return info.Size()
}

// TestNodesGrowApart: nodes that get the same batches never grow their files for the same one, from the first step on. A segment begins
// with 1 MiB, and the step follows the size of the batches, up to 1 MiB.
func TestNodesGrowApart(t *testing.T) {
	for _, c := range []struct{ batch, step int64 }{{4 << 10, 256 << 10}, {20_000, 512 << 10}, {64 << 10, 1 << 20}, {200_000, 1 << 20}} {
		var all []int64 // the batches for which a node has grown
		for _, ahead := range []float64{0, 1.0 / 3, 2.0 / 3} {
			g, batch := startGrowing(t, ahead, enough), make([]byte, c.batch)
			size, step := g.size(), int64(0)
			if size != 1<<20 {
				t.Errorf("a segment begins with %d bytes", size)
			}
			for i := range 5 << 20 / c.batch {
				must(t, g.Append(batch))
				if now := g.size(); now != size {
					size, step, all = now, now-size, append(all, i)
				}
				if size-g.Offset() >= 2<<20 {
					t.Fatalf("batches of %d: %d bytes of padding", c.batch, size-g.Offset())
				}
			}
			if step != c.step {
				t.Errorf("batches of %d: a step of %d, want %d", c.batch, step, c.step)
			}
		}
		if slices.Sort(all); len(slices.Compact(slices.Clone(all))) != len(all) {
			t.Errorf("batches of %d: nodes grow for the same one: %v", c.batch, all)
		}
	}
}

// TestLargeBatchesDoNotGrowAhead: under batches that saturate a disk the file gets no padding that the next batch writes again.
func TestLargeBatchesDoNotGrowAhead(t *testing.T) {
	g, batch := startGrowing(t, 2.0/3, enough), make([]byte, 512<<10)
	for i := range 24 {
		must(t, g.Append(batch))
		if padding := g.size() - g.Offset(); i >= 16 && padding >= 256<<10 {
			t.Fatalf("batch %d leaves %d bytes of padding", i, padding)
		}
	}
}

// TestGrowthOnAFullDisk: growing ahead or by long steps costs no batch that the shortest steps have room for, and no kept copy
// before a batch needs its space. A segment that has begun small does not grow before it must.
func TestGrowthOnAFullDisk(t *testing.T) {
	const step = 256 << 10
	batch := bytes.Repeat([]byte{1}, 60_000)
	for _, ahead := range []float64{0, 0.9} {
		for room := int64(1 << 20); room <= 3<<20; room += step {
			g := startGrowing(t, ahead, room+step/2)
			for g.Offset()+int64(len(batch)) <= room {
				if err := g.Append(batch); err != nil || g.spare > 0 {
					t.Fatalf("ahead by %v, at %d of %d bytes: %v; asked for kept copies %d times", ahead, g.Offset(), room, err, g.spare)
				}
			}
			if err := g.Append(batch); !vfs.NoSpace(err) || g.spare != 1 || g.size() != room {
				t.Errorf("ahead by %v, beyond %d bytes: %v; asked %d times, %d bytes in the file", ahead, room, err, g.spare, g.size())
			}
		}
	}
	g := startGrowing(t, 0.9, step)
	empty(g.mem)
	if must(t, g.Append(batch[:4000])); g.size() != 8<<10 {
		t.Errorf("a small segment has grown to %d bytes", g.size())
	}
}
