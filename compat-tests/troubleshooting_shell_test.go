package compat_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"gojn/compat-tests/hadoop"
)

// systemctlScript stands in for systemctl. It passes its arguments to the test, and exits with the code in the reply.
const systemctlScript = `#!/bin/bash
exec 3<>"/dev/tcp/127.0.0.1/$SYSTEMCTL_PORT"
echo "$@" >&3
read -r code <&3
exit "$code"
`

// paste feeds text to an interactive bash on a machine, which is named by its RPC address, and returns the output. As
// in a terminal, a command that fails does not keep the next line from running.
func (o *operator) paste(machine, text string, variables ...string) string {
	t := o.t
	t.Helper()
	input := filepath.Join(t.TempDir(), "pasted")
	check(t, os.WriteFile(input, []byte(text+"\necho shell-is-$((0))pen\n"), 0o644))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	var serving sync.WaitGroup
	serving.Go(func() { o.serveSystemctl(listener, machine) })
	defer serving.Wait()
	defer listener.Close()

	variables = append(variables, "PATH="+o.bin+":"+os.Getenv("PATH"), "TMPDIR="+t.TempDir(), "HISTFILE=", "NS="+o.JournalID(),
		fmt.Sprint("SYSTEMCTL_PORT=", listener.Addr().(*net.TCPAddr).Port))
	if n := o.nameNodeAt(machine); n != nil {
		variables = append(variables, "HADOOP_CONF_DIR="+filepath.Join(o.Dir, n.ID, "conf"))
	} else {
		variables = append(variables, "HADOOP_CONF_DIR="+o.nodeAt(machine).ConfDir(), "JN_DIR="+o.nodeAt(machine).Edits)
	}
	// setsid keeps the interactive shell from taking over the test's terminal.
	bash := must(o.Shell("pasted", t.TempDir(), "setsid --wait bash --norc --noediting -i <'"+input+"'", variables...))(t)
	output := must(bash.Result(o.ctx))(t)
	t.Logf("%.3000s", output)
	if !strings.Contains(output, "shell-is-0pen") {
		t.Fatal("the commands have closed the shell, or have left it waiting for more")
	}
	o.shown += output
	return output
}

// installCommands provides hdfs, journalnode and systemctl for paste.
func (o *operator) installCommands() {
	check(o.t, o.WriteHDFS(o.bin))
	if !isControlRun() {
		check(o.t, os.Symlink(journalnode(o.t), filepath.Join(o.bin, "journalnode")))
	}
	check(o.t, os.WriteFile(filepath.Join(o.bin, "systemctl"), []byte(systemctlScript), 0o755))
}

func (o *operator) serveSystemctl(listener net.Listener, machine string) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		var verb, unit string
		_, _ = fmt.Fscanln(conn, &verb, &unit) // o.systemctl rejects an incomplete request.
		code := 0
		if err := o.systemctl(machine, verb, unit); err != nil { // Not fatal: status will recommend the next step.
			o.t.Logf("systemctl %s %s: %v", verb, unit, err)
			code = 1
		}
		fmt.Fprintln(conn, code)
		_ = conn.Close()
	}
}

func (o *operator) systemctl(machine, verb, unit string) error {
	node, nameNode := o.nodeAt(machine), o.nameNodeAt(machine)
	switch {
	case unit == runbookService && verb == "stop":
		return node.Stop()
	case unit == runbookService && verb == "start":
		if !node.Running() {
			return node.Start(o.ctx)
		}
	case unit == nameNodeService && nameNode != nil:
		if verb != "start" {
			stopIfRunning(nameNode)
		}
		if verb != "stop" && !nameNode.Running() && nameNode.Start(o.ctx) != nil {
			return errors.New(lastErrors(nameNode))
		}
	case unit == "hadoop-hdfs-zkfc" && verb == "start":
		if i := slices.Index(o.NameNodes[:], nameNode); o.Controllers[i] == nil {
			return o.StartController(i)
		}
	case unit != "gojn-backup": // No backup runs here.
		o.t.Errorf("unexpected: systemctl %s %s", verb, unit)
	}
	return nil
}

func (o *operator) nodeAt(address string) *hadoop.JournalNode {
	for _, j := range o.Journals {
		if j.RPC == address {
			return j
		}
	}
	return nil
}

func (o *operator) nameNodeAt(address string) *hadoop.NameNode {
	for _, n := range o.NameNodes {
		if n.RPC == address {
			return n
		}
	}
	return nil
}
