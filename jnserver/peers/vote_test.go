package peers

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/ports"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// behavior specifies how a fake node responds.
type behavior int

const (
	zero        behavior = iota // never promised anything
	promised                    // has promised epoch 5
	unformatted                 // throws JournalNotFormattedException
	silent                      // never responds
	down                        // refuses connections
	denies                      // throws AuthorizationException
	abstains                    // a gojn node that does not vote
	itself                      // this node, behind a port mapping
)

// serveNodes starts a fake node for each entry of list. It returns their addresses, preceded by 192.0.2.1:8485, which
// stands for the querying node.
func serveNodes(t *testing.T, process []byte, list ...behavior) []Peer {
	t.Helper()
	peers := []Peer{{"192.0.2.1", 8485}}
	for _, what := range list {
		n := serve(t, hadoop34)
		switch what {
		case promised:
			n.epoch = 5
		case unformatted:
			n.refusal = javaerr.New(javaerr.JournalNotFormatted, "Journal Storage Directory root= /x not formatted")
		case silent:
			n.hang = make(chan struct{})
		case down: // a port that was just closed may be given to another test's server
			free := ports.New()
			t.Cleanup(free.Close)
			port, err := free.Next()
			if err != nil {
				t.Fatal(err)
			}
			peers = append(peers, Peer{"127.0.0.1", port})
			continue
		case denies:
			n.refusal = javaerr.New(hadooprpc.ClassAuthorization, "Protocol is not known")
		case abstains:
			n.vote = pb.VoteWithheld
		case itself:
			n.process = process
		}
		peers = append(peers, n.peer())
	}
	return peers
}

func votingClient(t *testing.T, cfg Config, nodes ...Peer) *Peers {
	t.Helper()
	cfg.Listen, cfg.VoteTimeout = listening("192.0.2.1:8485"), 3*time.Second
	return newTestPeers(t, cfg, nodes...)
}

// TestNothingPromised: a wiped node votes again only if more than half of all nodes, itself not counted, never promised
// anything.
func TestNothingPromised(t *testing.T) {
	for _, c := range []struct {
		name  string
		said  []behavior
		wrong string
	}{
		{"both of three", []behavior{zero, zero}, ""},
		{"one of three, the other is silent", []behavior{zero, silent}, "no answer within"},
		{"one of three, the other is down", []behavior{zero, down}, "refused"},
		{"one of three, the other is not formatted", []behavior{unformatted, zero}, "not formatted"},
		{"one of three, the other has promised", []behavior{zero, promised}, "last promised epoch 5"},
		{"none of three", []behavior{silent, silent}, "0 did"},
		{"three of five", []behavior{zero, zero, zero, silent}, ""},
		{"three of five, one has promised to a writer without a majority", []behavior{zero, zero, zero, promised}, ""},
		{"two of five", []behavior{zero, zero, silent, unformatted}, "with 5 JournalNodes, at least 3 other"},
		{"three of four", []behavior{zero, zero, zero}, ""},
		{"two of four are half", []behavior{zero, zero, down}, "at least 3 others"},
		{"the only node", nil, "with 1 JournalNodes, at least 1 other"},
		{"one of two", []behavior{zero}, "at least 2 others"},
		{"itself at another address is not another", []behavior{zero, itself}, "2 others must confirm that they have never promised an epoch, but 1 did"},
		{"itself twice in five", []behavior{itself, itself, zero, zero}, "3 others must confirm that they have never promised an epoch, but 2 did"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			process := NewProcessID()
			nodes := serveNodes(t, process, c.said...)
			_, err := votingClient(t, Config{Process: process}, nodes...).NothingPromised(ctx, "ns1")
			if c.wrong == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), c.wrong) {
				t.Fatalf("%v, want %s", err, c.wrong)
			}
			for i, n := range nodes[1:] {
				if c.said[i] != itself && !strings.Contains(err.Error(), n.String()) {
					t.Errorf("%s is not named: %v", n, err)
				}
			}
		})
	}
}

