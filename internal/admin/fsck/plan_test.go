package fsck

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// A journalSpec describes a directory or a node. By default, its promised epoch is 4 and its writer epoch is 3. It is
// parsed from these space-separated words:
//
//	1-5       a finalized segment
//	6+8       an in-progress segment with txids 6 to 8
//	c=7       the committed txid
//	w=2       the writer epoch that a peer reports
//	ns=5      the namespace ID in VERSION; ctime= and layout= set the other fields
//	bad=FILE  the file is corrupt
//	wiped     the node does not vote
//	down      the node does not respond
//	noRPC     the node does not respond to RPC
//	denied    the node's user may not read the last segment
//	picked    the operator named the file explicitly
//
// A segment may have these suffixes:
//
//	!7  txid 7 is corrupt
//	~7  the edits differ from txid 7 on
//	.   the segment ends with OP_END_LOG_SEGMENT
//	?   the segment is listed but cannot be downloaded
type journalSpec struct {
	words    []string
	info     storage.StorageInfo
	node     admin.Node
	segments []storage.Segment
	files    map[string]string
}

func (h journalSpec) is(word string) bool { return slices.Contains(h.words, word) }

var segmentWord = regexp.MustCompile(`^(\d+)([-+])(\d+)(?:!(\d+))?(?:~(\d+))?([.?])?$`)

func parseSpec(words string) journalSpec {
	h := journalSpec{words: strings.Fields(words), files: map[string]string{"last-promised-epoch": "4\n", "last-writer-epoch": "3\n"},
		info: storage.StorageInfo{NamespaceID: 4711, ClusterID: "CID-test", LayoutVersion: -66},
		node: admin.Node{Reachable: true, Formatted: true, Listed: true, Votes: true, Promised: 4, Writer: 3}}
	number := func(text string) storage.TxID { n, _ := strconv.Atoi(text); return storage.TxID(n) }
	var bad []string
	for _, word := range h.words {
		switch key, value, _ := strings.Cut(word, "="); key {
		case "c":
			h.node.Committed = number(value)
		case "w":
			h.node.Writer = storage.Epoch(number(value))
		case "ns":
			h.info.NamespaceID = int32(number(value))
		case "ctime":
			h.info.CTime = int64(number(value))
		case "layout":
			h.info.LayoutVersion = int32(number(value))
		case "bad":
			bad = append(bad, value)
		case "wiped":
			h.node.Votes, h.node.Writer = false, 0
		case "down":
			h.node = admin.Node{Error: "down"}
		}
		if m := segmentWord.FindStringSubmatch(word); m != nil {
			first, last := number(m[1]), number(m[3])
			s := inProgress(first)
			if m[2] == "-" {
				s = storage.Range{First: first, Last: last}.Segment()
				h.node.Segments = append(h.node.Segments, rangeOf(s))
			} else {
				h.node.Segment = first
			}
			if h.segments, h.node.Last = append(h.segments, s), max(h.node.Last, last); m[6] != "?" {
				h.files[s.Name] = edits(first, last, number(m[4]), number(m[5]), m[6] == ".")
			}
		}
	}
	h.files["committed-txid"] = string(binary.BigEndian.AppendUint64(nil, uint64(h.node.Committed)))
	h.files["VERSION"] = fmt.Sprintf("namespaceID=%d\nstorageType=JOURNAL_NODE\ncTime=%d\nclusterID=CID-test\nlayoutVersion=%d\n",
		h.info.NamespaceID, h.info.CTime, h.info.LayoutVersion)
	for _, name := range bad {
		h.files[name] = "?"
	}
	return h
}

func edits(first, last, hole, otherFrom storage.TxID, ended bool) string {
	file := editlog.AppendHeader(nil, nodetest.LayoutVersion)
	for tx := first; tx <= last; tx++ {
		op := nodetest.Frames(uint64(tx), 1, 10)
		if otherFrom > 0 && tx >= otherFrom {
			op = nodetest.Frames(uint64(tx), 1, 11)
		}
		if ended && tx == last {
			op = frame.Encode(23, tx, nil)
		}
		if tx == hole {
			op[20] ^= 1
		}
		file = append(file, op...)
	}
	return string(file)
}

