package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
)

// runAllowVote runs "journalnode allow-vote" in a subprocess and returns its exit code and combined output.
func runAllowVote(t *testing.T, args ...string) (code int, output string) {
	t.Helper()
	p := launch(t, nil, append([]string{"allow-vote"}, args...)...)
	code = p.awaitExit()
	return code, p.stdout.Text() + p.log.Text()
}

// TestAllowVote: a wiped journal rejects newEpoch, and /health explains why, until 'journalnode allow-vote' is run. The
// node then logs the operator's reason at startup.
func TestAllowVote(t *testing.T) {
	edits := t.TempDir()
	keys := nodetest.Loopback(edits)
	conf := nodetest.ConfDir(t, keys)
	p := launch(t, nil, "--config", conf).awaitReady()
	writer := nodetest.Dial(t, p.rpc, "ns1")
	nodetest.Must(t, writer.Format())
	current := filepath.Join(edits, "edits", "ns1", "current")
	version, err := os.ReadFile(filepath.Join(current, "VERSION"))
	nodetest.Must(t, err)
	if code, output := runAllowVote(t, "--config", conf, "--reason", "why not", "ns1"); code != 0 || !strings.Contains(output, "nothing to do") {
		t.Errorf("while the node runs: code %d, %q", code, output)
	}
	stopNode(t, p)
	if code, output := runAllowVote(t, "--config", conf, "--reason", "why not", "ns1"); code != 0 || !strings.Contains(output, "nothing to do") {
		t.Errorf("of a journal that votes: code %d, %q", code, output)
	}

	nodetest.Must(t, os.RemoveAll(current))
	nodetest.Must(t, os.Mkdir(current, 0o700))
	nodetest.Must(t, os.WriteFile(filepath.Join(current, "VERSION"), version, 0o600))
	p = launch(t, nil, "--config", conf).awaitReady()
	writer = nodetest.Dial(t, p.rpc, "ns1")
	err = writer.Call("newEpoch", &pb.NewEpochRequestProto{Jid: writer.ID(), NsInfo: nodetest.Namespace(), Epoch: proto.Uint64(1)},
		&pb.NewEpochResponseProto{})
	if err == nil || !strings.Contains(err.Error(), "does not know what it has promised") {
		t.Fatalf("newEpoch: %v", err)
	}
	if code, line := runHealth(t, nil, "--url", p.web); code != 1 || !strings.Contains(line, "does not know what it has promised") {
		t.Errorf("health: %d %q", code, line)
	}
	p.log.Await(t, nil, 1, "the journal does not know what it has promised")
	stopNode(t, p)

	code, output := runAllowVote(t, "--config", conf, "--accept-loss=false", "--reason=the cluster is new", "ns1")
	if code != 1 || !strings.Contains(output, "cannot get the state of the other nodes") || !strings.Contains(output, "set dfs.namenode.shared.edits.dir") ||
		strings.Contains(output, "--accept-loss") {
		t.Fatalf("without a list of the nodes: code %d, %q", code, output)
	}
	code, output = runAllowVote(t, "--config", conf, "--accept-loss", "--zkfcs-stopped", "--reason=the cluster is new", "ns1")
	if code != 0 || !strings.Contains(output, "failovers from now on") || !strings.Contains(output, "the cluster is new") ||
		!strings.Contains(output, "without other nodes: edits that were acknowledged only by those nodes are then lost") {
		t.Fatalf("code %d, %q", code, output)
	}
	p = launch(t, nil, "--config", conf).awaitReady()
	p.log.Await(t, nil, 1, "because of 'journalnode allow-vote'", "the cluster is new")
	nodetest.Dial(t, p.rpc, "ns1").NewEpoch()
	stopNode(t, p)
}

func stopNode(t *testing.T, p *process) {
	t.Helper()
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	p.awaitExit()
}

