package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/join"
	"gojn/internal/admin/owner"
	"gojn/internal/admin/status"
)

func joinCommand() *cli.Command {
	return &cli.Command{
		Name:  "join",
		Usage: "add this host's new, replaced or wiped JournalNode to the quorum",
		UsageText: `journalnode join [--dry-run] [--roll | --no-wait] [--journal NAME]... [--json] [--config DIR]

Run the command on the node's host, as root or the node's user, before or after the node has started. It formats each journal like those
of the other nodes, downloads their edit log segments, and waits until a NameNode has started a segment on this node. Only then does the
node take part in failovers. --roll makes the active NameNode roll its edit log for that purpose, which requires an HDFS superuser. The
command deletes nothing, and you can run it again after Ctrl-C.

The exit code is 0 if the node has joined the quorum, 1 if not, and 2 after an error. With --dry-run or --no-wait it is 0 if nothing was
refused.`,
		Flags: clusterFlags(&cli.BoolFlag{Name: "dry-run", Usage: "print what would be done, and change nothing"},
			&cli.BoolFlag{Name: "no-wait",
				Usage: "exit as soon as the segments are downloaded; use this for a node that the NameNodes do not know yet"},
			rollFlag(), maxWaitFlag(10*time.Minute)),
		Action: toolAction(0, joinQuorum),
	}
}

func joinQuorum(t *tool) error {
	if t.Bool("roll") && t.Bool("no-wait") {
		return errors.New("--roll and --no-wait cannot be combined")
	}
	cluster, err := t.localCluster()
	if err != nil {
		return err
	}
	if err := t.becomeOwner(cluster); err != nil {
		return err
	}
	plans, err := join.Plans(t.ctx, cluster)
	if err != nil {
		return err
	}
	ok := !slices.ContainsFunc(plans, func(p *join.Plan) bool { return p.Refused != "" })
	dryRun := !ok || t.Bool("dry-run")
	if dryRun {
		for _, p := range plans {
			warnIfRootOwns(t, p)
		}
	} else {
		if err := executeJoinPlans(t, cluster, plans); err != nil {
			return err
		}
		ok = t.Bool("no-wait") || !slices.ContainsFunc(plans, func(p *join.Plan) bool { return !p.InQuorum })
	}
	result := map[string]any{"ok": ok, "dryRun": dryRun, "journals": plans}
	return t.reportOutcome(ok, result, func() { printJoin(t, plans, dryRun) })
}

func executeJoinPlans(t *tool, cluster *admin.Cluster, plans []*join.Plan) error {
	for _, p := range plans {
		t.notef("%s: to do: %s", p.Journal, describeJoinPlan(p))
		err := p.Fill(t.ctx, t.progress(p.Journal+": segments"), t.warningLogger())
		warnIfRootOwns(t, p) // Only now can the fix cover the journal's directory.
		if err != nil {
			return fmt.Errorf("%s: %w", p.Journal, err)
		}
		if p.Format {
			t.notef("%s: formatted %s", p.Journal, p.Dir)
		}
	}
	var deadline time.Time
	if !t.Bool("no-wait") {
		deadline = time.Now().Add(t.Duration("max-wait"))
	}
	var roller *status.Roller
	if t.Bool("roll") {
		roller = status.NewRoller(cluster, t.notef)
	}
	for _, p := range plans {
		if err := p.Wait(t.ctx, deadline, roller, func(next string) { t.notef("%s: waiting: %s", p.Journal, next) }); err != nil {
			return err
		}
	}
	return nil
}

func warnIfRootOwns(t *tool, p *join.Plan) {
	if warning := owner.RootWarning(filepath.Dir(p.Dir), p.Dir); warning != "" {
		t.notef("%s: warning: %s", p.Journal, warning)
	}
}

func describeJoinPlan(p *join.Plan) string {
	fetch := "fetch " + english.Plural(p.Missing, "segment", "")
	if p.Format {
		return fmt.Sprintf("format %s for %s, and %s", p.Dir, p.Namespace, fetch)
	}
	return fetch + " into " + p.Dir
}

func printJoin(t *tool, plans []*join.Plan, dryRun bool) {
	for _, p := range plans {
		switch {
		case p.Refused != "":
			t.linef("%s: refused: %s", p.Journal, p.Refused)
		case dryRun:
			t.linef("%s: would %s", p.Journal, describeJoinPlan(p))
		case p.InQuorum:
			t.linef("%s: %s has joined the quorum", p.Journal, p.Node)
		default:
			t.linef("%s: %s has not joined the quorum yet", p.Journal, p.Node)
		}
		if p.Next != "" {
			t.linef("%s: next: %s", p.Journal, p.Next)
		}
	}
}
