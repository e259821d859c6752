package filestore

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"syscall"
)

// These errors mean that a file in HDFS is corrupt.
var (
	ErrChecksums = errors.New("each replica has an invalid checksum")
	ErrNoReplica = errors.New("no live DataNode has an intact replica of a block")
)

// An AccessError means that a file could not be accessed, for example because the target is unreachable or was changed
// concurrently. It does not imply that the backup is corrupt.
type AccessError struct{ Err error }

func (e AccessError) Error() string { return e.Err.Error() }

func (e AccessError) Unwrap() error { return e.Err }

// WrapAccessError wraps a store's error in an AccessError, unless the error is nil or shows that the file is missing or
// corrupt.
func WrapAccessError(err error) error {
	wrongFileType := errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.EISDIR)
	if err == nil || errors.Is(err, fs.ErrNotExist) || wrongFileType || errors.Is(err, ErrChecksums) || errors.Is(err, ErrNoReplica) {
		return err
	}
	return AccessError{Err: err}
}

// ConsumeReader calls use with the content of r. If use fails after a read error, ConsumeReader returns that read
// error, because the error from use could be mistaken for corruption.
func ConsumeReader(r io.Reader, use func(io.Reader) error) error {
	w := &errorTrackingReader{Reader: r}
	if err := use(w); err != nil {
		return cmp.Or(WrapAccessError(w.readErr), err)
	}
	return nil
}

type errorTrackingReader struct {
	io.Reader
	readErr error
}

func (w *errorTrackingReader) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && err != io.EOF {
		w.readErr = err
	}
	return n, err
}

// IsDamage reports whether err, an error from reading an entry, means that the entry is corrupt or missing rather than
// inaccessible.
func IsDamage(err error) bool { return err != nil && !errors.As(err, new(AccessError)) }
