package simtests

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/sim-tests/history"
	"gojn/storage/vfs/memfs"
)

// A backupRunner runs the backup command repeatedly against one target and checks the results.
type backupRunner struct {
	*tool
	target *backup.Target
	// session, if not nil, is shared between runs, which then behave like the rounds of backup --every.
	session *backup.Session

	upgraded, refused bool
	gaps              int   // number of gaps that the command has reported
	last              int64 // last txid in the target
}

// backUp runs a Backup step. If the previous backup was refused, it switches to a new target, as an operator would.
func (w *world) backUp(s history.Step) string {
	if w.unfinished != nil {
		return skipped
	}
	if w.backups == nil {
		w.serveImages()
	} else if w.backups.finish(); w.failed() {
		return skipped
	}
	if b := w.backups; b == nil || b.refused || b.logReplaced && b.last == 0 {
		w.backups = &backupRunner{tool: w.newTool("backup"), target: backup.NewTargetInFS(memfs.New(), "/saved")}
		if b != nil {
			b.closeSession()
		}
	}
	b := w.backups
	if s.Pick%2 == 1 && b.session == nil {
		b.session = &backup.Session{OpenTarget: func(context.Context) (*backup.Target, error) { return b.target, nil }, ImageWait: time.Second}
	}
	before := w.ledger.before(math.MaxInt64)
	last, healthy := w.lastOnHealthyMajority()
	var outcome string
	b.scheduleDelay(s)
	b.start(func(ctx context.Context) { outcome = b.run(ctx, before) })
	if b.await(progressTimeout); b.isHeld() && b.isRunning() {
		return waits
	}
	if b.finish(); b.isRunning() {
		return waits
	}
	// If the log was replaced and its open segment starts within the saved range, the backup is refused only once that
	// segment is finalized. Until then, each run merely fails.
	if _, still := w.lastOnHealthyMajority(); healthy && still && !b.refused && (!b.logReplaced || outcome == done) && w.canSave(before) {
		if w.count("backup: must catch up"); b.last < last {
			w.fail(ruleKeepUp, "the backup ends with txid %d, and %d is acknowledged: %s", b.last, last, outcome)
		}
	}
	return outcome
}

// canSave reports whether the log has finalized segments after the fsimage, and each of them is intact on some healthy
// node. Otherwise a backup has to wait for a roll or a repair.
func (w *world) canSave(log decidedLog) bool {
	kept := 0
	for first, last := range log.segments {
		if first <= log.image {
			continue
		}
		if kept++; !slices.ContainsFunc(w.nodes[:w.size], func(n *node) bool { return w.isHealthy(n) && n.hasIntactSegment(first, last) }) {
			return false
		}
	}
	return kept > 0
}

// finish releases any delayed requests, waits for the current run to exit and checks its results.
func (b *backupRunner) finish() {
	b.release()
	if b.await(progressTimeout); b.isRunning() {
		b.world.fail(ruleKeepUp, "a backup does not end")
	}
	b.runChecks()
}

func (b *backupRunner) closeSession() {
	if b.session != nil {
		b.session.Close()
	}
	b.session = nil
}

// run runs one backup and queues the checks of its result. It returns the error or the problems that the command
// reported, or done if there were none.
func (b *backupRunner) run(ctx context.Context, before decidedLog) string {
	w, c := b.world, b.cluster
	look := func() (admin.Quorum, error) { return c.PollForReading(ctx, c.Journals[0]) }
	saved, err := b.target.Save(ctx, backup.Source{Cluster: c, Journal: c.Journals[0], Poll: look, Timeout: toolTimeout, Session: b.session},
		func(int, int) {})
	w.trace(" backup: %+v %v", saved, err)
	outcome := strings.Join(saved.Problems, "; ")
	if err != nil {
		outcome = err.Error()
	}
	frames, unread := b.read()
	b.queueCheck(func() {
		if unread != nil {
			w.fail(ruleComplete, "the backup cannot be read: %v", unread)
		}
		b.gaps += strings.Count(strings.Join(saved.Problems, ""), "gap: ")
		if b.checkSaved(frames); outcome == done {
			w.count("backup: succeeds")
			b.checkComplete(before)
		}
		if b.refused = filestore.Refused(err); b.refused {
			if w.count("backup: refused"); !b.logReplaced && !b.upgraded {
				w.fail(ruleOneLog, "backup refuses: %v", err)
			}
		}
	})
	return outcome
}

