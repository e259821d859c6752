package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
)

// scriptNodes holds a script's JournalNodes and a simulated NameNode that writes to their journal ns1. In the script
// commands below, NODES has one digit per node, so 13 means nodes 1 and 3.
//
//	nodes new N [KEY VALUE]...   configure N nodes: conf1/, jn1/, $JN1, $URL1 ...; HADOOP_CONF_DIR is conf1
//	nodes user NODES UID         give the edits directories to a user, who then runs the nodes; skip the script without root
//	nodes start|stop|pause|resume NODES
//	nodes format NODES           format the journal and call newEpoch
//	nodes roll NODES             finalize the segment on nodes that have all of it, and start the next with one transaction
//	nodes write NODES N          append N transactions of 27 bytes
//	nodes stream NODES           keep appending for a minute, or until the nodes stop
//	nodes finalize NODES
//	nodes activate NODES         run a failover, and print the last txid or the reason for failing
//	nodes purge NODES TXID
//	nodes discard NODES TXID     discard the segments from TXID on, as the rollback of a rolling upgrade does
//	nodes read NODES TXID        list the segments from TXID on, as a standby does
//	nodes refuse NODES TXID      start a segment at TXID, and expect the nodes to reject it
//	nodes poll NODES             call isFormatted in the background until the journal is formatted
//	nodes logged NODES TEXT      wait for a log line that contains TEXT
type scriptNodes struct {
	t *testing.T

	mu          sync.Mutex // needed because rollEdits calls run concurrently with the script
	nodes       []*scriptNode
	first, last uint64 // txid range of the segment being written

	scraped map[string]string // metrics recorded by the scrape command of TestAlerts
}

type scriptNode struct {
	*process
	conf     string
	user     *syscall.Credential // nil for the current user
	writer   *nodetest.Client
	lastTxID uint64 // last txid of the node's open segment, or 0 if no segment is open
}

func nodesCommand(ts *testscript.TestScript, _ bool, args []string) {
	s := ts.Value("nodes").(*scriptNodes)
	s.mu.Lock()
	defer s.mu.Unlock()
	if args[0] == "new" {
		s.configure(ts, mustAtoi(ts, args[1]), args[2:])
		return
	}
	if args[0] == "activate" {
		s.activate(ts, args[1])
		return
	}
	first, last := s.first, s.last
	for _, digit := range args[1] {
		switch n := s.nodes[digit-'1']; args[0] {
		case "user":
			n.user = s.prepareUser(ts, "jn"+string(digit), args[2])
		case "start":
			cmd := exec.Command(executable, "--config", n.conf)
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: n.user}
			n.process, n.lastTxID = launchCmd(s.t, nil, cmd).awaitReady(), 0
			n.writer = nodetest.Dial(s.t, n.rpc, "ns1")
			n.writer.Epoch = 1
			p := n.process
			ts.Defer(func() { _ = p.cmd.Process.Kill(); <-p.done }) // before its directory is removed
		case "stop":
			ts.Check(n.cmd.Process.Signal(syscall.SIGTERM))
			n.awaitExit()
		case "pause":
			ts.Check(n.cmd.Process.Signal(syscall.SIGSTOP))
		case "resume":
			ts.Check(n.cmd.Process.Signal(syscall.SIGCONT))
		case "format":
			ts.Check(n.writer.ForceFormat())
			n.writer.NewEpoch()
		case "finalize", "roll":
			if n.lastTxID == last && last > 0 {
				ts.Check(n.writer.Finalize(first, last))
			}
			if n.lastTxID = 0; args[0] == "roll" {
				s.first, s.last, n.lastTxID = last+1, last+1, last+1
				ts.Check(n.writer.StartSegment(s.first))
				ts.Check(n.writer.JournalCommitted(s.first, s.first, 1, 10))
			}
		case "write":
			count := mustAtoi(ts, args[2])
			s.last = last + uint64(count)
			n.lastTxID = s.last
			ts.Check(n.writer.JournalCommitted(first, last+1, count, 10))
		case "stream":
			go func() {
				for txid := last + 1; txid < last+600 && n.writer.Journal(first, txid, 1, 10) == nil; txid++ {
					time.Sleep(100 * time.Millisecond)
				}
			}()
		case "purge":
			ts.Check(n.writer.Purge(uint64(mustAtoi(ts, args[2]))))
		case "discard":
			ts.Check(n.writer.Discard(uint64(mustAtoi(ts, args[2]))))
			s.last = uint64(mustAtoi(ts, args[2])) - 1
		case "read":
			request := &pb.GetEditLogManifestRequestProto{Jid: n.writer.ID(), SinceTxId: new(uint64(mustAtoi(ts, args[2])))}
			ts.Check(nodetest.Dial(s.t, n.rpc, "ns1").Call("getEditLogManifest", request, new(pb.GetEditLogManifestResponseProto)))
		case "refuse":
			if n.writer.StartSegment(uint64(mustAtoi(ts, args[2]))) == nil {
				ts.Fatalf("the node has accepted the segment")
			}
		case "poll":
			reader := nodetest.Dial(s.t, n.rpc, "ns1")
			go func() {
				for formatted, err := false, error(nil); !formatted && err == nil; {
					formatted, err = reader.IsFormatted()
				}
			}()
		case "logged":
			if n.log.Await(s.t, n.done, 1, args[2]) == nil {
				ts.Fatalf("the node has ended:\n%s", n.log.Text())
			}
		default:
			ts.Fatalf("nodes %s?", args[0])
		}
	}
}

// prepareUser gives a directory to a user, and lets that user reach it.
func (s *scriptNodes) prepareUser(ts *testscript.TestScript, dir, uid string) *syscall.Credential {
	if os.Geteuid() != 0 {
		s.t.Skip("only root can act as another user")
	}
	for _, child := range []string{executable, ts.Getenv("WORK"), s.t.TempDir()} {
		ts.Check(os.Chmod(filepath.Dir(child), 0o755))
	}
	ts.Check(os.MkdirAll(ts.MkAbs(dir), 0o755))
	ts.Check(ts.Exec("chown", "-R", uid+":"+uid, dir))
	id := uint32(mustAtoi(ts, uid))
	return &syscall.Credential{Uid: id, Gid: id}
}

func (s *scriptNodes) configure(ts *testscript.TestScript, count int, more []string) {
	addresses := make([]string, count)
	for i := range addresses {
		addresses[i] = nodetest.FreePort(s.t)
	}
	for i, address := range addresses {
		conf, web := ts.MkAbs(fmt.Sprint("conf", i+1)), nodetest.FreePort(s.t)
		ts.Check(os.Mkdir(conf, 0o755))
		nodetest.WriteFile(s.t, conf+"/hdfs-site.xml", nodetest.SiteXML(nodetest.With(map[string]string{
			"dfs.journalnode.rpc-address":   address,
			"dfs.journalnode.http-address":  web,
			"dfs.journalnode.edits.dir":     ts.MkAbs(fmt.Sprint("jn", i+1)),
			"dfs.namenode.shared.edits.dir": "qjournal://" + strings.Join(addresses, ";") + "/ns1",
		}, more...)))
		ts.Setenv(fmt.Sprint("JN", i+1), address)
		ts.Setenv(fmt.Sprint("URL", i+1), "http://"+web)
		s.nodes = append(s.nodes, &scriptNode{conf: conf})
	}
	ts.Setenv("HADOOP_CONF_DIR", s.nodes[0].conf)
}
