package recovery

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/internal/oracle"
)

// A writerRecord parses the history file of the writers in [TestKill_Quorum] (see QuorumLoad.java), which survives all
// kills. It records contradictions between the entries in found.
type writerRecord struct {
	file *os.File
	rest []byte // an incomplete last line

	tried   map[int64]map[string]bool // hashes of the transactions that were sent, by txid
	pending map[string][]transaction  // transactions sent but not yet acknowledged, by writer
	acked   map[int64]string
	last    int64            // highest acknowledged txid
	epochs  map[string]int64 // by writer
	epoch   int64            // latest epoch that a quorum has promised
	failed  map[string]string
	counts  map[string]int // number of lines, by their first word

	// These fields describe what the latest writer has read back from the nodes after its recovery.
	reader       string
	from, next   int64
	read         map[int64]string
	readComplete bool  // whether reader has finished, so that recovered refers to its log
	recovered    int64 // last txid of the latest log that was read completely

	// nodes holds the writer's view of each node since the last takeover began.
	nodes map[string]nodeReport

	purged int64 // txid below which edits may have been purged
	found  []string
}

type transaction struct {
	txid int64
	hash string
}

// A nodeReport is the writer's view of one node.
type nodeReport struct {
	acked     int64
	outOfSync bool
}

func newWriterRecord(name string) (*writerRecord, error) {
	file, err := os.OpenFile(name, os.O_RDONLY|os.O_CREATE, 0o644)
	return &writerRecord{
		file: file, tried: make(map[int64]map[string]bool), pending: make(map[string][]transaction),
		acked: make(map[int64]string), epochs: make(map[string]int64), failed: make(map[string]string),
		counts: make(map[string]int), read: make(map[int64]string), nodes: make(map[string]nodeReport), purged: 1,
	}, err
}

// update processes the lines that have been appended since the last call.
func (l *writerRecord) update() error {
	more, err := io.ReadAll(l.file)
	if err != nil {
		return err
	}
	text := append(l.rest, more...)
	end := bytes.LastIndexByte(text, '\n') + 1
	for line := range strings.Lines(string(text[:end])) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		if err := l.processLine(line); err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
	}
	l.rest = bytes.Clone(text[end:])
	return nil
}

func (l *writerRecord) processLine(line string) error {
	event, rest, _ := strings.Cut(line, " ")
	writer, rest, _ := strings.Cut(rest, " ")
	number, hash, _ := strings.Cut(rest, " ")
	l.counts[event]++
	switch event {
	case "nodes":
		l.report(rest)
		return nil
	case "failed":
		l.failed[writer] = rest
		return nil
	case "opening":
		clear(l.nodes)
		return nil
	}
	n, err := strconv.ParseInt(number, 10, 64)
	switch {
	case err != nil:
		return err
	case event == "tried":
		l.try(writer, transaction{n, hash})
	case event == "acked":
		l.acknowledge(writer, n)
	case event == "opened":
		if n <= l.epoch {
			l.problem("writer %s has epoch %d, a quorum had promised %d", writer, n, l.epoch)
		}
		l.epochs[writer], l.epoch = n, n
	case event == "read":
		l.recordRead(writer, transaction{n, hash})
	case event == "log":
		l.recordLogEnd(writer, n)
	}
	return nil
}

func (l *writerRecord) problem(format string, args ...any) {
	l.found = append(l.found, fmt.Sprintf(format, args...))
}

func (l *writerRecord) try(writer string, t transaction) {
	if l.tried[t.txid] == nil {
		l.tried[t.txid] = make(map[string]bool)
	}
	l.tried[t.txid][t.hash] = true
	l.pending[writer] = append(l.pending[writer], t)
}

// acknowledge marks the writer's pending transactions as acknowledged. A fenced writer may learn late that a quorum
// accepted a transaction; its successor must then have read that transaction.
func (l *writerRecord) acknowledge(writer string, last int64) {
	for _, t := range l.pending[writer] {
		if before, ok := l.acked[t.txid]; ok && before != t.hash {
			l.problem("txid %d was acknowledged twice, as %.8s and as %.8s", t.txid, before, t.hash)
		}
		l.acked[t.txid] = t.hash
		l.last = max(l.last, t.txid)
		if l.epochs[writer] >= l.epochs[l.reader] {
			continue
		}
		if hash, ok := l.read[t.txid]; ok && hash != t.hash {
			l.problem("acknowledged txid %d was read as %.8s", t.txid, hash)
		}
		// If the log is still being read, recordRead and recordLogEnd make this comparison later.
		if l.readComplete && t.txid > l.recovered {
			l.problem("acknowledged txid %d was not recovered by writer %s, whose log ends at %d", t.txid, l.reader,
				l.recovered)
		}
	}
	delete(l.pending, writer)
}

// beginReadBack records that writer will read the log from the given txid after its recovery.
func (l *writerRecord) beginReadBack(writer string, from int64) {
	l.reader, l.from, l.next, l.readComplete = writer, from, from, false
	clear(l.read)
}

func (l *writerRecord) recordRead(writer string, t transaction) {
	if writer != l.reader || t.txid != l.next {
		l.problem("writer %s has read txid %d, next was %d of %s", writer, t.txid, l.next, l.reader)
	}
	l.next = t.txid + 1
	l.read[t.txid] = t.hash
	if hash, ok := l.acked[t.txid]; ok && hash != t.hash {
		l.problem("acknowledged txid %d was read as %.8s, not %.8s", t.txid, t.hash, hash)
	}
	if !l.tried[t.txid][t.hash] {
		l.problem("txid %d was read as %.8s, which was never written", t.txid, t.hash)
	}
}

