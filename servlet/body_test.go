package servlet_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
	"gojn/servlet"
	"gojn/storage"
)

// spyListener counts how many bytes its connections send from a reader that net.TCPConn can pass to sendfile(2).
type spyListener struct {
	net.Listener
	byFile atomic.Int64 // bytes sent from an *os.File inside an *io.LimitedReader
	other  atomic.Int64 // bytes sent from any other reader
}

type spyConn struct {
	*net.TCPConn
	spy *spyListener
}

func (l *spyListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &spyConn{c.(*net.TCPConn), l}, nil
}

func (c *spyConn) ReadFrom(r io.Reader) (int64, error) {
	lr, ok := r.(*io.LimitedReader)
	if ok {
		_, ok = lr.R.(*os.File)
	}
	if !ok {
		n, err := c.TCPConn.ReadFrom(r)
		c.spy.other.Add(n)
		return n, err
	}
	n, err := c.TCPConn.ReadFrom(r)
	c.spy.byFile.Add(n)
	return n, err
}

func serveSpied(t *testing.T, conf servlet.Config) (string, *spyListener) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	spy := &spyListener{Listener: l}
	s := servlet.NewServer(servlet.ServerConfig{Handler: servlet.NewHandler(conf)})
	done := make(chan error, 1)
	go func() { done <- s.Serve(spy) }()
	t.Cleanup(func() {
		if err := errors.Join(s.Close(), <-done); !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
	return "http://" + l.Addr().String(), spy
}

// TestSegmentsUseSendfile: segments are sent with sendfile(2), with and without a bandwidth limit.
func TestSegmentsUseSendfile(t *testing.T) {
	const size = 3<<20 + 17
	content := randomBytes(size)
	for _, bandwidth := range []int64{0, 4 << 20} {
		j, _ := oneSegment(t, content)
		base, spy := serveSpied(t, servlet.Config{Journals: j, Bandwidth: bandwidth, Clock: newClock()})
		got := get(t, base+segmentURL)
		if !bytes.Equal(got.body, content) {
			t.Error("wrong bytes")
		}
		// The last chunk is counted after its client has it.
		nodetest.Poll(t, "the kernel has sent the file", func() bool { return spy.byFile.Load() >= size-512 })
		if n := spy.byFile.Load(); n != size-512 || spy.other.Load() != 0 {
			t.Errorf("bandwidth %d: %d bytes sent as a file, %d otherwise", bandwidth, n, spy.other.Load())
		}
	}
}

// TestStalledClient: a client that reads nothing is disconnected after StallTimeout.
func TestStalledClient(t *testing.T) {
	for _, hidden := range []bool{false, true} {
		j, path := oneSegment(t, nil)
		if err := os.Truncate(path, 1<<30); err != nil { // more than any socket buffer; a sparse file
			t.Fatal(err)
		}
		opened := make(chan *hookedFile, 1)
		j.opened = func(_ *storage.SegmentReader, f *hookedFile) {
			f.noSendfile = hidden
			opened <- f
		}
		base := serve(t, servlet.Config{Journals: j, StallTimeout: 50 * time.Millisecond})
		_, _ = rawRequest(t, base, "GET "+segmentURL+" HTTP/1.1\r\nHost: x\r\n\r\n")
		<-(<-opened).closed // hangs, and the test with it, if the client is not cut
	}
}

// deadlineRecorder is a ResponseWriter that records the deadlines that a handler sets.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	read, write time.Time
}

func (d *deadlineRecorder) SetReadDeadline(t time.Time) error  { d.read = t; return nil }
func (d *deadlineRecorder) SetWriteDeadline(t time.Time) error { d.write = t; return nil }

// TestBodyTimeout: a request body must arrive at once, even if StallTimeout is longer.
func TestBodyTimeout(t *testing.T) {
	h := servlet.NewHandler(servlet.Config{Journals: &journals{}, StallTimeout: 24 * time.Hour})
	w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
	began := time.Now()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/livez", strings.NewReader("x")))
	ended := time.Now()
	if at := w.write.Add(-24 * time.Hour); at.Before(began) || at.After(ended) {
		t.Errorf("the answer has until %v", w.write)
	}
	if at := w.read.Add(-250 * time.Millisecond); at.Before(began) || at.After(ended) {
		t.Errorf("the body has until %v", w.read)
	}
}

