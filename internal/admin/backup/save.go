package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/storage"
)

// Saved reports what a call of Save added to the backup, and where the backup now ends.
type Saved struct {
	Journal  string `json:"journal"`
	Segments int    `json:"segments"`
	Images   int    `json:"images"`
	Bytes    int64  `json:"bytes"` // uncompressed size

	// Last is the last txid of the saved finalized segments or, if the backup has only an image, that image's txid.
	Last storage.TxID `json:"lastTxId"`
	// LastInProgress is the last saved txid of the in-progress segment, or 0 if there is none.
	LastInProgress storage.TxID `json:"openTxId,omitempty"`
	// UpTo is a time such that every edit acknowledged before it can be restored. It is zero if this call of Save could
	// not establish such a time.
	UpTo time.Time `json:"savedUpTo,omitzero"`
	// Image is the txid of the newest image from which Last can be restored, or nil if there is none.
	Image *storage.TxID `json:"imageTxId"`
	Hash  string        `json:"hash"` // hash of the last entry
	// Problems lists conditions that limit what can be restored. Notes are only informational.
	Problems []string `json:"problems,omitempty"`
	Notes    []string `json:"notes,omitempty"`
	// Unsafe is set if the latest transaction cannot be restored because of corruption, or if the backup would be lost with the cluster.
	// An earlier value of UpTo is then void.
	Unsafe bool `json:"-"`
}

// A saver holds the state of one call of Save.
type saver struct {
	Source
	live *LiveCluster
	// result lacks the notes, which are collected in live, until summary completes it.
	result Saved
	chain  *chain
	// head is the last entry of the chain. lastSegment and lastImage are the newest segment and the newest usable image
	// since the last gap. Each may be nil. If the chain has no segment yet, lastSegment is its first image.
	head, lastSegment, lastImage *Entry
	// tail describes the saved prefix of the in-progress segment, or is nil if there is none or its metadata is
	// corrupt. tailLast is the prefix's last txid, even if the metadata is corrupt. tailValid is set if the tail
	// follows lastSegment and its file appears intact.
	tail                 *Entry
	tailLast             storage.TxID
	tailValid, wroteTail bool
	ownNamespace         bool                       // set if the target is in the namespace that is being backed up
	segments             []*Entry                   // the segments that a restore of the latest transaction may need
	damagedFrom          int                        // the lowest number of a needed entry whose entry.json is damaged, or 0
	rewoundAt            int                        // damagedFrom before the last rewind, or 0
	damaged              []*Entry                   // entries near the end of the chain whose files are missing or corrupt
	minImageTxID         storage.TxID               // older images are useless, because edits after them are lost
	localSegments        map[storage.Range]*nameDir // local directories with segments that the JournalNodes have purged
}

// newSaver returns a saver that continues the result and the notes of an earlier attempt.
func newSaver(from Source, result Saved, notes []string) *saver {
	return &saver{Source: from, live: &LiveCluster{Source: from, Notes: notes}, result: result}
}

// Save adds the committed segments and the newest image to the target, unless they are already there, and updates the
// saved prefix of the in-progress segment. It then reads back the files that a restore of the latest transaction needs, and saves
// corrupt ones again. In a continuous backup the reading continues in the background, and a later call acts on what it finds. The
// result is valid even if Save returns an error.
func (t *Target) Save(ctx context.Context, from Source, progress func(done, total int)) (Saved, error) {
	if from.Session == nil {
		from.Session = new(Session)
		defer from.Close()
	}
	if from.isOneTime() {
		from.readBack = readBack{}
	}
	result := Saved{Journal: from.Journal.ID}
	var notes []string
	for attempt := 1; ; attempt++ {
		s := newSaver(from, result, notes)
		err := s.run(ctx, t, progress)
		again := false
		if err == nil {
			again, err = s.readBackNeededFiles(ctx, progress)
		}
		if again && attempt == maxSaveAttempts {
			s.problemf("files of the backup are still corrupt after they were saved again: check the target's disk")
			s.result.Unsafe = true
		}
		if !again || attempt == maxSaveAttempts {
			return s.summary(), cmp.Or(context.Cause(ctx), err)
		}
		result = s.result
		notes = s.live.Notes
		result.UpTo = time.Time{}
	}
}

// maxSaveAttempts limits how often a one-time backup saves and reads back.
const maxSaveAttempts = 3

