package fsck

import (
	"cmp"
	"context"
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
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// Roots returns the absolute paths of the journal directories found at dir, which may be an edits directory, a
// journal's directory, or its current/ subdirectory. If wanted is not empty, only the journals with those IDs are
// returned. NameNode and DataNode directories are skipped.
func Roots(dir string, wanted []string) ([]string, error) {
	return rootsWith(dir, wanted, journalMarkers...)
}

// AllRoots is like Roots, but also returns unformatted directories that a node has used.
func AllRoots(dir string, wanted []string) ([]string, error) {
	return rootsWith(dir, wanted, append([]string{"in_use.lock", "gojn.reserve"}, journalMarkers...)...)
}

// journalMarkers are the names of which a formatted journal's directory contains at least one.
var journalMarkers = []string{"current", "previous", "previous.tmp", "removed.tmp"}

// MayBeJournal reports whether root is a journal's directory, or cannot be read and so might be one.
func MayBeJournal(root string) bool { return mayBeJournal(root, journalMarkers) }

func mayBeJournal(root string, markers []string) bool {
	hasMarker := slices.ContainsFunc(markers, func(name string) bool {
		_, err := os.Lstat(filepath.Join(root, name))
		return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR)
	})
	return hasMarker && filepath.Base(root) != "lost+found" && storage.CheckNodeType(vfs.OS(), root) == nil
}

func rootsWith(dir string, wanted []string, markers ...string) ([]string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	roots := []string{dir}
	if filepath.Base(dir) == "current" {
		roots[0] = filepath.Dir(dir)
	}
	nodeTypeErr := storage.CheckNodeType(vfs.OS(), roots[0])
	if !mayBeJournal(roots[0], markers) {
		roots = nil
		for _, e := range entries {
			if root := filepath.Join(dir, e.Name()); mayBeJournal(root, markers) {
				roots = append(roots, root)
			}
		}
	}
	for _, jid := range wanted {
		if !slices.ContainsFunc(roots, func(root string) bool { return filepath.Base(root) == jid }) {
			return nil, fmt.Errorf("there is no journal %s in %s", jid, dir)
		}
	}
	if len(roots) == 0 {
		return nil, cmp.Or(nodeTypeErr, fmt.Errorf("there is no journal in %s", dir))
	}
	unwanted := func(root string) bool { return len(wanted) > 0 && !slices.Contains(wanted, filepath.Base(root)) }
	return slices.DeleteFunc(roots, unwanted), nil
}

// A directory holds the state read from one journal's files, and the problems found in them.
type directory struct {
	quorum.Files
	fs   vfs.FS
	root string
	// unreadable, if not nil, explains why the directory's state could not be determined.
	unreadable error
	report     Report
	// last is the highest txid in the directory. It comes from the name of a finalized segment, or from the last
	// readable transaction of an in-progress segment.
	last storage.TxID
	// damaged lists the corrupt segments.
	damaged []storage.Segment
	// denied lists the finalized segments that the current user may not read.
	denied  []storage.Segment
	changed bool // a segment file disappeared during the check
}

// Directory checks the journal in root without locking it. If c is not nil, Directory also queries the nodes to
// distinguish a lagging directory from one that has lost edits. It returns an error only if ctx is done.
func Directory(ctx context.Context, c *admin.Cluster, root string, progress admin.Progress) (Report, error) {
	return checkDirectory(ctx, localFS(c), c, root, progress)
}

// localFS returns c.FS, or the operating system's file system if c is nil.
func localFS(c *admin.Cluster) vfs.FS {
	if c == nil {
		return vfs.OS()
	}
	return c.FS
}

func checkDirectory(ctx context.Context, fsys vfs.FS, c *admin.Cluster, root string, progress admin.Progress) (Report, error) {
	d, err := readDirectory(ctx, fsys, root, progress)
	if err != nil {
		return d.report, err
	}
	return d.fullReport(newClusterView(ctx, c, d, false)), context.Cause(ctx)
}

func readDirectory(ctx context.Context, fsys vfs.FS, root string, progress admin.Progress) (*directory, error) {
	d := checkMetadataWithRetry(fsys, root)
	defer progress(len(d.Segments), len(d.Segments))
	for i, s := range d.Segments {
		if ctx.Err() != nil {
			return d, context.Cause(ctx)
		}
		progress(i, len(d.Segments))
		d.checkSegment(s)
	}
	return d, nil
}

// CheckNewest checks the metadata files of the journal in root, and then its segments from newest to oldest until ctx is
// done. It also returns the total number of segments.
func CheckNewest(ctx context.Context, root string) (Report, int) {
	d := checkMetadataWithRetry(vfs.OS(), root)
	for _, s := range slices.Backward(d.Segments) {
		if ctx.Err() == nil {
			d.checkSegment(s)
		}
	}
	return d.report, len(d.Segments)
}

