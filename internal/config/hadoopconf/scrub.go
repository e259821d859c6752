package hadoopconf

import (
	"time"

	"gojn/internal/config/value"
)

var (
	scrubBandwidth = newKey(journals, Key{Name: "gojn.scrub.bandwidthPerSec", Default: "1048576", In27: NotIn27,
		Doc: "Rate at which finalized segments are scanned for corruption, in bytes per second. 0 or less: disabled."}, value.BytesPerSecond)
	scrubInterval = newKey(journals, Key{Name: "gojn.scrub.interval", Default: "86400000", In27: NotIn27,
		Doc: "Interval between scans, in milliseconds. The first begins within ten minutes of startup."}, value.Positive(value.Milliseconds))
)

// Scrub is how the node looks for damage in segments that no client reads.
type Scrub struct {
	Bandwidth int64 // of all journals together, in bytes a second; 0: no scrub
	Interval  time.Duration
}

func (r *reader) scrub() Scrub {
	return Scrub{Bandwidth: scrubBandwidth.read(r), Interval: scrubInterval.read(r)}
}
