package fetch_test

import (
	"errors"
	"fmt"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestReplace_ChangedSinceCompare: a file that has changed since the comparison is not replaced.
func TestReplace_ChangedSinceCompare(t *testing.T) {
	for _, c := range []struct {
		name    string
		do      func(t *testing.T, mem *memfs.Mem, d *jnserver.Dir)
		skipped bool
	}{
		{"purged", func(t *testing.T, _ *memfs.Mem, d *jnserver.Dir) {
			_, err := d.Purge(7, 7)
			st.Must(t, err)
		}, true},
		{"formatted", func(t *testing.T, _ *memfs.Mem, d *jnserver.Dir) { st.Must(t, d.Format(st.FixtureInfo, true)) }, true},
		{"another file", func(t *testing.T, mem *memfs.Mem, _ *jnserver.Dir) {
			st.Must(t, mem.Remove(st.RootDir+"/"+st.Finalized(4, 6)))
			st.WriteTo(t, mem, st.RootDir+"/"+st.Finalized(4, 6), []byte(st.SegmentFile(4, 5)))
		}, true},
		{"longer", func(t *testing.T, mem *memfs.Mem, _ *jnserver.Dir) {
			st.WriteTo(t, mem, st.RootDir+"/"+st.Finalized(4, 6), []byte(st.SegmentFile(4, 6)+"more"))
		}, true},
		{"removed", func(t *testing.T, mem *memfs.Mem, _ *jnserver.Dir) {
			st.Must(t, mem.Remove(st.RootDir+"/"+st.Finalized(4, 6)))
		}, true},
		{"half an upgrade", func(t *testing.T, _ *memfs.Mem, d *jnserver.Dir) { st.Must(t, d.PreUpgrade()) }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			mem := st.Formatted(t).DurableCopy()
			st.CorruptSegment(t, mem, st.CurrentDir, 4, 6)
			d := jnservertest.MustOpen(t, mem)
			r, err := jnservertest.BuiltReplacement(d, 4, 6)
			st.Must(t, err)
			c.do(t, mem, d)
			before := st.Tree(t, mem, st.CurrentDir)
			if err := r.Install(""); err == nil || errors.Is(err, fetch.ErrSyncSkipped) != c.skipped {
				t.Errorf("replaced: %v", err)
			}
			if after := st.Tree(t, mem, st.CurrentDir); fmt.Sprint(after) != fmt.Sprint(before) {
				t.Errorf("%v\n%v", before, after)
			}
			st.Must(t, r.End())
		})
	}
}
