package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/masters"
)

// deadMasterScenarios returns the scenarios that time how long a client waits when the active NameNode's machine dies. Timeouts decide the
// result, so they have one round. With its defaults, Hadoop 2.7 would need a quarter of an hour.
func deadMasterScenarios(s scale) (list []scenario) {
	for _, row := range []struct {
		release hadoop.Release
		tuned   bool
	}{{hadoop.Hadoop342, false}, {hadoop.Hadoop342, true}, {hadoop.Hadoop277, true}} {
		if !s.waitsForMinutes && (!row.tuned || row.release.Version != hadoop.Hadoop342.Version) {
			continue
		}
		keys := map[bool]string{false: "Hadoop's defaults", true: "the manual's keys"}[row.tuned]
		list = append(list, scenario{
			name: fmt.Sprintf("a master dies, %s, %s", row.release.Version, keys), group: deadMasters, concurrency: 1, rounds: 1,
			jointRound: func(ctx context.Context, b *bench) (map[hadoop.Kind]values, error) {
				return b.killMasters(ctx, row.release, row.tuned)
			},
		})
	}
	return list
}

// killMasters starts a cluster for each side, and then cuts the power of both active masters at once.
func (b *bench) killMasters(ctx context.Context, release hadoop.Release, tuned bool) (_ map[hadoop.Kind]values, err error) {
	options := masters.Options{Binary: b.binary}
	if options.Install, err = hadoop.Provision(ctx, release); err != nil {
		return nil, err
	}
	var clientKeys hadoop.Properties
	if tuned {
		if options.Keys, clientKeys, err = masters.ManualKeys(); err != nil {
			return nil, err
		}
	}
	sides := b.sides()
	clusters, writers := make([]*masters.Cluster, len(sides)), make([]*masters.Writer, len(sides))
	for i, s := range sides {
		options.Kind = s.kind
		if options.Dir, err = os.MkdirTemp(b.disks[0], "masters-"); err != nil {
			return nil, err
		}
		if clusters[i], err = masters.Start(ctx, options); err != nil {
			return nil, err
		}
		defer clusters[i].Close()
		if writers[i], err = clusters[i].StartWriter(ctx, "writer", clientKeys); err != nil {
			return nil, err
		}
	}
	for _, c := range clusters {
		if err := c.AwaitSettledStandby(ctx); err != nil {
			return nil, err
		}
	}
	outages, errs := make([]masters.Outage, len(sides)), make([]error, len(sides))
	var all sync.WaitGroup
	for i, c := range clusters {
		all.Go(func() { outages[i], errs[i] = c.KillActiveMaster(ctx, writers[i]) })
	}
	all.Wait()
	got := map[hadoop.Kind]values{}
	for i, s := range sides {
		o := outages[i]
		got[s.kind] = values{takeover: o.Takeover.Seconds(), transition: o.Transition.Seconds(), clientWait: o.Wait.Seconds()}
	}
	return got, errors.Join(errs...)
}
