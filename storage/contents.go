package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// Contents holds the values of the small files in a journal's directory, and the list of its segments. Each file is read even if other
// files cannot be. A number is 0 if its file is missing or cannot be read.
type Contents struct {
	Info             StorageInfo
	Promised, Writer Epoch
	HasPromise       bool
	Committed        TxID

	VersionErr, PromisedErr, WriterErr, CommittedErr error
	// Records are the recovery records.
	Records []RecordFile
	// Withheld is true if the journal does not vote. Marked is true if gojn.vote exists and still applies, whether it withholds or grants
	// the vote. Forgot is true if fsck --repair has withdrawn a vote that the journal had; ForgotAt is the epoch that the repair knew of at
	// that time.
	Withheld, Marked, Forgot bool
	ForgotAt                 Epoch
	Segments                 []Segment
	// Aside is true if current/ has a segment that was set aside as .empty, .stale or .trash, as a recovery does with an empty segment.
	Aside bool

	listErr, recordsErr, voteErr error
}

// RecordFile is a file in paxos/.
type RecordFile struct {
	PaxosRecord // only Start is set if Err is not nil
	Err         error
}

// ErrInterrupted is wrapped by the error of View.Contents if a start has to complete or undo something first.
var ErrInterrupted = errors.New("is in the middle of an upgrade, rollback or format, " +
	"which the JournalNode completes or undoes when it next starts")

// Contents reads the directory for an operator's command. It returns an error only if the directory as a whole cannot be judged; the errors
// of single files are in the result.
func (v View) Contents() (Contents, error) {
	c := v.read()
	for _, name := range []string{PreviousTmpName, RemovedTmpName, finalizedTmpName, checkpointTmpName, FormattedTmpName} {
		there, err := Exists(v.fs, v.Path(name))
		if there && (name != FormattedTmpName || c.VersionErr != nil) {
			_, err = v.analyze()
			err = cmp.Or(err, fmt.Errorf("%s %w", v.root, ErrInterrupted))
		}
		if err != nil {
			return Contents{Info: c.Info, VersionErr: c.VersionErr}, err
		}
	}
	return c, cmp.Or(c.listErr, c.recordsErr, c.voteErr)
}

// read reads every file that it can. A running node may change the files meanwhile, so the order matters. The committed txid is read before
// the segments are listed. The promised epoch is read after the writer's epoch and the recovery records, because a node raises the promised
// epoch first.
func (v View) read() (c Contents) {
	c.Info, c.VersionErr = v.ReadVersion()
	committed, err := smallfile.ReadBestEffortLong(v.fs, v.SegmentPath(CommittedName), int64(InvalidTxID))
	if c.CommittedErr = err; err == nil {
		c.Committed = max(TxID(committed), 0)
	}
	entries, err := v.readCurrent()
	c.Segments, c.listErr = segmentsOf(entries), unlessMissing(err)
	for _, e := range entries {
		_, suffix, _ := ParseAsideName(e.Name())
		c.Aside = c.Aside || suffix == SuffixEmpty || suffix == SuffixStale || strings.HasSuffix(e.Name(), SuffixTrash)
	}
	var records []TxID
	records, c.recordsErr = v.ListRecords()
	for _, first := range records {
		if r, found, err := v.ReadRecord(first); found || err != nil {
			r.Start = first
			c.Records = append(c.Records, RecordFile{r, err})
		}
	}
	writer, _, writerErr := v.readEpoch(WriterName)
	promised, found, promisedErr := v.readEpoch(PromisedName)
	c.Writer, c.WriterErr, c.Promised, c.PromisedErr = writer, writerErr, promised, promisedErr
	c.HasPromise = found || promisedErr != nil
	vote, err := smallfile.Read(v.fs, v.Path(VoteName))
	c.Marked, c.voteErr = err == nil && c.Writer == 0, unlessMissing(err)
	c.Withheld = !c.HasPromise || c.Marked && !strings.HasPrefix(string(vote), voteGranted+" ")
	if n, _ := fmt.Sscanf(string(vote), voteForgot, &c.ForgotAt); n == 1 {
		c.Forgot = c.Marked
	}
	return c
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Examined is what a journal's directory holds, except for the content of its segments.
type Examined struct {
	// Info is the zero value if VERSION is missing or damaged.
	Info     StorageInfo
	Segments []Segment
	// Problems are the errors found in the directories, VERSION, the epochs, the committed txid and the recovery records.
	Problems []error
}

// Examine judges the directory by the rules of Open. A directory that is missing or empty has no problem.
func (v View) Examine() (e Examined) {
	switch state, err := v.analyze(); {
	case err != nil:
		e.Problems = []error{err}
	case state == diskNotFormatted:
		e.Problems = []error{v.lostVersion()}
	case state != diskNormal:
		e.Problems = []error{fmt.Errorf("%s is in the middle of an upgrade or rollback, "+
			"which the JournalNode completes or undoes when it next starts", v.root)}
	default:
		c := v.read()
		numbers := cmp.Or(c.PromisedErr, c.WriterErr, c.CommittedErr, v.checkAbove(c.Promised, c.Writer))
		e = Examined{Info: c.Info, Segments: c.Segments, Problems: []error{c.VersionErr, c.listErr, numbers}}
		for _, r := range c.Records {
			e.Problems = append(e.Problems, r.Err)
		}
	}
	if e.Problems = slices.DeleteFunc(e.Problems, func(err error) bool { return err == nil }); len(e.Problems) == 0 {
		e.Problems = nil
	}
	return e
}

// Summary describes a journal from its small files and the names of its segments.
type Summary struct {
	Namespace
	LayoutVersion int32 `json:"layoutVersion"`
	CTime         int64 `json:"cTime"`
	// Votes is false if the journal is not formatted, its vote is withheld, or its epochs cannot be read.
	Votes    bool  `json:"votes"`
	Promised Epoch `json:"promisedEpoch"`
	Writer   Epoch `json:"writerEpoch"`
	// First and Last are the first and the last txid of the journal's segments, or 0 if there are no segments.
	First TxID `json:"firstTxId"`
	Last  TxID `json:"lastTxId"`
}

// Info is the journal's VERSION.
func (s Summary) Info() StorageInfo {
	return StorageInfo{LayoutVersion: s.LayoutVersion, NamespaceID: s.NamespaceID, ClusterID: s.ClusterID, CTime: s.CTime}
}

// Summarize returns the journal's Summary. It reads no segment, so an in-progress segment counts as one transaction. The values of missing,
// damaged and unreadable files are left out, but only a file system's failure to read is returned as an error.
func (v View) Summarize() (Summary, error) {
	c := v.read()
	s := Summary{Namespace: c.Info.Namespace(), LayoutVersion: c.Info.LayoutVersion, CTime: c.Info.CTime, Promised: c.Promised, Writer: c.Writer}
	s.Votes = cmp.Or(c.VersionErr, c.PromisedErr, c.WriterErr, c.voteErr) == nil && !c.Withheld && c.Writer <= c.Promised
	if n := len(c.Segments); n > 0 {
		s.First, s.Last = c.Segments[0].First, max(c.Segments[n-1].First, c.Segments[n-1].Last)
	}
	for _, err := range []error{c.VersionErr, c.PromisedErr, c.WriterErr, c.voteErr, c.listErr} {
		if _, ofDisk := errors.AsType[*fs.PathError](unlessMissing(err)); ofDisk {
			return s, err
		}
	}
	return s, nil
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
