package endurance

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
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/smalldisk"
)

var (
	enduranceSpan = flag.Duration("endurance.span", time.Hour, "for how long TestEndurance runs; its events and a purge need ten minutes")
	enduranceSeed = flag.Uint64("endurance.seed", 1, "the order, the victims and the lengths of TestEndurance's faults")
)

// soakKeys configures all processes so that rolls, checkpoints, and purges happen automatically every few seconds or
// minutes. The observer can be down for two checkpoints in a row. With the default of two retained fsimages, the active
// NameNode would then purge edits that the observer needs to start.
var soakKeys = hacluster.TailKeys.With(hadoop.Properties{
	"dfs.ha.log-roll.period":                "10",
	"dfs.namenode.checkpoint.txns":          "5000",
	"dfs.namenode.name.dir.restore":         "true", // after a failover has interrupted the end of a checkpoint
	"dfs.namenode.checkpoint.check.period":  "5",
	"dfs.namenode.num.checkpoints.retained": "3",
	"dfs.namenode.num.extra.edits.retained": "5000",
	"dfs.namenode.accesstime.precision":     "0", // Otherwise the final check would write edits.
	"dfs.journalnode.sync.interval":         "15000",
	"dfs.journalnode.edit-cache-size.bytes": "262144", // small enough to fill in the first quarter of the run
})

// soakPause is each client's pause after an operation. It keeps an hour's namespace small enough to read in minutes.
const soakPause = 150 * time.Millisecond

// A soakCluster is the long-running cluster of TestEndurance.
type soakCluster struct {
	*hacluster.TailCluster
	random *rand.Rand
	disks  []*smalldisk.Disk // one per JournalNode
	backup *hadoop.Process
	done   map[string]int // how often each event has happened
}

// TestEndurance: an hour of kills, pauses, and hanging disks under load loses no acknowledged edit and leaks no
// resources. The cluster has failover controllers, an observer, and a backup, and its quorum migrates from Java to gojn
// and back.
func TestEndurance(t *testing.T) {
	if harness.IsControlRun() {
		t.Skip("it goes from Java's nodes to ours")
	}
	harness.Run(t, harness.Releases{Long: "3.4.2"}, runEndurance)
}

