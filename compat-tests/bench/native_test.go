package main

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"gojn/compat-tests/internal/wire"
)

// TestAppendFrame: a frame matches the bytes that a real client sent, whether the request is passed whole or in parts.
func TestAppendFrame(t *testing.T) {
	c := caller{id: []byte("compat-test-wire")}
	name := wire.Message{}.String(1, "isFormatted").String(2, wire.QJournalProtocol).Int(3, 1)
	want := "before" + "\x00\x00\x00\x6e" + "\x1a\x08\x02\x10\x00\x18\x00\x22\x10compat-test-wire\x28\x00" +
		"\x4a\x0a\x0bisFormatted\x12\x39" + wire.QJournalProtocol + "\x18\x01" + "\x07\x0a\x05\x0a\x03ns1"
	request := []byte("\x0a\x05\x0a\x03ns1")
	for _, parts := range [][][]byte{{request}, {request[:2], nil, request[2:]}} {
		if got := appendFrame([]byte("before"), c.header(0, 0), name, parts...); string(got) != want {
			t.Errorf("%d parts:\n got %x\nwant %x", len(parts), got, want)
		}
	}
}

func TestResultOf(t *testing.T) {
	good := appendFrame(nil, wire.Message{}.Int(1, 0).Int(2, 0), wire.Message{}.Bool(1, true))
	if got, err := resultOf(good); err != nil || hex.EncodeToString(got) != "0801" {
		t.Errorf("result %x, %v", got, err)
	}
	refused := appendFrame(nil, wire.Message{}.Int(1, 0).Int(2, 1).String(4, "java.io.IOException").String(5, "no"), nil)
	var remote *wire.RemoteError
	if _, err := resultOf(refused); !errors.As(err, &remote) || remote.Class != "java.io.IOException" || remote.Message != "no" {
		t.Errorf("the error of a refused call is %v", err)
	}
	if _, err := resultOf(good[:len(good)-1]); err == nil {
		t.Error("half a result is taken")
	}
}

// TestCaller_AfterRefusal: the call after a rejected call receives its own response.
func TestCaller_AfterRefusal(t *testing.T) {
	conn, server := net.Pipe()
	defer conn.Close()
	go func() { _, _ = io.Copy(io.Discard, server) }()
	answers := appendFrame(nil, wire.Message{}.Int(1, 0).Int(2, 1), nil)
	answers = appendFrame(answers, wire.Message{}.Int(1, 1).Int(2, 0), wire.Message{}.Bool(1, true))
	c := caller{conn: conn, in: bufio.NewReader(bytes.NewReader(answers))}
	for _, refused := range []bool{true, false} {
		if _, _, err := c.call("isFormatted"); (err != nil) != refused {
			t.Errorf("refused is %t, and the error %v", refused, err)
		}
	}
}

