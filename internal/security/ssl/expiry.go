package ssl

import (
	"crypto/x509"
	"sync/atomic"
	"time"

	"gojn/internal/config/keystore"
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

// warnEvery is the time between two warnings.
const warnEvery = 24 * time.Hour

// warnOfExpiry warns about a certificate that others do not accept, or soon will not.
func (s Surroundings) warnOfExpiry(file string, leaf *x509.Certificate, now time.Time) {
	what := ""
	switch {
	case now.Before(leaf.NotBefore):
		what = "this node's certificate is not valid yet"
	case now.After(leaf.NotAfter):
		what = "this node's certificate has expired"
	case leaf.NotAfter.Sub(now) < keystore.ExpiresSoon:
		what = "this node's certificate expires soon"
	default:
		return
	}
	s.Logger.Warn(what, "file", file, "subject", leaf.Subject, "not_before", leaf.NotBefore, "not_after", leaf.NotAfter)
}
