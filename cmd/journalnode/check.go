package main

import (
	"slices"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/check"
	"gojn/internal/admin/owner"
)

func checkCommand() *cli.Command {
	return &cli.Command{
		Name:  "check",
		Usage: "check whether gojn would work on this machine, without disturbing a running node",
		UsageText: `journalnode check [--votes] [--json] [--config DIR] [-D key=value]... [-conf FILE]...

Run the command with the options and the environment that the node would start with. JVM options are accepted too. Run it as the service
user, or as root, for whom it acts as the owner of the edits directory.

If the Java JournalNode is running on this host, the command reports what gojn would do differently. It does not affect a running node, and
takes neither its ports nor its lock. Anything that it cannot check is reported as a warning. It finishes within 15 seconds. The exit code
is 1 if a check has failed, and otherwise 0.`,
		Flags: append([]cli.Flag{jsonFlag(),
			&cli.BoolFlag{Name: "votes", Usage: "check only that no journal is kept out of failovers, as the Java JournalNode requires"}}, configFlags()...),
		Action: lenientAction(0, checkMachine),
	}
}

func checkMachine(t *tool) error {
	findings := runChecks(t)
	if t.ctx.Err() != nil {
		return t.ctx.Err()
	}
	ok := !slices.ContainsFunc(findings, func(f check.Finding) bool { return f.Verdict == check.Failed })
	return t.reportOutcome(ok, map[string]any{"ok": ok, "checks": findings}, func() {
		for _, f := range findings {
			t.linef("%-7s  %s: %s", f.Verdict, f.Subject, f.Text)
		}
	})
}

func runChecks(t *tool) []check.Finding {
	if t.Bool("votes") {
		return check.Votes(t.conf)
	}
	o := nodeOptions(t.arguments)
	var err error
	if o.Conf, err = owner.AsNodeUser(o.Conf); err != nil {
		o.Warnings = append(o.Warnings, err.Error())
	}
	return check.Run(t.ctx, o)
}
