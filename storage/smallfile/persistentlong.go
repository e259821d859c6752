package smallfile

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage/vfs"
)

// PersistentLong is a number that survives a power cut: decimal text in a file that is replaced as a whole (Java
// hdfs.util.PersistentLongFile). A missing file means 0. One goroutine at a time may use it.
type PersistentLong struct {
	FS   vfs.FS
	Path string

	value  int64
	cached bool // value is what the file holds, durably
	// mayRevert: the file was renamed but its directory not synced, so a power cut may bring the old value back.
	mayRevert bool
}

// Get returns the value. A file that holds no number is an error each time.
func (f *PersistentLong) Get() (int64, error) {
	if f.cached {
		return f.value, nil
	}
	value, _, err := ReadPersistentLong(f.FS, f.Path)
	if err != nil {
		return 0, err
	}
	if f.mayRevert { // nothing may be decided by a value that is not durable
		return value, f.Write(value)
	}
	f.value, f.cached = value, true
	return value, nil
}

// Set makes value durable unless it is what the file holds already. As in Java, a file that cannot be read is not
// overwritten: its value might be the greater one.
func (f *PersistentLong) Set(value int64) error {
	if f.mayRevert {
		if _, _, err := ReadPersistentLong(f.FS, f.Path); err != nil {
			return err
		}
		return f.Write(value)
	}
	old, err := f.Get()
	if err != nil || old == value {
		return err
	}
	return f.Write(value)
}

// Write makes value durable, whatever the file holds.
func (f *PersistentLong) Write(value int64) error {
	f.cached = false
	renamed, err := Replace(f.FS, f.Path, FormatLong(value))
	if renamed {
		f.mayRevert = err != nil
	}
	if err != nil {
		return err
	}
	f.value, f.cached = value, true
	return nil
}

// Cached reports whether Get needs no file.
func (f *PersistentLong) Cached() bool { return f.cached }

// Uncache makes the next Get read the file.
func (f *PersistentLong) Uncache() { f.cached = false }

// FormatLong is the content of a PersistentLong's file.
func FormatLong(value int64) []byte { return append(strconv.AppendInt(nil, value, 10), '\n') }

// ReadPersistentLong reads the number in a file; found is false and the value 0 if there is no file.
func ReadPersistentLong(fsys vfs.FS, name string) (value int64, found bool, err error) {
	data, err := Read(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	if value, err = parseLong(data); err != nil {
		if len(data) == 0 {
			return 0, false, javaerr.New(javaerr.IOException, "%s: %w in %s, which is empty", numberFormat, &EmptyError{name, err.Error()}, name)
		}
		return 0, false, javaerr.New(javaerr.IOException, "%s: %w in %s", numberFormat, err, name)
	}
	return value, true, nil
}

// EmptyError is wrapped by the error of a PersistentLong whose file is empty. Its words are Java's, which do not say so.
type EmptyError struct{ Path, words string }

func (e *EmptyError) Error() string { return e.words }

// parseLong is Java's Long.parseLong(reader.readLine()): the first line must be a number and nothing else. Negative numbers and
// leading zeros, which no JournalNode writes, are refused too: they would undo a promise.
func parseLong(data []byte) (int64, error) {
	if len(data) == 0 {
		return 0, errors.New("Cannot parse null string") //nolint:staticcheck // Java's words
	}
	line := string(data)
	if end := strings.IndexAny(line, "\r\n"); end >= 0 {
		line = line[:end]
	}
	value, err := ParseInt(line, 64)
	if err == nil && (value < 0 || strconv.FormatInt(value, 10) != strings.TrimPrefix(line, "+")) {
		return 0, fmt.Errorf("%w is not as a JournalNode writes it: it was changed", badNumber(line))
	}
	return value, err
}

// numberFormat is the class of what Java's parseInt and parseLong throw.
const numberFormat javaerr.Class = "java.lang.NumberFormatException"

// ParseInt is Java's Integer.parseInt (bits 32) or Long.parseLong (bits 64), with its NumberFormatException.
func ParseInt(s string, bits int) (int64, error) {
	n, err := strconv.ParseInt(s, 10, bits)
	if err != nil {
		return 0, badNumber(s)
	}
	return n, nil
}

// badNumber is Java's NumberFormatException.forInputString, with at most 100 bytes of the input.
func badNumber(s string) error {
	const most = 100
	if len(s) > most {
		s = s[:most] + "..."
	}
	return javaerr.New(numberFormat, "For input string: \"%s\"", strings.ToValidUTF8(s, "\uFFFD"))
}
