package main

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/allowvote"
	"gojn/storage"
)

func allowGapCommand() *cli.Command {
	return &cli.Command{
		Name:  "allow-gap",
		Usage: "let a NameNode that is ahead of the journal become active, at the risk of losing edits",
		UsageText: `journalnode allow-gap [--config DIR] [-D key=value]... [-conf FILE]... [--accept-loss] JOURNAL TXID

A JournalNode rejects a NameNode that appears to have applied edits that were discarded by a recovery, a rollback or a format: "Can't start
a log segment at txid TXID: the log ends at ...". Use this command only if that NameNode's namespace is the correct one, for example after
the JournalNodes were restored from a snapshot. If the NameNode has missed a rollback or a format, ALL EDITS SINCE THEN ARE LOST.

First run 'journalnode status', which refers to the steps before and after this command. Run the command on each JournalNode host or in
its container, as root or the node's user, while the node is running. It refuses unless it can tell that no NameNode is writing.

The permission is for this txid only, and survives failed attempts to become active. It expires when the txid is committed, when a segment
starts at another txid, at a rollback or format, and when the node stops. The exit code is 0 if the node has the permission, 1 if the
command refuses, and 2 after an error.`,
		Args: true,
		Flags: append(configFlags(), &cli.BoolFlag{Name: "accept-loss",
			Usage: "allow the gap although another NameNode may be writing: ITS EDITS ARE LOST"}),
		Action: toolAction(2, allowGap),
	}
}

func allowGap(t *tool) error {
	if len(t.positional) < 2 {
		return errors.New("a journal name and a txid are required; see 'journalnode allow-gap --help'")
	}
	first, err := strconv.ParseInt(t.positional[1], 10, 64)
	if err != nil || first < 1 {
		return fmt.Errorf("%q is not a txid", t.positional[1])
	}
	cluster := clusterOf(t.ctx, t.conf, t.positional[0])
	_, root, err := ownLocalJournal(t.Context, t.conf, t.positional[0])
	if err != nil {
		return err
	}
	warning, refusal := allowvote.CheckGap(t.ctx, cluster, storage.TxID(first))
	if warning != "" {
		t.notef("warning: %s", warning)
	}
	if refusal != nil && !t.Bool("accept-loss") {
		t.notef("refused: %v", refusal)
		return errNotOK
	}
	if err := allowvote.AllowGap(root, storage.TxID(first)); err != nil {
		return err
	}
	t.linef("the next NameNode may start a segment at txid %d in %s", first, root)
	return nil
}
