package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gojn/compat-tests/internal/wire"
)

const (
	// tailedSize and tailedRate are the batch size and batches per second, the same as in the first paced scenario.
	tailedSize, tailedRate = 4 << 10, 500
	// tailedMaxTxns is the maximum number of transactions per query, the default of dfs.ha.tail-edits.qjm.rpc.max-txns.
	tailedMaxTxns = 5000
	// tailPause simulates a NameNode's own work between queries. Without it the reader would saturate the CPUs.
	tailPause = time.Millisecond
)

// standbyScenario returns a scenario in which a standby tails the in-progress edits of a paced writer. It uses separate
// nodes, which have the edits cache enabled.
func standbyScenario(s scale) scenario {
	return scenario{
		name:  fmt.Sprintf("%s%d batches of %s a second, beside a standby", pacedPrefix, tailedRate, bytesText(tailedSize)),
		group: nativeClient, concurrency: 1, rounds: s.processRounds, warmupRounds: 2,
		round: func(ctx context.Context, b *bench, on *side) (v values, err error) {
			if on.standby == nil {
				if on.tailedWriter, err = b.startQuorum(ctx, on.kind, on.tailed); err != nil {
					return nil, err
				}
				if on.standby, err = dialStandby(ctx, on.tailed.addresses(), pacedJournal); err != nil {
					return nil, err
				}
			}
			return on.tailedWriter.paceWithStandby(ctx, on.standby, max(int(s.paced.Seconds()*tailedRate), p99Calls))
		},
	}
}

// paceWithStandby writes batches to a new segment while the standby reads them.
func (q *quorumWriter) paceWithStandby(ctx context.Context, reader *standby, calls int) (values, error) {
	if err := q.rollAndPause(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var (
		first   = q.committed.Load() + 1
		had     []time.Time
		errRead error
		reading sync.WaitGroup
	)
	reading.Go(func() { had, errRead = reader.tail(ctx, first, calls) })
	t, err := q.write(tailedSize, calls, time.Second/tailedRate)
	if err != nil {
		cancel()
	}
	defer time.AfterFunc(callerTimeout, cancel).Stop() // The nodes may never serve the last batch.
	reading.Wait()
	if err := errors.Join(err, errRead); err != nil {
		return nil, err
	}
	return t.withStandby(had), nil
}

// withStandby returns the round's measurements, including the standby's delays, given the time at which the standby
// received each batch. A batch received before the writer's acknowledgement has a lag of zero.
func (t timing) withStandby(had []time.Time) values {
	var sinceAck, sinceSent []float64
	for i, acknowledged := range t.Ends {
		late := had[i].Sub(acknowledged)
		sinceAck, sinceSent = append(sinceAck, micros(max(late, 0))), append(sinceSent, micros(t.Calls[i]+late))
	}
	v := t.values(0)
	v[lagP50], v[lagP99] = median(sinceAck), quantile(sinceAck, 0.99)
	v[readP50], v[readP99] = median(sinceSent), quantile(sinceSent, 0.99)
	return v
}

// standby reads as QuorumJournalManager.selectRpcInputStreams does with onlyDurableTxns.
type standby struct {
	// count fetches a node's transactions starting at since, and returns their number.
	count func(node int, since int64) (int64, error)
	busy  []sync.Mutex // one per node, held during a call
}

func dialStandby(ctx context.Context, addresses []string, jid string) (*standby, error) {
	var callers []*caller
	for _, address := range addresses {
		c, err := dialJournal(ctx, address)
		if err != nil {
			return nil, err
		}
		c.in = bufio.NewReaderSize(c.conn, maxResponseSize+tailedMaxTxns*tailedSize)
		callers = append(callers, c)
	}
	return &standby{busy: make([]sync.Mutex, len(callers)), count: func(node int, since int64) (int64, error) {
		result, _, err := callers[node].call("getJournaledEdits",
			wire.Message{}.Bytes(1, wire.JournalID(jid)).Int(2, since).Int(3, tailedMaxTxns))
		if err != nil {
			return 0, err
		}
		fields, err := wire.Parse(result)
		n, _ := fields.Int(1)
		return n, err
	}}, nil
}

// tail reads n transactions starting at first, and returns the time at which each was received.
func (s *standby) tail(ctx context.Context, first int64, n int) (had []time.Time, err error) {
	for len(had) < n {
		more, err := s.queryMajority(first + int64(len(had)))
		if err != nil {
			return nil, err
		}
		had = append(had, slices.Repeat([]time.Time{time.Now()}, int(more))...)
		if err := pause(ctx, tailPause); err != nil {
			return nil, fmt.Errorf("the standby has %d of %d batches: %w", len(had), n, err)
		}
	}
	return had, nil
}

// queryMajority queries all nodes and returns the lowest transaction count among the first majority to respond
// successfully. A node that is still busy with an earlier query is queried afterwards, unless a majority has responded
// by then.
//
// Without a majority, a NameNode would fall back to the manifests, but the benchmark returns an error. If the nodes
// merely lag, which can happen to two of them in succession, it returns 0 instead.
func (s *standby) queryMajority(since int64) (int64, error) {
	type answer struct {
		count int64
		err   error
	}
	var over atomic.Bool
	defer over.Store(true)
	answers := make(chan answer, len(s.busy))
	for i := range s.busy {
		go func() {
			s.busy[i].Lock()
			defer s.busy[i].Unlock()
			if !over.Load() {
				count, err := s.count(i, since)
				answers <- answer{count, err}
			}
		}()
	}
	var counts []int64
	var errs []error
	for range s.busy {
		var remote *wire.RemoteError
		if a := <-answers; a.err == nil {
			counts = append(counts, a.count)
		} else if !errors.As(a.err, &remote) || !strings.HasSuffix(remote.Class, "NewerTxnIdException") {
			errs = append(errs, a.err)
		}
		if len(counts) > len(s.busy)/2 {
			return slices.Min(counts), nil
		}
	}
	return 0, errors.Join(errs...)
}
