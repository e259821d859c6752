package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
	pb "gojn/qjournalpb"
)

// TestSandbox: under the unit file's system call filter, a node serves every RPC and takes part in a recovery after a
// restart, even on simulated older kernels.
func TestSandbox(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		if os.Getenv("COMPAT") == "required" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	filter := readUnitFilter(t, unitFile, true)
	for _, kernel := range []struct{ name, lacks string }{
		{"as it is", ""},
		{"3.10", "linux=3.10"},
		{"before 5.8", "faccessat2=ENOSYS"},
		{"faccessat2 unknown to systemd", "faccessat2=EPERM"}, // before systemd 247
	} {
		t.Run(kernel.name, func(t *testing.T) { stopAllAndRecover(t, filter.compile(t, strings.Fields(kernel.lacks)...)) })
	}

	t.Run("a site's own unit that kills", func(t *testing.T) {
		kills := compileKillFilter(t, "@resources", "@privileged", "@mount", "@debug", "@cpu-emulation", "@obsolete", "@keyring", "@memlock", "@setuid",
			"sched_getattr")
		stopAllAndRecover(t, kills)
		if p := launchFiltered(t, kills, "version"); p.awaitExit() != 0 {
			t.Errorf("version: %s\n%s", p.cmd.ProcessState, p.log.Text())
		}
		if p := launchFiltered(t, compileKillFilter(t, "@basic-io"), "version"); p.awaitExit() != -1 {
			t.Errorf("a filter that kills for a write: %s", p.cmd.ProcessState)
		}
	})

	t.Run("systemd 219", func(t *testing.T) {
		named := readUnitFilter(t, unitFile, false)
		stopAllAndRecover(t, named.compile(t, "linux=3.10"))
		self, err := os.Executable()
		nodetest.Must(t, err)
		for _, args := range [][]string{{"id", "-Gn", "root"}, {"getent", "passwd", "root"}} { // the node's user and group lookups
			args[0], err = exec.LookPath(args[0])
			nodetest.Must(t, err)
			cmd := &exec.Cmd{Path: self, Args: append([]string{seccompWrapperName, named.compile(t)}, args...)}
			if out, err := cmd.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "root") {
				t.Errorf("%s: %v: %s", args, err, out)
			}
		}
	})

	t.Run("the names for 219 allow no more to a later systemd", func(t *testing.T) {
		unit := filepath.Join(t.TempDir(), "unit")
		nodetest.WriteFile(t, unit, "SystemCallFilter=@system-service\n")
		want := readUnitFilter(t, unit, true).allowed
		for _, name := range filter.allowed {
			if !slices.Contains(want, name) {
				t.Errorf("%s is allowed", name)
			}
		}
	})

	t.Run("a second node on 3.10", func(t *testing.T) {
		keys, old := nodetest.Defines(nodetest.Loopback(t.TempDir())), filter.compile(t, "linux=3.10")
		nodetest.Must(t, nodetest.Dial(t, launchFiltered(t, old, keys...).awaitReady().rpc, "ns1").Format())
		for _, second := range []*process{launchFiltered(t, old, keys...), launch(t, nil, keys...)} {
			if err := nodetest.Dial(t, second.awaitReady().rpc, "ns1").Format(); err == nil || !strings.Contains(err.Error(), "already locked") {
				t.Errorf("it gets the directory: %v", err)
			}
		}
	})

	t.Run("a directory that an ACL makes writable, before 5.8", func(t *testing.T) { testDirWritableOnlyByACL(t, filter.compile(t, "faccessat2=ENOSYS")) })

	t.Run("control", func(t *testing.T) {
		p := launchFiltered(t, filter.compile(t, "fdatasync=EIO"), nodetest.Defines(nodetest.Loopback(t.TempDir()))...).awaitReady()
		c := nodetest.Dial(t, p.rpc, "ns1")
		nodetest.Must(t, c.Format())
		c.NewEpoch()
		c.Must(c.StartSegment(1))
		if err := c.Journal(1, 1, 1, 10); err == nil || !strings.Contains(err.Error(), "fdatasync") {
			t.Errorf("a filter that refuses fdatasync: %v", err)
		}
	})
}

