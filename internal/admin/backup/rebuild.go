package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// A rebuild writes replacements for the entries of a chain from a damaged one on. It downloads the segments from the JournalNodes, and
// copies the images from the old entries, because the NameNodes offer only their newest.
type rebuild struct {
	chain         *chain
	live          *LiveCluster
	newestSegment *Entry // the chain's last segment, or nil if it cannot be reached

	from int // number of the first entry to replace
	// kept is the entry before from, and keptSegment the last one up to there that can precede a tail. Both are nil if from is the start.
	kept, keptSegment *Entry
	old               []*oldEntry
	head              *Entry // the last entry written, or kept
}

// An oldEntry is an entry to replace. If its entry.json is damaged, Entry has only what the data file and the remains of entry.json reveal.
type oldEntry struct {
	Entry
	damaged bool
	dataErr error // why the data file is unusable
	proven  bool  // set if the entry is known to belong to the backup's history
}

// A lossError explains why replacing the entries could lose txids that the old ones contain.
type lossError struct{ error }

func lossErrorf(format string, args ...any) error { return lossError{fmt.Errorf(format, args...)} }

// findStart searches backward from a damaged entry for a segment from which the chain can be read up to the first entry to replace.
func (r *rebuild) findStart(damaged int) error {
	r.from = damaged
	for number := damaged - 1; number >= r.chain.start.number && r.keptSegment == nil; number-- {
		e, err := r.chain.readEntry(number)
		switch {
		case filestore.IsDamage(err):
			r.from = number
			r.kept = nil
		case err != nil:
			return err
		default:
			r.kept = cmp.Or(r.kept, e)
			if e.canPrecedeTail() {
				r.keptSegment = e
			}
		}
	}
	r.head = r.kept
	return nil
}

// listOldEntries sets r.old. It identifies a damaged entry by the name of its data file, and omits it if that file is missing too.
func (r *rebuild) listOldEntries() error {
	for _, number := range r.chain.numbersFrom(r.from) {
		e, err := r.chain.readEntry(number)
		if err == nil {
			r.old = append(r.old, &oldEntry{Entry: *e})
			continue
		}
		if !filestore.IsDamage(err) {
			return err
		}
		names, err := r.chain.store.Files(r.chain.entryDir(number))
		if err != nil && !filestore.IsDamage(err) {
			return err
		}
		for _, name := range names {
			e := Entry{Number: number, Identity: r.live.identity}
			if segment, ok := storage.ParseSegmentName(strings.TrimSuffix(name, ".zst")); ok {
				e.Range = storage.Range{First: segment.First, Last: segment.Last}
			} else if _, err := fmt.Sscanf(name, "fsimage_%d", &e.Last); err == nil {
				e.First = e.Last
				e.Origin = new(Origin)
			}
			if name == e.FileName()+".zst" {
				r.old = append(r.old, &oldEntry{Entry: e, damaged: true})
			}
		}
	}
	return nil
}

// clusterHasSegments reports whether the JournalNodes have each segment of the old entries.
func (r *rebuild) clusterHasSegments(ctx context.Context) bool {
	for _, e := range r.old {
		if e.IsImage() {
			continue
		}
		r.live.ProbeSegment(ctx, e.First)
		if !slices.Contains(r.live.Quorum.Segments(), e.Range) {
			return false
		}
	}
	return true
}

// run creates dir atomically with the new entries, unless there are none. It returns a lossError if they would restore less than the old.
func (r *rebuild) run(ctx context.Context, dir string) error {
	if err := r.examine(ctx); err != nil {
		return err
	}
	var end storage.TxID
	for _, e := range r.old {
		end = max(end, e.Last)
	}
	tail, err := r.chain.newestTail(end)
	if err != nil && !filestore.IsDamage(err) {
		return err
	}
	if tail != nil && (tail.First != end+1 || tail.Identity != r.live.identity) {
		tail = nil
	}
	contiguousFrom, segments, err := r.chooseSegments(ctx, end, tail)
	if err != nil {
		return err
	}
	images, err := r.chooseImages(ctx, contiguousFrom)
	if err != nil || len(segments)+len(images) == 0 {
		return err
	}
	return filestore.CreateDirAtomically(r.chain.store, dir, func(tmp string) error {
		out := &chain{store: r.chain.store, dir: tmp}
		for _, segment := range segments {
			if err := r.writeSegment(ctx, out, segment, contiguousFrom); err != nil {
				return err
			}
		}
		// The tail can be linked to the last segment only if that has the content that the tail was saved after.
		if tail != nil && len(segments) > 0 && r.head.Last == end && r.oldSegment(r.head.Range).SHA256 != "" {
			tail.PreviousHash = r.head.hash
			if err := writeTailEntry(ctx, out, tail); err != nil {
				return err
			}
		}
		for _, old := range images {
			e := old.Entry
			e.ContiguousFrom = contiguousFrom
			if err := r.append(ctx, out, &e, func(w io.Writer) error { return r.chain.unpack(ctx, &old.Entry, w) }); err != nil {
				return err
			}
		}
		return nil
	})
}

