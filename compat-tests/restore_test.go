package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/admin/backup"
)

var mixedJournals = []hadoop.Kind{hadoop.Java, hadoop.Ours, hadoop.Ours}

// restoringOperator starts a mixed quorum. On a production site systemd runs the daemons, and otherwise Hadoop's scripts do.
func restoringOperator(t *testing.T, ctx context.Context, site *hadoop.Site) *operator {
	o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{Journals: mixedJournals,
		NameNodes: hadoop.Properties{"dfs.client.failover.random.order": "false"}}) // The standby would serve stale reads.
	o.usesScripts = !isProduction(site)
	o.begin(nil)
	o.resumeControllers()
	return o
}

// backUp rolls the edit log, and saves the namespace in the site's directory "saved".
func (o *operator) backUp(flags string) {
	o.t.Helper()
	check(o.t, o.active().RollEdits(o.ctx))
	o.runScript(o.NameNodes[0], "journalnode backup saved"+o.urls()+flags)
}

// backUpTwoMkdirs creates two directories and saves them. It returns the txid of the first.
func (o *operator) backUpTwoMkdirs(flags string) string {
	o.t.Helper()
	check(o.t, o.write(1))
	txid := must(o.writer.LastTxID())(o.t)
	check(o.t, o.writer.Mkdirs(o.ctx, "/undone"))
	o.backUp(flags)
	return fmt.Sprint(txid)
}

// requireSecondMkdirUndone checks the namespace after a restore, and that the old files were moved aside.
func (o *operator) requireSecondMkdirUndone() {
	o.t.Helper()
	o.runScript(o.NameNodes[0], `hdfs dfs -mkdir /undone
		for dir in jn?/edits/ns1; do grep -q /undone $dir/before-restore-*/edits_*; done
		for dir in nn?/name; do ls $dir/before-restore-*/VERSION; done`)
	o.acknowledged = append(o.acknowledged, "/undone")
}

// TestRestore_Steps: on each release, the printed steps restore a mixed quorum to an earlier state, and move each old
// journal and name directory aside.
func TestRestore_Steps(t *testing.T) {
	onRecoverySites(t, releases{Long: "all 2.10.2 3.1.4 3.3.6 3.4.3 3.2.4"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		printed := o.restore("saved", o.backUpTwoMkdirs(""))
		o.requireSecondMkdirUndone()
		if site.Install.Release.Version == hadoop.Hadoop342.Version {
			o.cite("It is safe to repeat a command.")
			o.followRestore(parseRestoreSteps(printed))
		}
		o.requireSuccess()
	})
}

// TestRestore_WrongManager: if systemd runs the daemons, the steps for Hadoop's scripts move nothing and say why. Where the
// scripts run them, the daemons' user can run each command of the JSON in its own shell.
func TestRestore_WrongManager(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.startReportingDataNode())
		txid := o.backUpTwoMkdirs("")
		check(t, o.GiveToDaemons(filepath.Join(o.Dir, "saved")))
		o.isServiceUser = true
		var result struct{ Restore struct{ Steps []backup.Step } }
		check(t, json.Unmarshal([]byte(o.runRestore("saved", "--json --to "+txid)), &result))
		steps := result.Restore.Steps

		o.usesScripts = false
		for _, step := range steps {
			if !strings.Contains(step.What, "stop it") && !strings.Contains(step.What, "aside") {
				continue
			}
			output := o.paste(o.machinesOfStep(step, steps)[0], strings.Join(step.Commands, "\n"))
			if succeeded(output) || !strings.Contains(output, "a running daemon has locked "+o.Dir) {
				t.Errorf("on %s: %s: the running daemon is not reported", step.Where, step.What)
			}
		}
		if moved := o.runScript(o.NameNodes[0], "find jn? nn? -name 'before-restore-*'"); moved != "" {
			t.Fatalf("moved under running daemons:\n%s", moved)
		}

		o.usesScripts = true
		o.followRestore(steps)
		o.requireSecondMkdirUndone()
		o.requireSuccess()
	})
}

