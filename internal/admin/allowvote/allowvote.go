// Package allowvote lets a journal of a stopped node vote although it does not know what it has promised, if the other nodes' answers
// allow that (quorum.HelpFor).
package allowvote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin"
	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/access"
	"gojn/internal/security/outgoing"
	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/storage"
	"gojn/storage/vfs"
)

// askTimeout is how long the other nodes may take, all together.
const askTimeout = 15 * time.Second

// Request is what the command allow-vote is told.
type Request struct {
	FS   vfs.FS
	Root string // the journal's directory
	// Note is who wants it, when and why.
	Note       string
	AcceptLoss bool
	Dial       outgoing.Dial // nil: this machine's network
}

// Root finds the one directory that the configuration has for the journal.
func Root(settings *hadoopconf.JournalNode, jid string) (string, error) {
	bases := []string{settings.EditsDir}
	for _, dir := range settings.EditsDirByNameservice {
		bases = append(bases, dir)
	}
	slices.Sort(bases)
	bases = slices.Compact(bases)
	var found []string
	for _, base := range bases {
		dir := filepath.Join(base, jid)
		switch _, err := os.Stat(dir); {
		case err == nil:
			found = append(found, dir)
		case !errors.Is(err, os.ErrNotExist):
			return "", err
		}
	}
	switch len(found) {
	case 0:
		return "", fmt.Errorf("there is no journal %s below %s", jid, strings.Join(bases, ", "))
	case 1:
	default:
		return "", fmt.Errorf("there are several journals %s: %s; choose with -D dfs.journalnode.edits.dir", jid, strings.Join(found, ", "))
	}
	return found[0], admin.CheckOwner(vfs.OS(), found[0])
}

// Grant lets a journal of a stopped node vote, and returns what it did, for the operator.
func Grant(s *hadoopconf.JournalNode, r Request, log *slog.Logger) (result string, err error) {
	d, err := storage.Open(storage.Options{FS: r.FS, Root: r.Root, LockOwner: jnserver.LockOwner(), Now: time.Now})
	if errors.Is(err, vfs.ErrLocked) {
		err = fmt.Errorf("%w; is the node stopped?", err)
	}
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	switch {
	case d.State() != storage.Normal:
		return "", errors.Join(fmt.Errorf("%s is not formatted", r.Root), d.Problem())
	case !d.Vote().Withheld:
		return "nothing to do: the journal in " + r.Root + " votes", nil
	}
	if name := unrankedSegment(d); name != "" && !r.AcceptLoss {
		return "", fmt.Errorf("%s has no writer's epoch, so a recovery would prefer any other node's copy, however short. "+
			"Instead, run 'journalnode fsck --repair %s'", name, r.Root)
	}
	atRisk, promised, refusal := askOthers(s, path.Base(r.Root), r.Dial)
	if refusal != nil && !r.AcceptLoss {
		return "", fmt.Errorf("%w. If the other nodes are gone for good: --accept-loss", refusal)
	}
	if refusal != nil {
		r.Note += " (--accept-loss)"
		log.Warn("edits may be lost", "reason", refusal)
	}
	log.Warn("the journal is allowed to vote, although it does not know what it has promised", "dir", r.Root, "note", r.Note)
	if err := keepFenced(d, promised); err != nil {
		return "", err
	}
	if err := d.GrantVote(r.Note); err != nil {
		return "", err
	}
	return "the journal in " + r.Root + " votes from now on; start the node" + lossWarning(refusal, atRisk), nil
}

// unrankedSegment returns the newest segment of a journal without a vote, if that is in progress and no recovery has brought it.
func unrankedSegment(d *storage.Dir) string {
	segments := d.Segments()
	if len(segments) == 0 || !segments[len(segments)-1].InProgress {
		return ""
	}
	newest := segments[len(segments)-1]
	if _, accepted, _ := d.Paxos(newest.First); accepted {
		return ""
	}
	return newest.Name
}

// keepFenced records what other nodes have promised. A journal that votes asks nobody, and would accept a writer that they have fenced.
func keepFenced(d *storage.Dir, promised storage.Epoch) error {
	own, err := d.PromisedEpoch()
	if err != nil || promised <= own || promised > quorum.MaxLearned {
		return err
	}
	return d.SetPromisedEpoch(promised)
}

// lossWarning is what --accept-loss may cost.
func lossWarning(refusal error, atRisk []string) string {
	if refusal == nil {
		return ""
	}
	others := "other nodes"
	if len(atRisk) > 0 {
		others = strings.Join(atRisk, ", ")
	}
	return ". A NameNode may now become active without " + others + ": edits that were acknowledged only there are then lost"
}

// askOthers asks the other nodes whether this one, which is stopped, may vote for a journal without the risk that a NameNode
// becomes active without acknowledged edits. An error is why not, and what to do. atRisk are the nodes that a NameNode would no
// longer need, promised the highest epoch that one of those that answered has promised.
func askOthers(s *hadoopconf.JournalNode, jid string, dial outgoing.Dial) (atRisk []string, promised storage.Epoch, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	address, noLog := s.RPC.Address, slog.New(slog.DiscardHandler)
	as, err := access.Credentials(s)
	if err != nil {
		return nil, 0, err
	}
	others := as.Peers(peers.Config{SharedEdits: s.SharedEdits, Listen: peers.ListenAddress(ctx, s.RPC.Listen()), Process: peers.NewProcess(),
		Dial: dial, Logger: noLog})
	defer others.Close()
	clientTLS := ssl.NewNodeClient(s.HTTPSClient, noLog)
	voters, err := others.Voters(ctx, jid, peers.Peer{Host: address.Host, Port: address.Port},
		func(ctx context.Context, base string) (storage.Epoch, error) {
			u, err := url.Parse(base)
			if err != nil {
				return 0, err
			}
			client := nodeclient.Client{URL: base, Identify: as.AddTicket, Dial: dial}
			if u.Scheme == "https" {
				if client.TLS, err = clientTLS.Config(ctx, u.Hostname()); err != nil {
					return 0, err
				}
			}
			return client.LastWriterEpoch(ctx, jid)
		})
	if err != nil {
		var known interface{ Remedy() string }
		if errors.As(err, &known) {
			err = fmt.Errorf("%w; %s", err, known.Remedy())
		}
		return nil, 0, fmt.Errorf("cannot find out what the other nodes know: %w", err)
	}
	help, remedy := voters.Help(jid)
	if help == quorum.AllowVote {
		return nil, voters.Highest(), nil
	}
	var answers []string
	for _, n := range voters.Answers {
		answers = append(answers, n.Name+": "+cmp.Or(n.Error, n.Standing.String()))
		if n.Standing == quorum.Silent || n.Standing == quorum.Informed {
			atRisk = append(atRisk, n.Name)
		}
	}
	return atRisk, voters.Highest(), fmt.Errorf("with the vote of this node a NameNode could become active without acknowledged edits, "+
		"which are then lost (%s). Instead, %s", strings.Join(answers, "; "), remedy)
}
