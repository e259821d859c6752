package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/jnserver/peers"
)

// secondPort is a node on the host of jn3.
var secondPort = peers.Peer{Host: "jn3", Port: 8486}

// nodes returns the nodes whose numbers are the digits of text. A p stands for secondPort.
func nodes(text string) (list []peers.Peer) {
	for _, digit := range text {
		node := peers.Peer{Host: "jn" + string(digit), Port: 8485}
		if digit == 'p' {
			node = secondPort
		}
		list = append(list, node)
	}
	return list
}

const lacksBlocks = "Safe mode is ON. The reported blocks 5 needs additional 3 blocks to reach the threshold 0.9990 of total blocks 9."

var safeModes = map[string]SafeMode{
	"early":     {Text: lacksBlocks, Elapsed: time.Second, MissingBlocks: 4},
	"slow":      {Text: lacksBlocks, Elapsed: 10 * time.Minute},
	"missing":   {Text: lacksBlocks, Elapsed: 10 * time.Minute, MissingBlocks: 4},
	"reported":  {Text: lacksBlocks, Elapsed: reportTime},
	"datanodes": {Text: "Safe mode is ON. The number of live datanodes 0 needs an additional 1.", Elapsed: 10 * time.Minute},
	"manual":    {Text: "Safe mode is ON. It was turned on manually."},
}

// factsOf interprets a scenario whose nodes are those of the change. It has these options, of which from and to are required:
//
//	from=123 to=124 lost=3   the arguments
//	files=1234               the list in the site files; by default that of from
//	nn2=1234 jn1=none        a daemon's list; by default that of the site files
//	gone=nn2                 a NameNode on a lost host
//	other=ns2 unlisted=ns3   a journal with another list, or without one
//	safemode=missing         an entry of safeModes
//	upgrading unverified corrupt
//
// An option that begins with a journal's name and a dot applies only to that journal.
func factsOf(t *testing.T, s admintest.Scenario) (Change, Facts) {
	options := map[string]string{}
	for _, option := range s.Options {
		key, value, hasValue := strings.Cut(option, "=")
		if !hasValue {
			value = "true"
		}
		options[key] = value
	}
	c, err := New(nodes(options["from"]), nodes(options["to"]), nodes(options["lost"]), nil)
	if err != nil {
		t.Fatal(err)
	}
	files := cmp.Or(options["files"], options["from"])
	facts := Facts{Files: nodes(files), Unlisted: strings.Fields(options["unlisted"])}
	for _, snapshot := range s.Journals {
		id := snapshot.Now.Journal.ID
		if c.To.has(secondPort) { // It is the scenario's fourth node.
			for _, n := range []*admin.Node{&snapshot.First.Nodes[3], &snapshot.Now.Nodes[3]} {
				n.Peer, n.Address = secondPort, secondPort.String()
			}
		}
		if id == options["other"] {
			facts.Others = append(facts.Others, diagnose.Journal(snapshot))
			continue
		}
		listOf := func(name string) string { return cmp.Or(options[id+"."+name], options[name], files) }
		j := Journal{ID: id, URI: c.uri(facts.Files, id), Keys: []string{"KEY." + id}, Nodes: map[peers.Peer]admin.Node{},
			NodeLists: map[peers.Peer]List{}, Upgrading: options["upgrading"] != "", Verified: options["unverified"] == ""}
		if options["corrupt"] != "" {
			j.Corruption = "a segment is corrupt"
		}
		for _, n := range snapshot.Now.Nodes {
			if !c.Lost.has(n.Peer) {
				j.Nodes[n.Peer] = n
			}
			if list := listOf(n.Peer.Host); n.Reachable && list != "unknown" {
				j.NodeLists[n.Peer] = nodes(strings.TrimPrefix(list, "none"))
			}
		}
		snapshot.NameNodes = slices.DeleteFunc(snapshot.NameNodes, func(n admin.NameNode) bool {
			if n.ID == options["gone"] {
				j.LostNameNodes = append(j.LostNameNodes, n)
			}
			return n.ID == options["gone"]
		})
		for _, n := range snapshot.NameNodes {
			n.AutomaticFailover = n.ZKFC != ""
			n.ZKFCAddress = n.Host() + ":8019"
			j.NameNodes = append(j.NameNodes, NameNode{NameNode: n, Waits: safeModes[options["safemode"]]})
			if n.HasReported() {
				j.NameNodes[len(j.NameNodes)-1].List = nodes(listOf(n.ID))
			}
		}
		j.LastActive = c.lastActiveList(j, facts.Files)
		j.Diagnosis = diagnoseOn(snapshot, j.LastActive)
		if !j.hasActive() {
			j.ByFiles = diagnoseOn(snapshot, facts.Files)
		}
		facts.Journals = append(facts.Journals, j)
	}
	return c, facts
}

func diagnoseOn(s admin.Snapshot, list []peers.Peer) diagnose.Diagnosis {
	for _, q := range []*admin.Quorum{&s.First, &s.Now} {
		q.Nodes = slices.DeleteFunc(slices.Clone(q.Nodes), func(n admin.Node) bool { return !slices.Contains(list, n.Peer) })
	}
	return diagnose.Journal(s)
}

