package storage

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// A format keeps the journal that it replaces in gojn.replaced.<n>/ beside current/, and so does the undo of a format. The copy
// is laid out as a journal's directory, with a record beside its current/. Java's nodes look only at names that they know.
// exchange.go makes the copies, and keeper.go deletes them.

const (
	keptPrefix = "gojn.replaced."
	recordName = "replaced.json"
)

// Summary is what the names and the small files of a journal say.
type Summary struct {
	Namespace
	LayoutVersion int32 `json:"layoutVersion"`
	CTime         int64 `json:"cTime"`
	// Votes is false if the journal is not formatted, its vote is withheld, or its epochs cannot be read.
	Votes    bool  `json:"votes"`
	Promised Epoch `json:"promisedEpoch"`
	Writer   Epoch `json:"writerEpoch"`
	// First and Last are where its segments begin and end, 0 if it has none.
	First TxID `json:"firstTxId"`
	Last  TxID `json:"lastTxId"`
}

// Namespace is the part of VERSION by which a node accepts a NameNode.
type Namespace struct {
	NamespaceID int32  `json:"namespaceID"`
	ClusterID   string `json:"clusterID"`
}

// Namespace returns whose edits the journal has.
func (s StorageInfo) Namespace() Namespace { return Namespace{s.NamespaceID, s.ClusterID} }

// Info is the journal's VERSION.
func (s Summary) Info() StorageInfo {
	return StorageInfo{LayoutVersion: s.LayoutVersion, NamespaceID: s.NamespaceID, ClusterID: s.ClusterID, CTime: s.CTime}
}

// Origin is who replaces a journal.
type Origin struct {
	// User is as the client has named itself; only Kerberos verifies it. Client is its host.
	User   string `json:"user"`
	Client string `json:"client"`
}

// Kept is the record of a copy.
type Kept struct {
	// Name is that of the copy's directory.
	Name string `json:"name"`
	Origin
	At    time.Time `json:"at"`
	Holds Summary   `json:"holds"`
	// For is the namespace of the journal that took its place.
	For Namespace `json:"for"`
	// Undo is nil for the copy of a format.
	Undo *Undo `json:"undo,omitempty"`
}

// Undo is what the undo of a format does on one node.
type Undo struct {
	// Of is the journal that comes back on all nodes.
	Of Summary `json:"of"`
	// Reused: a format has given its namespace to another journal, so the namespace does not tell the two apart.
	Reused bool `json:"reused"`
	// From is the Name of this node's copy of it, "" if there is none.
	From string `json:"from"`
	// Wiped: the journal does not vote. So it is without From.
	Wiped bool `json:"wiped"`
	// Promised is the least that it has promised afterwards.
	Promised Epoch `json:"promisedEpoch"`
}

// Replaced returns the copy with the most edits of those that formats have made since the last undo; false if none has any. A
// repeated format thus does not hide the one that matters.
func Replaced(kept []Kept) (most Kept, found bool) {
	for _, k := range slices.Backward(kept) {
		if k.Undo != nil {
			break
		}
		if k.Holds.Last > most.Holds.Last {
			most, found = k, true
		}
	}
	return most, found
}

// Summarize reads the journal in root without its lock. A segment in progress counts as one transaction. What is missing or
// damaged is left out, and so is what the disk fails to read; only that is an error.
func Summarize(fsys vfs.FS, root string) (s Summary, _ error) {
	d := &Dir{o: Options{Root: root}, fs: fsys}
	d.resetNumbers()
	info, infoErr := readVersion(fsys, root, d.CurrentDir())
	if infoErr == nil {
		s.Namespace, s.LayoutVersion, s.CTime = info.Namespace(), info.LayoutVersion, info.CTime
	}
	promised, _, promisedErr := smallfile.ReadPersistentLong(fsys, d.promised.Path)
	writer, _, writerErr := smallfile.ReadPersistentLong(fsys, d.writer.Path)
	vote, _, voteErr := d.readVote()
	s.Promised, s.Writer = Epoch(promised), Epoch(writer)
	s.Votes = errors.Join(infoErr, promisedErr, writerErr, voteErr) == nil && !vote.Withheld && writer <= promised
	entries, listErr := fsys.ReadDir(d.CurrentDir())
	if segs := segmentsOf(entries); len(segs) > 0 {
		newest := segs[len(segs)-1]
		s.First, s.Last = segs[0].First, max(newest.First, newest.Last)
	}
	for _, err := range []error{infoErr, promisedErr, writerErr, voteErr, listErr} {
		if _, ofDisk := errors.AsType[*fs.PathError](err); ofDisk && !errors.Is(err, fs.ErrNotExist) {
			return s, err
		}
	}
	return s, nil
}

// ReadKept returns the copies in a journal's directory, the oldest first. It needs no lock.
func ReadKept(fsys vfs.FS, root string) ([]Kept, error) {
	kept, _, err := readKept(fsys, root)
	return kept, err
}

// readKept also returns the names of what is no copy yet, or none any more. A copy whose record is damaged stays for its week.
func readKept(fsys vfs.FS, root string) (kept []Kept, garbage []string, err error) {
	entries, err := fsys.ReadDir(root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	for _, e := range entries {
		if !e.IsDir() || keptNumber(e.Name()) == 0 {
			continue
		}
		var k Kept
		dir := root + "/" + e.Name()
		record, err := fsys.Stat(dir + "/" + recordName)
		if err == nil {
			_, err = fsys.Stat(dir + "/" + currentName)
		}
		if errors.Is(err, fs.ErrNotExist) {
			garbage = append(garbage, e.Name())
			continue
		}
		var text []byte
		if err == nil {
			text, err = smallfile.Read(fsys, dir+"/"+recordName)
		}
		if err != nil {
			return nil, nil, err
		}
		if json.Unmarshal(text, &k) != nil {
			k = Kept{At: record.ModTime()}
		}
		k.Name = e.Name()
		kept = append(kept, k)
	}
	slices.SortFunc(kept, func(a, b Kept) int { return cmp.Compare(keptNumber(a.Name), keptNumber(b.Name)) })
	return kept, garbage, err
}

// keptNumber is 0 if name is not that of a copy.
func keptNumber(name string) int64 {
	digits, ok := strings.CutPrefix(name, keptPrefix)
	if n, valid := parseTxID(digits); ok && valid {
		return int64(n)
	}
	return 0
}

// nextKeptName is above all names in root.
func nextKeptName(fsys vfs.FS, root string) (string, error) {
	entries, err := fsys.ReadDir(root)
	var highest int64
	for _, e := range entries {
		highest = max(highest, keptNumber(e.Name()))
	}
	return keptPrefix + strconv.FormatInt(highest+1, 10), err
}
