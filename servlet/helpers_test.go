package servlet_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"gojn/internal/base/javaerr"
	"gojn/servlet"
	"gojn/storage"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// hookedFile is a vfs.File that wraps an *os.File and adds test hooks.
type hookedFile struct {
	*os.File
	noSendfile bool                                   // makes the OS method return nil
	readAt     func(p []byte, off int64) (int, error) // if set, replaces the file's ReadAt
	closed     chan struct{}
}

func (f *hookedFile) OS() *os.File {
	if f.noSendfile {
		return nil
	}
	return f.File
}
func (f *hookedFile) SyncData() error { return errors.New("read only") }
func (f *hookedFile) Lock() error     { return errors.New("read only") }
func (f *hookedFile) ReadAt(p []byte, off int64) (int, error) {
	if f.readAt != nil {
		return f.readAt(p, off)
	}
	return f.File.ReadAt(p, off)
}
func (f *hookedFile) Close() error {
	close(f.closed)
	return f.File.Close()
}

// journal is one fake journal: a namespace and a directory of segments.
type journal struct {
	info storage.StorageInfo
	dir  string
}

// journals is a fake servlet.Journals that returns the same errors as the Java JournalNode.
type journals struct {
	byID map[string]journal
	// opened, if set, may inspect or modify each reader before OpenSegment returns it.
	opened func(r *storage.SegmentReader, f *hookedFile)
	// identity, if set, supplies the result of Identity for valid journal IDs.
	identity func(ctx context.Context, jid string) (storage.StorageInfo, error)
	calls    sync.Map // set of calls received, such as "Identity ns1" or "OpenSegment ns1 1 true"
}

func (j *journals) Identity(ctx context.Context, jid string) (storage.StorageInfo, error) {
	j.calls.Store("Identity "+jid, true)
	if jid == "" || strings.HasPrefix(jid, ".") {
		return storage.StorageInfo{}, javaerr.New(javaerr.IllegalArgument, "bad journal id: %s", jid)
	}
	if j.identity != nil {
		return j.identity(ctx, jid)
	}
	return j.byID[jid].info, nil
}

func (j *journals) OpenSegment(_ context.Context, jid string, first storage.TxID, inProgressOk bool) (*storage.SegmentReader, error) {
	j.calls.Store(fmt.Sprintf("OpenSegment %s %d %v", jid, first, inProgressOk), true)
	entries, err := os.ReadDir(j.byID[jid].dir)
	if err != nil {
		return nil, javaerr.New(javaerr.IOException, "Invalid directory or I/O error occurred for dir: /data/jn/%s/current%.0w", jid, err)
	}
	for _, e := range entries {
		s := storage.Segment{Name: e.Name(), InProgress: strings.HasPrefix(e.Name(), "edits_inprogress_")}
		if s.InProgress {
			_, err = fmt.Sscanf(e.Name(), "edits_inprogress_%d", &s.First)
		} else {
			_, err = fmt.Sscanf(e.Name(), "edits_%d-%d", &s.First, &s.Last)
		}
		if err != nil || s.First != first || s.InProgress && !inProgressOk {
			continue
		}
		f, err := os.OpenFile(filepath.Join(j.byID[jid].dir, e.Name()), os.O_RDONLY, 0)
		if err != nil {
			return nil, err
		}
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}
		wrapped := &hookedFile{File: f, closed: make(chan struct{})}
		r := &storage.SegmentReader{Segment: s, File: wrapped, Size: info.Size(), Visible: info.Size()}
		if j.opened != nil {
			j.opened(r, wrapped)
		}
		return r, nil
	}
	return nil, fmt.Errorf("segment %d: %w", first, fs.ErrNotExist)
}

var capturedInfo = storage.StorageInfo{LayoutVersion: -63, NamespaceID: 1073741825, CTime: 1500000000000,
	ClusterID: "CID-11111111-2222-3333-4444-555555555555"}

// capturedJournal recreates journal ns1 as it was when the release's responses in testdata were recorded.
func capturedJournal(t *testing.T, release string) *journals {
	t.Helper()
	dir := t.TempDir()
	const done, open = "edits_0000000000000000001-0000000000000000003", "edits_inprogress_0000000000000000016"
	write(t, filepath.Join(dir, done), readFile(t, release+"/"+done))
	z, err := gzip.NewReader(bytes.NewReader(readFile(t, release+"/"+open+".gz")))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, open), text)
	return &journals{byID: map[string]journal{"ns1": {capturedInfo, dir}}}
}

// oneSegment creates journal ns1 with one finalized segment, txids 1-9, that holds content. It also returns the
// segment's path.
func oneSegment(t *testing.T, content []byte) (*journals, string) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "edits_0000000000000000001-0000000000000000009")
	write(t, path, content)
	return &journals{byID: map[string]journal{"ns1": {capturedInfo, dir}}}, path
}

// randomBytes returns n deterministic pseudorandom bytes.
func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(b) // never fails
	return b
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// serve starts a test server for conf and returns its base URL.
func serve(t *testing.T, conf servlet.Config) string {
	t.Helper()
	s := httptest.NewServer(servlet.NewHandler(conf))
	t.Cleanup(s.Close)
	return s.URL
}

// newClient returns a client that does not follow redirects or reuse connections.
func newClient() *http.Client {
	return &http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, DisableCompression: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

type response struct {
	status int
	header http.Header
	body   []byte
	err    error // error from reading the body
	length int64
}

func do(t *testing.T, method, url string, header ...string) response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := newClient().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if len(resp.TransferEncoding) > 0 {
		t.Errorf("%s: transfer encoding %v", url, resp.TransferEncoding)
	}
	return response{resp.StatusCode, resp.Header, body, err, resp.ContentLength}
}

func get(t *testing.T, url string, header ...string) response {
	t.Helper()
	return do(t, http.MethodGet, url, header...)
}

// fakeClock is a fake clock that advances only when Sleep is called.
type fakeClock struct {
	mu    sync.Mutex
	now   time.Time
	slept []time.Duration
	// onSleep, if set, is called by Sleep with the number of earlier sleeps.
	onSleep func(ctx context.Context, n int) error
}

func newClock() *fakeClock { return &fakeClock{now: time.UnixMilli(1795300290000)} }

func (c *fakeClock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *fakeClock) Sleep(ctx context.Context, d time.Duration) error {
	c.mu.Lock()
	n := len(c.slept)
	c.slept = append(c.slept, d)
	c.now = c.now.Add(d)
	hook := c.onSleep
	c.mu.Unlock()
	if hook != nil {
		return hook(ctx, n)
	}
	return ctx.Err()
}

func (c *fakeClock) total() (sum time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, d := range c.slept {
		sum += d
	}
	return sum
}

// rawRequest writes request to a new connection, and returns the connection and a reader for the response.
func rawRequest(t *testing.T, baseURL, request string) (net.Conn, *bufio.Reader) {
	t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(baseURL, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if _, err := io.WriteString(conn, request); err != nil {
		t.Fatal(err)
	}
	return conn, bufio.NewReader(conn)
}
