package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/change"
	"gojn/jnserver/peers"
)

func changeNodesCommand() *cli.Command {
	return &cli.Command{
		Name:  "change-nodes",
		Usage: "print the next step for adding, removing or moving JournalNodes",
		UsageText: `journalnode change-nodes --from NODES --to NODES [--lost NODES] [--json] [--config DIR]

NODES is a list of hosts or host:port, separated by commas. The command changes nothing. It examines the JournalNodes, the NameNodes and
their ZKFCs, and prints the next step, its host and its reason. Run that step, and then this command again with the same arguments, until
the exit code is 0. The exit code is 1 while steps remain, and 2 if the change is refused or the command cannot query the cluster.

The list changes by one node at a time, and the NameNodes restart once for each list. Run the command on the host of a node that stays,
before you change any site file.`,
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "from", Usage: "the old list of `NODES`"},
			&cli.StringFlag{Name: "to", Usage: "the new list of `NODES`"},
			&cli.StringSliceFlag{Name: "lost", Usage: "promise that no JournalNode, NameNode or ZKFC on the hosts of `NODES` starts again with its old files"},
			jsonFlag()}, connectionFlags()...),
		Action: toolAction(0, withDefaultConf(changeNodes)),
	}
}

func changeNodes(t *tool) error {
	if !t.IsSet("from") || !t.IsSet("to") {
		return errors.New("--from and --to are required")
	}
	r := change.Request{Progress: func(jid string) admin.Progress { return t.progress(jid + ": verifying segments") }}
	var err error
	if r.From, err = peers.ParseNodes(t.String("from")); err != nil {
		return fmt.Errorf("--from: %w", err)
	}
	if r.To, err = peers.ParseNodes(t.String("to")); err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	if r.Lost, err = peers.ParseNodes(strings.Join(t.StringSlice("lost"), ",")); err != nil {
		return fmt.Errorf("--lost: %w", err)
	}
	cluster, err := t.clusterFor(nil)
	if err != nil {
		return err
	}
	advice, err := change.NextStep(t.ctx, cluster, r)
	if err != nil {
		return err
	}
	return t.reportOutcome(advice.Done, advice, func() {
		t.linef("%s", strings.TrimPrefix(advice.Journal+": "+advice.Reason, ": "))
		for _, line := range advice.Lines() {
			t.linef("  %s", line)
		}
	})
}
