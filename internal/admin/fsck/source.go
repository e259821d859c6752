package fsck

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"gojn/internal/admin"
	"gojn/internal/admin/owner"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/vfs"
)

// A Source provides copies of segments.
type Source interface {
	fmt.Stringer
	// Info identifies the namespace that the segments belong to.
	Info() storage.StorageInfo
	// Segments returns the segments in ascending order. Their files may be corrupt.
	Segments() []storage.Segment
	// Open returns the file of a segment and its size. The error wraps fs.ErrNotExist if there is none.
	Open(ctx context.Context, s storage.Segment) (vfs.File, int64, error)
}

// A dirSource is a Source backed by a local directory.
type dirSource struct {
	fs           vfs.FS
	name, dir    string
	info         storage.StorageInfo
	segments     []storage.Segment
	explicitFile bool // the operator named a single file rather than the directory
}

// OpenPath returns a Source for path, which may be a NameNode's directory, its current/ subdirectory, or a single
// segment file in there. The segments remain readable after the process has given up root's rights.
func OpenPath(path string) (Source, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	f := &dirSource{fs: vfs.OS(), name: path, dir: path, explicitFile: !info.IsDir()}
	if f.explicitFile {
		f.dir = filepath.Dir(path)
	} else if !isAbsent(f.fs, filepath.Join(path, "current")) {
		f.dir = filepath.Join(path, "current")
	}
	f.info, err = storage.ReadNameNodeVersion(f.fs, f.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no VERSION file, which identifies the namespace of these edits: "+
			"copy the NameNode's VERSION file along with the edits", f.dir)
	}
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(f.dir)
	for _, e := range entries {
		selected := !f.explicitFile || e.Name() == info.Name()
		if s, ok := storage.ParseSegmentName(e.Name()); ok && !e.IsDir() && selected {
			f.segments = append(f.segments, s)
		}
	}
	if err == nil && f.explicitFile && len(f.segments) == 0 {
		err = fmt.Errorf("%s is not named like a segment file, such as %s", path, storage.FinalizedName(1, 2))
	}
	sortSegments(f.segments)
	var names []string
	for _, s := range f.segments {
		names = append(names, filepath.Join(f.dir, s.Name))
	}
	f.fs = owner.KeepFiles(f.fs, names)
	return f, err
}

func (f *dirSource) String() string              { return f.name }
func (f *dirSource) Info() storage.StorageInfo   { return f.info }
func (f *dirSource) Segments() []storage.Segment { return f.segments }

func (f *dirSource) Open(_ context.Context, s storage.Segment) (vfs.File, int64, error) {
	return openFile(f.fs, filepath.Join(f.dir, s.Name))
}

// A nodeSource is a Source backed by a running JournalNode.
type nodeSource struct {
	admin.Node
	view *clusterView
}

func (n nodeSource) String() string { return n.Address }

func (n nodeSource) Info() storage.StorageInfo {
	namespace := n.view.namespaces[n.Address]
	return storage.StorageInfo{NamespaceID: namespace.ID, ClusterID: namespace.ClusterID}
}

func (n nodeSource) Segments() (segments []storage.Segment) {
	for _, r := range n.Node.Segments {
		segments = append(segments, r.Segment())
	}
	return segments
}

func (n nodeSource) Open(ctx context.Context, s storage.Segment) (vfs.File, int64, error) {
	return writeTempFile(ctx, n.view.cluster.FS, func(w io.Writer) error {
		page := peers.SegmentRequest{JournalID: n.view.journal.ID, First: s.First, StorageInfo: new(n.Info()),
			Want: peers.EvenDamaged}.Path()
		_, err := n.view.cluster.Fetcher().Fetch(ctx, n.URL+page, w)
		return err
	})
}

// A Backup provides the segments stored in a backup.
type Backup interface {
	Info() storage.StorageInfo
	Segments() []storage.Segment
	Unpack(context.Context, storage.Segment, io.Writer) error
}

type backupSource struct {
	Backup
	name string
}

// NewBackupSource returns a journal's backup as a Source.
func NewBackupSource(name string, saved Backup) Source { return backupSource{saved, name} }

func (b backupSource) String() string { return b.name }

func (b backupSource) Open(ctx context.Context, s storage.Segment) (vfs.File, int64, error) {
	return writeTempFile(ctx, vfs.OS(), func(w io.Writer) error { return b.Unpack(ctx, s, w) })
}

// abortKey is the key of a context.CancelCauseFunc in the context of a repair.
type abortKey struct{}

// writeTempFile calls fill to write an unlinked temporary file, and returns the file and its size. A fault of the temporary directory
// aborts a repair, which would otherwise go on as if the copy did not exist.
func writeTempFile(ctx context.Context, fsys vfs.FS, fill func(io.Writer) error) (vfs.File, int64, error) {
	abortRepair := func(err error) error {
		if abort, ok := ctx.Value(abortKey{}).(context.CancelCauseFunc); ok {
			abort(err)
		}
		return err
	}
	name := filepath.Join(os.TempDir(), "journalnode"+rand.Text())
	file, err := fsys.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		//nolint:errorlint // a wrapped fs.ErrNotExist would suggest that the source lacks the segment
		return nil, 0, abortRepair(fmt.Errorf("cannot create a temporary file for a segment (set TMPDIR to a writable directory): %v", err))
	}
	if err := fsys.Remove(name); err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	w := io.NewOffsetWriter(file, 0)
	if err = fill(w); errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = abortRepair(fmt.Errorf("%s has no room for a copy of a segment (free some space, or set TMPDIR): %w", os.TempDir(), err))
	}
	size, seekErr := w.Seek(0, io.SeekCurrent)
	if err = errors.Join(err, seekErr); err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, size, nil
}

func rangeOf(s storage.Segment) storage.Range { return storage.Range{First: s.First, Last: s.Last} }

func inProgress(first storage.TxID) storage.Segment {
	return storage.Segment{First: first, Last: storage.InvalidTxID, InProgress: true, Name: storage.InProgressName(first)}
}

func sortSegments(segments []storage.Segment) {
	slices.SortFunc(segments, func(a, b storage.Segment) int { return storage.CompareRanges(rangeOf(a), rangeOf(b)) })
}

// A sourceFile identifies one segment file in a Source.
type sourceFile struct {
	Source
	segment storage.Segment
}

// finalizedByRange returns the finalized segments of the sources, grouped by txid range.
func finalizedByRange(sources ...Source) map[storage.Range][]sourceFile {
	all := map[storage.Range][]sourceFile{}
	for _, source := range sources {
		for _, s := range source.Segments() {
			if !s.InProgress && 0 < s.First && s.First <= s.Last {
				all[rangeOf(s)] = append(all[rangeOf(s)], sourceFile{source, s})
			}
		}
	}
	return all
}