func testDirWritableOnlyByACL(t *testing.T, filter string) {
	if os.Geteuid() != 0 {
		t.Skip("only root can start a node as another user")
	}
	const nobody = 65534
	dir := worldReadableTempDir(t)
	acl := binary.LittleEndian.AppendUint32(nil, 2) // the version; then the owner, one user, the group, the mask and the others
	for _, e := range [][3]uint32{{1, 7, ^uint32(0)}, {2, 7, nobody}, {4, 5, ^uint32(0)}, {0x10, 7, ^uint32(0)}, {0x20, 5, ^uint32(0)}} {
		acl = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(acl, e[0]|e[1]<<16), e[2])
	}
	if err := unix.Setxattr(dir, "system.posix_acl_access", acl, 0); err != nil {
		t.Skipf("this file system has no ACLs: %v", err)
	}
	self, err := os.Executable()
	nodetest.Must(t, err)
	args := []string{seccompWrapperName}
	for _, file := range []string{filter, executable, self} { // copied because only root can read the originals
		b, err := os.ReadFile(file)
		nodetest.Must(t, err)
		args = append(args, filepath.Join(dir, filepath.Base(file)))
		nodetest.Must(t, os.WriteFile(args[len(args)-1], b, 0o755))
	}
	p := launchCmd(t, nil, &exec.Cmd{Path: args[3], Args: append(args[:3], nodetest.Defines(nodetest.With(nodetest.Loopback(dir), "dfs.journalnode.edits.dir", dir))...),
		SysProcAttr: &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}})
	nodetest.Must(t, nodetest.Dial(t, p.awaitReady().rpc, "ns1").Format())
}

// stopAllAndRecover writes to three nodes that run under filter, restarts them, and recovers the open segment as a
// NameNode would. It then calls all remaining RPC methods.
func stopAllAndRecover(t *testing.T, filter string) {
	const open = 4 // first txid of the in-progress segment
	var keys [3]map[string]string
	var nodes [3]*process
	var clients [3]*nodetest.Client
	start := func() {
		for i := range nodes {
			nodes[i] = launchFiltered(t, filter, nodetest.Defines(keys[i])...).awaitReady()
			clients[i] = nodetest.Dial(t, nodes[i].rpc, "ns1")
		}
	}
	for i := range keys {
		keys[i] = nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.ha.tail-edits.in-progress", "true")
	}
	start()
	for i, c := range clients {
		c.Write(3, 100)
		nodetest.Must(t, c.Finalize(1, 3))
		nodetest.Must(t, c.StartSegment(open))
		nodetest.Must(t, c.Journal(open, open, 5, 10000))
		if i > 0 { // the first node lacks the last transactions
			nodetest.Must(t, c.Journal(open, open+5, 2, 10000))
		}
	}
	for _, p := range nodes {
		nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
		if code := p.awaitExit(); code != 143 {
			t.Fatalf("stopped with code %d:\n%s", code, p.log.Text())
		}
	}

	start()
	ends := [3]uint64{open + 4, open + 6, open + 6}
	for i, c := range clients {
		if got := c.NewEpoch(); got.LastSegmentTxId == nil || got.GetLastSegmentTxId() != open {
			t.Errorf("node %d answers newEpoch with %v, want the segment from txid %d\n%s", i, got, open, nodes[i].log.Text())
		}
		got, err := c.Prepare(open)
		want := &pb.PrepareRecoveryResponseProto{SegmentState: nodetest.SegmentState(open, ends[i], true), LastWriterEpoch: proto.Uint64(1),
			LastCommittedTxId: got.LastCommittedTxId}
		if err != nil || !proto.Equal(got, want) {
			t.Errorf("node %d answers prepareRecovery with %v, %v, want %v", i, got, err, want)
		}
	}
	if t.Failed() {
		return
	}
	from := nodes[1].web + "/getJournal?jid=ns1&segmentTxId=" + fmt.Sprint(open)
	for i, c := range clients {
		nodetest.Must(t, c.Accept(nodetest.SegmentState(open, ends[1], true), from))
		nodetest.Must(t, c.Finalize(open, ends[1]))
		makeOtherCalls(t, c, nodes[i].rpc, ends[1]+1)
		wantAllServed(t, nodes[i])
	}
}

