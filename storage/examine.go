package storage

import (
	"fmt"

	"gojn/storage/vfs"
)

// Examined is what a journal's directory holds, except for the content of its segments.
type Examined struct {
	// Info is the zero value if VERSION is missing or damaged.
	Info     StorageInfo
	Segments []Segment
	// Problems are with the directories, VERSION, the epochs, the committed txid and recovery records.
	Problems []error
}

// Examine reads a journal's directory by the rules of Open, but takes no lock and changes nothing. A directory that is missing or
// empty has no problem.
func Examine(fsys vfs.FS, root string) (e Examined) {
	d := &Dir{o: Options{Root: root}, fs: fsys}
	d.resetNumbers()
	fine := func(err error) bool {
		if err != nil {
			e.Problems = append(e.Problems, err)
		}
		return err == nil
	}
	switch state, err := d.analyze(); {
	case !fine(err):
		return e
	case state == diskNotFormatted:
		fine(d.lostVersion())
		return e
	case state != diskNormal:
		fine(fmt.Errorf("%s is in the middle of an upgrade or rollback, which the next start completes or undoes", root))
		return e
	}
	var err error
	e.Info, err = readVersion(fsys, root, d.CurrentDir())
	fine(err)
	e.Segments, err = d.listSegments()
	fine(err)
	if epochs, err := readEpochFiles(fsys, d.CurrentDir()); fine(err) {
		fine(d.checkPromise(Epoch(epochs.promised)))
	}
	records, _ := d.paxosTxIDs() // checkPromise has the error
	for _, first := range records {
		_, _, err := d.Paxos(first)
		fine(err)
	}
	return e
}
