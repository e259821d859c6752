package daemon

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs"
)

// TestLongClientStringsAreTruncated: long strings in a request do not produce long log lines or long error responses.
func TestLongClientStringsAreTruncated(t *testing.T) {
	const jid = "ns1"
	long := strings.Repeat("x", 256<<10)
	n := startNodeOn(t, vfs.OS(), nodetest.Loopback(t.TempDir()))
	c := nodetest.Dial(t, n.addr(), jid)
	nodetest.Must(t, c.Format())
	c.NewEpoch()
	nodetest.Must(t, c.StartSegment(1))
	nodetest.Must(t, c.Journal(1, 1, 5, 20))
	other := nodetest.Namespace()
	other.StorageInfo.NamespceID, other.StorageInfo.ClusterID, other.SoftwareVersion = proto.Uint32(0), &long, &long
	state := nodetest.SegmentState(1, 5, true)
	for name, err := range map[string]error{
		"format": c.Call("format", &pb.FormatRequestProto{Jid: c.ID(), NsInfo: other, Force: new(true)}, &pb.FormatResponseProto{}),
		"accept": c.Accept(state, "http://127.0.0.1:1/"+long),
		"a long journal": c.Call("format", &pb.FormatRequestProto{Jid: &pb.JournalIdProto{Identifier: &long}, NsInfo: nodetest.Namespace()},
			&pb.FormatResponseProto{}),
	} {
		if name != "accept" && err == nil {
			t.Errorf("%s was done", name)
		} else if err != nil && len(err.Error()) > 64<<10 {
			t.Errorf("%s: an answer of %d bytes", name, len(err.Error()))
		}
	}
	if journals := len(n.node.Health()); journals != 1 {
		t.Errorf("the node monitors %d journals after the failed format, want 1", journals)
	}
	n.shutdown()
	if len(n.log.Matching("msg=audit", "bytes more)")) == 0 || len(n.log.Matching("request refused", "bytes more)")) == 0 {
		t.Error("no line was shortened")
	}
	for _, line := range n.log.Lines() {
		if len(line) >= 8<<10 {
			t.Errorf("a line of %d bytes: %.200s", len(line), line)
		}
	}
}
