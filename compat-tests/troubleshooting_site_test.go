package compat_test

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
	"gojn/compat-tests/internal/poll"
	"gojn/hadooprpc"
	"gojn/internal/security/kerberos"
)

// This file has the sites on which the procedures of Troubleshooting and Restore run, and the conditions of their success.

// serviceUser runs the daemons if the tests have root. Every system has this account.
const serviceUser = "nobody"

// onRecoverySites runs a scenario on each of the test's releases. A long run adds a production site, which has Hadoop
// 3.4.2, Kerberos, ZKFCs and the unit's ExecStartPost. The other sites leave that roll out, so that it hides no missing step.
func onRecoverySites(t *testing.T, on releases, s scenario) {
	t.Helper()
	onGojnOnly(t, on, s)
	if !isLongRun() {
		return
	}
	t.Run("production", func(t *testing.T) {
		t.Parallel()
		ctx := testContext(t)
		site := newSite(t, ctx, hadoop.Hadoop342)
		enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "kerberos"})
		s(t, ctx, site)
	})
}

func isProduction(site *hadoop.Site) bool { return site.Realm != nil }

// prepareSite separates the daemons' user from the operator, and returns the options with those that the site needs.
func prepareSite(t *testing.T, site *hadoop.Site, options hadoop.ClusterOptions) hadoop.ClusterOptions {
	if os.Geteuid() == 0 {
		check(t, os.Chmod(filepath.Dir(t.TempDir()), 0o755))
		check(t, os.Chmod(site.Dir, 0o755))
		check(t, site.RunDaemonsAs(serviceUser))
	}
	if isProduction(site) {
		options.AutomaticFailover = true
		options.NameNodes = options.NameNodes.With(hadoop.Properties{"dfs.cluster.administrators": "hdfs"})
		superuser := clientLogin(t, site)
		site.Realm.Authenticate = func(ctx context.Context, conn net.Conn) (net.Conn, error) {
			mechanism := &kerberos.ClientMechanism{Login: superuser, Server: "nn/localhost@" + hadoop.Realm}
			mechanism.Wanted = append(mechanism.Wanted, kerberos.ProtectionOf(site.Realm.Protection))
			return hadooprpc.Authenticate(ctx, conn, mechanism)
		}
	}
	return options
}

func needRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can run the daemons as another user")
	}
}

// resumeControllers starts the ZKFCs that an operator finds running. A test causes its outage without any, so that the order
// of events is certain. If no NameNode is active, a running standby gets no ZKFC, which would have activated it by now.
func (o *operator) resumeControllers() {
	if !o.AutomaticFailover() {
		return
	}
	if o.ZooKeeper == nil {
		check(o.t, o.StartZooKeeper(o.ctx))
		check(o.t, o.FormatZK(o.ctx))
	}
	for _, n := range o.activeFirst() {
		if o.active() != nil || !isRunning(n.Process) {
			check(o.t, o.startController(n))
		}
	}
}

// zooKeeperSession is how long the lock of a stopped ZKFC lasts. A ZKFC that starts earlier makes its NameNode a standby.
const zooKeeperSession = 11 * time.Second

// startController starts a NameNode's ZKFC unless it runs, and waits until that has taken part in an election.
func (o *operator) startController(n *hadoop.NameNode) error {
	i := slices.Index(o.AllNameNodes(), n)
	if isRunning(o.Controllers[i]) {
		return nil
	}
	time.Sleep(time.Until(o.controllerStopped.Add(zooKeeperSession)))
	if err := o.StartController(i); err != nil {
		return err
	}
	o.await("the ZKFC of "+n.ID+" is in the election", func() bool {
		return !isRunning(n.Process) || strings.Contains(o.Controllers[i].FullLog(), "Successfully transitioned")
	})
	return nil
}

func (o *operator) stopController(n *hadoop.NameNode) {
	if zkfc := o.Controllers[slices.Index(o.AllNameNodes(), n)]; isRunning(zkfc) {
		zkfc.Kill()
		if strings.Contains(zkfc.FullLog(), "to active state") {
			o.controllerStopped = time.Now()
		}
	}
}

func isRunning(p *hadoop.Process) bool { return p != nil && p.Running() }

// await polls until done returns true, and otherwise fails the test. Any goroutine may call it.
func (o *operator) await(what string, done func() bool) {
	o.t.Helper()
	if !poll.Until(o.ctx, 2*time.Minute, 200*time.Millisecond, done) {
		o.t.Errorf("timed out waiting until %s", what)
	}
}

// requireSuccess checks the result of a procedure: status exits with 0, the daemons own their files, and killing the active
// NameNode leads to a failover. Each NameNode is killed once, and must have all acknowledged edits before and after its restart.
// Afterwards the same NameNode is active as before, and the cluster is ready for the next outage.
func (o *operator) requireSuccess() {
	o.t.Helper()
	o.writer, _ = o.roles()
	check(o.t, o.write(2))
	var text string
	var ok bool
	o.await("status exits with 0", func() bool { // A Java JournalNode downloads a missing segment only after the next edit.
		text, ok = o.status()
		return ok
	})
	if !ok || strings.Contains(text, "ZKFC") {
		o.t.Fatalf("after the procedure:\n%s", text)
	}
	o.requireOwners()
	o.requireAllEdits()
	for range o.NameNodes {
		killed := o.writer
		killed.Kill()
		o.writer = o.standby()
		if !o.AutomaticFailover() {
			o.activate(o.writer)
		}
		check(o.t, o.writer.WaitState(o.ctx, "active"))
		o.requireAllEdits()
		check(o.t, killed.Start(o.ctx))
		requirePaths(o.t, o.ctx, killed, o.acknowledged)
	}
	o.stopController(o.standby())
	o.stopController(o.writer)
	o.incident = incident{}
}

func (o *operator) requireOwners() {
	o.t.Helper()
	var dirs []string
	for _, j := range o.Journals {
		dirs = append(dirs, j.Edits)
	}
	for _, n := range o.AllNameNodes() {
		dirs = append(dirs, n.Directory())
	}
	for _, dir := range dirs {
		check(o.t, filepath.Walk(dir, func(name string, info fs.FileInfo, _ error) error {
			if info != nil && int(info.Sys().(*syscall.Stat_t).Uid) != o.DaemonUID() { // A daemon may just have removed the file.
				o.t.Errorf("%s does not belong to the daemons' user", name)
			}
			return nil
		}))
	}
}
