package crashtests

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gojn/hadooprpc"
	"gojn/internal/testing/errtest"
	pb "gojn/qjournalpb"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// hangTimeout is the timeout after which a blocked call fails the test. It guards against deadlocks and is not a
// latency requirement.
const hangTimeout = 30 * time.Second

// fieldWriting is the number of the field set by pb.SetWriting, as it appears in the text form of a response.
const fieldWriting = "7470002"

// TestEachHang: a hung disk blocks only the calls that need that disk. The hang starts at each operation of each call
// in turn. Queries from peers about the journal, all calls for other journals, and the health and metrics endpoints are
// still served. When the disk recovers, the blocked calls complete and no goroutine leaks.
func TestEachHang(t *testing.T) {
	watch := &stopwatch{}
	hangs := 0
	kinds := make(map[string]int)
	for _, c := range hangCases() {
		t.Run(c.name, func(t *testing.T) {
			before := goleak.IgnoreCurrent()
			first, step := sample(c.name, 3)
			for n := max(first, *crashAt); ; n += step {
				var hung memfs.Op
				if !t.Run(fmt.Sprint(n), func(t *testing.T) { hangAt(t, c, n, watch, &hung) }) {
					t.Fatalf("at operation %d of the call, %s\nreplay: %s", n, describe(hung),
						replayCommand(t, fmt.Sprintf("-crash.at=%d", n)))
				}
				if hung.Kind == "" {
					break
				}
				hangs++
				kinds[hung.Kind]++
				if *crashAt != 0 {
					break
				}
			}
			if err := goleak.Find(before); err != nil {
				t.Error(err)
			}
		})
	}
	t.Logf("%d hangs, %v; the answers meanwhile, which share the processors with the calls that wait:\n%s",
		hangs, kinds, watch)
}

// hangAt makes the disk of ns1 hang from the nth operation of the call on, and checks the node's behavior. It stores
// that operation in hung, which it leaves unchanged if the call has fewer operations.
func hangAt(t *testing.T, c hangCase, n int, watch *stopwatch, hung *memfs.Op) {
	disk := newHangingDisk(journalRoot)
	mem := memfs.New()
	node, mine, others := setUpHangTest(t, mem, disk)
	for _, f := range c.prepare {
		must(t, f(mine))
	}
	if c.closed {
		must(t, node.node.Close())
		node = newWiredNode(t, memfs.Inject(mem, disk.hook))
		mine, others = node.dial(t, "ns1"), node.dial(t, "ns2")
		mine.epoch, others.epoch = 1, 1
	}
	another := node.dialAs(t, "ns1", []byte(pb.ProcessIDPrefix + "0123456789abcdef")[:pb.ProcessIDLen])
	before := ""
	if !c.closed {
		before = queryFromMemory(t, another)
	}

	disk.arm(n)
	answer := make(chan error, 1)
	go func() { answer <- c.call(node, mine) }()
	select {
	case err := <-answer:
		disk.arm(0)
		must(t, err)
		return
	case <-disk.arrived:
		*hung = disk.first()
	}
	guard := time.AfterFunc(hangTimeout, func() {
		t.Error("what must not wait for the disk waits for it")
		close(disk.free)
	})
	node.watch, another.watch, others.watch = watch, watch, watch

	// Another NameNode tries to fence the writer. Its call must block.
	fencing := &nameNode{client: node.dial(t, "ns1").client, jid: "ns1"}
	fenced := make(chan error, 1)
	go func() { fenced <- fencing.newEpoch(7) }()

	// More calls, both mutating and read-only, queue up behind the hung disk.
	const queue = 16
	queued := make(chan error, queue)
	for range queue / 8 {
		client := node.dial(t, "ns1").client
		for i := range 8 {
			nn := &nameNode{client: client, jid: "ns1", epoch: 1, serial: 1000}
			go func() {
				if i%2 == 0 {
					queued <- nn.heartbeat()
				} else {
					queued <- nn.cTime()
				}
			}()
		}
	}
	if !c.closed { // If the journal is not open yet, the calls wait for it to open and never reach the disk.
		waitFor(t, "calls that wait for the disk", func() bool { return disk.waiting() > 4 })
	}

	if !c.closed {
		// The call may have closed the writer's segment before it hung, which peers see immediately.
		ended := strings.Replace(before, fieldWriting+":1", fieldWriting+":0", 1)
		if now := queryFromMemory(t, another); now != before && now != ended && !c.visibleEarly {
			t.Errorf("before the hang the journal answered\n%s\nnow\n%s", before, now)
		}
		must(t, another.checkEditsOrCacheMiss())
	}
	for _, page := range []string{"/health", "/readyz", "/livez", "/jmx"} {
		must(t, node.get(page))
	}
	must(t, callEverything(node, others))
	stillHangs := guard.Stop()
	select {
	case err := <-fenced:
		if stillHangs {
			t.Errorf("fenced while the disk hangs: %v", err)
		}
		fenced <- err
	default:
	}
	if stillHangs {
		close(disk.free)
	}

	if err := <-answer; err != nil {
		t.Errorf("the call that hung: %v", err)
	}
	must(t, <-fenced)
	must(t, checkPromisedEpoch(mem.CrashClone(nil), 7))
	for range queue {
		var refused *hadooprpc.RemoteError // The calls run in any order, so an epoch or serial number may be stale.
		if err := <-queued; err != nil && !errors.As(err, &refused) {
			t.Errorf("a call that waited is not answered: %v", err)
		}
	}
	if err := mine.heartbeat(); !refusedByEpoch(err) {
		t.Errorf("the old writer goes on: %v", err)
	}
	must(t, writeSegment(fencing))
}

