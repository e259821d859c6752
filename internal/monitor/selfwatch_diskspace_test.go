package monitor

import (
	"testing"
	"time"

	"gojn/storage/vfs"
)

// TestFewInodes: a disk with too few inodes for a day's segments triggers a warning, but a file system that reports no
// inode counts does not.
func TestFewInodes(t *testing.T) {
	for inodes, want := range map[uint64]bool{0: false, 999: true, 1000: false} {
		if got := willBeFullSoon(vfs.FSInfo{FreeBytes: 1 << 40, TotalBytes: 1 << 40, FreeInodes: inodes}, -1, false); got != want {
			t.Errorf("%d inodes: %t", inodes, got)
		}
	}
}

// TestDiskFullSoon: a disk triggers a warning if less than 5 GiB (or a tenth of a small disk) is free, or if it will
// fill up within a day at the recent rate. The warning clears only when the disk is well above those thresholds.
func TestDiskFullSoon(t *testing.T) {
	const gib = uint64(1) << 30
	type step struct {
		after time.Duration // since the step before
		free  uint64
		soon  bool
	}
	for name, c := range map[string]struct {
		total uint64
		steps []step
	}{
		"room":             {100 * gib, []step{{0, 50 * gib, false}, {time.Hour, 50 * gib, false}}},
		"little room":      {100 * gib, []step{{0, 6 * gib, false}, {time.Minute, 4 * gib, true}, {time.Minute, 6 * gib, true}, {time.Minute, 7 * gib, false}}},
		"small disk":       {10 * gib, []step{{0, 2 * gib, false}, {time.Minute, gib / 2, true}}},
		"fast":             {1000 * gib, []step{{0, 100 * gib, false}, {time.Hour, 90 * gib, true}}}, // 9 hours
		"slow":             {1000 * gib, []step{{0, 100 * gib, false}, {time.Hour, 99 * gib, false}}},
		"too early":        {1000 * gib, []step{{0, 100 * gib, false}, {time.Minute, 90 * gib, false}}},
		"purged meanwhile": {1000 * gib, []step{{0, 100 * gib, false}, {time.Hour, 90 * gib, true}, {time.Hour, 100 * gib, false}}},
		"long ago":         {1000 * gib, []step{{0, 200 * gib, false}, {time.Hour, 100 * gib, true}, {6 * time.Hour, 100 * gib, false}}},
		"unknown size":     {0, []step{{0, 0, false}}},
	} {
		t.Run(name, func(t *testing.T) {
			var d diskSpace
			now := time.Unix(0, 0)
			for i, s := range c.steps {
				now = now.Add(s.after)
				if d.add(now, vfs.FSInfo{FreeBytes: s.free, TotalBytes: c.total}); d.nearlyFull != s.soon {
					t.Errorf("step %d: full soon %t, in %s", i, d.nearlyFull, d.fullIn)
				}
			}
		})
	}
}

// TestSpaceHistory: the number of free-space samples stays bounded however long the node runs.
func TestSpaceHistory(t *testing.T) {
	var d diskSpace
	for i := range 100_000 {
		d.add(time.Unix(int64(i)*5, 0), vfs.FSInfo{FreeBytes: 1 << 40, TotalBytes: 1 << 41})
	}
	if n := len(d.history); n > 361 {
		t.Errorf("%d samples", n)
	}
}

// TestNoFreeInodes: zero free inodes keep the warning in effect, unless the file system reports no inode counts at all.
func TestNoFreeInodes(t *testing.T) {
	for total, want := range map[uint64]bool{0: false, 5000: true} {
		if got := willBeFullSoon(vfs.FSInfo{FreeBytes: 50, TotalBytes: 100, TotalInodes: total}, -1, true); got != want {
			t.Errorf("none of %d inodes is free: %t", total, got)
		}
	}
}