// summary returns the result, completed with where the backup now ends.
func (s *saver) summary() Saved {
	s.result.Notes = s.live.Notes
	if s.tailValid {
		s.result.LastInProgress = s.tail.Last
	}
	if s.lastSegment != nil && s.head != nil {
		s.result.Last = s.lastSegment.Last
		s.result.Hash = s.head.hash
	}
	if s.lastImage != nil {
		s.result.Image = &s.lastImage.Last
	}
	lacksImage := s.lastImage == nil && (s.minImageTxID > 0 || len(s.damaged) > 0)
	if lacksImage || s.result.Unsafe {
		s.result.Unsafe = true
		s.result.UpTo = time.Time{}
	}
	if s.ownNamespace && s.head != nil {
		s.problemf("the backup is not safe: %s; start a new backup in another target", ownNamespaceMessage)
		s.result.Unsafe = true // UpTo stays, so that old entries still expire.
	}
	return s.result
}

func (s *saver) notef(format string, args ...any) { s.live.notef(format, args...) }

func (s *saver) problemf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(s.result.Problems, text) {
		s.result.Problems = append(s.result.Problems, text)
	}
}

func (s *saver) run(ctx context.Context, t *Target, progress func(done, total int)) error {
	err := s.loadLatestEntries(ctx, t)
	// A target that damages whatever is written must not cause one rewind after another.
	newDamage := s.damagedFrom > 0 && (s.rewoundAt == 0 || s.damagedFrom < s.rewoundAt)
	if newDamage && (err == nil || filestore.IsDamage(err)) {
		if rewound, failed := s.rewind(ctx, t); failed != nil {
			return failed
		} else if rewound {
			rewoundAt := s.damagedFrom
			*s = *newSaver(s.Source, s.result, s.live.Notes)
			s.rewoundAt = rewoundAt
			return s.run(ctx, t, progress)
		}
	}
	if filestore.IsDamage(err) {
		s.result.Unsafe = true
		return fmt.Errorf("cannot read the backup's newest entries: %w; if the backup is corrupt, continue with a new target", err)
	} else if err != nil {
		return err
	}
	if outer := t.enclosingTarget(); outer != "" {
		s.notef("warning: %s is inside the backup in %s, so a second backup is written there: "+
			"to continue the existing backup, specify %[2]s as TARGET", t.root, outer)
	}
	if s.head == nil {
		if err := t.checkNewBackup(s.Source); err != nil {
			return err
		}
	}
	asOf, err := s.pollCluster(ctx, t)
	if err != nil {
		return err
	}
	if err := s.checkOutsideNamespace(t); err != nil {
		return err
	}
	if readable := s.live.Quorum.Count(func(n admin.Node) bool { return n.Formatted }); readable < s.live.Quorum.Majority() {
		s.problemf("only %d of %d JournalNodes can be read: the others may have later segments",
			readable, len(s.live.Quorum.Nodes))
	}
	lastAcked, known, asOf, err := s.live.lastAcknowledged(ctx, asOf)
	if err != nil {
		return err
	}
	if err := s.repairSegments(ctx); err != nil {
		return err
	}
	continues, readErr, err := s.catchUp(ctx, lastAcked, progress)
	switch {
	case err != nil:
		return err
	case s.lastSegment == nil && s.transfer != nil:
		s.problemf(imagePendingMessage)
		return nil
	case s.lastSegment == nil:
		s.problemf("no finalized segment was found, and the backup cannot begin with an in-progress segment: " +
			"when a NameNode is active, run hdfs dfsadmin -rollEdits")
		return nil
	}
	_ = s.chain.removeOldTails(s.newestEdits()) // on failure, the next backup tries again
	err = s.saveImages(ctx, continues)
	s.judgeImage(err)
	s.judgeEnd(lastAcked, known, asOf, readErr)
	return err
}

// pollCluster polls the NameNodes and the JournalNodes, and returns the time at which the JournalNodes were polled.
func (s *saver) pollCluster(ctx context.Context, t *Target) (time.Time, error) {
	if s.lastSegment != nil {
		s.live.savedLayout = s.lastSegment.Layout
	}
	polledAt, err := s.live.poll(ctx, s.hasNewImage)
	s.ownNamespace = s.live.hasNameNodeAt(t.nameNodes)
	if s.live.nameNodesDown {
		s.problemf("no NameNode can be queried: only segments are saved")
	}
	return polledAt, err
}

// sameHistory reports whether the cluster is known to contain the same transactions as the end of the backup.
func (s *saver) sameHistory(ctx context.Context) (bool, error) {
	return s.live.sameHistory(ctx, s.chain, s.lastSegment, s.lastImage)
}

// judgeImage records a problem if the saved edits have no fsimage. The caller reports saveErr itself.
func (s *saver) judgeImage(saveErr error) {
	switch {
	case s.lastImage != nil:
	case s.transfer != nil:
		s.problemf(imagePendingMessage)
	case s.minImageTxID > 0 || len(s.damaged) > 0:
		s.problemf("txid %d cannot be restored: the backup is corrupt; run a backup after the next checkpoint to save a new fsimage",
			s.newestEdits().Last)
	case saveErr == nil:
		s.problemf("txids %d-%d cannot be restored, because the backup has no fsimage for them: "+
			"run a backup after the next checkpoint and edit log roll",
			s.lastSegment.ContiguousFrom, s.lastSegment.Last)
	}
}

