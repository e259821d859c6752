package failover

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
	"gojn/compat-tests/internal/workload"
)

// lateRoot is the directory for operations that a fenced NameNode must reject. As in a load, the objects are three
// levels below the root.
const lateRoot = "/late"

// fencing is a cluster in which one NameNode fences the other. It records the outcome of operations sent to a specific
// NameNode.
type fencing struct {
	*hacluster.Pair

	mu      sync.Mutex
	sent    int
	late    []string // paths that a fenced NameNode did not acknowledge; they must never appear
	present []string // paths that were acknowledged
}

// newFencing creates the directories under lateRoot and wraps p.
func newFencing(p *hacluster.Pair) *fencing {
	p.T.Helper()
	client := must(workload.Connect(p.Addresses()...))(p.T)
	defer client.Close()
	check(p.T, client.MkdirAll(lateRoot+"/a/b", 0o755))
	return &fencing{Pair: p}
}

// nextPath returns an unused path that is not a prefix of any other.
func (f *fencing) nextPath() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sent++
	return fmt.Sprintf("%s/a/b/op%06d", lateRoot, f.sent)
}

// mkdir creates a directory through n, without failing over, and reports whether n acknowledged it.
func (f *fencing) mkdir(n *hadoop.NameNode) bool {
	name := f.nextPath()
	client, err := workload.Connect(n.RPC)
	if err == nil {
		err = client.Mkdir(name, 0o755)
		_ = client.Close() // The outcome of Mkdir is already known.
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil {
		f.late = append(f.late, name)
		return false
	}
	f.present = append(f.present, name)
	return true
}

// startLateClients starts clients that send operations to the fenced NameNode n as long as it listens. Every operation
// must fail. The returned function waits for the clients and returns the number of operations.
func (f *fencing) startLateClients(n *hadoop.NameNode) (wait func() int) {
	var all sync.WaitGroup
	before := f.sent
	for range hacluster.Clients {
		all.Go(func() {
			for again := true; again; again = listens(n.RPC) {
				if f.mkdir(n) {
					f.T.Errorf("%s acknowledged an operation after its epoch", n.ID)
				}
			}
		})
	}
	return func() int { all.Wait(); return f.sent - before }
}

func listens(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	return err == nil && conn.Close() == nil
}

// awaitCommonPromise waits until all three nodes have promised the same epoch, greater than old, and returns it. An
// epoch that a quorum has accepted reaches the third node slightly later.
func (f *fencing) awaitCommonPromise(old int64) int64 {
	f.T.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		var epochs []int64
		for _, j := range f.Journals {
			text := must(os.ReadFile(filepath.Join(j.Current(hadoop.JournalID), "last-promised-epoch")))(f.T)
			epochs = append(epochs, must(strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64))(f.T))
		}
		if epochs[0] > old && epochs[0] == epochs[1] && epochs[1] == epochs[2] {
			return epochs[0]
		}
		if time.Now().After(end) {
			f.T.Fatalf("the nodes have promised %v, want the same behind %d", epochs, old)
		}
	}
}

// logLengths returns the current length of each JournalNode's log.
func (f *fencing) logLengths() []int {
	var lengths []int
	for _, j := range f.Journals {
		lengths = append(lengths, len(j.FullLog()))
	}
	return lengths
}

// requireRefused checks that NameNode n exited because its epoch was stale. The reason must appear in its log, and in
// the logs of two nodes after the offsets in logged. The NameNode exits after two responses and may never reach the
// third node, so a write with the old epoch is also sent to each node. The rejected call need not be a batch: a
// NameNode that was paused during a roll exits when the roll fails.
func (f *fencing) requireRefused(n *hadoop.NameNode, old, promised int64, logged []int) {
	f.T.Helper()
	reason := fmt.Sprintf("IPC's epoch %d is less than the last promised epoch %d", old, promised)
	refused := 0
	for i, j := range f.Journals {
		if strings.Contains(j.FullLog()[logged[i]:], reason) {
			refused++
		}
	}
	f.T.Logf("%s: its write was refused by %d nodes: %s", n.ID, refused, reason)
	if refused < 2 {
		f.T.Errorf("%s ended although %d nodes refused its write", n.ID, refused)
	}
	if !strings.Contains(n.FullLog(), reason) {
		f.T.Errorf("%s does not say %q: %s", n.ID, reason, n.Tail(20))
	}
	for _, j := range f.Journals {
		f.requireRefusal(j, old, reason)
	}
}

