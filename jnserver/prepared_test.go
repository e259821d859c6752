package jnserver_test

import (
	"bytes"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

const preparedDir = jt.Root + "/gojn.next"

// syncCounter is a journal that records its syncs. Its background tasks run between calls.
type syncCounter struct {
	*jnserver.Journal
	t      *testing.T
	mem    *memfs.Mem
	env    jnserver.Env
	w      *jt.Writer
	syncs  []string
	tasks  []func()
	refuse func(memfs.Op) error
}

// newSyncCounter returns a journal whose open segment contains txid 1.
func newSyncCounter(t *testing.T) *syncCounter {
	t.Helper()
	c := &syncCounter{t: t, mem: memfs.New(), w: &jt.Writer{}, refuse: func(memfs.Op) error { return nil }}
	c.env = jnservertest.NewEnv(memfs.Inject(c.mem, func(op memfs.Op) error {
		if strings.HasPrefix(op.Kind, "sync") {
			c.syncs = append(c.syncs, op.Path)
		}
		return c.refuse(op)
	}), jt.NoFetch)
	c.env.Reserve, c.env.Background = fulldisk.DefaultReserve, func(task func()) { c.tasks = append(c.tasks, task) }
	c.Journal = jnservertest.Open(t, c.env)
	jt.Must(t, c.Format(jt.FormatRequest()))
	c.want(7, c.newEpoch()) // one sync for the promise, two for the reserve, one for gojn.next/ and for each file in it
	c.start(2, 1, jt.Layout)
	return c
}

// want checks that the call that returned err succeeded with the given number of syncs, and then runs the background
// tasks.
func (c *syncCounter) want(syncs int, err error) {
	c.t.Helper()
	if jt.Must(c.t, err); len(c.syncs) != syncs {
		c.t.Errorf("the call has synced %q, want %d syncs", c.syncs, syncs)
	}
	c.runBackgroundTasks()
}

func (c *syncCounter) runBackgroundTasks() {
	for ; len(c.tasks) > 0; c.tasks = c.tasks[1:] {
		c.tasks[0]()
	}
	c.syncs = nil
}

func (c *syncCounter) newEpoch() error {
	c.runBackgroundTasks()
	c.w = &jt.Writer{Epoch: c.w.Epoch + 1}
	_, _, err := c.NewEpoch(jt.Info, c.w.Epoch, "10.0.0.1")
	return err
}

// start starts a segment, checks that it would survive a power failure, and writes the first transaction.
func (c *syncCounter) start(syncs int, first storage.TxID, layout int32) {
	c.t.Helper()
	c.want(syncs, c.StartLogSegment(c.w.Info(), first, layout))
	disk, header := c.mem.CrashClone(nil), editlog.AppendHeader(nil, layout)
	want := slices.Concat(header, bytes.Repeat([]byte{editlog.OpInvalid}, editlog.PreallocateSize-len(header)))
	if !bytes.Equal(jt.ReadFile(c.t, disk, jt.CurrentDir+storage.InProgressName(first)), want) {
		c.t.Errorf("segment %d is not a header of layout %d with padding", first, layout)
	}
	if got := string(jt.ReadFile(c.t, disk, jt.CurrentDir+storage.WriterName)); got != c.w.Epoch.String()+"\n" {
		c.t.Errorf("the writer's epoch is %q, want %d", got, c.w.Epoch)
	}
	c.want(1, c.Write(c.w.Info(), jt.Writes(first, first, first)))
}

func (c *syncCounter) restart() {
	if jt.Must(c.t, c.Close()); jt.Exists(c.t, c.mem, preparedDir) {
		c.t.Error("a stop has left the prepared files")
	}
	c.Journal = jnservertest.Open(c.t, c.env)
	c.runBackgroundTasks()
}

// TestSyncsOfEachCall: during a roll or failover, even right after a restart, no RPC with a 20-second timeout needs
// more than two syncs.
func TestSyncsOfEachCall(t *testing.T) {
	c := newSyncCounter(t)
	recovers := func(first storage.TxID) {
		t.Helper()
		answer, err := c.PrepareRecovery(c.w.Info(), first)
		c.want(0, err)
		c.want(2, c.AcceptRecovery(t.Context(), c.w.Info(), *answer.Segment, ""))
		c.want(1, c.FinalizeLogSegment(c.w.Info(), first, first))
	}
	c.want(1, c.FinalizeLogSegment(c.w.Info(), 1, 1))
	c.w.Committed = 1 // the journal's first committed txid needs a new file too
	c.start(1, 2, jt.Layout)

	c.want(1, c.newEpoch())
	recovers(2)
	c.start(2, 3, jt.Layout)

	// In a rolling upgrade the segments have an older layout than the NameNode.
	c.restart()
	c.start(2, 4, jt.Layout+1)
	c.restart()
	c.want(3, c.newEpoch())
	recovers(4)
	c.start(2, 5, jt.Layout+1)

	// The node comes from Java, and has missed an election.
	jt.Must(t, c.mem.Remove(jt.Root+"/"+fulldisk.ReserveName))
	c.restart()
	c.w = &jt.Writer{Epoch: 9}
	c.want(1, c.Heartbeat(c.w.Info()))
	c.want(0, c.Heartbeat(c.w.Info()))
	c.start(2, 6, jt.Layout+1)

	// The epoch gains a digit, so both of its files are replaced.
	c.want(3, c.newEpoch())
	recovers(6)
	c.start(2, 7, jt.Layout+1)
}

// TestPreparedFiles: a prepared file is used only if this process synced it, it is unchanged, and its epoch or layout
// version matches.
func TestPreparedFiles(t *testing.T) {
	failing := func(kind string, err error) func(*syncCounter) {
		return func(c *syncCounter) {
			jt.Must(c.t, c.mem.RemoveAll(preparedDir))
			c.refuse = func(op memfs.Op) error {
				if op.Kind == kind && strings.HasPrefix(op.Path, preparedDir) {
					return err
				}
				return nil
			}
			jt.Must(c.t, c.newEpoch())
		}
	}
	for name, tc := range map[string]struct {
		harm   func(*syncCounter)
		layout int32
		syncs  int
	}{
		"another layout":      {func(*syncCounter) {}, jt.Layout - 1, 3},
		"another epoch":       {func(c *syncCounter) { c.w.Epoch++ }, jt.Layout, 4},
		"removed":             {func(c *syncCounter) { jt.Must(c.t, c.mem.RemoveAll(preparedDir)) }, jt.Layout, 4},
		"changed":             {func(c *syncCounter) { jt.WriteFile(c.t, c.mem, preparedDir+"/segment", jt.SegmentFile(2, 5)) }, jt.Layout, 3},
		"a failed sync":       {failing("sync", &memfs.Lost{Err: jt.ErrDisk}), jt.Layout, 4},
		"another file system": {failing("rename", syscall.EXDEV), jt.Layout, 4},
		"another process": {func(c *syncCounter) {
			c.restart()
			jt.WriteFile(c.t, c.mem, preparedDir+"/epoch", []byte("10\n"))
		}, jt.Layout, 4},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSyncCounter(t)
			c.w.Epoch = 9 // The next epoch gains a digit, so the writer's epoch needs a new file.
			jt.Must(t, c.newEpoch())
			tc.harm(c)
			c.runBackgroundTasks()
			c.start(tc.syncs, 2, tc.layout)
		})
	}
}

