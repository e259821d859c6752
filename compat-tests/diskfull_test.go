package compat_test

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
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
	"gojn/compat-tests/internal/wire"
)

// TestHA_DiskFull: a node with a full disk rejects edits, but still promises epochs, and rejoins the quorum once space
// is freed. The disks of two of the three nodes are filled, first one at a time under load and then together, and
// failovers still succeed. With CONTROL=java, the test shows that a Java JournalNode may fail to promise, and that two
// full nodes prevent a failover.
func TestHA_DiskFull(t *testing.T) {
	onReleases(t, releases{Long: "all"}, diskFull)
}

func diskFull(t *testing.T, ctx context.Context, site *hadoop.Site) {
	disks := []*smallDisk{newSmallDisk(t, "ext4"), newSmallDisk(t, "tmpfs")}
	// Only the test rolls the edit log.
	p := newPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{"dfs.ha.log-roll.period": "3600"}})
	var nodes []*fullNode
	for i, d := range disks {
		nodes = append(nodes, p.onDisk(p.Journals[i], d))
	}
	p.startManualHA()
	for _, n := range nodes {
		n.startOtherJournal()
	}
	p.startLoad(gentlePause, p.Addresses()...)
	p.awaitOps(50)
	for _, n := range nodes {
		n.checkOneDiskFull()
	}
	p.checkTwoDisksFull(nodes)
}

// A fullNode is a JournalNode that stores journal ns1 on a small disk and journal ns2 elsewhere.
type fullNode struct {
	*pair
	j     *hadoop.JournalNode
	disk  *smallDisk
	other *journalClient // writes ns2
	next  int64          // next txid of ns2
}

// onDisk configures j to store ns1 on d and ns2 in the site's directory.
func (p *pair) onDisk(j *hadoop.JournalNode, d *smallDisk) *fullNode {
	p.t.Helper()
	elsewhere := filepath.Join(p.Dir, j.Name, "other")
	check(p.t, os.MkdirAll(filepath.Join(elsewhere, "ns2"), 0o755)) // For clients that send no nameservice, this directory decides.
	j.Edits = filepath.Join(d.dir, "edits")
	check(p.t, j.Configure(hadoop.Properties{
		"dfs.nameservices": "ns1,ns2", "dfs.journalnode.edits.dir.ns1": j.Edits, "dfs.journalnode.edits.dir.ns2": elsewhere,
	}))
	p.t.Cleanup(func() { // before the disk is unmounted
		if j.Process != nil {
			j.Kill()
		}
	})
	return &fullNode{pair: p, j: j, disk: d, next: 1}
}

// startOtherJournal formats ns2 and starts its first segment.
func (n *fullNode) startOtherJournal() {
	n.t.Helper()
	if isControlRun() { // Java uses only the nameservice that the caller sends.
		return
	}
	n.other = dialJournal(n.t, n.ctx, n.j)
	id := wire.JournalID("ns2")
	n.other.must("format", wire.Message{}.Bytes(1, id).Bytes(2, hadoop34Namespace.Message()))
	n.other.must("newEpoch", wire.Message{}.Bytes(1, id).Bytes(2, hadoop34Namespace.Message()).Int(3, 1))
	n.other.must("startLogSegment", wire.Message{}.Bytes(1, n.otherInfo()).Int(2, 1).Sint(3, int64(hadoop34Namespace.LayoutVersion)))
}

func (n *fullNode) otherInfo() wire.Message {
	n.other.serial++
	return wire.RequestInfo("ns2", 1, n.other.serial, -1)
}

// writeOtherJournal writes three batches of about 1 MiB to ns2.
func (n *fullNode) writeOtherJournal() {
	n.t.Helper()
	if isControlRun() {
		return
	}
	for range 3 {
		var records []byte
		first := n.next
		for len(records) < 1<<20 {
			records = append(records, wire.Mkdir(n.next, "/"+strings.Repeat("x", 4000))...)
			n.next++
		}
		n.other.must("journal", wire.Message{}.Bytes(1, n.otherInfo()).Int(2, first).Int(3, n.next-first).
			Bytes(4, records).Int(5, 1))
	}
}

// checkOneDiskFull fills this node's disk, checks the node's behavior through a failover, and frees the space again.
func (n *fullNode) checkOneDiskFull() {
	n.t.Helper()
	n.t.Logf("--- %s on a full disk", n.j.Name)
	n.requireHealthy()
	open := n.newestSegment(n.j).First
	promised := n.epoch("last-promised-epoch")
	n.disk.fill()
	check(n.t, n.writeLargeEdits())
	n.requireRejectsEdits()
	n.requireReadable(open)
	n.writeOtherJournal()
	n.awaitOps(50)

	active, standby := n.roles()
	must(n.HAAdmin(n.ctx, "-failover", active.ID, standby.ID))(n.t)
	check(n.t, standby.WaitState(n.ctx, "active"))
	n.awaitOps(20)
	n.awaitHigherPromise(promised)
	if !isControlRun() {
		if h := n.health(); h.Journals["ns1"].SpaceError == "" {
			n.t.Errorf("the disk is full, and %s says %+v", n.j.Name, h)
		}
	}
	n.freeSpaceAndRejoin()
}

