package storage_test

import (
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestReadsRealDirectories: directories of real JournalNodes are read, and reading changes nothing.
func TestReadsRealDirectories(t *testing.T) {
	for _, release := range []string{"2.7.7", "3.4.2", "3.5.0"} {
		t.Run(release, func(t *testing.T) {
			mem := st.NewDisk(t).Fixture(release).DurableCopy()
			before := st.Tree(t, mem, st.CurrentDir)
			d := st.MustOpen(t, mem)
			want := st.FixtureInfo
			if release == "2.7.7" {
				want.LayoutVersion = -63
			}
			if d.State() != storage.Normal || d.Info() != want {
				t.Errorf("%v %v", d.State(), d.Info())
			}
			st.WantPromised(t, d, 2)
			st.WantCommitted(t, d, 18)
			if e, err := d.WriterEpoch(); err != nil || e != 1 {
				t.Errorf("writer epoch %v %v", e, err)
			}
			wantSegs := []storage.Segment{
				{First: 1, Last: 3, Name: "edits_0000000000000000001-0000000000000000003"},
				{First: 4, Last: 8, Name: "edits_0000000000000000004-0000000000000000008"},
				{First: 9, Last: 15, Name: "edits_0000000000000000009-0000000000000000015"},
				{First: 16, Last: storage.InvalidTxID, InProgress: true, Name: "edits_inprogress_0000000000000000016"},
			}
			if !slices.Equal(d.Segments(), wantSegs) {
				t.Errorf("segments %v", d.Segments())
			}
			for i, end := range []storage.TxID{3, 8, 15, 19} {
				if scan, err := d.Scan(wantSegs[i]); err != nil || scan.First != wantSegs[i].First || scan.End != end {
					t.Errorf("scan of %s: %+v %v", wantSegs[i].Name, scan, err)
				}
			}
			s, scan, ok, err := d.LatestSegment()
			if err != nil || !ok || s != wantSegs[3] || scan.End != 19 {
				t.Errorf("latest %v %+v %v %v", s, scan, ok, err)
			}
			record := storage.PaxosRecord{Start: 16, End: 19, InProgress: true, AcceptedIn: 2}
			if r, ok, err := d.Paxos(16); err != nil || !ok || r != record {
				t.Errorf("paxos %v %v %v", r, ok, err)
			}
			if ctime, err := d.ReadCTime(); err != nil || ctime != 1500000000000 {
				t.Errorf("cTime %v %v", ctime, err)
			}
			// Reading changed nothing.
			if after := st.Tree(t, mem, st.CurrentDir); !maps.Equal(before, after) {
				t.Error("reading changed the directory")
			}
		})
	}
}

// TestWritesWhatJavaWrites: each small file and segment is written as by Java, byte for byte.
func TestWritesWhatJavaWrites(t *testing.T) {
	for _, release := range []string{"2.7.7", "3.4.2", "3.5.0"} {
		t.Run(release, func(t *testing.T) {
			want := st.Tree(t, st.NewDisk(t).Fixture(release).Mem, st.CurrentDir)
			stamp, err := time.Parse("#Mon Jan 02 15:04:05 MST 2006", strings.SplitN(want["VERSION"], "\n", 2)[0])
			st.Must(t, err)
			info := st.FixtureInfo
			if release == "2.7.7" {
				info.LayoutVersion = -63
			}
			mem := memfs.New()
			o := st.Options(mem)
			o.Now = func() time.Time { return stamp }
			d, err := storage.Open(o)
			st.Must(t, err)
			defer func() { _ = d.Close() }()
			st.Must(t, d.Format(info, false))
			st.Must(t, d.SetPromisedEpoch(2))
			st.Must(t, d.SetWriterEpoch(1))
			st.Must(t, d.SetCommitted(18))
			st.Must(t, d.SetPaxos(storage.PaxosRecord{Start: 16, End: 19, InProgress: true, AcceptedIn: 2}))
			const headerLen = 8
			for _, seg := range []struct{ first, last storage.TxID }{{1, 3}, {4, 8}, {9, 15}} {
				w, err := d.StartSegment(seg.first, info.LayoutVersion)
				st.Must(t, err)
				st.Must(t, w.Append([]byte(want[storage.FinalizedName(seg.first, seg.last)][headerLen:])))
				st.Must(t, w.Sync())
				st.Must(t, w.Close())
				st.Finalize(t, d, seg.first, seg.last)
			}
			w, err := d.StartSegment(16, info.LayoutVersion)
			st.Must(t, err)
			open, _, _ := strings.Cut(want[storage.InProgressName(16)], strings.Repeat("\xff", 64))
			st.Must(t, w.Append([]byte(open[headerLen:])))
			st.Must(t, w.Sync())
			st.Must(t, w.Abort())

			got := st.Tree(t, mem, st.CurrentDir)
			for name, content := range want {
				if got[name] != content {
					t.Errorf("%s differs:\n%q\nwant\n%q", name, head(got[name]), head(content))
				}
			}
			if len(got) != len(want) {
				t.Errorf("files %v, want %v", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
			}
		})
	}
}

func head(s string) string { return s[:min(len(s), 300)] }

// TestReadsVersionsOfMixedReleases: Open reads the VERSION of a JournalNode that was formatted by a client of another Hadoop release.
func TestReadsVersionsOfMixedReleases(t *testing.T) {
	for _, name := range []string{
		"hadoop-2.7.7/VERSION-jn2.7.7-formatted-by-3.4.2-client",
		"hadoop-3.4.2/VERSION-jn3.4.2-formatted-by-2.7.7-client",
	} {
		data, err := os.ReadFile(st.Testdata(t, name))
		st.Must(t, err)
		d := st.MustOpen(t, st.NewDisk(t).Put("current/VERSION", string(data)).DurableCopy())
		want := st.FixtureInfo
		want.LayoutVersion = -63
		if d.Info() != want {
			t.Errorf("%s: %v", name, d.Info())
		}
	}
}

// TestRealFileSystem: a journal works on the operating system's own file system.
func TestRealFileSystem(t *testing.T) {
	root := filepath.Join(t.TempDir(), "a", "b", "ns1")
	o := st.OsOptions(root)
	d, err := storage.Open(o)
	st.Must(t, err)
	st.Must(t, d.Format(st.FixtureInfo, false))
	if info, err := os.Stat(root + "/current"); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("current/: %v %v", info.Mode(), err)
	}
	st.Must(t, d.SetPromisedEpoch(7))
	st.Must(t, d.SetCommitted(2))
	st.Write(t, d, 1, 3)
	st.Finalize(t, d, 1, 3)
	st.Must(t, d.PreUpgrade())
	st.Must(t, d.Upgrade(storage.StorageInfo{LayoutVersion: -70, CTime: 99}))
	if ok, err := d.Rollback(); err != nil || !ok {
		t.Fatalf("rollback %v %v", ok, err)
	}
	r, err := d.OpenSegment(d.Segments()[0])
	st.Must(t, err)
	if r.File.OS() == nil || r.Size != int64(len(st.SegmentFile(1, 3))) {
		t.Errorf("size %d", r.Size)
	}
	st.Must(t, r.File.Close())
	if info, err := d.Statfs(); err != nil || info.TotalBytes == 0 {
		t.Errorf("statfs %v %v", info, err)
	}
	st.Must(t, d.Close())
	st.Must(t, d.Close())
	d, err = storage.Open(o)
	st.Must(t, err)
	defer func() { _ = d.Close() }()
	if d.Info() != st.FixtureInfo {
		t.Errorf("info %v", d.Info())
	}
	st.WantPromised(t, d, 7)
	st.WantCommitted(t, d, 2)
}

// TestGeneration: Generation changes if the directory was or may have been replaced, and only then.
func TestGeneration(t *testing.T) {
	format := func(d *storage.Dir) error { return d.Format(st.FixtureInfo, true) }
	preUpgraded := func(t *testing.T, d *storage.Dir) { st.Must(t, d.PreUpgrade()) }
	upgraded := func(t *testing.T, d *storage.Dir) { st.Must(t, d.PreUpgrade()); st.Must(t, d.Upgrade(st.UpgradedInfo)) }
	find := func(d *storage.Dir) storage.Segment { s, _, _ := d.Find(7); return s }
	tests := []struct {
		name    string
		before  func(t *testing.T, d *storage.Dir)
		fail    string // "<kind> <base name of the file>" of the operation that fails
		run     func(d *storage.Dir) error
		wantErr bool
		changes bool
	}{
		{name: "format", run: format, changes: true},
		{name: "format that fails at VERSION", fail: "rename VERSION.tmp", run: format, wantErr: true, changes: true},
		{name: "format that fails at the exchange", fail: "rename formatted.tmp", run: format, wantErr: true, changes: true},
		{name: "format refused for its content", wantErr: true,
			run: func(d *storage.Dir) error { return d.Format(st.FixtureInfo, false) }},
		{name: "format refused for its namespace", wantErr: true,
			run: func(d *storage.Dir) error { return d.Format(storage.StorageInfo{}, true) }},
		{name: "format that cannot list", fail: "readdir current", run: format, wantErr: true},
		{name: "preupgrade", run: (*storage.Dir).PreUpgrade},
		{name: "preupgrade refused", before: preUpgraded, run: (*storage.Dir).PreUpgrade, wantErr: true},
		{name: "preupgrade that fails", fail: "mkdir current", run: (*storage.Dir).PreUpgrade, wantErr: true, changes: true},
		{name: "upgrade", before: preUpgraded, run: func(d *storage.Dir) error { return d.Upgrade(st.UpgradedInfo) }, changes: true},
		{name: "upgrade refused", run: func(d *storage.Dir) error { return d.Upgrade(st.UpgradedInfo) }, wantErr: true},
		{name: "upgrade that fails at the end", before: preUpgraded, fail: "rename previous.tmp",
			run: func(d *storage.Dir) error { return d.Upgrade(st.UpgradedInfo) }, wantErr: true, changes: true},
		{name: "finalize upgrade", before: upgraded, run: (*storage.Dir).FinalizeUpgrade},
		{name: "rollback", before: upgraded, run: st.Rollback, changes: true},
		{name: "rollback that fails", before: upgraded, fail: "rename previous", run: st.Rollback, wantErr: true, changes: true},
		{name: "rollback without previous", run: st.Rollback},
		{name: "can roll back", run: canRollBack},
		{name: "promise", run: func(d *storage.Dir) error { return d.SetPromisedEpoch(9) }},
		{name: "finalize", run: func(d *storage.Dir) error { return d.Finalize(find(d), 9) }},
		{name: "failed finalize", fail: "syncdir current", wantErr: true,
			run: func(d *storage.Dir) error { return d.Finalize(find(d), 9) }},
		{name: "discard", changes: true, run: func(d *storage.Dir) error { _, err := d.Discard(4); return err }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			armed, fired := false, false
			d := st.MustOpen(t, memfs.Inject(st.Formatted(t).DurableCopy(), func(op memfs.Op) error {
				if armed && !fired && op.Kind+" "+path.Base(op.Path) == tt.fail {
					fired = true
					return errors.New("the disk fails")
				}
				return nil
			}))
			if tt.before != nil {
				tt.before(t, d)
			}
			before := d.Generation()
			if d.Generation() != before {
				t.Error("reading the generation changed it")
			}
			armed = true
			if err := tt.run(d); (err != nil) != tt.wantErr {
				t.Fatalf("error %v", err)
			}
			if fired != (tt.fail != "") {
				t.Fatalf("%q did not fail", tt.fail)
			}
			if changed := d.Generation() != before; changed != tt.changes {
				t.Errorf("generation changed: %v, want %v", changed, tt.changes)
			}
		})
	}
}

