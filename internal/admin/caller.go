package admin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"

	"gojn/hadooprpc"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/ssl"
)

// clientProtocol is the RPC protocol that hdfs dfs and hdfs dfsadmin use. NamenodeProtocol can also roll the edit log,
// but service authorization reserves that protocol for NameNodes.
const clientProtocol = "org.apache.hadoop.hdfs.protocol.ClientProtocol"

// A Caller connects to NameNodes with the identity that Hadoop's own client would use. It is safe for concurrent use.
type Caller struct {
	User string

	conf       *hadoopconf.Configuration
	login      *kerberos.Login // nil without Kerberos
	krb5       *krb5conf.Config
	protection []string
}

// NewCaller returns a Caller for the current user. The configuration need not list any JournalNodes. With Kerberos, the
// Caller accepts stronger RPC protection than is configured, but not weaker.
func NewCaller(conf *hadoopconf.Configuration) (*Caller, error) {
	s := &Site{Conf: conf}
	if !strings.EqualFold(s.Get("hadoop.security.authentication"), "kerberos") {
		user, err := security.SimpleUser()
		if err != nil {
			return nil, fmt.Errorf("cannot determine the user name; set HADOOP_USER_NAME: %w", err)
		}
		return &Caller{User: user, conf: conf}, s.Err
	}
	settings, err := hadoopconf.ReadClient(conf)
	if err != nil {
		return nil, err
	}
	c := &Caller{conf: conf, protection: append(slices.Clone(settings.Security.Protection), "privacy")}
	if slices.Contains(c.protection, "authentication") {
		c.protection = append(c.protection, "integrity")
	}
	if c.krb5, err = settings.Security.LoadKrb5Conf(); err != nil {
		return nil, err
	}
	if c.login, err = kerberos.LoginFromCache(os.Getenv, c.krb5); err != nil {
		return nil, err
	}
	c.User = c.login.Principal()
	return c, nil
}

// Connect returns a ClientProtocol client for NameNode n, and reports whether the connection uses Kerberos. The
// connection is closed when ctx is done.
func (c *Caller) Connect(
	ctx context.Context, n NameNode, dial func(context.Context, string) (net.Conn, error),
) (*hadooprpc.Client, bool, error) {
	conn, err := dial(ctx, n.Address)
	if err != nil {
		return nil, false, err
	}
	raw := conn
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	if c.login != nil {
		conn, err = hadooprpc.Authenticate(ctx, raw, nameNodeMechanism{c, n, raw.RemoteAddr()})
	}
	if errors.Is(err, hadooprpc.ErrNotSecure) {
		const key = "ipc.client.fallback-to-simple-auth-allowed"
		if strings.EqualFold((&Site{Conf: c.conf}).Get(key), "true") {
			return (&Caller{User: c.User}).Connect(ctx, n, dial)
		}
		err = fmt.Errorf("%w, and %s is not set to true", err, key)
	}
	if err != nil {
		return nil, false, err
	}
	client, err := hadooprpc.NewClient(conn, hadooprpc.ClientConfig{Protocol: clientProtocol, User: c.User})
	return client, c.login != nil, err
}

// Post sends a JSON request to a Hadoop service, such as a KMS, and returns the status and up to 1 MiB of the response
// body. It uses the configured TLS settings, and authenticates with the user's Kerberos ticket or name.
func (c *Caller) Post(ctx context.Context, address string, body []byte) (status int, respBody []byte, err error) {
	settings, err := hadoopconf.ReadClient(c.conf)
	if err != nil {
		return 0, nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	query := req.URL.Query()
	query.Set("user.name", c.User)
	req.URL.RawQuery = query.Encode()
	req.Header.Set("Content-Type", "application/json")
	transport := &http.Transport{DisableKeepAlives: true}
	if req.URL.Scheme == "https" {
		stores := ssl.NewNodeClient(settings.HTTPSClient, slog.New(slog.DiscardHandler))
		if transport.TLSClientConfig, err = stores.Config(ctx, req.URL.Hostname()); err != nil {
			return 0, nil, err
		}
	}
	var ticketErr error // reported only if the service requires authentication
	if c.login != nil {
		ticketErr = (&security.Credentials{Login: c.login}).AddTicket(req)
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusUnauthorized && ticketErr != nil {
		return 0, nil, ticketErr
	}
	respBody, err = io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	return resp.StatusCode, respBody, err
}

// A nameNodeMechanism is a Kerberos SASL mechanism that determines a NameNode's principal during the handshake.
type nameNodeMechanism struct {
	*Caller
	nameNode   NameNode
	remoteAddr net.Addr
}

// globToRegexp converts a Hadoop GlobPattern, already escaped by regexp.QuoteMeta, to a regular expression.
var globToRegexp = strings.NewReplacer(`\*`, ".*", `\?`, ".", `\{`, "(", ",", "|", `\}`, ")", `\[!`, "[^", `\[`, "[", `\]`, "]")

// Start begins Kerberos authentication. Like SaslRpcClient.getServerPrincipal, it trusts the principal that the
// NameNode advertises if the principal matches the configured pattern, which by default matches everything. Otherwise
// Start uses the configured principal.
func (m nameNodeMechanism) Start(ctx context.Context, offered []hadooprpc.Auth) (
	chosen hadooprpc.Auth, session hadooprpc.ClientSession, token []byte, err error) {
	const key = "dfs.namenode.kerberos.principal"
	configured, realm, _ := strings.Cut((&Site{Conf: m.conf}).Get(key, m.nameNode.Nameservice, m.nameNode.ID), "@")
	pattern, hasPattern, _ := m.conf.Trimmed(key + ".pattern")
	if !slices.ContainsFunc(offered, func(a hadooprpc.Auth) bool { return a.Method == "KERBEROS" }) {
		return chosen, nil, nil, hadooprpc.ErrNotSecure // the NameNode offers only SIMPLE, and perhaps TOKEN
	}
	patternRegexp := "^(" + globToRegexp.Replace(regexp.QuoteMeta(pattern)) + ")$"
	var servers []string
	for _, auth := range offered {
		for _, realm := range slices.Compact([]string{realm, ""}) { // an empty realm is looked up in krb5.conf
			name := auth.Protocol + "/" + auth.ServerID + "@"
			principal := name + cmp.Or(realm, m.krb5.RealmOf(auth.ServerID))
			matches, _ := regexp.MatchString(patternRegexp, principal)
			if auth.Method == "KERBEROS" && (matches || !hasPattern) {
				servers = append(servers, name+realm)
			}
		}
	}
	if len(servers) == 0 {
		_, userRealm, _ := strings.Cut(m.User, "@")
		servers = []string{configured + "@" + cmp.Or(realm, userRealm)}
		if at, ok := m.remoteAddr.(*net.TCPAddr); ok && kerberos.NeedsHost(servers[0]) {
			servers[0] = kerberos.WithHost(servers[0], kerberos.NameOf(ctx, at.AddrPort().Addr()))
		}
	}
	k := &kerberos.ClientMechanism{Login: m.login}
	for _, name := range m.protection {
		k.Wanted = append(k.Wanted, kerberos.ProtectionOf(name))
	}
	var firstErr error
	for _, server := range servers {
		k.Server = server
		chosen, session, token, err = k.Start(ctx, offered)
		if err == nil {
			return chosen, session, token, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return chosen, nil, nil, firstErr
}
