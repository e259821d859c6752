package storage

import (
	"fmt"

	"gojn/internal/base/javaerr"
)

// inconsistent is Java's InconsistentFSStateException(root, what).
func inconsistent(root, format string, args ...any) error {
	return javaerr.New(javaerr.InconsistentFSState, "Directory %s is in an inconsistent state: "+format,
		append([]any{root}, args...)...)
}

// illegalState is what Java's Preconditions.checkState throws.
func illegalState(format string, args ...any) error {
	return javaerr.New(javaerr.IllegalState, format, args...)
}

// invalidDir is the error of Java's FileUtil.listFiles.
func invalidDir(path string, cause error) error {
	return &javaerr.Error{
		Class:   javaerr.IOException,
		Message: "Invalid directory or I/O error occurred for dir: " + path,
		Cause:   cause,
	}
}

// checkLocked returns an error unless this Dir holds the lock of the directory. Where Java has an error of its own for a missing
// directory, the caller checks that first.
func (d *Dir) checkLocked() error {
	switch {
	case d.lock != nil:
		return nil
	case d.problem != nil:
		return javaerr.New(javaerr.IOException, "Directory %s is not locked by this journal and not formatted: %w",
			d.root, d.problem)
	}
	return javaerr.New(javaerr.IOException, "Directory %s is not locked by this journal and not formatted", d.root)
}

// noSuchFile is the error of Java's FileInputStream and RandomAccessFile.
func noSuchFile(path string, cause error) error {
	return &javaerr.Error{
		Class:   javaerr.FileNotFound,
		Message: path + " (No such file or directory)",
		Cause:   cause,
	}
}

// JavaString is Java's FileJournalManager.EditLogFile.toString, for messages; currentDir is the directory of the segment.
func (s Segment) JavaString(currentDir string) string {
	return s.JavaStringOf(currentDir, s.Last, false)
}

// JavaStringOf is JavaString for a segment whose end or damage is known from its content, not from its name.
func (s Segment) JavaStringOf(currentDir string, last TxID, corruptHeader bool) string {
	return fmt.Sprintf("EditLogFile(file=%s/%s,first=%019d,last=%019d,inProgress=%t,hasCorruptHeader=%t)",
		currentDir, s.Name, int64(s.First), int64(last), s.InProgress, corruptHeader)
}
