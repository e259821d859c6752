package compat_test

import (
	"bytes"
	"context"
	byteorder "encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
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

// A filteredPair is a cluster whose RPCs to the JournalNodes can be dropped. Its standby tails the in-progress segment,
// so a test can leave the standby behind or ahead of the journal.
type filteredPair struct {
	*operator
	filters []*callFilter
}

// keepEdits prevents checkpoints from purging the segments that a test has tampered with.
var keepEdits = hadoop.Properties{"dfs.namenode.num.extra.edits.retained": "1000000"}

func newFilteredPair(t *testing.T, ctx context.Context, site *hadoop.Site, kind hadoop.Kind) *filteredPair {
	m := &filteredPair{operator: unstartedOperator(t, ctx, site, hadoop.ClusterOptions{
		Journals: []hadoop.Kind{kind, kind, kind},
		NameNodes: keepEdits.With(hadoop.Properties{
			"dfs.ha.tail-edits.in-progress": "true", "dfs.qjournal.select-input-streams.timeout.ms": "3000",
			"dfs.qjournal.parallel-read.num-threads": "100", // Each dropped call blocks a thread.
		}),
	})}
	var addresses []string
	for i, j := range m.Journals {
		m.filters = append(m.filters, newCallFilter(t, j.RPC))
		addresses = append(addresses, m.filters[i].address)
	}
	m.begin(sharedEditsProperty(addresses...))
	m.writeAcrossRoll()
	m.awaitStandby()
	return m
}

func sharedEditsProperty(addresses ...string) hadoop.Properties {
	return hadoop.Properties{"dfs.namenode.shared.edits.dir": "qjournal://" + strings.Join(addresses, ";") + "/" + hadoop.JournalID}
}

func (m *filteredPair) dropCallsOnAll(methods ...string) {
	for _, f := range m.filters {
		f.dropCalls(methods...)
	}
}

// hideLastBatch makes the standby's reads time out, writes one more edit, and kills the active NameNode.
func (m *filteredPair) hideLastBatch() {
	m.dropCallsOnAll("getEditLogManifest", "getJournaledEdits")
	time.Sleep(time.Second) // Let a read in flight finish.
	check(m.t, m.write(1))
	m.writer.Kill()
}

// abortDuringRoll makes the active NameNode abort when only C has the first transaction of the next segment. It waits
// until the standby has read that transaction over HTTP, kills C, and returns the txid.
func (m *filteredPair) abortDuringRoll() int64 {
	writer, first := m.writer, must(m.writer.LastTxID())(m.t)+2
	m.filters[nodeA].dropCallsAfter("startLogSegment", "journal", "getJournaledEdits")
	m.filters[nodeB].dropCallsAfter("startLogSegment", "journal", "getJournaledEdits", "getEditLogManifest")
	if err := writer.RollEdits(m.ctx); err == nil {
		m.t.Fatal("the roll has succeeded")
	}
	m.awaitAbort(writer)
	check(m.t, m.standby().WaitTxID(m.ctx, first, time.Minute))
	m.Journals[nodeC].Kill()
	m.dropCallsOnAll()
	return first
}

func (o *operator) awaitStandby() {
	o.t.Helper()
	check(o.t, o.standby().WaitTxID(o.ctx, must(o.writer.LastTxID())(o.t), time.Minute))
}

// rollForStandby rolls the edit log and waits until a standby that reads only finalized segments has caught up.
func (o *operator) rollForStandby() {
	o.t.Helper()
	check(o.t, o.writer.RollEdits(o.ctx))
	check(o.t, o.standby().WaitTxID(o.ctx, must(o.writer.LastTxID())(o.t)-1, time.Minute))
}

func (o *operator) requireShown(text string) {
	o.t.Helper()
	if !strings.Contains(o.shown, text) {
		o.t.Errorf("no command has shown %s", text)
	}
}

func (o *operator) activate(n *hadoop.NameNode) {
	o.t.Helper()
	check(o.t, n.TransitionTo(o.ctx, "Active"))
	o.writer = n
}

// requireRefused checks that the standby fails to become active, and that reason appears both in its log and in
// docs/troubleshooting.md.
func (o *operator) requireRefused(reason string) {
	o.t.Helper()
	if n := o.requireFailoverFails(); !strings.Contains(n.FullLog(), reason) || !strings.Contains(o.page, reason) {
		o.t.Fatalf("the page and the log of %s must have %q:\n%s", n.ID, reason, lastErrors(n))
	}
}

// requireOutput runs a journalnode command with the first node's configuration, and checks the exit code and that the
// output contains all parts.
func (o *operator) requireOutput(code int, command string, parts ...string) {
	o.t.Helper()
	text, got := o.run(o.Journals[0], strings.Fields(command)...)
	if got != code || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
		o.t.Errorf("%s ends with %d, want %d and %q:\n%s", command, got, code, parts, text)
	}
}

func (o *operator) saveNamespace(n *hadoop.NameNode) {
	o.t.Helper()
	check(o.t, n.SetSafeMode(o.ctx, true))
	must(n.Call(o.ctx, "saveNamespace", nil))(o.t)
	check(o.t, n.SetSafeMode(o.ctx, false))
}

// switchToGojn replaces the nodes with gojn one at a time while the active NameNode keeps running.
func (o *operator) switchToGojn() {
	o.t.Helper()
	for _, j := range slices.Backward(o.Journals) {
		j.Kill()
		j.Kind = hadoop.Ours
		check(o.t, j.Start(o.ctx))
		o.writeAcrossRoll()
	}
	o.awaitAll()
}

// followAdviceKeepingWriter follows the advice of status, and checks that the active NameNode was neither stopped nor
// restarted.
func (o *operator) followAdviceKeepingWriter() {
	o.t.Helper()
	process := o.writer.Process
	o.repair()
	check(o.t, o.write(1))
	if o.writer.Process != process {
		o.t.Error("the steps have ended the active NameNode")
	}
	o.requireSuccess()
}
