// Package outgoing is how a node or a command calls other nodes: with which ticket, and with which certificates.
package outgoing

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
	"gojn/internal/cluster/peers"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/principals"
)

// Credentials identify a node or an operator to JournalNodes. Nil is for a cluster without Kerberos.
type Credentials struct {
	Login *kerberos.Login
	// NodePrincipal is dfs.journalnode.kerberos.principal with its realm, and Protection the levels to accept.
	NodePrincipal string
	Protection    []string
}

// Peers returns a client of other nodes that identifies itself so.
func (c *Credentials) Peers(conf peers.Config) *peers.Peers {
	c.Secure(&conf)
	return peers.New(conf)
}

// Secure adds a ticket to RPC connections. All of them are for the protocol between JournalNodes.
func (c *Credentials) Secure(conf *peers.Config) {
	if c == nil {
		return
	}
	if conf.User = c.Login.Principal(); conf.Dial == nil {
		conf.Dial = c.dial
	}
	conf.Secure = func(ctx context.Context, nc net.Conn, host string) (net.Conn, error) {
		if at, ok := nc.RemoteAddr().(*net.TCPAddr); ok && principals.NeedsHost(c.NodePrincipal) {
			host = principals.NameOf(ctx, at.AddrPort().Addr())
		}
		m := &kerberos.ClientMechanism{Login: c.Login, Server: principals.WithHost(c.NodePrincipal, host)}
		for _, name := range c.Protection {
			m.Wanted = append(m.Wanted, kerberos.ProtectionOf(name))
		}
		secure, err := hadooprpc.Authenticate(ctx, nc, m)
		if err != nil {
			c.Login.Refresh(m.Server)
		}
		return secure, err
	}
}

// dial connects from the address of the principal's host if this machine has it: service authorization compares the principal
// with the name of the address that a connection comes from (Client.Connection.setupConnection).
func (c *Credentials) dial(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	to, errTo := netip.ParseAddrPort(address)
	if own, err := principals.Parse(c.Login.Principal()); err == nil && errTo == nil && own.Host != "" {
		if from, ok := principals.LocalAddress(ctx, own.Host, to.Addr()); ok {
			d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
		}
	}
	return d.DialContext(ctx, network, address)
}

// AddTicket adds to an HTTP request a ticket, and the user name in the URL, which is all that a node reads whose
// hadoop.http.authentication.type is simple. After an error the request has no ticket. Without Kerberos it only adds the name of
// SimpleUser, for the administrators' pages.
func (c *Credentials) AddTicket(req *http.Request) error {
	if c == nil {
		if user, err := SimpleUser(); err == nil { // most pages need no name
			addUser(req, user)
		}
		return nil
	}
	// A Java node with Knox's handler takes a client for a browser, and sends it away, unless this has one of a few words.
	req.Header.Set("User-Agent", "gojn (not a browser, like Java)")
	addUser(req, c.Login.Principal())
	host := req.URL.Hostname()
	if address, err := netip.ParseAddr(host); err == nil { // tickets are for names
		host = principals.NameOf(req.Context(), address)
	}
	i, err := c.Login.Negotiate(req.Context(), strings.ToLower(host))
	if err == nil {
		req.Header.Set("Authorization", "Negotiate "+base64.StdEncoding.EncodeToString(i.Token))
	}
	return err
}

func addUser(req *http.Request, user string) {
	query := req.URL.Query()
	query.Set("user.name", user)
	req.URL.RawQuery = query.Encode()
}

// SimpleUser returns the user that Hadoop's client is on a cluster without Kerberos.
func SimpleUser() (string, error) {
	if name := os.Getenv("HADOOP_USER_NAME"); name != "" {
		return name, nil
	}
	me, err := osuser.Current()
	return me.Name, err
}
