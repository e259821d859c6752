package disks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/smalldisk"
	"gojn/compat-tests/internal/wire"
)

// TestDisks_Full: a node with a full disk rejects edits, but still promises epochs, and rejoins the quorum once space
// is freed. The disks of two of the three nodes are filled, first one at a time under load and then together, and
// failovers still succeed. With CONTROL=java, the test shows that a Java JournalNode may fail to promise, and that two
// full nodes prevent a failover.
func TestDisks_Full(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, diskFull)
}

func diskFull(t *testing.T, ctx context.Context, site *hadoop.Site) {
	disks := []*smalldisk.Disk{smalldisk.New(t, "ext4"), smalldisk.New(t, "tmpfs")}
	// Only the test rolls the edit log.
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "3600"}})
	var nodes []*fullNode
	for i, d := range disks {
		nodes = append(nodes, newFullNode(p, p.Journals[i], d))
	}
	p.StartManualHA()
	for _, n := range nodes {
		n.startOtherJournal()
	}
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(50)
	for _, n := range nodes {
		n.checkOneDiskFull()
	}
	checkTwoDisksFull(p, nodes)
}

// A fullNode is a JournalNode that stores journal ns1 on a small disk and journal ns2 elsewhere.
type fullNode struct {
	*hacluster.Pair
	j     *hadoop.JournalNode
	disk  *smalldisk.Disk
	other *nodeset.Client // writes ns2
	next  int64           // next txid of ns2
}

// newFullNode configures j to store ns1 on d and ns2 in the site's directory.
func newFullNode(p *hacluster.Pair, j *hadoop.JournalNode, d *smalldisk.Disk) *fullNode {
	p.T.Helper()
	elsewhere := filepath.Join(p.Dir, j.Name, "other")
	check(p.T, os.MkdirAll(filepath.Join(elsewhere, "ns2"), 0o755)) // For clients that send no nameservice, this directory decides.
	j.Edits = filepath.Join(d.Dir, "edits")
	check(p.T, j.Configure(hadoop.Properties{
		"dfs.nameservices": "ns1,ns2", "dfs.journalnode.edits.dir.ns1": j.Edits, "dfs.journalnode.edits.dir.ns2": elsewhere,
	}))
	p.T.Cleanup(func() { // before the disk is unmounted
		if j.Process != nil {
			j.Kill()
		}
	})
	return &fullNode{Pair: p, j: j, disk: d, next: 1}
}

// startOtherJournal formats ns2 and starts its first segment.
func (n *fullNode) startOtherJournal() {
	n.T.Helper()
	if harness.IsControlRun() { // Java uses only the nameservice that the caller sends.
		return
	}
	n.other = nodeset.Dial(n.T, n.Ctx, n.j)
	id := wire.JournalID("ns2")
	n.other.Must("format", wire.Message{}.Bytes(1, id).Bytes(2, nodeset.Hadoop34Namespace.Message()))
	n.other.Must("newEpoch", wire.Message{}.Bytes(1, id).Bytes(2, nodeset.Hadoop34Namespace.Message()).Int(3, 1))
	start := wire.Message{}.Bytes(1, n.otherInfo()).Int(2, 1).Sint(3, int64(nodeset.Hadoop34Namespace.LayoutVersion))
	n.other.Must("startLogSegment", start)
}

func (n *fullNode) otherInfo() wire.Message {
	n.other.Serial++
	return wire.RequestInfo("ns2", 1, n.other.Serial, -1)
}

// writeOtherJournal writes three batches of about 1 MiB to ns2.
func (n *fullNode) writeOtherJournal() {
	n.T.Helper()
	if harness.IsControlRun() {
		return
	}
	for range 3 {
		var records []byte
		first := n.next
		for len(records) < 1<<20 {
			records = append(records, wire.Mkdir(n.next, "/"+strings.Repeat("x", 4000))...)
			n.next++
		}
		n.other.Must("journal", wire.Message{}.Bytes(1, n.otherInfo()).Int(2, first).Int(3, n.next-first).
			Bytes(4, records).Int(5, 1))
	}
}

// checkOneDiskFull fills this node's disk, checks the node's behavior through a failover, and frees the space again.
func (n *fullNode) checkOneDiskFull() {
	n.T.Helper()
	n.T.Logf("--- %s on a full disk", n.j.Name)
	n.requireHealthy()
	open := n.NewestSegment(n.j).First
	promised := n.epoch("last-promised-epoch")
	n.disk.Fill()
	check(n.T, n.WriteLargeEdits())
	n.requireRejectsEdits()
	n.requireReadable(open)
	n.writeOtherJournal()
	n.AwaitOps(50)

	active, standby := n.Roles()
	must(n.HAAdmin(n.Ctx, "-failover", active.ID, standby.ID))(n.T)
	check(n.T, standby.WaitState(n.Ctx, "active"))
	n.AwaitOps(20)
	n.awaitHigherPromise(promised)
	if !harness.IsControlRun() {
		if h := n.health(); h.Journals["ns1"].SpaceError == "" {
			n.T.Errorf("the disk is full, and %s says %+v", n.j.Name, h)
		}
	}
	n.freeSpaceAndRejoin()
}

