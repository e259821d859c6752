package storage

import (
	"fmt"

	"gojn/storage/vfs"
)

// A node changes only what is its own, and only on an order or a proof. So each rename, cut and removal of a file or directory that
// may have transactions goes through alter, which needs the reason. internal/testing/archtest checks that in the source.

// Alteration is such a change, after it was made.
type Alteration struct {
	Path string
	// What was done to it, such as "removed".
	What string
	// Reason is a NameNode's call, an operator's command, or the proof that nothing is lost.
	Reason string
	// Routine is a change that loses nothing or comes many at a time, as in each roll, purge and fetch.
	Routine bool
}

// reason is what allows an Alteration.
type reason struct {
	text    string
	routine bool
}

// onCall is the order of a NameNode's call. It also covers what completes or undoes that call after a crash.
func onCall(method string) reason { return reason{text: "a NameNode has called " + method} }

func onCommand(name string) reason { return reason{text: "an operator has run journalnode " + name} }

func onProof(format string, args ...any) reason { return reason{text: fmt.Sprintf(format, args...)} }

func (r reason) asRoutine() reason { return reason{r.text, true} }

// step is what alter does to the file or directory at path.
type step struct {
	fs   vfs.FS
	path string
	to   string   // a rename, which replaces what has that name
	file vfs.File // a cut, to size bytes
	size int64
	tree bool // a removal with all that is in it; it may be missing
}

func renaming(fsys vfs.FS, from, to string) step { return step{fs: fsys, path: from, to: to} }
func cutting(f vfs.File, size int64) step        { return step{path: f.Name(), file: f, size: size} }
func removing(fsys vfs.FS, path string) step     { return step{fs: fsys, path: path} }
func removingAll(fsys vfs.FS, path string) step  { return step{fs: fsys, path: path, tree: true} }

// alterer is Options.Altered.
type alterer func(Alteration)

// alter makes a change and reports it.
func (report alterer) alter(why reason, s step) (err error) {
	what := "removed"
	switch {
	case s.file != nil:
		what, err = fmt.Sprintf("cut to %d bytes", s.size), s.file.Truncate(s.size)
	case s.to != "":
		what, err = "renamed to "+s.to, s.fs.Rename(s.path, s.to)
	case s.tree:
		if report != nil {
			if there, err := exists(s.fs, s.path); !there && err == nil {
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

func (d *Dir) alter(why reason, s step) error { return alterer(d.o.Altered).alter(why, s) }
