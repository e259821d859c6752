package fsck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"gojn/internal/admin"
	"gojn/internal/peers"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// Roots returns the absolute directories of the journals at dir: an edits directory, a journal's, or its current/. wanted limits
// them by name, unless it is empty.
func Roots(dir string, wanted []string) ([]string, error) {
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
	if !mayBeJournal(roots[0]) {
		roots = nil
		for _, e := range entries {
			if root := filepath.Join(dir, e.Name()); e.Name() != "lost+found" && mayBeJournal(root) {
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
		return nil, fmt.Errorf("there is no journal in %s", dir)
	}
	return slices.DeleteFunc(roots, func(root string) bool { return len(wanted) > 0 && !slices.Contains(wanted, filepath.Base(root)) }), nil
}

func mayBeJournal(root string) bool {
	return slices.ContainsFunc([]string{"current", "previous", "previous.tmp"}, func(name string) bool {
		_, err := os.Stat(filepath.Join(root, name))
		return err == nil || errors.Is(err, fs.ErrPermission)
	})
}

// Directory checks the journal in root, without its lock. The error is the cause of ctx.
func Directory(ctx context.Context, root string, progress admin.Progress) (Report, error) {
	r, segments := checkNamesTwice(root)
	defer progress(len(segments), len(segments))
	for i, s := range segments {
		if ctx.Err() != nil {
			return r, context.Cause(ctx)
		}
		progress(i, len(segments))
		r.addFile(root, s)
	}
	return r, nil
}

// Newest is Directory for as many of the newest segments as can be read until ctx ends. It also returns how many there are.
func Newest(ctx context.Context, root string) (Report, int) {
	r, segments := checkNamesTwice(root)
	for _, s := range slices.Backward(segments) {
		if ctx.Err() == nil {
			r.addFile(root, s)
		}
	}
	return r, len(segments)
}

func (r *Report) addFile(root string, s storage.Segment) {
	txids := admin.Range{First: s.First, Last: s.Last}
	size, err := checkFile(root, s)
	if s.InProgress && err != nil { // a batch may have arrived while it was read
		txids = admin.Range{}
		size, err = checkFile(root, s)
	}
	switch {
	case err == nil:
		r.Copies, r.Bytes = r.Copies+1, r.Bytes+size
	case errors.Is(err, fs.ErrNotExist): // finalized or purged meanwhile
	case errors.Is(err, fs.ErrPermission):
		r.addf(root, Unchecked, txids, "%v", err)
	default:
		r.addf(root, Damaged, txids, "%v", err)
	}
}

// checkNamesTwice allows for a running node that changes files between two reads.
func checkNamesTwice(root string) (Report, []storage.Segment) {
	if r, segments := checkNames(root); r.OK() {
		return r, segments
	}
	return checkNames(root)
}

// checkNames checks all but the content of segments.
func checkNames(root string) (Report, []storage.Segment) {
	r, e := newReport(filepath.Base(root)), storage.Examine(vfs.OS(), root)
	for _, err := range e.Problems {
		r.addf(root, State, admin.Range{}, "%v", err)
	}
	if e.Info.NamespaceID == 0 && r.OK() {
		r.addf(root, State, admin.Range{}, "not formatted")
	}
	finalized := admin.Finalized(e.Segments)
	if a, b, found := admin.Overlap(finalized); found {
		r.addf(root, Disputed, b, "it overlaps segment %s", a)
	}
	if len(finalized) > 0 {
		for _, gap := range (admin.Range{First: finalized[0].First, Last: e.Segments[len(e.Segments)-1].First - 1}).Without(finalized) {
			r.addf(root, Missing, gap, "no finalized segment has them")
		}
	}
	return r, e.Segments
}

// checkFile returns the size of a segment's transactions. One in progress may end in a torn write.
func checkFile(root string, s storage.Segment) (int64, error) {
	f, err := vfs.OS().OpenFile(filepath.Join(root, "current", s.Name), os.O_RDONLY, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	if !s.InProgress {
		vfs.DropCache(f)
		scan, err := storage.CheckFinalized(s, f, info.Size())
		if bad, ok := errors.AsType[*storage.BadCopyError](err); ok {
			err = bad.Reason
		}
		return scan.EndOffset, err
	}
	scan, err := editlog.ScanSegment(f, info.Size())
	if err != nil {
		return 0, fmt.Errorf("%s: %w", s.Name, err)
	}
	if why := scan.Covers(s.First); why != nil {
		return 0, errors.New(s.NotWhole(why))
	}
	return scan.EndOffset, nil
}

// RepairDirectory replaces what Directory has found damaged or missing, and checks again. The node, of either kind, must be stopped.
// log gets why a copy was not taken.
func RepairDirectory(ctx context.Context, c *admin.Cluster, root string, found Report, progress admin.Progress, log *slog.Logger) (Report, error) {
	if !slices.ContainsFunc(found.Findings, Finding.Repairable) {
		return found, nil
	}
	if err := replace(ctx, c, root, found, progress, log); err != nil {
		return found, err
	}
	r, err := Directory(ctx, root, progress)
	r.addRepaired(found.Findings)
	return r, err
}

func replace(ctx context.Context, c *admin.Cluster, root string, found Report, progress admin.Progress, log *slog.Logger) (err error) {
	i := slices.IndexFunc(c.Journals, func(j peers.Journal) bool { return j.ID == found.Journal })
	if i < 0 {
		return fmt.Errorf("dfs.namenode.shared.edits.dir names no nodes of journal %s", found.Journal)
	}
	if err := admin.CheckOwner(vfs.OS(), root); err != nil {
		return err
	}
	local, err := c.OpenLocal(root)
	if errors.Is(err, vfs.ErrLocked) {
		return fmt.Errorf("a node has %s open: stop it, or, if it is gojn, run the command without a directory", root)
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, local.Close()) }()
	for _, f := range found.Findings {
		if f.Repairable() && f.Problem == Damaged {
			if err := local.Scrub(f.Range.Segment(), func(int) bool { return ctx.Err() == nil }); err != nil {
				return err
			}
		}
	}
	q, err := c.Look(ctx, c.Journals[i])
	if err == nil {
		_, err = local.Fetch(ctx, q, progress, log)
	}
	return err
}
