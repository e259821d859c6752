package main

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/workload"
)

const (
	clients = 4
	root    = "/demo"
	// pause is the delay after each operation. It keeps the namespace small enough to verify in seconds.
	pause = 10 * time.Millisecond
	// opsBeforeKill and opsAfterKill are the numbers of operations that the clients perform before and after the kill.
	opsBeforeKill, opsAfterKill = 400, 300
	// progressTimeout limits each wait for the clients to complete their operations.
	progressTimeout = 2 * time.Minute
)

// A story holds the demo's cluster and the record of its clients' operations.
type story struct {
	*narrator
	*hadoop.Cluster
	history oracle.History
	load    *workload.Load
}

// play runs the steps of the demo. It returns an error if a step fails or an acknowledged operation was lost.
func play(ctx context.Context, n *narrator, site *hadoop.Site, binary string) error {
	cluster, err := site.Cluster(hadoop.ClusterOptions{
		Journals: []hadoop.Kind{hadoop.Ours, hadoop.Ours, hadoop.Ours}, Binary: binary,
	})
	if err != nil {
		return err
	}
	s := &story{narrator: n, Cluster: cluster}
	defer func() {
		if s.load != nil {
			_ = s.load.Stop() // reached only if a step has failed
		}
	}()
	for _, chapter := range []func(context.Context) error{s.startCluster, s.startLoad, s.failOver, s.restartKilled, s.check} {
		if err := chapter(ctx); err != nil {
			return err
		}
	}
	return nil
}

// startCluster starts the JournalNodes, an HA pair of NameNodes, and a DataNode.
func (s *story) startCluster(ctx context.Context) error {
	began := time.Now()
	if err := s.StartJournals(ctx); err != nil {
		return err
	}
	s.say("Three JournalNodes answer, %d ms after they were started:", time.Since(began).Milliseconds())
	for _, j := range s.Journals {
		s.detail("%s: RPC %s, HTTP %s, process %d", j.Name, j.RPC, j.HTTP, j.PID())
	}
	first, second := s.NameNodes[0], s.NameNodes[1]
	s.say("nn1 formats its directory and the journal %q on all three (hdfs namenode -format).", hadoop.JournalID)
	if _, err := first.Run(ctx, "-format", "-nonInteractive", "-clusterId", hadoop.ClusterID); err != nil {
		return err
	}
	if err := first.Start(ctx); err != nil {
		return err
	}
	s.say("nn1 runs; it becomes active (hdfs haadmin), and a DataNode joins.")
	if _, err := s.HAAdmin(ctx, "-transitionToActive", "--forceactive", first.ID); err != nil {
		return err
	}
	if err := first.WaitState(ctx, "active"); err != nil {
		return err
	}
	if _, err := second.Run(ctx, "-bootstrapStandby", "-nonInteractive"); err != nil {
		return err
	}
	start := func() error { return second.Start(ctx) }
	join := func() error { return s.StartDataNode(ctx, first) }
	if err := runConcurrently(start, join); err != nil {
		return err
	}
	if err := second.WaitDataNodes(ctx, 1); err != nil {
		return err
	}
	s.say("nn2 was bootstrapped from nn1 and runs as the standby: it reads the edits from the JournalNodes.")
	return nil
}

// startLoad starts the clients and waits for their first operations.
func (s *story) startLoad(ctx context.Context) (err error) {
	s.load, err = workload.Start(ctx, &s.history, workload.Options{
		Root: root, Clients: clients, Pause: pause, Addresses: s.Addresses(),
	})
	if err != nil {
		return err
	}
	s.say("%d clients write files, make directories, rename, chmod and delete below %s.", clients, root)
	return s.waitOperations(ctx, opsBeforeKill)
}

// waitOperations waits until the clients have completed the given number of additional operations.
func (s *story) waitOperations(ctx context.Context, operations int64) error {
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	for target := s.load.Done() + operations; s.load.Done() < target; {
		select {
		case <-ctx.Done():
			return fmt.Errorf("the clients have done %d operations of %d: %w", s.load.Done(), target, ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// failOver kills the active NameNode under load and makes the standby active.
func (s *story) failOver(ctx context.Context) error {
	dead, next := s.NameNodes[0], s.NameNodes[1]
	done := s.load.Done()
	killed := time.Now()
	dead.Kill()
	s.say("kill -9 of nn1, the active, after %d acknowledged operations. The clients go on trying.", done)
	for _, j := range s.Journals {
		open, err := filepath.Glob(filepath.Join(j.Current(hadoop.JournalID), "edits_inprogress_*"))
		if err != nil {
			return err
		}
		for _, path := range open {
			s.detail("%s has %s open", j.Name, filepath.Base(path))
		}
	}
	if _, err := s.HAAdmin(ctx, "-transitionToActive", "--forceactive", next.ID); err != nil {
		return err
	}
	if err := next.WaitState(ctx, "active"); err != nil {
		return err
	}
	if err := s.waitOperations(ctx, 1); err != nil {
		return err
	}
	s.say("nn2 is active: it has recovered what nn1 left open, and clients are served again, %.1f s after the kill,",
		time.Since(killed).Seconds())
	s.detail("the start of the hdfs command included.")
	return s.waitOperations(ctx, opsAfterKill)
}

// restartKilled restarts the killed NameNode as the standby, stops the clients, and waits for the standby to catch up.
func (s *story) restartKilled(ctx context.Context) error {
	first, second := s.NameNodes[0], s.NameNodes[1]
	if err := first.Start(ctx); err != nil {
		return err
	}
	if err := first.WaitState(ctx, "standby"); err != nil {
		return err
	}
	if err := s.load.Stop(); err != nil {
		return err
	}
	s.load = nil
	acknowledged, unknown := s.history.Counts()
	s.say("nn1 is back, as the standby. The clients stop: %d edits acknowledged, %d operations of unknown outcome,",
		acknowledged, unknown)
	s.detail("those that were under way at the kill.")
	last, err := second.LastTxID()
	if err != nil {
		return err
	}
	if _, err := s.DFSAdmin(ctx, "-rollEdits"); err != nil {
		return err
	}
	return first.WaitTxID(ctx, last, time.Minute)
}

// check compares each NameNode's namespace with the acknowledged operations.
func (s *story) check(context.Context) error {
	for _, n := range s.NameNodes {
		view := workload.View(n.RPC, []string{root})
		found, problems := oracle.CheckNamespace(&s.history, view)
		view.Close()
		if len(problems) > 0 {
			return fmt.Errorf("LOST: %s does not show what was acknowledged: %d problems, the first: %s", n.ID, len(problems), problems[0])
		}
		s.say("%s shows all %d objects as they were acknowledged, %d KiB of file contents read back and compared.",
			n.ID, found.Objects, found.Bytes>>10)
	}
	acknowledged, _ := s.history.Counts()
	fmt.Printf("\nNothing is lost: all %d acknowledged edits are there.\n", acknowledged)
	return nil
}

// runConcurrently runs the functions concurrently and returns the first error in argument order.
func runConcurrently(do ...func() error) error {
	errs := make([]error, len(do))
	var all sync.WaitGroup
	for i, f := range do {
		all.Go(func() { errs[i] = f() })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
