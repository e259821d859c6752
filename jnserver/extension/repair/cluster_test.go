package repair_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/internal/testing/recovery"
	"gojn/jnserver"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// cluster is a set of in-memory journals that can query each other. It also acts as a NameNode that recovers segment 1
// as QuorumJournalManager does.
type cluster struct {
	t     testing.TB
	all   []*node
	epoch storage.Epoch
	// beforeDownload, if not nil, is called before each download that a repair makes.
	beforeDownload func(from *node)
	// limits, if not nil, counts how often each timeout was requested. Setting it also skips the delays between
	// retries.
	limits map[time.Duration]int
}

type node struct {
	*jnserver.Journal
	cluster *cluster
	name    string
	mem     *memfs.Mem
	hook    func(memfs.Op) error
	down    bool
	java    bool // the node reports only what a Java JournalNode would report
	serial  int64
	// repairedFrom lists the source nodes in the last SegmentRepaired event.
	repairedFrom string
}

// disk describes the initial state of a node.
type disk struct {
	file      []byte       // contents of segment 1, or nil if there is no file
	finalized storage.TxID // last txid in the file name, or 0 if the segment is in progress
	writer    storage.Epoch
	promised  storage.Epoch // defaults to the writer epoch
	committed storage.TxID
	accepted  storage.PaxosRecord
	later     bool // the node also has segment 100
	wiped     bool
	java      bool
	down      bool
}

var openFile = jt.CurrentDir + storage.InProgressName(1)

func newCluster(t testing.TB, disks ...disk) *cluster {
	t.Helper()
	c := &cluster{t: t, epoch: 10}
	for i, d := range disks {
		n := &node{cluster: c, name: string(rune('A' + i)), mem: memfs.New(), java: d.java, down: d.down}
		c.all = append(c.all, n)
		if !d.down || d.file != nil {
			n.fill(d)
			n.start()
		}
	}
	return c
}

func (n *node) fill(d disk) {
	t := n.cluster.t
	defer func() { n.mem = jt.Everything(n.mem) }()
	put := func(name string, data []byte) { jt.WriteFile(t, n.mem, jt.CurrentDir+name, data) }
	put("VERSION", fmt.Appendf(nil, "namespaceID=%d\nstorageType=JOURNAL_NODE\ncTime=1\nclusterID=%s\nlayoutVersion=%d\n",
		jt.Info.NamespaceID, jt.Info.ClusterID, jt.Layout))
	if d.wiped {
		return
	}
	writer := cmp.Or(d.writer, 1)
	put("last-promised-epoch", fmt.Appendln(nil, max(d.promised, writer, d.accepted.AcceptedIn)))
	put("last-writer-epoch", fmt.Appendln(nil, writer))
	if d.committed > 0 {
		put("committed-txid", binary.BigEndian.AppendUint64(nil, uint64(d.committed)))
	}
	switch {
	case d.finalized > 0:
		put(storage.FinalizedName(1, d.finalized), d.file)
	case d.file != nil:
		put(storage.InProgressName(1), d.file)
	}
	if d.later {
		put(storage.InProgressName(100), jt.SegmentFile(100, 100))
	}
	if d.accepted.AcceptedIn > 0 {
		dir, err := storage.Open(storage.Options{FS: n.mem, Root: jt.Root})
		jt.Must(t, err)
		jt.Must(t, errors.Join(dir.SetPaxos(d.accepted), dir.Close()))
	}
}

func (n *node) start() {
	env := jnservertest.NewEnv(memfs.Inject(n.mem, func(op memfs.Op) error {
		if n.hook == nil {
			return nil
		}
		return n.hook(op)
	}), jt.FetchFunc(n.cluster.fetch))
	env.Holders, env.Within = n, n.cluster.within
	env.Events = func(_ string, e journal.Event) {
		if e, ok := e.(journal.SegmentRepaired); ok {
			n.repairedFrom = e.From
		}
	}
	var err error
	n.Journal, err = jnserver.OpenJournal(env, "ns1", jt.Root)
	jt.Must(n.cluster.t, err)
}

func (c *cluster) within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if c.limits != nil {
		if c.limits[limit]++; limit < time.Second {
			limit = 0
		}
	}
	return context.WithTimeout(ctx, limit)
}

func (c *cluster) named(name string) *node { return c.all[name[0]-'A'] }

func (n *node) Holders(ctx context.Context, jid string, _ storage.StorageInfo, first storage.TxID) (list []quorum.Holder, _ int, err error) {
	for _, o := range n.cluster.all {
		if o == n {
			continue
		}
		h, silent := n.Holder(ctx, jid, o.name, first)
		if err = errors.Join(err, silent); silent == nil {
			list = append(list, h)
		}
	}
	return list, len(n.cluster.all), err
}

