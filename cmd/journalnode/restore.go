package main

import (
	"bufio"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/admin/restore"
	"gojn/internal/base/shell"
)

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name:  "restore",
		Usage: "create a NameNode storage directory from a backup, or verify the backup",
		UsageText: `journalnode restore --to TXID|TIME|latest [--systemd DAEMONS] [--dry-run] [--yes] [--journal NAME] [--json]
   TARGET DIR
journalnode restore --dry-run [--journal NAME]... [--json] TARGET

The first form writes the new NameNode directory DIR from the backup TARGET, and beside it a script that can rehearse the restore or
carry it out. It does not change the cluster. With --to latest the script keeps a journal that continues the backup; otherwise it moves the
journal aside. The NameNode on this host gets DIR; on another host, choose one with -D dfs.ha.namenode.id=ID.

The second form reads the whole backup and lists what can be restored. The exit code is 1 if the backup is corrupt or has a gap or if the
command refuses, and 2 after an error.`,
		Args: true,
		Flags: clusterFlags(
			&cli.StringFlag{Name: "to",
				Usage: "restore up to and including `POINT`: a txid, a time such as 2026-03-01T14:05:00Z, or latest"},
			&cli.StringFlag{Name: "systemd",
				Usage: "use systemctl, not Hadoop's scripts, for `DAEMONS`: all, or some of journalnode,namenode,zkfc,datanode"},
			&cli.BoolFlag{Name: "dry-run", Usage: "verify the backup, and write nothing"},
			&cli.BoolFlag{Name: "yes", Usage: "restore without asking for confirmation"},
			targetConfigFlag(),
		),
		Action: toolAction(2, func(t *tool) error {
			err := runRestore(t)
			if filestore.Refused(err) {
				return refuseRestore(t, err.Error())
			}
			return err
		}),
	}
}

func refuseRestore(t *tool, why string) error {
	return t.reportOutcome(false, map[string]any{"ok": false, "error": why}, func() { t.linef("refused: %s", why) })
}

func runRestore(t *tool) error {
	conf, err := targetConf(t)
	if err != nil {
		return err
	}
	underSystemd, err := restore.ParseDaemons(t.String("systemd"))
	if err != nil {
		return fmt.Errorf("--systemd: %w", err)
	}
	var to restore.Point
	verify := t.Bool("dry-run") && !t.IsSet("to") && len(t.positional) == 1
	if !verify {
		if !t.IsSet("to") || len(t.positional) < 2 {
			return errors.New("a restore needs --to and a new directory; restore --dry-run TARGET lists what can be restored")
		}
		if to, err = restore.ParsePoint(t.String("to")); err != nil {
			return fmt.Errorf("--to: %w", err)
		}
	}
	target, err := backup.Open(t.ctx, t.positional[0], conf)
	if err != nil {
		return err
	}
	defer target.Close()
	journals, err := target.Journals(t.StringSlice("journal"))
	switch {
	case err != nil:
		return err
	case verify:
		return verifyBackup(t, target, journals)
	case len(journals) > 1:
		return fmt.Errorf("the backup has several journals: choose one of %s with --journal", strings.Join(journals, ", "))
	}
	plan, err := restore.NewPlan(t.ctx, target, journals[0], to, t.positional[1], liveJournal(t, journals[0]), t.progress("verifying"))
	if err != nil {
		return err
	}
	plan.UseSystemd(underSystemd)
	return writeRestore(t, plan)
}

// liveJournal returns a function that looks up the named journal in the running cluster that the site files describe.
func liveJournal(t *tool, name string) restore.LiveJournalFunc {
	return func() (backup.Source, error) {
		cluster, err := t.cluster()
		if err != nil {
			return backup.Source{}, err
		}
		for _, j := range cluster.Journals {
			if j.ID == name {
				look := func() (admin.Quorum, error) { return cluster.PollForReading(t.ctx, j) }
				return backup.Source{Cluster: cluster, Journal: j, Poll: look, Timeout: t.Duration("timeout")}, nil
			}
		}
		return backup.Source{}, fmt.Errorf("dfs.namenode.shared.edits.dir does not list journal %s", name)
	}
}