// largeEditsBytes exceeds the space that is preallocated for a segment.
const largeEditsBytes = 9 << 18

// writeLargeEdits creates directories with paths so long that the segment must grow beyond its preallocated space.
func (p *pair) writeLargeEdits() error {
	p.t.Helper()
	conn := must(p.active().Connect(p.ctx))(p.t)
	defer conn.Close()
	for i, size := 0, 0; size < largeEditsBytes; i++ {
		path := fmt.Sprintf("/push%d", time.Now().UnixNano())
		for len(path) < 7600 {
			path += "/" + strings.Repeat(string(rune('a'+i%26)), 250)
			size += len(path)
		}
		permission := wire.Message{}.Int(1, 0o755)
		if _, err := conn.Call("mkdirs", wire.Message{}.String(1, path).Bytes(2, permission).Bool(3, true)); err != nil {
			return err
		}
	}
	return nil
}

// await polls done until it returns true, and fails the test after a minute.
func (n *fullNode) await(what string, done func() bool) {
	n.t.Helper()
	if !poll.Until(n.ctx, time.Minute, 50*time.Millisecond, done) {
		n.t.Fatalf("%s: not %s; its health: %+v", n.j.Name, what, n.health())
	}
}

// requireRejectsEdits waits until the node has rejected a batch. It checks that /health and the health command report
// the full disk while /livez and /readyz still succeed.
func (n *fullNode) requireRejectsEdits() {
	n.t.Helper()
	n.await("refusing edits", func() bool { return strings.Contains(strings.ToLower(n.j.FullLog()), "no space left on device") })
	if isControlRun() {
		return
	}
	h := n.health()
	said := h.Journals["ns1"].SpaceError
	if h.code != http.StatusServiceUnavailable || h.Journals["ns2"].Status != "ok" ||
		!strings.Contains(said, "no space left on device") ||
		!strings.Contains(said, "free up space on the file system of "+n.j.Edits) {
		n.t.Errorf("health of %s: %+v", n.j.Name, h)
	}
	out, err := exec.Command(journalnode(n.t), "health", "--url", "http://"+n.j.HTTP).CombinedOutput()
	var failed *exec.ExitError
	if !errors.As(err, &failed) || failed.ExitCode() != 1 || !strings.Contains(string(out), "no space left on device") {
		n.t.Errorf("journalnode health: %v, %s", err, out)
	}
	for _, path := range []string{"/livez", "/readyz"} {
		if code, _ := n.get(path); code != http.StatusOK {
			n.t.Errorf("%s: %d", path, code)
		}
	}
}

// nodeHealth holds the relevant parts of a /health response.
type nodeHealth struct {
	code     int
	Journals map[string]struct{ Status, SpaceError string }
}

func (n *fullNode) health() nodeHealth {
	n.t.Helper()
	if isControlRun() {
		return nodeHealth{}
	}
	code, body := n.get("/health")
	var answer struct {
		Journals []struct{ JID, Status, SpaceError string }
	}
	check(n.t, json.Unmarshal(body, &answer))
	h := nodeHealth{code, map[string]struct{ Status, SpaceError string }{}}
	for _, j := range answer.Journals {
		h.Journals[j.JID] = struct{ Status, SpaceError string }{j.Status, j.SpaceError}
	}
	return h
}

func (n *fullNode) requireHealthy() {
	n.t.Helper()
	if h := n.health(); !isControlRun() && (h.code != http.StatusOK || h.Journals["ns1"].SpaceError != "") {
		n.t.Errorf("health of %s: %+v", n.j.Name, h)
	}
}

func (n *fullNode) get(path string) (code int, body []byte) {
	n.t.Helper()
	req := must(http.NewRequestWithContext(n.ctx, http.MethodGet, "http://"+n.j.HTTP+path, nil))(n.t)
	resp, err := http.DefaultClient.Do(req)
	check(n.t, err)
	defer resp.Body.Close()
	return resp.StatusCode, must(io.ReadAll(resp.Body))(n.t)
}

// requireReadable downloads the open segment and checks that it contains every transaction that the node has
// acknowledged.
func (n *fullNode) requireReadable(first int64) {
	n.t.Helper()
	written := must(n.j.Metrics(hadoop.JournalID))(n.t).LastWrittenTxID
	version := map[string]string{}
	for line := range strings.Lines(string(must(os.ReadFile(filepath.Join(n.j.Current("ns1"), "VERSION")))(n.t))) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		version[key] = value
	}
	info := strings.Join([]string{version["layoutVersion"], version["namespaceID"], version["cTime"], version["clusterID"]}, ":")
	code, body := n.get(fmt.Sprintf("/getJournal?jid=ns1&segmentTxId=%d&inProgressOk=true&storageInfo=%s",
		first, url.QueryEscape(info)))
	if code != http.StatusOK {
		n.t.Fatalf("getJournal of segment %d: %d", first, code)
	}
	dir := n.t.TempDir()
	check(n.t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("edits_inprogress_%019d", first)), body, 0o600))
	segments := must(oracle.ReadJournal(dir))(n.t)
	last := first + int64(len(segments[0].Frames)) - 1
	n.t.Logf("%s: segment %d can be read up to %d, written %d", n.j.Name, first, last, written)
	if last < written || written <= first {
		n.t.Errorf("%s: segment %d can be read up to txid %d, %d was acknowledged", n.j.Name, first, last, written)
	}
}

