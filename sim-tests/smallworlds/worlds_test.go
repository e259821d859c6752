package smallworlds

import (
	"errors"
	"flag"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	everything = flag.Bool("worlds.all", false, "explore each world from all its beginnings, not from a sample")
	only       = flag.String("worlds.from", "", "explore only from these copies, such as 'ggg g?- g--'")
)

// A world defines one search: its initial states, the NameNodes' calls, and the faults that may occur.
type world struct {
	name string
	// rows lists the initial states. Each row shows the three nodes' copies of the former writer's segment, with one
	// character per transaction: g is intact, ? has a flipped bit, ! is overwritten, ~ is torn, and - is absent. The
	// suffix "." marks a finalized copy, "*" a copy accepted in a recovery, and "+" a node that knows that the longest
	// copy is committed. A node with a corrupt copy has been restarted since the corruption.
	rows []string
	// sample lists the rows to explore when -worlds.all is not set.
	sample []string
	// lastCalls is the last call that each candidate sends, or 0 if that candidate does not run.
	lastCalls [candidates]kind
	budget
	settings
	// idleRepairs also lets nodes repair segments in the background, outside a recovery. Only those repairs can then be
	// paused, and the repairing node receives no calls during the pause.
	idleRepairs bool
	// clone lets a node whose txid 2 is intact fetch or repair its segment from another cluster.
	clone bool
	// firstIsDone starts the search after the first candidate has delivered all its calls to B and C. None of those calls
	// ever reaches A.
	firstIsDone bool
}