// TestStamp: stamp encodes an operation as Hadoop does.
func TestStamp(t *testing.T) {
	want := wire.Mkdir(1<<40+7, "/a")
	got := slices.Clone(want)
	clear(got[:13])
	clear(got[len(got)-4:])
	stamp(got, 1<<40+7)
	if !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

// TestMinimalServerWritesBeforeResponding: the minimal server writes a batch to one of its files before it responds,
// and the files do not grow.
func TestMinimalServerWritesBeforeResponding(t *testing.T) {
	dir := t.TempDir()
	address, err := serveMinimal(dir)
	if err != nil {
		t.Fatal(err)
	}
	w, err := openWriter(t.Context(), address, "j")
	if err != nil {
		t.Fatal(err)
	}
	defer w.conn.Close()
	if err := w.roll(); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{small, 512 << 10} {
		batch := bytes.Repeat([]byte("x"), size)
		if _, err := w.write(batch); err != nil {
			t.Fatal(err)
		}
		files, err := filepath.Glob(filepath.Join(dir, "*"))
		if err != nil {
			t.Fatal(err)
		}
		found := 0
		for _, file := range files {
			written, err := os.ReadFile(file)
			if err != nil || len(written) != minimalFileSize {
				t.Errorf("%d bytes in a file, %v", len(written), err)
			}
			found += bytes.Count(written, batch)
		}
		if found != 1 {
			t.Errorf("a batch of %d bytes is there %d times", size, found)
		}
	}
}

// TestTimeConcurrently: the calls of all clients are recorded, and all clients stop when one fails.
func TestTimeConcurrently(t *testing.T) {
	const n, calls = 3, 50
	got, err := timeConcurrently(n, calls, func(client, _ int) (time.Duration, error) { return time.Duration(client), nil })
	if err != nil || len(got.Calls) != n*calls {
		t.Errorf("%d calls, %v", len(got.Calls), err)
	}
	broken := errors.New("broken")
	_, err = timeConcurrently(n, math.MaxInt32, func(client, _ int) (time.Duration, error) {
		if client == 1 {
			return 0, broken
		}
		return 1, nil
	})
	if !errors.Is(err, broken) {
		t.Errorf("the error of a client is lost: %v", err)
	}
}

// TestQuorumWriter: a call returns after the second response, each node receives its calls in order, and a slow node's
// error is still reported.
func TestQuorumWriter(t *testing.T) {
	q := &quorumWriter{nodes: make([]*journalWriter, 3), lastCallDone: make([]chan struct{}, 3)}
	late, broken := make(chan struct{}), errors.New("broken")
	var got []int
	for n := range 5 {
		_, err := q.majority(func(node int) error {
			if node != 1 {
				return nil
			}
			<-late
			got = append(got, n)
			return broken
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	close(late)
	if err := q.all(func(int) error { return nil }); !errors.Is(err, broken) || !slices.Equal(got, []int{0, 1, 2, 3, 4}) {
		t.Errorf("the late node has had %v; %v", got, err)
	}
}

// fakeNodeWriter returns a writer whose node needs 50 ms to start a segment and 1 ms for a batch. Like gojn, the node
// is busy after a segment's first batch, so the batches of the next 10 ms take 10 ms.
func fakeNodeWriter(t *testing.T) *journalWriter {
	conn, server := net.Pipe()
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		var busyUntil time.Time
		request := make([]byte, 1<<10)
		for {
			n, err := server.Read(request)
			switch {
			case err != nil:
				return
			case bytes.Contains(request[:n], []byte("finalizeLogSegment")):
			case bytes.Contains(request[:n], []byte("startLogSegment")):
				time.Sleep(50 * time.Millisecond)
				busyUntil = time.Time{}
			case busyUntil.IsZero():
				time.Sleep(time.Millisecond)
				busyUntil = time.Now().Add(10 * time.Millisecond)
			default:
				time.Sleep(max(time.Until(busyUntil), time.Millisecond))
			}
			_, _ = server.Write(minimalResponse)
		}
	}()
	return &journalWriter{caller: &caller{conn: conn, in: bufio.NewReader(conn)}, next: 1}
}

// TestWriteBatches: a round times either both a roll and the work that follows it, or neither. At a fixed rate, the
// time between batches is not part of their latency.
func TestWriteBatches(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		load             workload
		want             []time.Duration
		minWall, maxWall time.Duration
	}{
		"steady":     {workload{}, []time.Duration{ms, ms, ms}, 3 * ms, 3 * ms},
		"roll":       {workload{withRoll: true}, []time.Duration{51 * ms, 10 * ms, ms}, 62 * ms, 62 * ms},
		"fixed rate": {workload{interval: 100 * ms}, []time.Duration{ms, ms, ms}, 200 * ms, 301 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.load.journals = 1
			c.load.size = small
			c.load.calls = len(c.want)
			got, err := writeBatches([]*journalWriter{fakeNodeWriter(t)}, c.load)
			if err != nil || !slices.Equal(got.Calls, c.want) || got.Wall < c.minWall || got.Wall > c.maxWall {
				t.Errorf("%s: calls of %v within %v, want %v; %v", name, got.Calls, got.Wall, c.want, err)
			}
		})
	}
}
