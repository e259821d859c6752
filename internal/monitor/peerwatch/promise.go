package peerwatch

import (
	"log/slog"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/jnserver"
	"gojn/storage"
)

// electionTime is more than passes between the first and the last promise of an election among nodes that work, and than
// the others need to pass a promise on.
const electionTime = 8 * time.Second

// refusal is what shows that a journal has promised more than its writer's epoch.
type refusal struct {
	since time.Time // of the first look that showed it; zero if none has
	text  string    // set when a look at least electionTime later has too
}

// add takes in a look. One that proves nothing, as in a roll or while nodes are silent, changes nothing.
func (r *refusal) add(promised storage.Epoch, others quorum.Others, noWriter bool, now time.Time) {
	switch verdict, writer := quorum.PromisedTooMuch(promised, others); {
	case verdict == quorum.No || noWriter || others.Elsewhere:
		*r = refusal{}
	case verdict == quorum.Unknown:
	case r.since.IsZero():
		r.since = now
	case now.Sub(r.since) >= electionTime:
		r.text = quorum.PromiseRemedy(promised, writer, others)
	}
}

// PromiseError says that a journal has promised more than its writer's epoch, and what to do; "" if that is not known to be so.
func (w *Watch) PromiseError(h jnserver.JournalHealth) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if j := w.byID[h.JournalID]; j != nil && j.state.promised == h.Promised && !h.Participation.Writing {
		return j.refusal.text
	}
	return ""
}

func (w *Watch) logPromise(l local) {
	if text := w.PromiseError(l.health); text != "" {
		w.remedies.LogCause(slog.LevelWarn, l.id, text, "the journal has promised more than its writer's epoch: see remedy",
			"jid", l.id, "remedy", text)
	}
}

// hear passes the others' promises to the node. One that has a higher promise tells it itself, unless it is Java's.
func (w *Watch) hear(jid string, others quorum.Others) {
	for _, n := range others.Answers {
		w.cfg.Node.HearPromise(jid, n.Promised)
	}
}
