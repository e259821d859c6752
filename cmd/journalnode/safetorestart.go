package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/restart"
	"gojn/internal/admin/status"
	"gojn/internal/base/javaerr"
)

func safeToRestartCommand() *cli.Command {
	return &cli.Command{
		Name:  "safe-to-restart",
		Usage: "check whether the NameNodes keep their quorum while a JournalNode restarts",
		UsageText: `journalnode safe-to-restart [--wait [--roll]] [--journal NAME]... [--json] [--config DIR]
   [NODE | --self | --after-start]

NODE is a host or host:port of dfs.namenode.shared.edits.dir. The answer is yes if the other nodes that receive the active NameNode's
edits are a majority. Without NODE, all nodes must receive the edits. If the command cannot tell, the answer is no. The exit code is 0 for
yes, 1 for no, and 2 for a wrong argument.

A restarted node receives no edits until the NameNode starts its next log segment. --roll makes the active NameNode roll its edit log,
provided that a majority of the nodes can accept the new segment. --roll requires an HDFS superuser.`,
		Args: true,
		Flags: clusterFlags(&cli.BoolFlag{Name: "wait", Usage: "retry until the answer is yes"}, rollFlag(), maxWaitFlag(10*time.Minute),
			&cli.BoolFlag{Name: "self", Usage: "ask about the node at this machine's dfs.journalnode.rpc-address"},
			&cli.BoolFlag{Name: "after-start", Usage: "as in the systemd unit: mind only this node's journals, and accept the arguments of run"}),
		Action: newAction(parseRestartArguments, 1, withDefaultConf(safeToRestart)),
	}
}

// parseRestartArguments is like parseStrictly, except with --after-start. The unit then passes on the arguments with which the node
// has just started, and the node has logged the warnings about them.
func parseRestartArguments(c *cli.Context) (arguments, error) {
	if !slices.Contains(c.Args().Slice(), "--after-start") {
		return parseStrictly(c)
	}
	isOnlyForRun := func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return findFlag(runCommand(), name) != nil && findFlag(c.Command, name) == nil
	}
	args, err := parseWords(c, slices.DeleteFunc(c.Args().Slice(), isOnlyForRun), false)
	useJavaKrb5Conf(args.conf.System)
	return args, err
}

func maxWaitFlag(byDefault time.Duration) cli.Flag {
	return &cli.DurationFlag{Name: "max-wait", Value: byDefault, Usage: "stop waiting after `DURATION`"}
}

func rollFlag() cli.Flag {
	return &cli.BoolFlag{Name: "roll", Usage: "while waiting, ask the active NameNode to roll its edit log if a node needs a new segment"}
}

func safeToRestart(t *tool) error {
	if t.Bool("self") && len(t.positional) > 0 {
		return errors.New("specify either --self or a node")
	}
	if t.Bool("roll") && !t.Bool("wait") {
		return errors.New("--roll needs --wait")
	}
	if t.Bool("wait") && !t.IsSet("timeout") {
		// Each poll waits the whole timeout for a dead machine, and a roll needs the time of two polls.
		timeout := min(t.Duration("timeout"), max(t.Duration("max-wait")/3, 5*time.Second))
		if err := t.Set("timeout", timeout.String()); err != nil {
			return err
		}
	}
	cluster, err := t.cluster()
	if err != nil {
		return err
	}
	deadline := time.Now().Add(t.Duration("max-wait"))
	roller := status.NewRoller(cluster, t.notef)
	var lastNote time.Time
	for {
		journals, list, err := status.DecideRestart(t.ctx, cluster, func(all []diagnose.Diagnosis) ([]restart.Verdict, error) {
			return decideRestart(t, cluster, all)
		})
		if err != nil {
			return err
		}
		worst := list[0]
		if worst.Safe || !t.Bool("wait") || time.Now().After(deadline) {
			if !lastNote.IsZero() {
				logInContainer(t, "the wait has ended: %s: %s", worst.Journal, worst.Reason)
			}
			result := map[string]any{"safe": worst.Safe, "journals": list}
			return t.reportOutcome(worst.Safe, result, func() { printRestartVerdicts(t, list) })
		}
		if t.Bool("roll") {
			allNodes := func(diagnose.Node) bool { return true }
			rolled := roller.Roll(t.ctx, journalsBlockingRestart(journals, list), allNodes)
			if rolled {
				continue
			}
		}
		if time.Since(lastNote) > 30*time.Second {
			lastNote = time.Now()
			t.notef("waiting: %s: %s", worst.Journal, worst.Reason)
			logInContainer(t, "waiting: %s: %s", worst.Journal, worst.Reason)
		}
		if err := admin.Sleep(t.ctx, time.Second); err != nil {
			return err
		}
	}
}

// logInContainer copies a note of a preStop hook into its container's log, because Kubernetes discards the hook's output. Only a process
// that was started into a running container, or its first one, has no parent.
func logInContainer(t *tool, format string, args ...any) {
	if !t.Bool("self") || os.Getppid() != 0 || os.Getpid() == 1 {
		return
	}
	if log, err := os.OpenFile("/proc/1/fd/2", os.O_WRONLY|os.O_APPEND, 0); err == nil {
		fmt.Fprintln(log, "safe-to-restart: "+printable(javaerr.Plain(fmt.Sprintf(format, args...))))
		_ = log.Close()
	}
}

// journalsBlockingRestart filters journals in place, keeping those for which list reports that a restart is unsafe.
func journalsBlockingRestart(journals []diagnose.Diagnosis, list []restart.Verdict) []diagnose.Diagnosis {
	return slices.DeleteFunc(journals, func(s diagnose.Diagnosis) bool {
		return !slices.ContainsFunc(list, func(r restart.Verdict) bool { return r.Journal == s.Journal && !r.Safe })
	})
}

func decideRestart(t *tool, cluster *admin.Cluster, journals []diagnose.Diagnosis) ([]restart.Verdict, error) {
	if t.Bool("self") {
		return status.SafeToRestartSelf(t.ctx, cluster, journals)
	}
	if t.Bool("after-start") && len(t.positional) == 0 {
		return restart.CheckAfterStart(journals)
	}
	return status.SafeToRestartNamed(t.ctx, cluster, journals, strings.Join(t.positional, ""))
}

// printRestartVerdicts prints the verdict for every journal if the restart is safe, and otherwise only for the journals
// that make it unsafe. Unsafe verdicts must come first in list.
func printRestartVerdicts(t *tool, list []restart.Verdict) {
	for _, r := range list {
		if list[0].Safe {
			t.linef("yes: %s: %s; %s may be restarted", r.Journal, r.Reason, cmp.Or(strings.Join(r.Nodes, " and "), "any one node"))
		} else if !r.Safe {
			t.linef("no: %s: %s", r.Journal, r.Reason)
		}
		if r.Needed {
			t.notef("needed: the active NameNode of %s may need %s for its quorum", r.Journal, strings.Join(r.Nodes, " and "))
		}
	}
}