func (n *node) Holder(_ context.Context, _, name string, first storage.TxID) (quorum.Holder, error) {
	o := n.cluster.named(name)
	if o.down {
		return quorum.Holder{}, errors.New(name + " is down")
	}
	h := o.Journal.Holder(first)
	if h.Node, h.URL = name, name+" copy "+first.String(); o.java {
		h.Origin, h.Votes, h.Had = nil, true, o.Snapshot().CommittedTxID()
	}
	return h, nil
}

// fetch downloads a segment. The URL is "<node> copy <txid>" for a repair and "<node> segment <txid>" for a recovery.
func (c *cluster) fetch(_ context.Context, url string, dst io.Writer) (int64, error) {
	words := strings.Fields(url)
	from := c.named(words[0])
	first, _ := strconv.Atoi(words[2])
	open := func(first storage.TxID) (*storage.SegmentReader, error) { return from.OpenSegment(first, true) }
	if words[1] == "copy" || from.java {
		open = from.OpenCopy
	}
	if c.beforeDownload != nil && words[1] == "copy" {
		c.beforeDownload(from)
	}
	r, err := open(storage.TxID(first))
	if err != nil {
		return 0, err
	}
	defer r.File.Close()
	return io.Copy(dst, io.NewSectionReader(r.File, 0, r.Visible))
}

func (n *node) info() journal.RequestInfo {
	n.serial++
	return journal.RequestInfo{JournalID: "ns1", Epoch: n.cluster.epoch, Serial: n.serial}
}

// promise begins a recovery on the nodes that are up.
func (c *cluster) promise() {
	c.epoch++
	for _, n := range c.all {
		if !n.down {
			_, _, _ = n.NewEpoch(jt.Info, c.epoch, "") // a wiped node refuses
		}
	}
}

type vote struct {
	journal.RecoveryAnswer
	from *node
}

// prepare calls PrepareRecovery on the nodes that are up, starting at index first, and returns the successful
// responses.
func (c *cluster) prepare(first int) (votes []vote) {
	for i := range c.all {
		if n := c.all[(first+i)%len(c.all)]; !n.down {
			if answer, err := n.PrepareRecovery(n.info(), 1); err == nil {
				votes = append(votes, vote{answer, n})
			}
		}
	}
	return votes
}

// best returns the response that Java's SegmentRecoveryComparator would choose.
func best(votes []vote) vote {
	return slices.MaxFunc(votes, func(a, b vote) int { return recovery.Compare(a.copy(), b.copy()) })
}

func (v vote) copy() recovery.Copy {
	return recovery.Copy{Last: int64(v.end()), InProgress: v.Segment != nil && v.Segment.InProgress,
		AcceptedIn: int64(v.AcceptedIn), WriterEpoch: int64(v.LastWriter)}
}

func (v vote) end() storage.TxID {
	if v.Segment == nil {
		return 0
	}
	return v.Segment.End
}

// decide completes a recovery using the first majority of votes. It returns the segment's last txid, or -1 if the
// recovery fails.
func (c *cluster) decide(votes []vote) storage.TxID {
	majority := quorum.Majority(len(c.all))
	if len(votes) < majority {
		return -1
	}
	votes = votes[:majority]
	chosen := best(votes)
	if chosen.Segment == nil {
		return 0
	}
	if slices.ContainsFunc(votes, func(v vote) bool { return v.HasCommitted && v.Committed > chosen.end() }) {
		return -1
	}
	for _, call := range []func(*node) error{
		func(n *node) error {
			return n.AcceptRecovery(context.Background(), n.info(), *chosen.Segment, chosen.from.name+" segment 1")
		},
		func(n *node) error { return n.FinalizeLogSegment(n.info(), 1, chosen.end()) },
	} {
		done := 0
		for _, n := range c.all {
			if !n.down && call(n) == nil {
				done++
			}
		}
		if done < majority {
			return -1
		}
	}
	return chosen.end()
}

func (c *cluster) recover() storage.TxID {
	c.promise()
	return c.decide(c.prepare(0))
}

// hasFinalized reports whether the node has finalized segment 1 at txid last, with contents that start with file.
func (n *node) hasFinalized(file []byte, last storage.TxID) bool {
	name := jt.CurrentDir + storage.FinalizedName(1, last)
	if _, err := n.mem.Stat(name); err != nil {
		return false
	}
	return bytes.HasPrefix(jt.ReadFile(n.cluster.t, n.mem, name), file)
}

// problems describes the node's bad segments and why they have not been repaired.
func (n *node) problems() string {
	var text []string
	for _, b := range n.Snapshot().Bad {
		text = append(text, fmt.Sprintf("%s: %s; %v", n.name, b.Reason, b.NotRepaired))
	}
	return strings.Join(text, "\n")
}

func (c *cluster) problems() (text string) {
	for _, n := range c.all {
		if n.Journal != nil {
			text += "\n" + n.problems()
		}
	}
	return text
}

// padded returns file followed by padding, as in an in-progress segment.
func padded(file []byte) []byte {
	return slices.Concat(file, bytes.Repeat([]byte{0xFF}, 1024-len(file)%512))
}
