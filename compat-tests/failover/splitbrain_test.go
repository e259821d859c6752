package failover

import (
	"context"
	"sync"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
)

// fenceTimeoutMillis is how many milliseconds a failover waits for a frozen active NameNode to step down.
const fenceTimeoutMillis = "2000"

// TestSplitBrain: if both NameNodes consider themselves active, one aborts at its next write. In the first case, the
// active NameNode is paused with SIGSTOP under load and resumes after a failover. In the second, the standby is forced
// active while the active NameNode is idle. In the third, two standbys are activated concurrently. The loser's
// acknowledged edits survive, and its rejected operations never appear.
func TestSplitBrain(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, splitBrain)
}

func splitBrain(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.ha.log-roll.period":    "-1", // The active NameNode writes only when a client does.
		hadoop.GracefulFenceTimeout: fenceTimeoutMillis,
	}})
	p.StartManualHA()
	f := newFencing(p)

	f.StartLoad(hacluster.GentlePause, f.Addresses()...)
	f.AwaitOps(100)
	first, next := f.Roles()
	old := f.awaitCommonPromise(0)
	check(t, first.Pause(ctx))
	must(f.HAAdmin(ctx, "-failover", "--forcefence", first.ID, next.ID))(t)
	check(t, next.WaitState(ctx, "active"))
	f.resumeFenced(first, next, old)
	f.restartAsStandby(first)

	f.forceSecondActive()
	f.forceBoth()
	f.checkLate()
}

// TestSplitBrainWithZKFC: a failover controller takes over from a frozen machine. The active NameNode and its
// controller are paused under load.
func TestSplitBrainWithZKFC(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, splitBrainWithZKFC)
}

func splitBrainWithZKFC(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
		AutomaticFailover: true, NameNodes: hadoop.Properties{hadoop.GracefulFenceTimeout: fenceTimeoutMillis},
	})
	p.StartAutomaticHA()
	check(t, p.StartDataNode(ctx, p.NameNodes[:]...))
	f := newFencing(p)

	f.StartLoad(hacluster.GentlePause, f.Addresses()...)
	f.AwaitOps(100)
	first, next := f.NameNodes[0], f.NameNodes[1]
	old := f.awaitCommonPromise(0)
	check(t, f.Controllers[0].Pause(ctx))
	check(t, first.Pause(ctx))
	check(t, next.WaitState(ctx, "active"))
	f.resumeFenced(first, next, old)
	f.Controllers[0].Resume()
	f.restartAsStandby(first)
	if !f.mkdir(next) {
		t.Errorf("%s refuses an operation", next.ID)
	}
	f.checkLate()
}

// resumeFenced resumes the paused NameNode first, whose epoch old has been superseded, and checks that it aborts. Some
// clients are waiting for that NameNode, while others write through next. Both loads are stopped on return.
func (f *fencing) resumeFenced(first, next *hadoop.NameNode, old int64) {
	f.T.Helper()
	promised := f.awaitCommonPromise(old)
	waiting := f.Load // These clients are blocked on the paused NameNode.
	f.StartLoad(hacluster.GentlePause, next.RPC)
	f.AwaitOps(50)
	logged := f.logLengths()
	crowd := f.startLateClients(first)
	first.Resume()
	f.AwaitAbort(first)
	f.T.Logf("%s had %d operations from clients of its own after its epoch", first.ID, crowd())
	f.requireRefused(first, old, promised, logged)

	f.AwaitOps(50)
	f.StopLoad()
	f.Load = waiting
	f.AwaitOps(50)
	f.StopLoad()
	if state := must(next.State())(f.T); state != "active" {
		f.T.Errorf("%s is %s", next.ID, state)
	}
}

// restartAsStandby restarts a NameNode that has aborted, and waits until it is a standby.
func (f *fencing) restartAsStandby(n *hadoop.NameNode) {
	f.T.Helper()
	check(f.T, n.Start(f.Ctx))
	f.Roll() // a restarted standby is in safe mode until it has read which blocks were deleted
	check(f.T, n.WaitState(f.Ctx, "standby"))
}

// forceSecondActive forces the standby to become active while the other NameNode still is. Both stay active until the
// old one tries to write and aborts.
func (f *fencing) forceSecondActive() {
	f.T.Helper()
	first, next := f.Roles()
	old := f.awaitCommonPromise(0)
	must(f.HAAdmin(f.Ctx, "-transitionToActive", "--forceactive", next.ID))(f.T)
	check(f.T, next.WaitState(f.Ctx, "active"))
	promised := f.awaitCommonPromise(old)
	for _, n := range f.NameNodes {
		if state := must(n.State())(f.T); state != "active" {
			f.T.Errorf("%s is %s, want two active NameNodes", n.ID, state)
		}
	}
	if !f.mkdir(next) {
		f.T.Errorf("%s refuses an operation", next.ID)
	}
	logged := f.logLengths()
	if f.mkdir(first) {
		f.T.Errorf("%s acknowledged an operation after its epoch", first.ID)
	}
	f.AwaitAbort(first)
	f.requireRefused(first, old, promised, logged)
	f.restartAsStandby(first)
}

// forceBoth makes both NameNodes standbys and then activates them concurrently under load. One must survive, and the
// other must abort during the transition or at its next write.
func (f *fencing) forceBoth() {
	f.T.Helper()
	f.StartLoad(hacluster.GentlePause, f.Addresses()...)
	f.AwaitOps(50)
	active, _ := f.Roles()
	must(f.HAAdmin(f.Ctx, "-transitionToStandby", active.ID))(f.T)
	var commands [2]error
	var all sync.WaitGroup
	for i, n := range f.NameNodes {
		all.Go(func() { _, commands[i] = f.HAAdmin(f.Ctx, "-transitionToActive", "--forceactive", n.ID) })
	}
	all.Wait()
	var winner, loser *hadoop.NameNode
	for i, n := range f.NameNodes {
		switch acknowledged := f.mkdir(n); {
		case !acknowledged:
			loser = n
			f.AwaitAbortFor(n, hacluster.LostQuorum, hacluster.Overtaken)
		case commands[i] != nil:
			f.T.Errorf("%s goes on: %v", n.ID, commands[i])
			fallthrough
		default:
			winner = n
		}
	}
	if winner == nil || loser == nil {
		f.T.Fatalf("both forced active: %v goes on, %v ended itself", winner, loser)
	}
	f.T.Logf("both forced active: %s goes on, %s ended itself", winner.ID, loser.ID)
	f.AwaitOps(50)
	f.StopLoad()
	f.restartAsStandby(loser)
}
