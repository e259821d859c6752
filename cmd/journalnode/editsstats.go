package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin/edits"
)

func editsStatsCommand() *cli.Command {
	return &cli.Command{
		Name:  "stats",
		Usage: "count operations by kind, directory, client and time",
		UsageText: `journalnode edits stats [--depth N] [--top N] [--op NAME]... [--path SUBTREE]...
   [--from TXID|TIME] [--to TXID|TIME] [--journal NAME] [--json] [SOURCE]...

Use this command to find out what floods the edit log. If there are very many directories or clients, their figures are approximate, and
the output says so.` + editsSourceHelp,
		Args: true,
		Flags: editsFlags(filterFlags(
			&cli.IntFlag{Name: "depth", Value: 3, Usage: "group the operations by directory, down to `N` levels"},
			&cli.IntFlag{Name: "top", Value: 10, Usage: "show the `N` busiest directories and clients"},
			layoutFlag())...),
		Action: editsAction(-1, withDefaultConf(countEdits)),
	}
}

func countEdits(t *tool) error {
	if t.Int("depth") < 1 || t.Int("top") < 1 {
		return errors.New("--depth and --top must be positive numbers")
	}
	s, err := selectEdits(t, true)
	if err != nil {
		return err
	}
	progress := t.showReadProgress(&s)
	r, err := edits.Stats(t.ctx, s, t.Int("depth"), t.Int("top"))
	progress.erase()
	if err != nil {
		return err
	}
	noteUnmatched(t, r.Unmatched)
	return t.reportOutcome(r.OK, r, func() { printEditsStats(t, r) })
}

func printEditsStats(t *tool, r edits.Statistics) {
	printEditsProblems(r.Findings, "", t.notef)
	if r.Operations == 0 {
		t.linef("%s: no operations", r.Place)
		return
	}
	t.linef("%s: txids %s, operations: %d, size: %s", r.Place, r.Txids, r.Operations, humanize.IBytes(uint64(r.Bytes)))
	table := func(head string, counts []edits.Count) {
		if len(counts) == 0 {
			return
		}
		rows := [][]any{{"OPERATIONS", "SHARE", "SIZE", head}}
		for _, c := range counts {
			if c.Creator != "" {
				c.Name += " " + c.Creator
			}
			share := fmt.Sprintf("%.1f%%", 100*float64(c.Operations)/float64(r.Operations))
			rows = append(rows, []any{c.Operations, share, humanize.IBytes(uint64(c.Bytes)), c.Name})
		}
		t.linef("")
		t.printTable(rows)
	}
	ranking := func(head string, ranking edits.Ranking) {
		table(head, ranking.Top)
		if ranking.MaxError > 0 {
			t.linef("approximate: there are too many names to track, and each count may be too low by up to %d operations", ranking.MaxError)
		}
	}
	table("OPERATION", r.ByOperation)
	ranking("DIRECTORY", r.ByDirectory)
	ranking("CLIENT", r.ByClient)
	ranking("NEW FILES BY", r.ByCreator)
	table(fmt.Sprintf("IN %v FROM", time.Duration(r.Interval)*time.Second), r.ByTime)
}
