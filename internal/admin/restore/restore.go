package restore

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// A Plan describes a restore that is ready to be written. The files that it needs have been verified.
type Plan struct {
	Journal string `json:"journal"`
	backup.Identity
	Dir      string       `json:"dir"`
	Script   string       `json:"script"` // the path of the script that runs the steps
	TxID     storage.TxID `json:"txId"`   // last txid to restore
	Image    storage.TxID `json:"imageTxId"`
	Segments int          `json:"segments"`
	Use      JournalUse   `json:"journalUse"`
	Warnings []string     `json:"warnings"`
	Steps    []Step       `json:"steps"`
	// LastKept and FirstDropped describe the backup's operations on either side of TxID, or say why there is none.
	LastKept     string `json:"lastKept"`
	FirstDropped string `json:"firstDropped"`

	script  restoreScript
	catalog catalog
	entries []*backup.Entry // the image, then the segments
}

// A catalog adds the rules and the messages of a restore to the index of a backup.
type catalog struct{ *backup.Catalog }

// NewPlan prepares the restore of a journal's backup into dir, which must not exist. It does not create dir, and modifies
// neither the target nor the cluster.
func NewPlan(
	ctx context.Context, target *backup.Target, journal string, to Point, dir string, live LiveJournalFunc, progress func(done, total int),
) (*Plan, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		return nil, cmp.Or(err, filestore.Refusef("%s exists: specify a new directory", dir))
	}
	saved, err := target.Catalog(ctx, journal)
	if err != nil {
		return nil, err
	}
	c := catalog{saved}
	p := &Plan{Journal: journal, Dir: dir, Use: JournalReplaced, catalog: c}
	if p.TxID, p.Warnings, err = c.resolve(ctx, to); err != nil {
		return nil, c.preferAccessError(err)
	}
	for good := false; !good; { // fall back to an earlier image if one is corrupt or unreadable
		p.entries = c.EntriesToRestore(p.TxID)
		if p.entries == nil {
			return nil, c.preferAccessError(c.refuseTxID(p.TxID, to))
		}
		if good, err = c.VerifyEntries(ctx, p.entries, progress); err != nil {
			return nil, err
		}
	}
	image := p.entries[0]
	p.Identity = image.Identity
	p.Image = image.Last
	p.Segments = len(p.entries) - 1
	s := restoreScript{
		Origin:      c.origin(image),
		journal:     journal,
		editsDir:    hadoopconf.DefaultEditsDir(),
		restoredDir: dir,
		now:         time.Now(),
	}
	from, liveErr := live()
	if liveErr == nil {
		s.editsDir = from.Cluster.Settings.DirFor(from.Journal.Nameservice)
		// The restored directory is on this machine, so prefer the NameNode that runs here.
		if local, found := from.Cluster.LocalNameNode(ctx, from.Journal); found && local.ID != s.ID {
			s.ID = local.ID
			s.Host = local.Host()
			s.Dirs = nil
		}
	}
	var warning string
	switch {
	case !to.latest:
	case liveErr != nil:
		p.Use = JournalUnknown
		warning = p.unknownJournalWarning(liveErr)
	default:
		if p.Use, warning, err = p.decideJournalUse(ctx, c, from); err != nil {
			return nil, err
		}
	}
	if warning != "" {
		p.Warnings = append(p.Warnings, warning)
	}
	if last := len(p.entries) - 1; p.Use == JournalKept && p.entries[last].IsTail() {
		// Omit the saved prefix of the in-progress segment, which the NameNode would mistake for the complete segment
		// on the JournalNodes.
		p.entries = p.entries[:last]
		p.Segments--
	}
	s.use = p.Use
	p.Warnings = append(p.warnings(c), p.Warnings...)
	p.describeBoundary(ctx, c, to)
	p.script = s
	p.Script = s.scriptName()
	p.Steps = s.steps()
	return p, context.Cause(ctx)
}

// origin returns the NameNode to generate the operator's steps for. That is the NameNode that image came from, unless
// its directories or release are unknown. In that case origin uses the most recently saved image that records both or,
// failing that, image itself.
func (c catalog) origin(image *backup.Entry) backup.Origin {
	isComplete := func(o *backup.Origin) bool { return len(o.Dirs) > 0 && o.Release != "" }
	if isComplete(image.Origin) {
		return *image.Origin
	}
	for _, e := range slices.Backward(slices.Concat(c.Runs...)) {
		if e.IsImage() && isComplete(e.Origin) {
			return *e.Origin
		}
	}
	return *image.Origin
}

const nameDirAdvice = "if a NameNode still has older fsimages, save them to a new target with backup --name-dir DIR"

