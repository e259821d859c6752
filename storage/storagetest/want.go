package storagetest

import (
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// WantError checks that err has the given Java exception class and message prefix.
func WantError(t testing.TB, err error, class javaerr.Class, words string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s: %s", class, words)
	}
	if got := javaerr.ClassOf(err); got != class || !strings.HasPrefix(err.Error(), words) {
		t.Fatalf("got  %s: %v\nwant %s: %s", got, err, class, words)
	}
}

// WantSet checks that got and want contain the same strings, in any order.
func WantSet(t *testing.T, what string, got, want []string) {
	t.Helper()
	got, want = slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))
	if !slices.Equal(got, want) {
		t.Errorf("%s\n%v\nwant\n%v", what, got, want)
	}
}

// WantPromised checks the promised epoch.
func WantPromised(t *testing.T, d *storage.Dir, want storage.Epoch) {
	t.Helper()
	if e, err := d.PromisedEpoch(); err != nil || e != want {
		t.Errorf("PromisedEpoch = %v, %v; want %v", e, err, want)
	}
}

// WantCommitted checks the committed txid. If want is InvalidTxID, the txid must be unknown.
func WantCommitted(t *testing.T, d *storage.Dir, want storage.TxID) {
	t.Helper()
	got, known, err := d.Committed()
	if err != nil || known != (want != storage.InvalidTxID) || known && got != want {
		t.Errorf("Committed = %v, %v, %v; want %v", got, known, err, want)
	}
}

// WantHealthy checks that d is healthy, belongs to the namespace of FixtureInfo, and has the given segments, promised
// epoch and committed txid.
func WantHealthy(t *testing.T, d *storage.Dir, segs []string, promised storage.Epoch, committed storage.TxID) {
	t.Helper()
	if d.State() != storage.Normal || d.Problem() != nil || d.Info().NamespaceID != FixtureInfo.NamespaceID {
		t.Errorf("state %v, problem %v, info %v", d.State(), d.Problem(), d.Info())
	}
	var got []string
	for _, s := range d.Segments() {
		got = append(got, s.First.String()+"-"+s.Last.String())
	}
	if !slices.Equal(got, segs) {
		t.Errorf("segments %v, want %v", got, segs)
	}
	WantPromised(t, d, promised)
	WantCommitted(t, d, committed)
}

// WantRootEntries checks the names in RootDir.
func WantRootEntries(t *testing.T, mem *memfs.Mem, want ...string) {
	t.Helper()
	if got := Names(t, mem, RootDir); !slices.Equal(got, want) {
		t.Errorf("root holds %v, want %v", got, want)
	}
}

// WantEmptyJournal checks that d is in the state of a journal newly formatted with info.
func WantEmptyJournal(t *testing.T, d *storage.Dir, info storage.StorageInfo) {
	t.Helper()
	if d.State() != storage.Normal || d.Info() != info || len(d.Segments()) != 0 {
		t.Errorf("%v %v %v", d.State(), d.Info(), SegmentNames(d))
	}
	WantPromised(t, d, 0)
	WantCommitted(t, d, storage.InvalidTxID)
	if e, err := d.WriterEpoch(); err != nil || e != 0 {
		t.Errorf("WriterEpoch = %v, %v; want 0", e, err)
	}
}

// WantVote checks that d.Vote returns want.
func WantVote(t *testing.T, what string, d *storage.Dir, want storage.Vote) {
	t.Helper()
	if got := d.Vote(); got != want {
		t.Fatalf("%s: %+v, want %+v", what, got, want)
	}
}