func (h journalSpec) disk(t *testing.T) *memfs.Mem {
	changes := map[string]string{segmentA: remove, segmentB: remove, segmentOpen: remove}
	maps.Copy(changes, h.files)
	return newMemJournal(t, changes)
}

// ServeHTTP implements /getJournal.
func (h journalSpec) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for _, s := range h.segments {
		if file, sent := h.files[s.Name]; sent && s.First.String() == r.FormValue("segmentTxId") {
			w.Header().Set("X-Image-Edits-Name", s.Name)
			_, _ = w.Write([]byte(file))
			return
		}
	}
	w.WriteHeader(http.StatusNotFound)
}

// A planCase describes a repair of the directory own, whose peers are named b, c and so on.
type planCase struct {
	// These fields use the syntax of parseSpec. Commas separate the entries in others and from.
	own, others, from string
	acceptLoss        bool
	historyOf         string
	lastTxID          storage.TxID
	// want describes the directory after the repair, or is empty if nothing changes. It starts with "wiped" if the node
	// does not vote, and with "back" if the repair has restored its vote.
	want string
	// says must appear in the plan, its refusals or its advice, and saysNot must not.
	says, saysNot string
}

// A planHarness simulates the peers. One HTTP server serves all of their files, and one real node for each distinct
// VERSION answers RPCs.
type planHarness struct {
	cluster *admin.Cluster
	web     *httptest.Server
	others  sync.Map
	rpc     map[storage.StorageInfo]peers.Peer // nil if the test needs no RPC
}

func runPlans(t *testing.T, withRPC bool, cases map[string]planCase) {
	w := &planHarness{}
	if withRPC {
		w.rpc = map[storage.StorageInfo]peers.Peer{}
	}
	w.web = httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		h, _ := w.others.Load(path.Dir(r.URL.Path))
		h.(journalSpec).ServeHTTP(out, r)
	}))
	defer w.web.Close()
	conf := nodetest.ConfDir(t, map[string]string{"dfs.namenode.shared.edits.dir": "qjournal://" + nodetest.FreePort(t) + "/ns1"})
	var err error
	w.cluster, err = admin.Open(t.Context(), admin.Options{Conf: hadoopconf.Options{ConfDir: conf}, Timeout: nodetest.Timeout, FS: memfs.New()})
	nodetest.Must(t, err)
	nodetest.Must(t, w.cluster.FS.MkdirAll(os.TempDir(), 0o755))
	for name, c := range cases {
		own := parseSpec(c.own)
		mem := own.disk(t)
		said := w.repair(t, c, mem)
		want := parseSpec(cmp.Or(c.want, c.own))
		if err := want.checkMatches(mem); err != nil || !strings.Contains(said, c.says) || c.saysNot != "" && strings.Contains(said, c.saysNot) {
			t.Errorf("%s: %v; it says\n%s", name, err, said)
		}
	}
}

func (w *planHarness) view(t *testing.T, others string, d *directory) *clusterView {
	v := &clusterView{cluster: w.cluster, journal: w.cluster.Journals[0], self: "a", size: 1, own: d.asNode(), namespaces: map[string]admin.Namespace{}}
	v.own.Address = v.self
	for i, words := range strings.Split(others, ",") {
		h := parseSpec(words)
		h.node.Address = string(rune('b' + i))
		h.node.URL, h.node.Peer = w.web.URL+"/"+h.node.Address, peers.Peer{Host: "host-" + h.node.Address}
		if w.rpc != nil {
			h.node.Peer = w.peer(t, h)
		}
		if !h.is("down") {
			v.namespaces[h.node.Address] = admin.NamespaceOf(h.info)
		}
		w.others.Store("/"+h.node.Address, h)
		v.polls[1], v.size = append(v.polls[1], h.node), v.size+1
	}
	v.polls[0] = v.polls[1]
	v.selectPeers(admin.NamespaceOf(d.Info))
	return v
}

