package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/status"
	"gojn/internal/fault"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "show the state of all JournalNodes, what is wrong, and the commands to run next",
		UsageText: `journalnode status [--journal NAME]... [--json] [--config DIR]

Begin here when HDFS is in trouble. The command queries all JournalNodes in dfs.namenode.shared.edits.dir, both gojn and Java, and the
configured NameNodes. The exit code is 0 if nothing is wrong, 1 if something is wrong, and 2 if the command cannot tell which nodes to
query.`,
		Flags:  clusterFlags(),
		Action: toolAction(0, withDefaultConf(showStatus)),
	}
}

func showStatus(t *tool) error {
	cluster, err := t.cluster()
	if err != nil {
		return err
	}
	journals, err := status.Report(t.ctx, cluster)
	if err != nil {
		return err
	}
	ok := journals[0].OK() // the journals are sorted worst first
	return t.reportOutcome(ok, map[string]any{"ok": ok, "journals": journals}, func() { printStatus(t, journals) })
}

func printStatus(t *tool, journals []status.Status) {
	rows := [][]any{{"JOURNAL", "NODE", "HEALTH", "EPOCH", "SEGMENT", "LAST TXID", "LAG", "GAPS", "DISK FREE", "RELEASE", "VERSION"}}
	for _, s := range journals {
		printCauses(t, s)
		for _, n := range s.Nodes {
			free := ""
			if n.Health != nil && n.Health.Space != nil {
				free = humanize.IBytes(n.Health.Space.FreeBytes)
			}
			version, _, _ := strings.Cut(n.Version, ",") // the Java JournalNode appends its revision
			rows = append(rows, []any{
				s.Journal,
				n.Address,
				healthLabel(n),
				cellIf(n.Formatted, n.Promised),
				cellIf(n.Writing == admin.WritingYes && n.Segment > 0, n.Segment),
				cellIf(n.Formatted, n.Last),
				cellIf(n.Formatted, n.Lag),
				cellIf(n.Formatted && n.Listed, len(n.Gaps)),
				free,
				n.Release,
				strings.TrimSpace(string(n.Kind) + " " + version),
			})
		}
	}
	t.linef("")
	t.printTable(rows)
}

// printCauses prints the diagnosis of one journal, beginning with the causes of its problems. The number of nodes in
// the quorum is printed after the causes, because it can look reassuring even when something is wrong.
func printCauses(t *tool, s status.Status) {
	lines := append(slices.Clone(s.Causes), quorumSummary(s))
	t.linef("%s: %s", s.Journal, lines[0])
	for _, line := range lines[1:] {
		t.linef("  %s", line)
	}
	for _, n := range s.Nodes {
		if len(n.Problems) > 1 || (len(n.Problems) == 1 && !s.IsNew()) {
			t.linef("  %s: %s", n.Address, describeFaults(n.Faults))
		}
	}
	for _, line := range append(s.Lines(), s.Notes...) {
		t.linef("  %s", line)
	}
}

// describeFaults returns a node's faults as one line. It replaces the exception message of a node that takes no part in
// failovers, because that message gives its own advice, which may be to run this very command.
func describeFaults(faults fault.List) string {
	faults = slices.Clone(faults)
	for i, f := range faults {
		if !strings.HasPrefix(f.Text, "This node does not know what it has promised and acknowledged") {
			continue
		}
		faults[i].Text = "does not take part in failovers yet, because its directory is new or was emptied"
		if f.Kind == fault.UnderRepair {
			faults[i].Text = "does not take part in failovers yet, because its directory was repaired"
		}
	}
	return joinReasons(faults.Texts())
}

func quorumSummary(s status.Status) string {
	if s.IsNew() {
		return "the journal is not formatted on any node, as in a new cluster"
	}
	inQuorum := s.InQuorum()
	dependable := s.Dependable()
	text := fmt.Sprintf("%d of %d nodes receive the active NameNode's edits", inQuorum, len(s.Nodes))
	if !s.SeesActive() {
		text = fmt.Sprintf("no NameNode is known to be active; %d of %d nodes have the last writer's edits", inQuorum, len(s.Nodes))
	}
	if s.Idle {
		text = fmt.Sprintf("no NameNode is writing; %d of %d nodes are ready", dependable, len(s.Nodes))
	} else if dependable < inQuorum {
		text += fmt.Sprintf(", but only %d can be relied on for the next write, roll or failover", dependable)
	}
	switch {
	case dependable < s.Majority:
		return fmt.Sprintf("NO QUORUM SEEN: %s, and a NameNode needs %d", text, s.Majority)
	case dependable == s.Majority:
		return text + "; none to spare"
	}
	return text
}

func healthLabel(n diagnose.Node) string {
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
