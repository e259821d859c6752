package storage

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// View reads the directory of a journal. It takes no lock, changes nothing and remembers nothing, so any goroutine or process may use
// a View beside a running node.
type View struct {
	fs   vfs.FS
	root string
}

// ViewOf returns the View of the journal in root.
func ViewOf(fsys vfs.FS, root string) View { return View{fsys, root} }

// FS is the file system of the directory.
func (v View) FS() vfs.FS { return v.fs }

// Root is the journal's directory.
func (v View) Root() string { return v.root }

// Path is the path of a name in the root.
func (v View) Path(name string) string { return v.root + "/" + name }

// CurrentDir is the directory of segments and VERSION below the root.
func (v View) CurrentDir() string { return v.Path(CurrentName) }

// SegmentPath is the path of a name in current/.
func (v View) SegmentPath(name string) string { return v.CurrentDir() + "/" + name }

// ReadVersion reads and checks current/VERSION.
func (v View) ReadVersion() (StorageInfo, error) { return readVersion(v.fs, v.root, v.CurrentDir()) }

// ListSegments reads the segments of current/ from disk.
func (v View) ListSegments() ([]Segment, error) {
	entries, err := v.readCurrent()
	return segmentsOf(entries), err
}

// readCurrent lists current/, and fails as Java's FileUtil.listFiles does.
func (v View) readCurrent() ([]fs.DirEntry, error) {
	entries, err := v.fs.ReadDir(v.CurrentDir())
	if err != nil {
		return nil, invalidDir(v.CurrentDir(), err)
	}
	return entries, nil
}

// segmentsOf picks the segments out of a listing (Java FileJournalManager.matchEditLogs, except for directories that have a
// segment's name) and sorts them.
func segmentsOf(entries []fs.DirEntry) []Segment {
	segs := make([]Segment, 0, len(entries))
	for _, e := range entries {
		if s, ok := ParseSegmentName(e.Name()); ok && !e.IsDir() {
			segs = append(segs, s)
		}
	}
	slices.SortFunc(segs, CompareSegments)
	return segs
}

// Present returns fs.ErrNotExist if the file of a segment is gone. A segment that is verified needs no other check before it is relied upon.
func (v View) Present(s Segment) error {
	_, err := v.fs.Stat(v.SegmentPath(s.Name))
	return err
}

// IsFile reports whether a file of current/ is still the file that info describes, and has not been written to since.
func (v View) IsFile(name string, info fs.FileInfo) (bool, error) {
	now, err := v.fs.Stat(v.SegmentPath(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && unchanged(v.fs, info, now), err
}

func unchanged(fsys vfs.FS, before, now fs.FileInfo) bool {
	return fsys.SameFile(before, now) && before.Size() == now.Size() && before.ModTime().Equal(now.ModTime())
}

// CheckReadable returns the error of Java's listing if current/ cannot be searched, or its file system has failed. A disk that is full
// or read-only passes.
func (v View) CheckReadable() error {
	if _, err := v.fs.Stat(v.CurrentDir() + "/."); err != nil {
		return invalidDir(v.CurrentDir(), err)
	}
	// An ext4 that has shut down still answers a stat. No reader needs VERSION itself, so it may be missing or forbidden.
	f, err := v.fs.OpenFile(v.SegmentPath(VersionName), os.O_RDONLY, 0)
	if err == nil {
		_ = f.Close()
	} else if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		return invalidDir(v.CurrentDir(), err)
	}
	return nil
}

// OpenToRead opens a file, and also returns its FileInfo at that moment.
func (v View) OpenToRead(path string) (vfs.File, fs.FileInfo, error) {
	f, err := v.fs.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, info, nil
}

// OpenAsItIs opens the file of a segment, even if the segment is damaged or not verified.
func (v View) OpenAsItIs(s Segment) (*SegmentReader, error) {
	f, info, err := v.OpenToRead(v.SegmentPath(s.Name))
	if err != nil {
		return nil, err
	}
	return &SegmentReader{Segment: s, File: f, Size: info.Size(), Visible: info.Size()}, nil
}

// LooksEmpty reports whether a segment is in progress and does not begin with a transaction. It reads only one block, so the file may
// also be damaged. Such a segment does not show where the one before it ends: the other nodes may have refused its writer.
func (v View) LooksEmpty(s Segment) bool {
	if !s.InProgress {
		return false
	}
	f, info, err := v.OpenToRead(v.SegmentPath(s.Name))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	scan, err := editlog.ScanSegment(f, min(info.Size(), diskBlock))
	return err == nil && !scan.HasTxns()
}

// movedAsideName matches the name that the script of a restore gives to current/. Such names sort by time.
var movedAsideName = regexp.MustCompile(`^before-restore-\d{8}-\d{6}$`)

// MovedAside returns the name of the newest directory to which a restore has renamed current/. It returns "" if there is none, or
// if the root cannot be listed. The directory remains after the restore has finished, until an operator deletes it.
func (v View) MovedAside() string {
	entries, _ := v.fs.ReadDir(v.root)
	for _, entry := range slices.Backward(entries) {
		if entry.IsDir() && movedAsideName.MatchString(entry.Name()) {
			return entry.Name()
		}
	}
	return ""
}
