package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/storage"
)

// A Journal identifies a journal in requests to other nodes.
type Journal struct {
	ID string
	// Nameservice is the nameservice ID that the journal's NameNodes send, or "" if it is unknown. A Java JournalNode
	// uses it to find the journal's directory.
	Nameservice string
}

// A Peer is the RPC address of a node as it appears in the configuration. Peer values are comparable.
type Peer struct {
	Host string // host name or IP address, without brackets
	Port int
}

// String returns host:port, with brackets around an IPv6 address.
func (p Peer) String() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port)) }

// A List holds the nodes of a journal.
type List struct {
	// Nodes is the number of configured nodes, including this node if it is listed.
	Nodes int
	// Peers lists the other nodes in configuration order. It may include this node under an address that has not been
	// recognized yet.
	Peers []Peer
}

// HasSelf reports whether this node is among the configured nodes: either it was recognized by its address, or one of
// errs, the results of querying l.Peers, is ErrMyself.
func (l List) HasSelf(errs []error) bool {
	return l.Nodes > len(l.Peers) || slices.ContainsFunc(errs, func(err error) bool { return errors.Is(err, ErrMyself) })
}

// Queries may wrap these errors, so test for them with errors.Is.
var (
	// ErrMyself means that the queried peer is this node. The peer is then omitted from [List.Peers] until its name
	// resolves to a different address.
	ErrMyself = errors.New("that address belongs to this node")
	// ErrNoStorageInfo means that the peer does not support getStorageInfo, which was added in Hadoop 3.5.0.
	ErrNoStorageInfo = errors.New("does not support getStorageInfo, which was added in Hadoop 3.5.0")
	// ErrClosed means that [Peers.Close] has been called.
	ErrClosed = errors.New("peers: closed")
	// ErrNotListed means that this node has not found itself among the configured nodes. If this node's cluster is a
	// clone, the configuration may still list the original cluster's nodes, and neither their namespace nor their txids
	// would reveal the mistake.
	ErrNotListed = errors.New("this node has not found itself in " + keySharedEdits + ", so no other node's segment replaces one of " +
		"its own: correct the key and restart the node")
	// ErrNotConfigured means that no configuration key lists the journal's nodes.
	ErrNotConfigured = errors.New("the site files list no JournalNodes for the journal")
)

// Peers is a client for querying the other JournalNodes. It is safe for concurrent use by multiple goroutines.
type Peers struct {
	cfg    Config
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc

	nodeLists []nodeList // parsed from cfg.SharedEdits
	keyErrors []error

	assumed   sync.Map // keyed by journal ID; see Assume
	positions sync.Map // this node's position in each list of nodes, keyed by journal ID
	refusals  sync.Map // keyed by Peer; see refusals.go

	mu             sync.Mutex              // guards the following fields; never held during I/O
	ownAddrs       map[netip.AddrPort]bool // addresses at which a call has reached this node itself
	maxClusterSize map[string]int          // the largest cluster size seen, keyed by journal ID
	conns          map[route]*connection
}

