package ldapgroups

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"gojn/internal/base/dns"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
)

// maxResponseBytes limits the bytes that a server may send for one lookup. It allows for roughly ten thousand groups.
const maxResponseBytes = 2 << 20

// Limit the nesting depth, because the BER decoder copies a value once for each enclosing level. LDAP messages need six
// levels.
func init() { ber.MaxNestingDepth = 16 }

// A connection is an LDAP connection that has completed its bind. It is reference-counted, and is closed when its last
// holder releases it.
type connection struct {
	server hadoopconf.LDAPServer
	wire   *limitedConn
	ldap   *ldap.Conn
	refs   atomic.Int32
	// busy is a semaphore held during a lookup. Lookups run one at a time, as in Java, so that each has its own timeout
	// and size limit.
	busy chan struct{}
}

// connect opens and binds a connection, which the caller must release. As in JNDI, the connect timeout also applies to
// the handshake and the bind.
func (d *Directory) connect(ctx context.Context, server hadoopconf.LDAPServer, user hadoopconf.LDAPUser) (*connection, error) {
	raw, err := dns.Shared.Dial(ctx, "tcp", server.Address, d.conf.ConnectTimeout)
	if err != nil {
		return nil, err
	}
	wire := &limitedConn{Conn: raw, timeout: cmp.Or(d.conf.ConnectTimeout, d.conf.ReadTimeout)}
	var conn net.Conn = wire
	if server.TLS {
		if conn, err = d.handshake(ctx, wire, server.Address); err != nil {
			_ = raw.Close()
			return nil, err
		}
	}
	c := &connection{server: server, wire: wire, ldap: ldap.NewConn(conn, server.TLS), busy: make(chan struct{}, 1)}
	c.ldap.Start()
	if err := c.exchange(ctx, func() error { return c.bind(user) }); err != nil {
		c.close()
		return nil, err
	}
	return c.retain(), nil
}

// isUnreachable reports whether an error returned by connect means that the server does not respond at all.
func isUnreachable(err error) bool {
	if netErr, ok := errors.AsType[net.Error](err); ok && netErr.Timeout() {
		return true
	}
	return errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}

func (d *Directory) handshake(ctx context.Context, raw net.Conn, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address) // address always has the form host:port
	config, err := d.tlsClient.Config(ctx, host)
	if err != nil {
		return nil, javaMaySucceed{err}
	}
	verify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		return cmp.Or(checkHostName(host, state.PeerCertificates[0]), verify(state))
	}
	conn := tls.Client(raw, config)
	err = conn.HandshakeContext(ctx)
	// A disconnect is ambiguous. It may come from a load balancer without backends, which affects Java too, or from an
	// Active Directory server that shares no cipher with this client. An earlier successful handshake rules out the
	// latter.
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	switch {
	case err == nil:
		d.session.tlsSucceeded.Store(true)
		return conn, nil
	case errors.As(err, &ssl.ExpiredError{}), errors.Is(err, os.ErrDeadlineExceeded), hungUp && d.session.tlsSucceeded.Load():
		return nil, err
	}
	return nil, javaMaySucceed{err} // the JVM has its own CA certificates and protocols
}

// checkHostName applies JNDI's host name check, which ignores the common name if the certificate has DNS names or host
// is an IP address. Hadoop's verifiers alone would accept the common name in both cases.
func checkHostName(host string, leaf *x509.Certificate) error {
	if len(leaf.DNSNames) == 0 && net.ParseIP(host) == nil {
		return nil
	}
	return leaf.VerifyHostname(host)
}

func (c *connection) retain() *connection {
	c.refs.Add(1)
	return c
}

func (c *connection) release() {
	if c.refs.Add(-1) == 0 {
		c.close()
	}
}

func (c *connection) close() {
	_ = c.wire.Close() // close the socket first, since ldap.Close waits for a write that may hang
	_ = c.ldap.Close()
}

