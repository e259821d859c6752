package storage_test

import (
	"slices"
	"testing"

	"gojn/storage"
	"gojn/storage/prealloc"
	st "gojn/storage/storagetest"
)

// TestNodesPreallocateAtDifferentBatches: nodes that receive the same batches never extend their files for the same batch. A segment starts
// at 1 MiB, and the step by which it grows increases with the batch size, up to 1 MiB.
func TestNodesPreallocateAtDifferentBatches(t *testing.T) {
	for _, c := range []struct{ batch, step int64 }{{4 << 10, 256 << 10}, {20_000, 512 << 10}, {64 << 10, 1 << 20}, {200_000, 1 << 20}} {
		var all []int64 // the indexes of the batches that made any node extend its file
		for _, ahead := range []float64{0, 1.0 / 3, 2.0 / 3} {
			g, batch := st.StartGrowing(t, storage.Open, ahead, st.AmpleSpace), make([]byte, c.batch)
			size, step := g.Size(), int64(0)
			if size != 1<<20 {
				t.Errorf("a segment begins with %d bytes", size)
			}
			for i := range 5 << 20 / c.batch {
				st.Must(t, g.Append(batch))
				if now := g.Size(); now != size {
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
			t.Errorf("batches of %d: several nodes preallocate at the same batch: %v", c.batch, all)
		}
	}
}

// TestLargeBatchesDoNotGrowAhead: when batches are large enough to saturate a disk, the file is not extended early with padding that the
// next batch would overwrite.
func TestLargeBatchesDoNotGrowAhead(t *testing.T) {
	g, batch := st.StartGrowing(t, storage.Open, 2.0/3, st.AmpleSpace), make([]byte, 512<<10)
	for i := range 24 {
		st.Must(t, g.Append(batch))
		if padding := g.Size() - g.Offset(); i >= 16 && padding >= 256<<10 {
			t.Fatalf("batch %d leaves %d bytes of padding", i, padding)
		}
	}
}

// TestPreallocationEdgeCases: the step stops doubling once it holds 16 batches, a GrowAhead fraction outside [0, 1) is treated as 0, and a
// segment that was started on a full disk grows by the smallest step.
func TestPreallocationEdgeCases(t *testing.T) {
	steady := append([]int{128 << 10}, slices.Repeat([]int{16 << 10}, 56)...) // The average is 16 KiB from the first batch on.
	for name, c := range map[string]struct {
		ahead      float64
		firstBlock int
		batches    []int
		size       int64
	}{
		"sixteen batches in a step": {0, 0, steady, 1280 << 10},
		"a fraction of 1":           {1, 0, steady, 1280 << 10},
		"three batches in a step":   {0, 0, []int{(1 << 20) / 3 * 8}, 3 << 20},
		"a full disk":               {0, prealloc.SmallBlock, []int{200_000}, 256 << 10},
	} {
		d := openSpied(t, st.Formatted(t), func(o *storage.Options) { o.Padding, o.GrowAhead = 0, func() float64 { return c.ahead } })
		d.added.firstBlock = c.firstBlock
		w := st.StartSegment(t, d.Dir, 10)
		for _, n := range c.batches {
			st.Must(t, w.Append(make([]byte, n)))
		}
		info, err := d.FS().Stat(d.Path(st.InProgress(10)))
		st.Must(t, err)
		if info.Size() != c.size {
			t.Errorf("%s: %d bytes, want %d", name, info.Size(), c.size)
		}
		st.Must(t, w.Abort())
	}
}
