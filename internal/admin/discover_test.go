package admin

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
)

// TestFindJournals_Java: an unconfigured journal on a Java JournalNode is added if it is being written, and reported as
// skipped if it has long been idle. A journal that the node has not opened is never queried by RPC, and the search does
// not wait for a hung node.
func TestFindJournals_Java(t *testing.T) {
	var asked atomic.Bool
	java := func() (rpc, web string) {
		l := nodetest.Listen(t)
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				for got, b := "", make([]byte, 4096); err == nil && !strings.Contains(got, "named") && !strings.Contains(got, "busy") &&
					!strings.Contains(got, "left"); {
					var n int
					n, err = c.Read(b)
					if got += string(b[:n]); strings.Contains(got, "shut") {
						asked.Store(true)
						break
					}
				}
				_ = c.Close()
			}
		}()
		_, port, _ := net.SplitHostPort(l.Addr().String())
		beans := map[string]string{
			"RpcActivityForPort" + port: `{}`,
			"JournalNodeInfo": fmt.Sprintf(`{"JournalsStatus":%q}`,
				`{"busy":{"Formatted":"true"},"left":{"Formatted":"true"},"shut":{"Formatted":"true"},"typo":{"Formatted":"false"}}`),
			"Journal-*": fmt.Sprintf(`{"name":"Hadoop:service=JournalNode,name=Journal-busy","BatchesWritten":1,"LastJournalTimestamp":%d},`+
				`{"name":"Hadoop:service=JournalNode,name=Journal-left","BatchesWritten":1,"LastJournalTimestamp":1}`, time.Now().UnixMilli()),
		}
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, name, _ := strings.Cut(r.URL.Query().Get("qry"), "name=")
			_, _ = fmt.Fprintf(w, `{"beans":[%s]}`, beans[name])
		}))
		t.Cleanup(s.Close)
		return l.Addr().String(), s.URL
	}
	rpc1, web1 := java()
	rpc2, web2 := java()
	var notes []string
	o := Options{Timeout: time.Hour, URLs: []string{web1, web2}, Unnamed: true, Note: func(text string) { notes = append(notes, text) },
		Conf: hadoopconf.Options{Defines: []hadoopconf.KV{{Key: "dfs.namenode.shared.edits.dir",
			Value: "qjournal://" + rpc1 + ";" + rpc2 + ";" + nodetest.Listen(t).Addr().String() + "/named"}}}}
	c, err := Open(t.Context(), o)
	nodetest.Must(t, err)
	if got := fmt.Sprint(c.Journals); got != "[{named } {busy }]" || len(notes) != 2 || !strings.Contains(notes[1], "journal left is skipped") {
		t.Errorf("%s, %q", got, notes)
	}

	o.Journals = []string{"shut"}
	c, err = Open(t.Context(), o)
	nodetest.Must(t, err)
	nodes, err := c.peers.All(t.Context(), peers.Journal{ID: "shut"})
	nodetest.Must(t, err)
	if n, err := c.queryNode(t.Context(), nodes[0], c.Journals[0]); err != nil || !strings.Contains(n.Error, "has not opened the journal") || asked.Load() {
		t.Errorf("%+v, %v; asked: %t", n, err, asked.Load())
	}
}

// TestQueryHTTP_ClosedJournal: without RPC, the epochs of a journal that a gojn node has not opened yet are read after
// /segments has opened it.
func TestQueryHTTP_ClosedJournal(t *testing.T) {
	var open atomic.Bool
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch _, bean, _ := strings.Cut(r.URL.Query().Get("qry"), "name="); {
		case r.URL.Path == "/segments":
			open.Store(true)
			_, _ = fmt.Fprint(w, `{"committed":3,"finalized":[[1,3]]}`)
		case r.URL.Path == "/health":
			_, _ = fmt.Fprint(w, `{"status":"ok","ready":true,"journals":[{"jid":"ns2","formatted":true,"unused":true}]}`)
		case bean == "JournalNodeInfo":
			_, _ = fmt.Fprintf(w, `{"beans":[{"JournalsStatus":%q}]}`, `{"ns2":{"Formatted":"true"}}`)
		case open.Load():
			_, _ = fmt.Fprint(w, `{"beans":[{"LastPromisedEpoch":5,"LastWriterEpoch":4}]}`)
		default:
			_, _ = fmt.Fprint(w, `{"beans":[]}`)
		}
	}))
	defer s.Close()
	c, err := Open(t.Context(), Options{Conf: hadoopconf.Options{Defines: []hadoopconf.KV{
		{Key: "dfs.namenode.shared.edits.dir", Value: "qjournal://127.0.0.1:1/ns2"}}}})
	nodetest.Must(t, err)
	n := Node{URL: s.URL}
	if err := c.queryHTTP(t.Context(), &n, "ns2"); err != nil || n.Promised != 5 || n.Writer != 4 || !n.Listed {
		t.Errorf("%+v, %v", n, err)
	}
}

