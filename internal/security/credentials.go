package security

import (
	"context"
	"encoding/base64"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"

	"gojn/hadooprpc"
	"gojn/internal/base/osuser"
	"gojn/internal/security/kerberos"
	"gojn/jnserver/peers"
)

// Credentials authenticate a node or an operator to JournalNodes. A nil *Credentials is valid and means that Kerberos
// is disabled.
type Credentials struct {
	Login *kerberos.Login
	// NodePrincipal is dfs.journalnode.kerberos.principal, including the realm.
	NodePrincipal string
	// Protection lists the acceptable values of hadoop.rpc.protection in order of preference.
	Protection []string
}

// Peers returns a client for the other JournalNodes that authenticates with c.
func (c *Credentials) Peers(conf peers.Config) *peers.Peers {
	c.Secure(&conf)
	return peers.New(conf)
}

// Secure modifies conf so that its RPC connections authenticate with Kerberos. As a result, they all declare
// InterQJournalProtocol; see peers.Config.Secure. Secure does nothing if c is nil.
func (c *Credentials) Secure(conf *peers.Config) {
	if c == nil {
		return
	}
	conf.User = c.Login.Principal()
	if conf.Dial == nil {
		conf.Dial = c.dial
	}
	conf.Secure = func(ctx context.Context, nc net.Conn, host string) (net.Conn, error) {
		if at, ok := nc.RemoteAddr().(*net.TCPAddr); ok && kerberos.NeedsHost(c.NodePrincipal) {
			host = kerberos.NameOf(ctx, at.AddrPort().Addr())
		}
		m := &kerberos.ClientMechanism{Login: c.Login, Server: kerberos.WithHost(c.NodePrincipal, host)}
		for _, name := range c.Protection {
			m.Wanted = append(m.Wanted, kerberos.ProtectionOf(name))
		}
		secure, err := hadooprpc.Authenticate(ctx, nc, m)
		if err != nil {
			c.Login.MarkStale(m.Server)
		}
		return secure, err
	}
}

// dial connects to address. If the host in the login's principal resolves to a local address, dial uses that as the
// source address, because service authorization compares the principal with the source's host name
// (Client.Connection.setupConnection).
func (c *Credentials) dial(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	to, errTo := netip.ParseAddrPort(address)
	own, err := kerberos.ParsePrincipal(c.Login.Principal())
	if err == nil && errTo == nil && own.Host != "" {
		if from, ok := kerberos.LocalAddress(ctx, own.Host, to.Addr()); ok {
			d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
		}
	}
	return d.DialContext(ctx, network, address)
}

// AddTicket adds a Kerberos ticket to req. It also sets the user.name parameter, for nodes that use simple HTTP
// authentication. If it fails, req carries the name but no ticket.
//
// If c is nil, AddTicket only sets user.name to the result of SimpleUser, for the admin-only endpoints.
func (c *Credentials) AddTicket(req *http.Request) error {
	if c == nil {
		if user, err := SimpleUser(); err == nil { // most endpoints work without a name
			addUser(req, user)
		}
		return nil
	}
	// A Java JournalNode with Knox's handler redirects the client to a login page unless the User-Agent contains a word
	// such as "Java".
	req.Header.Set("User-Agent", "gojn (not a browser, like Java)")
	addUser(req, c.Login.Principal())
	host := req.URL.Hostname()
	if address, err := netip.ParseAddr(host); err == nil { // service principals contain host names, not addresses
		host = kerberos.NameOf(req.Context(), address)
	}
	i, err := c.Login.Negotiate(req.Context(), strings.ToLower(host))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Negotiate "+base64.StdEncoding.EncodeToString(i.Token))
	return nil
}

func addUser(req *http.Request, user string) {
	query := req.URL.Query()
	query.Set("user.name", user)
	req.URL.RawQuery = query.Encode()
}

// SimpleUser returns the user name that a Hadoop client would use without Kerberos: $HADOOP_USER_NAME, or else the
// current OS user.
func SimpleUser() (string, error) {
	if name := os.Getenv("HADOOP_USER_NAME"); name != "" {
		return name, nil
	}
	me, err := osuser.Current()
	return me.Name, err
}