// setUpHangTest returns a node with the journals ns1 and ns2 on mem, and a client for each. The clients share one
// connection. Each journal contains the finalized segment 1-3 and the in-progress segment 4-8. All file operations pass
// through the hook of disk.
func setUpHangTest(t testing.TB, mem *memfs.Mem, disk *hangingDisk) (node *wiredNode, mine, others *nameNode) {
	t.Helper()
	fsys := memfs.Inject(mem, disk.hook)
	must(t, fsys.MkdirAll(editsDir, 0o755))
	for _, dir := range []string{"/", "/data", editsDir} {
		must(t, fsys.SyncDir(dir))
	}
	node = newWiredNode(t, fsys)
	mine = node.dial(t, "ns1")
	others = &nameNode{client: mine.client, jid: "ns2"}
	for _, nn := range []*nameNode{mine, others} {
		for _, err := range []error{
			nn.format(), nn.newEpoch(1), nn.start(1), nn.write(nn.info(), 1, 1, 3, 4), nn.finalize(1, 3),
			nn.start(4), nn.write(nn.info(), 4, 4, 8, 4), nn.checkEdits(),
		} {
			must(t, err)
		}
	}
	return node, mine, others
}

// refusedByEpoch reports whether err shows that the caller was fenced by epoch 7.
func refusedByEpoch(err error) bool {
	return err != nil && strings.Contains(err.Error(), "less than the last promised epoch 7")
}

// checkPromisedEpoch opens ns1 on disk and checks that its promised epoch is want.
func checkPromisedEpoch(disk *memfs.Mem, want storage.Epoch) error {
	w := &world{fs: newProcess(disk), model: newModel()}
	if err := w.open(); err != nil {
		return err
	}
	defer w.fs.die()
	if promised := w.j.Snapshot().Promised; promised != want {
		return fmt.Errorf("after a power cut epoch %d is promised, not %d", promised, want)
	}
	return nil
}

// queryFromMemory returns, as text, the responses to three queries that the node serves from memory.
func queryFromMemory(t testing.TB, nn *nameNode) string {
	t.Helper()
	var all string
	for _, ask := range []func() (string, error){nn.isFormatted, nn.state, nn.manifest} {
		answer, err := ask()
		must(t, err)
		all += answer + "\n"
	}
	return all
}

// callEverything makes every kind of call on a journal that was set up by setUpHangTest.
func callEverything(node *wiredNode, nn *nameNode) error {
	question := func(ask func() (string, error)) error { _, err := ask(); return err }
	calls := []func() error{
		func() error { return question(nn.isFormatted) }, func() error { return question(nn.state) },
		func() error { return question(nn.manifest) }, nn.checkEditsOrCacheMiss, nn.cTime, nn.canRollBack,
		func() error { return node.getSegment(nn.jid, 1) },
		func() error { return nn.newEpoch(2) },
		func() error { return nn.prepare(4) }, func() error { return nn.accept(4, 8) },
		func() error { return nn.finalize(4, 8) },
		func() error { return nn.start(9) }, func() error { return nn.write(nn.info(), 9, 9, 12, 4) },
		func() error { return nn.commit(12) }, func() error { return nn.finalize(9, 12) },
		func() error { return nn.purge(9) },
		nn.preUpgrade, nn.upgrade, nn.rollback, nn.finalizeUpgrade,
		func() error { return nn.discard(9) },
		nn.format, func() error { return nn.newEpoch(3) },
	}
	for i, call := range calls {
		if err := call(); err != nil {
			return fmt.Errorf("call %d for %s: %w", i, nn.jid, err)
		}
	}
	return nil
}

// writeSegment writes and finalizes a segment in nn's current epoch.
func writeSegment(nn *nameNode) error {
	return errors.Join(nn.start(100), nn.write(nn.info(), 100, 100, 102, 4), nn.finalize(100, 102))
}

func waitFor(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(hangTimeout); !ok(); time.Sleep(100 * time.Microsecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no %s", what)
		}
	}
}

var must = errtest.Must
