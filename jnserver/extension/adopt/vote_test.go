package adopt_test

import (
	"errors"
	"strings"
	"testing"

	"gojn/jnserver/jnservertest"
	st "gojn/storage/storagetest"
)

// TestOlderEpochs: gojn.refused is written if a lower writer epoch of the same journal is copied in, and is removed at
// startup once the original epoch is restored.
func TestOlderEpochs(t *testing.T) {
	const record, writer = st.CurrentDir + "/gojn.refused", st.CurrentDir + "/last-writer-epoch"
	mem := st.Formatted(t).DurableCopy()
	d := jnservertest.MustOpen(t, mem)
	st.Must(t, errors.Join(d.SetPromisedEpoch(30), d.SetWriterEpoch(30)))
	want := func(what string, recorded bool) {
		t.Helper()
		_ = d.Disk.CheckSmallFiles() // it reports each change
		if _, err := mem.Stat(record); (err == nil) != recorded {
			t.Errorf("%s: %v", what, err)
		}
	}
	want("its own epoch", false)
	st.Must(t, mem.Remove(writer))
	want("no epoch, as while the directory is being removed", false)
	version := st.ReadFrom(t, mem, st.CurrentDir+"/VERSION")
	st.WriteTo(t, mem, st.CurrentDir+"/VERSION", []byte(strings.Replace(version, "clusterID=", "clusterID=other", 1)))
	st.WriteTo(t, mem, writer, []byte("1\n"))
	want("another journal's epoch", false)
	st.WriteTo(t, mem, st.CurrentDir+"/VERSION", []byte(version))
	want("an older epoch", true)
	st.WriteTo(t, mem, writer, []byte("30\n"))
	st.Must(t, d.Close())
	d = jnservertest.MustOpen(t, mem)
	want("its own epoch is back", false)
}

// TestCopiedPromiseIsLowerBound: a wiped journal may promise the epoch that an operator copied in, but no lower epoch.
func TestCopiedPromiseIsLowerBound(t *testing.T) {
	disk := st.Formatted(t).Remove("current/last-promised-epoch").Remove("current/last-writer-epoch")
	d := jnservertest.MustOpen(t, disk.Mem)
	disk.Put("current/last-promised-epoch", "9\n")
	if lower, same := d.Guard.BeforePromise(8), d.Guard.BeforePromise(9); lower == nil || same != nil {
		t.Errorf("epoch 8: %v; epoch 9: %v", lower, same)
	}
}

// TestCorruptMarkerBlocksVote: if gojn.refused is corrupt, the node does not trust its writer epoch until a NameNode
// starts a segment, and does not recommend copying the corrupt file.
func TestCorruptMarkerBlocksVote(t *testing.T) {
	disk := st.Formatted(t)
	disk.Put("current/gojn.refused", "x")
	d := jnservertest.MustOpen(t, disk.Mem)
	if err := d.Guard.Objection(); err == nil || strings.Contains(err.Error(), "cp ") {
		t.Errorf("the objection is %v", err)
	}
	st.Must(t, d.Guard.BeforeWriter())
	st.Must(t, d.Guard.Objection())
}
