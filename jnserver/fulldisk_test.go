package jnserver_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// smallDisk simulates a journal on a 6 MiB disk and the successive NameNodes that write to it.
type smallDisk struct {
	t     *testing.T
	mem   *memfs.Mem
	env   jnserver.Env
	j     *jnserver.Journal
	w     *jt.Writer
	first storage.TxID // first txid of the open segment
	last  storage.TxID // last acknowledged txid

	purging bool
}

func newSmallDisk(t *testing.T, short error) *smallDisk {
	t.Helper()
	n := &smallDisk{t: t, mem: memfs.New()}
	jt.Must(t, n.mem.MkdirAll(jt.EditsDir, 0o755))
	n.mem.SetSpace(6<<20, 10_000, short)
	n.env = jnservertest.NewEnv(n.mem, jt.NoFetch)
	n.env.Reserve = fulldisk.DefaultReserve
	n.env.Background = func(task func()) {
		if !n.purging { // skip background deletion, so that purged files stay as long as possible
			task()
		}
	}
	n.j = jnservertest.Open(t, n.env)
	jt.Must(t, n.j.Format(jt.FormatRequest()))
	n.w = &jt.Writer{}
	jt.Must(t, n.failover())
	return n
}

func (n *smallDisk) write(size int) error {
	next := n.last + 1
	err := n.j.Write(n.w.Info(), journal.Batch{Segment: n.first, First: next, Count: 1, Records: jt.FrameWith(next, strings.Repeat("x", size))})
	if err == nil {
		n.last = next
	}
	return err
}

func (n *smallDisk) start() error {
	if err := n.j.StartLogSegment(n.w.Info(), n.last+1, jt.Layout); err != nil {
		return err
	}
	n.first = n.last + 1
	return n.write(0)
}

func (n *smallDisk) end() { jt.Must(n.t, n.j.FinalizeLogSegment(n.w.Info(), n.first, n.last)) }

func (n *smallDisk) roll() error {
	n.end()
	return n.start()
}

// failover makes a new NameNode active.
func (n *smallDisk) failover() error {
	n.w = &jt.Writer{Epoch: n.w.Epoch + 1}
	first, ok, err := n.j.NewEpoch(jt.Info, n.w.Epoch, "10.0.0.1")
	jt.Must(n.t, err)
	if ok {
		answer, err := n.j.PrepareRecovery(n.w.Info(), first)
		jt.Must(n.t, err)
		if answer.Segment.End != n.last {
			n.t.Fatalf("%v is recovered, txid %d was acknowledged", answer.Segment, n.last)
		}
		jt.Must(n.t, n.j.AcceptRecovery(n.t.Context(), n.w.Info(), *answer.Segment, "none"))
		n.end()
	}
	return n.start()
}

// untilRefused calls do repeatedly until it fails for lack of space.
func (n *smallDisk) untilRefused(do func() error) {
	n.t.Helper()
	for range 10_000 {
		if err := do(); vfs.NoSpace(err) {
			return
		} else if err != nil {
			n.t.Fatal(err)
		}
	}
	n.t.Fatal("it is never refused")
}

// fillByRolls writes segments of size bytes until the disk refuses one.
func (n *smallDisk) fillByRolls(size int) {
	n.untilRefused(func() error {
		if err := n.write(size); err != nil {
			return err
		}
		return n.roll()
	})
}

func (n *smallDisk) reserveLeft() int64 { return n.j.Snapshot().Space.Reserve.Left }

func (n *smallDisk) purge(keep storage.TxID) {
	n.purging = true
	jt.Must(n.t, n.j.PurgeLogsOlderThan(n.w.Info(), keep))
	n.purging = false
}

// saveNamespace ends the segment, purges and starts another.
func (n *smallDisk) saveNamespace(keep storage.TxID) error {
	n.end()
	n.purge(keep)
	return n.start()
}

// wantHealthy checks that writes and rolls succeed and that the reserve is full.
func (n *smallDisk) wantHealthy() {
	n.t.Helper()
	jt.Must(n.t, n.write(1<<20))
	jt.Must(n.t, n.roll())
	wantSpace(n.t, n.j)
	if left := n.reserveLeft(); left != 5<<19 {
		n.t.Errorf("the reserve has %d bytes", left)
	}
}

