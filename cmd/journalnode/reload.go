package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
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
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.Duration("timeout"), fmt.Errorf("no answer within %v: see the node's log", t.Duration("timeout")))
	defer cancel()
	err := daemon.Reload(ctx, pid)
	if errors.Is(err, daemon.ErrNoSocket) && isNode(pid) && predatesSocket(pid) {
		if err = syscall.Kill(pid, syscall.SIGHUP); err == nil {
			t.linef("the node runs an earlier version, and was sent SIGHUP: see its log for the result")
		}
		return err
	}
	for errors.Is(err, daemon.ErrNoSocket) && isNode(pid) { // it is still starting
		if err = admin.Sleep(ctx, 20*time.Millisecond); err == nil {
			err = daemon.Reload(ctx, pid)
		}
	}
	if refused, ok := errors.AsType[daemon.Refused](err); ok {
		t.notef("not reloaded: %s", refused)
		return errNo
	}
	if err == nil {
		t.linef("ACLs and keystores are up to date")
	}
	return err
}

// isNode reports whether a process runs this program, in any version.
func isNode(pid int) bool {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	_, err := os.Stat(fmt.Sprintf("/proc/%d/exe", pid)) // a process that has ended keeps its name until its parent notices
	return strings.TrimSpace(string(name)) == "journalnode" && !errors.Is(err, fs.ErrNotExist)
}

// predatesSocket reports whether a node is known to be one of the first two releases, which may still run after an upgrade. No other node
// gets SIGHUP, because that ends a node on a terminal.
func predatesSocket(pid int) bool {
	program, err := os.ReadFile(fmt.Sprintf("/proc/%d/exe", pid))
	return err == nil && !bytes.Contains(program, []byte(daemon.SocketPrefix))
}