// TestAdvise: each state of a change leads to the step, the wait or the question that its scenario shows.
func TestAdvise(t *testing.T) {
	for _, file := range []string{"gate", "link", "questions", "federation"} {
		t.Run(file, func(t *testing.T) {
			admintest.Compare(t, "testdata/"+file+".txtar", func(s admintest.Scenario) []string {
				advice := Advise(factsOf(t, s))
				if advice.Verify != nil {
					return []string{"verify " + names(advice.Verify)}
				}
				return append([]string{strings.TrimPrefix(advice.Journal+": "+advice.Reason, ": ")}, advice.Lines()...)
			})
		})
	}
}

// TestNew: a change between lists of any sizes is accepted, and a mistake is refused by name.
func TestNew(t *testing.T) {
	for _, c := range []struct{ from, to, lost, want string }{
		{from: "1", to: "2"}, {from: "1234", to: "1234567"}, {from: "123", to: "421", lost: "3"}, {from: "123", to: "123", lost: "4"},
		{from: "123", to: "321", want: "the same nodes"},
		{from: "123", to: "", want: "at least one node"},
		{from: "123", to: "1244", want: "jn4:8485 is listed twice"},
		{from: "123", to: "124", lost: "2", want: "only a node that leaves"},
		{from: "3", to: "p", want: "a single node cannot change its port"},
	} {
		_, err := New(nodes(c.from), nodes(c.to), nodes(c.lost), nil)
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("from %s to %s: %v, want %q", c.from, c.to, err, c.want)
		}
	}
}

// TestLists: each list differs from the last by one node. A node that is lost or changes its port leaves first; otherwise nodes are added first.
func TestLists(t *testing.T) {
	for _, want := range []string{"123 1234 124", "123 12 124 lost=3", "123 12 12p", "1 12 123", "123 1234 12345", "12345 1234 123 12 1",
		"123 1234 12345 1245 145", "1 12 2", "1 12 2 lost=1", "12345 1235 123 lost=45"} {
		lists, lost, _ := strings.Cut(want, " lost=")
		all := strings.Fields(lists)
		c, err := New(nodes(all[0]), nodes(all[len(all)-1]), nodes(lost), nil)
		for i, list := range all {
			next := c.next(nodes(list), guide{Change: c}.goesFirst)
			if err != nil || !next.equals(nodes(all[min(i+1, len(all)-1)])) || !c.passesThrough(next) {
				t.Errorf("%s: %s is followed by %s, %v", want, list, names(next), err)
			}
		}
	}
}

// TestSecondNodeOnAHost: a node that stays does not change its port, even if a new one comes on its host.
func TestSecondNodeOnAHost(t *testing.T) {
	if c, err := New(nodes("123"), nodes("123p"), nil, nil); err != nil || c.changesPort(nodes("3")[0]) {
		t.Errorf("it changes its port: %v", err)
	}
}

// TestNew_ShortNames: a node keeps the name that the site files have for it, because its Kerberos principal may depend on that.
func TestNew_ShortNames(t *testing.T) {
	configured := peers.NodesOf("qjournal://jn1.example.com;JN2;jn3.example.com/ns1")
	c, err := New(nodes("123"), nodes("124"), nodes("3"), configured)
	if got, want := peers.URI(c.To, "ns1"), "qjournal://jn1.example.com:8485;JN2:8485;jn4:8485/ns1"; err != nil || got != want {
		t.Errorf("%s, %v, want %s", got, err, want)
	}
	if !c.Lost.equals(configured[2:]) {
		t.Errorf("lost: %v", c.Lost)
	}
}

// TestPassesThrough: a list of a change has all nodes that stay, no foreign node, and at least one.
func TestPassesThrough(t *testing.T) {
	for _, c := range []struct{ from, to, list string }{{"123", "124", "13"}, {"123", "124", "125"}, {"1", "2", ""}, {"1", "2", "3"}} {
		if change, _ := New(nodes(c.from), nodes(c.to), nil, nil); change.passesThrough(nodes(c.list)) {
			t.Errorf("%+v", c)
		}
	}
}

// TestSafeModeIsStuck: waiting does not help once only missing blocks are lacking, or after half an hour.
func TestSafeModeIsStuck(t *testing.T) {
	for s, want := range map[SafeMode]bool{
		{Text: lacksBlocks, Elapsed: time.Minute, MissingBlocks: 3}:     false,
		{Text: lacksBlocks, Elapsed: 2 * time.Minute, MissingBlocks: 3}: true,
		{Text: lacksBlocks, Elapsed: 2 * time.Minute, MissingBlocks: 2}: false,
		{Elapsed: 30 * time.Minute}:                                     false,
		{Elapsed: 31 * time.Minute}:                                     true,
	} {
		if s.isStuck() != want {
			t.Errorf("%+v: want %t", s, want)
		}
	}
}
