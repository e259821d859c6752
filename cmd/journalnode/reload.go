package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/daemon"
)

func reloadCommand() *cli.Command {
	return &cli.Command{
		Name:  "reload",
		Usage: "reload the ACLs and keystores of the running node",
		UsageText: `journalnode reload [--pid PID] [--timeout DURATION]

The command does what SIGHUP does, and waits for the result. Run it as root or as the node's user, or use systemctl reload. The exit code
is 0 if the node has applied all changes, 1 if it keeps an old setting, and 2 if the result is not known.`,
		Flags: []cli.Flag{&cli.IntFlag{Name: "pid", EnvVars: []string{"MAINPID"}, Usage: "reload the node that runs as process `PID`"},
			&cli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "wait at most `DURATION` for the result"}},
		Action: toolAction(0, reload),
	}
}

func reload(t *tool) error {
	pid := t.Int("pid")
	if pid <= 0 {
		return errors.New("specify the node's process with --pid")
	}
	timeout := t.Duration("timeout")
	ctx, cancel := context.WithTimeoutCause(t.ctx, timeout, fmt.Errorf("no answer within %v: see the node's log", timeout))
	defer cancel()
	err := daemon.Reload(ctx, pid)
	for errors.Is(err, daemon.ErrNoSocket) && isNodeProcess(pid) { // the node is still starting
		if err := admin.Sleep(ctx, 20*time.Millisecond); err != nil {
			return err
		}
		err = daemon.Reload(ctx, pid)
	}
	if refused, ok := errors.AsType[daemon.CommandError](err); ok {
		t.notef("not reloaded: %s", refused)
		return errNotOK
	}
	if err != nil {
		return err
	}
	t.linef("ACLs and keystores are up to date")
	return nil
}

// isNodeProcess reports whether pid is a live process named journalnode.
func isNodeProcess(pid int) bool {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	_, err := os.Stat(fmt.Sprintf("/proc/%d/exe", pid)) // a zombie process has a name but no exe link
	return strings.TrimSpace(string(name)) == "journalnode" && !errors.Is(err, fs.ErrNotExist)
}