var worlds = []*world{
	{
		// Two complete recoveries compete on the rows of TestRepairTable, extended with torn batches.
		name: "two-recoveries", lastCalls: [2]kind{finalize, finalize},
		rows: table("g?~", false), sample: []string{"g~g g-- g--"},
	},
	{
		name: "two-recoveries-first-damaged", lastCalls: [2]kind{finalize, finalize},
		rows: slices.DeleteFunc(table("g?", true), regexp.MustCompile(`\S\?`).MatchString), // only first transactions are corrupt
	},
	{
		// Two recoveries would take more than an hour on these rows, which are most of the table.
		name: "first-damaged", lastCalls: [2]kind{finalize}, rows: table("g?~", true),
	},
	{
		// To repair a completely overwritten frame, a node must prove that a peer's copy has the same edits.
		name: "overwritten", lastCalls: [2]kind{finalize}, idleRepairs: true,
		rows: append(table("g!~", false), tornAfterAck...), sample: append([]string{"g!- gg- g--", "gg! gg- gg-"}, tornAfterAck[:2]...),
	},
	{
		name: "java", lastCalls: [2]kind{finalize}, java: true,
		rows: append(table("g!~", false), "g?- gg- g--"), sample: []string{"gg! ggg g--", "g~g gg- g--"},
	},
	{
		// Other calls arrive between a repair's queries, or between its last query and its change to the file.
		name: "pause", lastCalls: [2]kind{finalize}, pauses: 1,
		rows: []string{"g~g g-- g--", "g~g g~g g--", "g~g ggg g--", "gg! gg- gg-", "g!g gg- g--", "gg! ggg. gg-"},
	},
	{
		name: "pause-and-second-recovery", lastCalls: [2]kind{prepare, accept}, pauses: 1,
		rows: []string{"g~g g-- g--", "g!- gg- g--"},
	},
	{
		name: "pause-and-second-history", lastCalls: [2]kind{secondBatch}, pauses: 1, idleRepairs: true,
		rows: []string{"g!- --- ---"},
	},
	{
		name: "first-segments", lastCalls: [2]kind{firstBatch, firstBatch},
		rows: []string{"g-- --- ---", "gg- g-- g--"},
	},
	{
		// One candidate recovers the segment, and the other starts it again.
		name: "started-again", lastCalls: [2]kind{accept, secondBatch}, powerCuts: 1,
		rows: []string{"g-- --- ---"},
	},
	{
		name: "started-again-and-damaged", lastCalls: [2]kind{accept, secondBatch}, corruptions: 1,
		rows: []string{"g-- --- ---"},
	},
	{
		// The former writer sent its first transaction together with others, so two writers can have different edits in
		// the same segment. The two versions never end at the same txid here, because acceptRecovery would mistake one
		// for the other, as it does in the Java JournalNode.
		name: "two-histories", lastCalls: [2]kind{secondBatch}, corruptions: 1,
		rows: []string{"ggg --- ---", "g!g --- ---"},
	},
	{
		name: "two-histories-java", lastCalls: [2]kind{secondBatch}, corruptions: 1, java: true,
		rows: []string{"ggg --- ---"},
	},
	{
		// Node A has one writer's version of the segment. B and C have another writer's version, which is then
		// recovered.
		name: "two-histories-recovered", lastCalls: [2]kind{secondBatch, start}, corruptions: 1, firstIsDone: true,
		rows: []string{"ggg --- ---", "ggg* --- ---"},
	},
	{
		name: "damage", lastCalls: [2]kind{finalize}, corruptions: 1,
		rows: []string{"gg- gg- g--", "ggg gg- gg-"},
	},
	{
		name: "lost-end", lastCalls: [2]kind{finalize}, truncations: 1,
		rows: []string{"gg- gg- g--", "ggg gg- g--"},
	},
	{
		name: "failed-sync", lastCalls: [2]kind{finalize}, failedSyncs: 1, powerCuts: 1,
		rows: []string{"gg- g-- g--"}, sample: []string{"gg- g-- g--"},
	},
	{
		// A candidate starts one txid too early or too late, as in every world in which a candidate reaches startLogSegment.
		name: "misled", lastCalls: [2]kind{start}, restarts: 1,
		rows: []string{"g-- --- ---", "gg- gg- g--"}, sample: []string{"g-- --- ---", "gg- gg- g--"},
	},
	{
		name: "power-cut", lastCalls: [2]kind{secondBatch}, powerCuts: 1,
		rows: []string{"gg- g-- g--", "ggg gg- g--", "g-- --- ---"},
	},
	{
		// A standby must not be offered a batch that a recovery has dropped.
		name: "restart", lastCalls: [2]kind{heartbeat}, restarts: 1, cache: true,
		rows: []string{"gg- g-- g--", "ggg g-- g--"},
	},
	{
		name: "wiped", lastCalls: [2]kind{secondBatch}, wipes: 1,
		rows: []string{"gg- g-- g--", "g-- g-- ---", "g-- --- ---", "ggg g~g g--"},
	},
	{
		name: "wiped-and-two-recoveries", lastCalls: [2]kind{finalize, finalize}, wipes: 1,
		rows: []string{"gg- g-- g--"},
	},
	{
		name: "wiped-java", lastCalls: [2]kind{prepare}, wipes: 1, java: true,
		rows: []string{"ggg g~g g--"},
	},
	{
		name: "wiped-and-fenced", lastCalls: [2]kind{firstBatch, start}, wipes: 1,
		rows: []string{"--- --- ---"}, sample: []string{"--- --- ---"},
	},
	{
		name: "wiped-and-power-cut", lastCalls: [2]kind{start}, wipes: 1, powerCuts: 1,
		rows: []string{"g-- g-- ---"},
	},
	{
		// The nodes' peer list points to a clone of the cluster, which has finalized the segment with different edits.
		name: "clone", lastCalls: [2]kind{accept}, clone: true,
		rows: []string{"ggg ggg gg-", "gg! ggg gg-", "gg!. ggg gg-"},
	},
	{
		name: "put-in", lastCalls: [2]kind{finalize}, addedFiles: 1, powerCuts: 1, watch: true,
		rows: []string{"ggg ggg gg-"},
	},
	{
		// The file is added to a running node that missed the segment and already has a later one. At startup the node
		// would trust the file.
		name: "put-in-older", lastCalls: [2]kind{firstBatch}, addedFiles: 1, watch: true,
		rows: []string{"ggg ggg ---"},
	},
}

// tornAfterAck lists rows in which every copy of an acknowledged batch looks torn, but other evidence shows that
// the batch was written.
var tornAfterAck = []string{"g~g g~g g--+", "g~g g~g* g--", "g~g g~g. g--"}

// table returns the rows of TestRepairTable for up to three transactions, each in one of the given conditions. If
// firstDamaged is set, it returns the rows in which some copy's first transaction is corrupt; otherwise it returns the
// remaining rows.
func table(conditions string, firstDamaged bool) (rows []string) {
	copies := []string{"---"}
	for i := 0; i < len(copies); i++ {
		length := strings.IndexByte(copies[i], '-')
		for _, c := range conditions {
			if length >= 0 {
				copies = append(copies, copies[i][:length]+string(c)+copies[i][length+1:])
			}
		}
	}
	// A torn transaction is recognizable only if an intact frame follows it.
	copies = slices.DeleteFunc(copies, func(c string) bool { return strings.Contains(c, "~") && (c[0] == '~' || c[1:] != "~g") })
	for _, c := range copies {
		if !strings.ContainsAny(c, "-~") {
			copies = append(copies, c+".")
		}
	}
	for i, a := range copies {
		for j, b := range copies[:i+1] {
			for _, c := range copies[:j+1] {
				if strings.ContainsAny(a[:1]+b[:1]+c[:1], "?!") != firstDamaged {
					continue
				}
				// No writer finalizes a segment before a majority has all of it.
				if row := a + " " + b + " " + c; !strings.Contains(row, ".") || strings.Count(a[2:3]+b[2:3]+c[2:3], "-") < 2 {
					rows = append(rows, row)
				}
			}
		}
	}
	return rows
}

