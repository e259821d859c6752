package hadooprpc_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
)

// TestWriterReserve: a writer's large frames are served even when other clients have exhausted the shared memory.
func TestWriterReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withSmallMemory(newTestServer(map[string]handler{
			"echo": echo,
			"mark": func(_ context.Context, c *hadooprpc.Call, r *request) (*response, error) {
				c.MarkWriter(r.GetProtocol())
				return reply(""), nil
			},
		}))
		s.StallTimeout = -1
		s.AnswerMemory = -1
		l := rpctest.Serve(t, s)
		writer := rpctest.Dial(t, l, testClient)
		if _, err := call(writer, "mark", "ns1"); err != nil {
			t.Fatal(err)
		}
		size := 2<<20 - 100
		for i := range 5 {
			r := dialRaw(t, l)
			r.sendHandshake()
			go func() { _, _ = r.Write(bigCall(int32(i), size)[:size/2]) }()
		}
		synctest.Wait()
		arg := strings.Repeat("y", size-200)
		for range 3 {
			if got, err := call(writer, "echo", arg); got != arg || err != nil {
				t.Fatalf("the writer is blocked: %v", err)
			}
		}
		other := rpctest.Dial(t, l, testClient)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := other.Call(ctx, "echo", &request{Protocol: &arg}, &response{}); err == nil {
			t.Fatal("another's large frame passed: the test does not fill the memory")
		}
	})
}

// childVariable is the environment variable that makes the test binary run as a server, so that the parent process can
// measure it.
const childVariable = "HADOOPRPC_TEST_CHILD"

// runChild reports whether childVariable is set. If so, it first runs a server until standard input is closed.
func runChild() bool {
	if os.Getenv(childVariable) == "" {
		return false
	}
	var received atomic.Int64
	s := &hadooprpc.Server{}
	s.IdleScanInterval = -1 // Java would close ten idle connections every ten seconds
	s.Observer.Received = func(n int) { received.Add(int64(n)) }
	s.Register(&hadooprpc.Protocol{Name: "test", Version: 1, Methods: map[string]hadooprpc.Method{
		"journal": hadooprpc.Unary(func(_ context.Context, c *hadooprpc.Call, r *trace) (*trace, error) {
			c.MarkWriter("ns1")
			return &trace{TraceId: new(int64(len(r.GetSpanContext())))}, nil
		}, nil),
		"received": hadooprpc.Unary(func(context.Context, *hadooprpc.Call, *trace) (*trace, error) {
			return &trace{TraceId: new(received.Load())}, nil
		}, nil),
	}})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(l.Addr())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		s.Close()
	}()
	_ = s.Serve(l)
	return true
}

// A child is a server that runs in a separate process.
type child struct {
	pid    int
	addr   string
	writer *hadooprpc.Client
}

func startChild(t testing.TB) *child {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), childVariable+"=1")
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("child: %v", err)
		}
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	c := &child{pid: cmd.Process.Pid, addr: strings.TrimSpace(line)}
	if c.writer, err = hadooprpc.Dial(context.Background(), c.addr, testClient); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.writer.Close() })
	return c
}

func (c *child) call(t testing.TB, method string, records []byte) int64 {
	t.Helper()
	var out trace
	if err := c.writer.Call(context.Background(), method, &trace{SpanContext: records}, &out); err != nil {
		t.Fatal(err)
	}
	return out.GetTraceId()
}

// medianLatency makes n journal calls with 1 KiB of records each and returns their median latency.
func (c *child) medianLatency(t testing.TB, n int) time.Duration {
	t.Helper()
	records := bytes.Repeat([]byte{7}, 1<<10)
	times := make([]time.Duration, n)
	for i := range times {
		began := time.Now()
		c.call(t, "journal", records)
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return times[n/2]
}

// residentBytes returns the child's resident memory (VmRSS) in bytes.
func (c *child) residentBytes(t testing.TB) int64 {
	t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(b)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "VmRSS:" {
			kb, err := strconv.ParseInt(f[1], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			return kb << 10
		}
	}
	t.Fatal("no VmRSS")
	return 0
}

const (
	floodConns         = 10_000
	announcedFrameSize = 100 << 20
)

// flood opens 10,000 connections that each send a handshake and a frame length of 100 MiB, but no body. It waits until
// the child has read those bytes.
func (c *child) flood(t testing.TB) {
	t.Helper()
	words := append([]byte(simplePreamble), contextFrame("hdfs", "")...)
	words = binary.BigEndian.AppendUint32(words, announcedFrameSize)
	before := c.call(t, "received", nil)
	for range floodConns {
		nc, err := net.Dial("tcp", c.addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = nc.Close() })
		if _, err := nc.Write(words); err != nil {
			t.Fatal(err)
		}
	}
	limit := time.Now().Add(time.Minute)
	for c.call(t, "received", nil)-before < int64(floodConns*len(words)) {
		if time.Now().After(limit) {
			t.Fatal("the server has not read what was sent to it")
		}
	}
}

