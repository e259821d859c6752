package migration

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
)

// TestUnsyncedFinalization: the Java JournalNode and old and new gojn releases serve and recover a directory in which a power
// cut has brought back padding and recovery records. The padding may follow zeros, and the last segment may be in progress
// or finalized. The quorum has one node, so that no other node can hide a failure.
func TestUnsyncedFinalization(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		earlier := func(commit string) string {
			binary := filepath.Join(t.TempDir(), commit)
			check(t, hadoop.BuildEarlier(ctx, commit, binary))
			return binary
		}
		firstRelease, version1 := earlier("36cef15"), earlier("86cd5cc")
		d := &hacluster.DeadlineCluster{Pair: hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{
			Journals: []hadoop.Kind{hadoop.Ours}, NameNodes: hadoop.Properties{"dfs.namenode.enable.retrycache": "false"},
		})}
		node := d.Journals[0]
		d.NameNode = d.NameNodes[0]
		d.Begin()
		for _, reader := range []struct {
			kind   hadoop.Kind
			binary string
		}{{hadoop.Java, ""}, {hadoop.Ours, firstRelease}, {hadoop.Ours, version1}, {hadoop.Ours, harness.Binary(t)}} {
			for _, state := range []struct{ zeros, finalized bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
				t.Logf("reader %v, state %+v", reader, state)
				if state.finalized {
					check(t, d.NameNode.TransitionTo(ctx, "Standby"))
				}
				d.NameNode.Kill()
				node.Kill()
				undoUnsynced(t, node.Current(d.JournalID()), state.zeros)
				if reader.kind == hadoop.Java && site.Install.Release.Version == "2.7.7" && state.zeros && !state.finalized {
					passThroughGojn(t, ctx, node) // That release reads zeros in an in-progress segment as transactions.
				}
				node.Kind = reader.kind
				node.Use(reader.binary)
				check(t, node.Start(ctx))
				check(t, d.NameNode.Start(ctx))
				d.TakeOver()
			}
		}
	})
}

// passThroughGojn runs gojn on a node's directory until it has rewritten the last segment.
func passThroughGojn(t *testing.T, ctx context.Context, node *hadoop.JournalNode) {
	node.Kind = hadoop.Ours
	node.Use(harness.Binary(t))
	name := must(filepath.Glob(filepath.Join(node.Current(hadoop.JournalID), "edits_inprogress_*[0-9]")))(t)[0]
	before := must(os.Stat(name))(t)
	check(t, node.Start(ctx))
	nodetest.Poll(t, "the segment is rewritten", func() bool { return !os.SameFile(before, must(os.Stat(name))(t)) })
	check(t, node.Stop())
}

// undoUnsynced pads each segment in the directory, and gives each finalized segment a recovery record. If zeros is set, the
// rest of a segment's last block is zeroed, as a truncation leaves it.
func undoUnsynced(t *testing.T, current string, zeros bool) {
	const blockSize = 4096
	for _, entry := range must(os.ReadDir(current))(t) {
		s, isSegment := storage.ParseSegmentName(entry.Name())
		if !isSegment {
			continue
		}
		name := filepath.Join(current, s.Name)
		data := must(os.ReadFile(name))(t)
		data = data[:must(editlog.ScanSegment(bytes.NewReader(data), int64(len(data))))(t).EndOffset]
		if zeros {
			data = slices.Concat(data, make([]byte, blockSize-len(data)%blockSize))
		}
		check(t, os.WriteFile(name, slices.Concat(data, bytes.Repeat([]byte{editlog.OpInvalid}, 1<<20-len(data))), 0o644))
		if !s.InProgress {
			accepted := wire.Message{}.Int(1, int64(s.First)).Int(2, int64(s.Last)).Bool(3, true)
			record := protowire.AppendBytes(nil, wire.Message{}.Bytes(1, accepted).Int(2, 1))
			check(t, os.WriteFile(filepath.Join(current, "paxos", fmt.Sprint(s.First)), record, 0o644))
		}
	}
}