func sorted(row string) string { return strings.Join(slices.Sorted(strings.FieldsSeq(row)), " ") }

// begin returns the initial situation that row describes.
func (x *search) begin(row string) situation {
	s := situation{left: x.world.budget}
	copies := strings.Fields(row)
	var lengths []txid
	for i, c := range copies {
		s.links[i] = links{acked: txid(maxTxns - strings.Count(c, "-")),
			torn: strings.Contains(c, "~") && !slices.Contains(tornAfterAck, row)}
		lengths = append(lengths, s.links[i].acked)
	}
	slices.Sort(lengths)
	s.known, s.longest = lengths[1], lengths[2]
	if strings.Contains(row, "~") { // no later batch has followed the torn one
		s.known = min(s.known, 1)
	}
	for i, c := range copies {
		node, had := x.blank, s.links[i].acked
		take := func(in input) { node = x.step(node, in).to }
		take(input{kind: start, epoch: formerEpoch, segment: 1})
		for at := txid(1); at <= had; at++ {
			take(formerBatch(at, at, min(at-1, s.known)))
		}
		switch c[maxTxns:] {
		case ".":
			take(input{kind: finalize, epoch: formerEpoch, segment: 1, to: had, committed: s.known})
		case "*":
			take(input{kind: accept, epoch: formerEpoch, segment: 1, to: had, inProgress: true})
		case "+":
			take(input{kind: heartbeat, epoch: formerEpoch, committed: s.longest})
		}
		for at := range had {
			if d := damage(strings.IndexByte("g?!~", c[at])); d != none {
				take(input{kind: corrupt, segment: 1, from: 1 + at, damage: d})
			}
		}
		if strings.ContainsAny(c, "?!~") {
			take(input{kind: restart})
		}
		s.nodes[i] = node
	}
	x.from = -1
	x.checkFormerWriter(&s, delivery{from: former})
	for i := range candidates {
		s.nameNodes[i].sent = newEpoch
	}
	if x.world.firstIsDone {
		x.solo = &s
		for k := newEpoch; k <= x.world.lastCalls[0]; k++ {
			x.send(s, delivery{kind: k, at: 1})
			x.send(s, delivery{kind: k, at: 2})
		}
		x.solo = nil
		for i := range s.links {
			s.links[i].arrived[0] = done
		}
	}
	return s
}

// TestSmallWorlds: however the calls of two concurrent recoveries and a delayed batch are ordered or lost on their way to
// three nodes, no acknowledged edit is lost or changed, finalized copies agree, and a further recovery succeeds
// wherever durability.md guarantees it.
func TestSmallWorlds(t *testing.T) {
	for _, w := range worlds {
		if len(w.sample) == 0 && !*everything && *only == "" {
			continue
		}
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			rows := w.sample
			if *only != "" {
				if rows = []string{*only}; !slices.ContainsFunc(w.rows, func(row string) bool { return sorted(row) == sorted(*only) }) {
					t.Fatal("the world has no such row")
				}
			} else if *everything {
				rows = w.rows
			}
			w.explore(t, rows)
		})
	}
}

// maxStates limits memory use. Once a search has cached this many node states, or half of memoryLimit is in use, the remaining
// rows get a new search, which may revisit some situations.
const maxStates = 150_000

func (w *world) explore(t *testing.T, rows []string) {
	var situations, transitions, steps int
	for tried := 0; tried < len(rows); {
		x := newSearch(w)
		for hasRoom := true; tried < len(rows) && hasRoom; tried++ {
			if err := x.explore(x.begin(rows[tried])); errors.Is(err, errTooLarge) {
				t.Fatalf("row %s: %v", rows[tried], err)
			} else if err != nil {
				t.Fatalf("a rule is broken: %v\nRepeat it: go test ./sim-tests/smallworlds -run 'TestSmallWorlds/^%s$' -worlds.from '%s'",
					err, w.name, rows[tried])
			}
			hasRoom = len(x.states) < maxStates && liveHeap() < memoryLimit/2
		}
		x.abortCalls()
		situations, transitions, steps = situations+len(x.seen), transitions+x.transitions, steps+x.steps
		t.Logf("%d of %d rows: %d situations and %d transitions, from %d steps of the product", tried, len(rows), situations,
			transitions, steps)
	}
}