// TestAllowVoteRefuses: allow-vote fails if the reason is missing, the journal is invalid, or an argument is unknown.
func TestAllowVoteRefuses(t *testing.T) {
	edits := t.TempDir()
	conf := nodetest.ConfDir(t, nodetest.Loopback(edits))
	nodetest.Must(t, os.MkdirAll(filepath.Join(edits, "edits", "empty"), 0o755))
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"--config", conf, "ns1"}, "--reason TEXT"},
		{[]string{"--config", conf, "--reason"}, "--reason needs a value"},
		{[]string{"--config", conf, "--reason", "x"}, "a journal name are required"},
		{[]string{"--config", conf, "--reason", "x", "ns1"}, "there is no journal ns1"},
		{[]string{"--config", conf, "--reason", "x", "empty"}, "is not formatted"},
		{[]string{"--config", conf, "--reason", "x", "../ns1"}, "bad journal id"},
		{[]string{"--config", conf, "--reason", "x", "ns1", "ns2"}, "unknown argument"},
		{[]string{"--config", conf, "--reason", "x", "--force", "ns1"}, "unknown argument"},
		{[]string{"--config", conf, "--accept-loss", "ns1"}, "--reason TEXT"},
		{[]string{"--config", filepath.Join(edits, "nowhere"), "--reason", "x", "ns1"}, "no such file"},
	} {
		if code, output := runAllowVote(t, c.args...); code != 1 || !strings.Contains(output, c.want) {
			t.Errorf("%v: code %d, %q", c.args, code, output)
		}
	}
}

// A member is one node of a test cluster. Its configuration lists all the nodes.
type member struct {
	t       *testing.T
	rpc     string
	conf    string
	journal string // directory of the journal ns1
	*process
}

// newMembers configures n nodes without starting them. They sync with each other every second, and an unformatted node
// formats itself from its peers.
func newMembers(t *testing.T, n int) []*member {
	t.Helper()
	list := make([]*member, n)
	addresses := make([]string, n)
	for i := range list {
		list[i] = &member{t: t, rpc: nodetest.FreePort(t)}
		addresses[i] = list[i].rpc
	}
	for _, m := range list {
		keys := nodetest.Loopback(t.TempDir())
		m.journal = filepath.Join(keys["dfs.journalnode.edits.dir"], "ns1")
		m.conf = nodetest.ConfDir(t, nodetest.With(keys, "dfs.journalnode.rpc-address", m.rpc,
			"dfs.namenode.shared.edits.dir", "qjournal://"+strings.Join(addresses, ";")+"/ns1",
			"dfs.journalnode.enable.sync.format", "true", "dfs.journalnode.sync.interval", "1000"))
	}
	return list
}

func (m *member) start() { m.process = launch(m.t, nil, "--config", m.conf).awaitReady() }

func (m *member) stop() { stopNode(m.t, m.process) }

// allowVoteOffline stops the node, runs allow-vote, and restarts the node.
func (m *member) allowVoteOffline(args ...string) (code int, output string) {
	m.t.Helper()
	m.stop()
	code, output = runAllowVote(m.t, append([]string{"--config", m.conf, "--zkfcs-stopped", "--reason", "from one node to three", "ns1"}, args...)...)
	m.start()
	m.t.Logf("%s: code %d, %s", m.rpc, code, output)
	return code, output
}

// acceptsNewEpoch calls newEpoch and reports whether the node accepts it. If not, it also returns the error message.
func (m *member) acceptsNewEpoch() (bool, string) {
	m.t.Helper()
	c := nodetest.Dial(m.t, m.process.rpc, "ns1")
	state, err := c.State()
	nodetest.Must(m.t, err)
	err = c.Call("newEpoch", &pb.NewEpochRequestProto{Jid: c.ID(), NsInfo: nodetest.Namespace(), Epoch: new(state.GetLastPromisedEpoch() + 1)},
		&pb.NewEpochResponseProto{})
	if err != nil {
		return false, err.Error()
	}
	return true, ""
}

