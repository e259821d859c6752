package jnserver_test

import (
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/storage"
	st "gojn/storage/storagetest"
)

// TestExtensionsWhilePurgedFilesAreRemoved: a purge that is under way does not remove a segment that was fetched again,
// or written after a format that keeps a copy.
func TestExtensionsWhilePurgedFilesAreRemoved(t *testing.T) {
	for _, c := range []struct {
		name string
		do   func(t *testing.T, d *jnserver.Dir, disk *st.Disk)
		want []string
	}{
		{"it is fetched again", func(t *testing.T, d *jnserver.Dir, _ *st.Disk) {
			w, err := d.Downloads.BeginSync(4, 6)
			st.Must(t, err)
			_, err = w.Write([]byte(st.SegmentFile(4, 6)))
			st.Must(t, err)
			st.Must(t, w.Verify())
			refused, _, err := d.Downloads.PromoteSynced([]*fetch.Download{w})
			st.Must(t, err)
			st.Must(t, refused[0])
		}, []string{storage.FinalizedName(4, 6), storage.InProgressName(7)}},
		{"a format, and the same segment", func(t *testing.T, d *jnserver.Dir, _ *st.Disk) {
			st.Must(t, d.Format(st.FixtureInfo, true))
			st.Write(t, d.Dir, 1, 3)
			st.Finalize(t, d.Dir, 1, 3)
		}, []string{storage.FinalizedName(1, 3)}},
	} {
		t.Run(c.name, func(t *testing.T) { jnservertest.Rig.WhilePurging(t, c.do, c.want, c.want) })
	}
}
