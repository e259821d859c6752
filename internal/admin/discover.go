package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/shell"
	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
)

// This file discovers journals that are missing from the configuration. The local configuration may describe only one
// nameservice while its JournalNodes also serve others, and stopping a node affects all of them.

const (
	// abandonedAfter is how long an open segment must go without edits before it is assumed to be left over from a
	// killed NameNode.
	abandonedAfter = time.Hour
	// stragglerWait is how long to wait for the remaining nodes once a majority has responded. It can be short, because
	// each active NameNode writes to at least one node of any majority.
	stragglerWait = 300 * time.Millisecond
)

// journalActivity describes the write activity that one node reports for a journal that is not in the configuration.
type journalActivity struct {
	open       bool // the node may have a segment open for writing
	recentEdit bool // the last edit arrived within abandonedAfter, or at an unknown time
	mayBeGojn  bool
	// lastEdit and retiredAt are zero if the node reports no such time.
	lastEdit, retiredAt time.Time
}

// isRetired reports whether each gojn node has marked the journal as retired, and no node has received an edit since. One mark is not
// enough, because retire cannot tell an idle NameNode that the site files do not name from one that is gone.
func isRetired(nodes map[peers.Peer]journalActivity) bool {
	var edits, marks []time.Time
	for _, n := range nodes {
		edits = append(edits, n.lastEdit)
		if n.mayBeGojn {
			marks = append(marks, n.retiredAt)
		}
	}
	return len(marks) > 0 && slices.MinFunc(marks, time.Time.Compare).After(slices.MaxFunc(edits, time.Time.Compare))
}

// FindJournals queries the nodes for journals that are missing from the configuration. It adds such a journal to
// c.Journals if the journal is being written, is named after a nameservice that has no configured journal, or is
// selected by Options.Journals. It never removes a journal. FindJournals must not run concurrently with itself or
// with any use of c.Journals.
func (c *Cluster) FindJournals(ctx context.Context) {
	c.findJournals(ctx, c.options.Timeout/2, stragglerWait) // leave time for the following poll, even if nodes hang
}

// FindJournalsOnAllNodes is like FindJournals, but waits the full timeout for every node.
func (c *Cluster) FindJournalsOnAllNodes(ctx context.Context) {
	c.findJournals(ctx, c.options.Timeout, c.options.Timeout)
}

// WithAllJournals returns a Cluster with each journal that stopping a node could affect. The error reports invalid keys, which may
// hide a journal.
func (c *Cluster) WithAllJournals(ctx context.Context) (*Cluster, error) {
	all := *c
	all.Journals = slices.Clone(c.Journals)
	all.options.Journals = nil
	all.options.Note = nil
	all.options.StopsNodes = true
	for _, j := range c.configured {
		if !hasJournal(all.Journals, j.ID) {
			all.Journals = append(all.Journals, j)
		}
	}
	if len(c.options.Journals) > 0 || c.skippedIdle {
		all.FindJournals(ctx)
	}
	_, errs := c.peers.Journals()
	return &all, errors.Join(errs...)
}

// MissedBySearch reports whether a node failed to list its journals in the last search for all journals.
func (c *Cluster) MissedBySearch(node peers.Peer) bool { return c.missedBySearch[node] }

// findJournals implements FindJournals. The limit argument is the timeout for each round of queries, and stragglers is
// how long a round waits for the remaining nodes once a majority has responded.
func (c *Cluster) findJournals(ctx context.Context, limit, stragglers time.Duration) {
	wanted := c.options.Journals
	isMissing := func(jid string) bool { return !hasJournal(c.Journals, jid) }
	if len(wanted) > 0 && !slices.ContainsFunc(wanted, isMissing) {
		return
	}
	mayBeRolling := c.addDiscoveredJournals(ctx, limit, stragglers, true)
	if !mayBeRolling {
		return
	}
	if err := Sleep(ctx, PollInterval); err != nil {
		return
	}
	c.addDiscoveredJournals(ctx, limit, stragglers, false)
}

func hasJournal(list []peers.Journal, jid string) bool {
	return slices.ContainsFunc(list, func(j peers.Journal) bool { return j.ID == jid })
}

