package operator

import (
	"context"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/poll"
	"gojn/hadooprpc"
	"gojn/internal/admin/remedy"
	"gojn/internal/security/kerberos"
)

// This file has the sites on which the procedures of docs/troubleshooting.md and docs/restore.md run, and the checks
// of their results.

// serviceUser runs the daemons if the tests have root. Every system has this account.
const serviceUser = "nobody"

// NoSync keeps the nodes from fetching a deleted segment from each other.
var NoSync = hadoop.Properties{"dfs.journalnode.enable.sync": "false"}

// KeepEdits prevents checkpoints from purging the segments that a test has tampered with.
var KeepEdits = hadoop.Properties{"dfs.namenode.num.extra.edits.retained": "1000000"}

// OnSites runs a scenario on plain sites with the test's releases and, in a long run, on a production site, which has Hadoop 3.4.2,
// Kerberos, ZKFCs and the unit's ExecStartPost. The release check takes only the production site, unless on.Each is set. Set it if the
// procedure must roll the edit log, because the roll of ExecStartPost could hide a missing step.
func OnSites(t *testing.T, on harness.Releases, s harness.Scenario) {
	t.Helper()
	if !harness.IsLongRun() || harness.IsSoakRun() || harness.IsControlRun() || on.Each {
		harness.RunOnGojn(t, on, s)
	} else {
		t.Parallel()
	}
	if !harness.IsLongRun() || harness.IsRestRun() {
		return
	}
	t.Run("production", func(t *testing.T) {
		t.Parallel()
		ctx := harness.Context(t)
		site := harness.NewSite(t, ctx, hadoop.Hadoop342)
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "kerberos"})
		s(t, ctx, site)
	})
}

// Run runs a scenario on a pair whose first NameNode has written two segments.
func Run(t *testing.T, on harness.Releases, properties hadoop.Properties, scenario func(*testing.T, context.Context, *Operator)) {
	t.Helper()
	OnSites(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		scenario(t, ctx, Working(t, ctx, site, properties))
	})
}

// IsProduction reports whether this is the site with Kerberos and ZKFCs that OnSites adds.
func IsProduction(site *hadoop.Site) bool { return site.Realm != nil }

// PrepareSite separates the daemons' user from the operator, and returns options extended by what the site needs.
func PrepareSite(t *testing.T, site *hadoop.Site, options hadoop.ClusterOptions) hadoop.ClusterOptions {
	if os.Geteuid() == 0 {
		check(t, os.Chmod(filepath.Dir(t.TempDir()), 0o755))
		check(t, os.Chmod(site.Dir, 0o755))
		check(t, site.RunDaemonsAs(serviceUser))
	}
	if IsProduction(site) {
		options.AutomaticFailover = true
		options.NameNodes = options.NameNodes.With(hadoop.Properties{"dfs.cluster.administrators": "hdfs"})
		superuser := harness.ClientLogin(t, site)
		site.Realm.Authenticate = func(ctx context.Context, conn net.Conn) (net.Conn, error) {
			mechanism := &kerberos.ClientMechanism{Login: superuser, Server: "nn/localhost@" + hadoop.Realm}
			mechanism.Wanted = append(mechanism.Wanted, kerberos.ProtectionOf(site.Realm.Protection))
			return hadooprpc.Authenticate(ctx, conn, mechanism)
		}
	}
	return options
}

// ResumeControllers starts the ZKFCs that an operator finds running. A test causes its outage without any, so that the order
// of events is certain. If no NameNode is active, a running standby gets no ZKFC, which would have activated it by now.
func (o *Operator) ResumeControllers() {
	if !o.AutomaticFailover() {
		return
	}
	if o.ZooKeeper == nil {
		check(o.T, o.StartZooKeeper(o.Ctx))
		check(o.T, o.FormatZK(o.Ctx))
	}
	for _, n := range o.activeFirst() {
		if o.Active() != nil || !harness.IsRunning(n.Process) {
			check(o.T, o.startController(n))
		}
	}
}

// zooKeeperSession is how long the lock of a stopped ZKFC lasts. A ZKFC that starts earlier makes its NameNode a standby.
const zooKeeperSession = 11 * time.Second

