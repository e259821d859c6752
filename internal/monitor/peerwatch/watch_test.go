package peerwatch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"gojn/internal/fault"
	"gojn/jnserver"
	"gojn/jnserver/health"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// A fixture is a node with the in-memory journal ns1, a Watch, and two fake peers. It runs in a synctest bubble.
type fixture struct {
	*Watch
	t       *testing.T
	node    *jnserver.Node
	journal *jnserver.Journal
	writer  *jt.Writer
	first   storage.TxID // first txid of the open segment
	last    storage.TxID

	mu                           sync.Mutex
	others                       quorum.Others
	err                          error
	delay                        time.Duration // how long the peers take to respond to a poll
	fullPolls, scans, quickPolls int
	claims                       []time.Time
}

type bubbleClock struct{}

func (bubbleClock) Now() time.Time { return time.Now() }

func withFixture(t *testing.T, test func(s *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		s := &fixture{t: t}
		s.setPeerResponse(quorum.Node{Writing: quorum.No})
		env := jnservertest.NewEnv(memfs.New(), jt.NoFetch)
		env.Clock, env.Events, env.Peers = bubbleClock{}, func(jid string, e journal.Event) { s.Listen(jid, e) }, s
		s.node = jnserver.NewNode(jnserver.Config{Env: env, EditsDir: jt.EditsDir, Named: []string{"ns1"}})
		s.Watch = New(Config{Node: s.node, FS: env.FS, Peers: peers.New(peers.Config{}), Fetcher: func(time.Duration) *servlet.Fetcher { return nil },
			FullPoll: s.Look, QuickPoll: s.Glance,
			Now: time.Now, Tick: time.Tick, Logger: slog.New(slog.DiscardHandler)})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go s.Run(ctx)
		synctest.Wait()
		time.Sleep(tickInterval / 4) // Make the test act between ticks.
		test(s)
		stop()
		time.Sleep(quickPollInterval)
	})
}

func (s *fixture) Look(ctx context.Context, _ string, _ storage.TxID, earlier []quorum.Node) (quorum.Others, error) {
	var delay time.Duration
	s.locked(func() { delay = s.delay })
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fullPolls++; earlier == nil {
		s.scans++
	}
	if s.err != nil {
		return quorum.Others{}, s.err
	}
	return s.others, nil
}

func (s *fixture) Glance(_ context.Context, _ string, limit time.Duration) (others quorum.Others, err error) {
	var delay time.Duration
	s.locked(func() { delay, others, err, s.quickPolls = s.delay, s.others, s.err, s.quickPolls+1 })
	time.Sleep(min(delay, limit))
	return others, err
}

func (s *fixture) NothingPromised(context.Context, string) (storage.Epoch, error) {
	s.locked(func() { s.claims = append(s.claims, time.Now()) })
	return 0, errors.New("jn3 is silent")
}

func (*fixture) Sources(context.Context, string, storage.StorageInfo, storage.TxID, storage.TxID) []string {
	return nil
}

