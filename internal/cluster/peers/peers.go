// Package peers finds the other JournalNodes of a journal and asks them over RPC, as Java's
// JournalNodeSyncer.getOtherJournalNodeAddrs, server.common.Util.getLoggerAddresses and InterQJournalProtocolTranslatorPB.
//
// The nodes are those of dfs.namenode.shared.edits.dir, in its three forms. Their names are resolved for each question,
// so that a node that moves is found; one whose name does not resolve stays in the list. A node's questions for all journals share
// the connections that it keeps (connections.go).
//
// A node leaves itself out by address: its own and the port that it listens on. A port mapping defeats that, so calls also carry
// the random id of the process as their client id, and a server that receives its own id answers with javaerr.SameNode.
//
// What follows from the answers is decided in package quorum.
package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/core/storage"
)

// Journal names a journal to other nodes.
type Journal struct {
	ID string
	// Nameservice is the one that its NameNodes named, "" if it is not known. A Java node finds the journal's directory by it.
	Nameservice string
}

// Peer is another node as the configuration names it. Peers are comparable.
type Peer struct {
	Host string // name or address, IPv6 without brackets
	Port int
}

// String is host:port, with brackets around IPv6.
func (p Peer) String() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Port)) }

// List is the nodes of a journal.
type List struct {
	// Nodes is the number of all nodes, this one included.
	Nodes int
	// Peers are the others, in the order of the configuration, and those that may turn out to be this node.
	Peers []Peer
}

// HasSelf reports whether this node is one of the list, by its address or by the errors of a question to each of Peers.
func (l List) HasSelf(errs []error) bool {
	return l.Nodes > len(l.Peers) || slices.ContainsFunc(errs, func(err error) bool { return errors.Is(err, ErrMyself) })
}

// Errors of the questions, for errors.Is.
var (
	// ErrMyself: the peer is this node. It is not listed again before its name resolves to something else.
	ErrMyself = errors.New("this is the asking node itself")
	// ErrNoStorageInfo: the peer is older than 3.5.0.
	ErrNoStorageInfo = errors.New("does not know getStorageInfo (Hadoop 3.5.0 and later do)")
	// ErrClosed: Close was called.
	ErrClosed = errors.New("peers: closed")
	// ErrNotListed: the nodes may be those of another cluster, of which this one is a copy. They have the same namespace and
	// the same txids, so that nothing else shows it.
	ErrNotListed = errors.New("this node has not found itself in " + keySharedEdits + ", so no other node's segment replaces one of " +
		"its own: correct the key and restart the node")
	// ErrNotConfigured: no key names the nodes of the journal.
	ErrNotConfigured = errors.New("no key names the nodes of the journal")
)

// Peers asks the other nodes of journals. Its methods may be called from any goroutine.
type Peers struct {
	cfg    Config
	ctx    context.Context // ends with Close
	cancel context.CancelFunc

	quorums   []nodeList // see allQuorums
	keyErrors []error

	assumed  sync.Map // by the id of the journal
	places   sync.Map // the same; see Place
	refusals sync.Map // by Peer; see refusals.go

	mu       sync.Mutex              // guards what is below; never held during I/O
	own      map[netip.AddrPort]bool // where other nodes turned out to be this one
	mostSeen map[string]int          // see nodesEver
	kept     map[route]*connection
}

