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
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"gojn/internal/base/shell"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
	"gojn/jnserver/peers"
	"gojn/servlet"
	"gojn/storage/vfs"
)

// Options specifies which journals a Cluster queries and how it connects to their nodes.
type Options struct {
	Conf hadoopconf.Options
	// Journals selects journals by ID. If it is empty, all journals are selected.
	Journals []string
	// OnlyLocal leaves out the journals that the local node does not have, unless it has none at all.
	OnlyLocal bool
	// Unnamed makes Open call FindJournals to discover journals that are missing from the configuration.
	Unnamed bool
	// StopsNodes is set if the caller decides whether nodes may stop. FindJournals then also adds a journal that has long been idle.
	StopsNodes bool
	// Note, if not nil, is called with a message about each assumption or omission that FindJournals makes.
	Note func(string)
	// URLs lists the HTTP addresses of nodes that cannot be queried by RPC and do not serve HTTP on the configured
	// port.
	URLs []string
	// Timeout limits the wait for a node's responses. It applies separately to RPC and to HTTP.
	Timeout time.Duration
	// FS is the file system that contains the local journals. If nil, the operating system's file system is used.
	FS vfs.FS
	// Dial opens network connections. If nil, a net.Dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// A Cluster is a client for the JournalNodes and NameNodes listed in a configuration. Its methods are safe for
// concurrent use, except for those that search for journals.
type Cluster struct {
	Conf     *hadoopconf.Configuration
	Settings *hadoopconf.JournalNode
	// Journals lists the journals selected by Options. It is never empty.
	Journals []peers.Journal
	FS       vfs.FS

	options          Options
	configured       []peers.Journal     // all journals listed in the configuration
	sentNotes        []string            // messages already passed to Options.Note
	skippedIdle      bool                // FindJournals has left out a journal that only StopsNodes adds
	missedBySearch   map[peers.Peer]bool // nodes that did not respond to the last search for all journals
	nameservices     *sync.Map           // the nameservice of each peers.Journal that a NameNode has confirmed
	ignoredNameNodes []NameNode
	peers            *peers.Peers
	peersConfig      peers.Config
	tls              *ssl.NodeClient
	logins
}

// Open loads the configuration and returns a Cluster. It does not contact any node unless Options.Unnamed is set.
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
	c := &Cluster{Conf: conf, Settings: s, FS: cmp.Or(o.FS, vfs.OS()), options: o, logins: logIn(s), nameservices: new(sync.Map),
		tls: ssl.NewNodeClient(s.HTTPSClient, slog.New(slog.DiscardHandler))}
	if os.Geteuid() == 0 && s.HTTPPolicy.HTTPS() {
		_ = c.tls.Check() // Read the keystores before the command gives up root's rights. Their first use reports any error.
	}
	config := peers.Config{SharedEdits: s.SharedEdits, Timeout: o.Timeout, StateTimeout: o.Timeout, Dial: o.Dial,
		Listen: peers.ListenAddress(ctx, s.RPC.Listen())}
	c.node.Secure(&config)
	c.peers = peers.New(config)
	c.peersConfig = config
	configured, errs := c.peers.Journals()
	if o.OnlyLocal {
		if local := c.localJournals(ctx, configured); len(local) > 0 {
			configured, errs = local, nil
		}
	}
	c.configured = configured
	c.Journals = slices.Clone(configured)
	if o.Unnamed {
		c.FindJournals(ctx)
	}
	c.Journals, err = chooseJournals(c.Journals, errors.Join(errs...), o.Journals)
	if uri := OwnQuorum(c.Conf); errors.Is(err, ErrNoJournals) && uri != "" {
		err = fmt.Errorf("the JournalNodes are in dfs.namenode.edits.dir: add -D %s to the command. "+
			"Do not set that key in the NameNode's site files, because a NameNode without HA does not start with it",
			shell.Quote(sharedEditsKey+"="+uri))
	}
	return c, err
}

// OwnQuorum returns the qjournal URI in dfs.namenode.edits.dir, where a NameNode without HA lists its JournalNodes, or "".
func OwnQuorum(conf *hadoopconf.Configuration) string {
	site := &Site{Conf: conf}
	for dir := range strings.SplitSeq(site.Get("dfs.namenode.edits.dir", site.Get("dfs.nameservices")), ",") {
		if dir = strings.TrimSpace(dir); strings.HasPrefix(dir, "qjournal://") {
			return dir
		}
	}
	return ""
}

// ErrNoJournals is the error of Open if the configuration names no journal.
var ErrNoJournals = errors.New("dfs.namenode.shared.edits.dir is not set: " +
	"set it in hdfs-site.xml, in the directory that --config or HADOOP_CONF_DIR names")

// chooseJournals returns the wanted journals, or all configured journals if wanted is empty. The badKeys argument
// reports invalid configuration keys. Such a key may hide a journal, so it makes a request for all journals fail.
func chooseJournals(configured []peers.Journal, badKeys error, wanted []string) ([]peers.Journal, error) {
	if len(configured) == 0 && badKeys == nil {
		return nil, ErrNoJournals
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
			err := fmt.Errorf("dfs.namenode.shared.edits.dir does not list journal %s; it lists only %s", jid, strings.Join(names, ", "))
			return nil, errors.Join(err, badKeys)
		}
	}
	return slices.DeleteFunc(configured, func(j peers.Journal) bool { return !slices.Contains(wanted, j.ID) }), nil
}

// ConfHasChanged reads the site files again, and reports whether any key has another value than in c.Conf.
func (c *Cluster) ConfHasChanged() (bool, error) {
	now, err := hadoopconf.Load(c.options.Conf)
	if err != nil {
		return false, err
	}
	same := func(a, b hadoopconf.Property) bool { return a.Key == b.Key && a.Value == b.Value }
	return !slices.EqualFunc(now.Properties(), c.Conf.Properties(), same), nil
}

// Timeout returns the value of Options.Timeout.
func (c *Cluster) Timeout() time.Duration { return c.options.Timeout }

// Resolve returns the IP addresses of a node, or none if its name cannot be resolved.
func (c *Cluster) Resolve(ctx context.Context, node peers.Peer) []netip.AddrPort {
	return c.peers.Addresses(ctx, node)
}

// canUseRPC reports whether nodes can be queried by RPC. On a secure cluster, RPC requires a JournalNode's keytab.
func (c *Cluster) canUseRPC() bool { return !c.Settings.Security.Kerberos || c.node != nil }

// HTTP returns a client for the JournalNode or NameNode at the base URL, such as https://jn1:8481. The client uses the
// cluster's TLS settings and the user's Kerberos ticket.
func (c *Cluster) HTTP(ctx context.Context, base string) (servlet.Client, error) {
	client := servlet.Client{URL: base, Identify: c.addTicket, Dial: c.options.Dial}
	u, err := url.Parse(base)
	if err == nil && u.Scheme == "https" {
		client.TLS, err = c.tls.Config(ctx, u.Hostname())
	}
	return client, err
}

// Fetcher returns a file downloader with the same TLS settings and credentials as [Cluster.HTTP]. The downloader
// verifies each file's length and digest, and gives up after a minute without data.
func (c *Cluster) Fetcher() *servlet.Fetcher {
	return &servlet.Fetcher{ConnectTimeout: c.options.Timeout, TLS: c.tls.Config, Identify: c.addTicket, Dial: c.options.Dial}
}

// Sleep pauses for the duration d. If ctx is done first, Sleep returns context.Cause(ctx).
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
