package storage

import (
	"io/fs"
	"os"

	"gojn/storage/vfs"
)

// Additions are where a Dir calls what gojn adds to Java's node (internal/addition). A Dir without them is a whole journal's directory:
// it keeps no space for a full disk, its formats delete what they replace, and files that are put in count from the next start on.
// If there are any, all three are needed. All calls come from the goroutine that uses the Dir.
type Additions struct {
	Room   Room
	Copies Copies
	PutIn  PutIn
}

// Room decides what gets the last space of a disk. A segment is urgent if it is a NameNode's first one, or the one with which
// saveNamespace ends: only an active NameNode purges, and it may take two of those before anything is old enough.
type Room interface {
	// ForPromises is the file system for everything but the bytes of edits.
	ForPromises() vfs.FS
	// Measure is called once the directory is locked.
	Measure()
	// BeforeEdits comes before edits take any space, and may refuse that.
	BeforeEdits() error
	// BeforeSegment is BeforeEdits for a new segment. finishPurges frees space; it is nil unless a purge is under way.
	BeforeSegment(urgent bool, finishPurges func() error) error
	// CreateSegment calls create until that has found room for a first block of at most size bytes, or until there is none.
	CreateSegment(urgent bool, size int, create func(size int) error) error
	// CreateCopy creates or empties the file of a recovery's download.
	CreateCopy(path string) (vfs.File, error)
	// Spare frees some space at the cost of something that is not needed, and reports whether it could.
	Spare() bool
	// NearlyFull reports whether the next segment may find no room.
	NearlyFull() bool
}

// Copies keeps what formats replace.
type Copies interface {
	// Keep is called when the new journal is ready in formatted.tmp/. exchange puts that in the place of current/; if it is nil, the
	// old journal is deleted. last is the old journal's last transaction.
	Keep(info StorageInfo, by Origin, last TxID) (exchange func() error, err error)
	// Complete completes an exchange that was interrupted. It runs before Java's rules, which would refuse the directory or call it
	// not formatted.
	Complete() (done bool, err error)
	// Load follows each reading of the directory. Between Unload and Load nothing may be deleted.
	Load()
	Unload()
}

// PutIn knows of the files that an operator has put into current/ while the Dir is open.
type PutIn interface {
	// Load is given the listing with which a formatted directory is read. Unload forgets everything.
	Load(current []fs.DirEntry) error
	Unload()
	// Waiting are the files with segments' names that are not in the index.
	Waiting() []Segment
	// Objection is why the journal must not vote although it has its epochs, and what to do; nil if it may.
	Objection() error
	// SetAside is told of a finalized file that a start leaves out, as it would cut transactions off the segment in progress. It
	// reports whether it has renamed the file.
	SetAside(Segment) bool
	// BeforePromise and BeforeWriter come before a promise, and before a writer's epoch or segment. Each may refuse that.
	BeforePromise(Epoch) error
	BeforeWriter() error
	BeforeClose()
}

// none is the additions of a Dir that has none.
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