func (d *directory) checkSegment(s storage.Segment) {
	r := &d.report
	txids := storage.Range{First: s.First, Last: s.Last}
	scan, err := d.checkFile(s)
	if s.InProgress && err != nil { // retry, since a batch may have arrived during the scan
		txids = storage.Range{}
		scan, err = d.checkFile(s)
	}
	d.last = max(d.last, s.Last)
	if s.InProgress && scan.HasTxns() {
		d.last = max(d.last, scan.End)
	}
	switch {
	case err == nil:
		r.Copies++
		r.Bytes += scan.EndOffset
	case errors.Is(err, fs.ErrNotExist) && isAbsent(d.fs, filepath.Join(d.root, "current", s.Name)):
		d.changed = true // the segment was finalized or purged after it was listed
	case errors.Is(err, fs.ErrNotExist), isEnvironmentError(err):
		if errors.Is(err, fs.ErrPermission) && !s.InProgress {
			d.denied = append(d.denied, s)
		}
		r.addf(d.root, Unchecked, txids, "%v", err).Next = d.recheckAdvice(err)
	default:
		d.damaged = append(d.damaged, s)
		if s.InProgress {
			d.last = max(d.last, d.lastReadable(s))
		}
		r.addf(d.root, Damaged, txids, "%v", err).Next = repairAdvice("", d.root)
	}
}

func (d *directory) lastReadable(s storage.Segment) storage.TxID {
	f, size, err := openFile(d.fs, filepath.Join(d.root, "current", s.Name))
	if err != nil {
		return 0
	}
	defer f.Close()
	return (&segmentCopy{segment: s, file: f, size: size}).lastReadable()
}

// isAbsent reports whether the named directory entry is known not to exist. A dangling symlink counts as existing.
func isAbsent(fsys vfs.FS, name string) bool {
	entries, err := fsys.ReadDir(filepath.Dir(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == filepath.Base(name) })
}

// isEnvironmentError reports whether err is a system error unrelated to a file's contents, such as a lack of permission
// or of file descriptors.
func isEnvironmentError(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && !slices.Contains([]syscall.Errno{syscall.ENOENT, syscall.EIO, syscall.EBADMSG}, errno)
}

// recheckAdvice returns the advice for a file that could not be read because of err.
func (d *directory) recheckAdvice(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return owner.Remedy(d.fs, d.root) + "; then run " + quotedCommand("fsck", d.root)
	}
	return "fix the cause, and run " + quotedCommand("fsck", d.root)
}

// checkMetadataWithRetry calls checkMetadata, and retries once if it finds a problem, because a running node may have
// changed files during the check.
func checkMetadataWithRetry(fsys vfs.FS, root string) *directory {
	if d := checkMetadata(fsys, root); d.report.OK() {
		return d
	}
	return checkMetadata(fsys, root)
}

// checkMetadata checks a journal's metadata files and the names of its segments for problems that would make a node
// refuse calls, and for gaps. It does not verify the contents of segments.
func checkMetadata(fsys vfs.FS, root string) *directory {
	d := &directory{fs: fsys, root: root, report: newReport(filepath.Base(root))}
	r := &d.report
	d.Contents, d.unreadable = storage.ViewOf(fsys, root).Contents()
	empty := errors.Is(d.VersionErr, fs.ErrNotExist) && len(d.Segments) == 0 && !d.HasPromise
	switch {
	case errors.Is(d.unreadable, storage.ErrInterrupted):
		r.addf(root, State, storage.Range{}, "%v", d.unreadable).Next = "start the node, and run " + quotedCommand("fsck", root)
		return d
	case d.unreadable != nil:
		r.addf(root, Unchecked, storage.Range{}, "%v", d.unreadable).Next = d.recheckAdvice(d.unreadable)
		return d
	case empty && isAbsent(fsys, filepath.Join(root, "previous")):
		d.unreadable = errors.New("not formatted")
		r.addf(root, State, storage.Range{}, "%v", d.unreadable).Next = "mount the node's disk; " +
			"or, with the node stopped, run 'journalnode join'"
		return d
	}
	errs := []error{d.VersionErr, d.PromisedErr, d.WriterErr, d.CommittedErr, d.Contradiction()}
	for _, record := range d.Records {
		errs = append(errs, record.Err)
	}
	for _, err := range errs {
		if isEnvironmentError(err) {
			d.unreadable = err
			r.addf(root, Unchecked, storage.Range{}, "%v", err).Next = d.recheckAdvice(err)
		} else if err != nil {
			r.addf(root, State, storage.Range{}, "%v", err).Next = repairAdvice("", root)
		}
	}
	finalized := admin.Finalized(d.Segments)
	d.ignoreRefusedStart(finalized)
	if o := d.overlap(); o != nil {
		r.addOverlap(root, o)
	}
	if len(finalized) > 0 {
		expected := storage.Range{First: finalized[0].First, Last: d.Segments[len(d.Segments)-1].First - 1}
		for _, gap := range expected.Without(finalized) {
			r.addf(root, Missing, gap, "no finalized segment contains these txids").Next = repairAdvice("", root)
		}
	}
	return d
}

