package compat_test

import (
	"context"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// journalClient calls one JournalNode as the writer of epoch 1.
type journalClient struct {
	t      *testing.T
	conn   *wire.Client
	serial int64
}

func dialJournal(t *testing.T, ctx context.Context, j *hadoop.JournalNode) *journalClient {
	t.Helper()
	conn := must(wire.Dial(ctx, j.RPC, wire.QJournalProtocol, "hdfs"))(t)
	t.Cleanup(func() { check(t, conn.Close()) })
	return &journalClient{t: t, conn: conn}
}

func (c *journalClient) call(method string, request wire.Message) ([]byte, error) {
	return c.conn.Call(method, request)
}

func (c *journalClient) must(method string, request wire.Message) []byte {
	c.t.Helper()
	return must(c.call(method, request))(c.t)
}

// info returns a RequestInfo with the next serial number.
func (c *journalClient) info() wire.Message {
	c.serial++
	return wire.RequestInfo("ns1", 1, c.serial, -1)
}

func (c *journalClient) start(txid int64) {
	c.t.Helper()
	c.must("startLogSegment", wire.Message{}.Bytes(1, c.info()).Int(2, txid).Sint(3, int64(namespace.LayoutVersion)))
}

// write writes n transactions.
func (c *journalClient) write(first int64, n int, segment int64) {
	c.t.Helper()
	var records []byte
	for i := range n {
		records = append(records, wire.Mkdir(first+int64(i), "/a")...)
	}
	c.must("journal", wire.Message{}.Bytes(1, c.info()).Int(2, first).Int(3, int64(n)).Bytes(4, records).Int(5, segment))
}
