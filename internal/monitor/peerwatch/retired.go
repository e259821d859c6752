package peerwatch

import (
	"context"
	"time"

	"gojn/internal/base/shell"
	"gojn/jnserver/health"
	"gojn/storage"
)

// retiredCheckInterval is how often the directories of the journals are checked for gojn.retired.
const retiredCheckInterval = 2 * time.Second

// checkRetired records which journals an operator has retired. It returns the interval until the next check.
func (w *Watch) checkRetired(context.Context, time.Duration) time.Duration {
	for _, h := range w.cfg.Node.Health() {
		if h.Directory != "" {
			since := storage.RetiredSince(storage.ViewOf(w.cfg.FS, h.Directory))
			w.updateEntry(h.JournalID, func(j *cacheEntry) { j.retiredAt = since })
		}
	}
	return retiredCheckInterval
}

// RetiredAt returns the time at which an operator retired a journal, or the zero time if a NameNode has called it since.
func (w *Watch) RetiredAt(h health.Journal) time.Time {
	marked := w.cached(h.JournalID).retiredAt
	calledSince := h.LastCall != nil && h.LastCall.At.After(marked)
	if calledSince || (len(h.Refused) > 0 && h.Refused[0].Last.After(marked)) {
		return time.Time{}
	}
	return marked
}

// retireCommand returns the command that retires a journal, for use in a sentence. A client has chosen the ID.
func retireCommand(jid string) string {
	return shell.Cite("journalnode retire " + shell.Quote(jid))
}