// recordLogEnd records the end of the log that a writer read after its recovery. That log is authoritative for all
// later writers.
func (l *writerRecord) recordLogEnd(writer string, last int64) {
	if last != l.next-1 {
		l.problem("writer %s has read up to %d, its log ends at %d", writer, l.next-1, last)
	}
	if l.last > last {
		l.problem("acknowledged txids %d to %d are not in the log that writer %s has recovered", last+1, l.last, writer)
	}
	l.recovered, l.readComplete = last, true
	for txid := l.from; txid <= last; txid++ { // a recovered transaction is as good as an acknowledged one
		l.acked[txid] = l.read[txid]
	}
	l.last = max(l.last, last)
}

var reported = regexp.MustCompile(`([0-9.]+:\d+) \(Written txid (\d+)([^,\]]*)`)

// report parses the state of the nodes from the output of QuorumOutputStream.generateReport.
func (l *writerRecord) report(text string) {
	for _, m := range reported.FindAllStringSubmatch(text, -1) {
		txid, err := strconv.ParseInt(m[2], 10, 64)
		if err == nil {
			l.nodes[m[1]] = nodeReport{acked: txid, outOfSync: strings.Contains(m[3], "re-sync")}
		}
	}
}

// purge forgets the transactions below limit.
func (l *writerRecord) purge(limit int64) {
	for txid := l.purged; txid < limit; txid++ {
		delete(l.acked, txid)
		delete(l.tried, txid)
	}
	l.purged = limit
}

// problems compares the nodes' directories with what was acknowledged.
func (l *writerRecord) problems(copies []oracle.Copy) []string {
	var found []string
	holders := make(map[int64]int)
	finalized := make(map[int64]string)
	for _, c := range copies {
		for _, s := range c.Segments {
			for _, f := range s.Frames {
				if f.TxID < l.purged {
					continue
				}
				sum := sha256.Sum256(f.Bytes)
				hash := hex.EncodeToString(sum[:])
				if !l.tried[f.TxID][hash] {
					found = append(found, fmt.Sprintf("%s has in %s a txid %d that was never written", c.Node, s.Name, f.TxID))
				}
				if acked, ok := l.acked[f.TxID]; ok && acked == hash {
					holders[f.TxID]++
				} else if ok && !s.InProgress {
					found = append(found, fmt.Sprintf("%s has in %s txid %d as %.8s, acknowledged was %.8s", c.Node, s.Name,
						f.TxID, hash, acked))
				}
				if before, ok := finalized[f.TxID]; ok && !s.InProgress && before != hash {
					found = append(found, fmt.Sprintf("txid %d is finalized as %.8s and as %.8s", f.TxID, before, hash))
				}
				if !s.InProgress {
					finalized[f.TxID] = hash
				}
			}
		}
	}
	for txid := l.purged; txid <= l.last; txid++ {
		if _, ok := l.acked[txid]; !ok {
			found = append(found, fmt.Sprintf("txid %d was not acknowledged, and later ones were", txid))
		} else if holders[txid] < 2 {
			found = append(found, fmt.Sprintf("acknowledged txid %d lies as it was written on %d nodes", txid, holders[txid]))
		}
	}
	return found
}

// TestWriterRecord_LateAcknowledgement: the checks of TestKill_Quorum detect a lost edit whose acknowledgement a fenced
// writer records late. The fenced writer may record at any time that a quorum accepted its last transaction, txid 2,
// and its successor must then read that transaction.
func TestWriterRecord_LateAcknowledgement(t *testing.T) {
	const acked = "acked w1 2"
	for _, tt := range []struct {
		name  string
		lines []string // history after the successor has obtained its epoch
		wrong bool
	}{
		{"before it was read", []string{acked, "read w2 1 a\nread w2 2 b", "log w2 2"}, false},
		{"before the end was", []string{"read w2 1 a\nread w2 2 b", acked, "log w2 2"}, false},
		{"after all", []string{"read w2 1 a\nread w2 2 b", "log w2 2", acked}, false},
		{"never", []string{"read w2 1 a", "log w2 1"}, false},
		{"lost, before it was read", []string{acked, "read w2 1 a", "log w2 1"}, true},
		{"lost, before the end was read", []string{"read w2 1 a", acked, "log w2 1"}, true},
		{"lost, after all", []string{"read w2 1 a", "log w2 1", acked}, true},
		{"other bytes, before it was read", []string{acked, "read w2 1 a\nread w2 2 c", "log w2 2"}, true},
		{"other bytes, before the end was read", []string{"read w2 1 a\nread w2 2 c", acked, "log w2 2"}, true},
		{"other bytes, after all", []string{"read w2 1 a\nread w2 2 c", "log w2 2", acked}, true},
		{"the next takeover fails", []string{"failed w2 no quorum", acked}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			name := filepath.Join(t.TempDir(), "history")
			l := must(newWriterRecord(name))(t)
			defer l.file.Close()
			note := func(lines ...string) {
				t.Helper()
				file := must(os.OpenFile(name, os.O_APPEND|os.O_WRONLY, 0))(t)
				defer file.Close()
				must(file.WriteString(strings.Join(lines, "\n") + "\n"))(t)
				check(t, l.update())
			}
			l.beginReadBack("w0", 1)
			note("opened w0 1", "log w0 0", "tried w0 2 c") // a competing version of txid 2
			l.beginReadBack("w1", 1)
			note("opened w1 2", "log w1 0", "tried w1 1 a", "acked w1 1", "tried w1 2 b")
			l.beginReadBack("w2", 1)
			note(append([]string{"opened w2 3"}, tt.lines...)...)
			if (len(l.found) > 0) != tt.wrong {
				t.Errorf("the history found %q, want problems: %v", l.found, tt.wrong)
			}
		})
	}
}