// judgeEnd sets Saved.UpTo if the backup has all edits that were acknowledged at the time asOf, and otherwise records why not. The
// argument known tells whether lastAcked is certain, and readErr why the in-progress segment could not be read.
func (s *saver) judgeEnd(lastAcked storage.TxID, known bool, asOf time.Time, readErr error) {
	last := s.newestEdits().Last
	aheadOfNodes := s.live.Quorum.Count(func(n admin.Node) bool { return n.Last >= last }) == 0
	switch {
	case !known && len(s.result.Problems) == 0:
		s.problemf("too few JournalNodes are healthy to confirm that the journal ends at txid %d: run journalnode status",
			last)
	case last < s.tailLast:
		s.result.Unsafe = true
		s.problemf("the saved in-progress segment up to txid %d is corrupt, and the nodes do not have all of its edits",
			s.tailLast)
	case last < lastAcked:
		s.problemf("txids %d-%d are not saved: %v; hdfs dfsadmin -rollEdits would finalize their segment",
			last+1, lastAcked, cmp.Or(readErr, errUnconfirmedEdits))
	case known && s.tailValid && aheadOfNodes && !s.wroteTail:
		s.problemf("the journal ends before txid %d, which is already in the backup: "+
			"if the cluster was restored, continue with a new target",
			last)
	case known && s.lastImage != nil:
		s.result.UpTo = asOf.UTC()
	}
}

const imagePendingMessage = "nothing can be restored until the fsimage is saved"

var errUnconfirmedEdits = errors.New(
	"too few JournalNodes confirm that these edits come from a single NameNode and follow the edits in the backup")

// newestEdits returns the saved in-progress segment if it is valid, and otherwise s.lastSegment.
func (s *saver) newestEdits() *Entry {
	if s.tailValid {
		return s.tail
	}
	return s.lastSegment
}

// catchUp saves the new finalized segments and the in-progress segment. A roll or a batch in flight may keep it from
// reaching the txid lastAcked, so it retries for a short time. It reports whether the cluster is known to share the
// backup's history, and returns any error from reading the in-progress segment separately, as readErr.
func (s *saver) catchUp(
	ctx context.Context, lastAcked storage.TxID, progress func(done, total int),
) (continues bool, readErr, err error) {
	timeLeft := 400 * time.Millisecond
	if s.isOneTime() && s.live.Quorum.Count(func(n admin.Node) bool { return n.Kind == admin.Java }) > 0 {
		timeLeft = s.live.metricsAge() // a Java JournalNode may not report a new writer's epoch yet
	}
	for pause := 20 * time.Millisecond; ; pause = min(4*pause, time.Second) {
		continues, err = s.saveSegments(ctx, continues, progress)
		if err == nil && s.lastSegment == nil {
			continues = true
			err = s.beginWithImage(ctx)
		}
		if err != nil || s.lastSegment == nil {
			return continues, nil, err
		}
		readErr = s.readInProgressSegment(ctx)
		if readErr == nil {
			err = s.saveTail(ctx, continues)
		}
		if err != nil || s.newestEdits().Last >= lastAcked || timeLeft <= 0 {
			return continues, readErr, err
		}
		timeLeft -= pause
		if err := admin.Sleep(ctx, pause); err != nil {
			return continues, readErr, err
		}
		if err := s.pollAndCheckHistory(ctx); err != nil {
			return continues, readErr, err
		}
	}
}

// pollAndCheckHistory polls the JournalNodes again. If the writer epoch has changed, the cluster may have been restored
// in the meantime, so pollAndCheckHistory also checks that it has not diverged from the backup.
func (s *saver) pollAndCheckHistory(ctx context.Context) error {
	writerEpoch := func() (newest storage.Epoch) {
		for _, n := range s.live.Quorum.Nodes {
			newest = max(newest, n.Writer)
		}
		return newest
	}
	before := writerEpoch()
	if err := s.live.PollJournalNodes(ctx); err != nil {
		return err
	}
	if writerEpoch() == before {
		return nil
	}
	if _, err := s.sameHistory(ctx); filestore.Refused(err) {
		return err
	}
	return nil
}

func (s *saver) append(ctx context.Context, e *Entry, fill func(io.Writer) error) error {
	e.Identity = s.live.identity
	if err := s.chain.append(ctx, s.head, e, fill); err != nil {
		return err
	}
	s.head = e
	s.result.Bytes += e.Size
	return nil
}
