package operator

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// standIns replace systemctl and Hadoop's daemon scripts, which the jars do not include. They pass each request to the test,
// and exit with the code in the reply. They also disable sync, which would stall other tests' disks.
var standIns = map[string]string{
	"ask-test":         `exec 3<>"/dev/tcp/127.0.0.1/$TEST_PORT"; echo $UID "$@" >&3; read -r code <&3; exit "$code"`,
	"systemctl":        `exec ask-test systemd "$@"`,
	"hadoop-daemon.sh": `test "$1" = --config && exec ask-test scripts "$3" "hadoop-hdfs-$4"`,
	"hdfs":             `if [ "$3" = --daemon ]; then exec hadoop-daemon.sh "$1" "$2" "$4" "$5"; fi; exec "${0%/*}/jars/hdfs" "$@"`,
	"sync":             ``,
	"sleep":            `if [ "$1" = 10 ]; then set 1; fi; exec /bin/sleep "$1"`, // shortens the wait for the DataNodes
}

// dataNodeMachine names the DataNode's machine. The other machines are named by their RPC addresses.
const dataNodeMachine = "datanode"

// Paste feeds text to the operator's interactive bash on a machine, and returns the output. As in a terminal, a command that
// fails does not keep the next line from running. The working directory and TMPDIR are private to the operator.
func (o *Operator) Paste(machine, text string, variables ...string) string {
	t := o.T
	t.Helper()
	home := must(os.MkdirTemp(o.Dir, "home-"))(t)
	check(t, os.WriteFile(home+".pasted", []byte(text+"\necho result-$?-shell-is-$((0))pen\n"), 0o644))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	var serving sync.WaitGroup
	serving.Go(func() { o.serveRequests(listener, machine) })
	defer serving.Wait()
	defer listener.Close()

	variables = append(variables, "PATH="+o.bin+":"+os.Getenv("PATH")+":/usr/sbin", "TMPDIR="+home, "HISTFILE=", "NS="+o.JournalID(),
		"MACHINE="+machine, fmt.Sprint("TEST_PORT=", listener.Addr().(*net.TCPAddr).Port))
	if n := o.nameNodeAt(machine); n != nil {
		variables = append(variables, "HADOOP_CONF_DIR="+n.ConfDir())
	} else if j := o.nodeAt(machine); j != nil {
		variables = append(variables, "HADOOP_CONF_DIR="+j.ConfDir(), "JN_DIR="+j.Edits)
	} else {
		variables = append(variables, "HADOOP_CONF_DIR="+filepath.Join(o.Dir, "dn", "conf"))
	}
	shell := o.Shell
	if o.IsServiceUser {
		check(t, o.GiveToDaemons(home))
		shell = o.DaemonShell
	}
	// setsid keeps the interactive shell from taking over the test's terminal.
	bash := must(shell("pasted", home, "setsid --wait bash --norc --noediting -i <'"+home+".pasted'", variables...))(t)
	output := must(bash.Result(o.Ctx))(t)
	t.Logf("on %s: %s\n%s", machine, text[max(len(text)-300, 0):], output[max(len(output)-2000, 0):])
	if !strings.Contains(output, "shell-is-0pen") {
		t.Fatal("the commands have closed the shell, or have left it waiting for more")
	}
	o.shown += output
	return output
}

// Succeeded reports whether the last pasted command has succeeded, given the result of Paste.
func Succeeded(output string) bool { return strings.Contains(output, "result-0-shell") }

// installCommands provides journalnode and the stand-ins for Paste.
func (o *Operator) installCommands() {
	o.bin = o.T.TempDir()
	check(o.T, os.Mkdir(filepath.Join(o.bin, "jars"), 0o755))
	check(o.T, o.WriteHDFS(filepath.Join(o.bin, "jars")))
	if !harness.IsControlRun() {
		check(o.T, os.Symlink(harness.Binary(o.T), filepath.Join(o.bin, "journalnode")))
	}
	for name, script := range standIns {
		check(o.T, os.WriteFile(filepath.Join(o.bin, name), []byte("#!/bin/bash\n"+script+"\n"), 0o755))
	}
}

