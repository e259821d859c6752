package jnserver

import (
	"gojn/jnserver/extension/adopt"
	"gojn/jnserver/extension/fetch"
	"gojn/jnserver/extension/formatcopy"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/extension/inspect"
	"gojn/storage"
)

// Dir is a journal's directory with its extensions.
type Dir struct {
	*storage.Dir
	// Access is passed to the extensions that are created later, when the journal is opened. No extension receives the
	// storage.Dir itself.
	Access    storage.Access
	Copies    *formatcopy.Copies
	Room      *fulldisk.Room
	Guard     *adopt.Guard
	Downloads *fetch.Downloads
	Disk      *inspect.Disk
}

// OpenDir is like storage.Open, but also installs the extensions.
//
// The size argument is the space to reserve for writes that must succeed on a full disk. The reserve is allocated by
// the time the first segment starts. If freeOthers is not nil, it is called on a full disk to delete expendable files
// of the other journals on that disk, and reports whether it deleted any.
func OpenDir(o storage.Options, size fulldisk.ReserveSize, freeOthers func() bool) (_ *Dir, err error) {
	d := new(Dir)
	o.Add = func(a storage.Access) storage.Extensions {
		freeSpace := func() bool {
			if a.FreePrepared() || d.Copies.Free() {
				return true
			}
			return freeOthers != nil && freeOthers()
		}
		d.Access = a
		d.Copies = formatcopy.New(a)
		d.Guard = adopt.NewGuard(a)
		d.Room = fulldisk.NewRoom(a, size, freeSpace)
		d.Downloads = fetch.NewDownloads(a, d.Room, d.Guard)
		d.Disk = inspect.NewDisk(a, d.Room, d.Guard)
		return storage.Extensions{Room: d.Room, Copies: d.Copies, PutIn: d.Guard}
	}
	d.Dir, err = storage.Open(o)
	if err != nil {
		return nil, err
	}
	return d, nil
}
