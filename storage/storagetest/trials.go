package storagetest

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// CheckRejectsForeignDirs checks that opening, formatting, and each function in more reject a NameNode's or DataNode's
// directory and leave it unchanged.
func (r Rig[D]) CheckRejectsForeignDirs(t *testing.T, more ...func(vfs.FS) error) {
	kinds := map[string]map[string]string{
		"NameNode":                       {"VERSION": "storageType=NAME_NODE\n", "seen_txid": "7\n"},
		"NameNode, only VERSION":         {"VERSION": "storageType = NAME_NODE\n"},
		"NameNode, VERSION emptied":      {"VERSION": "", "seen_txid": "7\n"},
		"NameNode with a journal's file": {"VERSION": "storageType=NAME_NODE\n", "seen_txid": "7\n", "last-promised-epoch": "1\n"},
		"DataNode":                       {"VERSION": "storageType=DATA_NODE\n"},
		"DataNode, VERSION lost":         {"BP-1-127.0.0.1-1": ""},
	}
	states := []string{"current", "previous", "previous.tmp", "removed.tmp", "finalized.tmp", "lastcheckpoint.tmp",
		"current previous.tmp", "current removed.tmp", "previous removed.tmp", "current finalized.tmp"}
	for kind, files := range kinds {
		for _, state := range states {
			t.Run(kind+"/"+state, func(t *testing.T) {
				disk := DiskOn(t, memfs.New())
				early := r.Core(r.open(t, disk.Mem, false))
				disk.Mkdir("current")
				for dir := range strings.FieldsSeq(state) {
					for name, text := range files {
						disk.Mkdir(dir).Put(dir+"/"+name, text)
					}
				}
				before := Tree(t, disk.Mem, RootDir)
				_, openErr := r.Open(Options(disk.Mem), false)
				errs := []error{openErr}
				for _, try := range more {
					errs = append(errs, try(disk.Mem))
				}
				formatErr := early.FormatBy(storage.StorageInfo{NamespaceID: 1}, true, storage.Origin{}, 0)
				if after := Tree(t, disk.Mem, RootDir); !maps.Equal(before, after) {
					t.Errorf("%q\nhas become %q", before, after)
				}
				for _, err := range append(errs, formatErr) {
					WantError(t, err, javaerr.InconsistentFSState, "Directory "+RootDir+" is in an inconsistent state: "+
						"Incompatible node types: storageType=JOURNAL_NODE but StorageDirectory type="+strings.ToUpper(kind[:4])+"_NODE")
				}
			})
		}
	}
}

// WhilePurging begins a purge below txid 7 and calls do before the files are removed. It checks that the segment names
// equal want after the purge, and equal restarted after a restart.
func (r Rig[D]) WhilePurging(t *testing.T, do func(*testing.T, D, *Disk), want, restarted []string) {
	mem := Formatted(t).DurableCopy()
	opened := r.open(t, mem, false)
	d := r.Core(opened)
	p, err := d.BeginPurge(7, storage.InvalidTxID)
	Must(t, err)
	if got := SegmentNames(d); !slices.Equal(got, []string{OpenSegment.Name}) {
		t.Errorf("right after the purge began, the index has %v; want only the open segment", got)
	}
	if !Exists(t, mem, RootDir+"/"+Finalized(1, 3)) {
		t.Error("a purged file was removed too early")
	}
	do(t, opened, DiskOn(t, mem))
	p.RemoveFiles()
	if r := d.EndPurge(p); len(r.Failed) > 0 {
		t.Errorf("%+v", r)
	}
	WantSet(t, "segments", SegmentNames(d), want)
	Must(t, d.Close())
	for _, left := range []*memfs.Mem{DurableCopy(mem), mem.CrashClone(nil)} {
		WantSet(t, "after a restart", SegmentNames(r.Core(r.open(t, left, false))), restarted)
	}
}

// WantOrder checks the sequence of mutating file operations that run performs on a Formatted disk. The paths in want
// are relative to RootDir.
func (r Rig[D]) WantOrder(t *testing.T, run func(D) error, want []string) {
	t.Helper()
	var ops []string
	rel := func(name string) string {
		switch name {
		case RootDir:
			return "."
		case path.Dir(RootDir):
			return ".."
		}
		return path.Clean(name[len(RootDir)+1:])
	}
	d := r.open(t, memfs.Inject(Formatted(t).DurableCopy(), func(op memfs.Op) error {
		switch op.Kind {
		case "writeat", "truncate", "sync", "syncdata", "syncdir", "remove", "removeall", "mkdir", "chmod":
			ops = append(ops, op.Kind+" "+rel(op.Path))
		case "rename":
			ops = append(ops, op.Kind+" "+rel(op.Path)+" "+rel(op.To))
		}
		return nil
	}), false)
	ops = nil
	Must(t, run(d))
	if !slices.Equal(ops, want) {
		t.Errorf("did\n%q\nwant\n%q", ops, want)
	}
}