// peer returns the address of a running node with h's VERSION, or an unused address if h specifies noRPC.
func (w *planHarness) peer(t *testing.T, h journalSpec) peers.Peer {
	if peer, running := w.rpc[h.info]; running && !h.is("noRPC") {
		return peer
	}
	address := netip.MustParseAddrPort(nodetest.FreePort(t))
	peer := peers.Peer{Host: address.Addr().String(), Port: int(address.Port())}
	if h.is("noRPC") {
		return peer
	}
	keys := nodetest.With(nodetest.Loopback("/"), "dfs.journalnode.rpc-address", address.String())
	o := daemon.Options{Conf: hadoopconf.Options{ConfDir: nodetest.ConfDir(t, keys)},
		OpenFileSystem: func(*slog.Logger) (vfs.FS, error) { return h.disk(t), nil }, CheckFileSystem: func(vfs.FS, string, *slog.Logger) {}}
	conf, err := hadoopconf.Load(o.Conf)
	nodetest.Must(t, err)
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	nodetest.Must(t, err)
	stop, err := daemon.Start(o, settings, conf, slog.New(slog.DiscardHandler))
	nodetest.Must(t, err)
	t.Cleanup(stop)
	w.rpc[h.info] = peer
	return peer
}

// repair computes and executes the plan, and returns the text of its steps, refusals and advice.
func (w *planHarness) repair(t *testing.T, c planCase, mem *memfs.Mem) string {
	var said []string
	o := Repair{FS: mem, AcceptLoss: c.acceptLoss, HistoryOf: c.historyOf, LastTxID: c.lastTxID, Progress: noProgress,
		Warn: func(text string) { said = append(said, "warning: "+text) }}
	for _, words := range strings.FieldsFunc(c.from, func(r rune) bool { return r == ',' }) {
		h := parseSpec(words)
		o.From = append(o.From, &dirSource{fs: h.disk(t), name: "nn", dir: memRoot + "/current", info: h.info, segments: h.segments, explicitFile: h.is("picked")})
	}
	m, err := o.lock(memRoot)
	nodetest.Must(t, err)
	d, err := readDirectory(t.Context(), mem, memRoot, noProgress)
	nodetest.Must(t, err)
	if parseSpec(c.own).is("denied") {
		d.denied = d.Segments[len(d.Segments)-1:]
	}
	p := &plan{Repair: o, dir: d, view: w.view(t, c.others, d)}
	p.build(t.Context())
	for _, s := range p.steps {
		if slices.Contains(said, s.text) {
			t.Errorf("%+v: this step is repeated: %s", c, s.text)
		}
		said = append(said, s.text)
		nodetest.Must(t, s.do(t.Context(), m))
	}
	p.tail.close()
	nodetest.Must(t, m.Close())
	for _, f := range slices.Concat(p.refused.Findings, p.rejected.Findings) {
		said = append(said, "refused: "+f.Reason)
	}
	return strings.Join(append(said, p.next...), "\n")
}

// checkMatches returns an error that lists how the directory in mem differs from h, or nil if they match.
func (h journalSpec) checkMatches(mem *memfs.Mem) (err error) {
	got := map[string]string{}
	for name, content := range filesIn(mem, memRoot+"/current") {
		got[strings.TrimPrefix(name, memRoot+"/current/")] = content
	}
	want := maps.Clone(h.files)
	if h.is("wiped") || h.is("back") {
		if now := stateAfterStart(cloneWithAllWrites(mem), memRoot); strings.HasPrefix(now, "votes true") != h.is("back") || !strings.Contains(now, "writer 0") {
			err = errors.New(now)
		}
		want["last-promised-epoch"], want["last-writer-epoch"] = got["last-promised-epoch"], got["last-writer-epoch"]
	}
	if c, readErr := storage.ViewOf(mem, memRoot).Contents(); readErr == nil && c.VersionErr == nil && c.Info == h.info {
		want["VERSION"] = got["VERSION"]
	}
	for name := range maps.Keys(got) {
		want[name] += ""
	}
	for name, content := range want {
		if got[name] != content {
			err = errors.Join(err, fmt.Errorf("%s differs: it has %d bytes, want %d", name, len(got[name]), len(content)))
		}
	}
	return err
}

const noWriter = "bad=last-writer-epoch "

