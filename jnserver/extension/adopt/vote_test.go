package adopt_test

import (
	"errors"
	"strings"
	"testing"

	"gojn/jnserver/extension/adopt"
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

// TestObjectsAfterStart: a stopped node will not vote if its writer epoch differs from the one in gojn.refused, unless that record is
// obsolete.
func TestObjectsAfterStart(t *testing.T) {
	const rejected = "edits_0000000000000000001-0000000000000000002.rejected"
	for name, c := range map[string]struct {
		files map[string]string
		want  bool
	}{
		"no record":                      {map[string]string{"last-writer-epoch": "3\n"}, false},
		"an older epoch was copied in":   {map[string]string{"last-writer-epoch": "3\n", "gojn.refused": "5\n"}, true},
		"the own epoch was restored":     {map[string]string{"last-writer-epoch": "5\n", "gojn.refused": "5\n"}, false},
		"a rejected file alone":          {map[string]string{"last-writer-epoch": "5\n", "gojn.refused": "5\n", rejected: ""}, false},
		"a rejected file with its epoch": {map[string]string{"last-writer-epoch": "7\n", "gojn.refused": "5\n", rejected: ""}, true},
	} {
		mem := st.Formatted(t).DurableCopy()
		for file, text := range c.files {
			st.WriteTo(t, mem, st.CurrentDir+"/"+file, []byte(text))
		}
		if got, err := adopt.ObjectsAfterStart(mem, st.CurrentDir); got != c.want || err != nil {
			t.Errorf("%s: %t, %v", name, got, err)
		}
	}
}