// TestClientGone: a download ends when its client disconnects.
func TestClientGone(t *testing.T) {
	j, _ := oneSegment(t, randomBytes(1<<20))
	opened := make(chan *hookedFile, 1)
	j.opened = func(_ *storage.SegmentReader, f *hookedFile) { opened <- f }
	asleep := make(chan struct{}, 1)
	clk := newClock()
	clk.onSleep = func(ctx context.Context, _ int) error {
		asleep <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	}
	base := serve(t, servlet.Config{Journals: j, Bandwidth: 1000, Clock: clk})
	conn, _ := rawRequest(t, base, "GET "+segmentURL+" HTTP/1.1\r\nHost: x\r\n\r\n")
	<-asleep
	_ = conn.Close()
	<-(<-opened).closed
}

// TestThrottle: each download is limited to the configured bandwidth, as by Java's ImageServlet.getThrottler.
func TestThrottle(t *testing.T) {
	for _, c := range []struct {
		size      int
		bandwidth int64
		shrinkTo  int64 // -1: not
	}{
		{1000, 100, -1}, {10, 1, -1}, {200_000, 50_000, -1}, {4 << 20, 2 << 20, -1}, {4 << 20, 100 << 20, -1},
		{200_000, 50_000, 1000},
	} {
		j, _ := oneSegment(t, randomBytes(c.size))
		j.opened = func(_ *storage.SegmentReader, f *hookedFile) {
			if c.shrinkTo >= 0 {
				if err := os.Truncate(f.Name(), c.shrinkTo); err != nil {
					t.Error(err)
				}
			}
		}
		clk := newClock()
		got := get(t, serve(t, servlet.Config{Journals: j, Bandwidth: c.bandwidth, Clock: clk})+segmentURL)
		whole := time.Duration(float64(c.size) / float64(c.bandwidth) * float64(time.Second))
		// The last chunk, of up to 100 ms or one byte, is not waited for.
		last := max(100*time.Millisecond, time.Duration(float64(time.Second)/float64(c.bandwidth)))
		if took := clk.total(); len(got.body) != c.size || took > whole || took < whole-last-time.Millisecond {
			t.Errorf("%d bytes at %d/s: took %v, want %v", c.size, c.bandwidth, took, whole)
		}
	}
}

// TestThrottleInFailover: the default limit does not delay a NameNode that is becoming active, but a site's own limit holds.
func TestThrottleInFailover(t *testing.T) {
	for _, c := range []struct{ urgent, isDefault, waits bool }{{true, true, false}, {true, false, true}, {false, true, true}} {
		j, _ := oneSegment(t, randomBytes(1000))
		j.opened = func(r *storage.SegmentReader, _ *hookedFile) { r.Urgent = c.urgent }
		clk := newClock()
		get(t, serve(t, servlet.Config{Journals: j, Bandwidth: 100, UnlimitedIfUrgent: c.isDefault, Clock: clk})+segmentURL)
		if (clk.total() > 0) != c.waits {
			t.Errorf("%+v: %v", c, clk.total())
		}
	}
}

// TestNoThrottle: without a limit a download does not wait.
func TestNoThrottle(t *testing.T) {
	j, _ := oneSegment(t, randomBytes(3<<20))
	clk := newClock()
	get(t, serve(t, servlet.Config{Journals: j, Clock: clk})+segmentURL)
	if clk.total() != 0 {
		t.Error(clk.slept)
	}
}

// TestDownloadLimits: downloads above a journal's limit wait, and do not block downloads from other journals.
func TestDownloadLimits(t *testing.T) {
	j, _ := oneSegment(t, randomBytes(100))
	hanging := make(chan struct{}, 5)
	release := make(chan struct{})
	j.byID["ns2"], j.byID["hangs"] = j.byID["ns1"], j.byID["ns1"]
	j.identity = func(_ context.Context, jid string) (storage.StorageInfo, error) {
		if jid == "hangs" {
			hanging <- struct{}{}
			<-release
		}
		return capturedInfo, nil
	}
	base := serve(t, servlet.Config{Journals: j, MaxDownloads: 3, MaxDownloadsPerJournal: 2})
	done := make(chan response, 5)
	for range 5 {
		go func() { done <- get(t, base+"/getJournal?jid=hangs&segmentTxId=1") }()
	}
	<-hanging
	<-hanging
	for url, want := range map[string]int{
		"/getJournal?jid=ns1&segmentTxId=1": http.StatusOK,
		"/getJournal?jid=ns2&segmentTxId=1": http.StatusOK,
		"/health":                           http.StatusOK,
	} {
		if got := get(t, base+url); got.status != want {
			t.Errorf("%s: %d want %d", url, got.status, want)
		}
	}
	if len(hanging) > 0 {
		t.Error("a third download of the journal has begun")
	}
	close(release)
	for range 5 {
		if got := <-done; got.status != http.StatusOK {
			t.Errorf("a download that has waited: %d", got.status)
		}
	}
}