// requireRefusal sends j a batch with a stale epoch and checks that j rejects it with the given reason.
func (f *fencing) requireRefusal(j *hadoop.JournalNode, epoch int64, reason string) {
	f.T.Helper()
	open := f.NewestSegment(j)
	name := f.nextPath()
	f.late = append(f.late, name)
	conn := must(wire.Dial(f.Ctx, j.RPC, wire.QJournalProtocol, harness.Superuser(f.T)))(f.T)
	defer conn.Close()
	info := wire.RequestInfo(hadoop.JournalID, epoch, 1<<40, -1)
	_, err := conn.Call("journal", wire.Message{}.Bytes(1, info).Int(2, open.Last+1).Int(3, 1).
		Bytes(4, wire.Mkdir(open.Last+1, name)).Int(5, open.First))
	var remote *wire.RemoteError
	if !errors.As(err, &remote) || remote.Class != "java.io.IOException" || !strings.Contains(remote.FirstLine(), reason) {
		f.T.Errorf("%s answers a write of epoch %d with %v, want an IOException: %s", j.Name, epoch, err, reason)
	}
}

// checkLate checks that the operations sent to fenced NameNodes appear in neither namespace and in no edits file. As a
// control, the same search must find the acknowledged operations.
func (f *fencing) checkLate() {
	f.T.Helper()
	f.RollAndAwaitStandby()
	for _, n := range f.NameNodes {
		f.checkLateNamespace(n)
	}
	f.CheckNothingLost()
	if len(f.late) == 0 || len(f.present) == 0 {
		f.T.Errorf("%d late operations, %d acknowledged ones: this shows nothing", len(f.late), len(f.present))
	}
	files := f.files()
	for _, name := range f.late {
		if holders := filesContaining(files, "edits_", name); len(holders) > 0 {
			f.T.Errorf("%s, sent to a fenced NameNode, lies in %v", name, holders)
		}
	}
	for _, name := range f.present {
		if holders := filesContaining(files, "edits_0", name); len(holders) < 2 {
			f.T.Errorf("control: %s, acknowledged, is seen in the finalized segments %v", name, holders)
		}
	}
	f.T.Logf("%d operations sent to fenced NameNodes are nowhere, %d sent to the others are there",
		len(f.late), len(f.present))
}

func (f *fencing) checkLateNamespace(n *hadoop.NameNode) {
	f.T.Helper()
	view := workload.View(n.RPC, []string{lateRoot})
	defer view.Close()
	all := must(view.List())(f.T)
	for _, name := range f.present {
		if _, ok := all[name]; !ok {
			f.T.Errorf("%s does not show %s, which was acknowledged", n.ID, name)
		}
		delete(all, name)
	}
	for name := range all {
		f.T.Errorf("%s shows %s, which was sent to a fenced NameNode", n.ID, name)
	}
}

// files reads all edits files of all nodes, including those that were set aside.
func (f *fencing) files() map[string][]byte {
	f.T.Helper()
	all := make(map[string][]byte)
	for _, j := range f.Journals {
		for _, file := range must(filepath.Glob(filepath.Join(j.Current(hadoop.JournalID), "edits_*")))(f.T) {
			all[path.Join(j.Name, filepath.Base(file))] = must(os.ReadFile(file))(f.T)
		}
	}
	return all
}

// filesContaining returns the files whose base name starts with prefix and that contain the HDFS path name. Edits store
// paths verbatim.
func filesContaining(files map[string][]byte, prefix, name string) []string {
	var found []string
	for file, content := range files {
		if strings.HasPrefix(path.Base(file), prefix) && bytes.Contains(content, []byte(name)) {
			found = append(found, file)
		}
	}
	return found
}
