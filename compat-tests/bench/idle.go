package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// idleJournals is the number of journals on each idle node. Each belongs to a nameservice of the same name.
const idleJournals = 30

// idleScenario returns a scenario that measures the resource usage of a node in a federated cluster while nothing is
// written. Both sides are measured simultaneously, on nodes started for the round.
func idleScenario(s scale) scenario {
	return scenario{name: fmt.Sprintf("idle with %d journals", idleJournals), group: idleNodes, concurrency: 1, rounds: 1,
		jointRound: func(ctx context.Context, b *bench) (map[hadoop.Kind]values, error) {
			dir, err := os.MkdirTemp(b.site.Dir, "idle-")
			if err != nil {
				return nil, err
			}
			site, err := hadoop.NewSite(dir, b.site.Install)
			if err != nil {
				return nil, err
			}
			defer site.Close()
			var opened *connCounter
			if os.Geteuid() == 0 { // Only root can create the network namespace needed to count connections.
				if site.OnParentThread(func() { opened, err = isolateNetwork() }); err != nil {
					return nil, err
				}
				defer opened.Close()
			}
			quorums := map[hadoop.Kind]nodes{}
			for _, on := range b.sides() {
				if quorums[on.kind], err = b.startIdle(ctx, site, on); err != nil {
					return nil, fmt.Errorf("%s: %w", on.kind, err)
				}
			}
			if err := pause(ctx, s.idleSettle); err != nil {
				return nil, err
			}
			return measureIdle(ctx, quorums, opened, s.idle)
		},
	}
}

// startIdle starts three nodes that are configured with all journals, and writes to each journal.
func (b *bench) startIdle(ctx context.Context, site *hadoop.Site, on *side) (quorum nodes, err error) {
	for i := range 3 {
		j, err := site.JournalNode(fmt.Sprintf("%s-idle%d", on.kind, i+1), on.kind, b.binary, nil)
		if err != nil {
			return nil, err
		}
		j.JVM, quorum = on.main.JVM, append(quorum, j)
	}
	jids := journalNames(idleJournals)
	federation := hadoop.Properties{"dfs.nameservices": strings.Join(jids, ",")}
	for _, jid := range jids {
		federation["dfs.namenode.shared.edits.dir."+jid] = quorum.uri(jid)
	}
	for _, j := range quorum {
		if err := errors.Join(j.Configure(federation), j.Launch()); err != nil {
			return nil, err
		}
	}
	site.OnParentThread(func() { err = writeAndDisconnect(ctx, quorum, jids) }) // No other thread is in the nodes' network namespace.
	return quorum, err
}

// writeAndDisconnect writes one finalized and one in-progress segment to each journal. It then closes its connections,
// as Hadoop's client does after ten idle seconds.
func writeAndDisconnect(ctx context.Context, quorum nodes, jids []string) error {
	for _, j := range quorum {
		if err := awaitFirstResponse(ctx, j); err != nil {
			return err
		}
	}
	for _, jid := range jids {
		q, err := openQuorumWriter(ctx, quorum.addresses(), jid)
		if err != nil {
			return err
		}
		errFinalized := q.writeSegment(small, 3)
		errOpen := q.writeSegment(small, 3)
		// The Java JournalNode looks up a journal's peers only once a call names the nameservice.
		errNamed := q.all(func(i int) error {
			_, _, err := q.nodes[i].call("isFormatted", wire.Message{}.Bytes(1, wire.JournalID(jid)).String(2, jid))
			return errors.Join(err, q.nodes[i].conn.Close())
		})
		if err := errors.Join(errFinalized, errOpen, errNamed); err != nil {
			return err
		}
	}
	return nil
}

// measureIdle returns each quorum's mean resource usage per node and minute. It samples the threads every second, so
// that it misses little of the usage of threads that exit.
func measureIdle(
	ctx context.Context, quorums map[hadoop.Kind]nodes, opened *connCounter, length time.Duration,
) (map[hadoop.Kind]values, error) {
	seen := map[hadoop.Kind]threads{}
	look := func() (map[hadoop.Kind]values, error) {
		sums := map[hadoop.Kind]values{}
		for kind, quorum := range quorums {
			if seen[kind] == nil {
				seen[kind] = threads{}
			}
			v := values{}
			for _, j := range quorum {
				now, err := threadsOf(j.PID())
				if err != nil {
					return nil, err
				}
				maps.Copy(seen[kind], now)
				if opened != nil {
					v[newRPC] += float64(opened.countTo(j.RPC))
					v[newHTTP] += float64(opened.countTo(j.HTTP))
				}
			}
			sum := seen[kind].sum()
			v[idleCPU], v[wakeUps] = micros(sum.cpu)/1000, float64(sum.switches)
			sums[kind] = v
		}
		return sums, nil
	}
	from := time.Now()
	first, err := look()
	var last map[hadoop.Kind]values
	for err == nil && time.Since(from) < length {
		if err = pause(ctx, time.Second); err == nil {
			last, err = look()
		}
	}
	minutes := time.Since(from).Minutes()
	for kind, v := range last {
		for q := range v {
			v[q] = (v[q] - first[kind][q]) / minutes / float64(len(quorums[kind]))
		}
	}
	return last, err
}
