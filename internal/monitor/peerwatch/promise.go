package peerwatch

import (
	"cmp"
	"log/slog"
	"time"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/jnserver"
)

// electionTime is more than passes between the first and the last promise of an election among nodes that work, and than
// the others need to pass a promise on.
const electionTime = 8 * time.Second

// refusal is what shows that a journal has promised more than the active NameNode's epoch.
type refusal struct {
	since  time.Time // of the first look that showed it; zero if none has
	text   string
	lasted bool // a look at least electionTime later has too
}

// add takes in a look. One that proves nothing, as in a roll or while nodes are silent, changes nothing.
func (r *refusal) add(promised storage.Epoch, others quorum.Others, noWriter bool, now time.Time) {
	switch verdict, writer := quorum.PromisedTooMuch(promised, others); {
	case verdict == quorum.No || noWriter || others.Elsewhere:
		*r = refusal{}
	case verdict == quorum.Unknown:
	default:
		r.since = cmp.Or(r.since, now)
		r.text, r.lasted = quorum.PromiseRemedy(promised, writer, others), now.Sub(r.since) >= electionTime
	}
}

// refusalOf is what is known of a journal that does not have the writer's segment open.
func (f findings) refusalOf(h jnserver.JournalHealth) refusal {
	if f.state.promised == h.Promised && !h.Participation.Writing {
		return f.refusal
	}
	return refusal{}
}

func (w *Watch) logPromise(l local) {
	if r := w.known(l.id).refusalOf(l.health); r.lasted {
		w.remedies.LogCause(slog.LevelWarn, l.id, r.text, "the journal has promised more than the active NameNode's epoch: see remedy",
			"jid", l.id, "remedy", r.text)
	}
}

// hear passes the others' promises to the node. One that has a higher promise tells it itself, unless it is Java's.
func (w *Watch) hear(jid string, others quorum.Others) {
	for _, n := range others.Answers {
		w.cfg.Node.HearPromise(jid, n.Promised)
	}
}
