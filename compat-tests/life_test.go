package compat_test

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
)

var (
	lifeSpan = flag.Duration("life.span", time.Hour, "for how long TestRealLife runs; its events and a purge need ten minutes")
	lifeSeed = flag.Uint64("life.seed", 1, "the order, the victims and the lengths of its faults")
)

// soakKeys configures all processes so that rolls, checkpoints, and purges happen automatically every few seconds or
// minutes. The observer can be down for two checkpoints in a row. With the default of two retained fsimages, the active
// NameNode would then purge edits that the observer needs to start.
var soakKeys = tailKeys.With(hadoop.Properties{
	"dfs.ha.log-roll.period":                "10",
	"dfs.namenode.checkpoint.txns":          "5000",
	"dfs.namenode.checkpoint.check.period":  "5",
	"dfs.namenode.num.checkpoints.retained": "3",
	"dfs.namenode.num.extra.edits.retained": "5000",
	"dfs.namenode.accesstime.precision":     "0", // Otherwise the final check would write edits.
	"dfs.journalnode.sync.interval":         "15000",
	"dfs.journalnode.edit-cache-size.bytes": "262144", // small enough to fill in the first quarter of the run
})

// soakPause is each client's pause after an operation. It keeps an hour's namespace small enough to read in minutes.
const soakPause = 150 * time.Millisecond

// A soakCluster is the long-running cluster of TestRealLife.
type soakCluster struct {
	*tailCluster
	random *rand.Rand
	disks  []*smallDisk // one per JournalNode
	backup *hadoop.Process
	done   map[string]int // how often each event has happened
}

// TestRealLife: an hour of kills, pauses, and hanging disks under load loses no acknowledged edit and leaks no
// resources. The cluster has failover controllers, an observer, and a backup, and its quorum migrates from Java to gojn
// and back.
func TestRealLife(t *testing.T) {
	if isControlRun() {
		t.Skip("it goes from Java's nodes to ours")
	}
	onReleases(t, releases{Long: "3.4.2"}, realLife)
}

func realLife(t *testing.T, ctx context.Context, site *hadoop.Site) {
	l := startSoakCluster(t, ctx, site)
	steady := l.Journals[0] // This node runs gojn the longest and is never killed.
	changes := []struct {
		percent time.Duration // percentage of the test's duration
		node    int
		to      hadoop.Kind
	}{{2, 0, hadoop.Ours}, {8, 1, hadoop.Ours}, {14, 2, hadoop.Ours}, {84, 2, hadoop.Java}, {90, 1, hadoop.Java}, {96, 0, hadoop.Java}}
	var used []usage
	var next []string
	events := l.events()
	for began := time.Now(); time.Since(began) < *lifeSpan || len(changes) > 0; {
		if len(changes) > 0 && time.Since(began) >= *lifeSpan*changes[0].percent/100 {
			l.replace(l.Journals[changes[0].node], changes[0].to)
			changes = changes[1:]
		} else {
			if len(next) == 0 {
				next = slices.Sorted(maps.Keys(events))
				l.random.Shuffle(len(next), func(a, b int) { next[a], next[b] = next[b], next[a] })
			}
			t.Logf("%v: %s", time.Since(began).Round(time.Second), next[0])
			events[next[0]]()
			l.done[next[0]]++
			next = next[1:]
		}
		l.awaitHealthy()
		if steady.Kind == hadoop.Ours {
			used = append(used, usageOf(t, steady))
		}
	}
	t.Log("events:", l.done)
	if len(l.done) < len(events) {
		t.Error("some events have not happened")
	}
	t.Logf("%s after each event (KiB, descriptors, goroutines): %v", steady.Name, used)
	report(t, steady.Name, leaks(used))
	l.examine()
}

