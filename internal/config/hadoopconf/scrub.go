package hadoopconf

import (
	"time"

	"gojn/internal/config/value"
)

var (
	scrubBandwidth = newKey(journals, Key{Name: "gojn.scrub.bandwidthPerSec", Default: "1048576", In27: NotIn27,
		Doc: "How fast the node reads its finalized segments to find damage, in bytes a second. 0 or less: it does not."}, value.BytesPerSecond)
	scrubInterval = newKey(journals, Key{Name: "gojn.scrub.interval", Default: "86400000", In27: NotIn27,
		Doc: "Milliseconds between two such scrubs. The first begins at most ten minutes after the start."}, value.Positive(value.Milliseconds))
)

// Scrub is how the node looks for damage in segments that no client reads.
type Scrub struct {
	Bandwidth int64 // of all journals together, in bytes a second; 0: no scrub
	Interval  time.Duration
}

func (r *reader) scrub() Scrub {
	return Scrub{Bandwidth: scrubBandwidth.read(r), Interval: scrubInterval.read(r)}
}
