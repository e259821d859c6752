package storage

import (
	"errors"
	"fmt"
	"io/fs"

	"gojn/storage/vfs"
)

// A node changes only its own files, and only on the order of a NameNode or an operator, or with a proof that no edit is lost. So each
// rename, truncation and removal of a file or directory that may have transactions goes through alter, which needs the reason.
// internal/testing/archtest checks that rule in the source.

// Alteration is a rename, truncation or removal that was made.
type Alteration struct {
	Path string
	// What says what was done to the file, such as "removed".
	What string
	// Reason is a NameNode's call, an operator's command, or the proof that nothing is lost.
	Reason string
	// Routine is set if the change loses nothing or is one of many, as in each roll, purge and fetch.
	Routine bool
}

// Reason is what allows an Alteration.
type Reason struct {
	text    string
	routine bool
}

// OnCall is the order of a NameNode's call. It also covers the steps that complete or undo that call after a crash.
func OnCall(method string) Reason { return Reason{text: "a NameNode has called " + method} }

// OnCommand is the order of an operator.
func OnCommand(name string) Reason { return Reason{text: "an operator has run journalnode " + name} }

// OnProof says why nothing is lost.
func OnProof(format string, args ...any) Reason { return Reason{text: fmt.Sprintf(format, args...)} }

// AsRoutine marks the change as Alteration.Routine.
func (r Reason) AsRoutine() Reason { return Reason{r.text, true} }

// step is what alter does to the file or directory at path.
type step struct {
	fs   vfs.FS
	path string
	to   string   // a rename, which replaces any file of that name
	file vfs.File // a truncation, to size bytes
	size int64
	tree bool // the removal of a whole directory, which may be missing
}

func renaming(fsys vfs.FS, from, to string) step { return step{fs: fsys, path: from, to: to} }
func cutting(f vfs.File, size int64) step        { return step{path: f.Name(), file: f, size: size} }
func removing(fsys vfs.FS, path string) step     { return step{fs: fsys, path: path} }
func removingAll(fsys vfs.FS, path string) step  { return step{fs: fsys, path: path, tree: true} }

// alterer is Options.Altered.
type alterer func(Alteration)

// alter makes a change and reports it.
func (report alterer) alter(why Reason, s step) (err error) {
	what := "removed"
	switch {
	case s.file != nil:
		what, err = fmt.Sprintf("truncated to %d bytes", s.size), s.file.Truncate(s.size)
	case s.to != "":
		what, err = "renamed to "+s.to, s.fs.Rename(s.path, s.to)
	case s.tree:
		if report != nil {
			if there, err := Exists(s.fs, s.path); !there && err == nil {
				report = nil
			}
		}
		err = s.fs.RemoveAll(s.path)
	default:
		err = s.fs.Remove(s.path)
	}
	if err == nil && report != nil {
		report(Alteration{Path: s.path, What: what, Reason: why.text, Routine: why.routine})
	}
	return err
}

// Files changes the files of a journal's directory, and remembers nothing of them. Its user holds the directory's lock.
type Files struct {
	View
	alterer
}

// FilesOf returns the Files of the journal in root. It reports no Alteration.
func FilesOf(fsys vfs.FS, root string) Files { return Files{View: ViewOf(fsys, root)} }

// Move renames a file or directory. The caller syncs the directories.
func (f Files) Move(why Reason, from, to string) error { return f.alter(why, renaming(f.fs, from, to)) }

// Delete removes a file or an empty directory. The caller syncs the directory.
func (f Files) Delete(why Reason, path string) error { return f.alter(why, removing(f.fs, path)) }

// RemoveIfThere removes a file that has no transactions.
func (f Files) RemoveIfThere(name string) error {
	err := f.fs.Remove(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (f Files) syncRoot() error { return f.fs.SyncDir(f.root) }

// SyncCurrent makes the names in current/ durable.
func (f Files) SyncCurrent() error { return f.fs.SyncDir(f.CurrentDir()) }
