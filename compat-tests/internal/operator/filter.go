package operator

import (
	"bytes"
	"context"
	byteorder "encoding/binary"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// A callFilter is a proxy between the NameNodes and a JournalNode's RPC port that drops selected calls.
type callFilter struct {
	address string
	loses   atomic.Pointer[func(call []byte) bool]
}

func newCallFilter(t *testing.T, node string) *callFilter {
	l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { _ = l.Close() })
	f := &callFilter{address: l.Addr().String()}
	f.dropCalls()
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go f.proxy(client, node)
		}
	}()
	return f
}

// proxy forwards the calls that are not to be dropped, until either side closes its connection.
func (f *callFilter) proxy(client net.Conn, address string) {
	defer client.Close()
	node, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer node.Close()
	go func() {
		_, _ = io.Copy(client, node)
		_ = client.Close()
	}()
	const preamble = 7
	for _, err = io.CopyN(node, client, preamble); err == nil; {
		var call bytes.Buffer
		if _, err = io.CopyN(&call, client, 4); err == nil {
			_, err = io.CopyN(&call, client, int64(byteorder.BigEndian.Uint32(call.Bytes())))
		}
		if err == nil && !(*f.loses.Load())(call.Bytes()) {
			_, err = call.WriteTo(node)
		}
	}
}

// dropCalls sets the methods whose calls are dropped from now on.
func (f *callFilter) dropCalls(methods ...string) {
	f.loses.Store(new(func(call []byte) bool {
		return slices.ContainsFunc(methods, func(method string) bool { return bytes.Contains(call, wire.Message{}.String(1, method)) })
	}))
}

// dropCallsAfter starts dropping calls of the given methods after the next call of method.
func (f *callFilter) dropCallsAfter(method string, methods ...string) {
	f.loses.Store(new(func(call []byte) bool {
		if bytes.Contains(call, []byte(method)) {
			f.dropCalls(methods...)
		}
		return false
	}))
}

// A FilteredPair is a cluster whose RPCs to the JournalNodes can be dropped. Its standby tails the in-progress segment,
// so a test can leave the standby behind or ahead of the journal.
type FilteredPair struct {
	*Operator
	filters []*callFilter
}

// NewFilteredPair starts a cluster with three JournalNodes of the given kind.
func NewFilteredPair(t *testing.T, ctx context.Context, site *hadoop.Site, kind hadoop.Kind) *FilteredPair {
	m := &FilteredPair{Operator: Unstarted(t, ctx, site, hadoop.ClusterOptions{
		Journals: []hadoop.Kind{kind, kind, kind},
		NameNodes: KeepEdits.With(hadoop.Properties{
			"dfs.ha.tail-edits.in-progress": "true", "dfs.qjournal.select-input-streams.timeout.ms": "3000",
			"dfs.qjournal.parallel-read.num-threads": "100", // Each dropped call blocks a thread.
		}),
	})}
	var addresses []string
	for i, j := range m.Journals {
		m.filters = append(m.filters, newCallFilter(t, j.RPC))
		addresses = append(addresses, m.filters[i].address)
	}
	m.Begin(nodeset.SharedEditsAt(addresses...))
	m.WriteAcrossRoll()
	m.awaitStandby()
	return m
}

// DropCallsOnAll sets the methods whose calls are dropped on their way to any node. Without arguments, all calls pass again.
func (m *FilteredPair) DropCallsOnAll(methods ...string) {
	for _, f := range m.filters {
		f.dropCalls(methods...)
	}
}

// HideLastBatch makes the standby's reads time out, writes one more edit, and kills the active NameNode.
func (m *FilteredPair) HideLastBatch() {
	m.DropCallsOnAll("getEditLogManifest", "getJournaledEdits")
	time.Sleep(time.Second) // Let a read in flight finish.
	check(m.T, m.Write(1))
	m.Writer.Kill()
}

// AbortDuringRoll makes the active NameNode abort when only C has the first transaction of the next segment. It waits
// until the standby has read that transaction over HTTP, kills C, and returns the txid.
func (m *FilteredPair) AbortDuringRoll() int64 {
	writer, first := m.Writer, must(m.Writer.LastTxID())(m.T)+2
	m.filters[nodeset.NodeA].dropCallsAfter("startLogSegment", "journal", "getJournaledEdits")
	m.filters[nodeset.NodeB].dropCallsAfter("startLogSegment", "journal", "getJournaledEdits", "getEditLogManifest")
	if err := writer.RollEdits(m.Ctx); err == nil {
		m.T.Fatal("the roll has succeeded")
	}
	m.AwaitAbort(writer)
	check(m.T, m.Standby().WaitTxID(m.Ctx, first, time.Minute))
	m.Journals[nodeset.NodeC].Kill()
	m.DropCallsOnAll()
	return first
}
