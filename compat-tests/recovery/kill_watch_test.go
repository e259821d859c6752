package recovery

import (
	"bytes"
	bigendian "encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

// These patterns match the file names of a recovery record and of the downloaded segment that it refers to. Both appear
// only during a recovery.
const (
	recoveryRecordPattern = `^\d+$`
	downloadPattern       = `\.epoch=`
)

// recoverySteps assigns weights to patterns for the files that a takeover creates, renames, or deletes. A kill right
// after such a change falls between two steps of the recovery.
var recoverySteps = map[string]int{
	`^\d+\.tmp$`: 1, recoveryRecordPattern: 4, downloadPattern: 3, `^last-promised-epoch`: 2,
	`^edits_inprogress_\d+$`: 1, `^edits_\d+-\d+$`: 2,
}

// A dirWatcher uses inotify to observe files being created, renamed, or deleted in a journal's directories, and the
// promise being overwritten.
type dirWatcher struct{ file *os.File }

// newDirWatcher starts watching current, its parent, and its paxos subdirectory.
func newDirWatcher(current string) (*dirWatcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, err
	}
	w := &dirWatcher{file: os.NewFile(uintptr(fd), "inotify")}
	for _, dir := range []string{filepath.Dir(current), current, filepath.Join(current, "paxos")} {
		const names = unix.IN_CREATE | unix.IN_MOVED_FROM | unix.IN_MOVED_TO | unix.IN_DELETE | unix.IN_CLOSE_WRITE
		if _, err := unix.InotifyAddWatch(fd, dir, names); err != nil {
			return nil, errors.Join(&os.PathError{Op: "watch", Path: dir, Err: err}, w.file.Close())
		}
	}
	return w, nil
}

// next waits for the nth event whose file name matches. It returns false if the watcher is closed first.
func (w *dirWatcher) next(name *regexp.Regexp, nth int) bool {
	buf := make([]byte, 64<<10)
	for {
		n, err := w.file.Read(buf)
		if err != nil {
			return false
		}
		for at := 0; at+unix.SizeofInotifyEvent <= n; {
			length := int(bigendian.NativeEndian.Uint32(buf[at+12:]))
			written := bigendian.NativeEndian.Uint32(buf[at+4:])&unix.IN_CLOSE_WRITE != 0
			at += unix.SizeofInotifyEvent
			file := string(bytes.TrimRight(buf[at:at+length], "\x00"))
			if name.MatchString(file) && (!written || file == "last-promised-epoch") {
				if nth--; nth == 0 {
					return true
				}
			}
			at += length
		}
	}
}

// close stops the watcher and unblocks a pending call to next.
func (w *dirWatcher) close() error { return w.file.Close() }