func startSoakCluster(t *testing.T, ctx context.Context, site *hadoop.Site) *soakCluster {
	p := newPair(t, ctx, site, hadoop.ClusterOptions{
		Journals: []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}, AutomaticFailover: true, Observer: true, NameNodes: soakKeys,
	})
	l := &soakCluster{tailCluster: &tailCluster{pair: p}, random: rand.New(rand.NewPCG(*lifeSeed, 0)), done: map[string]int{}}
	for _, j := range p.Journals {
		disk := newDiskOfSize(t, "ext4", "2g")
		l.disks, j.Edits = append(l.disks, disk), filepath.Join(disk.dir, "edits")
		check(t, j.Configure(p.Properties()))
	}
	check(t, p.StartJournals(ctx))
	check(t, p.StartZooKeeper(ctx))
	check(t, p.NameNodes[0].Format(ctx))
	check(t, p.FormatZK(ctx))
	for _, n := range p.AllNameNodes()[1:] {
		check(t, os.CopyFS(n.Directory(), os.DirFS(p.NameNodes[0].Directory())))
	}
	for i, n := range p.AllNameNodes() {
		l.startNameNode(n)
		check(t, p.StartController(i))
		if i == 0 {
			check(t, n.WaitState(ctx, "active"))
		}
	}
	check(t, p.StartDataNode(ctx, p.AllNameNodes()...))
	l.startClients()
	l.do("start /observed %d %d", observerClients, 2*soakPause.Milliseconds())
	p.startLoad(soakPause, p.Addresses()...)
	l.backup = must(p.Shell("backup", p.Dir, "exec "+journalnode(t)+" backup --every 10s saved"+p.urls(),
		"HADOOP_CONF_DIR="+filepath.Join(p.Dir, p.NameNodes[0].ID, "conf")))(t)
	return l
}

func (l *soakCluster) startNameNode(n *hadoop.NameNode) {
	l.t.Helper()
	if n == l.Observer {
		check(l.t, n.Start(l.ctx, "-observer"))
	} else {
		check(l.t, n.Start(l.ctx))
	}
}

// events returns the faults to inject, by name. Only one runs at a time.
func (l *soakCluster) events() map[string]func() {
	follower := func() *hadoop.NameNode { return l.followers()[l.random.IntN(2)] }
	pause := func(p *hadoop.Process) {
		check(l.t, p.Pause(l.ctx))
		defer p.Resume()
		l.holdFault()
	}
	return map[string]func(){
		"a JournalNode is killed": func() {
			j := l.Journals[1+l.random.IntN(2)]
			j.Kill()
			l.holdFault()
			check(l.t, j.Start(l.ctx))
		},
		"a JournalNode pauses": func() { pause(l.Journals[l.random.IntN(3)].Process) },
		"a disk hangs": func() {
			defer l.disks[l.random.IntN(3)].freeze()()
			l.holdFault()
		},
		"the active NameNode is killed": func() { l.killActive(func(*hadoop.NameNode, *hadoop.NameNode) {}) },
		"the active NameNode is killed while a disk hangs": func() {
			dead, next := l.roles()
			thaw := l.disks[l.random.IntN(3)].freeze()
			dead.Kill()
			check(l.t, next.WaitState(l.ctx, "active"))
			l.awaitOps(50)
			thaw()
			l.startNameNode(dead)
			check(l.t, dead.WaitState(l.ctx, "standby"))
		},
		"an orderly failover": func() {
			active, standby := l.roles()
			must(l.HAAdmin(l.ctx, "-failover", active.ID, standby.ID))(l.t)
			check(l.t, standby.WaitState(l.ctx, "active"))
		},
		"the standby or the observer is killed": func() {
			n := follower()
			n.Kill()
			l.holdFault()
			l.startNameNode(n)
			check(l.t, n.WaitState(l.ctx, map[bool]string{true: "observer", false: "standby"}[n == l.Observer]))
		},
		"the standby or the observer pauses": func() { pause(follower().Process) },
	}
}