// TestAllowVoteOneToThree: when a cluster grows from one node to three, allow-vote lets one of the two new nodes vote
// and refuses the other: the two would be a majority without any edits.
func TestAllowVoteOneToThree(t *testing.T) {
	nodes := newMembers(t, 3)
	old, second, third := nodes[0], nodes[1], nodes[2]
	old.start()
	writer := nodetest.Dial(t, old.process.rpc, "ns1")
	nodetest.Must(t, writer.ForceFormat())
	writer.NewEpoch()
	nodetest.Must(t, writer.StartSegment(1))
	nodetest.Must(t, writer.Journal(1, 1, 3, 10))
	second.start()
	second.log.Await(t, second.done, 1, "the journal was formatted automatically")
	second.log.Await(t, second.done, 1, "the journal does not vote", "remedy=", "start "+third.rpc)
	third.start()
	third.log.Await(t, third.done, 1, "the journal was formatted automatically")
	for _, m := range nodes[1:] {
		m.log.Await(t, m.done, 1, "the journal does not vote", "remedy=", "retained their edits are not a majority")
		if votes, output := m.acceptsNewEpoch(); votes || !strings.Contains(output, "retained their edits are not a majority") {
			t.Errorf("%s: votes: %t, %q", m.rpc, votes, output)
		}
	}

	third.stop()
	if code, output := second.allowVoteOffline(); code != 1 || !strings.Contains(output, "start "+third.rpc) {
		t.Errorf("while another node is down: %d, %q", code, output)
	}
	third.start()
	if code, _ := second.allowVoteOffline(); code != 0 {
		t.Fatal("the first new node may not vote")
	}
	if code, output := third.allowVoteOffline(); code != 1 || !strings.Contains(output, "roll the edits") {
		t.Errorf("both new nodes may vote: %d, %q", code, output)
	}
	for m, want := range map[*member]bool{old: true, second: true, third: false} {
		if votes, output := m.acceptsNewEpoch(); votes != want || !want && !strings.Contains(output, "roll the edits") {
			t.Errorf("%s: votes: %t, %q", m.rpc, votes, output)
		}
	}
	if _, line := runHealth(t, nil, "--url", third.web); !strings.Contains(line, "roll the edits") {
		t.Errorf("health: %q", line)
	}
	if code, output := third.allowVoteOffline("--accept-loss"); code != 0 || !strings.Contains(output, "without "+old.rpc+": edits that") {
		t.Errorf("--accept-loss: %d, %q", code, output)
	}
}

// TestAllowVoteKeepsWriterFenced: allow-vote copies the promised epoch from the other nodes, so the journal rejects a
// NameNode that was fenced while this node was stopped.
func TestAllowVoteKeepsWriterFenced(t *testing.T) {
	nodes := newMembers(t, 2)
	for _, m := range nodes {
		m.start()
		nodetest.Must(t, nodetest.Dial(t, m.process.rpc, "ns1").ForceFormat())
	}
	emptied, writer := nodes[0], nodetest.Dial(t, nodes[1].process.rpc, "ns1")
	emptied.stop()
	nodetest.Must(t, os.Remove(filepath.Join(emptied.journal, "current", "last-promised-epoch")))
	writer.NewEpoch()
	nodetest.Must(t, writer.StartSegment(1))
	writer.NewEpoch()
	if code, output := runAllowVote(t, "--config", emptied.conf, "--reason", "one of two", "ns1"); code != 0 {
		t.Fatal(output)
	}
	emptied.start()
	fenced := nodetest.Dial(t, emptied.process.rpc, "ns1")
	fenced.Epoch = 1
	if err := fenced.StartSegment(2); err == nil || !strings.Contains(err.Error(), "less than the last promised epoch 2") {
		t.Error(err)
	}
}

// TestAllowVoteRefusedForOneOfThree: allow-vote refuses if only one of three nodes was wiped, because the other two
// form a majority.
func TestAllowVoteRefusedForOneOfThree(t *testing.T) {
	nodes := newMembers(t, 3)
	for _, m := range nodes {
		m.start()
		nodetest.Must(t, nodetest.Dial(t, m.process.rpc, "ns1").ForceFormat())
	}
	for _, m := range nodes {
		writer := nodetest.Dial(t, m.process.rpc, "ns1")
		writer.NewEpoch()
		nodetest.Must(t, writer.StartSegment(1))
	}
	emptied := nodes[0]
	emptied.stop()
	nodetest.Must(t, os.RemoveAll(emptied.journal))
	emptied.start()
	emptied.log.Await(t, emptied.done, 1, "the journal does not vote", "remedy=", "roll the edits")
	if code, output := emptied.allowVoteOffline(); code != 1 || !strings.Contains(output, "roll the edits") {
		t.Errorf("%d, %q", code, output)
	}
}
