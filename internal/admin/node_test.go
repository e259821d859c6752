package admin

import (
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	"gojn/internal/fault"
	"gojn/internal/security/ssl"
	"gojn/internal/testing/errtest"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

func TestNodeIs(t *testing.T) {
	for host, names := range map[string]map[string]bool{
		"jn1.example.com": {"jn1": true, "JN1:8485": true, "jn1.example": true, "jn1.example.com.": true, "jn": false, "jn1:1": false, "": false},
		"jn1":             {"jn1.example.com": true, "jn10.example.com": false},
		"10.0.0.1":        {"10.0.0.1": true, "10": false, "10.0.0.1:8485": true},
	} {
		peer := peers.Peer{Host: host, Port: 8485}
		for name, want := range names {
			if (Node{Peer: peer, Address: peer.String()}).Is(name) != want {
				t.Errorf("%q is %s: want %t", name, host, want)
			}
		}
	}
}

// TestUnusableNode: a node that fails or is unformatted has no vote, and exactly one fault that gives the reason.
func TestUnusableNode(t *testing.T) {
	for name, test := range map[string]struct {
		node Node
		want fault.Kind
	}{
		"unresponsive":          {Node{Formatted: true, Votes: true, Error: "timeout"}, fault.Silent},
		"unformatted":           {Node{}, fault.Unformatted},
		"broken":                {Node{Broken: true, Error: "bad"}, fault.Unreadable},
		"broken, not in health": {Node{Broken: true, Error: "bad", Health: &health.Journal{}}, fault.Unreadable},
		"broken, also in health": {Node{Broken: true, Error: "bad",
			Health: &health.Journal{OpenError: "empty", Faults: fault.List{{Kind: fault.NoAccess, Text: "empty"}}}}, fault.NoAccess},
	} {
		if got := test.node.QuorumNode(); got.VotingState != quorum.Silent || len(got.Faults) != 1 || got.Faults[0].Kind != test.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestSameProcess: two responses come from the same process only if their IDs are known and equal.
func TestSameProcess(t *testing.T) {
	for ids, want := range map[[2]string]bool{{"a", "a"}: true, {"a", "b"}: false, {"", ""}: false} {
		if got := (Node{processID: ids[0]}).SameProcess(Node{processID: ids[1]}); got != want {
			t.Errorf("%q: %t", ids, got)
		}
	}
}

// TestPollClassifiesFailures: a poll distinguishes a stopped node, a broken journal, and failures that prove neither.
func TestPollClassifiesFailures(t *testing.T) {
	invalidManifest := javaerr.New(javaerr.IllegalState, "Invalid log manifest")
	ioError := javaerr.New(javaerr.IOException, "bad file")
	failing := func(path string, status int) *fakeNode {
		return &fakeNode{endpoints: map[string]http.Handler{path: respond(status, "")}}
	}
	for name, test := range map[string]struct {
		node *fakeNode
		want string
	}{
		"healthy":                {&fakeNode{}, ""},
		"stopped":                {&fakeNode{down: true}, "error refused unreachable"},
		"I/O error":              {&fakeNode{stateErr: ioError}, "broken error"},
		"runtime exception":      {&fakeNode{stateErr: javaerr.New(javaerr.IllegalState, "bad state")}, "broken error"},
		"busy":                   {&fakeNode{stateErr: javaerr.New("org.apache.hadoop.ipc.RetriableException", "busy")}, "error"},
		"RPC is not authorized":  {&fakeNode{stateErr: javaerr.New(hadooprpc.ClassAuthorization, "denied")}, ""},
		"Java, invalid manifest": {&fakeNode{java: true, inProgressErr: invalidManifest}, "error twoInProgress"},
		"Java, listing fails":    {&fakeNode{java: true, inProgressErr: ioError}, "error"},
		"gojn, invalid manifest": {&fakeNode{inProgressErr: invalidManifest}, "error"},
		"no HTTP":                {&fakeNode{httpDown: true}, "error"},
		"no HTTP, unformatted":   {&fakeNode{httpDown: true, stateErr: errNotFormatted}, ""},
		"HTTP is forbidden":      {failing("/jmx", http.StatusForbidden), "error forbidden"},
		"gojn without health":    {failing("/health", http.StatusNotFound), "error"},
	} {
		_, n := pollFake(t, test.node)
		facts := map[string]bool{"broken": n.Broken, "error": n.Error != "", "forbidden": n.Forbidden,
			"refused": n.ConnectionRefused, "twoInProgress": n.TwoInProgress, "unreachable": !n.Reachable}
		maps.DeleteFunc(facts, func(_ string, applies bool) bool { return !applies })
		if got := strings.Join(slices.Sorted(maps.Keys(facts)), " "); got != test.want {
			t.Errorf("%s: %q, want %q (%s)", name, got, test.want, n.Error)
		}
	}
}

// TestStoppedNodeWithoutRPC: a node that refuses HTTP connections still has a host.
func TestStoppedNodeWithoutRPC(t *testing.T) {
	q, err := fakeCluster{nodes: []*fakeNode{{down: true}}, noRPC: true}.open(t).Poll(t.Context(), ns1)
	if err != nil || !q.Nodes[0].ConnectionRefused || q.Nodes[0].NoSuchHost {
		t.Errorf("%+v, %v", q, err)
	}
}

var errNotFormatted = javaerr.New(javaerr.JournalNotFormatted, "not formatted")

func writingSegment(first int64) health.Journal {
	return health.Journal{Writing: true, WritingSegment: new(storage.TxID(first))}
}

// TestPollFindsWritingAndVote: a gojn node reports whether it writes and votes. A Java JournalNode always votes, and its
// in-progress segment proves writing only if it has received edits since startup.
func TestPollFindsWritingAndVote(t *testing.T) {
	for name, test := range map[string]struct {
		node    *fakeNode
		writing Writing
		votes   bool
	}{
		"writing":            {&fakeNode{inProgress: true, health: writingSegment(11)}, WritingYes, true},
		"no longer writing":  {&fakeNode{health: health.Journal{WritingSegment: new(storage.TxID(11))}}, WritingNo, true},
		"restarted, no HTTP": {&fakeNode{inProgress: true, httpDown: true}, WritingNo, true},
		"wiped":              {&fakeNode{health: health.Journal{VoteError: "wiped"}}, WritingNo, false},
		"Java, writing":      {&fakeNode{java: true, inProgress: true, batches: 1}, WritingYes, true},
		"Java, restarted":    {&fakeNode{java: true, inProgress: true}, WritingUnknown, true},
		"Java, finalized":    {&fakeNode{java: true, batches: 1}, WritingNo, true},
	} {
		if _, n := pollFake(t, test.node); n.Writing != test.writing || n.Votes != test.votes {
			t.Errorf("%s: %+v", name, n)
		}
	}
}

// TestPollListsSegmentsOnce: a poll identifies both implementations, and requests /segments only if RPC is unavailable.
func TestPollListsSegmentsOnce(t *testing.T) {
	for _, test := range []struct {
		kind     Kind
		noRPC    bool
		segments int
		requests int64
	}{{Gojn, false, 2, 0}, {Gojn, true, 2, 1}, {Java, false, 2, 0}, {Java, true, 0, 0}} {
		node := &fakeNode{java: test.kind == Java}
		c := fakeCluster{nodes: []*fakeNode{node}, noRPC: test.noRPC}.open(t)
		n := errtest.Value(c.Poll(t.Context(), ns1))(t).Nodes[0]
		requests := node.segmentsRequests.Load()
		if n.Error != "" || n.Kind != test.kind || len(n.Segments) != test.segments || requests != test.requests {
			t.Errorf("%+v: %+v after %d requests", test, n, requests)
		}
	}
}

// TestPollFindsNamespace: the cluster ID in /jmx is used only if it cannot belong to another journal.
func TestPollFindsNamespace(t *testing.T) {
	for name, test := range map[string]struct {
		node *fakeNode
		want Namespace
	}{
		"gojn":                 {&fakeNode{}, Namespace{7, "CID-1"}},
		"Java":                 {&fakeNode{java: true}, Namespace{0, "CID-1"}},
		"two journals":         {&fakeNode{java: true, journals: formatted("ns1", "ns2")}, Namespace{}},
		"only another journal": {&fakeNode{java: true, journals: formatted("ns2"), stateErr: errNotFormatted}, Namespace{}},
	} {
		if _, n := pollFake(t, test.node); n.Namespace != test.want {
			t.Errorf("%s: %v, want %v", name, n.Namespace, test.want)
		}
	}
}

// TestPollNoticesUnlistedEdits: a poll notices a segment that was repaired between the listing and /health.
func TestPollNoticesUnlistedEdits(t *testing.T) {
	for name, test := range map[string]struct {
		node *fakeNode
		want bool
	}{
		"idle":                     {&fakeNode{}, false},
		"idle, repaired":           {&fakeNode{repairs: true}, true},
		"writing the next segment": {&fakeNode{health: writingSegment(11)}, false},
		"writing a later segment":  {&fakeNode{health: writingSegment(12)}, true},
	} {
		if _, n := pollFake(t, test.node); n.MayHaveUnlistedEdits() != test.want {
			t.Errorf("%s: %+v", name, n)
		}
	}
}

// TestPollSeparatesNodeFaults: a failed login affects every journal of a node, but another journal's overlap does not.
func TestPollSeparatesNodeFaults(t *testing.T) {
	const health = `{"status":"degraded","ready":true,"loginError":"expired","journals":[{"jid":"ns2","overlap":{}},{"jid":"ns1"}]}`
	_, n := pollFake(t, &fakeNode{endpoints: map[string]http.Handler{"/health": respond(http.StatusServiceUnavailable, health)}})
	if got := n.QuorumNode().Faults; len(got) != 1 || got[0].Kind != fault.NoTicket {
		t.Errorf("%+v", got)
	}
}

// TestFindHTTP: of the given URLs, only a working one on the node's own host and with its RPC port is used.
func TestFindHTTP(t *testing.T) {
	c := fakeCluster{nodes: []*fakeNode{{}, {}}}.open(t)
	c.Settings.HTTPSClient.Problem = "the truststore is unusable"
	c.tls = ssl.NewNodeClient(c.Settings.HTTPSClient, slog.New(slog.DiscardHandler))
	for _, test := range []struct {
		urls string
		port int
		err  string
	}{
		{"http://jn2:8480", 8485, ""},
		{"https://jn1:8481 http://jn1:1 http://jn1:8480", 8485, ""},
		{"http://jn1:1", 8485, "connection refused"},
		{"http://jn1:8480", 9485, "a different node responds"},
	} {
		c.options.URLs = strings.Fields(test.urls)
		client, err := c.findHTTP(t.Context(), Node{Peer: peers.Peer{Host: "jn1", Port: test.port}})
		if !errorMatches(err, test.err) || (err == nil && client.URL != "http://jn1:8480") {
			t.Errorf("%+v: %q, %v", test, client.URL, err)
		}
	}
}

// TestOpenSegmentDamage: damage concerns the open segment only if the file is in progress and follows all other segments.
func TestOpenSegmentDamage(t *testing.T) {
	finalized := []storage.Range{{First: 1, Last: 10}}
	for _, test := range []struct {
		node    Node
		damaged string
		want    bool
	}{
		{Node{}, storage.InProgressName(1), true},
		{Node{Segments: finalized}, storage.InProgressName(11), true},
		{Node{Segments: finalized, Segment: 11}, storage.InProgressName(11), true},
		{Node{Segments: finalized}, storage.InProgressName(10), false},
		{Node{Segments: finalized, Segment: 16}, storage.InProgressName(11), false},
		{Node{Segments: finalized}, storage.FinalizedName(11, 15), false},
	} {
		test.node.Health = &health.Journal{DamagedSegments: []health.DamagedSegment{{Name: test.damaged}}}
		if got := test.node.openSegmentDamage(); (got != "") != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

// TestUnreadableEpochs: -1 in /jmx is never taken for an epoch, and calls for a repair only if the node confirms the fault.
func TestUnreadableEpochs(t *testing.T) {
	unreadable := &health.Journal{OpenError: "last-promised-epoch is empty"}
	for name, test := range map[string]struct {
		node   Node
		want   string // the beginning of the error
		broken bool
	}{
		"gojn":                   {Node{Formatted: true, Listed: true, Promised: -1, Health: unreadable}, unreadable.OpenError, true},
		"Java, without a keytab": {Node{Formatted: true, Writer: -1}, "reports no epoch", false},
		"Java, just formatted":   {node: Node{Formatted: true, Listed: true, Promised: 1, Writer: -1}},
		"gojn, just formatted":   {node: Node{Formatted: true, Listed: true, Writer: -1, Health: &health.Journal{}}},
		"never written":          {node: Node{Formatted: true}},
		"not formatted":          {node: Node{Promised: -1, Writer: -1}},
		"another error":          {Node{Formatted: true, Promised: -1, Error: "timeout"}, "timeout", false},
	} {
		n := test.node.withUnreadableEpochs()
		if got, _, _ := strings.Cut(n.Error, " in /jmx"); got != test.want || n.Broken != test.broken {
			t.Errorf("%s: %+v", name, n)
		}
	}
}
