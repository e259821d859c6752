package compat_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
)

// A syncCluster consists of JournalNodes that are configured as peers, and Hadoop's own writer. The last node is the
// one that lacks segments.
type syncCluster struct {
	journalSet
	site   *hadoop.Site
	writer *hadoop.Interactive
	extra  hadoop.Properties // the configuration of every node
	wrote  int
}

// newSyncCluster starts the nodes with the additional properties in more, formats the journal, and opens a writer.
func newSyncCluster(t *testing.T, ctx context.Context, site *hadoop.Site, more hadoop.Properties, kinds ...hadoop.Kind) *syncCluster {
	t.Helper()
	s := &syncCluster{journalSet: newJournalSet(t, ctx, site, "jn", kinds...), site: site}
	syncOften := hadoop.Properties{"dfs.journalnode.enable.sync": "true", "dfs.journalnode.sync.interval": "1000"}
	s.extra = sharedEditsAt(s.addresses()...).With(syncOften, more)
	s.startWith(s.extra)
	s.writer = s.startQuorumLoad(site, filepath.Join(site.Dir, "history"))
	s.do("open w1 1")
	return s
}

func (s *syncCluster) laggingNode() *hadoop.JournalNode { return s.nodes[len(s.nodes)-1] }

func (s *syncCluster) do(format string, args ...any) string {
	s.t.Helper()
	return must(s.writer.Do(s.ctx, fmt.Sprintf(format, args...)))(s.t)
}

// write runs the writer until the first node has n more finalized segments. It then halts the writer unless keep is
// set.
func (s *syncCluster) write(n int, keep bool) {
	s.t.Helper()
	s.wrote++
	target := len(s.finalized(s.nodes[0])) + n
	s.do("run w1 %d 2", s.wrote)
	s.await("segments are written", func() string {
		if state := s.do("state w1"); state != "running" {
			s.t.Fatalf("the writer is %s\n%s", state, s.writer.Tail(30))
		}
		if have := len(s.finalized(s.nodes[0])); have < target {
			return fmt.Sprintf("%d of %d", have, target)
		}
		return ""
	})
	if !keep {
		s.halt()
	}
}

func (s *syncCluster) halt() {
	s.t.Helper()
	if state := s.do("halt w1"); state != "halted" {
		s.t.Fatalf("the writer is %s\n%s", state, s.writer.Tail(30))
	}
}

// await polls missing until it returns the empty string.
func (s *syncCluster) await(what string, missing func() string) {
	s.t.Helper()
	if !poll.Until(s.ctx, 90*time.Second, 20*time.Millisecond, func() bool { return missing() == "" }) {
		s.t.Fatalf("%s: %s", what, missing())
	}
}

// finalized returns the sorted names of a node's finalized segments.
func (s *syncCluster) finalized(n *hadoop.JournalNode) []string {
	s.t.Helper()
	var names []string
	for _, path := range must(filepath.Glob(filepath.Join(n.Current(hadoop.JournalID), "edits_*-*")))(s.t) {
		if name := filepath.Base(path); !strings.Contains(name, "inprogress") && !strings.Contains(name, ".") {
			names = append(names, name)
		}
	}
	return names
}

// awaitGapsFilled waits until n has every segment that the first node has finalized so far, and returns their names.
// The writer must be running: closing it drops the calls queued for a slow node, and a node accepts a segment only
// after a call has shown it to be committed (Journal.moveTmpSegmentToCurrent in Java). Only a wiped gojn node trusts
// its peers instead.
func (s *syncCluster) awaitGapsFilled(n *hadoop.JournalNode) []string {
	s.t.Helper()
	want := s.finalized(s.nodes[0])
	s.await(n.Name+" fills its gaps", func() string {
		have := s.finalized(n)
		for _, name := range want {
			if !slices.Contains(have, name) {
				return fmt.Sprintf("it has %d segments, %s is missing of %d\n%s", len(have), name, len(want), n.Tail(25))
			}
		}
		return ""
	})
	return want
}

// sameEdits checks that a and b have the same transactions in the named segments. As a negative control, the comparison
// must detect a removed transaction.
func (s *syncCluster) sameEdits(names []string, a, b *hadoop.JournalNode) {
	s.t.Helper()
	read := func(n *hadoop.JournalNode) map[int64][]byte {
		held := make(map[int64][]byte)
		for _, segment := range must(oracle.ReadJournal(n.Current(hadoop.JournalID)))(s.t) {
			if !slices.Contains(names, segment.Name) {
				continue
			}
			if last := segment.First + int64(len(segment.Frames)) - 1; last != segment.Last {
				s.t.Errorf("%s: %s ends at %d", n.Name, segment.Name, last)
			}
			for _, f := range segment.Frames {
				held[f.TxID] = f.Bytes
			}
		}
		return held
	}
	want, got := read(a), read(b)
	differ := func() (txids []int64) {
		for txid, frame := range want {
			if !bytes.Equal(frame, got[txid]) {
				txids = append(txids, txid)
			}
		}
		return txids
	}
	if wrong := differ(); len(want) == 0 || len(wrong) > 0 {
		s.t.Errorf("%d transactions on %s, %d of them are otherwise on %s: %v", len(want), a.Name, len(wrong), b.Name, wrong)
	}
	delete(got, 1)
	if len(differ()) == 0 {
		s.t.Error("control: a transaction that is taken away is not missed")
	}
}

// corrupt changes a bit in each of the named segments of a node.
func (s *syncCluster) corrupt(n *hadoop.JournalNode, names []string) {
	s.t.Helper()
	for _, name := range names {
		path := filepath.Join(n.Current(hadoop.JournalID), name)
		data := must(os.ReadFile(path))(s.t)
		data[20] ^= 0x10 // in the first transaction
		check(s.t, os.WriteFile(path, data, 0o644))
	}
}

// statSegments returns the FileInfo of each finalized segment, so that callers can detect a replaced file.
func (s *syncCluster) statSegments(n *hadoop.JournalNode) map[string]os.FileInfo {
	s.t.Helper()
	files := make(map[string]os.FileInfo)
	for _, name := range s.finalized(n) {
		files[name] = must(os.Stat(filepath.Join(n.Current(hadoop.JournalID), name)))(s.t)
	}
	return files
}
