package change

import (
	"fmt"
	"slices"
	"strings"
	"testing"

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

// factsOf interprets a scenario whose nodes are those of both lists. It has these options, of which from and to are required:
//
//	from=123 to=124 lost=3   the arguments
//	files=new                the list in the site files; by default the old one
//	nn2=new jn1=none         a daemon's list; by default a new node has the new one, and all others the old one
//	other=ns2 unlisted=ns3   a journal with another list, or without one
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
	facts := Facts{Unlisted: strings.Fields(options["unlisted"])}
	for _, snapshot := range s.Journals {
		id := snapshot.Now.Journal.ID
		if slices.Contains(c.To, secondPort) { // It is the scenario's fourth node.
			for _, n := range []*admin.Node{&snapshot.First.Nodes[3], &snapshot.Now.Nodes[3]} {
				n.Peer, n.Address = secondPort, secondPort.String()
			}
		}
		if id == options["other"] {
			facts.Others = append(facts.Others, diagnose.Journal(snapshot))
			continue
		}
		listOf := func(name string, byDefault List) List {
			for _, key := range []string{id + "." + name, name} {
				if value, found := options[key]; found {
					return List(value)
				}
			}
			return byDefault
		}
		j := Journal{ID: id, Files: listOf("files", OldList), Keys: []string{"KEY." + id}, NodeLists: map[peers.Peer]List{},
			Old: diagnoseOn(snapshot, c.From), New: diagnoseOn(snapshot, c.To),
			Upgrading: options["upgrading"] != "", Verified: options["unverified"] == ""}
		j.URI = guide{Change: c, Journal: j}.uriOf(j.Files)
		if options["corrupt"] != "" {
			j.Corruption = "a segment is corrupt"
		}
		for _, node := range c.From {
			j.NodeLists[node] = listOf(node.Host, OldList)
		}
		for _, node := range c.Added {
			j.NodeLists[node] = listOf(node.Host, NewList)
		}
		for _, n := range snapshot.NameNodes {
			n.AutomaticFailover = n.ZKFC != ""
			j.NameNodes = append(j.NameNodes, NameNode{NameNode: n})
			if n.HasReported() {
				j.NameNodes[len(j.NameNodes)-1].List = listOf(n.ID, OldList)
			}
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
	for _, file := range []string{"add", "remove", "questions", "federation"} {
		t.Run(file, func(t *testing.T) {
			admintest.Compare(t, "testdata/"+file+".txtar", func(s admintest.Scenario) []string {
				advice := Advise(factsOf(t, s))
				if advice.NeedsVerification {
					return []string{"verify"}
				}
				return append([]string{strings.TrimPrefix(advice.Journal+": "+advice.Reason, ": ")}, advice.Lines()...)
			})
		})
	}
}

// TestNew: a change that is not covered is refused by name, with the way to split it.
func TestNew(t *testing.T) {
	for _, c := range []struct{ from, to, lost, want string }{
		{from: "1", to: "123"}, {from: "12", to: "123"}, {from: "123", to: "12345"}, {from: "12345", to: "135"}, {from: "123", to: "2"},
		{from: "123", to: "421", lost: "3"}, {from: "12345", to: "12346"},
		{from: "123", to: "321", want: "the same nodes"},
		{from: "123", to: "", want: "at least one node"},
		{from: "123", to: "1244", want: "jn4:8485 is listed twice"},
		{from: "123", to: "124", lost: "2", want: "only a node that leaves"},
		{from: "123", to: "145", want: "move jn2:8485 to jn4:8485 first"},
		{from: "123", to: "12456", want: "adding and removing nodes at once"},
		{from: "1", to: "2", want: "add nodes until there are three"},
		{from: "1", to: "12345", want: "from 1 to 5 nodes is not supported: go to three nodes first"},
		{from: "12345", to: "1", want: "go to three nodes first"},
		{from: "123", to: "1234", want: "from 3 to 4 nodes is not supported: the supported changes are"},
	} {
		_, err := New(nodes(c.from), nodes(c.to), nodes(c.lost), nil)
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("from %s to %s: %v, want %q", c.from, c.to, err, c.want)
		}
	}
}

// TestNew_ShortNames: a node keeps the name that the site files have for it, because its Kerberos principal may depend on that.
func TestNew_ShortNames(t *testing.T) {
	configured := peers.NodesOf("qjournal://jn1.example.com;JN2;jn3.example.com/ns1")
	c, err := New(nodes("123"), nodes("124"), nodes("3"), configured)
	if got, want := peers.URI(c.To, "ns1"), "qjournal://jn1.example.com:8485;JN2:8485;jn4:8485/ns1"; err != nil || got != want {
		t.Errorf("%s, %v, want %s", got, err, want)
	}
	if !slices.Equal(c.Lost, configured[2:]) {
		t.Errorf("lost: %v", c.Lost)
	}
}
