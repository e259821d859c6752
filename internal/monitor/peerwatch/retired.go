package peerwatch

import (
	"context"
	"path"
	"time"

	"gojn/internal/base/shell"
	"gojn/jnserver/health"
	"gojn/storage"
)

// retiredCheckInterval is how often the directories of unused journals are checked for gojn.retired.
const retiredCheckInterval = 2 * time.Second

// checkRetired records which of the unused journals an operator has retired. It returns the interval until the next check.
func (w *Watch) checkRetired(context.Context, time.Duration) time.Duration {
	roots := map[string]string{}
	for _, f := range w.cfg.Node.Found() {
		roots[f.JournalID] = path.Join(f.Dir, f.JournalID)
	}
	for _, h := range w.cfg.Node.Health() {
		if root, found := roots[h.JournalID]; found && h.Unused {
			since := storage.RetiredSince(storage.ViewOf(w.cfg.FS, root))
			w.updateEntry(h.JournalID, func(j *cacheEntry) { j.retiredAt = since })
		}
	}
	return retiredCheckInterval
}

// RetiredAt returns the time at which an operator retired a journal, or the zero time. A journal is not retired if the
// configuration names it, or if a NameNode has called it since startup.
func (w *Watch) RetiredAt(h health.Journal) time.Time {
	if !h.Unused {
		return time.Time{}
	}
	return w.cached(h.JournalID).retiredAt
}

// retireCommand returns the command that retires a journal, for use in a sentence. A client has chosen the ID.
func retireCommand(jid string) string {
	return shell.Cite("journalnode retire " + shell.Quote(jid))
}
