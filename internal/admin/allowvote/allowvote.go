// Package allowvote implements the allow-vote and allow-gap commands.
//
// A journal that has lost its promised epoch does not vote in failovers. [Grant] lets such a journal on this machine
// vote again, if the state of the other nodes and of the ZKFCs makes that safe (see quorum.ChooseVoteRemedy and
// diagnose.Diagnosis.CheckVote). The allow-gap command lets a running node accept a gap in the txids.
//
// The package's tests are in cmd/journalnode and sim-tests.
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
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/owner"
	"gojn/internal/admin/remedy"
	"gojn/internal/admin/status"
	"gojn/internal/base/shell"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/fault"
	"gojn/internal/security"
	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

// requestTimeout limits the total time for querying the other nodes and, separately, a request to the local node.
const requestTimeout = 15 * time.Second

// A Request holds the arguments of the allow-vote command.
type Request struct {
	FS   vfs.FS
	Root string // the journal's directory
	// Note records who made the request, when and why.
	Note       string
	AcceptLoss bool
	// ZKFCsStopped is set if the operator has passed diagnose.ConfirmZKFCs.
	ZKFCsStopped bool
	Dial         security.Dial // if nil, the default dialer is used
	// Cluster has the journal as its only one. It is nil if the site files do not list that journal.
	Cluster *admin.Cluster
}

// Root returns the directory of journal jid. It fails unless exactly one configured edits directory contains the
// journal.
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
		_, err := os.Stat(dir)
		switch {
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
		return "", fmt.Errorf("journal %s exists in several directories: %s; choose one with -D dfs.journalnode.edits.dir",
			jid, strings.Join(found, ", "))
	}
	return found[0], nil
}

// Grant lets a journal vote, and returns a message for the operator. If a running node has the journal open, Grant asks
// that node to make the change.
func Grant(s *hadoopconf.JournalNode, r Request, log *slog.Logger) (result string, err error) {
	jid := path.Base(r.Root)
	nextStep := ""
	allow := func(p journal.Permission) error { return sendPermission(r, p) }
	if err := owner.RemoveForeignLock(r.FS, r.Root); err != nil && !errors.Is(err, vfs.ErrLocked) {
		return "", err
	}
	j, err := jnserver.OpenJournal(jnserver.Env{FS: r.FS, Clock: admin.Clock{}, LockOwner: jnserver.LockOwner()}, jid, r.Root)
	if err == nil {
		defer func() { err = errors.Join(err, j.Close()) }()
		allow = j.AllowVote
		nextStep = "; start the node"
	} else if !errors.Is(err, vfs.ErrLocked) {
		return "", err
	}
	c, err := storage.ViewOf(r.FS, r.Root).Contents()
	own := quorum.Files{Contents: c}
	newest, writing := own.OpenSegment()
	hasRecoveryRecord := slices.ContainsFunc(c.Records, func(f storage.RecordFile) bool {
		return f.Start == newest.First && f.Err == nil
	})
	switch {
	case err != nil || c.VersionErr != nil:
		return "", fmt.Errorf("%s is not formatted: %w", r.Root, cmp.Or(err, c.VersionErr))
	case !c.Withheld:
		return "nothing to do: the journal in " + r.Root + " already takes part in failovers", nil
	case writing && !r.AcceptLoss && !hasRecoveryRecord:
		return "",
			fmt.Errorf("last-writer-epoch is missing, so a recovery could replace %s with another node's shorter copy. "+
				"Instead of allow-vote, %s, and run %s",
				newest.Name, fault.StopSafely, shell.Cite("journalnode fsck --repair "+shell.Quote(r.Root)))
	}
	switch promised, err := checkNewNode(r.Cluster); {
	case err == nil:
		return "the journal in " + r.Root + " takes part in failovers as soon as a NameNode names this node" + nextStep,
			allow(journal.Permission{Note: r.Note, Promised: promised})
	case !errors.Is(err, errMember) && !r.AcceptLoss:
		return "", err
	}
	others, atRisk, refusal := checkSafeToVote(s, jid, r.Dial)
	if refusal != nil && !r.AcceptLoss {
		return "", fmt.Errorf("%w. If the other nodes are permanently lost, see %s", refusal, remedy.LostDisks)
	}
	if err := checkZKFCs(r); err != nil {
		return "", err
	}
	p := journal.Permission{Note: r.Note, Promised: others.Highest()}
	if refusal != nil {
		p.Note += " (--accept-loss)"
		log.Warn("edits may be lost", "reason", refusal)
	}
	if help, _ := others.VoteRemedy(); help == quorum.FindEdits && len(others.Answers) > 0 && !writing {
		p.GiveUp = new(max(newest.Last, 0))
		for _, n := range others.Answers {
			*p.GiveUp = max(*p.GiveUp, n.Last)
		}
	}
	log.Warn("an operator has allowed the journal to take part in failovers, although its last promised epoch is unknown",
		"dir", r.Root, "note", p.Note)
	result = "the journal in " + r.Root + " takes part in failovers from now on" + nextStep + lossWarning(refusal, atRisk) +
		". Unless a NameNode is active, run 'journalnode status' next"
	return result, allow(p)
}

