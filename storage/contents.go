package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// Contents is what each small file of a journal's directory says, also where others cannot be read, and the names of its segments.
// A number is 0 if its file is missing or has an error.
type Contents struct {
	Info             StorageInfo
	Promised, Writer Epoch
	HasPromise       bool
	Committed        TxID

	VersionErr, PromisedErr, WriterErr, CommittedErr error
	// Records are the recovery records.
	Records []RecordFile
	// Withheld: it does not vote. Marked: gojn.vote says that, or that it was given the vote. Forgot: Repairer.Wipe has taken a vote that
	// it had, when it knew of the epoch ForgotAt.
	Withheld, Marked, Forgot bool
	ForgotAt                 Epoch
	Segments                 []Segment
	// Aside: a segment in progress was set aside, as a recovery does with an empty one.
	Aside bool
}

// RecordFile is a file in paxos/.
type RecordFile struct {
	PaxosRecord // only Start, if there is an error
	Err         error
}

// ErrInterrupted is wrapped by the error of ReadContents if a start has to complete or undo something first.
var ErrInterrupted = errors.New("is in the middle of an upgrade, rollback or format, which the next start completes or undoes")

// ReadContents takes no lock and changes nothing. It reads the committed txid before it lists the segments. The error is why the
// directory as a whole cannot be judged.
func ReadContents(fsys vfs.FS, root string) (c Contents, err error) {
	d := &Dir{o: Options{Root: root}, fs: fsys}
	d.resetNumbers()
	c.Info, c.VersionErr = readVersion(fsys, root, d.CurrentDir())
	for _, name := range []string{previousTmpName, removedTmpName, finalizedTmpName, checkpointTmpName, formattedTmpName} {
		if there, err := exists(fsys, d.path(name)); err != nil {
			return c, err
		} else if there && (name != formattedTmpName || c.VersionErr != nil) {
			if _, err := d.analyze(); err != nil {
				return c, err
			}
			return c, fmt.Errorf("%s %w", root, ErrInterrupted)
		}
	}
	committed, committedErr := smallfile.ReadBestEffortLong(fsys, d.committed.Path, int64(InvalidTxID))
	if c.CommittedErr = committedErr; committedErr == nil {
		c.Committed = max(TxID(committed), 0)
	}
	entries, err := d.readCurrent()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, err
	}
	c.Segments = segmentsOf(entries)
	for _, e := range entries {
		_, suffix, _ := ParseAsideName(e.Name())
		c.Aside = c.Aside || suffix == SuffixEmpty || suffix == SuffixStale || strings.HasSuffix(e.Name(), SuffixTrash)
	}
	records, err := d.paxosTxIDs()
	if err != nil {
		return c, err
	}
	for _, first := range records {
		if r, found, err := d.Paxos(first); found || err != nil {
			r.Start = first
			c.Records = append(c.Records, RecordFile{r, err})
		}
	}
	// The promise comes last: a running node raises it before the others.
	writer, _, writerErr := smallfile.ReadPersistentLong(fsys, d.writer.Path)
	promised, found, promisedErr := smallfile.ReadPersistentLong(fsys, d.promised.Path)
	c.Writer, c.WriterErr, c.Promised, c.PromisedErr = Epoch(writer), writerErr, Epoch(promised), promisedErr
	c.HasPromise = found || promisedErr != nil
	vote, err := smallfile.Read(fsys, d.path(voteName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, err
	}
	c.Marked = err == nil && c.Writer == 0
	c.Withheld = !c.HasPromise || c.Marked && !strings.HasPrefix(string(vote), voteGranted+" ")
	if n, _ := fmt.Sscanf(string(vote), voteForgot, &c.ForgotAt); n == 1 {
		c.Forgot = c.Marked
	}
	return c, nil
}

// ReadNameNodeVersion reads the VERSION in dir, the current/ of a NameNode or a JournalNode.
func ReadNameNodeVersion(fsys vfs.FS, dir string) (StorageInfo, error) {
	v, err := openVersion(fsys, dir, dir)
	if err != nil {
		return StorageInfo{}, err
	}
	if v.props[keyStorageType] == "NAME_NODE" {
		v.props[keyStorageType] = nodeType
	}
	return v.info()
}
