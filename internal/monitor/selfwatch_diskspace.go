package monitor

import (
	"time"

	"gojn/storage/vfs"
)

const (
	// The fill rate is computed over at most maxSpaceHistory and at least minSpaceHistory. A shorter window would
	// mislead, because free space rises whenever a NameNode purges edits after a checkpoint.
	maxSpaceHistory     = 6 * time.Hour
	minSpaceHistory     = 30 * time.Minute
	spaceSampleInterval = time.Minute
	// A disk is considered nearly full if it has less than lowSpace bytes free (or a tenth of its size, if that is
	// smaller), has fewer than lowInodes inodes free, or will fill up within minTimeToFull. A NameNode may create about
	// lowInodes segments in a day.
	lowSpace      = 5 << 30
	lowInodes     = 1000
	minTimeToFull = 24 * time.Hour
)

// diskSpace tracks the current and recent free space of a file system.
type diskSpace struct {
	vfs.FSInfo
	fullIn     time.Duration // estimated time until the disk is full; -1 if unknown or not filling up
	nearlyFull bool          // whether the disk is nearly full
	history    []spaceSample // oldest first
}

type spaceSample struct {
	at   time.Time
	free uint64
}

// add records a measurement and updates the estimate of when the disk will be full.
func (d *diskSpace) add(now time.Time, info vfs.FSInfo) {
	d.FSInfo = info
	for len(d.history) > 0 && now.Sub(d.history[0].at) > maxSpaceHistory {
		d.history = d.history[1:]
	}
	if n := len(d.history); n == 0 || now.Sub(d.history[n-1].at) >= spaceSampleInterval {
		d.history = append(d.history, spaceSample{now, info.FreeBytes})
	}
	d.fullIn = timeToFull(d.history[0], spaceSample{now, info.FreeBytes})
	d.nearlyFull = willBeFullSoon(info, d.fullIn, d.nearlyFull)
}

// timeToFull extrapolates from two samples how long the free space will last, up to a year. It returns -1 if the space
// is not shrinking or the samples are less than minSpaceHistory apart.
func timeToFull(from, to spaceSample) time.Duration {
	passed := to.at.Sub(from.at)
	if passed < minSpaceHistory || to.free >= from.free {
		return -1
	}
	hours := float64(to.free) / float64(from.free-to.free) * passed.Hours()
	return time.Duration(min(hours, 365*24) * float64(time.Hour))
}

// willBeFullSoon reports whether the disk warrants a low-space warning. If a warning is already in effect, the
// thresholds are raised so that the warning does not flap.
func willBeFullSoon(info vfs.FSInfo, fullIn time.Duration, warned bool) bool {
	minBytes := min(lowSpace, info.TotalBytes/10)
	minInodes := uint64(lowInodes)
	minTime := minTimeToFull
	if warned {
		minBytes += minBytes / 4
		minInodes += minInodes / 4
		minTime += minTime / 2
	}
	// Many file systems report no inode counts.
	reportsInodes := info.FreeInodes > 0 || info.TotalInodes > 0
	fewInodes := reportsInodes && info.FreeInodes < minInodes
	fillingFast := fullIn >= 0 && fullIn < minTime
	return info.FreeBytes < minBytes || fewInodes || fillingFast
}

// LowOnSpace reports whether the disk's free bytes or inodes are below the warning threshold. It ignores the fill rate.
func LowOnSpace(info vfs.FSInfo) bool { return willBeFullSoon(info, -1, false) }
