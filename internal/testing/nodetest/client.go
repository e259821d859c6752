// Package nodetest provides helpers for tests of a running JournalNode: a client that acts as a NameNode, a log
// recorder, configuration and TLS fixtures, and fakes of a NameNode's web server and of systemd.
package nodetest

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/jnserver"
	pb "gojn/qjournalpb"
	"gojn/storage/storagetest/frame"
)

// LayoutVersion is the NameNode layout version that Client uses.
const LayoutVersion = -66

// Client speaks QJournalProtocol as a NameNode would.
type Client struct {
	t      *testing.T
	RPC    *hadooprpc.Client
	jid    string
	Epoch  uint64
	serial uint64
}

// Dial connects to the RPC port of a node.
func Dial(t *testing.T, addr, jid string) *Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	c, err := hadooprpc.Dial(ctx, addr, hadooprpc.ClientConfig{Protocol: jnserver.QJournalProtocol, User: "hdfs"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return NewClient(t, c, jid)
}

// NewClient returns a Client for journal jid that uses an existing connection. The caller must close the connection.
func NewClient(t *testing.T, rpc *hadooprpc.Client, jid string) *Client {
	return &Client{t: t, RPC: rpc, jid: jid}
}

// Close closes the connection. A connection opened by Dial is also closed when the test ends.
func (c *Client) Close() { _ = c.RPC.Close() }

// Call invokes an arbitrary RPC method with the default test timeout.
func (c *Client) Call(method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	return c.RPC.Call(ctx, method, req, resp)
}

// Must fails the test if there is an error.
func (c *Client) Must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// ID returns the journal ID for use in a request.
func (c *Client) ID() *pb.JournalIdProto { return &pb.JournalIdProto{Identifier: &c.jid} }

// NextRequestInfo increments the IPC serial number and returns the RequestInfo for the next call.
func (c *Client) NextRequestInfo() *pb.RequestInfoProto {
	c.serial++
	return &pb.RequestInfoProto{JournalId: c.ID(), Epoch: new(c.Epoch), IpcSerialNumber: new(c.serial)}
}

// StorageInfo returns the storage info of the test cluster.
func StorageInfo() *pb.StorageInfoProto {
	return &pb.StorageInfoProto{LayoutVersion: proto.Uint32(1<<32 + LayoutVersion), NamespceID: proto.Uint32(4711),
		ClusterID: new("CID-test"), CTime: proto.Uint64(0)}
}

// Namespace returns the namespace info of the test cluster.
func Namespace() *pb.NamespaceInfoProto {
	return &pb.NamespaceInfoProto{BuildVersion: new("b"), Unused: proto.Uint32(0), BlockPoolID: new("BP-1"),
		StorageInfo: StorageInfo(), SoftwareVersion: new("3.4.2")}
}

// Format formats the journal.
func (c *Client) Format() error {
	return c.Call("format", &pb.FormatRequestProto{Jid: c.ID(), NsInfo: Namespace()}, &pb.FormatResponseProto{})
}

// ForceFormat formats the journal with the force flag, as for a new cluster, regardless of what other nodes store.
func (c *Client) ForceFormat() error {
	return c.Call("format", &pb.FormatRequestProto{Jid: c.ID(), NsInfo: Namespace(), Force: new(true)},
		&pb.FormatResponseProto{})
}

// IsFormatted reports whether the journal is formatted.
func (c *Client) IsFormatted() (bool, error) {
	var resp pb.IsFormattedResponseProto
	err := c.Call("isFormatted", &pb.IsFormattedRequestProto{Jid: c.ID()}, &resp)
	return resp.GetIsFormatted(), err
}

// State calls getJournalState.
func (c *Client) State() (*pb.GetJournalStateResponseProto, error) {
	var resp pb.GetJournalStateResponseProto
	return &resp, c.Call("getJournalState", &pb.GetJournalStateRequestProto{Jid: c.ID()}, &resp)
}

// NewEpoch makes c the journal's writer by calling newEpoch with the last promised epoch plus one.
func (c *Client) NewEpoch() *pb.NewEpochResponseProto {
	c.t.Helper()
	state, err := c.State()
	c.Must(err)
	c.Epoch = state.GetLastPromisedEpoch() + 1
	c.serial = 0
	var resp pb.NewEpochResponseProto
	c.Must(c.Call("newEpoch", &pb.NewEpochRequestProto{Jid: c.ID(), NsInfo: Namespace(), Epoch: &c.Epoch}, &resp))
	return &resp
}

// StartSegment calls startLogSegment.
func (c *Client) StartSegment(first uint64) error {
	return c.Call("startLogSegment", &pb.StartLogSegmentRequestProto{ReqInfo: c.NextRequestInfo(), Txid: &first,
		LayoutVersion: proto.Int32(LayoutVersion)}, &pb.StartLogSegmentResponseProto{})
}

// Journal writes n transactions starting at txid first, each with a body of size bytes.
func (c *Client) Journal(segment, first uint64, n, size int) error {
	return c.journal(c.NextRequestInfo(), segment, first, n, size)
}

// JournalCommitted is like Journal, but also tells the node that all earlier transactions are committed.
func (c *Client) JournalCommitted(segment, first uint64, n, size int) error {
	info := c.NextRequestInfo()
	info.CommittedTxId = new(first - 1)
	return c.journal(info, segment, first, n, size)
}

func (c *Client) journal(info *pb.RequestInfoProto, segment, first uint64, n, size int) error {
	return c.Call("journal", &pb.JournalRequestProto{ReqInfo: info, FirstTxnId: &first, NumTxns: new(uint32(n)),
		Records: Frames(first, n, size), SegmentTxnId: &segment}, &pb.JournalResponseProto{})
}

// Finalize calls finalizeLogSegment.
func (c *Client) Finalize(first, last uint64) error {
	return c.Call("finalizeLogSegment", &pb.FinalizeLogSegmentRequestProto{ReqInfo: c.NextRequestInfo(), StartTxId: &first, EndTxId: &last},
		&pb.FinalizeLogSegmentResponseProto{})
}

// Write formats the journal and leaves a segment open with transactions 1 to n.
func (c *Client) Write(n, size int) {
	c.t.Helper()
	c.Must(c.Format())
	c.NewEpoch()
	c.Must(c.StartSegment(1))
	c.Must(c.Journal(1, 1, n, size))
}

// Frames encodes n transactions starting at txid first, each with a body of size bytes. They use an opcode that Hadoop
// does not define.
func Frames(first uint64, n, size int) []byte {
	var out []byte
	body := make([]byte, size)
	for k := range body {
		body[k] = byte(first) + byte(k)
	}
	for i := range n {
		out = frame.Append(out, 200, first+uint64(i), body)
	}
	return out
}

// HTTPClient opens a new connection for every request.
var HTTPClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: Timeout}