// TestPlan_Finalized: a missing or corrupt finalized segment is fetched if it is committed and most nodes have not
// purged it. A copy that is corrupt, or conflicts with the corrupt local file, is used only with --accept-loss.
func TestPlan_Finalized(t *testing.T) {
	runPlans(t, false, map[string]planCase{
		"in order":                  {own: "1-5 6-10", others: "1-5 6-10, 1-5 6-10", acceptLoss: true, saysNot: "start"},
		"before the open one":       {own: "1-5 11+15", others: "6-10, 1-5", want: "1-5 6-10 11+15", says: "start the node"},
		"not committed":             {own: "1-5 6+6", others: "1-5 6-7, 1-5 6+7"},
		"in place of the open one":  {own: "1-5 6+8 11+12", others: "6-10, 6-10", want: "1-5 6-10 11+12"},
		"purged on most":            {own: "6-10", others: "1-5 6-10 11-15, 6-10 11-15", want: "6-10 11-15"},
		"the oldest of most":        {own: "6-10", others: "5-5 6-10, 5-5 6-10", want: "5-5 6-10"},
		"purged on most, not here":  {own: "5+5", others: "5-5 6-10, 6-10, 6-10", want: "5-5 6-10"},
		"purged on most, none here": {own: noWriter, others: "1-5 6-10, 6-10, 6-10", want: "wiped 6-10"},
		"a damaged twin":            {own: "1-5 6-10 6+10!8", others: "1-5, 1-5", want: "1-5 6-10"},
		"a whole twin":              {own: "1-5 6-10 6+10", others: "1-5, 1-5"},

		"one of root's":       {own: "denied 1-5 6-10!7", others: "6-10, 6-10", want: "1-5 6-10"},
		"pieces of two":       {own: "1-5", others: "6-10!7, 6-10!9", acceptLoss: true, want: "1-5 6-10"},
		"damaged everywhere":  {own: "1-5 6-10!7", others: "6-10!7, 6-10!7", saysNot: "refused"},
		"only a damaged copy": {own: "1-5", others: "6-10!7, 6-10!7", says: "no reachable node or --from path has an intact copy"},
		"which is accepted":   {own: "1-5", others: "6-10!7, 6-10!7", acceptLoss: true, want: "1-5 6-10!7"},
		"no copy is sent":     {own: "1-5", others: "6-10?, 6-10?", acceptLoss: true, says: "refused: b: "},
		"other edits here":    {own: "1-5 6-10!7~9", others: "6-10, 6-10", says: "conflicts with"},
		"which are given up":  {own: "1-5 6-10!7~9", others: "6-10, 6-10", acceptLoss: true, want: "1-5 6-10"},
		"but not for a hole":  {own: "1-5 6-10!7~9", others: "6-10!8, 6-10!8", acceptLoss: true, says: "conflicts with"},

		"a NameNode's, before a node's open one": {own: "1-5", others: "1-5 11+11, 1-5 11+11", from: "6-10", want: "1-5 6-10"},
		"a NameNode's, and no other":             {own: "c=5", others: ",", from: "1-5.", want: "wiped 1-5. c=5"},
		"a NameNode's older ones":                {own: "6-10", others: "6-10, 6-10", from: "3-5, picked 1-2", want: "1-2 6-10"},
		"a NameNode's that overlaps":             {own: "6-10", others: "6-10, 6-10", from: "1-6", says: "is not copied"},
		"a NameNode's before one that is short":  {own: "1-5 11+15", others: "1-5, 1-5", from: "6-10 11-12", want: "1-5 6-10 11+15"},
	})
}