func (s *fixture) locked(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// setPeerResponse makes both peers respond to polls with n.
func (s *fixture) setPeerResponse(n quorum.Node) {
	second := n
	n.Name, second.Name = "jn2", "jn3"
	s.locked(func() { s.others.Nodes, s.others.Answers = 3, []quorum.Node{n, second} })
}

func peerWritingAt(last storage.TxID) quorum.Node {
	return quorum.Node{Writing: quorum.Yes, Promised: 1, Writer: 1, Last: last}
}

var unreachablePeer = quorum.Node{Error: "connection refused"}

// elect formats the journal and promises epoch 1.
func (s *fixture) elect() {
	jt.Must(s.t, s.node.FormatLikePeer("ns1", "", jt.Info)) // This makes the node keep the journal open.
	j, err := s.node.Journal("ns1", "")
	jt.Must(s.t, err)
	request := jt.FormatRequest()
	request.Force = new(true)
	jt.Must(s.t, j.Format(request))
	s.journal, s.writer = j, jt.NewWriter(s.t, j, 1)
}

func (s *fixture) startSegment() {
	s.first = s.last + 1
	jt.Must(s.t, s.journal.StartLogSegment(s.writer.Info(), s.first, jt.Layout))
	s.write()
}

func (s *fixture) write() {
	s.last++
	jt.Must(s.t, s.journal.Write(s.writer.Info(), jt.Writes(s.first, s.last, s.last)))
}

func (s *fixture) finalize() {
	jt.Must(s.t, s.journal.FinalizeLogSegment(s.writer.Info(), s.first, s.last))
}

func (s *fixture) wantInQuorum(yes bool, reason string) {
	s.t.Helper()
	if got := s.InQuorum(); len(got) != 1 || got[0].InQuorum != yes || !strings.Contains(got[0].Reason, reason) {
		s.t.Fatalf("%+v, want %t, %q", got, yes, reason)
	}
}

// wantInQuorumFor checks the quorum status and its reason twice per tick throughout duration d.
func (s *fixture) wantInQuorumFor(d time.Duration, yes bool, reason string) {
	s.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(tickInterval / 2) {
		s.wantInQuorum(yes, reason)
	}
}

// TestNodeLeftBehindLeavesQuorum: a node with an open segment is out of the quorum once its peers have later edits from
// the same NameNode. It stays out until it receives an edit, even if the peers stop responding.
func TestNodeLeftBehindLeavesQuorum(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.setPeerResponse(peerWritingAt(600))
		time.Sleep(pollDelayAfterEdit + 3*tickInterval)
		s.wantInQuorum(false, "this node is behind, at txid 1 of 600")
		s.setPeerResponse(unreachablePeer)
		s.wantInQuorumFor(5*time.Minute, false, "is behind")
		s.last = 600
		s.startSegment()
		s.wantInQuorumFor(5*time.Minute, true, "segment 601 is open here")
	})
}

// TestBusyNodeStaysInQuorum: a node that is receiving edits stays in the quorum, even during slow rolls or when its
// peers are ahead, and it makes only quick polls. When edits stop, polling makes Java JournalNodes reread their open
// segments only once per rescanInterval.
func TestBusyNodeStaysInQuorum(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.locked(func() { s.fullPolls, s.scans = 0, 0 })
		for range 60 {
			s.setPeerResponse(quorum.Node{Java: true, Promised: 1, Committed: s.last + 100})
			for range 8 {
				s.write()
				s.wantInQuorumFor(tickInterval, true, "is open here")
			}
			s.finalize()
			s.wantInQuorumFor(2*tickInterval, true, "has just finalized")
			s.startSegment()
		}
		s.locked(func() {
			if s.fullPolls > 0 || s.quickPolls < 9 || s.quickPolls > 11 {
				s.t.Errorf("%d looks and %d glances in ten minutes", s.fullPolls, s.quickPolls)
			}
		})
		s.setPeerResponse(quorum.Node{Java: true, Promised: 1})
		s.wantInQuorumFor(10*time.Minute, true, "is open here")
		s.locked(func() {
			if s.fullPolls < 50 || s.scans > 11 {
				s.t.Errorf("%d looks, %d of them with a scan, in twenty minutes", s.fullPolls, s.scans)
			}
		})
	})
}

// TestPollRacingWithEdit: a node stays in the quorum if a poll sees an edit on the peers just before the edit reaches
// the node.
func TestPollRacingWithEdit(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		for pause := range 30 {
			s.wantInQuorumFor(time.Duration(pause)*tickInterval+tickInterval/2, true, "is open here")
			s.setPeerResponse(peerWritingAt(s.last + 1))
			s.wantInQuorumFor(tickInterval, true, "is open here")
			s.write()
		}
	})
}

