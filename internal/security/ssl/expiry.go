package ssl

import (
	"crypto/x509"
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

const (
	// expiresSoon is how long before its end a certificate draws a warning, in the log and on the page. The alert comes later.
	expiresSoon = 30 * 24 * time.Hour
	// warnEvery is the time between two warnings in the log.
	warnEvery = 24 * time.Hour
)

// EndsSoon reports whether a certificate that ends then draws a warning now.
func EndsSoon(end, now time.Time) bool { return end.Sub(now) < expiresSoon }

// warnOfExpiry warns about a certificate that others do not accept, or soon will not.
func (s Surroundings) warnOfExpiry(file string, leaf *x509.Certificate, now time.Time) {
	what := ""
	switch {
	case now.Before(leaf.NotBefore):
		what = "this node's certificate is not valid yet"
	case now.After(leaf.NotAfter):
		what = "this node's certificate has expired"
	case EndsSoon(leaf.NotAfter, now):
		what = "this node's certificate expires soon"
	default:
		return
	}
	s.Logger.Warn(what, "file", file, "subject", leaf.Subject, "not_before", leaf.NotBefore, "not_after", leaf.NotAfter)
}