// TestPlan_ReplacesShortSegment: an intact segment replaces a shorter finalized version only if it ends just before the
// next segment and contains the same edits.
func TestPlan_ReplacesShortSegment(t *testing.T) {
	const short, long = "1-5 6-9 11+15", "1-5 6-10 11+15"
	runPlans(t, false, map[string]planCase{
		"a NameNode's":           {own: short, others: short + "," + short, from: "6-10", want: long, saysNot: "refused"},
		"another node's":         {own: short, others: long + "," + short, want: long, saysNot: "refused"},
		"it has the longer":      {own: long, others: short + "," + short, from: "6-10", saysNot: "refused"},
		"it has neither":         {own: "1-5 11+15", others: long + "," + short, want: long},
		"only others have gone":  {own: "1-5 6-9", others: short + "," + short, from: "6-10", want: "1-5 6-10"},
		"a node lags in it":      {own: short, others: short + ", 1-5 6+7", from: "6-10", want: long},
		"a gap would stay":       {own: "1-5 6-8 11+15", others: "1-5, 1-5", from: "6-9", says: "file overlaps"},
		"no segment follows":     {own: "1-5 6-9", others: "1-5, 1-5", from: "6-10.", says: "file overlaps"},
		"a segment is between":   {own: short, others: short + "," + short, from: "6-10 10-10", want: short + " 10-10", says: "file overlaps"},
		"a damaged one":          {own: short, others: short + "," + short, from: "6-10!7", acceptLoss: true, says: "no reachable node or --from path has an intact copy"},
		"other edits":            {own: short, others: "1-5, 1-5", from: "6-10~8", acceptLoss: true, says: "cannot replace the shorter"},
		"than those of a node":   {own: "1-5 11+15", others: short + ", 1-5", from: "6-10~8", says: "cannot replace the shorter"},
		"which are not sent":     {own: "1-5 11+15", others: "1-5 6-9?, 1-5", from: "6-10", says: "refused: b: "},
		"a node's other edits":   {own: short, others: "1-5 6-10~8, 1-5", says: "from txid 6 on it has another history than b"},
		"whose history is taken": {own: short, others: "1-5 6-10~8 c=10, 1-5", historyOf: "b", want: "wiped 1-5 6-10~8"},
		"it has both":            {own: short + " 6-10", others: long + "," + long, says: "overlap, so no NameNode can read past them"},
	})
}

// TestPlan_Tail: the in-progress segment is repaired only from copies that do not conflict. A node's vote is restored
// only if it lacks no segment, and after it has finalized the longest copy found on any node.
func TestPlan_Tail(t *testing.T) {
	runPlans(t, false, map[string]planCase{
		"filled":                  {own: "1-5 6+10!8", others: "1-5 6+9, 1-5", acceptLoss: true, want: "1-5 6+10"},
		"no copy":                 {own: "1-5 6+10!8", others: "1-5, 1-5", says: "no other copy can replace"},
		"no copy, accepted":       {own: "1-5 6+10!8", others: "1-5, 1-5", acceptLoss: true, want: "wiped 1-5 6+10!8"},
		"a copy that contradicts": {own: "1-5 6+10!8", others: "1-5 6+10, 1-5 6+10~9", says: "no other copy can replace"},
		"a later segment":         {own: "1-5 6+10!8", others: "1-5 11+12, 1-5", says: "no other copy can replace"},
		"which is not sent":       {own: "1-5 6+10!8", others: "1-5 11+12?, 1-5", says: "no other copy can replace"},

		"a damaged committed txid": {own: "bad=committed-txid 1-5 6+8", others: ",", want: "1-5 6+8 c=5", says: "the last txid before"},
		"a damaged record": {own: noWriter + "bad=paxos/1 1-5", others: "1-5, 1-5", want: "wiped 1-5",
			saysNot: "recovery record paxos"},
		"it went back": {own: "1-5", others: "wiped, 1-5 6-10 c=10", want: "back 1-5 6-10", says: "has lost committed edits or a promised epoch"},

		"the longest":           {own: noWriter + "1-5 6+8", others: "1-5 6+10, wiped", want: "back 1-5 6-10", says: "run 'journalnode status'", saysNot: "GIVE UP"},
		"with its holes filled": {own: noWriter + "1-5 6+10!8", others: "1-5 6+9, wiped", want: "back 1-5 6-10"},
		"one transaction":       {own: noWriter + "1-5 6+6", others: "wiped, wiped", want: "back 1-5 6-6", saysNot: "start a NameNode"},
		"none":                  {own: noWriter + "1-5 6+5", others: "wiped, wiped", want: "back 1-5 6+5"},
		"none that can be read": {own: noWriter + "1-5 6+6!6", others: "wiped, wiped", acceptLoss: true, want: "back 1-5"},
		"a hole": {own: noWriter + "1-5 6+10!8", others: "wiped, wiped", want: "wiped 1-5 6+10!8",
			says: "no other copy can replace"},
		"a hole, accepted": {own: noWriter + "1-5 6+10!8", others: "wiped, wiped", acceptLoss: true, want: "back 1-5 6-10!8",
			says: "with all transactions found in any copy, and GIVE UP any transactions"},
		"a NameNode has more":       {own: noWriter + "1-5 6+8", others: "wiped, wiped", from: "6+10", want: "back 1-5 6-8"},
		"only a NameNode has it":    {own: noWriter + "1-5", others: "wiped, wiped", from: "6+10", acceptLoss: true, want: "back 1-5 6-10"},
		"after an older open one":   {own: noWriter + "1-5 6+14", others: "6-10 11+12, wiped", want: "back 1-5 6-10 11-12"},
		"one that is not committed": {own: noWriter + "1-5", others: "wiped 1-5 6-10, 1-5", want: "back 1-5 6-10"},
		"it lacks a segment":        {own: noWriter + "1-5 11+12", others: "6-10?, wiped", want: "wiped 1-5 11+12", says: "its missing segments are restored"},
		"it has a damaged one":      {own: noWriter + "1-5 6-10!7~9", others: "wiped, wiped", from: "6-10", want: "back 1-5 6-10!7~9"},
	})
}

