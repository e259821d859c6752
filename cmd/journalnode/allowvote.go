package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/allowvote"
	"gojn/internal/admin/owner"
	"gojn/internal/base/logging"
	"gojn/internal/base/osuser"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/journal"
	"gojn/storage/vfs"
)

func allowVoteCommand() *cli.Command {
	return &cli.Command{
		Name:  "allow-vote",
		Usage: "let a JournalNode that has lost its data take part in failovers again, at the risk of losing edits",
		UsageText: `journalnode allow-vote [--config DIR] [-D key=value]... [-conf FILE]... [--accept-loss]
   [--zkfcs-stopped] --reason TEXT JOURNAL

A JournalNode whose storage directory is new or was wiped has lost its last promised epoch and the edits that it acknowledged, so it does
not vote: it takes no part in failovers. /health shows this as voteError. This command lets the node vote. Run it on the JournalNode host
or in its container, as root or as the JournalNode user. The node may be running.

Usually the node votes again as soon as a NameNode starts a log segment on it. You need the command only if too few nodes vote to form a
majority. Use it only on the node that 'journalnode status' or 'journalnode change-nodes' names.

The command queries the other JournalNodes in dfs.namenode.shared.edits.dir. It refuses if a NameNode could then become active without
acknowledged edits, or if it cannot rule that out. If most nodes may have lost edits, it also refuses while a ZKFC is running, and needs
--zkfcs-stopped.`,
		Args: true,
		Flags: append(configFlags(),
			&cli.BoolFlag{Name: "accept-loss",
				Usage: "allow the vote although other nodes are permanently lost: EDITS THAT ONLY THEY HAVE ARE LOST"},
			zkfcsStoppedFlag(),
			&cli.StringFlag{Name: "reason",
				Usage: "record `TEXT` as the reason; the node logs it at each startup until a NameNode has started a segment"}),
		Action: allowVote,
	}
}

func zkfcsStoppedFlag() cli.Flag {
	return &cli.BoolFlag{Name: "zkfcs-stopped", Usage: "confirm that no ZKFC of this nameservice is running, or that it has none"}
}

// allowVote runs the allow-vote command and prints its result. Any failure gives exit code 1.
func allowVote(c *cli.Context) error {
	result, err := grantVote(c)
	if err != nil {
		fmt.Fprintln(c.App.ErrWriter, "journalnode: allow-vote:", strings.ReplaceAll(err.Error(), "\n", " "))
		return cli.Exit("", 1)
	}
	fmt.Fprintln(c.App.Writer, result)
	return nil
}

// grantVote lets the journal named on the command line take part in failovers again, and returns a message for the
// operator. The time, user and reason are recorded in the journal's directory.
func grantVote(c *cli.Context) (string, error) {
	args, err := parseStrictly(c)
	reason := strings.TrimSpace(c.String("reason"))
	switch {
	case err != nil:
		return "", err
	case len(args.positional) == 0 || reason == "":
		return "", errors.New("--reason TEXT and a journal name are required; see 'journalnode allow-vote --help'")
	case len(args.positional) > 1:
		return "", unknownArgument(c.Command, args.positional[1])
	}
	note := fmt.Sprintf("%s %s: %s", time.Now().UTC().Format(time.RFC3339), currentUser(), reason)
	cluster := clusterOf(c.Context, args.conf, args.positional[0])
	settings, root, err := ownLocalJournal(c, args.conf, args.positional[0])
	if err != nil {
		return "", err
	}
	request := allowvote.Request{FS: vfs.OS(), Root: root, Note: note, Cluster: cluster,
		AcceptLoss: c.Bool("accept-loss"), ZKFCsStopped: c.Bool("zkfcs-stopped")}
	return allowvote.Grant(settings, request, logging.NewLogger(c.App.ErrWriter))
}

// clusterOf returns a client for the nodes and NameNodes of journal jid, or nil if the site files do not list that journal. Call
// it before ownLocalJournal, because it may need root's rights to read the keystores.
func clusterOf(ctx context.Context, conf hadoopconf.Options, jid string) *admin.Cluster {
	cluster, err := admin.Open(ctx, admin.Options{Conf: conf, Journals: []string{jid}, Timeout: 5 * time.Second})
	if err != nil {
		return nil
	}
	return cluster
}

// ownLocalJournal returns the settings of the local JournalNode and the directory in which it stores journal jid. It
// makes root act as the owner of that directory, and fails for any user other than these two.
func ownLocalJournal(c *cli.Context, conf hadoopconf.Options, jid string) (settings *hadoopconf.JournalNode, root string, err error) {
	if err := journal.CheckJournalID(jid); err != nil {
		return nil, "", err
	}
	if settings, err = readLocalSettings(conf); err != nil {
		return nil, "", err
	}
	if err := checkEditsDirs(c.App.ErrWriter, settings, jid); err != nil {
		return nil, "", err
	}
	if root, err = allowvote.Root(settings, jid); err != nil {
		return nil, "", err
	}
	if err := owner.Become(root); err != nil {
		return nil, "", err
	}
	return settings, root, owner.Check(vfs.OS(), root)
}

// currentUser identifies who runs the command, in the form user@host. Under sudo it includes the invoking user.
func currentUser() string {
	name := fmt.Sprintf("user id %d", os.Getuid())
	if u, err := osuser.Current(); err == nil {
		name = u.Name
	}
	if sudo := os.Getenv("SUDO_USER"); sudo != "" {
		name += " (" + sudo + ")"
	}
	host, _ := os.Hostname()
	return name + "@" + host
}
