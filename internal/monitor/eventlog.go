package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/base/logging"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// SlowSync is the duration above which a write is logged as slow (Java Journal.WARN_SYNC_MILLIS_THRESHOLD).
const SlowSync = time.Second

// LogEvents returns a listener that logs journal events. A batch of edits is logged as a warning if writing it was slow,
// and at the DEBUG level otherwise.
func LogEvents(log *slog.Logger) journal.Listener {
	log = logging.Named(log, logging.Journal)
	refusals := logging.NewLimited(log, time.Hour, 500, time.Now)
	repairs := logging.NewLimited(log, time.Hour, 500, time.Now)
	return func(jid string, event journal.Event) {
		if e, ok := event.(journal.EditsWritten); ok && e.Took <= SlowSync && !log.Enabled(context.Background(), slog.LevelDebug) {
			return // Avoid allocating on the write path.
		}
		log := log.With("jid", jid)
		switch e := event.(type) {
		case journal.EditsWritten:
			level, message := slog.LevelDebug, "edits written"
			if e.Took > SlowSync {
				level, message = slog.LevelWarn, "slow sync of transaction range"
			}
			log.Log(context.Background(), level, message, "first", e.First, "last", e.First+storage.TxID(e.Txns)-1,
				"took_ms", e.Took.Milliseconds())
		case journal.PromiseRaised:
			log.Info("promised epoch raised", "from", e.Old, "to", e.New, "client", e.Client)
		case journal.SegmentStarted:
			log.Info("log segment started", "first", e.First, "layout", e.LayoutVersion, "epoch", e.Epoch)
		case journal.SegmentFinalized:
			log.Info("log segment finalized", "first", e.First, "last", e.Last)
		case journal.SegmentAborted:
			log.Info("log segment closed without being finalized", "first", e.First, "last", e.Last, "reason", e.Reason)
		case journal.SegmentsVanished:
			log.Error("log segments are missing: their files were removed from the disk", "segments", len(e.Segments),
				"first", e.Segments[0].Name, "last", e.Segments[len(e.Segments)-1].Name,
				"remedy", "restore the files, or let the node download them from the other nodes")
		case journal.SegmentSetAside:
			log.Warn("log segment set aside: its file was renamed and is no longer used", "name", e.Name, "suffix", e.Suffix)
		case journal.FileAltered:
			level := slog.LevelInfo
			if e.Routine { // The roll, purge or download that altered the file is logged separately.
				level = slog.LevelDebug
			}
			log.Log(context.Background(), level, "a file with edits was altered", "path", e.Path, "what", e.What, "reason", e.Reason)
		case journal.FileWaits:
			repairs.Log(slog.LevelWarn, jid+" waits "+e.Name, "a file that was put in is not used, and is left as it is: "+
				"remove the file, or the node will use it after its next start", "jid", jid, "name", e.Name, "reason", e.Reason)
		case journal.FileAdopted:
			log.Info("a manually added file was accepted as a log segment", "name", e.Name)
		case journal.FileRejected:
			log.Error("a manually added file was rejected and renamed: "+
				"keep the file until 'journalnode status' exits with 0; if the node must use it, copy it in while the node is stopped",
				"name", e.Name, "suffix", storage.SuffixRejected, "reason", e.Reason)
		case journal.SegmentBad:
			log.Error("log segment is damaged: it will be repaired from other nodes", "first", e.First, "reason", e.Reason)
		case journal.SegmentRepaired:
			log.Info("a damaged segment was repaired", "name", e.Name, "last", e.Last, "filled", e.Filled, "peers", e.From)
		case journal.SegmentCut:
			log.Warn("the end of a damaged segment was cut off: it was never acknowledged", "name", e.Name, "last", e.Last,
				"kept", e.Kept, "reason", e.Reason)
		case journal.RepairFailed:
			repairs.LogCause(slog.LevelError, jid+"/"+e.Name, e.Err.Error(), "a damaged segment cannot be repaired: trying again",
				"jid", jid, "name", e.Name, "error", e.Err)
		case journal.SegmentTrusted:
			log.Info("log segment is complete again: all its acknowledged edits are on the disk", "first", e.First, "end", e.End)
		case journal.RecoveryPrepared:
			log.Info("prepared recovery", "segment", e.First, "answer", recoveryText(e.Answer))
		case journal.RecoveryAccepted:
			log.Info("accepted recovery", "state", e.State, "epoch", e.Epoch, "downloaded", e.Downloaded, "url", e.From)
		case journal.SourceFailed:
			log.Warn("cannot download the segment of a recovery from another node: trying the remaining nodes", "state", e.State,
				"url", e.From, "error", e.Err, "remedy", "check the HTTP port and the disk of that node")
		case journal.SpaceShort:
			log.Error("not enough disk space", "problem", e.Problem, "free_bytes", e.Free.FreeBytes, "free_inodes", e.Free.FreeInodes,
				"reserve_bytes", e.ReserveLeft)
		case journal.SpaceBack:
			log.Info("enough disk space again", "free_bytes", e.Free.FreeBytes, "free_inodes", e.Free.FreeInodes)
		case journal.EditsCacheLost:
			log.Info("the cache of recent edits was emptied: standby NameNodes read older edits over HTTP", "reason", e.Reason)
		case journal.UpgradeAbandoned:
			log.Warn("an unfinished upgrade was undone: the journal is back in its pre-upgrade state", "reason", e.Reason,
				"remedy", "repeat the upgrade of HDFS")
		case journal.VoteWithheld:
			log.Error("the journal does not know what it has promised, because it is new or was emptied: " +
				"this node takes no part in failovers until a NameNode starts a log segment on it, " +
				"or most of the other nodes report that they have never promised an epoch")
		case journal.VoteGranted:
			if e.Note != "" {
				log.Warn("the journal votes because of 'journalnode allow-vote', although its last promised epoch is unknown",
					"note", e.Note, "remedy", "run 'journalnode status'; the next roll ends this warning")
			} else {
				log.Info("the journal takes part in failovers and recoveries again")
			}
		case journal.TakesPart:
			log.Info("the journal receives edits: the active NameNode's segment is open here", "first", e.First)
		case journal.TakesNoPart:
			log.Info("the journal receives no edits until the active NameNode starts its next segment", "reason", e.Reason,
				"remedy", "if this lasts, run 'journalnode status'")
		case journal.CallRefused:
			refusals.Log(slog.LevelWarn, fmt.Sprintf("%.255s %s %s %s", jid, e.Call, e.Client, e.Cause), "request refused", "jid", jid,
				"op", e.Call, "client", e.Client, "class", javaerr.ClassOf(e.Err), "error", e.Err)
		case journal.PurgedAsked:
			refusals.Log(slog.LevelWarn, jid+" purged "+e.Client, "a NameNode asks for edits that are purged",
				"jid", jid, "client", e.Client, "from", e.From, "oldest", e.Oldest,
				"remedy", "if that NameNode reports a gap in the edit log, run 'journalnode status'")
		case journal.Purged:
			log.Info("purged", "keep_from", e.Min, "deleted", len(e.Result.Deleted), "set_aside", len(e.Result.Stale),
				"failed", len(e.Result.Failed))
			for _, f := range e.Result.Failed {
				log.Warn("cannot delete a file during a purge", "name", f.Name, "error", f.Err)
			}
		}
	}
}