// TestQuorumAfterSegmentIsFinalized: a node stays in the quorum when the active NameNode steps down, but leaves it if
// the NameNode starts the next segment only on the peers.
func TestQuorumAfterSegmentIsFinalized(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.finalize()
		s.wantInQuorumFor(time.Minute, true, "")
		s.wantInQuorum(true, "no NameNode is writing: 3 of 3 nodes")
		s.startSegment()
		s.setPeerResponse(peerWritingAt(s.last))
		time.Sleep(2 * tickInterval)
		s.finalize()
		time.Sleep(rollGracePeriod + tickInterval)
		s.wantInQuorum(false, "jn2 may have the active NameNode's segment open")
	})
}

// TestFailoverGracePeriod: after promising a new epoch, a node that was in the quorum stays in for ten seconds, and a
// node that was out stays out.
func TestFailoverGracePeriod(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		s.setPeerResponse(peerWritingAt(s.last))
		s.writer = jt.NewWriter(s.t, s.journal, 2)
		s.wantInQuorumFor(failoverGracePeriod, true, "the NameNode of epoch 2 is becoming active")
		s.wantInQuorumFor(time.Minute, false, "")
		s.writer = jt.NewWriter(s.t, s.journal, 3)
		s.wantInQuorumFor(failoverGracePeriod, false, "")
		s.startSegment()
		s.wantInQuorum(true, "is open here")
	})
}

// TestUnavailablePeers: the count of unavailable peers is updated whether or not edits are arriving, and becomes
// unknown when the last poll is stale.
func TestUnavailablePeers(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.elect()
		s.startSegment()
		after := func(d time.Duration, want int) {
			s.t.Helper()
			if time.Sleep(d); s.UnavailablePeers("ns1") != want {
				s.t.Errorf("%d, want %d", s.UnavailablePeers("ns1"), want)
			}
		}
		s.setPeerResponse(unreachablePeer)
		for range busyPollInterval / tickInterval {
			s.write()
			time.Sleep(tickInterval)
		}
		after(2*tickInterval, 2)
		s.setPeerResponse(peerWritingAt(s.last))
		after(2*openSegmentPollInterval, 0)
		s.locked(func() { s.delay = time.Hour })
		after(3*busyPollInterval, -1)
	})
}

// TestQuorumWithoutOpenSegment: a node with no open segment is in the quorum only if two consecutive polls have found
// that no NameNode is writing.
func TestQuorumWithoutOpenSegment(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.wantInQuorum(false, "polling the other nodes again")
		time.Sleep(tickInterval)
		s.wantInQuorum(false, "this node is not formatted")
		s.setPeerResponse(quorum.Node{Error: "not formatted", Unformatted: true, Writing: quorum.No})
		time.Sleep(2*idlePollInterval + tickInterval)
		s.wantInQuorum(true, "no NameNode is writing")
		s.elect()
		s.wantInQuorum(false, "the other nodes are still being polled")
		s.setPeerResponse(unreachablePeer)
		time.Sleep(tickInterval)
		s.wantInQuorum(false, "only 1 of 3 nodes report that they have no segment open; connection refused")
		s.setPeerResponse(quorum.Node{Writing: quorum.No})
		time.Sleep(idlePollInterval + tickInterval)
		s.wantInQuorum(true, "no NameNode is writing")
		s.locked(func() { s.delay = time.Hour })
		time.Sleep(findingsTTL)
		s.wantInQuorum(false, "not known yet")
	})
}

// TestNoUsableMajority: a journal is reported as lacking a usable majority only while a recent poll proves it.
func TestNoUsableMajority(t *testing.T) {
	withFixture(t, func(s *fixture) {
		jt.Must(s.t, s.node.FormatLikePeer("ns1", "", jt.Info)) // it does not vote
		after := func(d time.Duration, want bool) {
			s.t.Helper()
			time.Sleep(d)
			if got := s.InQuorum()[0]; got.InQuorum || got.NoUsableMajority != want {
				s.t.Errorf("%+v", got)
			}
		}
		after(2*idlePollInterval, false)
		s.setPeerResponse(unreachablePeer)
		after(2*idlePollInterval, false)
		s.setPeerResponse(quorum.Node{Error: "not formatted", Unformatted: true, Writing: quorum.No})
		after(2*idlePollInterval, true)
		s.locked(func() { s.delay = time.Hour })
		after(findingsTTL, false)
	})
}