// holdFault sleeps while a fault is in effect, and checks that the clients make progress. The random duration sometimes
// exceeds the NameNode's call timeout of 20 seconds.
func (l *soakCluster) holdFault() {
	l.t.Helper()
	before := l.load.Done()
	time.Sleep(time.Duration(3+l.random.IntN(30)) * time.Second)
	if l.load.Done() == before {
		l.t.Error("no operation was acknowledged meanwhile")
	}
}

// replace restarts j as the given implementation, on the same directory and ports.
func (l *soakCluster) replace(j *hadoop.JournalNode, kind hadoop.Kind) {
	l.t.Helper()
	l.t.Logf("%s becomes %s", j.Name, kind)
	check(l.t, j.Stop())
	j.Kind = kind
	check(l.t, j.Start(l.ctx))
}

// awaitHealthy waits until all JournalNodes are writing a segment that started after the fault, and all NameNodes have
// caught up. It fails the test if any process has exited.
func (l *soakCluster) awaitHealthy() {
	l.t.Helper()
	processes := append([]*hadoop.Process{l.backup, l.DataNode, l.ZooKeeper}, l.Controllers[:]...)
	for _, n := range l.AllNameNodes() {
		processes = append(processes, n.Process)
	}
	for _, j := range l.Journals {
		processes = append(processes, j.Process)
	}
	l.awaitOps(20)
	since := must(l.active().LastTxID())(l.t)
	l.await("all JournalNodes write a new segment", func() bool {
		for _, p := range processes {
			if !p.Running() {
				l.t.Fatalf("%s has ended\n%s", p.Name, p.Tail(40))
			}
		}
		return !slices.ContainsFunc(l.Journals, func(j *hadoop.JournalNode) bool {
			for e := range readDirectory(l.t, j).edits {
				if e.last == 0 && e.first > since {
					return false
				}
			}
			return true
		})
	})
	l.awaitFollowers(20)
}

// examine stops the clients, and checks that every acknowledged edit is in each NameNode, on the JournalNodes' disks,
// and in the backup.
func (l *soakCluster) examine() {
	l.t.Helper()
	l.stopLoad()
	l.do("stop")
	l.do("verify")
	l.checkReads()

	active := l.active()
	last := must(active.LastTxID())(l.t)
	for _, n := range l.followers() {
		check(l.t, n.WaitTxID(l.ctx, last, tailTimeout))
	}
	var v findings
	// An observer answers only Hadoop's own client.
	if difference := firstDifference(l.dump(active), l.dump(l.Observer)); difference != "" {
		v.add("namespace of the observer", 0, difference)
	}
	check(l.t, l.clients.End())
	for _, n := range l.NameNodes {
		l.examineNamespace(&v, n)
	}
	check(l.t, l.backup.Stop())
	l.t.Log(l.backup.Tail(10))
	restored := filepath.Join(l.t.TempDir(), "name")
	l.runScript(active, fmt.Sprintf("journalnode backup saved%[1]s && journalnode restore --dry-run saved && "+
		"journalnode restore --yes%[1]s --to %d saved %s", l.urls(), last, restored))

	for _, p := range l.Controllers {
		p.Kill() // Otherwise the standby would take over.
	}
	for _, n := range l.AllNameNodes() {
		check(l.t, n.Stop())
	}
	if l.purged = must(active.Images())(l.t)[0] + 1; firstOnAny(l.copies()) == 1 {
		l.t.Error("nothing was purged")
	}
	l.examineEdits(&v, last)

	single := l.NameNodes[0]
	check(l.t, l.DataNode.Stop())
	check(l.t, os.RemoveAll(single.Directory()))
	check(l.t, os.CopyFS(single.Directory(), os.DirFS(restored)))
	check(l.t, l.ConfigureSingle())
	check(l.t, single.Start(l.ctx))
	check(l.t, l.StartDataNode(l.ctx, single))
	check(l.t, single.WaitState(l.ctx, "active"))
	l.t.Log("from the backup:")
	l.examineNamespace(&v, single)
	v.report(l.t)
}
