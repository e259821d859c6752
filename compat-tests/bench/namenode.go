package main

import (
	"context"
	"errors"
	"fmt"
	"os/user"
	"path/filepath"
	"slices"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// nameNodePrefix is the name prefix of the scenarios that use NameNodes.
const nameNodePrefix = "NameNode, "

const clientProtocol = "org.apache.hadoop.hdfs.protocol.ClientProtocol"

// maxNameNodeClients is the maximum number of concurrent clients. It is high enough that the NameNode syncs many
// operations together.
const maxNameNodeClients = 32

// turnsPerRound is how often the two clusters alternate within a round. Short turns expose both to the same noise.
const turnsPerRound = 10

// nameNodeScenarios returns the scenarios that run an active and a standby NameNode on three JournalNodes. They show
// the effect on a whole cluster.
func nameNodeScenarios(s scale) []scenario {
	var list []scenario
	for _, load := range []struct {
		name           string
		clients, calls int // calls is the number of calls of each client in a turn
	}{{"1 client", 1, 60}, {fmt.Sprint(maxNameNodeClients, " clients"), maxNameNodeClients, 20}} {
		done := 0
		list = append(list, scenario{
			name: nameNodePrefix + load.name, group: nameNodes, concurrency: load.clients, rounds: s.nameNodeRounds,
			jointRound: func(ctx context.Context, b *bench) (map[hadoop.Kind]values, error) {
				swap := done%s.nameNodeRounds == s.nameNodeRounds/2
				done++
				if err := b.prepareNameNodes(ctx, swap); err != nil {
					return nil, err
				}
				return b.takeTurns(ctx, load.clients, load.calls)
			},
		})
	}
	return list
}

// prepareNameNodes starts the clusters if necessary. If swap is set, the two sides exchange their NameNodes, because one
// JVM is often a few percent faster than its twin. New processes are warmed up.
func (b *bench) prepareNameNodes(ctx context.Context, swap bool) error {
	running := b.gojn.haCluster.NameNodes[0].Process != nil
	if running && !swap {
		return nil
	}
	prepare := func(s *side) error { return startHACluster(ctx, s.haCluster) }
	if running {
		b.gojn.haCluster, b.java.haCluster = b.java.haCluster, b.gojn.haCluster
		prepare = func(s *side) error { return replaceJournalNodes(ctx, s.haCluster, s.kind) }
	}
	for _, s := range b.sides() {
		if err := prepare(s); err != nil {
			return err
		}
		if _, _, err := b.makeDirectories(ctx, s, maxNameNodeClients, b.scale.warmupOps/maxNameNodeClients); err != nil {
			return err
		}
		// Each call of a single client is a batch. Java's JournalNode needs that many before it is compiled.
		if _, _, err := b.makeDirectories(ctx, s, 1, b.scale.warmupOps/3); err != nil {
			return err
		}
	}
	return nil
}

// replaceJournalNodes restarts all JournalNodes of a running cluster as the given kind.
func replaceJournalNodes(ctx context.Context, pair *hadoop.Cluster, kind hadoop.Kind) error {
	active, journals := pair.NameNodes[0], nodes(pair.Journals)
	if err := errors.Join(active.TransitionTo(ctx, "Standby"), journals.stop()); err != nil {
		return err
	}
	for _, j := range journals {
		j.Kind = kind
	}
	if err := journals.start(ctx); err != nil {
		return err
	}
	return active.TransitionTo(ctx, "Active")
}

// takeTurns runs one round on both sides.
func (b *bench) takeTurns(ctx context.Context, clients, calls int) (map[hadoop.Kind]values, error) {
	timings, used := map[*side]timing{}, map[*side]time.Duration{}
	for turn := range turnsPerRound {
		for _, s := range order(b.sides(), turn) {
			t, cpu, err := b.makeDirectories(ctx, s, clients, calls)
			if err != nil {
				return nil, err
			}
			timings[s] = timing{Wall: timings[s].Wall + t.Wall, Calls: append(timings[s].Calls, t.Calls...)}
			used[s] += cpu
		}
	}
	results := map[hadoop.Kind]values{}
	for s, t := range timings {
		results[s.kind] = t.values(used[s])
	}
	return results, nil
}

// newHACluster configures a separate cluster of two NameNodes and three JournalNodes, without starting it.
func newHACluster(dir string, install *hadoop.Installation, kind hadoop.Kind, binary string, keys hadoop.Properties) (*hadoop.Cluster, error) {
	site, err := hadoop.NewSite(filepath.Join(dir, "pair-"+string(kind)), install)
	if err != nil {
		return nil, err
	}
	pair, err := site.Cluster(hadoop.ClusterOptions{Journals: slices.Repeat([]hadoop.Kind{kind}, 3), Binary: binary, NameNodes: keys})
	if err != nil {
		site.Close()
		return nil, err
	}
	for _, j := range pair.Journals {
		j.JVM = javaFlags
	}
	for _, n := range pair.NameNodes {
		n.JVM = javaFlags
	}
	return pair, nil
}

// startHACluster formats and starts the cluster, and makes its first NameNode active.
func startHACluster(ctx context.Context, pair *hadoop.Cluster) error {
	active, standby := pair.NameNodes[0], pair.NameNodes[1]
	if err := pair.StartJournals(ctx); err != nil {
		return err
	}
	if _, err := active.Run(ctx, "-format", "-nonInteractive", "-clusterId", hadoop.ClusterID); err != nil {
		return err
	}
	if err := pair.StartNameNodes(ctx); err != nil {
		return err
	}
	if _, err := pair.HAAdmin(ctx, "-transitionToActive", "--forceactive", active.ID); err != nil {
		return err
	}
	return errors.Join(active.WaitState(ctx, "active"), standby.WaitState(ctx, "standby"))
}

// makeDirectories times concurrent clients of the side's active NameNode, each with its own connection and parent
// directory. It also returns the CPU time that the JournalNodes have used for the timed calls.
func (b *bench) makeDirectories(ctx context.Context, s *side, clients, calls int) (t timing, used time.Duration, err error) {
	b.loads++
	me, err := user.Current() // The user who runs the NameNode is the HDFS superuser.
	if err != nil {
		return t, 0, err
	}
	callers := make([]*caller, clients)
	for i := range callers {
		callers[i], err = dialCaller(ctx, s.haCluster.NameNodes[0].RPC, clientProtocol, me.Username)
		if err != nil {
			return t, 0, err
		}
		defer callers[i].conn.Close()
		if _, err := mkdirs(callers[i], fmt.Sprintf("/load%d/%d", b.loads, i)); err != nil {
			return t, 0, err
		}
	}
	journals := nodes(s.haCluster.Journals)
	before, beforeErr := journals.cpu()
	t, err = timeConcurrently(clients, calls, func(i, n int) (time.Duration, error) {
		return mkdirs(callers[i], fmt.Sprintf("/load%d/%d/dir%d", b.loads, i, n))
	})
	after, afterErr := journals.cpu()
	return t, after - before, errors.Join(beforeErr, err, afterErr)
}

func mkdirs(c *caller, path string) (time.Duration, error) {
	permission := wire.Message{}.Int(1, 0o755)
	result, took, err := c.call("mkdirs", wire.Message{}.String(1, path).Bytes(2, permission).Bool(3, true))
	if err != nil {
		return 0, err
	}
	fields, err := wire.Parse(result)
	if err != nil {
		return 0, err
	}
	if done, _ := fields.Int(1); done != 1 {
		return 0, fmt.Errorf("the NameNode refuses to make %s", path)
	}
	return took, nil
}
