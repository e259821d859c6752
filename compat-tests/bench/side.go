package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/slowdisk"
	"gojn/internal/security/kerberos"
)

// A side is one implementation under test, with its nodes and clients.
type side struct {
	kind         hadoop.Kind
	main         *hadoop.JournalNode // the long-running node that Hadoop's client calls
	quorum       nodes               // three nodes for Hadoop's QuorumJournalManager
	paced        nodes               // three nodes configured as peers, each on its own disk
	writer       *quorumWriter       // writes to paced; nil until first use
	tailed       nodes               // like paced, but with the edits cache enabled
	tailedWriter *quorumWriter       // writes to tailed; nil until first use
	standby      *standby            // reads from tailed; nil until first use
	recovery     *hadoop.JournalNode // has the large in-progress segment; started for each round
	fresh        *hadoop.JournalNode // has an empty directory; started for each round
	straced      *hadoop.JournalNode // runs under strace to count syncs
	native       *hadoop.JournalNode // serves only the native client
	secureNode   *hadoop.JournalNode // requires Kerberos; nil until first use
	secure       map[kerberos.Protection]*journalWriter
	writers      []*journalWriter // the native client's writers; nil until first use
	haCluster    *hadoop.Cluster  // two NameNodes with their own JournalNodes; started on first use
}

// A bench holds the state of one benchmark run.
type bench struct {
	site     *hadoop.Site
	realm    *hadoop.Site // the site of the Kerberos nodes; nil until first use
	binary   string       // path of gojn's journalnode binary
	gojn     *side
	java     *side
	baseline *side // the minimal server, which only the native client can call
	client   client
	fixture  fixture
	scale    scale
	slowDisk slowdisk.Layout
	loads    int            // number of workloads run on the NameNodes so far
	disks    []string       // three directories; only the paced and tailed quorums use more than the first
	cleanups []func() error // stop the minimal servers and close the slow disks after the run
}

// sides returns the gojn side and the Java side, in that order.
func (b *bench) sides() []*side { return []*side{b.gojn, b.java} }

// sidesOf returns the sides that take part in sc.
func (b *bench) sidesOf(sc scenario) []*side {
	if sc.withBaseline {
		return append([]*side{b.baseline}, b.sides()...)
	}
	return b.sides()
}

// unthrottled removes the default limit of 50 MiB/s that both implementations apply to /getJournal.
var unthrottled = hadoop.Properties{"dfs.image.transfer.bandwidthPerSec": "0"}

// newSide configures the nodes of a side without starting them.
func newSide(site *hadoop.Site, kind hadoop.Kind, binary string, jvm, disks []string) (*side, error) {
	s := &side{kind: kind}
	node := func(name string) (*hadoop.JournalNode, error) {
		j, err := site.JournalNode(fmt.Sprintf("%s-%s", kind, name), kind, binary, unthrottled)
		if err == nil {
			j.JVM = jvm
		}
		return j, err
	}
	var errs [8]error
	s.main, errs[0] = node("main")
	s.recovery, errs[1] = node("recovery")
	s.fresh, errs[2] = node("fresh")
	s.straced, errs[3] = node("counted")
	s.native, errs[4] = node("native")
	for i := range 3 {
		j, err := node(fmt.Sprintf("quorum%d", i+1))
		s.quorum, errs[5] = append(s.quorum, j), errors.Join(errs[5], err)
	}
	onDisks := func(name string, extra hadoop.Properties) (n nodes, err error) {
		for i, disk := range disks {
			j, err := node(fmt.Sprintf("%s%d", name, i+1))
			if err != nil {
				return nil, err
			}
			j.Edits, n = filepath.Join(disk, j.Name), append(n, j)
		}
		for _, j := range n {
			err = errors.Join(err, j.Configure(extra.With(hadoop.Properties{"dfs.namenode.shared.edits.dir": n.uri(pacedJournal)})))
		}
		return n, err
	}
	s.paced, errs[6] = onDisks("paced", nil)
	s.tailed, errs[7] = onDisks("tailed", hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"})
	return s, errors.Join(errs[:]...)
}

// channel returns the name by which the Java client refers to journal jid on this side.
func (s *side) channel(jid string) string { return fmt.Sprintf("%s-%s", s.kind, jid) }

// start starts all nodes of the list and waits until they serve.
func (n nodes) start(ctx context.Context) error {
	errs := make([]error, len(n))
	var all sync.WaitGroup
	for i, node := range n {
		all.Go(func() { errs[i] = node.Start(ctx) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (n nodes) stop() error {
	var errs []error
	for _, node := range n {
		errs = append(errs, node.Stop())
	}
	return errors.Join(errs...)
}

// addresses returns the nodes' RPC addresses.
func (n nodes) addresses() []string {
	addresses := make([]string, len(n))
	for i, node := range n {
		addresses[i] = node.RPC
	}
	return addresses
}

// uri returns the value of dfs.namenode.shared.edits.dir for journal jid on these nodes.
func (n nodes) uri(jid string) string {
	return "qjournal://" + strings.Join(n.addresses(), ";") + "/" + jid
}

// prepare sets up a side for Hadoop's client. It formats the journals, links in the fixture, starts the main node and
// the quorum, and starts an epoch for each writer.
func (b *bench) prepare(ctx context.Context, s *side) error {
	written := append(journalNames(max(b.scale.journals[len(b.scale.journals)-1], loadWriters)), "latency")
	filled := []string{"big"}
	for _, n := range b.scale.manifests {
		filled = append(filled, manifestJournal(n))
	}
	first := nodes{s.main, s.recovery}
	if err := first.start(ctx); err != nil {
		return err
	}
	format := func(jid string, node *hadoop.JournalNode) error {
		channel := s.channel(jid)
		if err := b.client.open(ctx, channel, jid, node); err != nil {
			return err
		}
		return errors.Join(b.client.do(ctx, "format "+channel), b.client.do(ctx, "close "+channel))
	}
	for _, jid := range slices.Concat(filled, written) {
		if err := format(jid, s.main); err != nil {
			return err
		}
	}
	if err := format("recovery", s.recovery); err != nil {
		return err
	}
	if err := first.stop(); err != nil {
		return err
	}
	if err := b.fixture.linkInto(s, b.scale); err != nil {
		return err
	}
	if err := append(nodes{s.main}, s.quorum...).start(ctx); err != nil {
		return err
	}
	for _, jid := range filled {
		if err := b.client.open(ctx, s.channel(jid), jid, s.main); err != nil {
			return err
		}
	}
	for _, jid := range written {
		if err := b.client.open(ctx, s.channel(jid), jid, s.main); err != nil {
			return err
		}
		if err := b.client.do(ctx, fmt.Sprintf("epoch %s 1", s.channel(jid))); err != nil {
			return err
		}
	}
	return b.client.do(ctx, fmt.Sprintf("quorum %s %s", s.kind, s.quorum.uri("quorum")))
}
