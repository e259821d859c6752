package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// span is the first and the last txid of a segment.
type span struct{ first, last int64 }

// nodeFacts records what a node has stored or reported earlier and must never retract.
type nodeFacts struct {
	promised        int64 // the promised epoch on disk
	reportedPromise int64
	finalized       map[span]bool // the segments in the node's manifest
}

func newNodeFacts() *nodeFacts { return &nodeFacts{finalized: make(map[span]bool)} }

// checkNodes checks the nodes' directories, promises, responses, and descriptor counts, and returns the problems. All
// nodes must be running, and no writer may be writing.
func (q *killCluster) checkNodes() []string {
	q.t.Helper()
	q.update()
	copies := q.copies()
	found := append(q.record.found, q.record.problems(copies)...)
	found = append(found, q.checkPromises()...)
	for i, v := range q.nodes {
		found = append(found, q.checkResponses(v, q.seen[i])...)
		if n := v.descriptors(); n > 128 && v.Kind == hadoop.Ours {
			found = append(found, fmt.Sprintf("%s has %d descriptors open", v.Name, n))
		} else {
			q.counts.maxDescriptors = max(q.counts.maxDescriptors, n)
		}
	}
	return found
}

// checkPromises checks that no promised epoch on disk has decreased, and that a majority has promised the latest
// writer's epoch.
func (q *killCluster) checkPromises() []string {
	q.t.Helper()
	var found []string
	holders := 0
	for i, promised := range q.promises() {
		if before := q.seen[i].promised; promised < before {
			found = append(found, fmt.Sprintf("%s has promised %d, before it was %d", q.nodes[i].Name, promised, before))
		} else {
			q.seen[i].promised = promised
		}
		if promised >= q.record.epoch {
			holders++
		}
	}
	if holders < 2 {
		found = append(found, fmt.Sprintf("epoch %d of a writer is promised by %d nodes", q.record.epoch, holders))
	}
	return found
}

// checkResponses checks that the promise and segments that a node reports are consistent with its earlier responses and
// with its disk. The disk may be ahead briefly, because a node reports a change only once it is durable, and a call
// from a halted or failed writer may reach a slow node late.
func (q *killCluster) checkResponses(v *victim, facts *nodeFacts) []string {
	q.t.Helper()
	conn := must(wire.Dial(q.ctx, v.RPC, wire.QJournalProtocol, "hdfs"))(q.t)
	defer conn.Close()
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		back := append(q.checkReportedPromise(v, facts, conn), q.checkReportedSegments(v, facts, conn)...)
		if len(back) > 0 {
			return back
		}
		behind := q.unreportedState(v, facts)
		if len(behind) == 0 || time.Now().After(end) {
			return behind
		}
	}
}

func journalID() wire.Message { return wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)) }

// checkReportedPromise returns a problem if the promised epoch that the node reports has decreased.
func (q *killCluster) checkReportedPromise(v *victim, facts *nodeFacts, conn *wire.Client) []string {
	q.t.Helper()
	state := must(wire.Parse(must(conn.Call("getJournalState", journalID()))(q.t)))(q.t)
	told, _ := state.Int(1)
	if told < facts.reportedPromise {
		return []string{fmt.Sprintf("%s says it has promised %d, before it was %d", v.Name, told, facts.reportedPromise)}
	}
	facts.reportedPromise = told
	return nil
}

// checkReportedSegments returns a problem for each unpurged segment that the node no longer lists.
func (q *killCluster) checkReportedSegments(v *victim, facts *nodeFacts, conn *wire.Client) []string {
	q.t.Helper()
	request := journalID().Int(2, q.record.purged)
	answer := must(wire.Parse(must(conn.Call("getEditLogManifest", request))(q.t)))(q.t)
	listed := make(map[span]bool)
	for _, log := range must(wire.Parse([]byte(answer.Text(1))))(q.t).Bytes[1] {
		fields := must(wire.Parse(log))(q.t)
		first, _ := fields.Int(1)
		last, _ := fields.Int(2)
		listed[span{first, last}] = true
	}
	var found []string
	for s := range facts.finalized {
		if s.last >= q.record.purged && !listed[s] {
			found = append(found, fmt.Sprintf("%s does not list %d-%d", v.Name, s.first, s.last))
		}
	}
	facts.finalized = listed
	return found
}

