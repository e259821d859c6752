package status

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
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/remedy"
	"gojn/internal/testing/nodetest"
)

// With quickStandby, a standby counts as stalled after stallLimit.
var quickStandby = hadoop.Properties{
	"dfs.ha.log-roll.period": "2", "dfs.namenode.checkpoint.period": "5", "dfs.namenode.checkpoint.check.period": "1",
}

const stallLimit = 26 * time.Second

// TestStatus_DeadActive: if the active NameNode's machine stops responding and sshfence cannot reach it, status refers to the manual,
// whose steps activate the standby with all edits.
func TestStatus_DeadActive(t *testing.T) {
	on := harness.Releases{CI: "3.4.2", Long: "all"}
	_, sshPort, _ := net.SplitHostPort(nodetest.FreePort(t))
	properties := quickStandby.With(hadoop.Properties{
		fencingMethods:              "sshfence(hdfs:" + sshPort + ")",
		hadoop.GracefulFenceTimeout: "3000",
	})
	operator.Run(t, on, properties, func(t *testing.T, ctx context.Context, o *operator.Operator) {
		o.ResumeControllers()
		o.RollForStandby()
		dead := o.Writer
		o.StopController(dead)
		check(t, dead.Pause(ctx))
		requireGreen(o, "at first", "ns1: no NameNode is known to be active")
		awaitQuestion(o, remedy.DeadActive)
		o.RequireStatusAsDocumented("dead-active")
		if o.AutomaticFailover() && !strings.Contains(o.Controllers[1].FullLog(), "Unable to fence") {
			t.Error("the ZKFC has not logged what the manual quotes")
		}

		o.Cite("troubleshooting.md#the-active-namenode-seems-dead")
		dead.Kill()
		check(t, o.Reconfigure(hadoop.Properties{fencingMethods: properties[fencingMethods] + "\nshell(/bin/true)"}))
		o.StopZKFCs()
		o.ActivatePerManual(o.Other(dead))
		hacluster.RequirePaths(t, ctx, o.Active(), o.Acknowledged)
		o.FollowAdvice()
	})
}

const fencingMethods = "dfs.ha.fencing.methods"

// TestStatus_StandbyCannotRead: status reports a standby that a firewall keeps from the nodes' HTTP port.
func TestStatus_StandbyCannotRead(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: operator.KeepEdits.With(quickStandby)})
		blocked := filterDownloads(o, o.Standby())
		o.Begin(nil)
		o.WriteAcrossRoll()
		blocked.Store(true)
		o.WriteAcrossRoll()
		awaitQuestion(o, remedy.CannotRead)
		o.RequireStatusAsDocumented("cannot-read")
		for _, quoted := range []string{"Got error reading edit log input stream", "caught exception initializing"} {
			if !strings.Contains(o.Standby().FullLog(), quoted) || !strings.Contains(o.Page, quoted) {
				t.Errorf("the page and the standby's log must have %q", quoted)
			}
		}
		o.Cite("troubleshooting.md#a-standby-cannot-read")
		blocked.Store(false)
		o.FollowAdvice()
	})
}

// filterDownloads routes a NameNode's HTTP requests through a proxy, which drops its downloads of edits while the result is set.
func filterDownloads(o *operator.Operator, n *hadoop.NameNode) *atomic.Bool {
	var blocked atomic.Bool
	forward := &httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: &http.Transport{DisableKeepAlives: true}}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if blocked.Load() && r.URL.Path == "/getJournal" {
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	o.T.Cleanup(proxy.Close)
	host, port, _ := net.SplitHostPort(proxy.Listener.Addr().String())
	n.JVM = append(o.Install.QuickJVM("320m"), "-Dhttp.proxyHost="+host, "-Dhttp.proxyPort="+port, "-Dhttp.nonProxyHosts=")
	return &blocked
}

