package main

import (
	"bytes"
	"errors"
	"strings"
	"syscall"
	"testing"

	"gojn/hadooprpc"
	"gojn/internal/testing/nodetest"
	"gojn/storage/editlog"
)

// TestKilledUnderWrites: after kill -9 during writes, recovery produces a finalized segment that contains every
// acknowledged transaction.
func TestKilledUnderWrites(t *testing.T) {
	const batch, size, killAfter = 3, 200, 200
	keys := nodetest.Loopback(t.TempDir())
	p := launch(t, nil, nodetest.Defines(keys)...).awaitReady()
	c := nodetest.Dial(t, p.rpc, "ns1")
	c.Write(batch, size)
	acked := make(chan uint64, 100000)
	go func() {
		defer close(acked)
		for first := uint64(batch + 1); c.Journal(1, first, batch, size) == nil; first += batch {
			acked <- first + batch - 1
		}
	}()
	last := uint64(batch)
	for range killAfter {
		last = <-acked
	}
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGKILL))
	for end := range acked {
		last = end
	}
	if code := p.awaitExit(); code != -1 || !p.cmd.ProcessState.Sys().(syscall.WaitStatus).Signaled() {
		t.Fatalf("it ended by itself with %d", code)
	}

	p = launch(t, nil, nodetest.Defines(keys)...).awaitReady()
	c = nodetest.Dial(t, p.rpc, "ns1")
	if got := c.NewEpoch(); c.Epoch != 2 || got.LastSegmentTxId == nil || got.GetLastSegmentTxId() != 1 {
		t.Fatalf("epoch %d, %v", c.Epoch, got)
	}
	prepared, err := c.Prepare(1)
	nodetest.Must(t, err)
	state := prepared.GetSegmentState()
	if state.GetStartTxId() != 1 || state.GetEndTxId() < last || state.GetEndTxId() > last+batch || !state.GetIsInProgress() ||
		prepared.GetLastWriterEpoch() != 1 || prepared.AcceptedInEpoch != nil {
		t.Fatalf("acknowledged up to %d, prepared %v", last, prepared)
	}
	t.Logf("killed with %d acknowledged, %d there", last, state.GetEndTxId())
	nodetest.Must(t, c.Accept(state, p.web+"/getJournal?jid=ns1&segmentTxId=1"))
	nodetest.Must(t, c.Finalize(1, state.GetEndTxId()))

	resp, body := nodetest.Get(t, p.web+"/getJournal?jid=ns1&segmentTxId=1")
	if resp.StatusCode != 200 {
		t.Fatal(resp.Status)
	}
	want := editlog.AppendHeader(nil, nodetest.LayoutVersion)
	for first := uint64(1); first <= last; first += batch {
		want = append(want, nodetest.Frames(first, batch, size)...)
	}
	if !bytes.HasPrefix([]byte(body), want) {
		t.Errorf("the %d bytes of the segment do not begin with the %d bytes that were acknowledged", len(body), len(want))
	}
	scan, err := editlog.ScanSegment(strings.NewReader(body), int64(len(body)))
	// The kill can interrupt a write between two pages, and a recovery leaves that part of an operation behind the last txid.
	if err != nil || uint64(scan.End) != state.GetEndTxId() || scan.Tail == editlog.TailDamaged || scan.Garbled {
		t.Errorf("%+v, %v", scan, err)
	}
	// The node accepts new edits after the recovery.
	next := state.GetEndTxId() + 1
	nodetest.Must(t, c.StartSegment(next))
	nodetest.Must(t, c.Journal(next, next, 1, 10))
}

// TestSecondProcessIsLockedOut: if two processes share an edits directory, only the one that locked a journal serves
// it. The second takes over when the first has stopped.
func TestSecondProcessIsLockedOut(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	first, second := launch(t, nil, nodetest.Defines(keys)...).awaitReady(), launch(t, nil, nodetest.Defines(keys)...).awaitReady()
	c := nodetest.Dial(t, first.rpc, "ns1")
	c.Write(1, 10)
	other := nodetest.Dial(t, second.rpc, "ns1")
	_, err := other.State()
	for _, err := range []error{err, other.Format()} {
		var remote *hadooprpc.RemoteError
		if !errors.As(err, &remote) || !strings.Contains(remote.Message, "Cannot lock storage") {
			t.Errorf("%v", err)
		}
	}
	if resp, body := nodetest.Get(t, second.web+"/health"); resp.StatusCode != 503 || !strings.Contains(body, "already locked") {
		t.Errorf("%s %s", resp.Status, body)
	}
	nodetest.Must(t, c.Journal(1, 2, 1, 10))
	nodetest.Must(t, first.cmd.Process.Signal(syscall.SIGTERM))
	first.awaitExit()
	state, err := other.State() // the lock is free, and nothing has to be restarted
	nodetest.Must(t, err)
	if state.GetLastPromisedEpoch() != 1 {
		t.Errorf("%v", state)
	}
}

// TestLockedJournalIsUnhealthy: a journal that another process has locked is degraded, and not in the quorum.
func TestLockedJournalIsUnhealthy(t *testing.T) {
	keys := nodetest.Loopback(t.TempDir())
	first := launch(t, nil, nodetest.Defines(keys)...).awaitReady()
	nodetest.Dial(t, first.rpc, "ns1").Write(1, 10)
	second := launch(t, nil, nodetest.Defines(keys)...).awaitReady()
	second.log.Await(t, second.done, 1, "a journal on disk cannot be opened")
	for _, page := range []string{"/health", "/in-quorum"} {
		if resp, body := nodetest.Get(t, second.web+page); resp.StatusCode != 503 || !strings.Contains(body, "already locked") {
			t.Errorf("%s: %s %s", page, resp.Status, body)
		}
	}
}