// TestVoteOfOneNodeCountsOnce: a node that has several names or addresses in the list counts once.
func TestVoteOfOneNodeCountsOnce(t *testing.T) {
	java, ours, third := serve(t, hadoop34), serve(t, hadoop34), serve(t, hadoop34)
	ours.process, third.process = NewProcessID(), NewProcessID()
	port := func(n *fakeNode) int { return int(n.addr.Port()) }
	names := newFakeResolver("java", "127.0.0.1", "java-too", "127.0.0.1", "mapped", "203.0.113.1", "ours", "127.0.0.1", "both", "203.0.113.9",
		"both", "127.0.0.1")
	self := Peer{"192.0.2.1", 8485}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return dialMapped(map[string]netip.AddrPort{"203.0.113.1:7": ours.addr, "203.0.113.2:7": java.addr,
			java.addr.String(): java.addr, ours.addr.String(): ours.addr, third.addr.String(): third.addr})(ctx, network, address)
	}
	for _, c := range []struct {
		name  string
		nodes []Peer
		ok    bool
	}{
		{"two nodes", []Peer{self, {"java", port(java)}, {"ours", port(ours)}}, true},
		{"two nodes of a machine", []Peer{self, {"127.0.0.1", port(third)}, {"ours", port(ours)}}, true},
		{"two names of one address", []Peer{self, {"java", port(java)}, {"java-too", port(java)}}, false},
		{"a name and its address", []Peer{self, {"java", port(java)}, {"127.0.0.1", port(java)}}, false},
		{"the same entry twice", []Peer{self, {"java", port(java)}, {"java", port(java)}}, false},
		{"one of two addresses of a name", []Peer{self, {"both", port(java)}, {"java", port(java)}}, false},
		{"one process behind a port mapping", []Peer{self, {"mapped", 7}, {"ours", port(ours)}}, false},
		{"five entries, three nodes", []Peer{self, {"mapped", 7}, {"ours", port(ours)}, {"java", port(java)}, {"java-too", port(java)}}, false},
		{"five entries, four nodes", []Peer{self, {"mapped", 7}, {"ours", port(ours)}, {"java", port(java)}, {"127.0.0.1", port(third)}}, true},
	} {
		_, err := votingClient(t, Config{Resolver: names, Dial: dial}, c.nodes...).NothingPromised(ctx, "ns1")
		if (err == nil) != c.ok {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestNothingPromisedRequiresKnownMembers: NothingPromised fails if the list belongs to another journal or the number
// of nodes is unknown.
func TestNothingPromisedRequiresKnownMembers(t *testing.T) {
	nodes := serveNodes(t, nil, zero, zero)
	names := newFakeResolver("all", nodes[1].Host)
	for _, c := range []struct {
		conf hadoopconf.SharedEdits
		want string
	}{
		{hadoopconf.SharedEdits{Base: uriOf("other", nodes...)}, "lists the JournalNodes of journal other"},
		{hadoopconf.SharedEdits{BySuffix: map[string]string{"ns1": uriOf("other", nodes...)}}, "list no JournalNodes"},
		{hadoopconf.SharedEdits{Base: scheme + "all:1;gone/ns1", ResolveNames: true}, "gone does not resolve"},
		{hadoopconf.SharedEdits{Base: uriOf("ns1", nodes...), ResolveNames: true, Resolver: "com.acme.R"}, "com.acme.R is not supported"},
		{hadoopconf.SharedEdits{Base: "file:///x"}, "is no qjournal://"},
	} {
		_, err := votingClient(t, Config{SharedEdits: c.conf, Resolver: names}).NothingPromised(ctx, "ns1")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want %s", c.conf, err, c.want)
		}
	}
	// A name of one node that does not resolve is a node that is silent.
	one := append(slices.Clone(nodes), Peer{"gone", 1})
	if _, err := votingClient(t, Config{Resolver: names}, one...).NothingPromised(ctx, "ns1"); err == nil ||
		!strings.Contains(err.Error(), "with 4 JournalNodes, at least 3 other") {
		t.Error(err)
	}
}

// TestVotePause: NothingPromised pauses only before it returns success, and cancellation or Close ends the pause.
func TestVotePause(t *testing.T) {
	nodes := serveNodes(t, nil, zero, zero)
	const pause = 30 * time.Millisecond
	start := time.Now()
	if _, err := votingClient(t, Config{VotePause: pause}, nodes...).NothingPromised(ctx, "ns1"); err != nil || time.Since(start) < pause {
		t.Errorf("%v after %v", err, time.Since(start))
	}
	if _, err := votingClient(t, Config{VotePause: time.Hour}, nodes[:2]...).NothingPromised(ctx, "ns1"); err == nil {
		t.Error("one of two is enough")
	}
	for _, end := range []struct {
		with error
		by   func(p *Peers, cancel context.CancelFunc)
	}{
		{context.Canceled, func(_ *Peers, cancel context.CancelFunc) { cancel() }},
		{ErrClosed, func(p *Peers, _ context.CancelFunc) { _ = p.Close() }},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := votingClient(t, Config{VotePause: time.Hour}, nodes...)
			p.cfg.KeepConnections = false // Wait does not return while a socket is being read
			began, cancel := context.WithCancel(ctx)
			defer cancel()
			done := make(chan error)
			go func() {
				_, err := p.NothingPromised(began, "ns1")
				done <- err
			}()
			synctest.Wait() // until the pause has begun
			end.by(p, cancel)
			if err := <-done; !errors.Is(err, end.with) {
				t.Errorf("%v, want %v", err, end.with)
			}
		})
	}
}