// checkZKFCs returns an error if a ZKFC could activate a NameNode that lacks edits once the local node votes.
func checkZKFCs(r Request) error {
	ctx := context.Background() // Each query has the cluster's timeout.
	d, err := diagnoseOnly(ctx, r.Cluster)
	switch {
	case err != nil && r.ZKFCsStopped:
		return nil
	case err != nil:
		return diagnose.ErrUnconfirmed
	}
	self := ""
	if selves, _ := r.Cluster.Self(ctx, d.Polls.Now); len(selves) == 1 {
		self = selves[0].Address
	}
	return d.CheckVote(self, true, r.ZKFCsStopped)
}

// diagnoseOnly diagnoses the only journal of c, which is as in Request.
func diagnoseOnly(ctx context.Context, c *admin.Cluster) (diagnose.Diagnosis, error) {
	if c == nil {
		return diagnose.Diagnosis{}, errors.New("the site files do not list this journal: use the NameNodes' files with --config")
	}
	return status.Diagnose(ctx, c, c.Journals[0])
}

// sendPermission sends the permission to vote to the running node.
func sendPermission(r Request, p journal.Permission) error {
	err := callLockOwner(r.FS, r.Root, func(ctx context.Context, pid int) error { return daemon.AllowVote(ctx, pid, r.Root, p) })
	if !errors.Is(err, daemon.ErrNoSocket) {
		return err
	}
	return fmt.Errorf("%s is locked by a process that cannot be reached from here: run the command in the node's container, or %s",
		r.Root, fault.StopSafely)
}

// AllowGap allows a new active NameNode to start a segment at txid first in the journal in root, even though that leaves a
// gap. The node must be running.
func AllowGap(root string, first storage.TxID) error {
	err := callLockOwner(vfs.OS(), root, func(ctx context.Context, pid int) error { return daemon.AllowGap(ctx, pid, root, first) })
	if !errors.Is(err, daemon.ErrNoSocket) {
		return err
	}
	return fmt.Errorf("%s is not in use by a node that supports allow-gap: start the node, and run the command on its machine or in its "+
		"container. The Java JournalNode accepts any gap", root)
}

// CheckGap returns an error unless it is known that no NameNode is writing, and a warning if no NameNode seems to need a gap before
// txid first. The cluster is as in Request.
func CheckGap(ctx context.Context, c *admin.Cluster, first storage.TxID) (warning string, err error) {
	d, err := diagnoseOnly(ctx, c)
	if err != nil {
		return "", fmt.Errorf("cannot check that no other NameNode is writing: %w", err)
	}
	if !d.HasRefusedGap(first) {
		warning = fmt.Sprintf("no node reports that it has just refused txid %d: compare it with the NameNode's log", first)
	}
	if d.HasWriter() {
		err = errors.New("a NameNode may be writing, and its edits would be lost if the refused NameNode took over. " +
			"To keep those edits, follow 'journalnode status' instead")
	}
	return warning, err
}

