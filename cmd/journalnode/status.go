package main

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "show all JournalNodes, and first what is wrong",
		UsageText: `journalnode status [--journal NAME]... [--json] [--config DIR]

Asks all nodes of dfs.namenode.shared.edits.dir, gojn's and Java's. The exit code is 0 if nothing is wrong, 1 if something is, and 2 if
the nodes are not known.`,
		Flags:  clusterFlags(),
		Action: toolAction(0, status),
	}
}

func status(t *tool) error {
	cluster, err := t.cluster()
	if err != nil {
		return err
	}
	journals, err := cluster.Status(t.ctx)
	if err != nil {
		return err
	}
	ok := journals[0].OK() // the worst
	return cmp.Or(t.report(map[string]any{"ok": ok, "journals": journals}, func() { printStatus(t, journals) }), answer(ok))
}

func printStatus(t *tool, journals []admin.Status) {
	rows := [][]any{{"JOURNAL", "NODE", "HEALTH", "EPOCH", "SEGMENT", "LAST TXID", "LAG", "GAPS", "DISK FREE", "RELEASE", "VERSION"}}
	for _, s := range journals {
		t.linef("%s: %s", s.Journal, headline(s))
		for _, n := range s.Nodes {
			if len(n.Problems) > 0 {
				t.linef("  %s: %s", n.Address, joinReasons(n.Problems))
			}
			free := ""
			if n.Health != nil && n.Health.Space != nil {
				free = humanize.IBytes(n.Health.Space.FreeBytes)
			}
			version, _, _ := strings.Cut(n.Version, ",") // Java adds its revision
			rows = append(rows, []any{s.Journal, n.Address, healthWord(n), cellIf(n.Formatted, n.Promised),
				cellIf(n.Writing == admin.WritingYes && n.Segment > 0, n.Segment), cellIf(n.Formatted, n.Last), cellIf(n.Formatted, n.Lag),
				cellIf(n.Formatted && n.Listed, len(n.Gaps)), free, n.Release, strings.TrimSpace(string(n.Kind) + " " + version)})
		}
	}
	t.linef("")
	t.table(rows)
}

func headline(s admin.Status) string {
	in := s.InQuorum()
	text := fmt.Sprintf("%d of %d nodes receive the writer's edits", in, len(s.Nodes))
	if s.Idle {
		text = fmt.Sprintf("there is no writer; %d of %d nodes are ready for one", in, len(s.Nodes))
	}
	switch {
	case in < s.Majority:
		return fmt.Sprintf("NO QUORUM SEEN: %s, and it needs %d", text, s.Majority)
	case in == s.Majority:
		return text + "; none to spare"
	}
	return text
}

func healthWord(n admin.NodeStatus) string {
	switch {
	case !n.Reachable:
		return "unreachable"
	case !n.InQuorum:
		return "out"
	case len(n.Problems) > 0:
		return "degraded"
	}
	return "ok"
}

func cellIf(known bool, value any) any {
	if known {
		return value
	}
	return ""
}