// TestPlan_DivergedHistory: a directory whose edit log has diverged from a peer's is left unchanged, unless the
// operator names that peer. The repair then discards everything from the first conflict on. Contents are compared only
// if the directory is suspect or a file is about to be replaced.
func TestPlan_DivergedHistory(t *testing.T) {
	const all = "1-5 6-10 11+15"
	runPlans(t, false, map[string]planCase{
		"other ranges":                     {own: "1-5 6-9 10-10", others: all + "," + all, says: "from txid 6 on it has another history than b"},
		"other ranges, and earlier edits":  {own: noWriter + "1-5~3 6-9 10-10", others: all + "," + all, says: "from txid 1 on"},
		"other edits, in doubt":            {own: noWriter + "1-5 6-10~8 11+15~13", others: all + "," + all, says: "from txid 6 on"},
		"other edits, in no doubt":         {own: "1-5 6-10~8 11+15~13", others: all + ", 1-5~3", saysNot: "refused"},
		"in a file that is to be replaced": {own: "1-5 6+8~7", others: "1-5 6-10, 1-5 6-10", says: "from txid 6 on"},
		"which has only its first":         {own: "1-5 6+6~6", others: "1-5 6-10, 1-5 6-10", want: "1-5 6-10"},

		"given up":                 {own: "1-5 6-10~8 11+15 c=12", others: all + "," + all, historyOf: "b", want: "wiped 1-5 6-10"},
		"all of it":                {own: "1-5~3", others: all + "," + all, historyOf: "host-c", want: "wiped 1-5 6-10"},
		"the open segment":         {own: "1-5 6-10 11+15~13", others: all + "," + all, historyOf: "b", want: "wiped 1-5 6-10"},
		"the other has an overlap": {own: "1-5 c=5", others: "1-5 6-10? 8-12?, down", historyOf: "b", says: "breaks off at txid 10"},
		"no such node":             {own: "1-5~3", others: all + "," + all, historyOf: "x", says: "x is not among the other"},
		"the others differ too":    {own: "1-5~3", others: all + "," + all + ", 6-10~8", historyOf: "b", says: "b and d have diverged from txid 6"},
	})
}

