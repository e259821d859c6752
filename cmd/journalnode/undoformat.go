package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/undo"
	"gojn/storage"
)

func undoFormatCommand() *cli.Command {
	return &cli.Command{
		Name:  "undo-format",
		Usage: "restore the journal that a format has replaced",
		UsageText: `journalnode undo-format [--dry-run] [--accept-loss] [--copy ID] [--journal NAME]... [--json]
   [--config DIR]

After a format, a node keeps a copy of the old journal for a week, or until the space is needed. To restore that journal, stop all
ZKFCs and NameNodes. Then, on one node at a time: stop the node, run this command there as root or the node's user, and start the node.
The command says on which nodes it must still be run. Afterwards, run 'journalnode status'.

The command refuses unless a majority of the nodes has the old journal or a copy. It keeps the journal that it replaces, and lowers no
promised epoch. A node without a copy then takes no part in failovers until a NameNode writes to it again. The exit code is 0 if this node
is done, 1 if the command refuses, and 2 after an error.`,
		Flags: clusterFlags(&cli.BoolFlag{Name: "dry-run", Usage: "print what would be done, and change nothing; the node may be running"},
			&cli.BoolFlag{Name: "accept-loss",
				Usage: "undo the format even if edits were written after it: THOSE EDITS ARE REMOVED FROM THE JOURNAL"},
			&cli.StringFlag{Name: "copy", Usage: "after several formats, restore the copy `ID`, not the copy with the most edits"}),
		Action: toolAction(0, undoFormat),
	}
}

func undoFormat(t *tool) error {
	cluster, err := t.localCluster()
	if err != nil {
		return err
	}
	if (t.IsSet("copy") || t.Bool("accept-loss")) && len(cluster.Journals) > 1 {
		// Some of the journals may have been formatted on purpose.
		return errors.New("there are several journals: to use --copy or --accept-loss, choose one with --journal")
	}
	o := undo.Options{DryRun: t.Bool("dry-run"), AcceptLoss: t.Bool("accept-loss"), Copy: t.String("copy"),
		JournalsSelected: t.IsSet("journal"), By: storage.Origin{User: currentUser()}}
	if !o.DryRun {
		if err := t.becomeOwner(cluster); err != nil {
			return err
		}
	}
	results, err := undo.Run(t.ctx, cluster, o)
	if len(results) == 0 {
		return err
	}
	refused := slices.ContainsFunc(results, func(r undo.Result) bool { return r.Refused != "" })
	foundCopy := slices.ContainsFunc(results, func(r undo.Result) bool { return r.Replaced != nil })
	ok := err == nil && !refused && foundCopy
	printErr := t.report(map[string]any{"ok": ok, "dryRun": o.DryRun, "journals": results}, func() {
		for _, r := range results {
			printUndo(t, r, o.DryRun)
		}
	})
	return cmp.Or(printErr, err, errUnlessOK(ok))
}

func printUndo(t *tool, r undo.Result, dryRun bool) {
	line := func(format string, args ...any) { t.linef("%s: %s", r.Journal, fmt.Sprintf(format, args...)) }
	if r.Replaced != nil {
		line("journal to restore: %s", describeReplacedJournal(*r.Replaced))
	}
	for _, other := range r.Others {
		line("another copy, which --copy %s restores instead: %s", other.Copy, describeReplacedJournal(other))
	}
	for _, n := range r.Nodes {
		if n.Error != "" {
			n.Error = ": " + n.Error
		}
		line("%s %s%s", n.Address, n.State, n.Error)
	}
	for _, note := range r.Notes {
		line("note: %s", note)
	}
	vote := ""
	if r.Undo != nil && r.Undo.Wiped {
		vote = ", keeping this node out of failovers until a NameNode has started a segment on it"
	}
	switch {
	case r.Refused != "":
		line("refused: %s", r.Refused)
	case r.Replaced == nil:
		line("no reachable node has a copy of a journal from before a format")
	case r.Undo == nil:
		line("nothing to do on %s", r.Node)
	case dryRun:
		line("would undo the format in %s%s", r.Dir, vote)
	default:
		line("the format is undone in %s%s; the replaced journal is kept in %s", r.Dir, vote, r.Kept)
	}
	for _, step := range r.Next {
		line("next: %s", step)
	}
}

func describeReplacedJournal(r undo.Replaced) string {
	text := fmt.Sprintf("namespace %d of cluster %s, up to txid %d", r.Of.NamespaceID, r.Of.ClusterID, r.Of.Last)
	f := r.Format
	if f.At.IsZero() {
		return text
	}
	return fmt.Sprintf("%s; replaced by a format that %s ran from %s at %s",
		text, f.User, f.Client, f.At.UTC().Format(time.DateTime+" MST"))
}
