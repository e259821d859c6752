package storage

import (
	"cmp"
	"io/fs"
	"os"

	"gojn/storage/vfs"
)

// A Draft is a file that will become a segment. It is written from front to end under another name, and gets the segment's name
// only once it is durable. One goroutine at a time may use it, and it touches nothing but its own file. After an error it can only be
// closed.
type Draft struct {
	fs       vfs.FS
	path     string
	file     vfs.File // nil before the first Write, and once it is closed
	size     int64
	err      error
	finished bool
}

// NewDraft returns a draft whose first Write creates the file at path. That Write fails if the file already exists.
func NewDraft(fsys vfs.FS, path string) *Draft { return &Draft{fs: fsys, path: path} }

// Path is where the draft is written.
func (w *Draft) Path() string { return w.path }

// Size is how many bytes were written.
func (w *Draft) Size() int64 { return w.size }

// Finished reports whether Finish has succeeded.
func (w *Draft) Finished() bool { return w.finished }

// Write appends to the file.
func (w *Draft) Write(p []byte) (n int, err error) {
	if err := w.open(); err != nil {
		return 0, err
	}
	n, w.err = w.file.WriteAt(p, w.size)
	w.size += int64(n)
	return n, w.err
}

func (w *Draft) open() error {
	switch {
	case w.err == nil && w.finished:
		return fs.ErrClosed
	case w.err == nil && w.file == nil:
		w.file, w.err = w.fs.OpenFile(w.path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666)
	}
	return w.err
}

// ReadAt reads what was written, until the draft is finished or closed.
func (w *Draft) ReadAt(p []byte, off int64) (int, error) {
	if w.file == nil {
		return 0, fs.ErrClosed
	}
	return w.file.ReadAt(p, off)
}

func (w *Draft) empty() error {
	w.size, w.err = 0, w.file.Truncate(0)
	return w.err
}

// Flush syncs the bytes written so far. Calling it regularly avoids one long sync at the end, which would delay the syncs of other files.
func (w *Draft) Flush() error {
	if err := w.open(); err != nil {
		return err
	}
	w.err = w.file.Sync()
	return w.err
}

// Finish makes the content durable and closes the file.
func (w *Draft) Finish() error {
	if err := w.Flush(); err != nil {
		return err
	}
	w.file, w.err = nil, w.file.Close()
	w.finished = w.err == nil
	return w.err
}

// Close ends the draft. Its file stays, and is the caller's to remove.
func (w *Draft) Close() (err error) {
	if w.file != nil {
		err = w.file.Close()
	}
	w.file, w.err = nil, fs.ErrClosed
	return err
}

// Place renames a finished draft to the path to. The caller syncs the directory.
func (f Files) Place(why Reason, w *Draft, to string) error {
	if w.err != nil || !w.finished {
		return cmp.Or(w.err, illegalState("%s is not whole and durable", w.path))
	}
	if err := narrowTo(f.fs, w.path, to); err != nil {
		return err
	}
	return f.Move(why, w.path, to)
}