// TestPlan_KeptLog: no node copies from the kept node while that node may have segments of the other edit log. The operator then
// names the last txid, at which the kept node is cut first.
func TestPlan_KeptLog(t *testing.T) {
	const other, mixed, kept = "1-5 6-10~8 11-15 16+18 c=17", "1-5 6-10 11-15 16+18 c=17, down", "1-5 6-10 c=5, down"
	cases := map[string]planCase{
		"a shared segment":          {own: other, others: mixed, says: "it ends at txid 18. This node proposes --last-txid 10"},
		"a shared open segment":     {own: "1-5 6-10~8 11+15", others: "1-5 6-10 11+13, down", says: "proposes --last-txid 10"},
		"within a passed segment":   {own: "1-5 6+20~8 11-15", others: mixed, says: "proposes --last-txid 10"},
		"a gap":                     {own: other, others: "1-5 6-10 16+18, down", says: "breaks off at txid 10"},
		"a passed open segment":     {own: other, others: "1-5 6-10 11+13~12 16+18, down", says: "proposes --last-txid 13"},
		"this node has missed it":   {own: "1-5 6-10~8", others: mixed, says: "cannot tell to which edit log the segment from txid 11"},
		"and the conflict":          {own: "1-5 11-15", others: mixed, says: "cannot tell to which edit log the segment from txid 6"},
		"a later writer's commit":   {own: other, others: "1-5 6-10 c=17, down", says: "records txids as committed"},
		"all is contradicted":       {own: other, others: "1-5 6-10 11-13~12 14+15, down", want: "back 1-5 6-10 11-13~12 14-15 c=0", saysNot: "GIVE UP " + segmentA},
		"in the kept open segment":  {own: other, others: "1-5 6+9, down", want: "back 1-5 6-9"},
		"which is only longer":      {own: "1-5 6-7 8+9", others: "1-5 6+8, down", want: "back 1-5 6-8"},
		"the kept node is not cut":  {own: other, others: mixed, lastTxID: 10, says: "b has txids after 10"},
		"it is":                     {own: other, others: kept, lastTxID: 10, want: "back 1-5 6-10", saysNot: "warning"},
		"another node is not":       {own: other, others: "1-5 6-10, 1-5 6-10 11-15", lastTxID: 10, says: "c is running"},
		"no conflict is left":       {own: "1-5 6-10 11-15 c=15", others: kept, lastTxID: 10, want: "back 1-5 6-10 c=5"},
		"a NameNode has more":       {own: other, others: kept, from: "11-15 16+18", lastTxID: 10, want: "back 1-5 6-10"},
		"beyond the end":            {own: other, others: kept, lastTxID: 15, says: "ends at txid 10"},
		"the kept log is the later": {own: other, others: mixed, lastTxID: 18, want: "back 1-5 6-10 11-15 16-18", says: "--last-txid is 18, but"},
		"it has been continued":     {own: other, others: "1-5 6-10 11+12, 1-5 6-10 11+12", lastTxID: 10, says: "to a majority, up to txid 12"},
		"it cannot be compared":     {own: "1-5 6-10~8 11-15~13", others: "1-5 11-15, down", lastTxID: 15, want: "back 1-5 11-15"},
		"nothing after an open one": {own: other, others: "1-5 6-10 11+13~12 14+15, down", says: "breaks off at txid 13"},
		"a segment without edits":   {own: "1-5 6-10~8 11-12. 13-15~14", others: "1-5 6-10 11-12. 13+15, down", want: "back 1-5 6-10 11-12. 13-15"},
		"a segment just begun":      {own: other, others: "1-5 6-10 11+11, down", want: "back 1-5 6-10 11-11"},
		"begun at the last own":     {own: "1-5 6-11~8", others: "1-5 6-10 11+13, down", want: "back 1-5 6-10 11-13"},
		"one txid in conflict":      {own: "1-5 6-10", others: "1-5 6-6 7+9, down", want: "back 1-5 6-6 7-9"},
		"a gap at the conflict":     {own: "1-5 6-10", others: "1-5 8-9 10+12, down", says: "breaks off at txid 5"},
		"purged, and no conflict":   {own: "6-10", others: "6-10 11+12, down", says: "cannot tell to which edit log the segment from txid 11"},
		"purged before a shared":    {own: "1-5 6-10 11-15~13", others: "6-10 11+15, down", want: "back 1-5 6-10 11-15"},
		"this node only lags":       {own: "1-5 6+8", others: "1-5 6+10, down", saysNot: "GIVE UP"},
		"or has finalized":          {own: "1-5 6-8", others: "1-5 6+8, down", saysNot: "GIVE UP"},
		"the end is a first txid":   {own: "1-5 6-10", others: "1-5 6+6, down", lastTxID: 6, want: "back 1-5 6-6"},
		"only a NameNode sends it":  {own: "1-5 6-9 10-15", others: "1-5 6-10?, down", from: "6-10", lastTxID: 10, want: "back 1-5 6-10"},

		"a majority's open segment": {own: "1-5 6+10~8", others: "1-5 6+12, 1-5 6+12", lastTxID: 10, says: "to a majority, up to txid 12"},
		"one lacks the conflict":    {own: other, others: "1-5 6-10 11+12, 1-5 11+12", lastTxID: 10, says: "b has txids after 10"},
		"one has another writer":    {own: other, others: "1-5 6-10 11+12, 1-5 6-10 11+12 w=2", lastTxID: 10, says: "b has txids after 10"},
		"one does not vote":         {own: other, others: "1-5 6-10 11+12, 1-5 6-10 11+12 wiped w=3", lastTxID: 10, says: "b has txids after 10"},
		"both were repaired":        {own: other, others: "1-5 6-10 11+12 w=0, 1-5 6-10 11+12 w=0", lastTxID: 10, says: "b has txids after 10"},

		"after its first segment":  {own: other, historyOf: "a", others: "down, down", lastTxID: 5, want: "back 1-5 c=0"},
		"within its open segment":  {own: "1-5 6+8", historyOf: "a", others: "down, down", lastTxID: 7, says: "no segment of this node ends"},
		"after a corrupt one":      {own: "1-5 6-10!10 11-15", historyOf: "a", others: "down, down", lastTxID: 9, says: "no segment of this node ends"},
		"which has one txid":       {own: "1-5 6+6", historyOf: "a", others: "down, down", lastTxID: 6, saysNot: "refused"},
		"the kept node":            {own: other, historyOf: "a", others: "down, down", lastTxID: 10, want: "back 1-5 6-10~8 c=5"},
		"with its open segment":    {own: "1-5 6+8 11-15 c=15", historyOf: "a", others: "down, down", lastTxID: 8, want: "back 1-5 6-8 c=5"},
		"with nothing to cut":      {own: "1-5 6+8", historyOf: "a", others: "down, down", lastTxID: 8, saysNot: "refused"},
		"within a segment":         {own: other, historyOf: "a", others: "down, down", lastTxID: 12, says: "no segment of this node ends"},
		"without a txid":           {own: other, historyOf: "a", others: "down, down", says: "is not among the other"},
		"beside a longer log":      {own: other, historyOf: "a", others: mixed, lastTxID: 10, says: "b is running"},
		"beside a conflicting log": {own: other, historyOf: "a", others: kept, lastTxID: 10, says: "another history than b"},
	}
	for name, c := range cases {
		c.acceptLoss, c.historyOf = true, cmp.Or(c.historyOf, "b")
		cases[name] = c
	}
	runPlans(t, false, cases)
}