// read returns the transactions in the target.
func (b *backupRunner) read() (frames []history.Frame, err error) {
	if _, err := b.target.Journals(nil); err != nil {
		return nil, nil //nolint:nilerr // nothing is saved yet
	}
	saved, err := b.target.Edits(context.Background(), jid)
	if err != nil {
		return nil, err
	}
	for _, s := range saved.Segments() {
		var file bytes.Buffer
		if err := saved.Unpack(context.Background(), s, &file); err != nil {
			return nil, err
		}
		more, err := readFrames(file.Bytes(), int64(s.First), int64(s.Last))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.Name, err)
		}
		frames = append(frames, more...)
	}
	return frames, nil
}

// checkSaved checks the complete contents of the target. The txids must be consecutive except at reported gaps, and the
// backup must not have become shorter.
func (b *backupRunner) checkSaved(frames []history.Frame) {
	w, gaps, last := b.world, 0, int64(0)
	b.output = nil
	for _, f := range frames {
		if last > 0 && f.TxID != last+1 {
			if gaps++; gaps > b.gaps || f.TxID <= last {
				w.fail(ruleInOrder, "the backup has txid %d after %d", f.TxID, last)
			}
		}
		if last = f.TxID; b.gaps > 0 { // A restore never crosses a gap.
			b.output = nil
		}
		b.checkOutput(f)
	}
	if last < b.last {
		w.fail(ruleInOrder, "the backup ends with txid %d, and had %d", last, b.last)
	}
	b.last = last
}

func (b *backupRunner) checkComplete(before decidedLog) {
	for txid, e := range before.entries {
		if e.segment > 0 && txid > b.last && !b.logReplaced {
			b.world.fail(ruleComplete, "it ends with txid %d, and %d was %s", b.last, txid, e.why)
		}
	}
}

const imagePort = 9870

// serveImages starts a fake NameNode web server with the endpoints that backup uses. It serves an fsimage built from
// the ledger.
func (w *world) serveImages() {
	l, err := w.operator.listen("tcp", address(operatorHost, imagePort).String())
	if err != nil {
		panic(err)
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		info, txid := w.namespace().GetStorageInfo(), w.ledger.imageTxID()
		own := fmt.Sprintf("%d:%d:%d:%s", layoutVersion, info.GetNamespceID(), info.GetCTime(), info.GetClusterID())
		switch theirs := r.FormValue("storageInfo"); {
		case r.URL.Path == "/jmx":
			_ = json.NewEncoder(out).Encode(map[string][]map[string]string{"beans": {{"BlockPoolId": fmt.Sprint("BP-", info.GetNamespceID()),
				"SoftwareVersion": "3.4.2", "NameDirStatuses": "{}", "JournalTransactionInfo": fmt.Sprintf(`{"MostRecentCheckpointTxId":"%d"}`, txid)}}})
		case theirs != "" && theirs != own:
			http.Error(out, "This namenode has storage info "+own+" but the secondary expected "+theirs, http.StatusForbidden)
		case r.FormValue("txid") != fmt.Sprint(txid):
			out.WriteHeader(http.StatusGone)
		default:
			image, log := []byte(own), w.ledger.before(txid+1)
			for id := range txid {
				image = append(image, log.entries[id+1].bytes...)
			}
			out.Header().Set("X-MD5-Digest", fmt.Sprintf("%x", md5.Sum(image)))
			out.Header().Set("Content-Length", fmt.Sprint(len(image)))
			_, _ = out.Write(image)
		}
	})}
	context.AfterFunc(w.ctx, func() { _ = server.Close() })
	w.tasks.Go(func() { _ = server.Serve(l) })
}
