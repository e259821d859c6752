package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"gojn/internal/testing/nodetest"
	"gojn/storage/editlog"
)

type scriptCommand = func(ts *testscript.TestScript, neg bool, args []string)

// TestScripts runs the scripts in testdata/script, with $REPO set to the root of the repository, and $CLOSED to an
// address at which nothing listens. In addition to testscript's built-in commands, a script may use:
//
//	exits CODE COMMAND...   run COMMAND and expect the exit code CODE
//	flip FILE OFFSET        invert a byte
//	forge FILE FIRST N      write a valid segment whose N transactions differ from those on the nodes
//	json PATH FIELD=VALUE   expect a matching object in the output of --json; see jsonCommand
//	reformat NODES ID       force a format of the nodes with the namespace ID
//	tree DIR                print the name, modification time and hash of each file
//	fetch URL               print the body of the response
//	appears PATTERN         wait until a file matches PATTERN
//	hang ADDRESS            accept connections, and never respond
//	namenode FILE           serve FILE as an fsimage; see nameNodeCommand
//
// See scriptNodes and scriptNameNodes for the commands "nodes" and "namenodes".
func TestScripts(t *testing.T) {
	scripts, err := filepath.Glob("testdata/script/*.txtar")
	nodetest.Must(t, err)
	testscript.RunT(scriptT{t}, scriptParams(t, scripts))
}

func scriptParams(t *testing.T, scripts []string) testscript.Params {
	repo, err := filepath.Abs("../..")
	nodetest.Must(t, err)
	return testscript.Params{
		Files: scripts,
		Setup: func(env *testscript.Env) error {
			env.Setenv("CLOSED", nodetest.FreePort(t))
			env.Setenv("PATH", filepath.Dir(executable)+":"+env.Getenv("PATH"))
			env.Setenv("REPO", repo)
			env.Values["nodes"] = &scriptNodes{t: env.T().(scriptT).T}
			env.Values["namenodes"] = scriptNameNodes{}
			return nil
		},
		Cmds: map[string]scriptCommand{"exits": exitsCommand, "flip": flipCommand, "forge": forgeCommand, "tree": treeCommand, "nodes": nodesCommand, "reformat": reformatCommand,
			"namenode": nameNodeCommand, "namenodes": nameNodesCommand, "appears": appearsCommand, "fetch": fetchPage, "json": jsonCommand,
			"hang": hangCommand},
	}
}

// scriptT gives a script's own *testing.T to the helpers that start nodes.
type scriptT struct{ *testing.T }

func (t scriptT) Run(name string, f func(testscript.T)) {
	t.T.Run(name, func(t *testing.T) { f(scriptT{t}) })
}

func (scriptT) Verbose() bool { return testing.Verbose() }

func mustAtoi(ts *testscript.TestScript, text string) int {
	n, err := strconv.Atoi(text)
	ts.Check(err)
	return n
}

func exitsCommand(ts *testscript.TestScript, _ bool, args []string) {
	code := 0
	var exit *exec.ExitError
	if err := ts.Exec(args[1], args[2:]...); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if code != mustAtoi(ts, args[0]) {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}

// fetchPage implements the script command "fetch URL", which prints the body of the response.
func fetchPage(ts *testscript.TestScript, _ bool, args []string) {
	resp, err := http.Get(args[0]) //nolint:noctx // the node is the script's own
	ts.Check(err)
	defer resp.Body.Close()
	_, err = io.Copy(ts.Stdout(), resp.Body)
	ts.Check(err)
}

func flipCommand(ts *testscript.TestScript, _ bool, args []string) {
	at := mustAtoi(ts, args[1])
	f, err := os.OpenFile(ts.MkAbs(args[0]), os.O_WRONLY, 0)
	ts.Check(err)
	_, err = f.WriteAt([]byte{^ts.ReadFile(args[0])[at]}, int64(at))
	ts.Check(errors.Join(err, f.Close()))
}

func forgeCommand(ts *testscript.TestScript, _ bool, args []string) {
	frames := nodetest.Frames(uint64(mustAtoi(ts, args[1])), mustAtoi(ts, args[2]), 11)
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), append(editlog.AppendHeader(nil, nodetest.LayoutVersion), frames...), 0o644))
}

func treeCommand(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(filepath.Walk(ts.MkAbs(args[0]), func(name string, info fs.FileInfo, err error) error {
		if err == nil && info.IsDir() {
			fmt.Fprintln(ts.Stdout(), name)
		} else if err == nil {
			fmt.Fprintf(ts.Stdout(), "%s %v %x\n", name, info.ModTime(), sha256.Sum256([]byte(ts.ReadFile(name))))
		}
		return err
	}))
}

func hangCommand(ts *testscript.TestScript, _ bool, args []string) {
	l := listenAt(ts, args[0])
	ts.Defer(func() { _ = l.Close() })
}