// New returns a Peers that has not asked or resolved anything yet.
func New(cfg Config) *Peers {
	p := &Peers{cfg: cfg.ensureDefaults(), own: map[netip.AddrPort]bool{}, mostSeen: map[string]int{}, kept: map[route]*connection{}}
	p.quorums, p.keyErrors = allQuorums(cfg.SharedEdits)
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Dialed returns the hosts by which the lists of all journals name this node. If it is none of them, as behind a translation of
// addresses, it returns all hosts, and false.
func (p *Peers) Dialed(ctx context.Context) (hosts []string, certain bool) {
	var all []string
	for _, q := range p.quorums {
		nodes, _ := p.resolveAll(ctx, q.nodes)
		for _, n := range nodes {
			if all = append(all, n.peer.Host); n.self {
				hosts = append(hosts, n.peer.Host)
			}
		}
	}
	if certain = len(hosts) > 0; !certain {
		hosts = all
	}
	slices.Sort(hosts)
	return slices.Compact(hosts), certain
}

// Journals returns the journals that the configuration names, each once: by the paths of the URIs, with the nameservice if that is
// certain. The errors are what is wrong with the keys.
func (p *Peers) Journals() ([]Journal, []error) {
	quorums, errs := p.quorums, slices.Clone(p.keyErrors)
	if err := p.checkResolver(); err != nil {
		errs = append(errs, err)
	}
	var list []Journal
	for _, q := range quorums {
		switch i := slices.IndexFunc(quorums, func(o nodeList) bool { return o.journalID == q.journalID }); {
		case !slices.ContainsFunc(list, func(j Journal) bool { return j.ID == q.journalID }),
			!slices.Equal(quorums[i].nodes, q.nodes) && q.nameservice != "": // another cluster's journal of the same name
			list = append(list, Journal{ID: q.journalID, Nameservice: q.nameservice})
		}
	}
	return list, errs
}

// Of returns the nodes of a journal. It resolves their names, all at the same time, to leave this node out; one that does not
// resolve stays in the list. The error is ErrNotConfigured or what is wrong with the configuration.
func (p *Peers) Of(ctx context.Context, j Journal) (List, error) {
	if j.Nameservice == "" {
		j = p.journal(j.ID)
	}
	q, err := p.quorum(j)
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

// All returns all nodes of a journal in the order of the configuration, this one included.
func (p *Peers) All(ctx context.Context, j Journal) ([]Peer, error) {
	q, err := p.quorum(j)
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

// Twins returns, by their places in a list, the nodes that are the same as an earlier one, and that one. They have the port and an
// address in common, or have answered as one process; process is "" where that is not known.
func (p *Peers) Twins(ctx context.Context, all []Peer, process func(place int) string) map[int]Peer {
	nodes, _ := p.resolveAll(ctx, all)
	twins := map[int]Peer{}
	for i := range min(len(nodes), len(all)) {
		for k := range i {
			shared := slices.ContainsFunc(nodes[i].addrs, func(a netip.Addr) bool { return slices.Contains(nodes[k].addrs, a) })
			if shared && all[i].Port == all[k].Port || process(i) != "" && process(i) == process(k) {
				twins[i] = all[k]
			}
		}
	}
	return twins
}

// journal is a journal with the nameservice that its NameNodes named.
func (p *Peers) journal(jid string) Journal {
	j := Journal{ID: jid}
	if p.cfg.Nameservice != nil {
		j.Nameservice = p.cfg.Nameservice(jid)
	}
	return j
}

func (p *Peers) quorum(j Journal) (nodeList, error) {
	if a, ok := p.assumedFor(j.ID); ok {
		j = a.like
	}
	q, err := p.quorumOf(j)
	if err == nil {
		err = p.checkResolver()
	}
	return q, err
}

// checkResolver refuses names that only another Java class could resolve.
func (p *Peers) checkResolver() error {
	if s := p.cfg.SharedEdits; s.ResolveNames && s.Resolver != "" && s.Resolver != hadoopconf.DNSResolver {
		return fmt.Errorf("dfs.namenode.edits.qjournals.resolver.impl: %s is not supported, only %s is", s.Resolver, hadoopconf.DNSResolver)
	}
	return nil
}

// Sources returns the URLs at which other nodes serve the finalized segment of exactly that range, in the order of the
// configuration; none if no node answers in time that it has it, or if this node is not in the list.
// journal.Peers has this method.
func (p *Peers) Sources(ctx context.Context, jid string, info storage.StorageInfo, first, last storage.TxID) []string {
	p.forgetRefusals()
	ctx, cancel := p.within(ctx, p.cfg.SourceTimeout)
	defer cancel()
	j := p.journal(jid)
	list, err := p.Of(ctx, j)
	if err != nil {
		p.cfg.Logger.Warn("a segment cannot be fetched: the other JournalNodes are not known", "jid", jid, "error", err)
		return nil
	}
	found, errs := make([]string, len(list.Peers)), make([]error, len(list.Peers))
	var asking sync.WaitGroup
	for i, peer := range list.Peers {
		asking.Go(func() {
			m, err := p.manifest(ctx, peer, j, first)
			switch errs[i] = err; {
			case err != nil:
				p.cfg.Logger.Info("a JournalNode did not answer whether it has a segment", "jid", jid, "first", first, "error", err)
			case slices.Contains(m.Segments, storage.Range{First: first, Last: last}):
				found[i] = m.URL + Download{JournalID: jid, First: first, Of: &info, Want: Finalized}.Page()
			}
		})
	}
	asking.Wait()
	if !list.HasSelf(errs) {
		return nil
	}
	return slices.DeleteFunc(found, func(url string) bool { return url == "" })
}