// TestPreparedSegmentIsFreedOnAFullDisk: on a full disk, the prepared segment is deleted to make space for edits, the
// reserve, or other journals.
func TestPreparedSegmentIsFreedOnAFullDisk(t *testing.T) {
	for name, needs := range map[string]func(*syncCounter) bool{
		"edits": func(c *syncCounter) bool {
			return c.Write(c.w.Info(), journal.Batch{Segment: 1, First: 2, Count: 1, Records: jt.FrameWith(2, strings.Repeat("x", 1<<20))}) == nil
		},
		"the reserve": func(c *syncCounter) bool {
			c.w.Epoch = 9 // A longer number needs a new file.
			return c.newEpoch() == nil && c.StartLogSegment(c.w.Info(), 2, jt.Layout) == nil && !c.Snapshot().Space.Reserve.Short()
		},
		"another journal": func(c *syncCounter) bool { return c.FreeKept() },
	} {
		t.Run(name, func(t *testing.T) {
			c := newSyncCounter(t)
			if info, err := c.mem.Stat(preparedDir); err != nil || info.Mode().Perm() != 0o700 {
				t.Fatalf("the directory of the prepared files: %v, %v", info, err)
			}
			used, _ := c.mem.Used()
			c.mem.SetSpace(used, 10_000, syscall.ENOSPC)
			if !needs(c) || jt.Exists(t, c.mem, preparedDir+"/segment") {
				t.Errorf("the space was not given: %+v", c.Snapshot().Space)
			}
		})
	}
}

// TestPreparedSegmentCountsAsFreeSpace: a disk is not reported as full if the prepared segment holds the space or inode
// that a roll needs.
func TestPreparedSegmentCountsAsFreeSpace(t *testing.T) {
	for name, tc := range map[string]struct {
		bytes, inodes int64 // free beside the prepared segment
		kept, full    bool
	}{
		"room for one more": {bytes: 1 << 20, inodes: 1, kept: true},
		"no bytes":          {bytes: 0, inodes: 1},
		"no inode":          {bytes: 1 << 20, inodes: 0},
		"too little for it": {bytes: -4096, inodes: 1, full: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSyncCounter(t)
			c.w.Committed = 1 // takes the other prepared file
			c.want(0, c.Heartbeat(c.w.Info()))
			used, inodes := c.mem.Used()
			c.mem.SetSpace(used+tc.bytes, inodes+tc.inodes, syscall.ENOSPC)
			c.Inspect(inspect.Trial{}, func() {})
			space, kept := c.Snapshot().Space, jt.Exists(t, c.mem, preparedDir+"/segment")
			if space.Full() != tc.full || kept != tc.kept {
				t.Errorf("the prepared segment is kept: %t, and the problem is: %v", kept, space.Problem)
			}
		})
	}
}

// TestReserveBeforePreparedFiles: no files are prepared while the reserve cannot be filled, whatever the reason,
// because Statfs does not reflect quotas.
func TestReserveBeforePreparedFiles(t *testing.T) {
	c := newSyncCounter(t)
	jt.Must(t, c.mem.Remove(jt.Root+"/"+fulldisk.ReserveName))
	c.restart()
	c.refuse = func(op memfs.Op) error {
		if op.Kind == "writeat" && strings.HasSuffix(op.Path, fulldisk.ReserveName) {
			return jt.ErrDisk
		}
		return nil
	}
	if jt.Must(t, c.newEpoch()); jt.Exists(t, c.mem, preparedDir) {
		t.Error("files were prepared")
	}
}
