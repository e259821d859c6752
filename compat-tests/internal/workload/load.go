package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/compat-tests/internal/oracle"
	"gojn/internal/security/kerberos"
)

// folders is how many directories a client spreads its objects over.
const folders = 4

// A Load is a set of clients that run concurrently until they are stopped.
type Load struct {
	done    atomic.Int64 // acknowledged operations
	awaited atomic.Int64 // when Hurry was last called, in Unix milliseconds
	stop    chan struct{}
	once    sync.Once
	all     sync.WaitGroup
	cancel  context.CancelFunc

	mu   sync.Mutex
	errs []error
}

// Options configures a Load.
type Options struct {
	Root      string          // HDFS directory to work in; must not exist
	Clients   int             // number of concurrent clients
	Pause     time.Duration   // delay between a client's operations
	RestPause time.Duration   // if longer, replaces Pause from one second after each Hurry
	Addresses []string        // RPC addresses of the NameNodes
	Login     *kerberos.Login // nil without Kerberos
}

// Start starts the clients. Each has its own directory, so it can track the expected contents without coordination.
func Start(ctx context.Context, history *oracle.History, o Options) (*Load, error) {
	setup, err := ConnectAs(o.Login, o.Addresses...)
	if err != nil {
		return nil, err
	}
	defer setup.Close()
	for i := range o.Clients {
		for k := range folders {
			if err := setup.MkdirAll(fmt.Sprintf("%s/c%d/f%d", o.Root, i, k), 0o755); err != nil {
				return nil, fmt.Errorf("start the load: %w", err)
			}
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	l := &Load{stop: make(chan struct{}), cancel: cancel}
	for i := range o.Clients {
		dir := fmt.Sprintf("%s/c%d", o.Root, i)
		w := &worker{
			load: l, history: history, session: session{login: o.Login, addresses: o.Addresses, home: dir}, pause: o.Pause,
			restPause: o.RestPause, dir: dir, random: rand.New(rand.NewPCG(uint64(i), 7)),
		}
		l.all.Go(func() {
			defer w.session.close()
			if err := w.run(ctx); err != nil {
				l.mu.Lock()
				l.errs = append(l.errs, err)
				l.mu.Unlock()
			}
		})
	}
	return l, nil
}

// Done returns the number of operations acknowledged so far.
func (l *Load) Done() int64 { return l.done.Load() }

// Hurry has the clients work at their full rate for another second, after which they rest.
func (l *Load) Hurry() { l.awaited.Store(time.Now().UnixMilli()) }

// Stop waits for every client to finish its current operation and exit. It returns the errors of clients that had to
// give up. Failed operations are not errors.
func (l *Load) Stop() error {
	l.once.Do(func() { close(l.stop) })
	l.all.Wait()
	l.cancel()
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.errs...)
}

// worker is one client.
type worker struct {
	load             *Load
	history          *oracle.History
	session          session
	pause, restPause time.Duration
	dir              string
	random           *rand.Rand
	next             int
	began            int              // History.Begin mark of the current operation
	known            []*oracle.Object // existing objects whose state is certain
}

// run works until the load is stopped.
func (w *worker) run(ctx context.Context) error {
	for {
		pause := w.pause
		if awaited := w.load.awaited.Load(); awaited > 0 && time.Since(time.UnixMilli(awaited)) > time.Second {
			pause = max(pause, w.restPause)
		}
		select {
		case <-w.load.stop:
			return nil
		case <-time.After(pause):
		}
		client, err := w.session.get(ctx, w.load.stop)
		if errors.Is(err, errStopped) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := w.step(client); err != nil {
			w.history.Unknown(w.began)
			w.session.reset()
		}
	}
}

// step does one operation of a random kind.
func (w *worker) step(client *hdfs.Client) error {
	w.began = w.history.Begin()
	dice := w.random.IntN(100)
	switch {
	case dice < 35 || len(w.known) < 5:
		return w.create(client)
	case dice < 55:
		return w.mkdir(client)
	case dice < 75:
		return w.rename(client)
	case dice < 88:
		return w.chmod(client)
	default:
		return w.remove(client)
	}
}

// path returns a path that was never used.
func (w *worker) path(kind string) string {
	w.next++
	return fmt.Sprintf("%s/f%d/%s%d", w.dir, w.next%folders, kind, w.next)
}

func (w *worker) create(client *hdfs.Client) error {
	content := make([]byte, 1+w.random.IntN(2000))
	for i := range content {
		content[i] = byte(w.random.Uint32())
	}
	after := oracle.State{Path: w.path("file"), Mode: 0o644}
	torn := after
	torn.Torn = true
	o := &oracle.Object{Content: content, States: []oracle.State{{Path: after.Path, Gone: true}, torn}}
	w.history.Add(o)
	if err := createFile(client, after.Path, content, 0o644); err != nil {
		return err
	}
	w.acknowledge(o, after, oracle.Ack{OpCode: "OP_ADD", Path: after.Path}, oracle.Ack{OpCode: "OP_CLOSE", Path: after.Path})
	w.known = append(w.known, o)
	return nil
}

func (w *worker) mkdir(client *hdfs.Client) error {
	after := oracle.State{Path: w.path("dir"), Mode: 0o750}
	o := &oracle.Object{Dir: true, States: []oracle.State{{Path: after.Path, Gone: true}, after}}
	w.history.Add(o)
	if err := client.Mkdir(after.Path, os.FileMode(0o750)); err != nil {
		return err
	}
	w.acknowledge(o, after, oracle.Ack{OpCode: "OP_MKDIR", Path: after.Path})
	w.known = append(w.known, o)
	return nil
}

func (w *worker) rename(client *hdfs.Client) error {
	o, before := w.take(w.random.IntN(len(w.known)))
	after := before
	after.Path = w.path("moved")
	o.States = append(o.States, after)
	if err := client.Rename(before.Path, after.Path); err != nil {
		return err
	}
	w.acknowledge(o, after, oracle.Ack{OpCode: "OP_RENAME", Path: before.Path, Target: after.Path})
	w.known = append(w.known, o)
	return nil
}

func (w *worker) chmod(client *hdfs.Client) error {
	o, before := w.take(w.random.IntN(len(w.known)))
	after := before
	for after.Mode == before.Mode { // 3.x does not log a chmod that changes nothing
		after.Mode = os.FileMode(w.random.IntN(0o1000)) | 0o400
	}
	o.States = append(o.States, after)
	if err := client.Chmod(before.Path, after.Mode); err != nil {
		return err
	}
	w.acknowledge(o, after, oracle.Ack{
		OpCode: "OP_SET_PERMISSIONS", Path: before.Path, Target: strconv.Itoa(int(after.Mode)),
	})
	w.known = append(w.known, o)
	return nil
}

// remove deletes a directory, never a file. A NameNode with asynchronous edit logging has a file's blocks deleted before
// the edit is written. If it then loses its quorum, the file remains without its blocks, whatever the JournalNodes do.
func (w *worker) remove(client *hdfs.Client) error {
	i := slices.IndexFunc(w.known, func(o *oracle.Object) bool { return o.Dir })
	if i < 0 {
		return w.mkdir(client)
	}
	o, before := w.take(i)
	after := oracle.State{Path: before.Path, Gone: true}
	o.States = append(o.States, after)
	if err := client.Remove(before.Path); err != nil {
		return err
	}
	w.acknowledge(o, after, oracle.Ack{OpCode: "OP_DELETE", Path: before.Path})
	return nil
}

// take removes the i'th object from w.known. The caller puts it back if the operation is acknowledged and the object
// still exists.
func (w *worker) take(i int) (*oracle.Object, oracle.State) {
	o := w.known[i]
	w.known[i] = w.known[len(w.known)-1]
	w.known = w.known[:len(w.known)-1]
	return o, o.States[0]
}

// acknowledge records an acknowledged operation.
func (w *worker) acknowledge(o *oracle.Object, state oracle.State, acks ...oracle.Ack) {
	o.States = []oracle.State{state}
	w.history.AcknowledgeSince(w.began, acks...)
	w.load.done.Add(1)
}
