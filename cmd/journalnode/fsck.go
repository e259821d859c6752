package main

import (
	"cmp"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/fsck"
)

func fsckCommand() *cli.Command {
	return &cli.Command{
		Name:  "fsck",
		Usage: "check the segments of all nodes, or of a directory",
		UsageText: `journalnode fsck [--repair] [--journal NAME]... [--json] [--config DIR] [DIRECTORY]

Reads each finalized segment from each node, checks ranges, checksums and epochs, and names the node whose copy is wrong. With DIRECTORY,
an edits directory or a journal's, it checks the files there instead, also while the node runs.

--repair waits until running gojn nodes have replaced what is damaged or missing. With DIRECTORY the command does that itself, for a
stopped node of either kind. The exit code is 0 if nothing is wrong, or not any more; 1 if something is; 2 after an error.`,
		Args: true,
		Flags: clusterFlags(&cli.BoolFlag{Name: "repair", Usage: "replace damaged and missing segments by other nodes' copies"},
			maxWaitFlag(3*time.Minute)),
		Action: toolAction(1, checkJournals),
	}
}

func checkJournals(t *tool) error {
	check := checkNodes
	if len(t.words) > 0 {
		check = checkDirectory
	}
	reports, err := check(t)
	if err != nil {
		return err
	}
	ok := !slices.ContainsFunc(reports, func(r fsck.Report) bool { return !r.OK() })
	return cmp.Or(t.report(map[string]any{"ok": ok, "journals": reports}, func() { printFindings(t, reports) }), answer(ok))
}

func checkNodes(t *tool) ([]fsck.Report, error) {
	cluster, err := t.cluster()
	if err != nil {
		return nil, err
	}
	var wait time.Duration
	if t.Bool("repair") {
		wait = t.Duration("max-wait")
	}
	reports := make([]fsck.Report, len(cluster.Journals))
	for i, j := range cluster.Journals {
		if reports[i], err = fsck.Nodes(t.ctx, cluster, j, wait, t.progress(j.ID+": segments")); err != nil {
			return nil, err
		}
	}
	return reports, nil
}

func checkDirectory(t *tool) ([]fsck.Report, error) {
	roots, err := fsck.Roots(t.words[0], t.StringSlice("journal"))
	var cluster *admin.Cluster
	if err == nil && t.Bool("repair") {
		cluster, err = t.cluster()
	}
	reports, progress := make([]fsck.Report, len(roots)), t.progress("segments")
	for i := 0; i < len(roots) && err == nil; i++ {
		if reports[i], err = fsck.Directory(t.ctx, roots[i], progress); err == nil && cluster != nil {
			reports[i], err = fsck.RepairDirectory(t.ctx, cluster, roots[i], reports[i], progress, t.warnings())
		}
	}
	return reports, err
}

func printFindings(t *tool, reports []fsck.Report) {
	rows, repairable := [][]any{{"JOURNAL", "WHERE", "PROBLEM", "TXIDS", "REASON"}}, false
	for _, r := range reports {
		for _, f := range r.Findings {
			problem := string(f.Problem)
			if f.Repaired {
				problem = "repaired"
			}
			rows = append(rows, []any{r.Journal, f.Where, problem, cellIf(f.Range != admin.Range{}, f.Range), f.Reason})
			repairable = repairable || f.Repairable()
		}
	}
	if len(rows) > 1 {
		t.table(rows)
		t.linef("")
	}
	for _, r := range reports {
		verdict := "in order"
		if !r.OK() {
			verdict = "NOT in order"
		}
		t.linef("%s: %s; %s, %s", r.Journal, verdict, english.Plural(r.Copies, "whole segment file", ""), humanize.IBytes(uint64(r.Bytes)))
	}
	switch {
	case repairable && !t.Bool("repair"):
		t.linef("--repair replaces damaged and missing segments.")
	case repairable && len(t.words) == 0:
		t.linef("Stop a node that has not repaired itself, and run 'journalnode fsck --repair DIRECTORY' on its machine.")
	}
}
