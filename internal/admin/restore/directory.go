package restore

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"time"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// rehearsalDir is the subdirectory of the restored directory for edits that only a rehearsal loads.
const rehearsalDir = "rehearsal"

// A written describes the restored directory, so that the script can check what a NameNode gets and loads.
type written struct {
	digest  string       // the SHA-256 of what sha256sum prints for the files in current/
	last    storage.TxID // the last txid in current/
	counter counter      // 0 if the journal is kept
}

// Write atomically creates the restored NameNode directory, and then writes the script beside it.
func (p *Plan) Write(ctx context.Context, progress func(done, total int)) error {
	if err := p.writeDirectory(ctx, vfs.OS(), progress); err != nil {
		return err
	}
	return p.script.write()
}

func (p *Plan) writeDirectory(ctx context.Context, fsys vfs.FS, progress func(done, total int)) error {
	defer progress(len(p.entries), len(p.entries))
	store := filestore.Local{FS: fsys}
	return filestore.CreateDirWithParents(store, p.Dir, func(tmp string) error {
		current := &dirWriter{store, path.Join(tmp, "current"), map[string][]byte{}}
		result := written{last: min(p.TxID, p.entries[len(p.entries)-1].Last)}
		var highest counter
		for i, e := range p.entries {
			progress(i, len(p.entries))
			name, err := p.writeEntry(ctx, current, e)
			if err != nil {
				return err
			}
			inFile, err := highestInFile(fsys, path.Join(current.dir, name), e.IsImage())
			if err != nil {
				return err
			}
			highest = max(highest, inFile)
		}
		if p.Use != JournalKept {
			if err := p.raiseCounters(current, highest, &result); err != nil {
				return err
			}
		}
		if p.omittedTail != nil {
			if _, err := p.writeEntry(ctx, &dirWriter{store, path.Join(tmp, rehearsalDir), map[string][]byte{}}, p.omittedTail); err != nil {
				return err
			}
		}
		image := p.entries[0]
		err := cmp.Or(
			current.writeText(image.FileName()+".md5", image.MD5+" *"+image.FileName()+"\n"),
			current.writeText("seen_txid", fmt.Sprintf("%d\n", result.last)),
			current.writeText("VERSION", versionFile(image)),
			context.Cause(ctx))
		result.digest = current.digest()
		p.script.written = result
		return err
	})
}

// writeEntry writes the part of an entry that is restored, and returns the name of the file.
func (p *Plan) writeEntry(ctx context.Context, out *dirWriter, e *backup.Entry) (string, error) {
	// A segment's start may need trimming too, because a standby that tails in-progress edits can checkpoint in the middle of a segment.
	part := storage.Range{First: max(e.First, p.Image+1), Last: min(e.Last, p.TxID)}
	if e.IsImage() || part == e.Range {
		return e.FileName(), out.write(e.FileName(), func(w io.Writer) error { return p.catalog.Unpack(ctx, e, w) })
	}
	name := part.Segment().Name
	return name, out.write(name, func(w io.Writer) error { return p.writeSegmentPart(ctx, e, part, w) })
}

func (p *Plan) writeSegmentPart(ctx context.Context, e *backup.Entry, part storage.Range, w io.Writer) error {
	out := bufio.NewWriterSize(w, 256<<10) // write errors are reported by Flush
	_, _ = out.Write(editlog.AppendHeader(nil, e.Layout))
	err := p.catalog.WalkSegment(ctx, e, func(o backup.Operation) bool {
		if o.TxID >= part.First {
			_, _ = out.Write(o.Bytes)
		}
		return o.TxID < part.Last
	})
	return cmp.Or(err, out.Flush())
}

func highestInFile(fsys vfs.FS, name string, isImage bool) (counter, error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	if isImage {
		return highestInImage(f), nil
	}
	info, err := fsys.Stat(name)
	if err != nil {
		return 0, err
	}
	return highestInSegment(f, info.Size())
}

// raiseCounters appends the segment that raises the counters above highest, and updates result.
func (p *Plan) raiseCounters(out *dirWriter, highest counter, result *written) (err error) {
	now := p.script.now
	for _, e := range slices.Concat(p.catalog.Runs...) { // The clock of a new host may not be set yet.
		now = slices.MaxFunc([]time.Time{now, e.Saved}, time.Time.Compare)
	}
	if result.counter, err = nextCounter(now, highest); err != nil {
		return err
	}
	segment, txids := result.counter.segment(p.entries[len(p.entries)-1].Layout, result.last+1)
	result.last = txids.Last
	return out.writeText(txids.Segment().Name, string(segment))
}

// A dirWriter writes files into one directory, and remembers their hashes.
type dirWriter struct {
	store  filestore.Store
	dir    string
	hashes map[string][]byte
}

func (d *dirWriter) write(name string, fill func(io.Writer) error) error {
	if err := d.store.MkdirAll(d.dir); err != nil {
		return err
	}
	hash := sha256.New()
	err := d.store.Write(path.Join(d.dir, name), func(w io.Writer) error { return fill(io.MultiWriter(w, hash)) })
	d.hashes[name] = hash.Sum(nil)
	return err
}

func (d *dirWriter) writeText(name, text string) error {
	return d.write(name, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

// digest returns what has_restored_files in the script computes.
func (d *dirWriter) digest() string {
	hash := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(d.hashes)) {
		fmt.Fprintf(hash, "%x  ./%s\n", d.hashes[name], name)
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// versionFile returns the content of a NameNode's VERSION file, with the properties that
// NNStorage.setPropertiesFromFields writes.
func versionFile(image *backup.Entry) string {
	b := fmt.Appendf(nil, "storageType=NAME_NODE\nnamespaceID=%d\ncTime=%d\nlayoutVersion=%d\n",
		image.ID, image.CTime, image.Layout)
	b = smallfile.AppendProperty(b, "clusterID", image.ClusterID)
	return string(smallfile.AppendProperty(b, "blockpoolID", image.BlockPoolID))
}