// TestQuorumWithUnknownPeers: a node that cannot list its peers is in the quorum only if it has a segment open or no
// NameNode has ever written to it.
func TestQuorumWithUnknownPeers(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.locked(func() { s.err = errors.New("no qjournal://\nURI") })
		time.Sleep(2 * idlePollInterval)
		s.wantInQuorumFor(time.Minute, false, "other JournalNodes: no qjournal:// URI")
		s.locked(func() { s.err = fmt.Errorf("%w ns1", peers.ErrNotConfigured) })
		time.Sleep(idlePollInterval)
		s.wantInQuorumFor(slowPollInterval+time.Minute, true, "no NameNode has ever written here")
		s.elect()
		time.Sleep(tickInterval)
		s.wantInQuorumFor(2*time.Minute, false, "is not set on this node")
		s.startSegment()
		s.wantInQuorumFor(2*time.Minute, true, "is open here")
	})
}

// TestJournalHostedElsewhere: a journal that is hosted only on other nodes is omitted from the reports and rarely
// polled. If a NameNode writes to this node anyway, the progress of those other nodes is ignored.
func TestJournalHostedElsewhere(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.setPeerResponse(peerWritingAt(600))
		s.locked(func() { s.others.SelfNotListed, s.fullPolls = true, 0 })
		time.Sleep(slowPollInterval)
		if got := s.InQuorum(); len(got) != 0 || len(s.Health()) != 0 || s.fullPolls != 1 {
			s.t.Errorf("%+v after %d looks", got, s.fullPolls)
		}
		s.elect()
		s.startSegment()
		s.wantInQuorumFor(time.Minute, true, "is open here")
	})
}

// TestVoteIsClaimedEachInterval: a non-voting journal is out of the quorum. It tries to regain its vote every
// peers.VoteInterval, even while a poll hangs, because the nodes of a new cluster wait only that long for it.
func TestVoteIsClaimedEachInterval(t *testing.T) {
	withFixture(t, func(s *fixture) {
		s.locked(func() { s.delay = time.Hour })
		jt.Must(s.t, s.node.FormatLikePeer("ns1", "", jt.Info))
		time.Sleep(10 * peers.VoteInterval)
		s.wantInQuorum(false, "does not know what it has promised")
		s.locked(func() {
			if len(s.claims) != 10 {
				s.t.Errorf("asked at %v", s.claims)
			}
		})
	})
}

// TestPeerProgress: edits written to this node during a poll do not count toward a peer's lag.
func TestPeerProgress(t *testing.T) {
	var got []int64
	for _, last := range []storage.TxID{3, 5, 7, 9, 12} {
		got = append(got, peerProgress(quorum.Others{Answers: []quorum.Node{{Last: last}}}, time.Time{}, 5, 9)[0].Behind)
	}
	if !slices.Equal(got, []int64{2, 0, 0, 0, -3}) {
		t.Error(got)
	}
}

// TestDiskError: a node whose disk is not writable is out of the quorum, even if no NameNode is writing.
func TestDiskError(t *testing.T) {
	l := localJournal{health: health.Journal{Faults: fault.List{fault.DiskFails.Errorf("the disk hangs")}}, snapshot: &journal.Snapshot{}}
	f := findings{polledAt: time.Now(), writer: quorum.Writer{None: true}}
	if yes, kind, reason := f.inQuorum(l); yes || kind != fault.DiskFails || reason != "the disk hangs" {
		t.Error(yes, reason)
	}
}