// TestGenerationChangesWhenRootAppears: Generation changes when Format takes over a directory that was missing at Open, even if it refuses
// to format it.
func TestGenerationChangesWhenRootAppears(t *testing.T) {
	mem := memfs.New()
	d := st.MustOpen(t, mem)
	before := d.Generation()
	other := st.MustOpen(t, mem)
	st.Must(t, other.Format(st.FixtureInfo, false))
	if err := d.Format(st.FixtureInfo, true); err == nil || d.Generation() != before {
		t.Errorf("Format while another process holds the lock = %v, want an error and the same generation", err)
	}
	st.Must(t, other.Close())
	if err := d.Format(st.FixtureInfo, false); err == nil || d.State() != storage.Normal || d.Generation() == before {
		t.Errorf("%v, %v, generation %d", err, d.State(), d.Generation())
	}
}

// TestOpenRemovesPreparedFilesAndMeasuresReserve: Open removes the files that an earlier process prepared, and measures the reserved disk
// space. A journal without a root directory has a promised epoch of 0.
func TestOpenRemovesPreparedFilesAndMeasuresReserve(t *testing.T) {
	d := openSpied(t, st.Formatted(t).Put("gojn.next/epoch", "6\n"))
	st.WantRootEntries(t, d.disk.Mem, "current", "in_use.lock")
	if d.added.measured != 1 {
		t.Errorf("the reserve was measured %d times", d.added.measured)
	}
	st.WantPromised(t, st.MustOpen(t, memfs.New()), 0)
}