func (n *fullNode) epoch(name string) int64 {
	n.t.Helper()
	text := must(os.ReadFile(filepath.Join(n.j.Current("ns1"), name)))(n.t)
	return must(strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64))(n.t)
}

// awaitHigherPromise waits until the node has stored a promised epoch above before. The node may lag, because the
// writer continues after two of three promises. In a control run, it only logs the epoch.
func (n *fullNode) awaitHigherPromise(before int64) {
	n.t.Helper()
	if !isControlRun() {
		n.await(fmt.Sprintf("promising more than epoch %d", before), func() bool { return n.epoch("last-promised-epoch") > before })
	}
	n.t.Logf("%s: promised %d, before %d", n.j.Name, n.epoch("last-promised-epoch"), before)
}

// freeSpaceAndRejoin frees the disk space and checks that the node rejoins the quorum at the next roll, without a
// restart.
func (n *fullNode) freeSpaceAndRejoin() {
	n.t.Helper()
	process := n.j.PID()
	n.disk.makeRoom()
	n.requireRejoinsAtRoll()
	if n.j.PID() != process || !n.j.Running() {
		n.t.Errorf("%s was restarted", n.j.Name)
	}
}

// requireRejoinsAtRoll rolls the edit log and checks that the node stores every edit from the new segment on.
func (n *fullNode) requireRejoinsAtRoll() {
	n.t.Helper()
	behind := must(n.active().LastTxID())(n.t)
	n.roll()
	n.awaitSegmentAfter(n.Journals[2], behind)    // The roll waits for only two nodes, so this one may lag.
	began := n.newestSegment(n.Journals[2]).First // The third node's disk was never full.
	n.awaitSegmentAfter(n.j, behind)
	n.requireHealthy()
	n.awaitOps(50)
	until := must(n.active().LastTxID())(n.t)
	n.roll()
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
	n.t.Logf("%s: holds all from %d to %d again", n.j.Name, first, until)
	if first != began {
		n.t.Errorf("%s takes part from %d on, not from %d, which the roll began", n.j.Name, first, began)
	}
}

// checkTwoDisksFull fills both disks and kills the active NameNode. The other NameNode must take over, because the
// nodes have reserved space for the promise, the recovery, and the first segment. When that segment fills up too, the
// quorum is lost until space is freed.
func (p *pair) checkTwoDisksFull(nodes []*fullNode) {
	p.t.Helper()
	p.t.Log("--- two of three on full disks")
	p.stopLoad() // Under load, the recovery would have to copy a long segment, which would not fit.
	dead, next := p.roles()
	last := must(dead.LastTxID())(p.t)
	for _, j := range p.Journals {
		n := &fullNode{pair: p, j: j}
		n.await(fmt.Sprintf("at txid %d", last), func() bool { return must(j.Metrics("ns1"))(p.t).LastWrittenTxID == last })
	}
	before := make([]int64, len(nodes))
	for i, n := range nodes {
		before[i] = n.epoch("last-promised-epoch")
		n.disk.fill()
	}
	dead.Kill()
	_, err := p.HAAdmin(p.ctx, "-transitionToActive", "--forceactive", next.ID)
	for i, n := range nodes {
		n.awaitHigherPromise(before[i])
	}
	if isControlRun() {
		p.t.Logf("control: the failover to two full JournalNodes: %v", err)
		return
	}
	check(p.t, err)
	check(p.t, next.WaitState(p.ctx, "active"))
	check(p.t, next.Mkdirs(p.ctx, "/on-full-disks")) // The reserved space holds a few edits.
	acknowledged := must(next.LastTxID())(p.t)
	check(p.t, dead.Start(p.ctx))

	p.t.Log("--- until no edits fit")
	if err := p.writeLargeEdits(); err == nil {
		p.t.Error("edits were acknowledged without a quorum")
	}
	p.awaitAbort(next)
	for _, n := range nodes {
		n.disk.makeRoom()
	}
	must(p.HAAdmin(p.ctx, "-transitionToActive", "--forceactive", dead.ID))(p.t)
	check(p.t, dead.WaitState(p.ctx, "active"))
	if last := must(dead.LastTxID())(p.t); last <= acknowledged {
		p.t.Errorf("it goes on behind %d, acknowledged was %d", last, acknowledged)
	}
	p.startLoad(gentlePause, p.Addresses()...)
	for _, n := range nodes {
		n.requireRejoinsAtRoll()
		n.writeOtherJournal()
	}
	p.stopLoad()
	check(p.t, next.Start(p.ctx))
	p.roll() // The standby needs a roll to leave safe mode.
	check(p.t, next.WaitState(p.ctx, "standby"))
	p.checkNothingLost()
}