// ignoreRefusedStart drops the newest segment from d.Segments if it is in progress, is empty, and does not directly
// follow a finalized segment. The other nodes may have refused to start that segment, so it does not prove that edits
// are missing. The node moves it aside at startup.
func (d *directory) ignoreRefusedStart(finalized []storage.Range) {
	open, ok := d.OpenSegment()
	followsFinalized := slices.ContainsFunc(finalized, func(r storage.Range) bool { return r.Last+1 == open.First })
	if !ok || followsFinalized || !storage.ViewOf(d.fs, d.root).LooksEmpty(open) {
		return
	}
	if scan, err := d.checkFile(open); err == nil && storage.IsEmpty(open, scan) {
		d.Segments = storage.Without(d.Segments, []storage.Segment{open})
		d.Aside = true
	}
}

func (d *directory) overlap() *storage.Overlap {
	newest, _ := d.OpenSegment()
	return storage.FindOverlap(d.Segments, newest.First)
}

// fullReport returns the directory's report, extended with the problems that would not stop a node from serving the
// journal: lost files, lost edits, and a namespace that differs from the other nodes'.
func (d *directory) fullReport(v *clusterView) Report {
	r := d.report
	r.Findings = slices.Clone(r.Findings)
	if d.unreadable != nil {
		return r
	}
	// A node that has missed a purge keeps older segments, and the gap after them is no fault.
	start := admin.Quorum{Nodes: append(slices.Clip(v.others), v.own)}.First()
	r.Findings = slices.DeleteFunc(r.Findings, func(f Finding) bool { return f.Problem == Missing && f.Range.Last < start })
	for i, f := range r.Findings {
		if f.Problem == Missing {
			r.Findings[i].Range.First = max(f.Range.First, start)
		}
	}
	if why := d.MissingFile(); why != "" {
		r.addf(d.root, Lost, storage.Range{}, "%s", why).Next = repairAdvice("", d.root)
	}
	if v.hasForeignNamespace(d) {
		f := r.addf(d.root, Differs, storage.Range{}, "its VERSION file has %s, which differs from most nodes", admin.NamespaceOf(d.Info))
		f.Next = repairAdvice("", d.root)
		return r
	}
	lacks := storage.Range{First: d.last + 1, Last: d.Committed}
	holders := v.nodesReaching(d.Committed)
	safeOnPeers := len(holders) >= v.majority() || (d.Withheld && len(holders) > 0)
	loss := v.loss(false)
	switch {
	case v.affectedBy(loss):
		txids, reason := describeLoss(loss, v.self, d.last)
		r.addf(d.root, Lost, txids, "%s", reason).Next = lossAdvice(loss, d.root)
	case d.Committed <= d.last || d.changed || safeOnPeers:
		// At worst, the directory is lagging.
	case v.pollErr != nil:
		f := r.addf(d.root, Unchecked, lacks,
			"these committed edits are missing here, and the other nodes cannot be queried for them: %v", v.pollErr)
		f.Next = "run 'journalnode fsck' with the cluster's site files"
	case len(holders) == 0:
		r.addf(d.root, Lost, lacks, "these edits are committed, but no reachable node has them").Next = adviceLastEditsLost
	default:
		f := r.addf(d.root, Lost, lacks, "they are committed, but missing on this node, and were found only on %s",
			joinWithAnd(holders))
		f.Next = "do not start a NameNode; start the nodes that are down; then " + repairAdvice("", d.root)
	}
	return r
}

// checkFile scans a segment and returns an error if it is corrupt or unreadable. An in-progress segment may end in a
// torn write.
func (d *directory) checkFile(s storage.Segment) (editlog.Scan, error) {
	f, size, err := openFile(d.fs, filepath.Join(d.root, "current", s.Name))
	if err != nil {
		return editlog.Scan{}, err
	}
	defer f.Close()
	if !s.InProgress {
		vfs.DropCache(f)
	}
	return scanFile(s, f, size)
}

func openFile(fsys vfs.FS, name string) (vfs.File, int64, error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK, opening a FIFO would hang
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func scanFile(s storage.Segment, f io.ReaderAt, size int64) (editlog.Scan, error) {
	if !s.InProgress {
		scan, err := storage.CheckFinalized(s, f, size)
		if bad, ok := errors.AsType[*storage.BadCopyError](err); ok {
			err = bad.Reason
		}
		return scan, err
	}
	scan, err := editlog.ScanSegment(f, size)
	if err != nil {
		return scan, fmt.Errorf("%s: %w", s.Name, err)
	}
	if why := scan.Covers(s.First); why != nil {
		return scan, errors.New(s.NotWhole(why))
	}
	return scan, nil
}