// TestStatus_NoFalseAlarm: a healthy cluster stays green when it is quiet for longer than the limit of a stalled standby, even
// if the caller cannot reach the active NameNode.
func TestStatus_NoFalseAlarm(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		const beyondLimit = stallLimit + 12*time.Second // The NameNode caches its metrics.
		hasObserver := site.Install.Release.Version != hadoop.Hadoop277.Version
		o := operator.Unstarted(t, ctx, site,
			hadoop.ClusterOptions{NameNodes: operator.KeepEdits.With(quickStandby), Observer: hasObserver})
		o.Begin(nil)
		if hasObserver {
			check(t, o.Observer.TransitionTo(ctx, "Observer"))
		}
		silent := nodetest.Listen(t).Addr().String()
		requireGreen := func(when, want string) {
			requireGreen(o, when, want)
			requireGreen(o, when+", behind a firewall", "no NameNode is known to be active",
				"-D", "dfs.namenode.rpc-address.ns1.nn1="+silent, "-D", "dfs.namenode.http-address.ns1.nn1="+silent)
		}
		time.Sleep(beyondLimit)
		requireGreen("idle", "")

		must(o.DFSAdmin(ctx, "-safemode", "enter"))(t)
		check(t, o.Standby().SetSafeMode(ctx, true)) // The dfsadmin of 2.7 calls only one NameNode.
		time.Sleep(beyondLimit)
		requireGreen("in safe mode", "")
		for _, n := range o.AllNameNodes() {
			check(t, n.SetSafeMode(ctx, false))
		}

		// The standby blocks when it opens one of these pipes for a checkpoint. A completed checkpoint removes them.
		pipes := filepath.Join(o.Standby().Directory(), "current", "fsimage.ckpt_")
		for end := time.Now().Add(beyondLimit + 20*time.Second); time.Now().Before(end); time.Sleep(2 * time.Second) {
			last := must(o.Writer.LastTxID())(t)
			for txid := last + 1; txid < last+10; txid++ {
				_ = exec.Command("mkfifo", "-m", "666", fmt.Sprintf("%s%019d", pipes, txid)).Run() // The pipe may exist.
			}
			check(t, o.Writer.RollEdits(ctx))
		}
		requireGreen("during a long checkpoint", "It may be saving a checkpoint")

		o.Standby().Kill()
		for _, pipe := range must(filepath.Glob(pipes + "*"))(t) {
			check(t, os.Remove(pipe))
		}
		check(t, o.Standby().Launch())
		o.Await("the standby has restarted", func() bool {
			text, _ := o.Status()
			if strings.Contains(text, "cannot read") || strings.Contains(text, "seems dead") {
				t.Errorf("during a restart:\n%s", text)
			}
			return strings.Contains(text, "nn2 is standby")
		})
		requireGreen("after a restart", "")
	})
}

// TestStatus_NewCluster: status recommends starting the NameNodes, and asks no question, if the shared edits were initialized right
// after the format. Many guides give the commands in that order.
func TestStatus_NewCluster(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{})
		for _, j := range o.Journals {
			check(t, j.Configure(o.Properties()))
		}
		check(t, o.StartJournals(ctx))
		check(t, o.Writer.Format(ctx))
		for range 2 {
			must(o.Writer.Run(ctx, "-initializeSharedEdits", "-force"))(t)
			text, _ := o.Status()
			if !strings.Contains(text, "systemctl start "+operator.NameNodeService) || operator.QuestionLine.MatchString(text) {
				t.Errorf("status does not start the NameNodes:\n%s", text)
			}
		}
	})
}

// requireGreen checks that status exits with 0, and that it prints the wanted text.
func requireGreen(o *operator.Operator, when, want string, flags ...string) {
	o.T.Helper()
	if text, ok := o.Status(flags...); !ok || !strings.Contains(text, want) {
		o.T.Errorf("%s, status should succeed and print %q:\n%s", when, want, text)
	}
}

// awaitQuestion waits until status fails, and checks that it refers to the section without printing a step.
func awaitQuestion(o *operator.Operator, section remedy.Section) {
	o.T.Helper()
	began := time.Now()
	var text string
	o.Await("status fails", func() (ok bool) {
		text, ok = o.Status()
		return !ok
	})
	o.T.Logf("after %v:\n%s", time.Since(began).Round(time.Second), text)
	if !strings.Contains(text, "See "+string(section)) || operator.NextSteps.MatchString(text) {
		o.T.Fatal("status should only ask about", section)
	}
}
