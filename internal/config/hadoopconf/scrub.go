package hadoopconf

import (
	"time"

	"gojn/internal/config/conffile"
)

var (
	scrubBandwidth = newKey(journalKeys, Key{
		Name: "gojn.scrub.bandwidthPerSec", Default: "1048576", In27: NotIn27,
		Doc: "Rate at which finalized segments are scanned for corruption, in bytes per second. 0 or less: disabled.",
	}, conffile.BytesPerSecond)
	scrubInterval = newKey(journalKeys, Key{
		Name: "gojn.scrub.interval", Default: "86400000", In27: NotIn27,
		Doc: "Interval between scans, in milliseconds. The first begins within ten minutes of startup.",
	}, conffile.Positive(conffile.Milliseconds))
)

// Scrub configures the background scan that finds corruption in finalized segments, even if no client reads them.
type Scrub struct {
	Bandwidth int64 // bytes per second for all journals combined; 0 disables the scan
	Interval  time.Duration
}

func (r *reader) scrub() Scrub {
	return Scrub{Bandwidth: scrubBandwidth.read(r), Interval: scrubInterval.read(r)}
}