// nodeWithNS2 returns a node that is writing the unconfigured journal ns2, whose last edit has the given age.
func nodeWithNS2(age time.Duration) *fakeNode {
	bean := object{"name": "name=Journal-ns2", "BatchesWritten": 1, "LastJournalTimestamp": time.Now().Add(-age).UnixMilli()}
	return &fakeNode{journals: formatted("ns1", "ns2"), beans: map[string][]object{"Journal-*": {bean}},
		health: health.Journal{JournalID: "ns2", Writing: true}}
}

func recordNotes(c *Cluster) *[]string {
	var notes []string
	c.options.Note = func(text string) { notes = append(notes, text) }
	return &notes
}

// TestSearchAddsJournalsInUse: an unconfigured journal is added if it is being written, is selected, or is named after
// a nameservice. A repeated search does not repeat its notes.
func TestSearchAddsJournalsInUse(t *testing.T) {
	for name, test := range map[string]struct {
		age            time.Duration
		closed, stops  bool
		keys, selected []string
		added          bool
		notes          int
	}{
		"being written":           {age: time.Hour - time.Second, added: true, notes: 1},
		"abandoned":               {age: time.Hour, notes: 1},
		"idle before a restart":   {age: time.Hour, stops: true, added: true, notes: 2},
		"closed before a restart": {closed: true, stops: true, notes: 1},
		"no open segment":         {closed: true},
		"selected":                {closed: true, selected: []string{"ns2"}, added: true, notes: 1},
		"idle and selected":       {age: time.Hour, selected: []string{"ns2"}, added: true, notes: 1},
		"another is selected":     {selected: []string{"ns3"}},
		"a nameservice":           {closed: true, keys: []string{"dfs.nameservices", "ns1,ns2"}, added: true, notes: 1},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			n := nodeWithNS2(test.age)
			n.health.Writing = !test.closed
			c := fakeCluster{nodes: []*fakeNode{n}, noRPC: true, keys: test.keys}.open(t)
			c.options.Journals = test.selected
			c.options.StopsNodes = test.stops
			notes := recordNotes(c)
			for range 2 {
				c.FindJournals(t.Context())
				if hasJournal(c.Journals, "ns2") != test.added || len(*notes) != test.notes {
					t.Errorf("%v, %q", c.Journals, *notes)
				}
			}
		})
	}
}

