package storagetest

import (
	"testing"
	"time"

	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// Growing is an open segment for testing Options.GrowAhead, which extends the padding before it runs out.
type Growing struct {
	*storage.SegmentWriter
	t   *testing.T
	Mem *memfs.Mem
}

// StartGrowing starts segment 10 on a Formatted disk that has the given number of free bytes. Options.GrowAhead returns
// ahead.
func StartGrowing(t *testing.T, open func(storage.Options) (*storage.Dir, error), ahead float64, free int64) *Growing {
	t.Helper()
	g := &Growing{t: t, Mem: Formatted(t).DurableCopy()}
	d, err := open(storage.Options{FS: g.Mem, Root: RootDir, LockOwner: "1@jn", Now: time.Now, GrowAhead: func() float64 { return ahead }})
	Must(t, err)
	LimitFreeSpace(g.Mem, free, 100)
	g.SegmentWriter = StartSegment(t, d, 10)
	t.Cleanup(func() { _, _ = g.Abort(), d.Close() })
	return g
}

// Size returns the length of the segment file, including padding.
func (g *Growing) Size() int64 {
	info, err := g.Mem.Stat(CurrentDir + "/" + storage.InProgressName(10))
	Must(g.t, err)
	return info.Size()
}