// writeRestore prints only comments, because the operations contain names that any user of HDFS can choose.
func writeRestore(t *tool, plan *restore.Plan) error {
	notef := func(format string, args ...any) { t.notef("# "+format, args...) }
	notef("%s: %v at txid %d, from the fsimage at txid %d; segments: %d",
		plan.Journal, plan.Namespace, plan.TxID, plan.Image, plan.Segments)
	if plan.Use == restore.JournalKept {
		notef("Last operation from the backup: %s", shell.Defuse(plan.LastKept))
		notef("No operation is dropped: the journal has the later operations.")
	} else {
		notef("Last operation kept:     %s", shell.Defuse(plan.LastKept))
		notef("First operation dropped: %s", shell.Defuse(plan.FirstDropped))
	}
	for _, warning := range plan.Warnings {
		notef("Warning: %s", warning)
	}
	write := !t.Bool("dry-run")
	verb := "Would write"
	if write {
		if !t.Bool("yes") && !confirmRestore(t, plan.Dir) {
			return refuseRestore(t, "not confirmed: type yes, or use --yes")
		}
		if err := plan.Write(t.ctx, t.progress("writing")); err != nil {
			return err
		}
		verb = "Wrote"
	}
	return t.report(map[string]any{"ok": true, "written": write, "restore": plan}, func() { printRestoreSteps(t, plan, verb) })
}

// printRestoreSteps prints the commands inside comments too, so that pasting the whole screen starts no restore.
func printRestoreSteps(t *tool, plan *restore.Plan, verb string) {
	linef := func(format string, args ...any) { t.linef("%s", strings.TrimSpace("# "+fmt.Sprintf(format, args...))) }
	linef("%s %s and the script %s. The cluster is unchanged.", verb, plan.Dir, plan.Script)
	linef("To test the backup while HDFS runs: bash %s rehearse", shell.Quote(plan.Script))
	linef("")
	switch plan.Use {
	case restore.JournalKept:
		linef("The journal continues where the backup ends. These steps keep the journal, and the NameNodes read all its edits.")
	case restore.JournalUnknown:
		linef("The JournalNodes could not be queried. These steps restore to txid %d, and work only if the nodes have no journal.", plan.TxID)
	default:
		linef("These steps restore the cluster to txid %d, and move aside what they replace.", plan.TxID)
	}
	linef("Run them as root, with HADOOP_CONF_DIR and HADOOP_USER_NAME exported. On a secure cluster, run kinit first.")
	linef("Finish each step on all its hosts before you begin the next. It is safe to repeat a step.")
	if !t.IsSet("systemd") {
		linef("The steps use Hadoop's scripts. For daemons under systemd, run 'journalnode restore' with --systemd.")
	}
	linef("If a cluster manager runs the daemons, put --managed before the step's number.")
	linef("")
	linef(" 0. Copy the script to your working directory on each host below.")
	script := shell.Quote(filepath.Base(plan.Script))
	for _, step := range plan.Steps {
		linef("%2s. On %s: bash %s %[1]s  # %[4]s", step.Name, step.Where, script, step.What)
	}
	linef("")
	if len(plan.UndoSteps) > 0 {
		linef("Until a DataNode has started, 'bash %s undo' lists the steps that undo the restore.", script)
	}
	linef("The playbook restore.yml runs the steps on all hosts.")
}

func confirmRestore(t *tool, dir string) bool {
	t.notef("# Type yes to write %s:", dir)
	typed := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(t.App.Reader).ReadString('\n')
		typed <- line
	}()
	select {
	case line := <-typed:
		return strings.TrimSpace(line) == "yes"
	case <-t.ctx.Done():
		return false
	}
}

func verifyBackup(t *tool, target *backup.Target, journals []string) error {
	var all []backup.Contents
	ok := true
	for _, journal := range journals {
		c, err := target.Verify(t.ctx, journal, t.progress(journal))
		if err != nil {
			return err
		}
		all = append(all, c)
		ok = ok && len(c.Problems) == 0
	}
	return t.reportOutcome(ok, map[string]any{"ok": ok, "journals": all}, func() {
		rows := [][]any{{"JOURNAL", "FROM TXID", "TO TXID", "FIRST FSIMAGE SAVED", "LATEST OPERATION"}}
		for _, c := range all {
			for _, problem := range c.Problems {
				t.linef("%s: %s", c.Journal, problem)
			}
			t.linef("%s: %d backup entries read; the last entry's hash is %.16s", c.Journal, c.Entries, c.Hash)
			for _, s := range c.Spans {
				rows = append(rows, []any{c.Journal, s.First, s.Last, formatBackupTime(s.Began), formatBackupTime(s.Latest)})
			}
		}
		t.printTable(rows)
	})
}
