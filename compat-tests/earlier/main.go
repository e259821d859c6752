// Command earlier records the files that a given version of journalnode leaves on disk. It drives one journal into each
// state of interest, kills the node with SIGKILL, and archives the edits directory along with a description of what the
// node had acknowledged. It also has that version write a backup:
//
//	earlier <journalnode> <commit> <out.tar.gz> <backup directory>
//
// scripts/earlier-directory.sh builds a commit and runs this command. TestEarlierDirectories reads the archives, and
// TestEarlierBackups the backups. The tests in this package check upgrades, downgrades, and the last release's command scripts.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	if len(os.Args) != 5 {
		fmt.Fprintln(os.Stderr, "usage: earlier <journalnode> <commit> <out.tar.gz> <backup directory>")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1], os.Args[2], os.Args[3], os.Args[4]); err != nil {
		fmt.Fprintln(os.Stderr, "earlier:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, command, commit, out, backup string) (err error) {
	top, err := os.MkdirTemp("", "earlier-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(top)) }()
	edits := filepath.Join(top, "edits")
	if err := writeBackup(ctx, command, filepath.Join(top, "backed-up"), backup); err != nil {
		return err
	}
	journals, err := writeJournals(ctx, command, edits, append(scripts, scriptsForOwnFiles(command)...))
	if err != nil {
		return err
	}
	if err := simulateInterruptions(edits); err != nil {
		return err
	}
	return pack(edits, archive{Commit: commit, Journals: journals}, out)
}

// writeJournals starts a node, runs each script on a separate journal, and kills the node.
func writeJournals(ctx context.Context, command, edits string, scripts []script) (_ map[string]*journal, err error) {
	n, err := start(command, edits)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, n.kill()) }()
	journals := make(map[string]*journal)
	for _, s := range scripts {
		j, err := dial(ctx, n, s.jid, filepath.Join(edits, s.jid))
		if err != nil {
			return nil, err
		}
		j.Left = s.left
		if s.run(j); j.err == nil && !j.busy {
			j.err = j.check()
		}
		if j.err != nil {
			return nil, fmt.Errorf("%s: %w", s.jid, j.err)
		}
		journals[s.jid] = j
	}
	return journals, nil
}