// examine reads the data files of the old images and of the damaged entries, and finds out which entries belong to the backup's history.
// That is so for an image that a NameNode has, for a segment with a timestamp (which writeSegment compares with the cluster's), and for
// all entries that hashes link to one of these or to r.kept.
func (r *rebuild) examine(ctx context.Context) error {
	list := slices.Clone(r.old)
	if r.kept != nil {
		list = slices.Insert(list, 0, &oldEntry{Entry: *r.kept, proven: true})
	}
	for _, e := range r.old {
		if e.Identity != r.live.identity {
			return lossErrorf("entry %d belongs to a different namespace", e.Number)
		}
		if e.damaged {
			e.dataErr = r.salvage(ctx, e, list)
		} else if e.IsImage() {
			e.dataErr = r.chain.unpack(ctx, &e.Entry, io.Discard)
		}
		if ctx.Err() != nil || (e.dataErr != nil && !filestore.IsDamage(e.dataErr)) {
			return cmp.Or(context.Cause(ctx), e.dataErr)
		}
		e.proven = !e.Latest.IsZero() || (e.IsImage() && e.MD5 != "" && r.live.anyNameNodeHasImage(ctx, &e.Entry))
	}
	spread := func(i int) {
		before, after := list[i], list[i+1]
		if linked := before.hash != "" && before.hash == after.PreviousHash; linked && (before.proven || after.proven) {
			before.proven = true
			after.proven = true
		}
	}
	for i := range len(list) - 1 {
		spread(i)
	}
	for i := len(list) - 2; i >= 0; i-- {
		spread(i)
	}
	return nil
}

// salvage sets the size and the digests of the damaged entry e from its data file, which has a checksum of its own. If the remains of
// entry.json contain one of these digests, salvage also restores those links to the neighbors of e that the remains confirm.
func (r *rebuild) salvage(ctx context.Context, e *oldEntry, neighbors []*oldEntry) error {
	dir := r.chain.entryDir(e.Number)
	sum, digest := newHashingWriter(ctx), md5.New()
	err := r.chain.decompress(dir, &e.Entry, func(content io.Reader) error { return fillFrom(content)(io.MultiWriter(sum, digest)) })
	if err != nil || sum.size == 0 {
		return cmp.Or(err, io.ErrUnexpectedEOF)
	}
	e.Size = sum.size
	e.SHA256 = sum.hex()
	e.MD5 = fmt.Sprintf("%x", digest.Sum(nil))
	var remains []byte
	err = r.chain.store.Read(path.Join(dir, entryFile), func(text io.Reader) (err error) {
		remains, err = io.ReadAll(io.LimitReader(text, 1<<20))
		return err
	})
	if err != nil && !filestore.IsDamage(err) {
		return err
	}
	mentions := func(hash string) bool { return hash != "" && bytes.Contains(remains, []byte(hash)) }
	if !mentions(e.SHA256) && !mentions(e.MD5) {
		return nil
	}
	for _, n := range neighbors {
		if n.Number == e.Number-1 && mentions(n.hash) {
			e.PreviousHash = n.hash
		}
		if n.Number == e.Number+1 && mentions(n.PreviousHash) {
			e.hash = n.PreviousHash
		}
	}
	return nil
}

// oldSegment returns the old entry of a segment, or an empty one.
func (r *rebuild) oldSegment(segment storage.Range) *oldEntry {
	if i := slices.IndexFunc(r.old, func(e *oldEntry) bool { return !e.IsImage() && e.Range == segment }); i >= 0 {
		return r.old[i]
	}
	return new(oldEntry)
}