// callLockOwner calls ask with the process ID recorded in the journal's in_use.lock. It returns daemon.ErrNoSocket if
// no process ID can be read.
func callLockOwner(fsys vfs.FS, root string, ask func(ctx context.Context, pid int) error) error {
	ctx, cancel := context.WithTimeoutCause(context.Background(), requestTimeout, errors.New("the node does not respond: see its log"))
	defer cancel()
	owner, err := smallfile.Read(fsys, path.Join(root, "in_use.lock"))
	if err != nil {
		return daemon.ErrNoSocket
	}
	var pid int
	if _, err := fmt.Sscanf(string(owner), "%d@", &pid); err != nil {
		return daemon.ErrNoSocket
	}
	return ask(ctx, pid)
}

// lossWarning describes the edits that may be lost because --accept-loss overrode a refusal. It returns "" if refusal
// is nil.
func lossWarning(refusal error, atRisk []string) string {
	if refusal == nil {
		return ""
	}
	others := "other nodes"
	if len(atRisk) > 0 {
		others = strings.Join(atRisk, ", ")
	}
	return ". A NameNode may now become active without " + others + ": edits that were acknowledged only by those nodes are then lost"
}

// checkSafeToVote queries the other nodes to determine whether the local node can vote without the risk that a NameNode
// becomes active without some acknowledged edits. If not, the error explains why and what to do instead, and atRisk
// lists the nodes that may hold such edits but that a NameNode would no longer need.
func checkSafeToVote(s *hadoopconf.JournalNode, jid string, dial security.Dial) (voters quorum.Others, atRisk []string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	address := s.RPC.Address
	noLog := slog.New(slog.DiscardHandler)
	credentials, err := security.LoadCredentials(s)
	if err != nil {
		return voters, nil, err
	}
	others := credentials.Peers(peers.Config{
		SharedEdits: s.SharedEdits,
		Listen:      peers.ListenAddress(ctx, s.RPC.Listen()),
		Process:     peers.NewProcessID(),
		Dial:        dial,
		Logger:      noLog,
	})
	defer others.Close()
	clientTLS := ssl.NewNodeClient(s.HTTPSClient, noLog)
	lastWriterEpoch := func(ctx context.Context, base string) (storage.Epoch, error) {
		u, err := url.Parse(base)
		if err != nil {
			return 0, err
		}
		client := servlet.Client{URL: base, Identify: credentials.AddTicket, Dial: dial}
		if u.Scheme == "https" {
			if client.TLS, err = clientTLS.Config(ctx, u.Hostname()); err != nil {
				return 0, err
			}
		}
		return client.LastWriterEpoch(ctx, jid)
	}
	voters, err = others.Voters(ctx, jid, peers.Peer{Host: address.Host, Port: address.Port}, lastWriterEpoch)
	if err != nil {
		var withRemedy interface{ Remedy() string }
		if errors.As(err, &withRemedy) {
			err = fmt.Errorf("%w; %s", err, withRemedy.Remedy())
		}
		return quorum.Others{}, nil, fmt.Errorf("cannot get the state of the other nodes: %w", err)
	}
	help, instead := voters.VoteRemedy()
	if help == quorum.AllowVote {
		return voters, nil, nil
	}
	var answers []string
	for _, n := range voters.Answers {
		answers = append(answers, n.Name+": "+cmp.Or(n.Error, n.VotingState.String()))
		if n.VotingState == quorum.Silent || n.VotingState == quorum.VotesWithEdits {
			atRisk = append(atRisk, n.Name)
		}
	}
	return voters, atRisk, fmt.Errorf("if this node takes part in failovers, a NameNode could become active "+
		"without some acknowledged edits, which would then be lost (%s). Instead, %s", strings.Join(answers, "; "), instead)
}