// addDiscoveredJournals queries the nodes once and adds the journals that qualify to c.Journals. If mayRetry is set, it reports whether it
// skipped a journal that has recent edits but no open segment, and so may be in the middle of a roll.
func (c *Cluster) addDiscoveredJournals(ctx context.Context, limit, stragglers time.Duration, mayRetry bool) (mayBeRolling bool) {
	nodes := map[peers.Journal][]peers.Peer{}
	for _, j := range c.configured {
		nodes[j], _ = c.peers.All(ctx, j) // polling the journal reports the same error
	}
	seen := c.queryActivity(ctx, nodes, limit, stragglers)
	for _, jid := range slices.Sorted(maps.Keys(seen)) {
		wanted := slices.Contains(c.options.Journals, jid)
		excluded := (len(c.options.Journals) > 0 && !wanted) || (c.options.OnlyLocal && !c.hasLocalDir(jid))
		if hasJournal(c.Journals, jid) || excluded {
			continue
		}
		var open, recent bool
		for _, s := range seen[jid] {
			open = open || s.open
			recent = recent || s.recentEdit
		}
		isNameservice := slices.Contains(c.Settings.SharedEdits.Nameservices, jid) &&
			!slices.ContainsFunc(c.configured, func(j peers.Journal) bool { return j.Nameservice == jid })
		switch {
		case !wanted && isRetired(seen[jid]):
			c.noteSkipped(jid, "each gojn node that responds has marked it as retired")
		case wanted || isNameservice || (open && (recent || c.options.StopsNodes)):
			if !wanted && !isNameservice && !recent {
				c.note("journal %s has had no edit for an hour, but its NameNode may only be idle. If it is gone, run %s on each gojn node",
					jid, shell.Cite("journalnode retire "+shell.Quote(jid)))
			}
			bestMatch := slices.MaxFunc(c.configured, func(a, b peers.Journal) int {
				return countReporting(nodes[a], seen[jid]) - countReporting(nodes[b], seen[jid])
			})
			c.addJournalLike(jid, isNameservice, bestMatch)
		case open:
			c.skippedIdle = true
			c.note("journal %s is skipped: it is not in the site files, and has had no edit for an hour. "+
				"If it is in use, select it with --journal", jid)
		case recent && mayRetry:
			mayBeRolling = true
		default:
			c.noteSkipped(jid, "no node has a segment of it open, so no NameNode is writing to it")
		}
	}
	return mayBeRolling
}

// noteSkipped names a journal that a decision to stop nodes leaves out.
func (c *Cluster) noteSkipped(jid, reason string) {
	if c.options.StopsNodes {
		c.note("journal %s is skipped: it is not in the site files, and %s", jid, reason)
	}
}

func countReporting(nodes []peers.Peer, seen map[peers.Peer]journalActivity) (count int) {
	for _, peer := range nodes {
		if _, ok := seen[peer]; ok {
			count++
		}
	}
	return count
}

// addJournalLike adds journal jid to c.Journals, assuming that it is stored on the same nodes as the journal passed as
// like.
func (c *Cluster) addJournalLike(jid string, isNameservice bool, like peers.Journal) {
	j := peers.Journal{ID: jid}
	if isNameservice {
		j.Nameservice = jid
		c.peers.Assume(jid, like, nil)
	} else {
		c.peers.Assume(jid, like, func(ctx context.Context, peer peers.Peer) error { return c.checkSafeToQuery(ctx, peer, like, jid) })
	}
	c.Journals = append(c.Journals, j)
	c.note("journal %s is assumed to use the same JournalNodes as %s: "+
		"dfs.namenode.shared.edits.dir.<nameservice> does not list its JournalNodes", jid, like.ID)
}

// note passes a message to Options.Note, unless the same message has been sent before.
func (c *Cluster) note(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if c.options.Note != nil && !slices.Contains(c.sentNotes, text) {
		c.sentNotes = append(c.sentNotes, text)
		c.options.Note(text)
	}
}

// queryActivity queries each node once and returns the activity of the unconfigured journals, indexed by journal ID and
// node.
func (c *Cluster) queryActivity(
	ctx context.Context, nodes map[peers.Journal][]peers.Peer, limit, stragglers time.Duration,
) map[string]map[peers.Peer]journalActivity {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	type response struct {
		peer     peers.Peer
		journals map[string]journalActivity
		err      error
	}
	journalOf := map[peers.Peer]peers.Journal{}
	for _, j := range c.configured {
		for _, peer := range nodes[j] {
			journalOf[peer] = j
		}
	}
	responses := make(chan response, len(journalOf))
	for peer, j := range journalOf {
		go func() {
			journals, err := c.undiscoveredJournals(ctx, peer, j)
			responses <- response{peer, journals, err}
		}()
	}
	seen := map[string]map[peers.Peer]journalActivity{}
	responded := map[peers.Peer]journalActivity{}
	lacksMajority := func(j peers.Journal) bool {
		return countReporting(nodes[j], responded) < quorum.Majority(len(nodes[j]))
	}
	var stragglerTimer *time.Timer
	c.missedBySearch = map[peers.Peer]bool{}
	for range journalOf {
		resp := <-responses
		if resp.err != nil {
			c.missedBySearch[resp.peer] = len(c.options.Journals) == 0
			continue
		}
		responded[resp.peer] = journalActivity{}
		for jid, s := range resp.journals {
			if seen[jid] == nil {
				seen[jid] = map[peers.Peer]journalActivity{}
			}
			seen[jid][resp.peer] = s
		}
		if stragglerTimer == nil && !slices.ContainsFunc(c.configured, lacksMajority) {
			stragglerTimer = time.AfterFunc(stragglers, cancel)
		}
	}
	if stragglerTimer != nil {
		stragglerTimer.Stop()
	} else if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		c.note("too few nodes have listed their journals within %v: a journal that is not in the site files may be missed", limit)
	}
	return seen
}