func raceDetector() bool {
	info, _ := debug.ReadBuildInfo()
	return info != nil && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

func requireFloodSupport(t testing.TB) {
	t.Helper()
	switch {
	case runtime.GOOS != "linux":
		t.Skip("resident memory is read from /proc")
	case raceDetector():
		t.Skip("the race detector's own memory would be measured")
	}
	if n := raiseOpenFileLimit(t); n < floodConns+200 {
		reason := fmt.Sprintf("the hard limit of descriptors is %d, the test needs %d", n, floodConns+200)
		if os.Getenv("COMPAT") == "required" {
			t.Fatal(reason)
		}
		t.Skip(reason)
	}
}

// raiseOpenFileLimit raises the soft limit on open files to the hard limit and returns it.
func raiseOpenFileLimit(t testing.TB) int {
	t.Helper()
	var r syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &r); err != nil {
		t.Fatal(err)
	}
	r.Cur = r.Max
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &r); err != nil {
		t.Fatal(err)
	}
	return int(min(r.Max, 1<<30))
}

// TestUnsentFramesUseLittleMemory: 10,000 connections that each announce a 100 MiB frame but never send it use less
// than 50 MB of resident memory. Including garbage from a writer's calls, which is collected only when the heap has
// doubled, they use less than 80 MB.
func TestUnsentFramesUseLittleMemory(t *testing.T) {
	requireFloodSupport(t)
	c := startChild(t)
	c.medianLatency(t, 2000)
	quiet, before := c.medianLatency(t, 5000), c.residentBytes(t)
	c.flood(t)
	opened := c.residentBytes(t)
	loaded, after := c.medianLatency(t, 20000), c.residentBytes(t)
	t.Logf("resident: %.1f MB before, %.1f MB with the connections open, %.1f MB after 20,000 calls of the writer",
		float64(before)/1e6, float64(opened)/1e6, float64(after)/1e6)
	t.Logf("median call of the writer: %v quiet, %v loaded (%.2fx)", quiet, loaded, float64(loaded)/float64(quiet))
	if cost, withGarbage := opened-before, after-before; cost >= 50e6 || withGarbage >= 80e6 {
		t.Errorf("%d connections cost %.1f MB, want less than 50; with garbage %.1f MB, want less than 80", floodConns,
			float64(cost)/1e6, float64(withGarbage)/1e6)
	}
}

// BenchmarkWriterUnderIdleFlood reports a writer's median latency with and without 10,000 idle connections. The ratio
// should stay below 2.
func BenchmarkWriterUnderIdleFlood(b *testing.B) {
	requireFloodSupport(b)
	c := startChild(b)
	c.medianLatency(b, 2000)
	quiet := c.medianLatency(b, 10000)
	c.flood(b)
	var loaded time.Duration
	for b.Loop() {
		loaded = c.medianLatency(b, 1000)
	}
	b.ReportMetric(float64(quiet.Nanoseconds()), "quiet-ns/median")
	b.ReportMetric(float64(loaded.Nanoseconds()), "loaded-ns/median")
	b.ReportMetric(float64(loaded)/float64(quiet), "ratio")
}

// BenchmarkCall measures calls over loopback TCP with payloads of 0 bytes, 1 KiB and 1 MiB.
func BenchmarkCall(b *testing.B) {
	for _, size := range []int{0, 1 << 10, 1 << 20} {
		b.Run(strconv.Itoa(size), func(b *testing.B) {
			c := startChild(b)
			records := make([]byte, size)
			b.SetBytes(int64(size))
			b.ReportAllocs()
			for b.Loop() {
				c.call(b, "journal", records)
			}
		})
	}
}
