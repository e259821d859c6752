package ldapgroups

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"gojn/internal/config/hadoopconf"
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

// connect returns a connection that is cut when ctx ends.
func (d *Directory) connect(ctx context.Context, server hadoopconf.LDAPServer) (*connection, error) {
	raw, err := (&net.Dialer{Timeout: d.conf.ConnectTimeout}).DialContext(ctx, "tcp", server.Address)
	if unresolved := (*net.DNSError)(nil); errors.As(err, &unresolved) {
		return nil, doubt{err} // Java's node has the resolver of the C library, which knows more sources
	}
	if err != nil {
		return nil, err
	}
	c := &connection{wire: &limitedConn{Conn: raw, timeout: d.conf.ReadTimeout}, root: server.Root,
		timeLimit: int((d.conf.SearchTimeout + time.Second - 1) / time.Second)}
	var conn net.Conn = c.wire
	if server.TLS {
		if conn, err = d.handshake(ctx, c.wire, server.Address); err != nil {
			_ = raw.Close()
			return nil, doubt{err} // the JVM has its own authorities and protocols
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
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	// Hadoop's verifiers accept a common name beside other names, and for an address. JNDI does not.
	if leaf := conn.ConnectionState().PeerCertificates[0]; len(leaf.DNSNames) > 0 || net.ParseIP(host) != nil {
		return conn, leaf.VerifyHostname(host)
	}
	return conn, nil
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
	timeout time.Duration // 0: none
	read    atomic.Int64
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.exhausted() {
		return 0, io.ErrUnexpectedEOF
	}
	if c.timeout > 0 {
		if err := c.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
			return 0, err
		}
	}
	n, err := c.Conn.Read(p)
	c.read.Add(int64(n))
	return n, err
}

func (c *limitedConn) exhausted() bool { return c.read.Load() > maxAnswers }
