package monitor

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/internal/base/jmx"
	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/extension/inspect"
	"gojn/jnserver/health"
)

// addClosedJournalScan updates h, the health of a journal that the node has not opened, with the results of scanning
// the journal's directory.
func addClosedJournalScan(h *health.Journal, c inspect.ClosedJournal) {
	s := &c.Snapshot
	h.Space = jnserver.SpaceHealth(s.Space)
	h.DiskError = h.AddFault(fault.DiskFails, c.Disk)
	if c.Gone {
		h.Formatted = false
		h.MovedAside = c.MovedAside
		h.NotWriting = "the journal is no longer on the disk"
	}
	if err := cmp.Or(s.Problem, s.EpochErr, s.CommittedErr); err != nil {
		h.Formatted = s.Formatted()
		h.OpenError = h.AddFault(fault.Unreadable, fault.KindOfReadError(err).Errorf("%s", javaerr.Plain(err.Error())))
	} else if !s.Votes() {
		h.VoteError = h.AddFault(fault.Wiped,
			errors.New("the node takes no part in failovers: its directory has no reliable record of the last promised epoch"))
	}
	if len(s.Segments) > 0 {
		h.OldestTxID = s.Segments[0].First
	}
	h.PurgeOverdue = !c.Surplus.IsZero() && time.Since(c.Surplus) > inspect.PurgeOverdueAfter
}

// ClosedJournalBeans returns Hadoop's Journal-<jid> bean for each journal that the node leaves closed because the
// configuration does not name it. The beans lack the attributes that count calls. A journal whose epochs or last txid
// are unknown gets no bean, just as a Java JournalNode has none before the journal's first RPC. Admin commands respond
// to a missing bean by making the node open the journal.
func (r *Reporter) ClosedJournalBeans() (beans []jmx.Bean) {
	closed := r.SelfWatch.ClosedJournals()
	for _, jid := range slices.Sorted(maps.Keys(closed)) {
		s := closed[jid].Snapshot
		if !closed[jid].EndKnown || s.EpochErr != nil {
			continue
		}
		beans = append(beans, jmx.Bean{
			Name:        "Hadoop:service=JournalNode,name=Journal-" + jid,
			ModelerType: "Journal-" + jid,
			Attrs: []jmx.Attr{
				{Name: "tag.Context", Value: "dfs"},
				{Name: "tag.JournalId", Value: jid},
				{Name: "tag.Hostname", Value: r.Info.HostName},
				{Name: "LastWrittenTxId", Value: int64(s.Highest)},
				{Name: "LastPromisedEpoch", Value: int64(s.Promised)},
				{Name: "LastWriterEpoch", Value: int64(s.Writer)},
				{Name: "CurrentLagTxns", Value: jnserver.CurrentLagTxns(&s)},
			},
		})
	}
	return beans
}