// Response holds the status and headers of an HTTP response.
type Response struct {
	StatusCode    int
	Status        string
	Header        http.Header
	ContentLength int64
}

// Get fetches url and returns the response and its body. The headers are alternating names and values.
func Get(t *testing.T, url string, headers ...string) (Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := HTTPClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return Response{resp.StatusCode, resp.Status, resp.Header, resp.ContentLength}, string(body)
}

// Bean returns the attributes of the named bean from the /jmx endpoint under the base URL web.
func Bean(t *testing.T, web, name string) map[string]any {
	t.Helper()
	_, body := Get(t, web+"/jmx?qry="+name)
	var list struct{ Beans []map[string]any }
	if err := json.Unmarshal([]byte(body), &list); err != nil || len(list.Beans) != 1 {
		t.Fatalf("%d beans %s, %v", len(list.Beans), name, err)
	}
	return list.Beans[0]
}

// Poll calls done repeatedly until it returns true, and fails the test if that takes too long.
func Poll(t *testing.T, what string, done func() bool) {
	t.Helper()
	deadline := time.Now().Add(Timeout)
	for !done() {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for: " + what)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// NeedIPv6 skips the test if IPv6 is unavailable, or fails it if COMPAT=required is set.
func NeedIPv6(t *testing.T) {
	t.Helper()
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		if os.Getenv("COMPAT") == "required" {
			t.Fatal("no IPv6 here: ", err)
		}
		t.Skip("no IPv6 here: ", err)
	}
	_ = l.Close()
}

// Purge calls purgeLogs.
func (c *Client) Purge(keep uint64) error {
	return c.Call("purgeLogs", &pb.PurgeLogsRequestProto{ReqInfo: c.NextRequestInfo(), MinTxIdToKeep: &keep}, &pb.PurgeLogsResponseProto{})
}

// Discard calls discardSegments.
func (c *Client) Discard(start uint64) error {
	return c.Call("discardSegments", &pb.DiscardSegmentsRequestProto{Jid: c.ID(), StartTxId: &start},
		&pb.DiscardSegmentsResponseProto{})
}

// Prepare calls prepareRecovery.
func (c *Client) Prepare(first uint64) (*pb.PrepareRecoveryResponseProto, error) {
	var resp pb.PrepareRecoveryResponseProto
	return &resp, c.Call("prepareRecovery", &pb.PrepareRecoveryRequestProto{ReqInfo: c.NextRequestInfo(), SegmentTxId: &first}, &resp)
}

// Accept calls acceptRecovery.
func (c *Client) Accept(state *pb.SegmentStateProto, url string) error {
	return c.Call("acceptRecovery", &pb.AcceptRecoveryRequestProto{ReqInfo: c.NextRequestInfo(), StateToAccept: state, FromURL: &url},
		&pb.AcceptRecoveryResponseProto{})
}

// UpgradeAndRollBack calls doPreUpgrade, doUpgrade and doRollback.
func (c *Client) UpgradeAndRollBack() error {
	if err := c.Call("doPreUpgrade", &pb.DoPreUpgradeRequestProto{Jid: c.ID()}, &pb.DoPreUpgradeResponseProto{}); err != nil {
		return err
	}
	newer := StorageInfo()
	newer.CTime = proto.Uint64(5)
	if err := c.Call("doUpgrade", &pb.DoUpgradeRequestProto{Jid: c.ID(), SInfo: newer}, &pb.DoUpgradeResponseProto{}); err != nil {
		return err
	}
	return c.Call("doRollback", &pb.DoRollbackRequestProto{Jid: c.ID()}, &pb.DoRollbackResponseProto{})
}

// FormatWithNameservice is like Format, but also sends a nameservice ID, as Hadoop 3.x clients do.
func (c *Client) FormatWithNameservice(ns string) error {
	return c.Call("format", &pb.FormatRequestProto{Jid: c.ID(), NsInfo: Namespace(), NameServiceId: new(ns)},
		&pb.FormatResponseProto{})
}

// SegmentState returns a segment description for use in recovery calls.
func SegmentState(first, last uint64, inProgress bool) *pb.SegmentStateProto {
	return &pb.SegmentStateProto{StartTxId: &first, EndTxId: &last, IsInProgress: &inProgress}
}