// New returns a client with the given configuration. It does not use the network.
func New(cfg Config) *Peers {
	p := &Peers{
		cfg:            cfg.ensureDefaults(),
		ownAddrs:       map[netip.AddrPort]bool{},
		maxClusterSize: map[string]int{},
		conns:          map[route]*connection{},
	}
	p.nodeLists, p.keyErrors = allNodeLists(cfg.SharedEdits)
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Hosts returns the hosts of all configured nodes.
func (p *Peers) Hosts() (hosts []string) {
	for _, q := range p.nodeLists {
		for _, n := range q.nodes {
			hosts = append(hosts, n.Host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// OwnHosts returns the host names under which the configured journals list this node, and true. If it cannot find this
// node in any list, for example behind NAT, it returns all configured hosts and false.
func (p *Peers) OwnHosts(ctx context.Context) (hosts []string, certain bool) {
	var all []string
	for _, q := range p.nodeLists {
		nodes, _ := p.resolveAll(ctx, q.nodes)
		for _, n := range nodes {
			all = append(all, n.peer.Host)
			if n.self {
				hosts = append(hosts, n.peer.Host)
			}
		}
	}
	certain = len(hosts) > 0
	if !certain {
		hosts = all
	}
	slices.Sort(hosts)
	return slices.Compact(hosts), certain
}

// Lists reports whether a configured journal lists the node under exactly this name.
func (p *Peers) Lists(node Peer) bool {
	for _, q := range p.nodeLists {
		if slices.Contains(q.nodes, node) {
			return true
		}
	}
	return false
}

// ConfirmOwnHosts is like OwnHosts, but queries the nodes if it cannot find this one. It returns no host if they all respond as other
// nodes, as they do to a new node that no list has yet. Only the running node may call it.
func (p *Peers) ConfirmOwnHosts(ctx context.Context) (hosts []string, certain bool) {
	if hosts, certain = p.OwnHosts(ctx); certain {
		return hosts, true
	}
	const limit = 2 * time.Second // Downloads wait for the first result.
	hasSelf := func(answers []stateResult) bool { return slices.ContainsFunc(answers, stateResult.isSelf) }
	for _, q := range p.nodeLists {
		nodes, _ := p.resolveAll(ctx, q.nodes)
		answers := p.queryUntil(ctx, Journal{ID: q.journalID, Nameservice: q.nameservice}, nodes, limit, hasSelf)
		if slices.ContainsFunc(answers, func(a stateResult) bool { return a.err != nil && !a.notFormatted() }) {
			return p.OwnHosts(ctx)
		}
	}
	return nil, false
}

// ListedOnlyElsewhere reports whether this node has found itself in some list of nodes, but neither its address nor its name
// there is in a list of journal jid. Those lists may still have an alias that it has not recognized, so the result may affect
// what the node reports, but never a vote.
func (p *Peers) ListedOnlyElsewhere(ctx context.Context, jid string) bool {
	var members, others []Peer
	for _, q := range p.nodeLists {
		if q.journalID == jid {
			members = append(members, q.nodes...)
		}
	}
	isMember := func(a Peer) bool {
		return slices.ContainsFunc(members, func(b Peer) bool { return a.Port == b.Port && strings.EqualFold(a.Host, b.Host) })
	}
	for _, q := range p.nodeLists {
		others = append(others, slices.DeleteFunc(slices.Clone(q.nodes), isMember)...)
	}
	return len(members) > 0 && p.isAmong(ctx, others) && !p.isAmong(ctx, members)
}

// isAmong reports whether one of the names resolves to this node.
func (p *Peers) isAmong(ctx context.Context, names []Peer) bool {
	nodes, _ := p.resolveAll(ctx, names)
	return slices.ContainsFunc(nodes, func(n node) bool { return n.self })
}

// Journals returns the distinct journals in the configuration, and any errors in its keys. Each ID is the path of a
// qjournal URI. Nameservice is empty unless the configuration shows which nameservice uses the journal.
func (p *Peers) Journals() ([]Journal, []error) {
	errs := slices.Clone(p.keyErrors)
	if err := p.checkResolver(); err != nil {
		errs = append(errs, err)
	}
	var list []Journal
	for _, q := range p.nodeLists {
		seen := slices.ContainsFunc(list, func(j Journal) bool { return j.ID == q.journalID })
		// Another cluster may have a journal with the same ID on different nodes.
		first := slices.IndexFunc(p.nodeLists, func(o nodeList) bool { return o.journalID == q.journalID })
		otherCluster := !slices.Equal(p.nodeLists[first].nodes, q.nodes) && q.nameservice != ""
		if !seen || otherCluster {
			list = append(list, Journal{ID: q.journalID, Nameservice: q.nameservice})
		}
	}
	return list, errs
}

// Of returns the nodes of a journal. It resolves their names concurrently in order to exclude this node; a node whose
// name does not resolve stays in the list. The error wraps ErrNotConfigured or describes an invalid configuration.
func (p *Peers) Of(ctx context.Context, j Journal) (List, error) {
	if j.Nameservice == "" {
		j = p.journal(j.ID)
	}
	q, err := p.nodeListFor(j)
	if err != nil {
		return List{}, err
	}
	nodes, _ := p.resolveAll(ctx, q.nodes)
	list := List{Nodes: len(nodes)}
	for _, n := range nodes {
		if !n.self {
			list.Peers = append(list.Peers, n.peer)
		}
	}
	return list, nil
}

// All returns all nodes of a journal in configuration order, including this node.
func (p *Peers) All(ctx context.Context, j Journal) ([]Peer, error) {
	q, err := p.nodeListFor(j)
	if err != nil {
		return nil, err
	}
	nodes, _ := p.resolveAll(ctx, q.nodes)
	all := make([]Peer, len(nodes))
	for i, n := range nodes {
		all[i] = n.peer
	}
	return all, nil
}

// Key returns the configuration key that lists the nodes of a journal, and its value. It returns empty strings if there is none, as for
// a journal that was passed to Assume.
func (p *Peers) Key(j Journal) (key, uri string) {
	if q, err := p.findNodeList(j); err == nil && q.journalID == j.ID {
		return q.key, q.value
	}
	return "", ""
}

// FindDuplicates finds nodes that are listed more than once. The result maps the index of each repeated entry to an earlier
// entry for the same node. Two entries match if they share a port and an address, or have the same process ID. The
// process function returns the process ID for an index, or "" if it is unknown.
func (p *Peers) FindDuplicates(ctx context.Context, all []Peer, process func(index int) string) map[int]Peer {
	nodes, _ := p.resolveAll(ctx, all)
	duplicates := map[int]Peer{}
	for i := range min(len(nodes), len(all)) {
		for k := range i {
			shared := slices.ContainsFunc(nodes[i].addrs, func(a netip.Addr) bool { return slices.Contains(nodes[k].addrs, a) })
			sameAddress := shared && all[i].Port == all[k].Port
			if sameAddress || (process(i) != "" && process(i) == process(k)) {
				duplicates[i] = all[k]
			}
		}
	}
	return duplicates
}

// journal returns the Journal for jid, including the nameservice that its NameNodes have sent, if any.
func (p *Peers) journal(jid string) Journal {
	j := Journal{ID: jid}
	if p.cfg.Nameservice != nil {
		j.Nameservice = p.cfg.Nameservice(jid)
	}
	return j
}

func (p *Peers) nodeListFor(j Journal) (nodeList, error) {
	if a, ok := p.assumedFor(j.ID); ok {
		j = a.sameNodesAs
	}
	q, err := p.findNodeList(j)
	if err != nil {
		return q, err
	}
	return q, p.checkResolver()
}

// checkResolver returns an error if the configuration requires a custom Java class to resolve names.
func (p *Peers) checkResolver() error {
	if s := p.cfg.SharedEdits; s.ResolveNames && s.Resolver != "" && s.Resolver != hadoopconf.DNSResolver {
		return fmt.Errorf("dfs.namenode.edits.qjournals.resolver.impl: %s is not supported, only %s is",
			s.Resolver, hadoopconf.DNSResolver)
	}
	return nil
}

// Sources returns, in configuration order, the URLs at which other nodes serve the finalized segment with exactly the
// given range. The result is empty if no node reports the segment in time, or if this node is not among the configured
// nodes. Sources is part of the journal.Peers interface.
func (p *Peers) Sources(ctx context.Context, jid string, info storage.StorageInfo, first, last storage.TxID) []string {
	p.forgetRefusals()
	ctx, cancel := p.withTimeout(ctx, p.cfg.StateTimeout)
	defer cancel()
	j := p.journal(jid)
	list, err := p.Of(ctx, j)
	if err != nil {
		p.cfg.Logger.Warn("a segment cannot be fetched: the other JournalNodes are not known", "jid", jid, "error", err)
		return nil
	}
	found := make([]string, len(list.Peers))
	errs := make([]error, len(list.Peers))
	var wg sync.WaitGroup
	for i, peer := range list.Peers {
		wg.Go(func() {
			m, err := p.manifest(ctx, peer, j, first)
			errs[i] = err
			switch {
			case err != nil:
				p.cfg.Logger.Info("cannot query another JournalNode for a segment", "jid", jid, "first", first, "error", err)
			case slices.Contains(m.Segments, storage.Range{First: first, Last: last}):
				found[i] = m.URL + SegmentRequest{JournalID: jid, First: first, StorageInfo: &info, Want: Finalized}.Path()
			}
		})
	}
	wg.Wait()
	if !list.HasSelf(errs) {
		return nil
	}
	return slices.DeleteFunc(found, func(url string) bool { return url == "" })
}
