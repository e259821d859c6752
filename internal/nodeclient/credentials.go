package nodeclient

import (
	"context"
	"encoding/base64"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"gojn/hadooprpc"
	"gojn/internal/kerberos"
	"gojn/internal/peers"
	"gojn/internal/principals"
)

// Credentials identify a node or an operator to JournalNodes. Nil is for a cluster without Kerberos, and adds nothing.
type Credentials struct {
	Login *kerberos.Login
	// NodePrincipal is dfs.journalnode.kerberos.principal with its realm, and Protection hadoop.rpc.protection.
	NodePrincipal string
	Protection    []string
}

// Secure adds a ticket to RPC connections. All of them are for the protocol between JournalNodes.
func (c *Credentials) Secure(conf *peers.Config) {
	if c == nil {
		return
	}
	conf.User = c.Login.Principal()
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
			c.Login.Refresh()
		}
		return secure, err
	}
}

// AddTicket adds to an HTTP request a ticket, and the user name in the URL, which is all that a node reads whose
// hadoop.http.authentication.type is simple. After an error the request has no ticket.
func (c *Credentials) AddTicket(req *http.Request) error {
	if c == nil {
		return nil
	}
	query := req.URL.Query()
	query.Set("user.name", c.Login.Principal())
	req.URL.RawQuery = query.Encode()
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