func (o *Operator) serveRequests(listener net.Listener, machine string) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		var uid int
		var manager, verb, unit string
		_, _ = fmt.Fscanln(conn, &uid, &manager, &verb, &unit) // o.control rejects an incomplete request.
		knowsDaemon := o.UsesScripts == (manager == "scripts") && (!o.UsesScripts || uid == o.DaemonUID())
		if knowsDaemon {
			err = o.control(machine, verb, unit)
		} else if verb != "stop" { // A stop succeeds without effect, because it finds no process.
			err = fmt.Errorf("the daemon is not run by %s as user %d", manager, uid)
		}
		code := 0
		if err != nil { // Not fatal: status will recommend the next step.
			o.T.Logf("%s %s: %v", verb, unit, err)
			code = 1
		}
		fmt.Fprintln(conn, code)
		_ = conn.Close()
	}
}

// control starts, stops or restarts a daemon.
func (o *Operator) control(machine, verb, unit string) error {
	node, nameNode := o.nodeAt(machine), o.nameNodeAt(machine)
	switch verb + " " + strings.TrimPrefix(unit, "hadoop-hdfs-") {
	case "stop journalnode":
		return node.Stop()
	case "start journalnode":
		return o.startNode(node)
	case "stop namenode":
		StopIfRunning(nameNode)
	case "restart namenode":
		StopIfRunning(nameNode)
		return o.startNameNode(nameNode)
	case "start namenode":
		return o.startNameNode(nameNode)
	case "is-active namenode":
		if !harness.IsRunning(nameNode.Process) {
			return errors.New("inactive")
		}
	case "stop zkfc":
		if !o.AutomaticFailover() {
			return errors.New("there is no such unit")
		}
		o.StopController(nameNode)
	case "start zkfc":
		return o.startController(nameNode)
	case "stop datanode":
		if o.DataNode != nil {
			return o.DataNode.Stop()
		}
	case "start datanode":
		return o.StartReportingDataNode()
	case "status journalnode": // It changes nothing.
	case "restart gojn-backup": // No backup runs here.
	default:
		o.T.Errorf("unexpected: %s %s", verb, unit)
	}
	return nil
}

func (o *Operator) startNode(j *hadoop.JournalNode) error {
	if j.Running() {
		return nil
	}
	if err := j.Start(o.Ctx); err != nil || !IsProduction(o.Site) || o.UsesScripts || j.Kind == hadoop.Java {
		return err
	}
	o.T.Log("ExecStartPost: " + o.RunExecStartPost(j))
	return nil
}

var execStartPost = regexp.MustCompile(`(?m)^ExecStartPost=.*/journalnode (.*) --config `)

// RunExecStartPost runs the systemd unit's ExecStartPost command as the daemons' user, without a ticket, and returns its output.
// The arguments stand for JOURNALNODE_ARGS.
func (o *Operator) RunExecStartPost(j *hadoop.JournalNode, args ...string) string {
	unit := harness.ReadRepositoryFile(o.T, "packaging/systemd/"+JournalNodeService+".service")
	words := []string{harness.Binary(o.T), execStartPost.FindStringSubmatch(unit)[1], "--config", j.ConfDir()}
	command := strings.Join(append(words, args...), " ")
	output, _ := must(o.DaemonShell("post", o.Dir, command, "KRB5CCNAME=FILE:none"))(o.T).Result(o.Ctx) // systemd ignores a failure.
	return output
}

func (o *Operator) startNameNode(n *hadoop.NameNode) error {
	switch {
	case harness.IsRunning(n.Process):
	case o.startsInBackground:
		return n.Launch()
	case n.Start(o.Ctx) != nil:
		return errors.New(LastErrors(n))
	}
	return nil
}

func (o *Operator) nodeAt(address string) *hadoop.JournalNode {
	for _, j := range o.Journals {
		if j.RPC == address {
			return j
		}
	}
	return nil
}

func (o *Operator) nameNodeAt(address string) *hadoop.NameNode {
	for _, n := range o.AllNameNodes() {
		if n.RPC == address {
			return n
		}
	}
	return nil
}
