package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// idleAfter is how long a node is left idle before its memory usage is read.
const idleAfter = 3 * time.Second

// recoveryScenario returns a scenario that times what a NameNode waits for in a failover: a newly started node opens a
// journal with a large in-progress segment and reports where the segment ends. The segment is read into the page cache
// first. The Java JournalNode opens a journal on the first call, whereas gojn opens it at startup, so the time from
// exec to the response is recorded too.
func recoveryScenario(s scale) scenario {
	return scenario{
		name: "open, newEpoch, prepareRecovery of " + bytesText(s.segmentBytes), concurrency: 1, rounds: s.processRounds,
		round: func(ctx context.Context, b *bench, on *side) (values, error) {
			if err := warmPageCache(b.fixture.segment); err != nil {
				return nil, err
			}
			if err := on.recovery.Start(ctx); err != nil {
				return nil, err
			}
			channel := on.channel("recovery")
			v, err := withCPU(nodes{on.recovery}, func() (timing, error) {
				if err := b.client.open(ctx, channel, "recovery", on.recovery); err != nil {
					return timing{}, err
				}
				return b.client.measure(ctx, "recover %s 1 %d", channel, b.fixture.last)
			})
			if err == nil {
				v[start] = micros(time.Since(on.recovery.Started)) / 1000
			}
			return v, errors.Join(err, b.client.do(ctx, "close "+channel), on.recovery.Stop())
		},
	}
}

// startupScenario returns a scenario that measures the time from exec to the first RPC response, and then the idle
// node's memory usage. It polls every millisecond, because Hadoop's client would wait longer between retries.
func startupScenario(s scale) scenario {
	return scenario{
		name: "start to first answer", concurrency: 1, rounds: s.processRounds,
		round: func(ctx context.Context, _ *bench, on *side) (values, error) {
			if err := on.fresh.Launch(); err != nil {
				return nil, err
			}
			if err := awaitFirstResponse(ctx, on.fresh); err != nil {
				return nil, errors.Join(err, on.fresh.Stop())
			}
			took := time.Since(on.fresh.Started)
			if err := pause(ctx, idleAfter); err != nil {
				return nil, err
			}
			m, err := memoryOf(on.fresh.PID())
			if err := errors.Join(err, on.fresh.Stop()); err != nil {
				return nil, err
			}
			return values{start: micros(took) / 1000, resident: mib(m.resident)}, nil
		},
	}
}

// awaitFirstResponse polls the node until it responds to getJournalState for a nonexistent journal.
func awaitFirstResponse(ctx context.Context, node *hadoop.JournalNode) error {
	for node.Running() {
		conn, err := wire.Dial(ctx, node.RPC, wire.QJournalProtocol, "hdfs")
		if err == nil {
			_, err = conn.Call("getJournalState", wire.Message{}.Bytes(1, wire.JournalID("none")))
			closed := conn.Close()
			var remote *wire.RemoteError
			if errors.As(err, &remote) && strings.HasSuffix(remote.Class, "JournalNotFormattedException") {
				return closed
			}
			if err == nil {
				return errors.New("a journal that does not exist has a state")
			}
		}
		if err := pause(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s ended before it answered\n%s", node.Name, node.Tail(30))
}

// memoryScenario returns a scenario that measures the memory usage of the main node, which has served the earlier
// scenarios, after four concurrent writers have sent 8 MiB batches. It measures immediately and again after a pause.
func memoryScenario(s scale) scenario {
	const batches = 8
	return scenario{
		name: "memory after the load", concurrency: loadWriters, rounds: max(s.processRounds/2, 1),
		round: func(ctx context.Context, b *bench, on *side) (values, error) {
			load := workload{journals: loadWriters, size: loadBytes, calls: batches}
			if _, err := timeJournalCalls(load, journalNames(loadWriters))(ctx, b, on); err != nil {
				return nil, err
			}
			after, err := memoryOf(on.main.PID())
			if err != nil {
				return nil, err
			}
			if err := pause(ctx, s.settle); err != nil {
				return nil, err
			}
			later, err := memoryOf(on.main.PID())
			return values{resident: mib(after.resident), settled: mib(later.resident), peak: mib(later.peak)}, err
		},
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func mib(bytes int64) float64 { return float64(bytes) / (1 << 20) }
