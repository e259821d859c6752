package daemon

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"gojn/internal/loglimit"
	"gojn/internal/peers"
	"gojn/jnserver/journal"
)

// restoreVotes asks the other nodes whether journals that do not vote may do so again, until ctx ends. One whose disk hangs does
// not delay others.
func (d *Daemon) restoreVotes(ctx context.Context, log *slog.Logger) {
	tick := time.NewTicker(peers.VoteInterval)
	defer tick.Stop()
	remedies := loglimit.New(log, 10*time.Minute, 64, time.Now)
	var asking sync.Map // journals
	for {
		for _, j := range d.node.Journals() {
			if _, busy := asking.LoadOrStore(j, true); busy {
				continue
			}
			d.running.Go(func() {
				defer asking.Delete(j)
				j.ClaimVote(ctx)
				if ctx.Err() == nil {
					logRemedy(remedies, j)
				}
			})
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// logRemedy logs what an operator can do for a journal that does not vote, when that changes and every ten minutes.
func logRemedy(log *loglimit.Logger, j *journal.Journal) {
	if remedy := j.VoteRemedy(); remedy != "" {
		log.LogCause(slog.LevelWarn, j.ID(), remedy, "the journal does not vote in elections and recoveries: see remedy",
			"jid", j.ID(), "remedy", remedy)
	}
}
