package main

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
)

func safeToRestartCommand() *cli.Command {
	return &cli.Command{
		Name:  "safe-to-restart",
		Usage: "say whether the NameNodes keep their quorum while a node restarts",
		UsageText: `journalnode safe-to-restart [--wait] [--journal NAME]... [--json] [--config DIR] [NODE | --self]

NODE is a host or host:port of dfs.namenode.shared.edits.dir. The answer is yes if a majority receives the writer's edits without it.
Without NODE all nodes must receive them. What is not known is a no. The exit code is 0 for yes, 1 for no, and 2 for a wrong argument.`,
		Args: true,
		Flags: clusterFlags(&cli.BoolFlag{Name: "wait", Usage: "ask again until the answer is yes"}, maxWaitFlag(10*time.Minute),
			&cli.BoolFlag{Name: "self", Usage: "NODE is the one at this machine's dfs.journalnode.rpc-address"}),
		Action: toolAction(1, safeToRestart),
	}
}

func maxWaitFlag(byDefault time.Duration) cli.Flag {
	return &cli.DurationFlag{Name: "max-wait", Value: byDefault, Usage: "stop waiting after `DURATION`"}
}

func safeToRestart(t *tool) error {
	if t.Bool("self") && len(t.words) > 0 {
		return errors.New("give either --self or a node")
	}
	cluster, err := t.cluster()
	if err != nil {
		return err
	}
	deadline := time.Now().Add(t.Duration("max-wait"))
	for noted := (time.Time{}); ; {
		list, err := askRestart(t, cluster)
		if err != nil {
			return err
		}
		worst := list[0]
		if worst.Safe || !t.Bool("wait") || time.Now().After(deadline) {
			return cmp.Or(t.report(map[string]any{"safe": worst.Safe, "journals": list}, func() { printRestart(t, list) }), answer(worst.Safe))
		}
		if time.Since(noted) > 30*time.Second {
			noted = time.Now()
			t.notef("waiting: %s: %s", worst.Journal, worst.Reason)
		}
		if err := admin.Sleep(t.ctx, time.Second); err != nil {
			return err
		}
	}
}

func askRestart(t *tool, cluster *admin.Cluster) ([]admin.Restart, error) {
	journals, err := cluster.Status(t.ctx)
	switch {
	case err != nil:
		return nil, err
	case t.Bool("self"):
		return cluster.SafeToRestartSelf(t.ctx, journals)
	}
	return admin.SafeToRestart(journals, strings.Join(t.words, ""))
}

// printRestart prints the journals that decide the answer.
func printRestart(t *tool, list []admin.Restart) {
	for _, r := range list {
		if list[0].Safe {
			t.linef("yes: %s: %s", r.Journal, r.Reason)
		} else if !r.Safe {
			t.linef("no: %s: %s", r.Journal, r.Reason)
		}
	}
}
