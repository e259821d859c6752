package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/edits"
)

func editsDiffCommand() *cli.Command {
	return &cli.Command{
		Name:  "diff",
		Usage: "compare the transactions of two files, directories, backups or nodes",
		UsageText: `journalnode edits diff [--from TXID] [--to TXID] [--journal NAME]... [--json] A B

A and B are sources as for "edits ls", or running nodes of dfs.namenode.shared.edits.dir, given as host, host:port or URL. If one of them
is a node or the quorum, only finalized segments are compared. The exit code is 0 if A and B have the same transactions and no corruption
or gap, and otherwise 1.`,
		Args:   true,
		Flags:  editsFlags(txidFlags()...),
		Action: editsAction(2, withDefaultConf(diffEdits)),
	}
}

func diffEdits(t *tool) error {
	if len(t.positional) != 2 {
		return errors.New("specify two files, directories or nodes")
	}
	within, _, err := parseBounds(t, false)
	if err != nil {
		return err
	}
	logsA, nodeA, err := openDiffOperand(t, t.positional[0])
	if err != nil {
		return err
	}
	logsB, nodeB, err := openDiffOperand(t, t.positional[1])
	if err != nil {
		return err
	}
	sameJournals := slices.EqualFunc(logsA, logsB, func(a, b edits.Log) bool { return a.Journal == b.Journal })
	if len(logsA)+len(logsB) > 2 && !sameJournals {
		return fmt.Errorf("the sources have different journals: %s has %s, but %s has %s; choose a journal with --journal",
			t.positional[0], logNames(logsA), t.positional[1], logNames(logsB))
	}
	results := make([]edits.Comparison, len(logsA))
	ok := true
	for i, a := range logsA {
		b := logsB[i]
		if nodeA || nodeB {
			a, b = a.Finalized(), b.Finalized()
		}
		r, err := edits.Diff(t.ctx, a, b, within, t.progress("segments"))
		if err != nil {
			return err
		}
		results[i] = r
		ok = ok && r.Equal && r.A.OK && r.B.OK
	}
	return t.reportOutcome(ok, map[string]any{"ok": ok, "journals": results}, func() {
		for _, r := range results {
			printEditsComparison(t, r)
		}
	})
}

// openDiffOperand returns the edit logs for one operand of "edits diff", ordered by journal name. A name that is not an
// existing path or another kind of source may be a node's address. The isNode result reports whether the logs
// are read from running nodes.
func openDiffOperand(t *tool, name string) (logs []edits.Log, isNode bool, err error) {
	logs, err = findLogs(t, name)
	looksLikePath := strings.Contains(name, "/") && !strings.Contains(name, "://")
	if !errors.Is(err, fs.ErrNotExist) || isBackup(name) || looksLikePath {
		return logs, isQuorum(name), err
	}
	cluster, err := t.cluster()
	if err != nil {
		return nil, true, fmt.Errorf("%s is not a file or directory, and cannot be looked up as a JournalNode: %w", name, err)
	}
	logs, err = edits.OnNode(t.ctx, cluster, strings.TrimSuffix(name, "/"))
	if err == nil && len(logs) == 0 {
		err = fmt.Errorf("%s is not a file, a directory, a node in dfs.namenode.shared.edits.dir, or the URL of such a node", name)
	}
	slices.SortFunc(logs, func(a, b edits.Log) int { return cmp.Compare(a.Journal, b.Journal) })
	return logs, true, err
}

func printEditsComparison(t *tool, r edits.Comparison) {
	t.linef("A: %s", r.A.Place)
	printEditsProblems(r.A, "  ", t.linef)
	t.linef("B: %s", r.B.Place)
	printEditsProblems(r.B, "  ", t.linef)
	for _, run := range r.Runs {
		t.linef("%s: %s", run.Range, run.Relation)
		if run.Relation == edits.Different {
			t.linef("  A: %s", run.A)
			t.linef("  B: %s", run.B)
		}
	}
	if len(r.Runs) == 0 {
		t.linef("no transactions to compare")
	}
	if r.Unlisted > 0 {
		t.linef("and %d more transactions that differ", r.Unlisted)
	}
}