// TestSearchOutlastsRoll: a journal is found even if it is between two segments when the search starts.
func TestSearchOutlastsRoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := nodeWithNS2(0)
		rollEnds := time.Now().Add(PollInterval / 2)
		n.endpoints = map[string]http.Handler{"/health": http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"status":"ok","journals":[{"jid":"ns2","writing":%t}]}`, time.Now().After(rollEnds))
		})}
		c := fakeCluster{nodes: []*fakeNode{n}, noRPC: true}.open(t)
		c.FindJournals(t.Context())
		if !hasJournal(c.Journals, "ns2") {
			t.Error(c.Journals)
		}
	})
}

// TestSearchWaitsForMajority: a search waits up to half the timeout for a majority, then briefly for the other nodes,
// and records the nodes that it has missed.
func TestSearchWaitsForMajority(t *testing.T) {
	for name, test := range map[string]struct {
		nodes  []*fakeNode
		missed []int
		warns  bool
	}{
		"one is a little late": {nodes: []*fakeNode{{}, {}, {delay: 50 * time.Millisecond}}},
		"two are slow":         {nodes: []*fakeNode{{}, {delay: time.Second}, {delay: time.Second}}},
		"one is slow":          {nodes: []*fakeNode{{}, {}, {delay: time.Second}}, missed: []int{3}},
		"two are down":         {nodes: []*fakeNode{{down: true}, {down: true}, {}}, missed: []int{1, 2}},
		"two hang":             {nodes: []*fakeNode{{}, {delay: time.Hour}, {delay: time.Hour}}, missed: []int{2, 3}, warns: true},
	} {
		runWithFakeClock(t, name, func(t *testing.T) {
			c := fakeCluster{nodes: test.nodes, noRPC: true}.open(t)
			notes := recordNotes(c)
			start := time.Now()
			c.FindJournals(t.Context())
			missed := slices.DeleteFunc([]int{1, 2, 3}, func(i int) bool { return !c.MissedBySearch(jn(i)) })
			if !slices.Equal(missed, test.missed) || (len(*notes) > 0) != test.warns || time.Since(start) > c.Timeout()/2 {
				t.Errorf("missed %v after %v: %q", missed, time.Since(start), *notes)
			}
		})
	}
}

// TestSearchAssumesMatchingNodes: a discovered journal gets the nodes of the configured journal on which it was found.
func TestSearchAssumesMatchingNodes(t *testing.T) {
	for i := range 2 {
		runWithFakeClock(t, jn(i+1).Host, func(t *testing.T) {
			nodes := []*fakeNode{{}, {}}
			nodes[i] = nodeWithNS2(0)
			c := fakeCluster{nodes: nodes, noRPC: true, keys: []string{"dfs.nameservices", "ns1,ns3",
				"dfs.namenode.shared.edits.dir.ns1", "qjournal://jn1:8485/ns1",
				"dfs.namenode.shared.edits.dir.ns3", "qjournal://jn2:8485/ns3"}}.open(t)
			c.FindJournals(t.Context())
			got, err := c.peers.All(t.Context(), peers.Journal{ID: "ns2"})
			if err != nil || !slices.Equal(got, []peers.Peer{jn(i + 1)}) {
				t.Errorf("%v, %v", got, err)
			}
		})
	}
}

// TestWithAllJournals: the nodes are searched again only if a selection has limited the first search.
func TestWithAllJournals(t *testing.T) {
	for _, selected := range [][]string{nil, {"ns1"}} {
		runWithFakeClock(t, fmt.Sprint(selected), func(t *testing.T) {
			n := nodeWithNS2(0)
			c := fakeCluster{nodes: []*fakeNode{n}, noRPC: true}.open(t)
			n.journals = formatted("ns1", "ns2", "idle") // each search requests /health for the idle journal
			c.options.Journals = selected
			c.FindJournals(t.Context())
			all := errtest.Value(c.WithAllJournals(t.Context()))(t)
			if searches := n.healthRequests.Load(); !hasJournal(all.Journals, "ns2") || searches != 1 {
				t.Errorf("%v after %d searches", all.Journals, searches)
			}
		})
	}
}

// TestUndiscoveredJournals: only formatted, unknown journals with valid names are candidates. On a Java JournalNode, a
// candidate is open if it has received edits since startup and has an in-progress segment.
func TestUndiscoveredJournals(t *testing.T) {
	for name, test := range map[string]struct {
		batches    int
		inProgress bool
		want       journalActivity
	}{
		"being written":          {1, true, journalActivity{open: true, recentEdit: true}},
		"finalized":              {1, false, journalActivity{recentEdit: true}},
		"no edits since startup": {0, true, journalActivity{}},
	} {
		n := &fakeNode{java: true, inProgress: test.inProgress,
			journals: `{"typo":{"Formatted":"false"},` + strings.TrimPrefix(formatted("ns1", "ns2", "found", "a*"), "{"),
			beans:    map[string][]object{"Journal-*": {{"name": "name=Journal-ns2", "BatchesWritten": test.batches}}}}
		c := fakeCluster{nodes: []*fakeNode{n}}.open(t)
		c.Journals = append(c.Journals, peers.Journal{ID: "found"})
		got, err := c.undiscoveredJournals(t.Context(), jn(1), ns1)
		if err != nil || !maps.Equal(got, map[string]journalActivity{"ns2": test.want}) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

// TestCheckSafeToQuery: a Java JournalNode may be queried only for a journal that it has opened, and gojn for any.
func TestCheckSafeToQuery(t *testing.T) {
	for _, test := range []struct {
		java      bool
		jid, want string
	}{{true, "ns1", ""}, {true, "ns2", "has not opened"}, {false, "ns2", ""}} {
		c := fakeCluster{nodes: []*fakeNode{{java: test.java}}}.open(t)
		if err := c.checkSafeToQuery(t.Context(), jn(1), ns1, test.jid); !errorMatches(err, test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// TestSearchSkipsRetiredJournal: a journal is skipped only if each gojn node has marked it since the last edit. Java JournalNodes have
// no mark, so they alone never retire it.
func TestSearchSkipsRetiredJournal(t *testing.T) {
	const marked, markedEarlier, unmarked, java = "marked", "marked before the edit", "unmarked", "java"
	for _, test := range []struct {
		nodes []string
		added bool
	}{
		{[]string{marked, marked, java}, false},
		{[]string{marked, unmarked, marked}, true},
		{[]string{marked, markedEarlier, marked}, true},
		{[]string{java, java, java}, true},
	} {
		runWithFakeClock(t, strings.Join(test.nodes, ", "), func(t *testing.T) {
			var nodes []*fakeNode
			for _, kind := range test.nodes {
				n := nodeWithNS2(10 * time.Minute)
				n.java = kind == java
				n.health.RetiredAt = map[string]time.Time{marked: time.Now(), markedEarlier: time.Now().Add(-time.Hour)}[kind]
				nodes = append(nodes, n)
			}
			c := fakeCluster{nodes: nodes, noRPC: true}.open(t)
			if c.FindJournalsOnAllNodes(t.Context()); hasJournal(c.Journals, "ns2") != test.added {
				t.Error(c.Journals)
			}
		})
	}
}
