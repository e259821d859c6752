package peerwatch

import (
	"cmp"
	"log/slog"
	"time"

	"gojn/jnserver/health"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// epochConflictGracePeriod is the time allowed for all healthy nodes to promise a new epoch during a failover, and for
// the peers to learn of a promise. A difference in epochs is a fault only if it lasts at least this long.
const epochConflictGracePeriod = 8 * time.Second

// An epochConflict records that the local journal has promised an epoch higher than the active NameNode's, and so
// rejects that NameNode's writes.
type epochConflict struct {
	since     time.Time // when a poll first detected the conflict; zero if there is no conflict
	text      string    // explanation and advice for the operator
	confirmed bool      // whether a poll at least epochConflictGracePeriod later still found the conflict
}

// update updates r with the result of a full poll. An inconclusive poll, such as one taken during a roll or while peers
// are unreachable, leaves r unchanged.
func (r *epochConflict) update(promised storage.Epoch, others quorum.Others, noWriter bool, now time.Time) {
	verdict, writer := quorum.PromisedAboveWriter(promised, others)
	switch {
	case verdict == quorum.No || noWriter || others.SelfNotListed:
		*r = epochConflict{}
	case verdict == quorum.Unknown:
	default:
		r.since = cmp.Or(r.since, now)
		r.text = quorum.PromiseRemedy(promised, writer, others)
		r.confirmed = now.Sub(r.since) >= epochConflictGracePeriod
	}
}

// currentConflict returns the recorded epoch conflict if it still applies to the journal described by h. It returns the
// zero value if the journal has since promised another epoch or opened a segment.
func (f findings) currentConflict(h health.Journal) epochConflict {
	if f.state.promised == h.Promised && !h.Writing {
		return f.conflict
	}
	return epochConflict{}
}

func (w *Watch) logEpochConflict(l localJournal) {
	if r := w.cached(l.id).currentConflict(l.health); r.confirmed {
		w.remedyLog.LogCause(slog.LevelWarn, l.id, r.text, "the journal has promised more than the active NameNode's epoch: see remedy",
			"jid", l.id, "remedy", r.text)
	}
}

// recordPeerPromises reports the peers' promised epochs to the local node, so that the next NameNode chooses an epoch
// that every node accepts. A gojn peer announces a higher promise on its own, but a Java JournalNode does not.
func (w *Watch) recordPeerPromises(jid string, others quorum.Others) {
	for _, n := range others.Answers {
		w.cfg.Node.HearPromise(jid, n.Promised)
	}
}
