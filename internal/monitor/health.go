package monitor

import (
	"errors"
	"path"
	"slices"
	"strings"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/health"
	"gojn/jnserver/syncer"
	"gojn/storage"
)

// Health returns the response for /health. It first inspects the disks, and falls back on earlier results for a disk
// that does not respond promptly.
func (r *Reporter) Health(only jnserver.Selection) health.Node {
	if only != jnserver.AllJournals && len(r.Node.JournalsOf(only)) > 0 {
		return r.health(only, nil)
	}
	return r.health(only, r.SelfWatch.ClosedJournals())
}

func (r *Reporter) health(only jnserver.Selection, closed map[string]inspect.ClosedJournal) health.Node {
	r.SelfWatch.Inspect(only)
	login := r.Access.Login()
	h := health.Node{
		Ready:        !r.Stopping(),
		Release:      r.Release.String(),
		Asked:        r.Node.Asked(),
		Downloads:    r.Peers.Downloads(),
		LoginError:   errorText(login.Problem),
		TicketWaived: login.TicketWaived,
		HTTPKeyError: errorText(login.StaleHTTPKey),
	}
	for _, j := range r.Peers.HealthOf(only) {
		c, isClosed := closed[j.JournalID]
		if isClosed {
			addClosedJournalScan(&j, c)
		}
		j.RetiredAt = r.Peers.RetiredAt(j)
		addFormatCopies(&j, c.Kept)
		h.Journals = append(h.Journals, j)
	}
	for _, j := range r.Node.JournalsOf(only) {
		if i := journalIndex(h, j.ID()); i >= 0 {
			s := j.Snapshot()
			h.Journals[i].Locked = s.State != storage.NonExistent
			h.Journals[i].Discarded = s.Discarded
			h.Journals[i].Overlap = storage.FindOverlap(s.Segments, s.HighestIn)
			h.Journals[i].Conflicts = r.Syncer.Conflicts(j.ID())
			h.Journals[i].Volatile = whyVolatile(h.Journals[i])
			addFormatCopies(&h.Journals[i], j.Kept())
		}
	}
	for _, name := range r.Startup.Overdue() {
		if isDirectory := path.IsAbs(name); isDirectory || only.Has(name) {
			markNotOpen(&h, name)
		}
	}
	for _, status := range r.Syncer.Status() {
		if i := journalIndex(h, status.JournalID); i >= 0 {
			h.Journals[i].Sync = syncHealth(status)
		}
	}
	for i := range h.Journals {
		h.Journals[i].ConvertToUTC()
	}
	return h
}

// whyVolatile returns the reason why a reboot may erase a journal, or "" if there is none.
func whyVolatile(h health.Journal) string {
	switch dir := path.Dir(h.Directory); {
	case !h.Formatted:
		return ""
	case h.Space != nil && h.Space.InMemory:
		return "the edits directory " + dir + " is on a file system in memory, so a reboot erases the journal"
	case dir == hadoopconf.DefaultEditsDir():
		return "the edits directory is Hadoop's default, " + dir + ", so a reboot may erase the journal"
	case strings.HasPrefix(dir, "/tmp/hadoop-"):
		return "the edits directory " + dir + " is in the default of hadoop.tmp.dir, so a reboot may erase the journal"
	}
	return ""
}

// addFormatCopies records in h the backup copies that were saved before the journal was reformatted. It also sets
// h.Replaced to describe the format whose copy [storage.LongestReplaced] selects, if there is one.
func addFormatCopies(h *health.Journal, kept []storage.KeptCopy) {
	h.Kept = kept
	if k, ok := storage.LongestReplaced(h.Kept); ok {
		h.Replaced = &health.Format{
			User:      k.User,
			Client:    k.Client,
			At:        k.At,
			ClusterID: k.Holds.ClusterID,
			LastTxID:  k.Holds.Last,
		}
	}
}

// markNotOpen records in h that the named journal or edits directory is not open, because startup is still waiting for
// its disk. An edits directory is listed as if it were a journal, with its path as the ID.
func markNotOpen(h *health.Node, name string) {
	const reason = "not open yet: its disk does not answer"
	i := journalIndex(*h, name)
	if i < 0 {
		i = len(h.Journals)
		h.Journals = append(h.Journals, health.Journal{JournalID: name})
	}
	j := &h.Journals[i]
	served := j.Formatted && (j.Locked || j.Unused)
	if !served && j.OpenError == "" {
		j.OpenError = j.AddFault(fault.DiskFails, errors.New(reason))
		j.NotWriting = reason
	}
}

func journalIndex(h health.Node, jid string) int {
	return slices.IndexFunc(h.Journals, func(j health.Journal) bool { return j.JournalID == jid })
}

func syncHealth(s syncer.Status) *health.Sync {
	h := &health.Sync{
		MissingSegments: s.Missing, WaitingSegments: s.Waiting, DisputedSegments: s.Disputed,
		PeersAnswered: s.PeersAnswered, PeersAsked: s.PeersAsked, LastError: errorText(s.LastError),
		StartedAt: s.Started, Fetched: s.Synced, Failures: s.Failed,
	}
	if !s.LastRound.IsZero() {
		h.LastRound = &s.LastRound
	}
	return h
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
