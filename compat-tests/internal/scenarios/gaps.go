package scenarios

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
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/poll"
)

// Gaps returns a scenario in which the last of the given nodes misses segments and fetches them from its peers.
func Gaps(kinds ...hadoop.Kind) harness.Scenario {
	return func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := NewSyncCluster(t, ctx, site, nil, kinds...)
		behind := s.LaggingNode()
		s.Write(3, false)
		behind.Kill()
		s.Write(15, false)
		check(t, behind.Start(ctx))
		s.Write(2, true)
		filled := s.AwaitGapsFilled(behind)
		s.Halt()
		s.Do("close w1")
		s.SameEdits(filled, s.Nodes[0], behind)
		for _, node := range s.Nodes {
			if site.Realm != nil && node.Kind == hadoop.Ours {
				s.Await("it has tried the others", func() string { return nodeset.PeerDownloadProblem(t, node, len(kinds)-1) })
			}
		}
	}
}

// A SyncCluster consists of JournalNodes that are configured as peers, and Hadoop's own writer. The last node is the
// one that lacks segments.
type SyncCluster struct {
	nodeset.Set
	Site   *hadoop.Site
	writer *hadoop.Interactive
	Extra  hadoop.Properties // the configuration of every node
	wrote  int
}

// NewSyncCluster starts the nodes with the additional properties in more, formats the journal, and opens a writer.
func NewSyncCluster(t *testing.T, ctx context.Context, site *hadoop.Site, more hadoop.Properties, kinds ...hadoop.Kind) *SyncCluster {
	t.Helper()
	s := &SyncCluster{Set: nodeset.New(t, ctx, site, "jn", kinds...), Site: site}
	syncOften := hadoop.Properties{"dfs.journalnode.enable.sync": "true", "dfs.journalnode.sync.interval": "1000"}
	s.Extra = nodeset.SharedEditsAt(s.Addresses()...).With(syncOften, more)
	s.StartWith(s.Extra)
	s.writer = s.StartQuorumLoad(site, filepath.Join(site.Dir, "history"))
	s.Do("open w1 1")
	return s
}

// LaggingNode returns the node that misses segments.
func (s *SyncCluster) LaggingNode() *hadoop.JournalNode { return s.Nodes[len(s.Nodes)-1] }

// Do sends a command to the Java writer, and returns its response.
func (s *SyncCluster) Do(format string, args ...any) string {
	s.T.Helper()
	return must(s.writer.Do(s.Ctx, fmt.Sprintf(format, args...)))(s.T)
}

// Write runs the writer until the first node has n more finalized segments. It then halts the writer unless keep is
// set.
func (s *SyncCluster) Write(n int, keep bool) {
	s.T.Helper()
	s.wrote++
	target := len(s.Finalized(s.Nodes[0])) + n
	s.Do("run w1 %d 2", s.wrote)
	s.Await("segments are written", func() string {
		if state := s.Do("state w1"); state != "running" {
			s.T.Fatalf("the writer is %s\n%s", state, s.writer.Tail(30))
		}
		if have := len(s.Finalized(s.Nodes[0])); have < target {
			return fmt.Sprintf("%d of %d", have, target)
		}
		return ""
	})
	if !keep {
		s.Halt()
	}
}

// Halt makes the writer stop writing, without closing it.
func (s *SyncCluster) Halt() {
	s.T.Helper()
	if state := s.Do("halt w1"); state != "halted" {
		s.T.Fatalf("the writer is %s\n%s", state, s.writer.Tail(30))
	}
}

// Await polls missing until it returns the empty string.
func (s *SyncCluster) Await(what string, missing func() string) {
	s.T.Helper()
	if !poll.Until(s.Ctx, 90*time.Second, 20*time.Millisecond, func() bool { return missing() == "" }) {
		s.T.Fatalf("%s: %s", what, missing())
	}
}

// Finalized returns the sorted names of a node's finalized segments.
func (s *SyncCluster) Finalized(n *hadoop.JournalNode) []string {
	s.T.Helper()
	var names []string
	for _, path := range must(filepath.Glob(filepath.Join(n.Current(hadoop.JournalID), "edits_*-*")))(s.T) {
		if name := filepath.Base(path); !strings.Contains(name, "inprogress") && !strings.Contains(name, ".") {
			names = append(names, name)
		}
	}
	return names
}

// AwaitGapsFilled waits until n has every segment that the first node has finalized so far, and returns their names.
// The writer must be running: closing it drops the calls queued for a slow node, and a node accepts a segment only
// after a call has shown it to be committed (Journal.moveTmpSegmentToCurrent in Java). Only a wiped gojn node trusts
// its peers instead.
func (s *SyncCluster) AwaitGapsFilled(n *hadoop.JournalNode) []string {
	s.T.Helper()
	want := s.Finalized(s.Nodes[0])
	s.Await(n.Name+" fills its gaps", func() string {
		have := s.Finalized(n)
		for _, name := range want {
			if !slices.Contains(have, name) {
				return fmt.Sprintf("it has %d segments, %s is missing of %d\n%s", len(have), name, len(want), n.Tail(25))
			}
		}
		return ""
	})
	return want
}

// SameEdits checks that a and b have the same transactions in the named segments. As a negative control, the comparison
// must detect a removed transaction.
func (s *SyncCluster) SameEdits(names []string, a, b *hadoop.JournalNode) {
	s.T.Helper()
	read := func(n *hadoop.JournalNode) map[int64][]byte {
		held := make(map[int64][]byte)
		for _, segment := range must(oracle.ReadJournal(n.Current(hadoop.JournalID)))(s.T) {
			if !slices.Contains(names, segment.Name) {
				continue
			}
			if last := segment.First + int64(len(segment.Frames)) - 1; last != segment.Last {
				s.T.Errorf("%s: %s ends at %d", n.Name, segment.Name, last)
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
		s.T.Errorf("%d transactions on %s, %d of them are otherwise on %s: %v", len(want), a.Name, len(wrong), b.Name, wrong)
	}
	delete(got, 1)
	if len(differ()) == 0 {
		s.T.Error("control: a transaction that is taken away is not missed")
	}
}

// Corrupt changes a bit in each of the named segments of a node.
func (s *SyncCluster) Corrupt(n *hadoop.JournalNode, names []string) {
	s.T.Helper()
	for _, name := range names {
		path := filepath.Join(n.Current(hadoop.JournalID), name)
		data := must(os.ReadFile(path))(s.T)
		data[20] ^= 0x10 // in the first transaction
		check(s.T, os.WriteFile(path, data, 0o644))
	}
}

// StatSegments returns the FileInfo of each finalized segment, so that callers can detect a replaced file.
func (s *SyncCluster) StatSegments(n *hadoop.JournalNode) map[string]os.FileInfo {
	s.T.Helper()
	files := make(map[string]os.FileInfo)
	for _, name := range s.Finalized(n) {
		files[name] = must(os.Stat(filepath.Join(n.Current(hadoop.JournalID), name)))(s.T)
	}
	return files
}
