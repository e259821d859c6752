package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/editops"
	"gojn/internal/admin/edits"
)

func editsDumpCommand() *cli.Command {
	return &cli.Command{
		Name:  "dump",
		Usage: "print each operation as text, JSON, or the XML of hdfs oev",
		UsageText: `journalnode edits dump [--format text|json|xml] [--op NAME]... [--path SUBTREE]...
   [--from TXID|TIME] [--to TXID|TIME] [--journal NAME] [--follow | SOURCE...]

The text format has a line for each operation: txid, time, opcode, path and the other fields. The command skips corrupt regions and
reports them on standard error, and the exit code is then 1. Several sources are read as one log, in the order of their txids.

--follow prints each edit of the running nodes as soon as it is committed. It begins with the next edit, or at --from.

--path selects the operations on that path or below it, and also deletes, renames and snapshots of the directories above it.
/dir/.snapshot/NAME selects one snapshot. The path is neither a URI nor a glob. If it is escaped as for hdfs dfs, it also selects the path
without those backslashes. The option follows neither renames nor symbolic links, and never matches an operation that has no path or
cannot be decoded.

A TIME needs its zone, as in 2026-03-01T14:05Z or '2026-03-01 15:05:30+01:00'. Some operations have no timestamp. If such an operation may
lie in the period, the command includes it, and names its txid on standard error. The command always reads the whole log, because a clock
may have been set back.` + editsSourceHelp,
		Args: true,
		Flags: editsFlags(filterFlags(
			&cli.BoolFlag{Name: "follow", Usage: "print new edits of the running nodes until Ctrl-C or --to"},
			&cli.StringFlag{Name: "format", Value: "text", Usage: "print the operations as `FORMAT`: text, json or xml"},
			&cli.StringFlag{Name: "oev",
				Usage: "print XML as Hadoop `MAJOR` (2 or 3) does; by default the segment's layout version decides"},
			layoutFlag())...),
		Action: editsAction(-1, withDefaultConf(dumpEdits)),
	}
}

func dumpEdits(t *tool) error {
	format, err := dumpFormat(t)
	if err != nil {
		return err
	}
	s, err := selectEdits(t, true)
	if err != nil {
		return err
	}
	if t.Bool("follow") {
		s.OnProblem = func(p edits.Problem) { t.notef("%s", p) }
		for _, p := range s.Paths {
			if p.LooksLikePattern() { // warn now, because --follow may never finish
				t.notef("note: --path %s: %s", p, noGlobsHint)
			}
		}
	}
	progress := t.showReadProgress(&s)
	found, err := edits.Dump(t.ctx, progress, s, format)
	progress.erase()
	printEditsProblems(found, "", t.notef)
	if err != nil {
		return reportEditsRefusal(t, err)
	}
	noteUnmatched(t, found.Unmatched)
	return errUnlessOK(found.OK)
}

func openLogToFollow(t *tool) (edits.Log, error) {
	if len(t.positional) > 1 || (len(t.positional) == 1 && t.positional[0] != quorumSource) {
		return edits.Log{}, errors.New("--follow reads from the running nodes and takes no other source: " +
			"one node's file may contain uncommitted edits")
	}
	cluster, err := t.cluster()
	if err != nil {
		return edits.Log{}, err
	}
	var names []string
	for _, j := range cluster.Journals {
		names = append(names, j.ID)
	}
	if len(names) > 1 {
		return edits.Log{}, ambiguousJournalError(strings.Join(names, ", "))
	}
	l, last, err := edits.Follow(t.ctx, cluster, cluster.Journals[0], !t.IsSet("from"), time.Second)
	if err == nil && !t.IsSet("from") {
		t.notef("note: following %s after txid %d", l.Journal, last)
	}
	return l, err
}

func dumpFormat(t *tool) (editops.Format, error) {
	name := t.String("format")
	oev := t.String("oev")
	switch {
	case t.Bool("json") && t.IsSet("format") && name != "json":
		return 0, fmt.Errorf("--json conflicts with --format %s", name)
	case name == "xml" && oev == "2":
		return editops.XML2, nil
	case name == "xml" && oev == "3":
		return editops.XML3, nil
	case oev != "":
		return 0, errors.New("--oev must be 2 or 3, and requires --format xml")
	case name == "xml":
		return edits.XML, nil
	case name == "json" || t.Bool("json"):
		return editops.JSON, nil
	case name == "text":
		return editops.Text, nil
	default:
		return 0, fmt.Errorf("--format %s: the formats are text, json and xml", name)
	}
}