// exchange calls send, and interrupts it by closing the socket if ctx is canceled. If a read hit the size limit or
// timed out, exchange returns an error of the corresponding type, because the LDAP library reports the cause only as
// text.
func (c *connection) exchange(ctx context.Context, send func() error) error {
	stop := context.AfterFunc(ctx, func() { _ = c.wire.Close() })
	err := send()
	canceled := !stop()
	switch {
	case canceled:
		return ctx.Err()
	case c.wire.exhausted():
		return javaMaySucceed{fmt.Errorf("the responses are longer than %d bytes", maxResponseBytes)}
	case err != nil && c.wire.timedOut.Load():
		return timeoutError{err}
	}
	return err
}

// A timeoutError wraps an error from the LDAP library that was caused by a read timeout.
type timeoutError struct{ error }

func (timeoutError) Unwrap() error { return os.ErrDeadlineExceeded }

// groups waits until no other lookup uses the connection, and then searches for the groups of a user.
func (c *connection) groups(ctx context.Context, conf *hadoopconf.LDAP, user string) (groups []string, err error) {
	select {
	case c.busy <- struct{}{}:
		defer func() { <-c.busy }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.wire.bytesRead.Store(0)
	c.wire.setTimeout(conf.ReadTimeout)
	defer c.wire.setTimeout(0) // the library keeps reading while the connection is idle

	find := func(base, filter string, attributes []string) ([]*ldap.Entry, error) {
		return c.find(base, filter, attributes, conf.SearchTimeout)
	}
	err = c.exchange(ctx, func() (err error) {
		groups, err = search{LDAP: conf, find: find}.groups(user)
		return err
	})
	return groups, err
}

func (c *connection) bind(user hadoopconf.LDAPUser) error {
	request := &ldap.SimpleBindRequest{Username: user.Name, Password: user.Password, AllowEmptyPassword: true}
	if _, err := c.ldap.SimpleBind(request); err != nil {
		return fmt.Errorf("%w as '%s' failed: %w", errBind, user.Name, err)
	}
	return nil
}

// errBind marks the errors of a bind.
var errBind = errors.New("the bind")

// find returns the entries under base that match filter. Like JNDI, it follows aliases but not referrals. If a limit or
// a referral ends the search early, it returns the entries found so far.
func (c *connection) find(base, filter string, attributes []string, timeLimit time.Duration) ([]*ldap.Entry, error) {
	base = strings.Trim(base+","+c.server.Root, ",")
	seconds := int((timeLimit + time.Second - 1) / time.Second)
	result, err := c.ldap.Search(&ldap.SearchRequest{
		BaseDN:       base,
		Scope:        ldap.ScopeWholeSubtree,
		DerefAliases: ldap.DerefAlways,
		TimeLimit:    seconds,
		Filter:       filter,
		Attributes:   attributes,
		Controls:     []ldap.Control{ldap.NewControlManageDsaIT(false)},
	})
	const partialResults = 9 // LDAPv2's code for a referral
	if err != nil && !ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultTimeLimitExceeded,
		ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultReferral, partialResults) {
		return nil, fmt.Errorf("the search below '%s' failed: %w", base, err)
	}
	return result.Entries, nil
}

// A limitedConn is a connection whose reads fail once bytesRead exceeds maxResponseBytes, or when the server sends
// nothing within the timeout. Each lookup resets bytesRead.
type limitedConn struct {
	net.Conn
	bytesRead atomic.Int64
	timedOut  atomic.Bool

	mu      sync.Mutex
	timeout time.Duration // zero means no timeout
}

// setTimeout changes the read timeout, including that of a Read that is already blocked.
func (c *limitedConn) setTimeout(timeout time.Duration) {
	c.mu.Lock()
	c.timeout = timeout
	c.mu.Unlock()
	c.extendDeadline()
}

func (c *limitedConn) extendDeadline() {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.SetReadDeadline(time.Now().Add(hadoopconf.OrForever(c.timeout))) // Read reports any problem with the connection
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.exhausted() {
		return 0, io.ErrUnexpectedEOF
	}
	c.extendDeadline()
	n, err := c.Conn.Read(p)
	c.bytesRead.Add(int64(n))
	c.timedOut.Store(errors.Is(err, os.ErrDeadlineExceeded))
	return n, err
}

func (c *limitedConn) exhausted() bool { return c.bytesRead.Load() > maxResponseBytes }
