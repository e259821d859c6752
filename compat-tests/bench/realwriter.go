package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

const (
	// chmodBytes is the size of a change of busyDirectory's permissions in the edit log.
	chmodBytes = 170
	// fillingClients is high enough to keep a NameNode's CPUs busy.
	fillingClients = 64
)

// realWriterScenario returns the scenario in which a real NameNode writes the large segment and is killed. Each round has a new cluster,
// so the standby takes over for the first time, as it usually does in production.
func realWriterScenario(s scale, tails bool) scenario {
	return scenario{
		name:  fmt.Sprintf("killed NameNode, %s open, %s", bytesText(s.openSegmentBytes), tailedText(tails)),
		group: failovers, concurrency: 1, rounds: min(2, s.processRounds),
		round: func(ctx context.Context, b *bench, on *side) (values, error) {
			const name = "real-writer"
			pair, err := b.newFailoverPair(name, on.kind, tails)
			if err != nil {
				return nil, err
			}
			v, err := killRealWriter(ctx, pair, s.openSegmentBytes, tails)
			pair.Close()
			if err != nil { // The logs are kept.
				return nil, err
			}
			for _, disk := range b.disks {
				err = errors.Join(err, os.RemoveAll(filepath.Join(disk, name)))
			}
			return v, err
		},
	}
}

func killRealWriter(ctx context.Context, pair *hadoop.Cluster, size int64, tails bool) (values, error) {
	active, standby := pair.NameNodes[0], pair.NameNodes[1]
	if err := startHACluster(ctx, pair); err != nil {
		return nil, err
	}
	if err := changePermissions(ctx, active, int(size/chmodBytes)); err != nil {
		return nil, err
	}
	last, err := active.LastTxID()
	if err == nil && tails {
		err = standby.WaitTxID(ctx, last, 5*time.Minute)
	}
	if err != nil {
		return nil, err
	}
	active.Kill()
	return timeFailover(ctx, pair, standby, size, func() (int64, error) { return last, nil })
}

// changePermissions has concurrent clients change the permissions of busyDirectory, about count times in all.
func changePermissions(ctx context.Context, n *hadoop.NameNode, count int) error {
	me, err := user.Current()
	if err := errors.Join(err, n.Mkdirs(ctx, busyDirectory)); err != nil {
		return err
	}
	callers := make([]*caller, fillingClients)
	for i := range callers {
		if callers[i], err = dialCaller(ctx, n.RPC, clientProtocol, me.Username); err != nil {
			return err
		}
		defer callers[i].conn.Close()
	}
	// A NameNode logs only a real change, so each client sets other permissions than the others, and than its own last call.
	_, err = timeConcurrently(fillingClients, count/fillingClients, func(client, call int) (time.Duration, error) {
		permission := wire.Message{}.Int(1, int64(2*client+call%2))
		_, took, err := callers[client].call("setPermission", wire.Message{}.String(1, busyDirectory).Bytes(2, permission))
		return took, err
	})
	return err
}