func runEndurance(t *testing.T, ctx context.Context, site *hadoop.Site) {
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
	for began := time.Now(); time.Since(began) < *enduranceSpan || len(changes) > 0; {
		if len(changes) > 0 && time.Since(began) >= *enduranceSpan*changes[0].percent/100 {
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
	harness.Report(t, steady.Name, leaks(used))
	l.examine()
}

func startSoakCluster(t *testing.T, ctx context.Context, site *hadoop.Site) *soakCluster {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
		Journals: []hadoop.Kind{hadoop.Java, hadoop.Java, hadoop.Java}, AutomaticFailover: true, Observer: true, NameNodes: soakKeys,
	})
	l := &soakCluster{
		TailCluster: &hacluster.TailCluster{Pair: p}, random: rand.New(rand.NewPCG(*enduranceSeed, 0)), done: map[string]int{},
	}
	for _, j := range p.Journals {
		disk := smalldisk.NewOfSize(t, "ext4", "2g")
		l.disks, j.Edits = append(l.disks, disk), filepath.Join(disk.Dir, "edits")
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
	l.StartClients()
	l.Do("start /observed %d %d", hacluster.ObserverClients, 2*soakPause.Milliseconds())
	p.StartLoad(soakPause, p.Addresses()...)
	l.backup = must(p.Shell("backup", p.Dir, "exec "+harness.Binary(t)+" backup --every 10s saved"+p.URLFlags(),
		"HADOOP_CONF_DIR="+filepath.Join(p.Dir, p.NameNodes[0].ID, "conf")))(t)
	return l
}

func (l *soakCluster) startNameNode(n *hadoop.NameNode) {
	l.T.Helper()
	if n == l.Observer {
		check(l.T, n.Start(l.Ctx, "-observer"))
	} else {
		check(l.T, n.Start(l.Ctx))
	}
}

// events returns the faults to inject, by name. Only one runs at a time.
func (l *soakCluster) events() map[string]func() {
	follower := func() *hadoop.NameNode { return l.Followers()[l.random.IntN(2)] }
	pause := func(p *hadoop.Process) {
		check(l.T, p.Pause(l.Ctx))
		defer p.Resume()
		l.holdFault()
	}
	return map[string]func(){
		"a JournalNode is killed": func() {
			j := l.Journals[1+l.random.IntN(2)]
			j.Kill()
			l.holdFault()
			check(l.T, j.Start(l.Ctx))
		},
		"a JournalNode pauses": func() { pause(l.Journals[l.random.IntN(3)].Process) },
		"a disk hangs": func() {
			defer l.disks[l.random.IntN(3)].Freeze()()
			l.holdFault()
		},
		"the active NameNode is killed": func() { l.KillActive(func(*hadoop.NameNode, *hadoop.NameNode) {}) },
		"the active NameNode is killed while a disk hangs": func() {
			dead, next := l.Roles()
			thaw := l.disks[l.random.IntN(3)].Freeze()
			dead.Kill()
			check(l.T, next.WaitState(l.Ctx, "active"))
			l.AwaitOps(50)
			thaw()
			l.startNameNode(dead)
			check(l.T, dead.WaitState(l.Ctx, "standby"))
		},
		"an orderly failover": func() {
			active, standby := l.Roles()
			must(l.HAAdmin(l.Ctx, "-failover", active.ID, standby.ID))(l.T)
			check(l.T, standby.WaitState(l.Ctx, "active"))
		},
		"the standby or the observer is killed": func() {
			n := follower()
			n.Kill()
			l.holdFault()
			l.startNameNode(n)
			check(l.T, n.WaitState(l.Ctx, map[bool]string{true: "observer", false: "standby"}[n == l.Observer]))
		},
		"the standby or the observer pauses": func() { pause(follower().Process) },
	}
}

// holdFault sleeps while a fault is in effect, and checks that the clients make progress. The random duration sometimes
// exceeds the NameNode's call timeout of 20 seconds.
func (l *soakCluster) holdFault() {
	l.T.Helper()
	before := l.Load.Done()
	time.Sleep(time.Duration(3+l.random.IntN(30)) * time.Second)
	if l.Load.Done() == before {
		l.T.Error("no operation was acknowledged meanwhile")
	}
}

// replace restarts j as the given implementation, on the same directory and ports.
func (l *soakCluster) replace(j *hadoop.JournalNode, kind hadoop.Kind) {
	l.T.Helper()
	l.T.Logf("%s becomes %s", j.Name, kind)
	check(l.T, j.Stop())
	j.Kind = kind
	check(l.T, j.Start(l.Ctx))
}

// awaitHealthy waits until all JournalNodes are writing a segment that started after the fault, and all NameNodes have
// caught up. It fails the test if any process has exited.
func (l *soakCluster) awaitHealthy() {
	l.T.Helper()
	processes := append([]*hadoop.Process{l.backup, l.DataNode, l.ZooKeeper}, l.Controllers[:]...)
	for _, n := range l.AllNameNodes() {
		processes = append(processes, n.Process)
	}
	for _, j := range l.Journals {
		processes = append(processes, j.Process)
	}
	l.AwaitOps(20)
	since := must(l.Active().LastTxID())(l.T)
	l.Await("all JournalNodes write a new segment", func() bool {
		for _, p := range processes {
			if !p.Running() {
				l.T.Fatalf("%s has ended\n%s", p.Name, p.Tail(40))
			}
		}
		return !slices.ContainsFunc(l.Journals, func(j *hadoop.JournalNode) bool {
			for e := range nodeset.ReadDirectory(l.T, j).Edits {
				if e.Last == 0 && e.First > since {
					return false
				}
			}
			return true
		})
	})
	l.AwaitFollowers(20)
}

// examine stops the clients, and checks that every acknowledged edit is in each NameNode, on the JournalNodes' disks,
// and in the backup.
func (l *soakCluster) examine() {
	l.T.Helper()
	l.StopLoad()
	l.Do("stop")
	l.Do("verify")
	l.CheckReads()

	active := l.Active()
	last := must(active.LastTxID())(l.T)
	for _, n := range l.Followers() {
		check(l.T, n.WaitTxID(l.Ctx, last, hacluster.TailTimeout))
	}
	var v hacluster.Findings
	// An observer answers only Hadoop's own client.
	if difference := hacluster.FirstDifference(l.Dump(active), l.Dump(l.Observer)); difference != "" {
		v.Add("namespace of the observer", 0, difference)
	}
	check(l.T, l.Clients.End())
	for _, n := range l.NameNodes {
		l.ExamineNamespace(&v, n)
	}
	check(l.T, l.backup.Stop())
	l.T.Log(l.backup.Tail(10))
	restored := filepath.Join(l.T.TempDir(), "name")
	l.RunScript(active, fmt.Sprintf("journalnode backup saved%[1]s && journalnode restore --dry-run saved && "+
		"journalnode restore --yes%[1]s --to %d saved %s", l.URLFlags(), last, restored))

	for _, p := range l.Controllers {
		p.Kill() // Otherwise the standby would take over.
	}
	for _, n := range l.AllNameNodes() {
		check(l.T, n.Stop())
	}
	if l.Purged = must(active.Images())(l.T)[0] + 1; hacluster.FirstOnAny(l.Copies()) == 1 {
		l.T.Error("nothing was purged")
	}
	l.ExamineEdits(&v, last)

	single := l.NameNodes[0]
	check(l.T, l.DataNode.Stop())
	check(l.T, os.RemoveAll(single.Directory()))
	check(l.T, os.CopyFS(single.Directory(), os.DirFS(restored)))
	check(l.T, l.ConfigureSingle())
	check(l.T, single.Start(l.Ctx))
	check(l.T, l.StartDataNode(l.Ctx, single))
	check(l.T, single.WaitState(l.Ctx, "active"))
	l.T.Log("from the backup:")
	l.ExamineNamespace(&v, single)
	v.Report(l.T)
}
