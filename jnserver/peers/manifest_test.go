package peers

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	pb "gojn/qjournalpb"
	"gojn/storage"
)

// TestNewManifest: in-progress segments are omitted, and segments that overlap or are out of order are rejected.
func TestNewManifest(t *testing.T) {
	for _, c := range []struct {
		name      string
		logs      []*pb.RemoteEditLogProto
		committed *uint64
		want      []storage.Range // nil and wrong: refused
		wrong     bool
	}{
		{name: "empty"},
		{name: "two", logs: []*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(4, 4, false)}, want: []storage.Range{{First: 1, Last: 3}, {First: 4, Last: 4}}},
		{name: "gap", logs: []*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(9, 12, false)}, want: []storage.Range{{First: 1, Last: 3}, {First: 9, Last: 12}}},
		{name: "in progress", logs: []*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(4, 3, true)}, want: []storage.Range{{First: 1, Last: 3}}},
		{name: "overlap", logs: []*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(3, 4, false)}, wrong: true},
		{name: "twice", logs: []*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(1, 3, false)}, wrong: true},
		{name: "order", logs: []*pb.RemoteEditLogProto{manifestEntry(4, 5, false), manifestEntry(1, 3, false)}, wrong: true},
		{name: "backwards", logs: []*pb.RemoteEditLogProto{manifestEntry(4, 3, false)}, wrong: true},
		{name: "negative", logs: []*pb.RemoteEditLogProto{manifestEntry(1<<63, 1<<63+1, false)}, wrong: true},
		{name: "committed", committed: proto.Uint64(12)},
		{name: "committed not known", committed: proto.Uint64(18446744073709539271)},
	} {
		m, err := newManifest(&pb.RemoteEditLogManifestProto{Logs: c.logs, CommittedTxnId: c.committed})
		if (err != nil) != c.wrong {
			t.Errorf("%s: %v", c.name, err)
		}
		if c.wrong {
			continue
		}
		want := Manifest{Segments: c.want, Committed: storage.InvalidTxID}
		if c.name == "committed" {
			want.Committed = 12
		}
		if diff := cmp.Diff(want, m); diff != "" {
			t.Errorf("%s: %s", c.name, diff)
		}
	}
}

// TestLargeManifest: a manifest of 100,000 segments fits within the default limit on the size of a response.
func TestLargeManifest(t *testing.T) {
	n := serve(t, hadoop34)
	const count = 100_000
	base := storage.TxID(1) << 47
	for i := range storage.TxID(count) {
		n.segments = append(n.segments, storage.Range{First: base + 2*i, Last: base + 2*i + 1})
	}
	m, err := newTestPeers(t, Config{}).Manifest(ctx, n.peer(), ns1, 1)
	if err != nil || !slices.Equal(m.Segments, n.segments) {
		t.Errorf("%d segments, %v", len(m.Segments), err)
	}
}
