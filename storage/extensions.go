package storage

import (
	"io/fs"
	"os"

	"gojn/storage/vfs"
)

// Extensions are the interfaces through which a Dir calls the features that Java's node lacks (jnserver). A Dir also works without
// them: it then keeps no space for a full disk, a format deletes the old journal, and files that an operator puts in count from the next
// start on. Options.Add must set all three fields. All calls come from the goroutine that uses the Dir.
type Extensions struct {
	Room   Room
	Copies Copies
	PutIn  PutIn
}

// Room decides which files get the last space of a disk. A segment is urgent if it is a NameNode's first segment, or the segment that
// saveNamespace starts: only an active NameNode purges, and it may need two checkpoints before any segment is old enough for a purge.
type Room interface {
	// ForPromises is the file system for everything but the bytes of edits.
	ForPromises() vfs.FS
	// Measure is called once the directory is locked.
	Measure()
	// BeforeEdits is called before edits take any space. An error refuses them.
	BeforeEdits() error
	// BeforeSegment is BeforeEdits for a new segment. finishPurges frees space; it is nil unless a purge is under way.
	BeforeSegment(urgent bool, finishPurges func() error) error
	// CreateSegment calls create until a first block of at most size bytes fits, or until no more space can be freed.
	CreateSegment(urgent bool, size int, create func(size int) error) error
	// CreateCopy creates or empties the file of a recovery's download.
	CreateCopy(path string) (vfs.File, error)
	// Spare frees some space by deleting files that the journal does not need, and reports whether it could.
	Spare() bool
	// NearlyFull reports whether the next segment may find no room.
	NearlyFull() bool
}

// Copies keeps the journals that formats replace.
type Copies interface {
	// Keep is called when the new journal is ready in formatted.tmp/. exchange puts the new journal in the place of current/. If
	// exchange is nil, the old journal is deleted. last is the old journal's last transaction.
	Keep(info StorageInfo, by Origin, last TxID) (exchange func() error, err error)
	// Complete completes an exchange that was interrupted. It runs before Java's rules for the recovery of a storage directory, which
	// would refuse the directory or call it not formatted.
	Complete() (done bool, err error)
	// Load is called after each reading of the directory. Between Unload and Load no copy may be deleted.
	Load()
	Unload()
}

// PutIn knows of the files that an operator has put into current/ while the Dir is open.
type PutIn interface {
	// Load is given the listing of current/ when a formatted directory is read. Unload forgets all files.
	Load(current []fs.DirEntry) error
	Unload()
	// Waiting are the files with segments' names that are not in the index.
	Waiting() []Segment
	// Objection returns why the journal must not vote although it has its epochs, with the remedy. It is nil if the journal may vote.
	Objection() error
	// SetAside is told of a finalized file that a start leaves out, as it would cut transactions off the segment in progress. It
	// reports whether it has renamed the file.
	SetAside(Segment) bool
	// BeforePromise is called before a promise is written, and BeforeWriter before a writer's epoch or segment. An error refuses the write.
	BeforePromise(Epoch) error
	BeforeWriter() error
	BeforeClose()
}

// none is the Room and the Copies of a Dir without extensions.
type none struct{ fs vfs.FS }

func (n none) ForPromises() vfs.FS                                        { return n.fs }
func (none) Measure()                                                     {}
func (none) BeforeEdits() error                                           { return nil }
func (none) BeforeSegment(bool, func() error) error                       { return nil }
func (none) CreateSegment(_ bool, size int, create func(int) error) error { return create(size) }
func (none) Spare() bool                                                  { return false }
func (none) NearlyFull() bool                                             { return false }
func (none) Keep(StorageInfo, Origin, TxID) (func() error, error)         { return nil, nil }
func (none) Complete() (bool, error)                                      { return false, nil }
func (none) Load()                                                        {}
func (none) Unload()                                                      {}

func (n none) CreateCopy(path string) (vfs.File, error) {
	return n.fs.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

type nothingPutIn struct{}

func (nothingPutIn) Load([]fs.DirEntry) error  { return nil }
func (nothingPutIn) Unload()                   {}
func (nothingPutIn) Waiting() []Segment        { return nil }
func (nothingPutIn) Objection() error          { return nil }
func (nothingPutIn) SetAside(Segment) bool     { return false }
func (nothingPutIn) BeforePromise(Epoch) error { return nil }
func (nothingPutIn) BeforeWriter() error       { return nil }
func (nothingPutIn) BeforeClose()              {}
