package ssl

import (
	"sync/atomic"
	"time"
)

// expiry is when the certificate in use ends.
type expiry struct{ notAfter atomic.Pointer[time.Time] }

func (e *expiry) set(t time.Time) { e.notAfter.Store(&t) }

// NotAfter returns when this node's own certificate ends, as it was read last; the zero time if there is none or none was needed
// yet. It waits for no disk.
func (e *expiry) NotAfter() time.Time {
	if t := e.notAfter.Load(); t != nil {
		return *t
	}
	return time.Time{}
}
