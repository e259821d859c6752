package backup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/admin/restore"
)

var mixedJournals = []hadoop.Kind{hadoop.Java, hadoop.Ours, hadoop.Ours}

// restoringOperator starts a mixed quorum. On a production site systemd runs the daemons, and otherwise Hadoop's scripts do.
func restoringOperator(t *testing.T, ctx context.Context, site *hadoop.Site) *operator.Operator {
	o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: mixedJournals})
	o.UsesScripts = !operator.IsProduction(site)
	o.Begin(nil)
	o.ResumeControllers()
	return o
}

// backUp rolls the edit log, and saves the namespace in the site's directory "saved".
func backUp(o *operator.Operator, flags string) {
	o.T.Helper()
	check(o.T, o.Active().RollEdits(o.Ctx))
	o.RunScript(o.NameNodes[0], "journalnode backup saved"+o.URLFlags()+flags)
}

// backUpTwoMkdirs creates two directories and saves them. It returns the txid of the first.
func backUpTwoMkdirs(o *operator.Operator, flags string) string {
	o.T.Helper()
	check(o.T, o.Write(1))
	txid := must(o.Writer.LastTxID())(o.T)
	check(o.T, o.Writer.Mkdirs(o.Ctx, "/undone"))
	backUp(o, flags)
	return fmt.Sprint(txid)
}

// requireSecondMkdirUndone checks the namespace after a restore, and that the old files were moved aside.
func requireSecondMkdirUndone(o *operator.Operator) {
	o.T.Helper()
	o.RunScript(o.NameNodes[0], `hdfs dfs -mkdir /undone
		for dir in jn?/edits/ns1; do grep -q /undone $dir/before-restore-*/edits_*; done
		for dir in nn?/name; do ls $dir/before-restore-*/VERSION; done`)
	o.Acknowledged = append(o.Acknowledged, "/undone")
}

// stepThat returns the index of the first step whose description contains text.
func stepThat(steps []restore.Step, text string) int {
	return slices.IndexFunc(steps, func(s restore.Step) bool { return strings.Contains(s.What, text) })
}

// TestRestore_Steps: on each release, the printed steps restore a mixed quorum to an earlier state, and move each old
// journal and name directory aside. They work from the host of either NameNode, and can be repeated.
func TestRestore_Steps(t *testing.T) {
	on := harness.Releases{Long: "all 2.10.2 3.1.4 3.2.4 3.3.6"}
	operator.OnSites(t, on, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		txid := backUpTwoMkdirs(o, "")
		o.RestoreOn = o.NameNodes[1] // The fsimage is from the first.
		flags := "--to " + txid
		if !o.UsesScripts {
			flags += " --systemd all"
		}
		steps := operator.ParseRestoreSteps(o.RunRestore("saved", flags))
		if install := steps[stepThat(steps, "install the restored")]; !strings.HasPrefix(install.Where, o.RestoreOn.ID) {
			t.Errorf("the directory is installed on %s", install.Where)
		}
		if site.Install.Release.Version == hadoop.Hadoop342.Version {
			o.Cite("restore.md#the-commands")
			// The first attempt ends before the DataNode starts, since a repeated step would not stop it again.
			o.FollowRestore(steps[:stepThat(steps, "CHECK THAT")+1])
		}
		o.FollowRestore(steps)
		requireSecondMkdirUndone(o)
		for _, n := range o.NameNodes {
			stop := steps[stepThat(steps, "stop the ZKFC")]
			if output := o.Paste(n.RPC, stop.Commands[0]); !strings.Contains(output, "This restore has finished") || !n.Running() {
				t.Errorf("a step of a finished restore has stopped %s", n.ID)
			}
		}
		o.RequireSuccess()
	})
}

// TestRestore_BeforeDelete: restore warns if it is given the txid of a delete, and the manual's steps bring the file back.
func TestRestore_BeforeDelete(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.StartReportingDataNode())
		o.RunScript(o.Writer, "seq 300000 >file; hdfs dfs -put file /rescued")
		check(t, o.DataNode.Stop()) // An operator must be faster than the DataNode, which the test cannot guarantee.
		o.RunScript(o.Writer, "hdfs dfs -rm -skipTrash /rescued")
		backUp(o, "")
		o.Cite("restore.md#restore-to-an-earlier-point")
		txid := o.NumberIn(o.RunScript(o.Writer, "journalnode edits dump --op delete saved"), `^(\d+)`)
		o.RunRestore("saved", fmt.Sprint("--dry-run --to ", txid))
		o.RequireShown(fmt.Sprintf("To undo the delete too, use --to %d.", txid-1))

		o.Restore("saved", fmt.Sprint(txid-1))
		o.RequireShown(fmt.Sprintf("First operation dropped: %d ", txid))
		o.RequireShown("Do you want to restore anyway?")
		o.RequireShown("hdfs://ns1/rescued")
		o.RequireSuccess()
		o.RunScript(o.Writer, "hdfs dfs -get /rescued back; cmp file back")
	})
}

func loseNameDirs(o *operator.Operator) {
	o.KillNameNodes()
	for _, n := range o.NameNodes {
		check(o.T, os.RemoveAll(n.Directory()))
	}
}

// TestRestore_KeepsJournal: after all NameNodes lose their disks, a restore to the latest transaction recovers an edit
// that exists only in the JournalNodes' open segment.
func TestRestore_KeepsJournal(t *testing.T) {
	operator.OnSites(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.Write(1))
		backUp(o, "")
		check(t, o.Write(1))
		loseNameDirs(o)
		if printed := o.Restore("saved", "latest"); strings.Contains(printed, "each JournalNode") {
			t.Error("a step is for the JournalNodes")
		}
		o.RequireSuccess()
		backUp(o, "")
	})
}

// TestRestore_SecureObserver: the restore steps work with Kerberos, failover controllers and Hadoop's scripts, using the
// fsimage of a NameNode that starts as an observer.
func TestRestore_SecureObserver(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "kerberos"})
		o := operator.Unstarted(t, ctx, site, hadoop.ClusterOptions{Journals: mixedJournals, Observer: true})
		o.UsesScripts = true
		o.Begin(nil)
		o.Observer.Kill()
		harness.Exec(t, "sed", "-i",
			"s|</configuration>|<property><name>dfs.namenode.observer.enabled</name><value>true</value></property>&|",
			filepath.Join(o.Observer.ConfDir(), "hdfs-site.xml"))
		check(t, o.Observer.Start(ctx))
		o.ResumeControllers()
		o.RestoreOn = o.Observer
		if printed := o.Restore("saved", backUpTwoMkdirs(o, " -D dfs.ha.namenodes.ns1=nn3")); !strings.Contains(printed, ". On nn3 (") {
			t.Error("the image is not the observer's")
		}
		requireSecondMkdirUndone(o)
		check(t, o.Observer.WaitState(ctx, "observer"))
		o.RequireSuccess()
	})
}

// startWithoutDataNode formats the cluster, starts both NameNodes together to save time, and activates nn1.
func startWithoutDataNode(p *hacluster.Pair) {
	p.T.Helper()
	check(p.T, p.StartJournals(p.Ctx))
	check(p.T, p.NameNodes[0].Format(p.Ctx))
	check(p.T, p.StartNameNodes(p.Ctx))
	must(p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", "nn1"))(p.T)
}