// TestVotePauseOutlastsInterval: the default pause lets every node of a new cluster poll again before the first node
// may promise an epoch.
func TestVotePauseOutlastsInterval(t *testing.T) {
	if pause := (Config{}).ensureDefaults().VotePause; pause <= VoteInterval {
		t.Errorf("a pause of %v, a question each %v", pause, VoteInterval)
	}
}

// TestHighestPromise: a wiped node waits for unresponsive nodes unless enough others have responded. It does not wait
// for nodes that deny it access.
func TestHighestPromise(t *testing.T) {
	for _, c := range []struct {
		name    string
		said    []behavior
		highest storage.Epoch
		wrong   string
	}{
		{"both of three", []behavior{zero, promised}, 5, ""},
		{"one is down", []behavior{promised, down}, 5, "refused"},
		{"one is not formatted", []behavior{zero, unformatted}, 0, "not formatted"},
		{"one does not vote", []behavior{zero, abstains}, 0, "does not vote"},
		{"one is this node", []behavior{zero, itself}, 0, "1 did"},
		{"three of five, and one hangs for ever", []behavior{silent, zero, promised, zero}, 5, ""},
		{"both deny", []behavior{denies, denies}, 0, ""},
		{"one denies", []behavior{denies, promised}, 5, ""},
		{"one denies, one is down", []behavior{denies, down}, 0, "refused"},
	} {
		process := NewProcessID()
		p := newTestPeers(t, Config{Process: process, Listen: listening("192.0.2.1:8485"), VoteTimeout: time.Hour}, serveNodes(t, process, c.said...)...)
		highest, err := p.HighestPromise(ctx, "ns1")
		if highest != c.highest || (err == nil) != (c.wrong == "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("%s: %d, %v", c.name, highest, err)
		}
	}
}

