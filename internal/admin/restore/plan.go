package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/base/compat"
	"gojn/storage"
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
	// UndoSteps undo the steps of the phases Begin and Check. There are none if the journal is kept.
	UndoSteps []Step `json:"undoSteps"`
	// LastKept and FirstDropped describe the backup's operations on either side of TxID, or say why there is none.
	LastKept     string `json:"lastKept"`
	FirstDropped string `json:"firstDropped"`
	// Confirm is the first warning if the first dropped operation may have freed blocks, and otherwise empty. It contains no name
	// from HDFS.
	Confirm string `json:"confirm,omitempty"`

	script      script
	catalog     catalog
	entries     []*backup.Entry // the image, then the segments
	omittedTail *backup.Entry   // the saved in-progress segment, if the NameNodes are to read it from the journal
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
	aboutLaterBackup, err := checkLaterBackup(target, journal, to)
	if err != nil {
		return nil, err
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
	s := newScript(c, image)
	s.journal = journal
	s.restoredDir = dir
	s.txid = p.TxID
	from, liveErr := live()
	if liveErr == nil {
		if err := s.chooseFirst(ctx, from); err != nil {
			return nil, err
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
		p.omittedTail = p.entries[last]
		p.entries = p.entries[:last]
		p.Segments--
	}
	s.use = p.Use
	p.Warnings = append(p.warnings(c), append(aboutLaterBackup, p.Warnings...)...)
	p.describeBoundary(ctx, c, to)
	s.confirmation = p.Confirm
	p.script = s
	p.Script = s.path()
	p.Steps = s.steps()
	p.UndoSteps = s.undoSteps()
	return p, context.Cause(ctx)
}

// newScript returns a script with the little that it takes from the backup: the newest Hadoop release that an fsimage records, and the
// nameservice in case the site files do not show it.
func newScript(c catalog, image *backup.Entry) script {
	s := script{nameservice: image.Origin.Nameservice, first: unknownFirstNameNode(image.Origin.Nameservice), now: time.Now()}
	for _, e := range slices.Concat(c.Runs...) {
		if e.IsImage() && e.Origin.Release != "" {
			s.release = compat.VersionOf(e.Origin.Release)
		}
	}
	return s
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