// TestPlan_Version: VERSION is replaced only if the edits prove that the directory belongs to the journal. The
// replacement comes from a NameNode, or else from most peers, and reflects the latest upgrade among them.
func TestPlan_Version(t *testing.T) {
	const lost = "bad=VERSION 1-5"
	runPlans(t, true, map[string]planCase{
		"another than most have":      {own: "ns=5 1-5", others: "1-5, 1-5", want: "wiped 1-5"},
		"or a node and a NameNode":    {own: "ns=5 1-5", others: "1-5, down", from: "1-5", want: "wiped 1-5"},
		"from the node that answers":  {own: lost, others: "down, 1-5", want: "1-5"},
		"from most":                   {own: lost, others: "ns=5, 1-5, 1-5", want: "1-5"},
		"the first has been upgraded": {own: lost, others: "ctime=9 1-5, 1-5", want: "ctime=9 1-5"},
		"the second has":              {own: lost, others: "1-5, ctime=9 1-5", want: "ctime=9 1-5"},
		"the NameNode's namespace":    {own: lost, others: "ns=5, ctime=9 1-5", from: " ", want: "ctime=9 1-5"},
		"not that of another":         {own: lost, others: "ns=5, down", from: "ctime=-1 1-5", want: "ctime=-1 1-5"},
		"the NameNode's layout":       {own: lost, others: "1-5, 1-5", from: "layout=-64", want: "layout=-64 1-5"},
		"nobody answers":              {own: lost, others: "down, down", says: "no other node responds"},
		"nobody by RPC":               {own: lost, others: "noRPC 1-5, down", says: "VERSION file for this journal: b: "},
		"the others disagree":         {own: lost, others: "ns=5, 1-5", says: "the other nodes have different namespaces"},
		"nothing in common":           {own: lost, others: "6-10, 6-10", says: "shares no finalized operation"},
		"other edits":                 {own: lost, others: "1-5~2, 1-5~2", says: "conflicts with"},
	})
}
