package compat_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/internal/admin/remedy"
	"gojn/internal/testing/nodetest"
)

// With quickStandby, a standby counts as stalled after stallLimit.
var quickStandby = hadoop.Properties{
	"dfs.ha.log-roll.period": "2", "dfs.namenode.checkpoint.period": "5", "dfs.namenode.checkpoint.check.period": "1",
}

const stallLimit = 26 * time.Second

// TestStatus_DeadActive: the active NameNode's machine stops responding, and sshfence cannot reach it.
func TestStatus_DeadActive(t *testing.T) {
	_, sshPort, _ := net.SplitHostPort(nodetest.FreePort(t))
	properties := quickStandby.With(hadoop.Properties{fencingMethods: "sshfence(hdfs:" + sshPort + ")", hadoop.GracefulFenceTimeout: "3000"})
	withOperator(t, releases{CI: "3.4.2", Long: "all"}, properties, func(t *testing.T, ctx context.Context, o *operator) {
		o.resumeControllers()
		o.rollForStandby()
		dead := o.writer
		o.stopController(dead)
		check(t, dead.Pause(ctx))
		o.requireGreen("at first", "ns1: no NameNode is seen to be active")
		o.awaitQuestion(remedy.DeadActive)
		o.requireStatusAsDocumented("dead-active")
		if o.AutomaticFailover() && !strings.Contains(o.Controllers[1].FullLog(), "Unable to fence") {
			t.Error("the ZKFC has not logged what the manual quotes")
		}

		o.cite("Confirm on its console that the machine is off, or switch it off.")
		dead.Kill()
		o.cite("add shell(/bin/true) on a line of its own at the end of dfs.ha.fencing.methods on the standby's host, and stop its ZKFC")
		check(t, o.Reconfigure(hadoop.Properties{fencingMethods: properties[fencingMethods] + "\nshell(/bin/true)"}))
		o.stopZKFCs()
		o.activatePerManual(o.other(dead))
		requirePaths(t, ctx, o.active(), o.acknowledged)
		o.followAdvice()
	})
}

const fencingMethods = "dfs.ha.fencing.methods"

// TestStatus_StandbyCannotRead: a firewall keeps the standby from the nodes' HTTP port.
func TestStatus_StandbyCannotRead(t *testing.T) {
	onRecoverySites(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits.With(quickStandby)})
		blocked := o.filterDownloads(o.standby())
		o.begin(nil)
		o.writeAcrossRoll()
		blocked.Store(true)
		o.writeAcrossRoll()
		o.awaitQuestion(remedy.CannotRead)
		o.requireStatusAsDocumented("cannot-read")
		for _, quoted := range []string{"Got error reading edit log input stream", "caught exception initializing"} {
			o.cite(quoted)
			if !strings.Contains(o.standby().FullLog(), quoted) {
				t.Errorf("the standby has not logged %q", quoted)
			}
		}
		o.cite("The standby then catches up without a restart.")
		blocked.Store(false)
		o.followAdvice()
	})
}

// filterDownloads routes a NameNode's HTTP requests through a proxy, which drops its downloads of edits while the result is set.
func (o *operator) filterDownloads(n *hadoop.NameNode) *atomic.Bool {
	var blocked atomic.Bool
	forward := &httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: &http.Transport{DisableKeepAlives: true}}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if blocked.Load() && r.URL.Path == "/getJournal" {
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	o.t.Cleanup(proxy.Close)
	host, port, _ := net.SplitHostPort(proxy.Listener.Addr().String())
	n.JVM = append(o.Install.QuickJVM("320m"), "-Dhttp.proxyHost="+host, "-Dhttp.proxyPort="+port, "-Dhttp.nonProxyHosts=")
	return &blocked
}