// unreportedState describes the finalized segments and the promise that are on the node's disk but that it has not
// reported.
func (q *killCluster) unreportedState(v *victim, facts *nodeFacts) (found []string) {
	q.t.Helper()
	for _, s := range q.copyOf(v).Segments {
		if !s.InProgress && s.Last >= q.record.purged && !facts.finalized[span{s.First, s.Last}] {
			found = append(found, fmt.Sprintf("%s does not list %s", v.Name, s.Name))
		}
	}
	promised := must(readEpoch(filepath.Join(v.Current(hadoop.JournalID), "last-promised-epoch")))(q.t)
	if promised != facts.reportedPromise {
		found = append(found, fmt.Sprintf("%s says it has promised %d, on disk is %d", v.Name, facts.reportedPromise, promised))
	}
	return found
}

// finish has a final writer roll and purge. It checks that all nodes accept its edits and that no files are left over
// from the kills.
func (q *killCluster) finish() {
	q.t.Helper()
	q.roundName = "the end"
	q.run(rollsOften)
	q.awaitInSync()
	q.do("halt %s", q.writer)
	q.abandon()
	q.mustTakeOver()
	q.run(rollsOften)
	q.awaitInSync()
	q.do("purge %s %d", q.writer, q.record.recovered+1)
	q.record.purge(q.record.recovered + 1)
	q.awaitInSync()
	q.do("halt %s", q.writer)
	for _, v := range q.nodes {
		if v.Kind == hadoop.Ours { // Java does not clean up its leftovers in paxos/.
			q.untilClean(v)
		}
	}
	for _, problem := range q.checkNodes() {
		q.t.Errorf("%s: %s", q.roundName, problem)
	}
	if q.record.last == 0 || q.counts.takeOvers == 0 {
		q.t.Error("this shows nothing")
	}
}

// untilClean waits until the purge, which completes asynchronously, has removed the files left by kills.
func (q *killCluster) untilClean(v *victim) {
	q.t.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		left := must(strayFiles(filepath.Dir(v.Current(hadoop.JournalID))))(q.t)
		if len(left) == 0 {
			return
		}
		if time.Now().After(end) {
			q.t.Errorf("%s still has %q", v.Name, left)
			return
		}
	}
}

// downloadsIn counts the recovery downloads in the log of the node's current process.
func downloadsIn(v *victim) int {
	if v.Kind == hadoop.Java {
		return strings.Count(v.FullLog(), "Synchronizing log ")
	}
	return strings.Count(v.FullLog(), "downloaded=true")
}

// readEpoch returns the epoch in the named file, or 0 if the file does not exist.
func readEpoch(name string) (int64, error) {
	text, err := os.ReadFile(name)
	if os.IsNotExist(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSuffix(string(text), "\n"), 10, 64)
}

// journalFiles matches the names in current/ that belong to a journal's state.
var journalFiles = regexp.MustCompile(`^(VERSION|committed-txid|last-promised-epoch|last-writer-epoch|paxos|` +
	`edits_\d+-\d+|edits_inprogress_\d+)$`)

// strayFiles returns the files in a journal's directory that are neither segments nor part of its state. The state
// includes recovery records and the two files that a running node prepares for the next segment.
func strayFiles(root string) ([]string, error) {
	var found []string
	list := func(dir string, known *regexp.Regexp) error {
		entries, err := os.ReadDir(dir)
		for _, entry := range entries {
			if !known.MatchString(entry.Name()) {
				found = append(found, entry.Name())
			}
		}
		if os.IsNotExist(err) {
			return nil
		}
		return err
	}
	for dir, known := range map[string]*regexp.Regexp{
		root:                                    regexp.MustCompile(`^(current|in_use\.lock|gojn\.reserve|gojn\.next|gojn\.uncompared(\.tmp)?)$`),
		filepath.Join(root, "gojn.next"):        regexp.MustCompile(`^(segment|epoch)$`),
		filepath.Join(root, "current"):          journalFiles,
		filepath.Join(root, "current", "paxos"): regexp.MustCompile(`^\d+$`),
	} {
		if err := list(dir, known); err != nil {
			return nil, err
		}
	}
	return found, nil
}