// await polls done until it returns true, and fails the test after a minute.
func (n *fullNode) await(what string, done func() bool) {
	n.T.Helper()
	if !poll.Until(n.Ctx, time.Minute, 50*time.Millisecond, done) {
		n.T.Fatalf("%s: not %s; its health: %+v", n.j.Name, what, n.health())
	}
}

// requireRejectsEdits waits until the node has rejected a batch. It checks that /health and the health command report
// the full disk while /livez and /readyz still succeed.
func (n *fullNode) requireRejectsEdits() {
	n.T.Helper()
	n.await("refusing edits", func() bool { return strings.Contains(strings.ToLower(n.j.FullLog()), "no space left on device") })
	if harness.IsControlRun() {
		return
	}
	h := n.health()
	said := h.Journals["ns1"].SpaceError
	if h.code != http.StatusServiceUnavailable || h.Journals["ns2"].Status != "ok" ||
		!strings.Contains(said, "no space left on device") ||
		!strings.Contains(said, "free up space on the file system of "+n.j.Edits) {
		n.T.Errorf("health of %s: %+v", n.j.Name, h)
	}
	out, err := exec.Command(harness.Binary(n.T), "health", "--url", "http://"+n.j.HTTP).CombinedOutput()
	var failed *exec.ExitError
	if !errors.As(err, &failed) || failed.ExitCode() != 1 || !strings.Contains(string(out), "no space left on device") {
		n.T.Errorf("journalnode health: %v, %s", err, out)
	}
	for _, path := range []string{"/livez", "/readyz"} {
		if code, _ := n.get(path); code != http.StatusOK {
			n.T.Errorf("%s: %d", path, code)
		}
	}
}

// nodeHealth holds the relevant parts of a /health response.
type nodeHealth struct {
	code     int
	Journals map[string]struct{ Status, SpaceError string }
}

// journalOK ignores the node's own status, which is degraded on tmpfs.
func (h nodeHealth) journalOK() bool {
	return h.Journals["ns1"].Status == "ok" && h.Journals["ns1"].SpaceError == ""
}

func (n *fullNode) health() nodeHealth {
	n.T.Helper()
	if harness.IsControlRun() {
		return nodeHealth{}
	}
	code, body := n.get("/health")
	var answer struct {
		Journals []struct{ JID, Status, SpaceError string }
	}
	check(n.T, json.Unmarshal(body, &answer))
	h := nodeHealth{code, map[string]struct{ Status, SpaceError string }{}}
	for _, j := range answer.Journals {
		h.Journals[j.JID] = struct{ Status, SpaceError string }{j.Status, j.SpaceError}
	}
	return h
}

func (n *fullNode) requireHealthy() {
	n.T.Helper()
	if h := n.health(); !harness.IsControlRun() && !h.journalOK() {
		n.T.Errorf("health of %s: %+v", n.j.Name, h)
	}
}

func (n *fullNode) get(path string) (code int, body []byte) {
	n.T.Helper()
	req := must(http.NewRequestWithContext(n.Ctx, http.MethodGet, "http://"+n.j.HTTP+path, nil))(n.T)
	resp, err := http.DefaultClient.Do(req)
	check(n.T, err)
	defer resp.Body.Close()
	return resp.StatusCode, must(io.ReadAll(resp.Body))(n.T)
}

// requireReadable downloads the open segment and checks that it contains every transaction that the node has
// acknowledged.
func (n *fullNode) requireReadable(first int64) {
	n.T.Helper()
	written := must(n.j.Metrics(hadoop.JournalID))(n.T).LastWrittenTxID
	version := map[string]string{}
	for line := range strings.Lines(string(must(os.ReadFile(filepath.Join(n.j.Current("ns1"), "VERSION")))(n.T))) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		version[key] = value
	}
	info := strings.Join([]string{version["layoutVersion"], version["namespaceID"], version["cTime"], version["clusterID"]}, ":")
	code, body := n.get(fmt.Sprintf("/getJournal?jid=ns1&segmentTxId=%d&inProgressOk=true&storageInfo=%s",
		first, url.QueryEscape(info)))
	if code != http.StatusOK {
		n.T.Fatalf("getJournal of segment %d: %d", first, code)
	}
	dir := n.T.TempDir()
	check(n.T, os.WriteFile(filepath.Join(dir, fmt.Sprintf("edits_inprogress_%019d", first)), body, 0o600))
	segments := must(oracle.ReadJournal(dir))(n.T)
	last := first + int64(len(segments[0].Frames)) - 1
	n.T.Logf("%s: segment %d can be read up to %d, written %d", n.j.Name, first, last, written)
	if last < written || written <= first {
		n.T.Errorf("%s: segment %d can be read up to txid %d, %d was acknowledged", n.j.Name, first, last, written)
	}
}