// TestHighestPromise_Lists: a missing list of nodes, or the list of another cluster, does not block a writer. An
// outdated list is used as it is, each node is counted once, and a shared DNS name stands for at least three nodes.
func TestHighestPromise_Lists(t *testing.T) {
	n := serveNodes(t, nil, promised, zero, down, unformatted, unformatted)
	self, a, b, gone := n[0], n[1], n[2], n[3]
	list := func(nodes ...Peer) hadoopconf.SharedEdits {
		return hadoopconf.SharedEdits{Base: uriOf("ns1", nodes...)}
	}
	byName := func(name string) hadoopconf.SharedEdits {
		return hadoopconf.SharedEdits{Base: uriOf("ns1", Peer{name, a.Port}), ResolveNames: true}
	}
	for _, c := range []struct {
		name  string
		conf  hadoopconf.SharedEdits
		wrong string
	}{
		{"none", hadoopconf.SharedEdits{}, ""},
		{"of another journal", hadoopconf.SharedEdits{Base: uriOf("other", self, gone, gone)}, ""},
		{"of nodes that do not have the journal", list(n[4], n[5]), ""},
		{"from before 1 to 3", list(a), ""},
		{"from before this node replaced one", list(a, b, gone), ""},
		{"where this node may be a silent one", list(gone, a, gone), "has not found itself"},
		{"of the two others, of which one is silent", list(b, gone), "has not found itself"},
		{"of one other, which is silent", list(gone), "has not found itself"},
		{"with one node twice", list(self, a, a), "1 did"},
		{"a name that leaves out a node that is down", byName("all"), "with 3 JournalNodes"},
		{"a name that does not resolve now", byName("gone"), "gone does not resolve"},
	} {
		_, err := votingClient(t, Config{SharedEdits: c.conf, Resolver: newFakeResolver("all", a.Host)}).HighestPromise(ctx, "ns1")
		if (err == nil) != (c.wrong == "") || err != nil && !strings.Contains(err.Error(), c.wrong) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestNewNodesPollConcurrently: five new nodes that query each other concurrently all learn that nothing was promised.
func TestNewNodesPollConcurrently(t *testing.T) {
	var list []Peer
	processes := make([][]byte, 5)
	for i := range processes {
		n := serve(t, hadoop34)
		n.process = NewProcessID()
		processes[i] = n.process
		list = append(list, n.peer())
	}
	var asking sync.WaitGroup
	for i, process := range processes {
		p := newTestPeers(t, Config{Process: process, Listen: listening(list[i].String())}, list...)
		asking.Go(func() {
			if _, err := p.NothingPromised(ctx, "ns1"); err != nil {
				t.Error(err)
			}
		})
	}
	asking.Wait()
}

// TestIncompleteDNSDoesNotShrinkCluster: the assumed size of the cluster does not shrink when a shared DNS name omits
// this node or a node that is down.
func TestIncompleteDNSDoesNotShrinkCluster(t *testing.T) {
	nodes := serveNodes(t, nil, zero)
	names := newFakeResolver("all", "127.0.0.1")
	p := votingClient(t, Config{Resolver: names, SharedEdits: hadoopconf.SharedEdits{
		Base: scheme + net.JoinHostPort("all", strconv.Itoa(nodes[1].Port)) + "/ns1", ResolveNames: true,
	}})
	if _, err := p.NothingPromised(ctx, "ns1"); err == nil || !strings.Contains(err.Error(), "with 2 JournalNodes, at least 2 other") {
		t.Fatalf("one node of unknown many gave the vote: %v", err)
	}
	if got := []int{p.recordClusterSize("ns1", 3), p.recordClusterSize("ns1", 2), p.recordClusterSize("ns2", 2)}; !slices.Equal(got, []int{3, 3, 2}) {
		t.Errorf("the most nodes seen: %v", got)
	}
}

// TestWriterDisprovesNewCluster: one node that has had a writer outweighs a majority that never promised anything, as
// when a cluster grows from one node to five.
func TestWriterDisprovesNewCluster(t *testing.T) {
	nodes := serveNodes(t, nil, zero, zero, zero) // this node and three more
	if _, err := votingClient(t, Config{}, append(nodes, serveVote(t, pb.VoteBlank))...).NothingPromised(ctx, "ns1"); err != nil {
		t.Errorf("a writer without a majority: %v", err)
	}
	highest, err := votingClient(t, Config{}, append(nodes, serveVote(t, pb.VoteInformed))...).NothingPromised(ctx, "ns1")
	if err == nil || !strings.Contains(err.Error(), "a NameNode has written there") || highest != 5 {
		t.Errorf("an old node with edits: %d, %v", highest, err)
	}
}
