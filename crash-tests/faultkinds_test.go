package crashtests

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"

	"gojn/storage/vfs/memfs"
)

// A fault describes a disk failure that begins at one operation.
type fault struct {
	name string
	err  error // an errno, possibly wrapped in a vfs.Torn or vfs.Lost
	// persistsFor reports whether op fails while the fault lasts. If lasting is nil, only a single operation fails.
	persistsFor func(op memfs.Op) bool
}

func (f fault) String() string { return f.name }

// transientFaults returns the faults that affect op alone: the errors that the kernel may return for it, short writes,
// and syncs that fail as on Linux, which marks the unwritten pages clean.
func transientFaults(op memfs.Op, seed uint64) []fault {
	r := rand.New(rand.NewPCG(seed, uint64(op.N)))
	var list []fault
	for _, errno := range errnos(op.Kind) {
		list = append(list, fault{name: errno.Error(), err: errno})
	}
	short := func(errno syscall.Errno) {
		n := 1 + r.IntN(1<<(1+r.IntN(20))) // any order of magnitude up to 1 MiB, the size of the padding
		list = append(list, fault{name: fmt.Sprintf("%v after %d bytes", errno, n), err: &memfs.Torn{Bytes: n, Err: errno}})
	}
	switch op.Kind {
	case "writeat":
		short(syscall.EIO)
		short(syscall.ENOSPC)
	case "sync", "syncdata":
		list = append(list,
			fault{name: "EIO, all pages lost", err: &memfs.Lost{Err: syscall.EIO}},
			fault{name: "EIO, some pages lost", err: &memfs.Lost{Err: syscall.EIO, Keep: func() bool { return r.IntN(2) == 0 }}})
	}
	return list
}

func errnos(kind string) []syscall.Errno {
	switch kind {
	case "open":
		return []syscall.Errno{syscall.EIO, syscall.EMFILE, syscall.EROFS, syscall.ENOSPC}
	case "readdir":
		return []syscall.Errno{syscall.EIO, syscall.EMFILE}
	case "writeat", "truncate", "rename", "link", "mkdir", "mkdirall":
		return []syscall.Errno{syscall.EIO, syscall.ENOSPC, syscall.EROFS}
	case "remove", "removeall", "chmod":
		return []syscall.Errno{syscall.EIO, syscall.EROFS}
	case "sync", "syncdata", "syncdir", "close":
		return []syscall.Errno{syscall.EIO, syscall.ENOSPC}
	}
	return []syscall.Errno{syscall.EIO} // stat, fstat, readat, lock, statfs, access
}

// faultsOf returns all faults to try at op, both transient and persistent.
func faultsOf(op memfs.Op, seed uint64) []fault {
	list := transientFaults(op, seed)
	for _, f := range persistentFaults() {
		if f.persistsFor(op) { // Otherwise the fault would first take effect at a later operation.
			list = append(list, f)
		}
	}
	return list
}

// persistentFaults returns the faults that affect many operations: a disk that has disappeared, a file system remounted
// read-only, and a disk that accepts writes but fails to sync them.
func persistentFaults() []fault {
	return []fault{
		{name: "disk gone", err: syscall.EIO, persistsFor: func(op memfs.Op) bool { return op.Kind != "close" }},
		{name: "read-only", err: syscall.EROFS, persistsFor: failsWhenReadOnly},
		{name: "no sync", err: &memfs.Lost{Err: syscall.EIO}, persistsFor: func(op memfs.Op) bool {
			return strings.HasPrefix(op.Kind, "sync")
		}},
	}
}

// failsWhenReadOnly reports whether op fails on a file system that has become read-only. Syncs fail too, because data
// written earlier will never reach the disk.
func failsWhenReadOnly(op memfs.Op) bool {
	switch op.Kind {
	case "writeat", "truncate", "rename", "link", "mkdir", "mkdirall", "remove", "removeall", "chmod",
		"sync", "syncdata", "syncdir":
		return true
	case "open": // An Op lacks the open flags, but these files are opened only to be created or truncated.
		return strings.HasSuffix(op.Path, ".tmp") || strings.Contains(op.Path, ".epoch=")
	}
	return false
}

// A faultInjector injects a fault into a file system through its hook method. It is not safe for concurrent use.
type faultInjector struct {
	armed     bool
	seen      []memfs.Op // operations seen while armed
	failAt    int        // 1-based index in seen of the first operation to fail, or 0 for none
	fault     fault
	failedOps []memfs.Op // operations that failed
}

func (b *faultInjector) hook(op memfs.Op) error {
	if !b.armed {
		return nil
	}
	b.seen = append(b.seen, op)
	n := len(b.seen)
	switch {
	case b.failAt == 0 || n < b.failAt:
		return nil
	case b.fault.persistsFor == nil && n > b.failAt:
		return nil
	case b.fault.persistsFor != nil && !b.fault.persistsFor(op):
		return nil
	}
	b.failedOps = append(b.failedOps, op)
	return b.fault.err
}

// errno returns the fault's underlying errno, which the error of a failed call must mention.
func (b *faultInjector) errno() syscall.Errno {
	switch err := b.fault.err.(type) { //nolint:errorlint // it is the fault's own, not wrapped
	case syscall.Errno:
		return err
	case *memfs.Torn:
		return err.Err.(syscall.Errno) //nolint:errorlint,forcetypeassert // see once
	case *memfs.Lost:
		return err.Err.(syscall.Errno) //nolint:errorlint,forcetypeassert // see once
	}
	return 0
}
