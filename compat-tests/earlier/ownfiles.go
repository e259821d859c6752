package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// scriptsForOwnFiles returns the scripts that make a node write the files that Java's node does not have. They need version 1.0.0
// or later, and omit the files that the given binary does not know.
func scriptsForOwnFiles(command string) []script {
	own := []script{{"refused", "an older last-writer-epoch was copied in, so gojn.refused withholds the vote", overwriteWriterEpoch}}
	if help, _ := exec.Command(command, "--help").Output(); bytes.Contains(help, []byte(" retire ")) { // a broken binary fails later
		own = append(own, script{"retired", "an operator has marked it with gojn.retired", retire})
	}
	return own
}

func overwriteWriterEpoch(j *journal) {
	writeSegments(j)
	j.finalize(9)
	j.newEpoch()
	j.start(13)
	j.write(13, 13, 15)
	j.Writer, j.NoVote, j.Files = 1, true, []string{"gojn.refused"}
	if j.err = j.check(); j.err != nil {
		return
	}
	j.busy = true // The node will refuse getJournalState.
	j.err = os.WriteFile(filepath.Join(j.root, "current", "last-writer-epoch"), []byte("1\n"), 0o644)
	for deadline := time.Now().Add(time.Minute); j.err == nil; time.Sleep(10 * time.Millisecond) {
		_, err := os.Stat(filepath.Join(j.root, "current", "gojn.refused"))
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			j.err = err
		}
	}
}

func retire(j *journal) {
	writeSegments(j)
	j.Retired = true
	j.err = errors.Join(j.err, j.runCommand("retire", "-Ddfs.ha.log-roll.period=0", "-Ddfs.journalnode.edits.dir="+filepath.Dir(j.root), j.jid))
}

// runCommand runs a command of the node's binary, configured with this journal on this node alone.
func (j *journal) runCommand(name string, args ...string) error {
	cmd := exec.Command(j.n.cmd.Path, name, "-Ddfs.namenode.shared.edits.dir=qjournal://"+j.n.rpc+"/"+j.jid)
	cmd.Args = append(cmd.Args, args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