// TestStatus_NoFalseAlarm: a healthy cluster stays green when it is quiet for longer than the limit of a stalled standby, even
// if the caller cannot reach the active NameNode.
func TestStatus_NoFalseAlarm(t *testing.T) {
	onGojnOnly(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const beyondLimit = stallLimit + 12*time.Second // The NameNode caches its metrics.
		hasObserver := site.Install.Release.Version != hadoop.Hadoop277.Version
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{NameNodes: keepEdits.With(quickStandby), Observer: hasObserver})
		o.begin(nil)
		if hasObserver {
			check(t, o.Observer.TransitionTo(ctx, "Observer"))
		}
		silent := nodetest.Listen(t).Addr().String()
		requireGreen := func(when, want string) {
			o.requireGreen(when, want)
			o.requireGreen(when+", behind a firewall", "no NameNode is seen to be active",
				"-D", "dfs.namenode.rpc-address.ns1.nn1="+silent, "-D", "dfs.namenode.http-address.ns1.nn1="+silent)
		}
		time.Sleep(beyondLimit)
		requireGreen("idle", "")

		must(o.DFSAdmin(ctx, "-safemode", "enter"))(t)
		check(t, o.standby().SetSafeMode(ctx, true)) // The dfsadmin of 2.7 calls only one NameNode.
		time.Sleep(beyondLimit)
		requireGreen("in safe mode", "")
		for _, n := range o.AllNameNodes() {
			check(t, n.SetSafeMode(ctx, false))
		}

		// The standby blocks when it opens one of these pipes for a checkpoint. A completed checkpoint removes them.
		pipes := filepath.Join(o.standby().Directory(), "current", "fsimage.ckpt_")
		for end := time.Now().Add(beyondLimit + 20*time.Second); time.Now().Before(end); time.Sleep(2 * time.Second) {
			last := must(o.writer.LastTxID())(t)
			for txid := last + 1; txid < last+10; txid++ {
				_ = exec.Command("mkfifo", "-m", "666", fmt.Sprintf("%s%019d", pipes, txid)).Run() // The pipe may exist.
			}
			check(t, o.writer.RollEdits(ctx))
		}
		requireGreen("during a long checkpoint", "It may be saving a checkpoint")

		o.standby().Kill()
		for _, pipe := range must(filepath.Glob(pipes + "*"))(t) {
			check(t, os.Remove(pipe))
		}
		check(t, o.standby().Launch())
		o.await("the standby has restarted", func() bool {
			text, _ := o.status()
			if strings.Contains(text, "cannot read") || strings.Contains(text, "seems dead") {
				t.Errorf("during a restart:\n%s", text)
			}
			return strings.Contains(text, "nn2 is standby")
		})
		requireGreen("after a restart", "")
	})
}

// TestStatus_NewCluster: many guides initialize the shared edits right after the format.
func TestStatus_NewCluster(t *testing.T) {
	onGojnOnly(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{})
		for _, j := range o.Journals {
			check(t, j.Configure(o.Properties()))
		}
		check(t, o.StartJournals(ctx))
		check(t, o.writer.Format(ctx))
		for range 2 {
			must(o.writer.Run(ctx, "-initializeSharedEdits", "-force"))(t)
			if text, _ := o.status(); !strings.Contains(text, "systemctl start "+nameNodeService) || questionLine.MatchString(text) {
				t.Errorf("status does not start the NameNodes:\n%s", text)
			}
		}
	})
}

// requireGreen checks that status exits with 0, and that it prints the wanted text.
func (o *operator) requireGreen(when, want string, flags ...string) {
	o.t.Helper()
	if text, ok := o.status(flags...); !ok || !strings.Contains(text, want) {
		o.t.Errorf("%s, status should succeed and print %q:\n%s", when, want, text)
	}
}

// awaitQuestion waits until status fails, and checks that it refers to the section without printing a step.
func (o *operator) awaitQuestion(section remedy.Section) {
	o.t.Helper()
	began := time.Now()
	var text string
	o.await("status fails", func() (ok bool) {
		text, ok = o.status()
		return !ok
	})
	o.t.Logf("after %v:\n%s", time.Since(began).Round(time.Second), text)
	if !strings.Contains(text, "See "+string(section)) || nextSteps.MatchString(text) {
		o.t.Fatal("status should only ask about", section)
	}
}
