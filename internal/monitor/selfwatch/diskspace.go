package selfwatch

import (
	"time"

	"gojn/storage/vfs"
)

const (
	// spaceHistoryTime is how far back the rate is taken from at which a disk fills up, and minSpaceHistory how far at least:
	// each checkpoint of a NameNode purges edits, so that the space goes up and down.
	spaceHistoryTime, minSpaceHistory = 6 * time.Hour, 30 * time.Minute
	spaceSampleInterval               = time.Minute
	// A disk will be full soon if less than lowSpace, or a tenth of a small disk, is free, or if it is full within fullSoon, or if
	// there are less than lowInodes: a NameNode may make as many segments in a day.
	lowSpace  = 5 << 30
	lowInodes = 1000
	fullSoon  = 24 * time.Hour
)

// diskSpace is the space of a file system, now and in the last hours.
type diskSpace struct {
	vfs.FSInfo
	fullIn  time.Duration // at the rate of the last hours; -1: it does not fill up, or that is not known
	soon    bool          // it will be full soon
	history []spaceSample // the oldest first
}

type spaceSample struct {
	at   time.Time
	free uint64
}

// add takes a measurement.
func (d *diskSpace) add(now time.Time, info vfs.FSInfo) {
	d.FSInfo = info
	for len(d.history) > 0 && now.Sub(d.history[0].at) > spaceHistoryTime {
		d.history = d.history[1:]
	}
	if n := len(d.history); n == 0 || now.Sub(d.history[n-1].at) >= spaceSampleInterval {
		d.history = append(d.history, spaceSample{now, info.FreeBytes})
	}
	d.fullIn = timeToFull(d.history[0], spaceSample{now, info.FreeBytes})
	d.soon = willBeFullSoon(info, d.fullIn, d.soon)
}

// timeToFull is how long the space lasts if it goes on shrinking as from one sample to the other, -1 if it does not.
func timeToFull(from, to spaceSample) time.Duration {
	passed := to.at.Sub(from.at)
	if passed < minSpaceHistory || to.free >= from.free {
		return -1
	}
	hours := float64(to.free) / float64(from.free-to.free) * passed.Hours()
	return time.Duration(min(hours, 365*24) * float64(time.Hour))
}

// willBeFullSoon decides what the log announces. What was announced ends only once there is clearly more room.
func willBeFullSoon(info vfs.FSInfo, fullIn time.Duration, announced bool) bool {
	low, inodes, soon := min(lowSpace, info.TotalBytes/10), uint64(lowInodes), fullSoon
	if announced {
		low, inodes, soon = low+low/4, inodes+inodes/4, soon+soon/2
	}
	few := (info.FreeInodes > 0 || info.TotalInodes > 0) && info.FreeInodes < inodes // many file systems count none
	return info.FreeBytes < low || few || fullIn >= 0 && fullIn < soon
}

// LowOnSpace reports whether a disk would be announced, whatever the rate at which it fills up.
func LowOnSpace(info vfs.FSInfo) bool { return willBeFullSoon(info, -1, false) }