// makeOtherCalls calls the RPC methods that a recovery does not use on the node at addr. The next argument is the next
// txid to write.
func makeOtherCalls(t *testing.T, c *nodetest.Client, addr string, next uint64) {
	t.Helper()
	jid, since, newer := c.ID(), uint64(0), nodetest.StorageInfo()
	newer.CTime = proto.Uint64(5)
	call := func(c *nodetest.Client, method string, req, resp proto.Message) {
		t.Helper()
		if err := c.Call(method, req, resp); err != nil {
			t.Fatalf("%s: %v", method, err)
		}
	}
	_, err := c.IsFormatted()
	nodetest.Must(t, err)
	nodetest.Must(t, c.StartSegment(next))
	nodetest.Must(t, c.Journal(next, next, 1, 100))
	nodetest.Must(t, c.Journal(next, next+1, 1, 100))
	call(c, "heartbeat", &pb.HeartbeatRequestProto{ReqInfo: c.NextRequestInfo()}, &pb.HeartbeatResponseProto{})
	call(c, "getJournaledEdits", &pb.GetJournaledEditsRequestProto{Jid: jid, SinceTxId: new(next + 1), MaxTxns: proto.Uint32(9)},
		&pb.GetJournaledEditsResponseProto{})
	nodetest.Must(t, c.Finalize(next, next+1))
	nodetest.Must(t, c.Purge(2))
	manifest := &pb.GetEditLogManifestRequestProto{Jid: jid, SinceTxId: &since}
	call(c, "getEditLogManifest", manifest, &pb.GetEditLogManifestResponseProto{})

	rpc, err := hadooprpc.Dial(t.Context(), addr, hadooprpc.ClientConfig{Protocol: jnserver.InterQJournalProtocol, User: "hdfs"})
	nodetest.Must(t, err)
	defer func() { _ = rpc.Close() }()
	peer := nodetest.NewClient(t, rpc, "ns1")
	call(peer, "getEditLogManifestFromJournal", manifest, &pb.GetEditLogManifestResponseProto{})
	call(peer, "getStorageInfo", &pb.GetStorageInfoRequestProto{Jid: jid}, &pb.StorageInfoProto{})

	nodetest.Must(t, c.UpgradeAndRollBack())
	call(c, "doPreUpgrade", &pb.DoPreUpgradeRequestProto{Jid: jid}, &pb.DoPreUpgradeResponseProto{})
	call(c, "doUpgrade", &pb.DoUpgradeRequestProto{Jid: jid, SInfo: newer}, &pb.DoUpgradeResponseProto{})
	call(c, "getJournalCTime", &pb.GetJournalCTimeRequestProto{Jid: jid}, &pb.GetJournalCTimeResponseProto{})
	call(c, "canRollBack", &pb.CanRollBackRequestProto{Jid: jid, Storage: newer, PrevStorage: nodetest.StorageInfo(),
		TargetLayoutVersion: proto.Int32(nodetest.LayoutVersion)}, &pb.CanRollBackResponseProto{})
	call(c, "doFinalize", &pb.DoFinalizeRequestProto{Jid: jid}, &pb.DoFinalizeResponseProto{})
	nodetest.Must(t, c.Discard(next))
	nodetest.Must(t, c.ForceFormat())
}

// wantAllServed checks that the node is healthy, and that its metrics show a call of every RPC method and no exception.
func wantAllServed(t *testing.T, p *process) {
	t.Helper()
	port := p.rpc[strings.LastIndexByte(p.rpc, ':')+1:]
	var wrong []string
	methods := 0
	for name, n := range nodetest.Bean(t, p.web, "Hadoop:service=JournalNode,name=RpcDetailedActivityForPort"+port) {
		method, counts := strings.CutSuffix(name, "NumOps")
		if !counts || strings.HasPrefix(name, "Overall") || strings.HasPrefix(name, "Deferred") {
			continue
		}
		methods++
		if failure := strings.HasSuffix(method, "Exception"); failure == (n != 0.0) {
			wrong = append(wrong, fmt.Sprintf("%s %v", method, n))
		}
	}
	slices.Sort(wrong)
	if methods < 20 || len(wrong) > 0 {
		t.Errorf("of %d methods these were not called or have failed: %q", methods, wrong)
	}
	if a, body := nodetest.Get(t, p.web+"/health"); a.StatusCode != 200 {
		t.Errorf("/health: %s\n%s", a.Status, body)
	}
}

// worldReadableTempDir is like t.TempDir, but makes the directory accessible to all users.
func worldReadableTempDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	nodetest.Must(t, errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755)))
	return dir
}