// refuseTxID returns a refusal that explains why txid cannot be restored.
func (c catalog) refuseTxID(txid storage.TxID, to Point) error {
	spans := c.Spans()
	switch damaged := len(c.Problems) > 0; {
	case to.latest && len(spans) > 0:
		return c.refuseLatest(fmt.Sprintf("the backup has no fsimage followed by complete edits up to its last txid, %d", txid))
	case !damaged && len(spans) > 0 && !slices.ContainsFunc(spans, func(s backup.Span) bool { return s.First <= txid }):
		return filestore.Refusef("txid %d is before the backup's first fsimage, and edits cannot be undone; %s; %s",
			txid, c.describeRestorable(), nameDirAdvice)
	}
	return filestore.Refusef("the backup has no fsimage at or below txid %d followed by complete edits up to that txid; %s",
		txid, c.describeRestorable())
}

// preferAccessError replaces a refusal with an ordinary error if any files were skipped as inaccessible. The backup may
// then well contain the restore point, and a later attempt or another user may succeed. Otherwise it returns err
// unchanged.
func (c catalog) preferAccessError(err error) error {
	if !filestore.Refused(err) || len(c.Skipped) == 0 {
		return err
	}
	err = c.Skipped[len(c.Skipped)-1] // the last file skipped is the most likely to have been needed
	if more := len(c.Skipped) - 1; more > 0 {
		err = fmt.Errorf("%w (and %d more files that cannot be read)", err, more)
	}
	if len(c.Spans()) == 0 {
		return err
	}
	return fmt.Errorf("%w; the requested restore point may need an unreadable file, so use --to TXID: %s",
		err, c.describeRestorable())
}

// describeRestorable returns text for an error message that lists the restorable txids and up to five of the backup's
// problems.
func (c catalog) describeRestorable() string {
	var ranges []string
	for _, s := range c.Spans() {
		ranges = append(ranges, "txids "+s.String())
	}
	offer := "the backup can restore " + cmp.Or(strings.Join(ranges, ", "), "nothing")
	problems := c.Problems[:min(len(c.Problems), 5)]
	return strings.Join(append([]string{offer}, problems...), "; ")
}

func (p *Plan) warnings(c catalog) []string {
	list := []string{}
	if p.Use != JournalKept {
		list = append(list, "Blocks that were already deleted cannot be recovered: their files will have missing blocks.",
			fmt.Sprintf("DataNodes will delete the blocks written after txid %d. "+
				"All later changes are lost, in the whole namespace.", p.TxID))
	}
	if slices.ContainsFunc(p.entries, func(e *backup.Entry) bool { return e.Layout != p.entries[0].Layout }) {
		list = append(list, "The fsimage and the edits have different layout versions, as during a rolling upgrade: "+
			"the NameNode may refuse them.")
	}
	for _, problem := range c.Problems {
		list = append(list, "A part of the backup that this restore does not need is corrupt: "+problem)
	}
	for _, err := range c.Skipped {
		list = append(list, fmt.Sprintf("A file that this restore does not need cannot be read: %v", err))
	}
	return list
}

// Write atomically creates the restored NameNode directory, and then writes the script beside it.
func (p *Plan) Write(ctx context.Context, progress func(done, total int)) error {
	if err := p.write(ctx, filestore.Local{FS: vfs.OS()}, progress); err != nil {
		return err
	}
	return p.writeScript()
}

func (p *Plan) write(ctx context.Context, out filestore.Store, progress func(done, total int)) error {
	defer progress(len(p.entries), len(p.entries))
	return filestore.CreateDirWithParents(out, p.Dir, func(tmp string) error {
		current := path.Join(tmp, "current")
		image := p.entries[0]
		if err := out.MkdirAll(current); err != nil {
			return err
		}
		for i, e := range p.entries {
			progress(i, len(p.entries))
			name := e.FileName()
			fill := func(w io.Writer) error { return p.catalog.Unpack(ctx, e, w) }
			// Trim the segment to the restored range. Its start may need trimming too, because a standby that tails
			// in-progress edits can checkpoint in the middle of a segment.
			part := storage.Range{First: max(e.First, p.Image+1), Last: min(e.Last, p.TxID)}
			if e != image && part != e.Range {
				name = part.Segment().Name
				fill = func(w io.Writer) error { return p.writeSegmentPart(ctx, e, part, w) }
			}
			if err := out.Write(path.Join(current, name), fill); err != nil {
				return err
			}
		}
		seenTxID := min(p.TxID, p.entries[len(p.entries)-1].Last)
		return cmp.Or(
			filestore.WriteText(out, current, image.FileName()+".md5", image.MD5+" *"+image.FileName()+"\n"),
			filestore.WriteText(out, current, "seen_txid", fmt.Sprintf("%d\n", seenTxID)),
			filestore.WriteText(out, current, "VERSION", versionFile(image)),
			context.Cause(ctx))
	})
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

// versionFile returns the content of a NameNode's VERSION file, with the properties that
// NNStorage.setPropertiesFromFields writes.
func versionFile(image *backup.Entry) string {
	b := fmt.Appendf(nil, "storageType=NAME_NODE\nnamespaceID=%d\ncTime=%d\nlayoutVersion=%d\n",
		image.ID, image.CTime, image.Layout)
	b = smallfile.AppendProperty(b, "clusterID", image.ClusterID)
	return string(smallfile.AppendProperty(b, "blockpoolID", image.BlockPoolID))
}