// TestRepeatedFailoversOnAFullDisk: rolls and batches never use the reserve. On a full disk, 150 NameNodes in turn can
// become active and then abort, even across restarts of the node. The next NameNode can save its namespace twice, and
// its purge restores normal operation.
func TestRepeatedFailoversOnAFullDisk(t *testing.T) {
	skipUnderRace(t)
	for _, size := range []int{50_000, 1_200_000} {
		for death, die := range map[string]func(n *smallDisk) error{
			"batch": func(n *smallDisk) error { return n.write(1000) },
			"roll":  (*smallDisk).roll,
		} {
			t.Run(fmt.Sprintf("segments of %d bytes, deaths at a %s", size, death), func(t *testing.T) {
				n := newSmallDisk(t, syscall.ENOSPC)
				n.fillByRolls(size)
				if left := n.reserveLeft(); left != 5<<19 {
					t.Fatalf("the rolls have left %d bytes of the reserve", left)
				}
				for i := range 150 {
					if i%40 == 1 {
						jt.Must(t, n.j.Close())
						n.j = jnservertest.Open(t, n.env)
					}
					if err := n.failover(); err != nil {
						t.Fatalf("failover %d: %v", i+1, err)
					}
					left := n.reserveLeft()
					n.untilRefused(func() error { return die(n) })
					if now := n.reserveLeft(); now < left {
						t.Fatalf("after failover %d the reserve fell from %d to %d bytes", i+1, left, now)
					}
				}
				jt.Must(t, n.failover())
				jt.Must(t, n.saveNamespace(0)) // two images are kept
				jt.Must(t, n.saveNamespace(n.last))
				n.wantHealthy()
			})
		}
	}
}

// TestCheckpointOnAFullDisk: a purge while a segment is open, as after a standby's checkpoint, lets the next roll
// succeed even if the files have not been deleted yet. A purge that frees nothing does not let the roll use the
// reserve.
func TestCheckpointOnAFullDisk(t *testing.T) {
	n := newSmallDisk(t, syscall.EDQUOT)
	n.fillByRolls(50_000)
	jt.Must(t, n.failover())
	n.untilRefused(n.roll) // the last blocks
	jt.Must(t, n.failover())
	n.purge(0)
	if err := n.roll(); !vfs.NoSpace(err) {
		t.Fatalf("a roll: %v", err)
	}
	jt.Must(t, n.failover())
	n.purge(n.first)
	jt.Must(t, n.roll())
	n.wantHealthy()
}

// TestSegmentReserveExhausted: when the space reserved for segments is used up, promises still succeed, and deleting
// one old segment by hand lets a NameNode become active.
func TestSegmentReserveExhausted(t *testing.T) {
	skipUnderRace(t)
	n := newSmallDisk(t, syscall.ENOSPC)
	n.fillByRolls(100_000)
	failovers := 0
	for ; n.failover() == nil; failovers++ {
		n.untilRefused(func() error { return n.write(1000) })
	}
	t.Logf("%d failovers", failovers)
	if failovers < 190 || n.reserveLeft() < 1<<20-64<<10 {
		t.Errorf("%d failovers have left %d bytes", failovers, n.reserveLeft())
	}
	jt.Must(t, n.mem.Remove(jt.Root+"/current/"+storage.FinalizedName(1, 2)))
	jt.Must(t, n.failover())
	jt.Must(t, n.saveNamespace(n.last))
	n.wantHealthy()
}

// TestPaddingOnAFullDisk: a segment that a recovery finalizes or sets aside keeps its padding, as in Java, unless the
// disk is nearly full.
func TestPaddingOnAFullDisk(t *testing.T) {
	for _, free := range []int64{0, 10 << 20} {
		for _, name := range []string{storage.FinalizedName(1, 1), storage.InProgressName(2) + storage.SuffixEmpty} {
			n := newSmallDisk(t, syscall.ENOSPC)
			if strings.HasSuffix(name, storage.SuffixEmpty) {
				n.end()
				jt.Must(t, n.j.StartLogSegment(n.w.Info(), 2, jt.Layout))
			}
			used, inodes := n.mem.Used()
			n.mem.SetSpace(used+free, inodes+10, syscall.ENOSPC)
			jt.Must(t, n.failover())
			want := map[bool]int{true: 4096, false: 1 << 20}[free == 0]
			if got := len(jt.ReadFile(t, n.mem, jt.Root+"/current/"+name)); got != want {
				t.Errorf("%d bytes free: %s has %d bytes, want %d", free, name, got, want)
			}
		}
	}
}
