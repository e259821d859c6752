package peers

import (
	"errors"
	"testing"

	"gojn/internal/base/javaerr"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// TestReport: Report finds the end of a node's log for any starting txid, with or without an open segment.
func TestReport(t *testing.T) {
	for _, c := range []struct {
		name  string
		set   func(n *fakeNode)
		since storage.TxID
		want  Report
	}{
		{"Java", func(n *fakeNode) { n.inProgress = true }, 0, Report{Formatted: true, Promised: 3, Last: 9, Java: true}},
		{"gojn", func(n *fakeNode) { n.process = NewProcessID() }, 4, Report{Formatted: true, Promised: 3, Last: 9}},
		{"far behind", func(n *fakeNode) { n.leftOver = true }, 1000, Report{Formatted: true, Promised: 3, Last: 9, Java: true}},
		{"no segment", func(n *fakeNode) { n.segments = nil }, 5, Report{Formatted: true, Promised: 3, Java: true}},
		{"not formatted", func(n *fakeNode) { n.refusal = javaerr.New(javaerr.JournalNotFormatted, "no") }, 0, Report{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := serve(t, hadoop34)
			n.epoch, n.segments = 3, []storage.Range{{First: 1, Last: 3}, {First: 4, Last: 9}}
			c.set(n)
			got, err := newTestPeers(t, Config{}, n.peer()).Report(t.Context(), n.peer(), ns1, c.since)
			if err != nil || got.Formatted != c.want.Formatted || got.Promised != c.want.Promised || got.Last != c.want.Last || got.Java != c.want.Java {
				t.Errorf("%+v, %v; want %+v", got, err, c.want)
			}
		})
	}
	n := serve(t, hadoop27)
	n.refusal = javaerr.New(javaerr.SameNode, "this JournalNode asks itself")
	if _, err := newTestPeers(t, Config{}, n.peer()).Report(t.Context(), n.peer(), ns1, 0); !errors.Is(err, ErrMyself) {
		t.Error(err)
	}
}

// TestAddLogs: an in-progress segment is reported only if it follows all finalized segments.
func TestAddLogs(t *testing.T) {
	for _, c := range []struct {
		logs []*pb.RemoteEditLogProto
		want bool
	}{
		{nil, false},
		{[]*pb.RemoteEditLogProto{manifestEntry(1, 3, false)}, false},
		{[]*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(4, 3, true)}, true},
		{[]*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(7, 9, false), manifestEntry(4, 9, true)}, false}, // Java puts it at the end
		{[]*pb.RemoteEditLogProto{manifestEntry(1, 3, false), manifestEntry(10, 9, true), manifestEntry(4, 9, true)}, true},
	} {
		var r Report
		r.addLogs(c.logs)
		if got := r.InProgress > 0; got != c.want {
			t.Errorf("%v: %t", c.logs, got)
		}
	}
}
