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

// maxAnswers is how many bytes a server may send for one look-up: enough for some ten thousand groups.
const maxAnswers = 2 << 20

// The decoder copies a value once for each level that contains it. Messages of LDAP have six.
func init() { ber.MaxNestingDepth = 16 }

// connection is a connection to a server, for one look-up.
type connection struct {
	wire      *limitedConn
	ldap      *ldap.Conn
	root      string
	timeLimit int // seconds for a search; 0: no limit
	stop      func() bool
}

// connect returns a connection that is cut when ctx ends. As in JNDI, the connect timeout also applies to the handshake and the bind.
func (d *Directory) connect(ctx context.Context, server hadoopconf.LDAPServer) (*connection, error) {
	raw, err := dns.Shared.Dial(ctx, "tcp", server.Address, d.conf.ConnectTimeout)
	if err != nil {
		return nil, err
	}
	c := &connection{wire: &limitedConn{Conn: raw, timeout: cmp.Or(d.conf.ConnectTimeout, d.conf.ReadTimeout)}, root: server.Root,
		timeLimit: int((d.conf.SearchTimeout + time.Second - 1) / time.Second)}
	var conn net.Conn = c.wire
	if server.TLS {
		if conn, err = d.handshake(ctx, c.wire, server.Address); err != nil {
			_ = raw.Close()
			return nil, err
		}
	}
	c.ldap = ldap.NewConn(conn, server.TLS)
	c.ldap.Start()
	c.stop = context.AfterFunc(ctx, func() { _ = raw.Close() })
	return c, nil
}

func (d *Directory) handshake(ctx context.Context, raw net.Conn, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address) // it was joined
	config, err := d.stores.Config(ctx, host)
	if err != nil {
		return nil, javaMaySucceed{err}
	}
	verify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		return cmp.Or(checkHostName(host, state.PeerCertificates[0]), verify(state))
	}
	conn := tls.Client(raw, config)
	err = conn.HandshakeContext(ctx)
	// A load balancer without servers hangs up. So does Active Directory if it has no cipher in common with the client.
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	switch {
	case err == nil:
		d.spokeTLS.Store(true)
		return conn, nil
	case errors.As(err, &ssl.ExpiredError{}), errors.Is(err, os.ErrDeadlineExceeded), hungUp && d.spokeTLS.Load():
		return nil, err
	}
	return nil, javaMaySucceed{err} // the JVM has its own CA certificates and protocols
}

// checkHostName adds the rule of JNDI to Hadoop's verifiers, which accept a common name beside other names, and for an address.
func checkHostName(host string, leaf *x509.Certificate) error {
	if len(leaf.DNSNames) == 0 && net.ParseIP(host) == nil {
		return nil
	}
	return leaf.VerifyHostname(host)
}

func (c *connection) close() {
	c.stop()
	_ = c.wire.Close() // first, since the library waits for a write that may hang
	_ = c.ldap.Close()
}

func (c *connection) bind(as hadoopconf.LDAPUser) error {
	if _, err := c.ldap.SimpleBind(&ldap.SimpleBindRequest{Username: as.Name, Password: as.Password, AllowEmptyPassword: true}); err != nil {
		return fmt.Errorf("the bind as '%s' failed: %w", as.Name, err)
	}
	return nil
}

// find returns the entries below base that match a filter. As with JNDI, aliases are followed and referrals are not, and a search that
// ends early at a limit or a referral gives the entries that it has found.
func (c *connection) find(base, filter string, attributes []string) ([]*ldap.Entry, error) {
	base = strings.Trim(base+","+c.root, ",")
	result, err := c.ldap.Search(&ldap.SearchRequest{BaseDN: base, Scope: ldap.ScopeWholeSubtree, DerefAliases: ldap.DerefAlways,
		TimeLimit: c.timeLimit, Filter: filter, Attributes: attributes, Controls: []ldap.Control{ldap.NewControlManageDsaIT(false)}})
	const partialResults = 9 // LDAPv2's code for a referral
	if err != nil && !ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultTimeLimitExceeded,
		ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultReferral, partialResults) {
		return nil, fmt.Errorf("the search below '%s' failed: %w", base, err)
	}
	return result.Entries, nil
}

// limitedConn ends after maxAnswers bytes, and when the server is silent for too long.
type limitedConn struct {
	net.Conn
	read atomic.Int64

	mu      sync.Mutex
	timeout time.Duration // 0: none
}

// setTimeout also applies to the Read in which the library is already waiting.
func (c *limitedConn) setTimeout(timeout time.Duration) {
	c.mu.Lock()
	c.timeout = timeout
	c.mu.Unlock()
	c.extendDeadline()
}

func (c *limitedConn) extendDeadline() {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.SetReadDeadline(time.Now().Add(hadoopconf.OrForever(c.timeout))) // fails only if Read does
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.exhausted() {
		return 0, io.ErrUnexpectedEOF
	}
	c.extendDeadline()
	n, err := c.Conn.Read(p)
	c.read.Add(int64(n))
	return n, err
}

func (c *limitedConn) exhausted() bool { return c.read.Load() > maxAnswers }
