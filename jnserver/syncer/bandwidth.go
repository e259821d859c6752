package syncer

import (
	"context"
	"io"
	"math"

	"golang.org/x/time/rate"
)

// newLimiter returns a limiter for the given number of bytes per second. Zero means no limit. The burst size is a
// quarter of a second's worth of bytes, clamped to between 8 and 64 KiB.
func newLimiter(bandwidth int64) *rate.Limiter {
	if bandwidth == 0 {
		return rate.NewLimiter(rate.Inf, math.MaxInt)
	}
	burst := min(max(bandwidth/4, 8<<10), 64<<10)
	return rate.NewLimiter(rate.Limit(bandwidth), int(burst))
}

// A limitedWriter writes to w no faster than limiter allows. It saves any error from w in err, so that the caller can
// tell a local write error from a network error.
type limitedWriter struct {
	ctx     context.Context
	w       io.Writer
	limiter *rate.Limiter
	err     error
}

func (l *limitedWriter) Write(p []byte) (n int, err error) {
	for len(p) > 0 {
		part := p[:min(len(p), l.limiter.Burst())]
		if err := l.limiter.WaitN(l.ctx, len(part)); err != nil {
			return n, err
		}
		wrote, err := l.w.Write(part)
		n += wrote
		if err != nil {
			l.err = err
			return n, err
		}
		p = p[len(part):]
	}
	return n, nil
}
