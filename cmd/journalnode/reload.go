package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/daemon"
)

func reloadCommand() *cli.Command {
	return &cli.Command{
		Name:  "reload",
		Usage: "make the running node read its access lists and key stores again",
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
		return errors.New("name the node's process with --pid")
	}
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.Duration("timeout"), fmt.Errorf("no answer within %v: see the node's log", t.Duration("timeout")))
	defer cancel()
	err := daemon.Reload(ctx, pid)
	if refused, ok := errors.AsType[daemon.Refused](err); ok {
		t.notef("not reloaded: %s", refused)
		return errNo
	}
	// After an upgrade the node may still be an earlier version. SIGHUP would end another program.
	if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); errors.Is(err, daemon.ErrNoSocket) && strings.TrimSpace(string(name)) == "journalnode" {
		if err = syscall.Kill(pid, syscall.SIGHUP); err == nil {
			t.linef("the node is an earlier version, and got SIGHUP: its log has the result")
		}
		return err
	}
	if err == nil {
		t.linef("access lists and key stores are up to date")
	}
	return err
}
