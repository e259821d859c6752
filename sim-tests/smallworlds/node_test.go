package smallworlds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"gojn/jnserver"
	"gojn/jnserver/editscache"
	fetching "gojn/jnserver/extension/fetch"
	"gojn/jnserver/jnservertest"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs/memfs"
)

const (
	jid        = "ns1"
	currentDir = jt.Root + "/current/"
)

// A txid is a storage.TxID narrowed to one byte to keep states small.
type txid uint8

func (t txid) id() storage.TxID { return storage.TxID(t) }

type kind uint8

const (
	// A NameNode's calls, in the order in which it sends them.
	newEpoch kind = iota + 1
	prepare
	accept
	finalize
	start
	firstBatch
	secondBatch
	heartbeat
	done

	// A node's background tasks.
	repair
	claimVote
	fetch

	// Faults and operator actions.
	restart
	powerCut
	wipe
	corrupt
	remove
	addFile
	addFileStopped

	// Queries from a peer, and the arrival of a reply to the node's own query.
	askHolder
	askPromise
	askCopy
	askSegment
	replied
)

// An input is an event that causes a transition of a node.
type input struct {
	kind  kind
	epoch uint8
	// segment is the first txid of the affected segment. For a batch, from and to are its txid range. Otherwise to is
	// the segment's last txid, and from is the transaction to corrupt.
	segment, from, to txid
	committed         txid // 0 if the call carries no committed txid
	inProgress        bool
	damage            damage
	failsToSync       bool
	reply             *reply // nil if the peer did not respond
}

// An outcome is a node's response to an input, as a NameNode or peer sees it.
type outcome struct {
	ok bool
	// segment is the first txid of the last segment, as returned by newEpoch, or 0 if there is none.
	segment txid
	vote    vote
	reply   *reply
}

// A vote is a response to prepareRecovery. Its end is 0 if the node has no edits in the segment.
type vote struct {
	end, committed txid
	inProgress     bool
	epoch          uint8
}

// A reply is a node's response to a peer's query.
type reply struct {
	holder    quorum.Holder
	origin    quorum.Origin
	hasOrigin bool
	node      votingState
	file      string
	err       error
}

type votingState struct {
	promised, writer storage.Epoch
	votes            bool
}

// A peer identifies another node relative to a call. States never contain absolute node names, which makes the nodes
// interchangeable.
type peer uint8

const (
	firstPeer peer = iota + 1
	secondPeer
	source // the node that acceptRecovery downloads from
)

// A peerQuery is a request to a peer that a call is waiting on. The zero value means that there is none.
type peerQuery struct {
	kind    kind
	to      peer
	segment txid
}

var (
	errSilent  = errors.New("the node is silent")
	errRefused = errors.New("the node refuses")
)

// settings holds the options that all nodes of a world share.
type settings struct {
	java  bool // peers reveal only what a Java JournalNode would
	watch bool // nodes watch for manually added files
	cache bool // nodes cache edits for standbys
}

// node is a running journal.
type node struct {
	settings
	mem     *memfs.Mem
	journal *jnserver.Journal
	clock   *jt.Clock
	// failsToSync makes data syncs fail and lose the unsynced data, although reads still return that data.
	failsToSync bool
	// calls is the stack of calls that are waiting for replies. Only the top call can be resumed.
	calls []*call
	// serial is the IPC serial number of the latest call. The search keeps each NameNode's calls in order, so the
	// numbers only need to increase.
	serial int64
}

// A call is a coroutine that is suspended whenever it queries a peer.
type call struct {
	serial  int64
	resume  func() (peerQuery, bool)
	stop    func()
	ask     func(peerQuery) bool
	reply   *reply
	outcome outcome
}

// blankDisk returns the disk of a freshly formatted node or, if wiped is set, of a node that lost its disk and had only
// its VERSION file restored.
func blankDisk(wiped bool) *memfs.Mem {
	n := boot(settings{}, memfs.New())
	must(n.journal.Format(jt.FormatRequest()))
	if wiped {
		must(n.mem.Remove(currentDir + "last-promised-epoch"))
	}
	return jt.Everything(n.mem)
}