// TestRestore_BeforeDelete: restore warns if it is given the txid of a delete, and the manual's steps bring the file back.
func TestRestore_BeforeDelete(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.startReportingDataNode())
		o.runScript(o.writer, "seq 300000 >file; hdfs dfs -put file /rescued")
		check(t, o.DataNode.Stop()) // An operator must be faster than the DataNode, which the test cannot guarantee.
		o.runScript(o.writer, "hdfs dfs -rm -skipTrash /rescued")
		o.backUp("")
		o.cite("journalnode edits dump --op delete")
		txid := o.numberIn(o.runScript(o.writer, "journalnode edits dump --op delete saved"), `^(\d+)`)
		o.runRestore("saved", fmt.Sprint("--dry-run --to ", txid))
		o.requireShown(fmt.Sprintf("To undo it too, use --to %d.", txid-1))

		o.cite("Restore to the txid before the delete")
		o.restore("saved", fmt.Sprint(txid-1))
		o.requireShown(fmt.Sprintf("First operation dropped: %d ", txid))
		o.requireShown("hdfs://ns1/rescued")
		o.requireSuccess()
		o.runScript(o.writer, "hdfs dfs -get /rescued back; cmp file back")
	})
}

func (o *operator) loseNameDirs() {
	o.killNameNodes()
	for _, n := range o.NameNodes {
		check(o.t, os.RemoveAll(n.Directory()))
	}
}

// TestRestore_KeepsJournal: after all NameNodes lose their disks, a restore to the latest transaction recovers an edit
// that exists only in the JournalNodes' open segment.
func TestRestore_KeepsJournal(t *testing.T) {
	onRecoverySites(t, releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.write(1))
		o.backUp("")
		check(t, o.write(1))
		o.loseNameDirs()
		if printed := o.restore("saved", "latest"); strings.Contains(printed, "each JournalNode") {
			t.Error("a step is for the JournalNodes")
		}
		o.requireSuccess()
		o.backUp("")
	})
}

// TestRestore_AllDisksLost: the printed steps initialize the journal from the backup, whether the empty nodes are running
// or not.
func TestRestore_AllDisksLost(t *testing.T) {
	onRecoverySites(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := restoringOperator(t, ctx, site)
		check(t, o.write(1))
		o.backUp("")
		for _, reachable := range []bool{true, false} {
			o.acknowledged = o.acknowledged[:1] // The backup has no later edits.
			o.loseNameDirs()
			o.loseDisks(o.Journals...)
			for _, j := range o.Journals {
				if !reachable {
					j.Kill()
				}
			}
			if printed := o.restore("saved", "latest"); strings.Contains(printed, "could not be queried") == reachable {
				t.Errorf("the nodes are reachable: %t, but:\n%s", reachable, printed)
			}
			o.requireSuccess()
		}
	})
}

// TestRestore_SecureObserver: the restore steps work with Kerberos, failover controllers and Hadoop's scripts, using the
// fsimage of a NameNode that starts as an observer.
func TestRestore_SecureObserver(t *testing.T) {
	onGojnOnly(t, releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "kerberos"})
		o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{Journals: mixedJournals, Observer: true})
		o.usesScripts = true
		o.begin(nil)
		o.Observer.Kill()
		run(t, "sed", "-i", "s|</configuration>|<property><name>dfs.namenode.observer.enabled</name><value>true</value></property>&|",
			filepath.Join(o.Observer.ConfDir(), "hdfs-site.xml"))
		check(t, o.Observer.Start(ctx))
		o.resumeControllers()
		if printed := o.restore("saved", o.backUpTwoMkdirs(" -D dfs.ha.namenodes.ns1=nn3")); !strings.Contains(printed, "# On nn3 (") {
			t.Error("the image is not the observer's")
		}
		o.requireSecondMkdirUndone()
		check(t, o.Observer.WaitState(ctx, "observer"))
		o.requireSuccess()
	})
}
