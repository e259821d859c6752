package jnserver_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// scenarios returns the core's scenarios together with those specific to the extensions.
func scenarios() []st.Scenario[*jnserver.Dir] {
	other := storage.StorageInfo{LayoutVersion: -66, NamespaceID: 42, ClusterID: "CID-other", CTime: 1}
	return slices.Concat(jnservertest.Rig.Scenarios(), replaceScenarios(), []st.Scenario[*jnserver.Dir]{
		{Name: "UndoFormat", WithCommitted: true, Before: func(t *testing.T, _ *memfs.Mem, d *storage.Dir) {
			st.Must(t, errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)))
			st.Must(t, d.Format(other, true))
		}, Run: func(d *jnserver.Dir) error {
			return d.Copies.UndoFormat(jnservertest.UndoToOldest(d), storage.Origin{})
		}},
		{Name: "UndoFormat without a copy", WithCommitted: true, Run: func(d *jnserver.Dir) error {
			return d.Copies.UndoFormat(storage.FormatUndo{Of: storage.Summary{Namespace: other.Namespace(), LayoutVersion: -63}}, storage.Origin{})
		}},
		{Name: "PromoteSynced", Run: func(d *jnserver.Dir) error { return jnservertest.FetchSegment(d, 10, 12) }, Retryable: true},
		{Name: "PromoteSynced over one in progress", Retryable: true,
			Before: func(t *testing.T, _ *memfs.Mem, d *storage.Dir) { st.Must(t, d.SetPaxos(st.AcceptedRecord)) },
			Run:    func(d *jnserver.Dir) error { return jnservertest.FetchSegment(d, 7, 9) }},
	})
}

// replaceScenarios returns scenarios that replace a damaged segment. Any failure must leave either the old file or the
// new file.
func replaceScenarios() []st.Scenario[*jnserver.Dir] {
	damaged := func(t *testing.T, mem *memfs.Mem, _ *storage.Dir) { st.CorruptSegment(t, mem, st.CurrentDir, 4, 6) }
	return []st.Scenario[*jnserver.Dir]{
		{Name: "Replacement", Before: damaged, Retryable: true, Run: func(d *jnserver.Dir) error { return jnservertest.Replace(d, 4, 6) }},
		{Name: "Replacement beside previous", Retryable: true, Run: func(d *jnserver.Dir) error { return jnservertest.Replace(d, 4, 6) },
			Before: func(t *testing.T, mem *memfs.Mem, d *storage.Dir) {
				st.Must(t, errors.Join(d.PreUpgrade(), d.Upgrade(st.UpgradedInfo)))
				damaged(t, mem, d)
			}},
	}
}

// TestPowerCutsWithExtensions: the rules of the core's TestPowerCuts also hold with the extensions and for their
// operations.
func TestPowerCutsWithExtensions(t *testing.T) { jnservertest.Rig.PowerCuts(t, scenarios()) }

// TestFailingOperationsWithExtensions: the rules of the core's TestFailingOperations also hold with the extensions and
// for their operations. After an out-of-space error, the next segment refills the reserve.
func TestFailingOperationsWithExtensions(t *testing.T) {
	jnservertest.Rig.FailingOperations(t, scenarios())
}

// fullDisks are the ways in which a disk is full, and the scenarios that fail on it; all others succeed.
var fullDisks = []struct {
	name  string
	space func(*memfs.Mem)
	fails []string
}{
	{"no blocks", func(m *memfs.Mem) { st.LimitFreeSpace(m, 0, 1000) }, []string{"StartSegment", "complete acceptRecovery", "PromoteSynced",
		"PromoteSynced over one in progress", "Replacement", "Replacement beside previous"}},
	// One inode is all that the reserve has to give.
	{"no inodes", func(m *memfs.Mem) { st.LimitFreeSpace(m, st.AmpleSpace, 0) }, []string{"StartSegment", "complete acceptRecovery", "Format",
		"Format with previous", "Format with previous.tmp", "Upgrade", "promise on a wiped node", "GrantVote by hand",
		"Format of a wiped node", "Upgrade of a wiped node", "PromoteSynced", "PromoteSynced over one in progress",
		"Replacement", "Replacement beside previous", "UndoFormat", "UndoFormat without a copy"}},
}

// noSpace reports whether an error is for lack of space; downloads stop before the disk is full.
func noSpace(err error) bool { return vfs.NoSpace(err) || errors.Is(err, fetch.ErrNoRoomToSync) }

// TestPowerCutsOnAFullDisk: the rules of TestPowerCuts also hold on a full disk. Operations that may not use the
// reserve fail and leave the old state, and all others succeed.
func TestPowerCutsOnAFullDisk(t *testing.T) {
	for _, full := range fullDisks {
		for _, s := range scenarios() {
			t.Run(full.name+"/"+s.Name, func(t *testing.T) {
				old, new := jnservertest.Rig.States(t, s)
				random := rand.New(rand.NewPCG(1, 2))
				var cuts []*memfs.Mem
				cut := func(mem *memfs.Mem, _ int) error {
					cuts = append(cuts, mem.CrashClone(nil), st.DurableCopy(mem), mem.CrashClone(func() bool { return random.IntN(2) == 0 }))
					return nil
				}
				mem, d, run := jnservertest.Rig.SetUp(t, s, true, cut)
				full.space(mem)
				err := run()
				if fails := slices.Contains(full.fails, s.Name); fails != (err != nil) || err != nil && !noSpace(err) {
					t.Fatalf("%v, want an error: %t", err, fails)
				}
				for i, c := range cuts {
					st.RemoveSpaceLimit(c)
					what := fmt.Sprintf("power cut %d before operation %d", i%3, i/3+1)
					v := jnservertest.Rig.ViewOnDisk(t, what, c, s.WithCommitted)
					if !s.Allows(old, new, v) && (err == nil || !s.Allows(old, old, v)) {
						t.Fatalf("%s:\n%+v\nis neither\n%+v\nnor\n%+v", what, v, old, new)
					}
				}
				if err == nil {
					after := mem.CrashClone(nil)
					st.RemoveSpaceLimit(after)
					if v := jnservertest.Rig.ViewOnDisk(t, "after it", after, s.WithCommitted); v != new {
						t.Fatalf("done, and after a power cut there is\n%+v\nnot\n%+v", v, new)
					}
				}
				st.RemoveSpaceLimit(mem)
				d.Reopen()
				if d.State() != storage.Normal || s.Name == "PreUpgrade" {
					return
				}
				st.Must(t, st.StartSegment(t, d.Dir, 100).Abort())
				jnservertest.WantReserveLeft(t, "space again", d, jnservertest.SmallReserve.Promises, false)
			})
		}
	}
}

// TestPurgeScenarioRequiresRetainedSegment: the Purge scenario rejects a state in which all segments are lost.
func TestPurgeScenarioRequiresRetainedSegment(t *testing.T) {
	all := scenarios()
	purge := all[slices.IndexFunc(all, func(s st.Scenario[*jnserver.Dir]) bool { return s.Name == "Purge" })]
	before, after := jnservertest.Rig.States(t, purge)
	lost := after
	lost.Segments = "[]"
	if purge.Allows(before, after, lost) {
		t.Errorf("the scenario allows %+v", lost)
	}
}