// BenchmarkGetJournal sends a 16 MiB segment over loopback, with and without sendfile(2).
func BenchmarkGetJournal(b *testing.B) {
	for name, hidden := range map[string]bool{"sendfile": false, "copy": true} {
		b.Run(name, func(b *testing.B) {
			dir := b.TempDir()
			const size = 16 << 20
			if err := os.WriteFile(dir+"/edits_0000000000000000001-0000000000000000009", randomBytes(size), 0o600); err != nil {
				b.Fatal(err)
			}
			j := &journals{byID: map[string]journal{"ns1": {capturedInfo, dir}}}
			j.opened = func(_ *storage.SegmentReader, f *hookedFile) { f.noSendfile = hidden }
			s := httptest.NewServer(servlet.NewHandler(servlet.Config{Journals: j}))
			defer s.Close()
			client := newClient()
			b.SetBytes(size)
			b.ReportAllocs()
			for b.Loop() {
				resp, err := client.Get(s.URL + segmentURL)
				if err != nil {
					b.Fatal(err)
				}
				n, err := io.Copy(io.Discard, resp.Body)
				if n != size || err != nil || resp.StatusCode != http.StatusOK {
					b.Fatal(n, err)
				}
				_ = resp.Body.Close()
			}
		})
	}
}

// TestCopyToLocal: with CopyToLocal, local clients are served through a buffer and remote clients by sendfile(2). Both
// receive the same bytes.
func TestCopyToLocal(t *testing.T) {
	const size = 3<<20 + 17
	content := randomBytes(size)
	for name, c := range map[string]struct {
		content  []byte
		from     string // the client's address
		resize   int64  // of the file once it is open; 0: not
		visible  int64  // what readers may see of it; 0: all
		byKernel bool
	}{
		"here":                           {content: content, from: "127.0.0.1"},
		"a short one":                    {content: content[:5], from: "127.0.0.1"},
		"an empty one":                   {from: "127.0.0.1"},
		"shrinks":                        {content: content, from: "127.0.0.1", resize: 1<<20 + 3},
		"grows":                          {content: content, from: "127.0.0.1", resize: size + 1000},
		"another machine":                {content: content, from: "127.0.0.2", byKernel: true},
		"being written":                  {content: content, from: "127.0.0.1", visible: 1<<20 + 5},
		"being written, another machine": {content: content, from: "127.0.0.2", visible: 1<<20 + 5, byKernel: true},
		"being written and cut off":      {content: content, from: "127.0.0.1", visible: 1<<20 + 5, resize: 1<<20 + 3},
		"being written and cut off behind the end": {content: content, from: "127.0.0.1", visible: 1<<20 + 5, resize: 1<<20 + 9},
	} {
		t.Run(name, func(t *testing.T) {
			j, path := oneSegment(t, c.content)
			want := bytes.Clone(c.content)
			if c.resize > 0 {
				padFrom(want, c.resize)
			}
			if c.visible > 0 {
				padFrom(want, c.visible)
			}
			j.opened = func(r *storage.SegmentReader, _ *hookedFile) {
				if c.visible > 0 {
					r.Visible = c.visible
				}
				if c.resize == 0 {
					return
				}
				if err := os.Truncate(path, c.resize); err != nil {
					t.Error(err)
				}
			}
			base, spy := serveSpied(t, servlet.Config{Journals: j, CopyToLocal: true})
			dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(c.from)}}
			client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: dialer.DialContext}}
			resp, err := client.Get(base + segmentURL)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = resp.Body.Close() }()
			got, err := io.ReadAll(resp.Body)
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("%d bytes, %v; want %d others", len(got), err, len(want))
			}
			if byKernel := spy.byFile.Load() > 0; byKernel != c.byKernel {
				t.Errorf("%d bytes were sent as a file", spy.byFile.Load())
			}
		})
	}
}

// padFrom overwrites content[from:] with 0xFF padding.
func padFrom(content []byte, from int64) {
	for i := from; i < int64(len(content)); i++ {
		content[i] = 0xFF
	}
}
