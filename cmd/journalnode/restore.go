package main

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
)

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name:  "restore",
		Usage: "create a NameNode storage directory from a backup, or verify the backup",
		UsageText: `journalnode restore --to TXID|TIME|latest [--systemd DAEMONS] [--dry-run] [--yes] [--journal NAME] [--json]
   TARGET DIR
journalnode restore --dry-run [--journal NAME]... [--json] TARGET

The first form writes the new NameNode directory DIR from the backup TARGET, and prints the Hadoop commands to run next. It does not
change the cluster. With --to latest those commands keep a journal that continues the backup; otherwise they move the journal aside.

The second form reads the whole backup and lists what can be restored. The exit code is 1 if the backup is corrupt or has a gap or if the
command refuses, and 2 after an error.`,
		Args: true,
		Flags: clusterFlags(
			&cli.StringFlag{Name: "to",
				Usage: "restore up to and including `POINT`: a txid, a time such as 2026-03-01T14:05:00Z, or latest"},
			&cli.StringFlag{Name: "systemd",
				Usage: "print systemctl, not Hadoop's scripts, for `DAEMONS`: all, or some of journalnode,namenode,zkfc,datanode"},
			&cli.BoolFlag{Name: "dry-run", Usage: "verify the backup, and write nothing"},
			&cli.BoolFlag{Name: "yes", Usage: "restore without asking for confirmation"},
			targetConfigFlag(),
		),
		Action: toolAction(2, func(t *tool) error {
			err := restore(t)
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

func restore(t *tool) error {
	conf, err := targetConf(t)
	if err != nil {
		return err
	}
	underSystemd, err := backup.ParseDaemons(t.String("systemd"))
	if err != nil {
		return fmt.Errorf("--systemd: %w", err)
	}
	var to backup.Point
	verify := t.Bool("dry-run") && !t.IsSet("to") && len(t.positional) == 1
	if !verify {
		if !t.IsSet("to") || len(t.positional) < 2 {
			return errors.New("a restore needs --to and a new directory; restore --dry-run TARGET lists what can be restored")
		}
		if to, err = backup.ParsePoint(t.String("to")); err != nil {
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
	plan, err := target.Plan(t.ctx, journals[0], to, t.positional[1], liveJournal(t, journals[0]), t.progress("verifying"))
	if err != nil {
		return err
	}
	plan.UseSystemd(underSystemd)
	return writeRestore(t, plan)
}

// liveJournal returns a function that looks up the named journal in the running cluster that the site files describe.
func liveJournal(t *tool, name string) backup.LiveJournalFunc {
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

func writeRestore(t *tool, plan *backup.Plan) error {
	t.notef("%s: %v at txid %d, from the fsimage at txid %d; segments: %d",
		plan.Journal, plan.Namespace, plan.TxID, plan.Image, plan.Segments)
	if plan.Use == backup.JournalKept {
		t.notef("Last operation from the backup: %s", plan.LastKept)
		t.notef("No operation is dropped: the journal has the later operations.")
	} else {
		t.notef("Last operation kept:     %s", plan.LastKept)
		t.notef("First operation dropped: %s", plan.FirstDropped)
	}
	for _, warning := range plan.Warnings {
		t.notef("Warning: %s", warning)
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
	return t.report(map[string]any{"ok": true, "written": write, "restore": plan}, func() {
		t.linef("# %s %s. The cluster is unchanged.", verb, plan.Dir)
		switch plan.Use {
		case backup.JournalKept:
			t.linef("# The journal continues where the backup ends. These commands keep the journal, and the NameNodes read all its edits.")
		case backup.JournalUnknown:
			t.linef("# The JournalNodes could not be queried. "+
				"These commands restore to txid %d, and work only if the nodes have no journal.", plan.TxID)
		default:
			t.linef("# These commands restore the cluster to txid %d, and move aside what they replace.", plan.TxID)
		}
		printRestoreSteps(t, plan)
	})
}

func printRestoreSteps(t *tool, plan *backup.Plan) {
	printGroup := func(heading, commands string) {
		t.linef("")
		t.linef("# %s.", heading)
		for line := range strings.Lines(commands) {
			t.linef("%s", strings.TrimSuffix(line, "\n"))
		}
	}
	t.linef("# Run the commands in bash as root, with HADOOP_CONF_DIR and HADOOP_USER_NAME exported. On a secure cluster, run kinit first.")
	t.linef("# Stop at the first command that fails; each may be repeated until the restore has finished.")
	if !t.IsSet("systemd") {
		t.linef("# The commands use Hadoop's scripts, so the service user may also run them. For daemons under systemd, " +
			"run 'journalnode restore' with --systemd.")
	}
	printGroup("First paste these functions into each shell that you use. Pasting them changes nothing", plan.Functions())
	for _, step := range plan.Steps {
		printGroup("On "+step.Where+": "+step.What, step.Text)
	}
}

func confirmRestore(t *tool, dir string) bool {
	t.notef("Type yes to write %s:", dir)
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
