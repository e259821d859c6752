package main

import (
	"errors"

	"github.com/urfave/cli/v2"

	"gojn/storage"
	"gojn/storage/vfs"
)

func retireCommand() *cli.Command {
	return &cli.Command{
		Name:  "retire",
		Usage: "stop monitoring the journal of a nameservice that is gone",
		UsageText: `journalnode retire [--config DIR] [-D key=value]... [-conf FILE]... JOURNAL

A stopped NameNode leaves its segment open, so the nodes cannot tell that it is gone, and they report themselves out of the quorum after a
restart. Run this command on each JournalNode host or in its container, as root or the node's user. The node may be running.

The command deletes nothing, and the node still serves the journal. The monitoring leaves it out once the node runs with site files that
do not name it. The mark ends when a NameNode uses the journal again. The exit code is 0 if the journal is marked, 1 if a NameNode may
still be writing to it, and 2 after an error.`,
		Args:   true,
		Flags:  connectionFlags(),
		Action: toolAction(1, retireJournal),
	}
}

func retireJournal(t *tool) error {
	if len(t.positional) == 0 {
		return errors.New("a journal name is required; see 'journalnode retire --help'")
	}
	jid := t.positional[0]
	cluster, openErr := t.clusterFor([]string{jid}) // Root may be the only user who can read the keystores.
	_, root, err := ownLocalJournal(t.Context, t.conf, jid)
	if err != nil {
		return err
	}
	if openErr != nil {
		return openErr
	}
	unchecked, err := cluster.CheckAbandoned(t.ctx, cluster.Journals[0])
	if err != nil {
		t.linef("%s: refused: %v", jid, err)
		return errNotOK
	}
	for _, fact := range unchecked {
		t.linef("%s: could not check %s", jid, fact)
	}
	if err := storage.MarkRetired(storage.ViewOf(vfs.OS(), root)); err != nil {
		return err
	}
	t.linef("%s: marked as retired; its files stay in %s. safe-to-restart skips it once each gojn node has this mark", jid, root)
	return nil
}
