// Package admin queries a journal's JournalNodes, gojn's and Java's, and its NameNodes, from any machine with the site files. The packages
// below it do the work of the commands for operators and return values; cmd/journalnode prints them.
//
// A node is asked by RPC for its segments and by HTTP for the rest. On a secure cluster RPC is for NameNodes and JournalNodes:
// without a JournalNode's keytab all comes by HTTP, where Java's node has no list of its segments.
package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
	"gojn/servlet"
	"gojn/storage/vfs"
)

// Options say which nodes are asked, and how.
type Options struct {
	Conf hadoopconf.Options
	// Journals limits the journals; none: all that the configuration names.
	Journals []string
	// Unnamed: Open calls FindJournals. Note, if not nil, gets what that assumes and leaves out.
	Unnamed bool
	Note    func(string)
	// URLs are the HTTP addresses of nodes that cannot be asked by RPC and do not serve HTTP on the configured port.
	URLs []string
	// Timeout limits each node's answers by RPC, and again those by HTTP.
	Timeout time.Duration
	// FS has this machine's journals, and Dial opens the connections; nil: the operating system.
	FS   vfs.FS
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Cluster is the JournalNodes of a configuration. Its methods may be called from any goroutine.
type Cluster struct {
	Conf     *hadoopconf.Configuration
	Settings *hadoopconf.JournalNode
	// Journals are the journals that Options chose. There is at least one.
	Journals []peers.Journal
	FS       vfs.FS

	options Options
	named   []peers.Journal // by the configuration
	noted   []string
	unheard map[peers.Peer]bool // by the last search for all journals
	peers   *peers.Peers
	tls     *ssl.NodeClient
	logins
}

// Open reads the configuration. It asks no node yet, unless Options.Unnamed is set.
func Open(ctx context.Context, o Options) (*Cluster, error) {
	conf, err := hadoopconf.Load(o.Conf)
	if err != nil {
		return nil, err
	}
	s, err := hadoopconf.ReadClient(conf)
	if err != nil {
		return nil, err
	}
	if !s.HTTPPolicy.HTTP() && s.HTTPSClient.Problem != "" {
		return nil, errors.New(s.HTTPSClient.Problem)
	}
	c := &Cluster{Conf: conf, Settings: s, FS: cmp.Or(o.FS, vfs.OS()), options: o, logins: logIn(s),
		tls: ssl.NewNodeClient(s.HTTPSClient, slog.New(slog.DiscardHandler))}
	config := peers.Config{SharedEdits: s.SharedEdits, Timeout: o.Timeout, SourceTimeout: o.Timeout, Dial: o.Dial,
		Listen: peers.ListenAddress(ctx, s.RPC.Listen())}
	c.node.Secure(&config)
	c.peers = peers.New(config)
	configured, errs := c.peers.Journals()
	c.named, c.Journals = configured, slices.Clone(configured)
	if o.Unnamed {
		c.FindJournals(ctx)
	}
	c.Journals, err = chooseJournals(c.Journals, errors.Join(errs...), o.Journals)
	return c, err
}

// chooseJournals refuses to take some journals for all: badKeys may hide one.
func chooseJournals(configured []peers.Journal, badKeys error, wanted []string) ([]peers.Journal, error) {
	if len(configured) == 0 && badKeys == nil {
		return nil, errors.New("dfs.namenode.shared.edits.dir is not set: specify the configuration directory with --config or HADOOP_CONF_DIR")
	}
	if len(wanted) == 0 || len(configured) == 0 {
		return configured, badKeys
	}
	var names []string
	for _, j := range configured {
		names = append(names, j.ID)
	}
	for _, jid := range wanted {
		if !slices.Contains(names, jid) {
			return nil, errors.Join(fmt.Errorf("dfs.namenode.shared.edits.dir names no journal %s, only %s", jid, strings.Join(names, ", ")), badKeys)
		}
	}
	return slices.DeleteFunc(configured, func(j peers.Journal) bool { return !slices.Contains(wanted, j.ID) }), nil
}

// Timeout returns the time that a node has for each response.
func (c *Cluster) Timeout() time.Duration { return c.options.Timeout }

// Resolve returns the IP addresses of a node, or none if its name cannot be resolved.
func (c *Cluster) Resolve(ctx context.Context, node peers.Peer) []netip.AddrPort {
	return c.peers.Addresses(ctx, node)
}

// mayCall reports whether nodes can be asked by RPC.
func (c *Cluster) mayCall() bool { return !c.Settings.Security.Kerberos || c.node != nil }

// HTTP returns a client of a JournalNode or a NameNode, such as https://jn1:8481, with the cluster's TLS and the user's ticket.
func (c *Cluster) HTTP(ctx context.Context, base string) (nodeclient.Client, error) {
	client := nodeclient.Client{URL: base, Identify: c.addTicket, Dial: c.options.Dial}
	u, err := url.Parse(base)
	if err == nil && u.Scheme == "https" {
		client.TLS, err = c.tls.Config(ctx, u.Hostname())
	}
	return client, err
}

// Fetcher is the same for files: it checks their length and digest, and gives up after a minute without a byte.
func (c *Cluster) Fetcher() *servlet.Fetcher {
	return &servlet.Fetcher{ConnectTimeout: c.options.Timeout, TLS: c.tls.Config, Identify: c.addTicket, Dial: c.options.Dial}
}

// Sleep waits for d; the error is the cause of ctx if that ends before.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