// boot starts a node on a copy of a disk.
func boot(s settings, disk *memfs.Mem) *node {
	n := &node{settings: s, mem: disk.CrashClone(nil)}
	env := jnservertest.NewEnv(memfs.Inject(n.mem, func(op memfs.Op) error {
		if n.failsToSync && op.Kind == "syncdata" {
			return &memfs.Lost{Err: syscall.EIO}
		}
		return nil
	}), jt.FetchFunc(n.fetch))
	env.Holders, env.Peers, env.Padding, env.WatchFiles = n, n, 1, s.watch
	n.clock = env.Clock.(*jt.Clock)
	if n.mem.SetClock(env.Clock.Now); s.cache {
		env.Edits = editscache.New(1 << 14)
	}
	var err error
	n.journal, err = jnserver.OpenJournal(env, jid, jt.Root)
	must(err)
	return n
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// abortCalls aborts all suspended calls.
func (n *node) abortCalls() {
	for ; len(n.calls) > 0; n.calls = n.calls[:len(n.calls)-1] {
		n.calls[len(n.calls)-1].stop()
	}
}

// apply starts a call for the input, or resumes the top call if the input is a reply. It returns when the call finishes
// or queries a peer.
func (n *node) apply(in input) (outcome, peerQuery) {
	if in.kind != replied {
		n.serial++
		c := &call{serial: n.serial}
		c.resume, c.stop = iter.Pull(func(ask func(peerQuery) bool) {
			c.ask = ask
			c.outcome = n.run(in)
		})
		n.calls = append(n.calls, c)
	}
	c := n.calls[len(n.calls)-1]
	c.reply = in.reply
	q, waits := c.resume()
	if !waits {
		n.calls = n.calls[:len(n.calls)-1]
	}
	return c.outcome, q
}

func (n *node) run(in input) (out outcome) {
	j, ctx, segment := n.journal, context.Background(), in.segment.id()
	r := journal.RequestInfo{JournalID: jid, Epoch: storage.Epoch(in.epoch), Serial: n.serial,
		Committed: in.committed.id(), HasCommitted: in.committed > 0}
	var err error
	switch in.kind {
	case newEpoch:
		var has bool
		if segment, has, err = j.NewEpoch(jt.Info, r.Epoch, ""); has {
			out.segment = txid(segment)
		}
	case prepare:
		var a journal.RecoveryAnswer
		if a, err = j.PrepareRecovery(r, segment); a.Segment != nil {
			out.vote = vote{end: txid(a.Segment.End), inProgress: a.Segment.InProgress, epoch: uint8(max(a.AcceptedIn, a.LastWriter))}
		}
		if a.HasCommitted {
			out.vote.committed = txid(a.Committed)
		}
	case accept:
		state := journal.SegmentState{Start: segment, End: in.to.id(), InProgress: in.inProgress}
		err = j.AcceptRecovery(ctx, r, state, peerQuery{askSegment, source, in.segment}.url())
	case finalize:
		err = j.FinalizeLogSegment(r, segment, in.to.id())
	case start:
		err = j.StartLogSegment(r, segment, jt.Layout)
	case firstBatch, secondBatch:
		b := journal.Batch{Segment: segment, First: in.from.id(), Count: int64(in.to - in.from + 1)}
		for i := int(in.from - in.segment); i <= int(in.to-in.segment); i++ {
			b.Records = append(b.Records, written(in.epoch, i).frame(in.segment, i)...)
		}
		n.failsToSync = in.failsToSync
		err = j.Write(r, b)
		n.failsToSync = false
	case heartbeat:
		err = j.Heartbeat(r)
	case repair:
		err = j.Repair(ctx, segment, nil)
	case fetch:
		err = n.fetchFinalized(ctx, in)
	case claimVote:
		j.ClaimVote(ctx)
	case corrupt:
		n.corrupt(in)
	case remove:
		must(n.mem.Remove(currentDir + storage.InProgressName(segment)))
		must(n.mem.SyncDir(currentDir))
	case addFile, addFileStopped:
		n.addFile(in)
	default:
		out.reply = n.answer(in.kind, segment)
	}
	out.ok = err == nil
	return out
}

// fetchFinalized downloads a finalized segment from a peer and installs it, as the syncer does.
func (n *node) fetchFinalized(ctx context.Context, in input) error {
	base, err := n.journal.SyncBase()
	must(err)
	w, err := n.journal.BeginSync(base, storage.Range{First: in.segment.id(), Last: in.to.id()})
	if err != nil {
		return err
	}
	if _, err = n.fetch(ctx, peerQuery{askSegment, firstPeer, in.segment}.url(), w); err == nil {
		err = w.Verify()
	}
	if err == nil {
		_, err = n.journal.PromoteSynced([]*fetching.Download{w}, storage.InvalidTxID)
	}
	return errors.Join(err, n.journal.EndSync(w), n.journal.ClearSync())
}

// corrupt corrupts a transaction on disk without the journal's knowledge.
func (n *node) corrupt(in input) {
	files, _ := n.files(n.mem)
	f, index := find(files, in.segment), int(in.from-in.segment)
	t := txn{f.txns[index].writer, in.damage}
	file, err := n.mem.OpenFile(currentDir+f.name, os.O_RDWR, 0)
	must(err)
	_, err = file.WriteAt(t.frame(in.segment, index), int64(offset(index)))
	must(errors.Join(err, file.Sync(), file.Close()))
}

// addFile simulates an operator who copies in the last segment file of a dead NameNode. The file is finalized but lacks
// the last batch. A running node then scans its directory.
func (n *node) addFile(in input) {
	data := editlog.AppendHeader(nil, jt.Layout)
	for i := range int(in.to) {
		data = append(data, written(formerEpoch, i).frame(1, i)...)
	}
	n.clock.Advance(time.Minute)
	file, err := n.mem.OpenFile(currentDir+storage.FinalizedName(1, in.to.id()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	must(err)
	_, err = file.WriteAt(data, 0)
	must(errors.Join(err, file.Sync(), file.Close(), n.mem.SyncDir(currentDir)))
	for i := 0; in.kind == addFile && i < 3; i++ {
		must(n.journal.CheckFiles(context.Background()))
		n.clock.Advance(time.Minute)
	}
}

// hasSetAsideFile reports whether the node has set any file aside for the operator.
func (n *node) hasSetAsideFile() bool {
	entries, err := n.mem.ReadDir(currentDir)
	must(err)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return isSetAside(e.Name()) })
}

// files decodes the journal's segments as they are stored on mem. ok is false if a segment contains unexpected bytes.
func (n *node) files(mem *memfs.Mem) (files []file, ok bool) {
	entries, err := mem.ReadDir(currentDir)
	must(err)
	for _, e := range entries {
		s, is := storage.ParseSegmentName(e.Name())
		if !is || !slices.Contains(n.journal.Snapshot().Segments, s) {
			continue
		}
		record, _, _ := storage.ViewOf(mem, jt.Root).ReadAccepted(s.First) // zero until the accepted copy is renamed
		f := file{name: s.Name, first: txid(s.First), acceptedIn: uint8(record.AcceptedIn), acceptedEnd: txid(record.End)}
		if !s.InProgress {
			f.last = txid(s.Last)
		}
		if f.txns, ok = decode(f.first, readFile(mem, currentDir+s.Name)); !ok {
			return files, false
		}
		files = append(files, f)
	}
	return files, true
}

// find returns the file that starts at first, or the zero value if there is none.
func find(files []file, first txid) file {
	for _, f := range files {
		if f.first == first {
			return f
		}
	}
	return file{}
}

func readFile(mem *memfs.Mem, name string) []byte {
	f, err := mem.OpenFile(name, os.O_RDONLY, 0)
	must(err)
	defer f.Close()
	info, err := f.Stat()
	must(err)
	data := make([]byte, info.Size())
	_, err = f.ReadAt(data, 0)
	must(err)
	return data
}

// answer returns the node's reply to a peer's query.
func (n *node) answer(to kind, segment storage.TxID) *reply {
	j, s := n.journal, n.journal.Snapshot()
	switch to {
	case askPromise:
		return &reply{node: votingState{s.Promised, s.Writer, s.Votes()}}
	case askHolder:
		r := &reply{holder: j.Holder(segment)}
		if n.java {
			r.holder.Votes, r.holder.Had = true, s.CommittedTxID()
		} else if r.holder.Origin != nil {
			r.origin, r.hasOrigin = *r.holder.Origin, true
		}
		r.holder.Origin = nil
		return r
	}
	file, err := j.OpenSegment(segment, true)
	if to == askCopy || n.java {
		file, err = j.OpenCopy(segment)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return &reply{err: fs.ErrNotExist}
	} else if err != nil {
		return &reply{err: errRefused}
	}
	defer file.File.Close()
	var data bytes.Buffer
	_, err = data.ReadFrom(io.NewSectionReader(file.File, 0, file.Visible))
	must(err)
	return &reply{file: data.String()}
}

// The methods below stand in for package peers, through which a real node queries other nodes.

// ask suspends the current call until the search supplies the peer's reply. It returns nil if the peer does not
// respond.
func (n *node) ask(q peerQuery) *reply {
	if c := n.calls[len(n.calls)-1]; c.ask(q) {
		return c.reply
	}
	return nil
}

func (q peerQuery) url() string { return string([]byte{byte(q.kind), byte(q.to), byte(q.segment)}) }

func (n *node) fetch(_ context.Context, url string, dst io.Writer) (int64, error) {
	r := n.ask(peerQuery{kind(url[0]), peer(url[1]), txid(url[2])})
	if r == nil {
		return 0, errSilent
	} else if r.err != nil {
		return 0, r.err
	}
	return io.Copy(dst, strings.NewReader(r.file))
}

func (n *node) Holders(ctx context.Context, _ string, _ storage.StorageInfo, first storage.TxID) (list []quorum.Holder, nodes int, err error) {
	for _, name := range []string{"1", "2"} {
		h, silent := n.Holder(ctx, jid, name, first)
		if err = errors.Join(err, silent); silent == nil {
			list = append(list, h)
		}
	}
	return list, 3, err
}

func (n *node) Holder(_ context.Context, _, name string, first storage.TxID) (quorum.Holder, error) {
	to := peer(name[0] - '0')
	r := n.ask(peerQuery{askHolder, to, txid(first)})
	if r == nil {
		return quorum.Holder{}, errSilent
	}
	h := r.holder
	if h.Node, h.URL = name, (peerQuery{askCopy, to, txid(first)}).url(); r.hasOrigin {
		h.Origin = new(r.origin)
	}
	return h, nil
}

func (n *node) Sources(ctx context.Context, _ string, info storage.StorageInfo, first, last storage.TxID) (urls []string) {
	holders, _, _ := n.Holders(ctx, jid, info, first)
	for _, h := range holders {
		if h.Finalized && h.Last == last {
			urls = append(urls, peerQuery{askSegment, peer(h.Node[0] - '0'), txid(first)}.url())
		}
	}
	return urls
}

func (n *node) NothingPromised(context.Context, string) (storage.Epoch, error) {
	return n.promises(quorum.NothingPromised)
}

func (n *node) HighestPromise(context.Context, string) (storage.Epoch, error) {
	return n.promises(quorum.EnoughPromisesKnown)
}

func (n *node) promises(rule func(quorum.Others) (quorum.Verdict, string)) (storage.Epoch, error) {
	others := quorum.Others{Nodes: 3}
	for _, to := range []peer{firstPeer, secondPeer} {
		r := n.ask(peerQuery{kind: askPromise, to: to})
		if r == nil {
			continue
		}
		other := quorum.Node{Name: fmt.Sprint(to), Promised: r.node.promised, Writer: r.node.writer, VotingState: quorum.VotesWithEdits}
		if !r.node.votes {
			other.VotingState = quorum.Abstains
		} else if r.node.writer == 0 {
			other.VotingState = quorum.VotesWithoutEdits
		}
		others.Answers = append(others.Answers, other)
	}
	if verdict, why := rule(others); verdict != quorum.Yes {
		return others.Highest(), errors.New(why)
	}
	return others.Highest(), nil
}