// chooseSegments returns the segments to download, which reach txid end, and the first txid of the contiguous range that they belong to.
func (r *rebuild) chooseSegments(ctx context.Context, end storage.TxID, tail *Entry) (storage.TxID, []storage.Range, error) {
	if len(r.old) == 0 {
		return 0, nil, nil
	}
	var recorded storage.TxID // only a later entry still records whether a gap preceded the damaged ones
	if tail != nil {
		recorded = tail.ContiguousFrom
	}
	for _, e := range r.old {
		recorded = cmp.Or(e.ContiguousFrom, recorded)
	}
	first := r.old[0]
	next := cmp.Or(recorded, first.First)
	if recorded == 0 && first.IsImage() {
		next++
	}
	contiguousFrom := next
	continues := false
	if r.kept != nil {
		skipsTxIDs := first.Number == r.from && first.First > r.keptSegment.Last+1
		continues = recorded == r.kept.ContiguousFrom || (recorded == 0 && !skipsTxIDs)
	}
	if continues {
		contiguousFrom = r.kept.ContiguousFrom
		next = r.keptSegment.Last + 1
	}
	segmentBeforeGap := slices.ContainsFunc(r.old, func(e *oldEntry) bool { return !e.IsImage() && e.First < next })
	imageBeforeGap := !continues && r.kept != nil && first.IsImage()
	if segmentBeforeGap || imageBeforeGap {
		return 0, nil, lossErrorf("the entries from %d on contain a gap", r.from)
	}
	var segments []storage.Range
	r.live.ProbeSegmentsFrom(ctx, next)
	for _, segment := range r.live.Quorum.Segments() {
		if segment.First == next && next <= end {
			segments = append(segments, segment)
			next = segment.Last + 1
		}
	}
	if next <= end {
		return 0, nil, lossErrorf("the JournalNodes have no segment that starts at txid %d", next)
	}

	// The old entries may be the only copy of a history that the cluster has abandoned.
	known := false
	witnesses := []*Entry{r.newestSegment}
	if continues {
		witnesses = append(witnesses, r.keptSegment)
	}
	for _, e := range witnesses {
		if e == nil {
			continue
		}
		same, err := r.live.sameHistory(ctx, r.chain, e, nil)
		if filestore.Refused(err) {
			return 0, nil, err
		}
		known = known || same
	}
	unchanged := recorded != 0 && !slices.ContainsFunc(segments, func(s storage.Range) bool { return r.oldSegment(s).SHA256 == "" })
	switch {
	case !continues || known || unchanged || len(segments) == 0:
		return contiguousFrom, segments, nil
	case slices.ContainsFunc(r.old, func(e *oldEntry) bool { return e.SHA256 != "" }):
		return 0, nil, lossErrorf("the JournalNodes no longer have the edits that show whether txid %d follows the earlier entries",
			segments[0].First)
	}
	return contiguousFrom, nil, nil // Nothing is left to retain, so the backup may as well record a gap.
}

// chooseImages returns the old images to copy. It drops an image only if its file is corrupt, or if another image can take its place.
func (r *rebuild) chooseImages(ctx context.Context, contiguousFrom storage.TxID) (images []*oldEntry, err error) {
	newest := r.live.nameNodes[0]
	for _, e := range r.old {
		switch {
		case !e.IsImage():
		case e.dataErr == nil && e.proven:
			if e.damaged {
				e.Layout = newest.layout
				e.Origin = &newest.Origin
			}
			images = append(images, e)
		case e.dataErr != nil && !errors.Is(e.dataErr, filestore.ErrNoReplica):
		case len(images) > 0 || e.Last == newest.imageTxID || r.keptEntriesAreRestorable(ctx, contiguousFrom):
		default:
			return nil, lossErrorf("%s in entry %d would be dropped, and no older fsimage replaces it: %w", e.FileName(), e.Number,
				cmp.Or(e.dataErr, errors.New("nothing shows that it belongs to this backup")))
		}
	}
	return images, nil
}

// keptEntriesAreRestorable reports whether the kept entries of a contiguous range end with an intact image and the intact edits after it.
func (r *rebuild) keptEntriesAreRestorable(ctx context.Context, contiguousFrom storage.TxID) bool {
	if r.kept == nil || r.kept.ContiguousFrom != contiguousFrom {
		return false
	}
	c := &Catalog{chain: r.chain, intact: make(map[*Entry]bool)}
	if err := c.load(ctx, func(e *Entry) bool { return e.Number == r.kept.Number }); err != nil {
		return false
	}
	entries := c.EntriesToRestore(r.keptSegment.Last)
	intact, _ := c.VerifyEntries(ctx, entries, func(int, int) {})
	return entries != nil && intact
}

// writeSegment appends the JournalNodes' copy of a segment to out. It returns a refusal if the copy differs from the old entry.
func (r *rebuild) writeSegment(ctx context.Context, out *chain, segment storage.Range, contiguousFrom storage.TxID) error {
	old := r.oldSegment(segment)
	return r.live.forEachCopy(ctx, segment, 1, func(n admin.Node, c *admin.Copy) error {
		latest, err := latestTime(c.SectionReader)
		if err != nil {
			return err
		}
		e := &Entry{Range: segment, ContiguousFrom: contiguousFrom, Layout: c.Scan.LayoutVersion, Latest: latest, Saved: old.Saved}
		if err := r.append(ctx, out, e, fillFrom(c.SectionReader)); err != nil {
			return err
		}
		if old.SHA256 != "" && old.SHA256 != e.SHA256 {
			return divergedErrorf("%s has transactions in segment %v that differ from those in the backup", n.Address, segment)
		}
		return nil
	})
}

// writeTailEntry writes only the entry.json of tail to out. It fails if another process has discarded the directory of out.
func writeTailEntry(ctx context.Context, out *chain, tail *Entry) error {
	for _, dir := range []string{out.tailsDir(), out.tailDir(tail.Last)} {
		if err := out.store.Mkdir(dir); err != nil {
			return err
		}
	}
	return out.writeEntry(ctx, out.tailDir(tail.Last), tail)
}

func (r *rebuild) append(ctx context.Context, out *chain, e *Entry, fill func(io.Writer) error) error {
	e.Identity = r.live.identity
	if err := out.append(ctx, r.head, e, fill); err != nil {
		return err
	}
	r.head = e
	return nil
}