// startController starts a NameNode's ZKFC unless it runs, and waits until that has taken part in an election.
func (o *Operator) startController(n *hadoop.NameNode) error {
	i := slices.Index(o.AllNameNodes(), n)
	if harness.IsRunning(o.Controllers[i]) {
		return nil
	}
	time.Sleep(time.Until(o.controllerStopped.Add(zooKeeperSession)))
	if err := o.StartController(i); err != nil {
		return err
	}
	o.Await("the ZKFC of "+n.ID+" is in the election", func() bool {
		return !harness.IsRunning(n.Process) || strings.Contains(o.Controllers[i].FullLog(), "Successfully transitioned")
	})
	return nil
}

// StopController kills a NameNode's ZKFC, if that is running.
func (o *Operator) StopController(n *hadoop.NameNode) {
	if zkfc := o.Controllers[slices.Index(o.AllNameNodes(), n)]; harness.IsRunning(zkfc) {
		zkfc.Kill()
		if strings.Contains(zkfc.FullLog(), "to active state") {
			o.controllerStopped = time.Now()
		}
	}
}

// Await polls until done returns true, and otherwise fails the test. Any goroutine may call it.
func (o *Operator) Await(what string, done func() bool) {
	o.T.Helper()
	if !poll.Until(o.Ctx, 2*time.Minute, 200*time.Millisecond, done) {
		o.T.Errorf("timed out waiting until %s", what)
	}
}

// RequireSuccess checks the result of a procedure: status exits with 0, the daemons own their files, and killing the active
// NameNode leads to a failover. Each NameNode is killed once, and must have all acknowledged edits before and after its restart.
// Afterwards the same NameNode is active as before, and the cluster is ready for the next outage.
func (o *Operator) RequireSuccess() {
	o.T.Helper()
	o.Writer, _ = o.Roles()
	check(o.T, o.Write(2))
	var text string
	var ok bool
	o.Await("status exits with 0", func() bool { // A Java JournalNode downloads a missing segment only after the next edit.
		text, ok = o.Status()
		ok = ok || o.hasOnlyGapOfHadoop2(text)
		return ok
	})
	if !ok || strings.Contains(text, "ZKFC") {
		o.T.Fatalf("after the procedure:\n%s", text)
	}
	o.RequireOwners()
	o.RequireAllEdits()
	for range o.NameNodes {
		killed := o.Writer
		killed.Kill()
		o.Writer = o.Standby()
		if !o.AutomaticFailover() {
			o.Activate(o.Writer)
		}
		check(o.T, o.Writer.WaitState(o.Ctx, "active"))
		o.RequireAllEdits()
		check(o.T, killed.Start(o.Ctx))
		hacluster.RequirePaths(o.T, o.Ctx, killed, o.Acknowledged)
	}
	o.StopController(o.Standby())
	o.StopController(o.Writer)
	o.incident = incident{}
}

// hasOnlyGapOfHadoop2 reports whether status finds nothing but a gap on one Java JournalNode of Hadoop 2, which cannot download segments.
// A slow node gets such a gap from -initializeSharedEdits, which exits as soon as a majority has the edits.
func (o *Operator) hasOnlyGapOfHadoop2(status string) bool {
	question := QuestionLine.FindStringSubmatch(status)
	return question != nil && remedy.Section(question[2]) == remedy.NotFetched && strings.Count(status, "degraded") == 1 &&
		strings.HasPrefix(o.Install.Release.Version, "2.") && o.nodeAt(o.machines(question[1])[0]).Kind == hadoop.Java
}

// RequireOwners checks that the daemons' user owns all files in their directories.
func (o *Operator) RequireOwners() {
	o.T.Helper()
	var dirs []string
	for _, j := range o.Journals {
		dirs = append(dirs, j.Edits)
	}
	for _, n := range o.AllNameNodes() {
		dirs = append(dirs, n.Directory())
	}
	for _, dir := range dirs {
		check(o.T, filepath.Walk(dir, func(name string, info fs.FileInfo, _ error) error {
			if info != nil && int(info.Sys().(*syscall.Stat_t).Uid) != o.DaemonUID() { // A daemon may just have removed the file.
				o.T.Errorf("%s does not belong to the daemons' user", name)
			}
			return nil
		}))
	}
}
