package status

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/jnserver/peers"
	"gojn/storage"
)

// The limits of the pause between requests to roll a journal. The pause doubles each time, because rolling never helps
// a node that the NameNode cannot reach or does not have in its list.
const (
	minRollPause = 4 * time.Second
	maxRollPause = time.Minute
)

// A Roller asks NameNodes to roll their edits for nodes that wait for the next segment. It is not safe for concurrent use.
type Roller struct {
	notef     func(format string, args ...any)
	now       func() time.Time
	rollEdits func(context.Context, diagnose.Diagnosis) (nameNode string, segment storage.TxID, err error)
	journals  map[string]*rollState
}

type rollState struct {
	pause     time.Duration
	notBefore time.Time
	lastNote  string
}

// NewRoller returns a Roller that reports each roll, and each reason for not rolling, to notef. It does not send the
// same message twice in a row for a journal.
func NewRoller(c *admin.Cluster, notef func(format string, args ...any)) *Roller {
	rollEdits := func(ctx context.Context, d diagnose.Diagnosis) (string, storage.TxID, error) {
		return rollWriter(ctx, c, d)
	}
	return &Roller{notef: notef, now: time.Now, rollEdits: rollEdits, journals: map[string]*rollState{}}
}

// rollWriter asks the journal's writer, and no other NameNode, to roll its edit log.
func rollWriter(ctx context.Context, c *admin.Cluster, d diagnose.Diagnosis) (nameNode string, segment storage.TxID, err error) {
	if _, err := c.ConfiguredNameNodes(ctx, d.Polls.Now.Journal); err != nil {
		return "", 0, fmt.Errorf("cannot determine the NameNodes: %w; specify the NameNodes' configuration directory with --config, "+
			"or run 'hdfs dfsadmin -rollEdits'", err)
	}
	writer, err := findWriter(ctx, c, d)
	if err != nil {
		return "", 0, err
	}
	segment, err = c.RollEdits(ctx, writer)
	return writer.Name(), segment, err
}

// findWriter is like diagnose.Diagnosis.ConfirmedWriter, but also asks by RPC where /jmx cannot be read.
func findWriter(ctx context.Context, c *admin.Cluster, d diagnose.Diagnosis) (admin.NameNode, error) {
	writer, err := d.ConfirmedWriter()
	if err != nil {
		found, failures := findWriterByRPC(ctx, c, d)
		if len(found) == 1 {
			return found[0], nil
		}
		for _, failure := range failures {
			err = fmt.Errorf("%w. By RPC: %w", err, failure)
		}
		return writer, err
	}
	if writer.Segment == 0 { // Only its address has identified it, and a successor that has died may have had the same one.
		txid, err := c.SyncedTxID(ctx, writer)
		if err == nil && d.Count(func(n diagnose.Node) bool { return n.Dependable && n.Segment > txid }) > 0 {
			return writer, fmt.Errorf("NameNode %s may have been replaced in a failover, and would abort if asked to roll: "+
				"see 'journalnode status'", writer.Name())
		}
	}
	return writer, nil
}

// findWriterByRPC returns those NameNodes without a readable /jmx whose last txid is the journal's.
func findWriterByRPC(ctx context.Context, c *admin.Cluster, d diagnose.Diagnosis) (found []admin.NameNode, failures []error) {
	candidates := d.UnreportedWriters()
	if len(candidates) == 0 {
		return nil, nil
	}
	synced := make([]storage.TxID, len(candidates))
	errs := make([]error, len(candidates))
	var wg sync.WaitGroup
	for i, n := range candidates {
		wg.Go(func() { synced[i], errs[i] = c.SyncedTxID(ctx, n) })
	}
	wg.Wait()
	dependable := func(peer peers.Peer) bool {
		return d.Count(func(n diagnose.Node) bool { return n.Peer == peer && n.Dependable }) > 0
	}
	later, err := c.PollSome(ctx, d.Polls.Now.Journal, dependable)
	if err != nil {
		return nil, []error{err}
	}
	for i, n := range candidates {
		if errs[i] != nil {
			failures = append(failures, errs[i])
		} else if d.IsWritersTxID(synced[i], later) {
			found = append(found, n)
		}
	}
	return found, failures
}

// Roll requests a roll of each journal in which a node selected by wanted is waiting for one, provided that the
// NameNode will survive the roll. The diagnoses must be fresh; Roll sends its requests concurrently so that they do not
// go stale. It reports whether any journal was rolled.
func (r *Roller) Roll(ctx context.Context, journals []diagnose.Diagnosis, wanted func(diagnose.Node) bool) bool {
	notes := make([]string, len(journals))
	rolled := make([]bool, len(journals))
	var wg sync.WaitGroup
	for i, d := range journals {
		if r.journals[d.Journal] == nil {
			r.journals[d.Journal] = new(rollState)
		}
		state := r.journals[d.Journal]
		wg.Go(func() { notes[i], rolled[i] = r.rollOne(ctx, d, state, wanted) })
	}
	wg.Wait()
	for i, d := range journals {
		state := r.journals[d.Journal]
		if notes[i] != "" && notes[i] != state.lastNote && ctx.Err() == nil {
			state.lastNote = notes[i]
			r.notef("%s: %s", d.Journal, notes[i])
		}
	}
	return slices.Contains(rolled, true)
}

func (r *Roller) rollOne(
	ctx context.Context, d diagnose.Diagnosis, state *rollState, wanted func(diagnose.Node) bool,
) (note string, rolled bool) {
	waiting := d.Select(func(n diagnose.Node) bool { return wanted(n) && d.WaitsForRoll(n) })
	if len(waiting) == 0 || r.now().Before(state.notBefore) {
		return "", false
	}
	if err := d.CheckRoll(); err != nil {
		return "not rolled: " + err.Error(), false
	}
	nameNode, segment, err := r.rollEdits(ctx, d)
	state.pause = min(max(2*state.pause, minRollPause), maxRollPause)
	state.notBefore = r.now().Add(state.pause)
	if errors.Is(err, admin.ErrRollUnknown) {
		return err.Error(), false
	}
	if err != nil {
		return "not rolled: " + err.Error(), false
	}
	nodes := strings.Join(diagnose.Addresses(waiting), ", ")
	return fmt.Sprintf("NameNode %s has rolled the edits for %s: the new segment begins at txid %d", nameNode, nodes, segment), true
}
