// Package formatcopy retains a copy of the journal that a format replaces, so that the format can be undone. The Java
// JournalNode deletes the old journal.
//
// Each copy is stored in gojn.replaced.<n>/ next to current/, where the Java JournalNode ignores it. It has the layout
// of a journal's directory, plus a record in replaced.json. Undoing a format creates a copy too. exchange.go creates
// and restores copies, and expiry.go deletes them.
package formatcopy

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

const (
	copyDirPrefix = "gojn.replaced."
	recordName    = "replaced.json"
)

// Read returns the copies in a journal's directory, oldest first. It does not need the directory's lock.
func Read(fsys vfs.FS, root string) ([]storage.KeptCopy, error) {
	kept, _, err := readCopies(fsys, root)
	return kept, err
}

// readCopies is like Read, but also returns the names of partly created or partly deleted copies. A copy with a corrupt
// record is retained, and its age is taken from the record's modification time.
func readCopies(fsys vfs.FS, root string) (kept []storage.KeptCopy, garbage []string, err error) {
	entries, err := fsys.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	for _, e := range entries {
		if !e.IsDir() || copyNumber(e.Name()) == 0 {
			continue
		}
		dir := root + "/" + e.Name()
		record, err := fsys.Stat(dir + "/" + recordName)
		if err == nil {
			_, err = fsys.Stat(dir + "/" + storage.CurrentName)
		}
		if errors.Is(err, fs.ErrNotExist) {
			garbage = append(garbage, e.Name())
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		text, err := smallfile.Read(fsys, dir+"/"+recordName)
		if err != nil {
			return nil, nil, err
		}
		var k storage.KeptCopy
		if err := json.Unmarshal(text, &k); err != nil {
			k = storage.KeptCopy{At: record.ModTime()}
		}
		k.Name = e.Name()
		kept = append(kept, k)
	}
	slices.SortFunc(kept, func(a, b storage.KeptCopy) int { return cmp.Compare(copyNumber(a.Name), copyNumber(b.Name)) })
	return kept, garbage, err
}

// copyNumber returns the sequence number in the name of a copy's directory, or 0 for any other name.
func copyNumber(name string) int64 {
	digits, ok := strings.CutPrefix(name, copyDirPrefix)
	if n, err := strconv.ParseUint(digits, 10, 63); ok && err == nil {
		return int64(n)
	}
	return 0
}

// nextCopyName returns a name for a new copy, numbered higher than any copy in root.
func nextCopyName(fsys vfs.FS, root string) (string, error) {
	entries, err := fsys.ReadDir(root)
	var highest int64
	for _, e := range entries {
		highest = max(highest, copyNumber(e.Name()))
	}
	return copyDirPrefix + strconv.FormatInt(highest+1, 10), err
}
