package storage_test

import (
	"path"
	"slices"
	"testing"

	"gojn/storage"
	"gojn/storage/vfs"
)

// TestOrderOfSyncs: a file is synced before the rename that shows it, and its directory after.
func TestOrderOfSyncs(t *testing.T) {
	find := func(d *storage.Dir, first storage.TxID) storage.Segment {
		s, _, _ := d.Find(first)
		return s
	}
	const cur, fresh, p, kept = "current/", "formatted.tmp/", "current/paxos/", "gojn.replaced.1"
	seg, fin, dl := inProgress(7), finalized(7, 9), "current/"+storage.DownloadName(7, 5)
	record := storage.PaxosRecord{Start: 7, End: 8, InProgress: true, AcceptedIn: 5}
	next := inProgress(10)
	copied := []string{ // what another process wrote is written once more
		"writeat " + seg + ".renewed", "sync " + seg + ".renewed", "rename " + seg + ".renewed " + seg, "syncdir current"}
	written := func(d *storage.Dir) *storage.SegmentWriter {
		w, err := d.StartSegment(10, -67)
		must(t, err)
		must(t, w.Append(edits(10, 10)))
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
			must(t, w.Close())
			return d.Finalize(find(d, 10), 10)
		}, roll("truncate "+next, "sync "+next, "rename "+next+" "+finalized(10, 10), "syncdir current")},
		{"finalize after an abort", func(d *storage.Dir) error {
			w := written(d)
			must(t, w.Abort())
			return d.Finalize(find(d, 10), 10)
		}, roll("syncdata "+next, "rename "+next+" "+finalized(10, 10), "syncdir current")},
		{"finalize another segment", func(d *storage.Dir) error {
			w := written(d)
			must(t, w.Close())
			return d.Finalize(find(d, 7), 9)
		}, roll(slices.Concat([]string{"truncate " + next, "sync " + next}, copied, []string{"rename " + seg + " " + fin, "syncdir current"})...)},
		{"set aside", func(d *storage.Dir) error { return d.SetAside(find(d, 7), ".stale") },
			[]string{"rename " + seg + " " + seg + ".stale", "syncdir current"}},
		{"accept", func(d *storage.Dir) error {
			w, err := d.CreateDownload(7, 5)
			must(t, err)
			_, err = w.Write([]byte(segmentFile(7, 8)))
			must(t, err)
			must(t, w.Finish())
			must(t, d.SetPaxos(record))
			_, err = d.CompleteAccept(record)
			must(t, err)
			return d.DeletePaxos(7)
		}, []string{"writeat " + dl + ".part", "sync " + dl + ".part", "rename " + dl + ".part " + dl, "syncdir current",
			"writeat " + p + "7.tmp", "sync " + p + "7.tmp", "rename " + p + "7.tmp " + p + "7", "syncdir current/paxos",
			"writeat " + dl, "sync " + dl, "rename " + dl + " " + seg, "syncdir current", "remove " + p + "7", "syncdir current/paxos"}},
		{"delete a record", func(d *storage.Dir) error {
			must(t, d.SetPaxos(record))
			return d.DeletePaxos(7)
		}, []string{"writeat " + p + "7.tmp", "sync " + p + "7.tmp", "rename " + p + "7.tmp " + p + "7", "syncdir current/paxos",
			"remove " + p + "7", "syncdir current/paxos"}},
		{"format", func(d *storage.Dir) error { return d.Format(fixtureInfo, true) },
			[]string{"syncdir ..", "removeall formatted.tmp", "removeall current.tmp", "mkdir formatted.tmp", "syncdir .",
				"chmod formatted.tmp", "writeat " + fresh + "last-promised-epoch.tmp", "sync " + fresh + "last-promised-epoch.tmp",
				"rename " + fresh + "last-promised-epoch.tmp " + fresh + "last-promised-epoch", "mkdir " + fresh + "paxos",
				"writeat " + fresh + "VERSION.tmp", "sync " + fresh + "VERSION.tmp",
				"rename " + fresh + "VERSION.tmp " + fresh + "VERSION", "syncdir formatted.tmp",
				"mkdir " + kept, "syncdir .", "writeat " + kept + "/replaced.json.tmp", "sync " + kept + "/replaced.json.tmp",
				"rename " + kept + "/replaced.json.tmp " + kept + "/replaced.json", "syncdir " + kept,
				"rename current " + kept + "/current", "syncdir " + kept, "syncdir .",
				"rename previous " + kept + "/previous", "rename gojn.vote " + kept + "/gojn.vote", "syncdir " + kept, "syncdir .",
				"rename formatted.tmp current",
				"syncdir .", "syncdir current", "syncdir current/paxos",
				"removeall formatted.tmp", "removeall current.tmp", "removeall finalized.tmp.tmp"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var ops []string
			rel := func(name string) string {
				switch name {
				case rootDir:
					return "."
				case path.Dir(rootDir):
					return ".."
				}
				return path.Clean(name[len(rootDir)+1:])
			}
			d := mustOpen(t, vfs.Inject(formatted(t).settled(), func(op vfs.Op) error {
				switch op.Kind {
				case "writeat", "truncate", "sync", "syncdata", "syncdir", "remove", "removeall", "mkdir", "chmod":
					ops = append(ops, op.Kind+" "+rel(op.Path))
				case "rename":
					ops = append(ops, op.Kind+" "+rel(op.Path)+" "+rel(op.To))
				}
				return nil
			}))
			ops = nil
			must(t, tt.run(d))
			if !slices.Equal(ops, tt.want) {
				t.Errorf("did\n%q\nwant\n%q", ops, tt.want)
			}
		})
	}
}