// httpClientFor returns an HTTP client for peer, which is a node of the configured journal j.
func (c *Cluster) httpClientFor(ctx context.Context, peer peers.Peer, j peers.Journal) (servlet.Client, error) {
	n := Node{Peer: peer}
	if c.canUseRPC() {
		state, _ := c.peers.JournalState(ctx, peer, j) // on failure, findHTTP searches for the URL
		n.URL = state.URL
	}
	return c.findHTTP(ctx, n)
}

// A journalBean holds attributes of the JMX bean that a node publishes for each open journal.
type journalBean struct {
	Name                 string
	BatchesWritten       int64
	LastJournalTimestamp *int64 // absent in Hadoop 2.7
}

// undiscoveredJournals returns the formatted journals on peer that are neither configured nor already in c.Journals.
func (c *Cluster) undiscoveredJournals(ctx context.Context, peer peers.Peer, named peers.Journal) (map[string]journalActivity, error) {
	client, err := c.httpClientFor(ctx, peer, named)
	if err != nil {
		return nil, err
	}
	var info struct{ JournalsStatus string }
	if _, err := client.Bean(ctx, "JournalNodeInfo", &info); err != nil {
		return nil, err
	}
	var journals map[string]struct{ Formatted string }
	if err := json.Unmarshal([]byte(info.JournalsStatus), &journals); err != nil {
		return nil, err
	}
	found := map[string]journalActivity{}
	for jid, j := range journals {
		known := hasJournal(c.configured, jid) || hasJournal(c.Journals, jid)
		if j.Formatted == "true" && !known && !strings.ContainsAny(jid, `/,:="*?`) {
			found[jid] = journalActivity{}
		}
	}
	if len(found) == 0 {
		return nil, nil
	}
	return found, c.fillActivity(ctx, client, peer, found)
}

// fillActivity fills in the write activity of each journal in found. It fetches /jmx and /health only once, because
// their responses grow with the number of journals.
func (c *Cluster) fillActivity(ctx context.Context, client servlet.Client, peer peers.Peer, found map[string]journalActivity) error {
	var beans []journalBean
	if err := client.Beans(ctx, "Journal-*", &beans); err != nil {
		return err
	}
	reported, status, errHealth := client.Health(ctx) // the Java JournalNode has no /health
	mayBeOpen := func(jid string) bool {
		if errHealth == nil {
			return slices.ContainsFunc(reported.Journals, func(j health.Journal) bool { return j.JournalID == jid && j.Writing })
		}
		if !c.canUseRPC() {
			return true
		}
		r, err := c.peers.Report(ctx, peer, peers.Journal{ID: jid}, 0)
		return err != nil || r.InProgress > 0
	}
	for _, bean := range beans {
		_, jid, _ := strings.Cut(bean.Name, "name=Journal-")
		if _, unnamed := found[jid]; unnamed && bean.BatchesWritten > 0 {
			// The node has written to the journal since startup, so the journal is open and safe to query by RPC.
			activity := journalActivity{open: mayBeOpen(jid), recentEdit: true}
			if bean.LastJournalTimestamp != nil {
				activity.lastEdit = time.UnixMilli(*bean.LastJournalTimestamp)
				activity.recentEdit = time.Since(activity.lastEdit) < abandonedAfter
			}
			found[jid] = activity
		}
	}
	for jid, activity := range found {
		activity.mayBeGojn = status != http.StatusNotFound
		if i := slices.IndexFunc(reported.Journals, func(j health.Journal) bool { return j.JournalID == jid }); i >= 0 {
			activity.retiredAt = reported.Journals[i].RetiredAt
		}
		found[jid] = activity
	}
	return ctx.Err()
}

// checkSafeToQuery returns an error if peer may be a Java JournalNode that has not opened journal jid. An RPC without
// the nameservice would make such a node open the journal in dfs.journalnode.edits.dir, which may be the wrong
// directory. The NameNode would then find the journal unformatted until the node is restarted.
func (c *Cluster) checkSafeToQuery(ctx context.Context, peer peers.Peer, named peers.Journal, jid string) error {
	client, err := c.httpClientFor(ctx, peer, named)
	if err != nil {
		return err
	}
	if open, err := client.Bean(ctx, "Journal-"+jid, &journalBean{}); open || err != nil {
		return err
	}
	if _, _, err := client.HealthOf(ctx, jid); err == nil { // gojn finds a journal in any of its directories
		return nil
	}
	return errors.New("this Java JournalNode has not opened the journal since startup, " +
		"and a query could open it in the wrong directory: add the journal's nameservice to this command's site files")
}