func (n *fullNode) epoch(name string) int64 {
	n.T.Helper()
	text := must(os.ReadFile(filepath.Join(n.j.Current("ns1"), name)))(n.T)
	return must(strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64))(n.T)
}

// awaitHigherPromise waits until the node has stored a promised epoch above before. The node may lag, because the
// writer continues after two of three promises. In a control run, it only logs the epoch.
func (n *fullNode) awaitHigherPromise(before int64) {
	n.T.Helper()
	if !harness.IsControlRun() {
		n.await(fmt.Sprintf("promising more than epoch %d", before), func() bool { return n.epoch("last-promised-epoch") > before })
	}
	n.T.Logf("%s: promised %d, before %d", n.j.Name, n.epoch("last-promised-epoch"), before)
}

// freeSpaceAndRejoin frees the disk space and checks that the node rejoins the quorum at the next roll, without a
// restart.
func (n *fullNode) freeSpaceAndRejoin() {
	n.T.Helper()
	process := n.j.PID()
	n.disk.MakeRoom()
	n.requireRejoinsAtRoll()
	if n.j.PID() != process || !n.j.Running() {
		n.T.Errorf("%s was restarted", n.j.Name)
	}
}

// requireRejoinsAtRoll rolls the edit log and checks that the node stores every edit from the new segment on.
func (n *fullNode) requireRejoinsAtRoll() {
	n.T.Helper()
	behind := must(n.Active().LastTxID())(n.T)
	n.Roll()
	n.AwaitSegmentAfter(n.Journals[2], behind)    // The roll waits for only two nodes, so this one may lag.
	began := n.NewestSegment(n.Journals[2]).First // The third node's disk was never full.
	n.AwaitSegmentAfter(n.j, behind)
	n.requireHealthy()
	n.AwaitOps(50)
	until := must(n.Active().LastTxID())(n.T)
	n.Roll()
	first := int64(0)
	n.await(fmt.Sprintf("holding all behind %d up to %d", behind, until), func() bool {
		segments, err := oracle.ReadJournal(n.j.Current("ns1"))
		if err != nil { // A segment was finalized during the read.
			return false
		}
		next := int64(0)
		for _, s := range segments {
			if s.First <= behind {
				continue
			}
			if first == 0 || next == 0 {
				first, next = s.First, s.First
			}
			if s.First == next {
				next += int64(len(s.Frames))
			}
		}
		return next > until
	})
	n.T.Logf("%s: holds all from %d to %d again", n.j.Name, first, until)
	if first != began {
		n.T.Errorf("%s takes part from %d on, not from %d, which the roll began", n.j.Name, first, began)
	}
}

// checkTwoDisksFull fills both disks and kills the active NameNode. The other NameNode must take over, because the
// nodes have reserved space for the promise, the recovery, and the first segment. When that segment fills up too, the
// quorum is lost until space is freed.
func checkTwoDisksFull(p *hacluster.Pair, nodes []*fullNode) {
	p.T.Helper()
	p.T.Log("--- two of three on full disks")
	p.StopLoad() // Under load, the recovery would have to copy a long segment, which would not fit.
	dead, next := p.Roles()
	last := must(dead.LastTxID())(p.T)
	for _, j := range p.Journals {
		n := &fullNode{Pair: p, j: j}
		n.await(fmt.Sprintf("at txid %d", last), func() bool { return must(j.Metrics("ns1"))(p.T).LastWrittenTxID == last })
	}
	before := make([]int64, len(nodes))
	for i, n := range nodes {
		before[i] = n.epoch("last-promised-epoch")
		n.disk.Fill()
	}
	dead.Kill()
	_, err := p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", next.ID)
	for i, n := range nodes {
		n.awaitHigherPromise(before[i])
	}
	if harness.IsControlRun() {
		p.T.Logf("control: the failover to two full JournalNodes: %v", err)
		return
	}
	check(p.T, err)
	check(p.T, next.WaitState(p.Ctx, "active"))
	check(p.T, next.Mkdirs(p.Ctx, "/on-full-disks")) // The reserved space holds a few edits.
	acknowledged := must(next.LastTxID())(p.T)
	check(p.T, dead.Start(p.Ctx))

	p.T.Log("--- until no edits fit")
	if err := p.WriteLargeEdits(); err == nil {
		p.T.Error("edits were acknowledged without a quorum")
	}
	p.AwaitAbort(next)
	for _, n := range nodes {
		n.disk.MakeRoom()
	}
	must(p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", dead.ID))(p.T)
	check(p.T, dead.WaitState(p.Ctx, "active"))
	if last := must(dead.LastTxID())(p.T); last <= acknowledged {
		p.T.Errorf("it goes on behind %d, acknowledged was %d", last, acknowledged)
	}
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	for _, n := range nodes {
		n.requireRejoinsAtRoll()
		n.writeOtherJournal()
	}
	p.StopLoad()
	check(p.T, next.Start(p.Ctx))
	p.Roll() // The standby needs a roll to leave safe mode.
	check(p.T, next.WaitState(p.Ctx, "standby"))
	p.CheckNothingLost()
}