func recoveryText(a journal.RecoveryAnswer) string {
	if a.Segment == nil {
		return "no such segment"
	}
	return a.Segment.String()
}

// maxAuditedRefusals is the maximum number of distinct rejected calls that are logged individually per minute.
const maxAuditedRefusals = 1000

// Audit returns a function that logs calls that can remove or replace edits or a promised epoch. Every successful call
// is logged. Failed calls are logged at most once a minute per journal, operation, client host and error class.
func Audit(log *slog.Logger) func(jnserver.AuditRecord) {
	log = logging.Named(log, logging.Audit)
	refusals := logging.NewLimited(log, time.Minute, maxAuditedRefusals, time.Now)
	return func(r jnserver.AuditRecord) {
		attrs := func(result string) []any {
			return []any{"op", r.Op, "jid", r.JournalID, "user", r.User, "from", r.Client,
				"asked", r.Detail, "before", r.Before, "after", r.After, "result", result}
		}
		if r.Err == nil {
			log.Info("audit", attrs("done")...)
			return
		}
		host, _, _ := net.SplitHostPort(r.Client) // The host is empty for a call from within this process.
		refusals.Log(slog.LevelWarn, fmt.Sprintf("%.255s %s %s %s", r.JournalID, r.Op, host, javaerr.ClassOf(r.Err)), "audit",
			attrs("refused: "+r.Err.Error())...)
	}
}
