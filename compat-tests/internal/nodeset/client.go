package nodeset

import (
	"context"
	bin "encoding/binary"
	"fmt"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/storage/storagetest/frame"
)

// These are the protocols of a JournalNode.
const (
	QJournal      = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol"
	InterQJournal = "org.apache.hadoop.hdfs.qjournal.protocol.InterQJournalProtocol"
)

// Namespace is the default namespace information of the test journals.
var Namespace = wire.Namespace{
	LayoutVersion: -63, NamespaceID: 1073741825, ClusterID: "CID-11111111-2222-3333-4444-555555555555",
	CTime: 1500000000000, SoftwareVersion: "2.7.7",
}

// Hadoop34Namespace is the namespace information that a 3.4 NameNode sends.
var Hadoop34Namespace = wire.Namespace{
	LayoutVersion: -67, NamespaceID: Namespace.NamespaceID, ClusterID: Namespace.ClusterID, CTime: Namespace.CTime,
	SoftwareVersion: "3.4.2",
}

// A Client calls one JournalNode as the writer of epoch 1.
type Client struct {
	t      *testing.T
	Conn   *wire.Client
	Serial int64
}

// Dial connects to a node as the user hdfs. The connection is closed at the end of the test.
func Dial(t *testing.T, ctx context.Context, j *hadoop.JournalNode) *Client {
	t.Helper()
	conn := must(wire.Dial(ctx, j.RPC, wire.QJournalProtocol, "hdfs"))(t)
	t.Cleanup(func() { check(t, conn.Close()) })
	return &Client{t: t, Conn: conn}
}

// Call sends a request and returns the response.
func (c *Client) Call(method string, request wire.Message) ([]byte, error) {
	return c.Conn.Call(method, request)
}

// Must is like Call, but fails the test on an error.
func (c *Client) Must(method string, request wire.Message) []byte {
	c.t.Helper()
	return must(c.Call(method, request))(c.t)
}

// Info returns a RequestInfo with the next serial number.
func (c *Client) Info() wire.Message {
	c.Serial++
	return wire.RequestInfo("ns1", 1, c.Serial, -1)
}

// Start starts a segment at txid.
func (c *Client) Start(txid int64) {
	c.t.Helper()
	c.Must("startLogSegment", wire.Message{}.Bytes(1, c.Info()).Int(2, txid).Sint(3, int64(Namespace.LayoutVersion)))
}

// Write writes n transactions.
func (c *Client) Write(first int64, n int, segment int64) {
	c.t.Helper()
	var records []byte
	for i := range n {
		records = append(records, wire.Mkdir(first+int64(i), "/a")...)
	}
	c.Must("journal", wire.Message{}.Bytes(1, c.Info()).Int(2, first).Int(3, int64(n)).Bytes(4, records).Int(5, segment))
}

// Mkdirs returns n encoded mkdir transactions, starting at txid first. Unlike those of wire.Mkdir, their bodies can be
// decoded. A 2.7 node decodes them for each manifest, and after a failure searches byte by byte for the next valid
// transaction.
func Mkdirs(first int64, n int) []byte {
	var all []byte
	for txid := first; txid < first+int64(n); txid++ {
		path := fmt.Sprintf("/tx/%d", txid)
		op := bin.BigEndian.AppendUint64(nil, uint64(16385+txid)) // inode
		op = append(bin.BigEndian.AppendUint16(op, uint16(len(path))), path...)
		op = bin.BigEndian.AppendUint64(op, uint64(Namespace.CTime))                      // mtime
		op = bin.BigEndian.AppendUint64(op, uint64(Namespace.CTime))                      // atime
		op = append(op, "\x08testuser\x09testgroup\x01\xff"+"\x00\x00\x00\x00"+"\x00"...) // no ACL, no attributes
		all = frame.Append(all, 3, txid, op)
	}
	return all
}

var manifestFields = map[int]string{1: "manifest", 2: "httpPort", 3: "fromURL"}

// ResponseFields maps each method to the field names of its response.
var ResponseFields = map[string]map[int]string{
	"isFormatted":                   {1: "isFormatted"},
	"getJournalState":               {1: "lastPromisedEpoch", 2: "httpPort", 3: "fromURL"},
	"newEpoch":                      {1: "lastSegmentTxId"},
	"getEditLogManifest":            manifestFields,
	"getEditLogManifestFromJournal": manifestFields,
	"prepareRecovery":               {1: "segmentState", 2: "acceptedInEpoch", 3: "lastWriterEpoch", 4: "lastCommittedTxId"},
	"getJournalCTime":               {1: "resultCTime"},
	"canRollBack":                   {1: "canRollBack"},
	"getJournaledEdits":             {1: "txnCount", 2: "editLog"},
	"getStorageInfo":                {1: "layoutVersion", 2: "namespaceID", 3: "clusterID", 4: "cTime"},
}

// NestedFields names the fields of embedded messages.
var NestedFields = map[string]map[int]string{
	"manifest":     {1: "log", 2: "committedTxnId"},
	"log":          {1: "startTxId", 2: "endTxId", 3: "isInProgress"},
	"segmentState": {1: "startTxId", 2: "endTxId", 3: "isInProgress"},
}
