package storage_test

import (
	"slices"
	"testing"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/storagetest/frame"
)

// TestOrderOfSyncs: a file is synced before it is renamed into place, and its directory is synced afterward.
func TestOrderOfSyncs(t *testing.T) {
	find := func(d *storage.Dir, first storage.TxID) storage.Segment {
		s, _, _ := d.Find(first)
		return s
	}
	const cur, fresh, p = "current/", "formatted.tmp/", "current/paxos/"
	seg, fin, dl := st.InProgress(7), st.Finalized(7, 9), "current/"+storage.DownloadName(7, 5)
	record := storage.PaxosRecord{Start: 7, End: 8, InProgress: true, AcceptedIn: 5}
	next := st.InProgress(10)
	copied := []string{ // A segment written by another process is rewritten to make it durable.
		"writeat current/gojn.renewed", "sync current/gojn.renewed", "rename current/gojn.renewed " + seg, "syncdir current"}
	written := func(d *storage.Dir) *storage.SegmentWriter {
		w, err := d.StartSegment(10, -67)
		st.Must(t, err)
		st.Must(t, w.Append(frame.Range(10, 10)))
		return w
	}
	roll := func(ops ...string) []string {
		return append([]string{"writeat " + next, "syncdata " + next, "syncdir current", "writeat " + next}, ops...)
	}
	tests := []struct {
		name string
		run  func(d *storage.Dir) error
		want []string
	}{
		{"finalize", func(d *storage.Dir) error { return d.Finalize(find(d, 7), 9) },
			slices.Concat(copied, []string{"rename " + seg + " " + fin, "syncdir current"})},
		{"a roll", func(d *storage.Dir) error {
			w := written(d)
			st.Must(t, w.Close())
			return d.Finalize(find(d, 10), 10)
		}, roll("syncdata "+next, "truncate "+next, "rename "+next+" "+st.Finalized(10, 10), "syncdir current")},
		{"finalize after an abort", func(d *storage.Dir) error {
			w := written(d)
			st.Must(t, w.Abort())
			return d.Finalize(find(d, 10), 10)
		}, roll("syncdata "+next, "rename "+next+" "+st.Finalized(10, 10), "syncdir current")},
		{"finalize another segment", func(d *storage.Dir) error {
			w := written(d)
			st.Must(t, w.Close())
			return d.Finalize(find(d, 7), 9)
		}, roll(slices.Concat([]string{"syncdata " + next, "truncate " + next}, copied, []string{"rename " + seg + " " + fin, "syncdir current"})...)},
		{"set aside", func(d *storage.Dir) error { return d.SetAside(find(d, 7), ".stale") },
			[]string{"rename " + seg + " " + seg + ".stale", "syncdir current"}},
		{"set aside as empty", func(d *storage.Dir) error { return d.SetAside(find(d, 7), ".empty") },
			[]string{"rename " + seg + " " + seg + ".empty"}},
		{"accept", func(d *storage.Dir) error {
			w, err := d.CreateDownload(7, 5)
			st.Must(t, err)
			_, err = w.Write([]byte(st.SegmentFile(7, 8)))
			st.Must(t, err)
			st.Must(t, w.Finish())
			st.Must(t, d.SetPaxos(record))
			_, err = d.CompleteAccept(record)
			st.Must(t, err)
			return d.DeletePaxos(7)
		}, []string{"writeat " + dl + ".part", "sync " + dl + ".part", "rename " + dl + ".part " + dl, "syncdir current",
			"writeat " + p + "7.tmp", "sync " + p + "7.tmp", "rename " + p + "7.tmp " + p + "7", "syncdir current/paxos",
			"writeat " + dl, "sync " + dl, "rename " + dl + " " + seg, "syncdir current", "remove " + p + "7", "syncdir current/paxos"}},
		{"delete a record", func(d *storage.Dir) error {
			st.Must(t, d.SetPaxos(record))
			return d.DeletePaxos(7)
		}, []string{"writeat " + p + "7.tmp", "sync " + p + "7.tmp", "rename " + p + "7.tmp " + p + "7", "syncdir current/paxos",
			"remove " + p + "7", "syncdir current/paxos"}},
		{"format", func(d *storage.Dir) error { return d.Format(st.FixtureInfo, true) },
			[]string{"syncdir ..", "removeall formatted.tmp", "removeall current.tmp", "mkdir formatted.tmp", "syncdir .",
				"chmod formatted.tmp", "writeat " + fresh + "last-promised-epoch.tmp", "sync " + fresh + "last-promised-epoch.tmp",
				"rename " + fresh + "last-promised-epoch.tmp " + fresh + "last-promised-epoch", "mkdir " + fresh + "paxos",
				"syncdir formatted.tmp",
				"writeat " + fresh + "VERSION.tmp", "sync " + fresh + "VERSION.tmp",
				"rename " + fresh + "VERSION.tmp " + fresh + "VERSION", "syncdir formatted.tmp",
				"rename current current.tmp", "rename formatted.tmp current",
				"syncdir .", "syncdir current", "syncdir current/paxos",
				"removeall formatted.tmp", "removeall current.tmp", "removeall finalized.tmp.tmp",
				"writeat " + cur + "last-promised-epoch", "sync " + cur + "last-promised-epoch"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) { st.CoreRig.WantOrder(t, tt.run, tt.want) })
	}
}
