package timeouts

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/nodeset"
	"gojn/storage/storagetest/frame"
)

// oversizedSegmentBytes is a segment size that exceeds the socket buffers, so that a paused reader blocks the node's
// response.
const oversizedSegmentBytes = 16_000_000

// beginDownload connects, sleeps for pause, and requests the first segment with a cookie of the given size. It returns
// the unread response body.
func beginDownload(t *testing.T, n *hadoop.JournalNode, pause time.Duration, cookie int) (body io.Reader, err error) {
	t.Helper()
	conn := must(net.Dial("tcp", n.HTTP))(t)
	t.Cleanup(func() { _ = conn.Close() })
	check(t, conn.SetDeadline(time.Now().Add(5*time.Minute)))
	time.Sleep(pause)
	padding := strings.Repeat("x", cookie)
	if _, err := fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: jn\r\nCookie: a=%s\r\n\r\n", isolated.SegmentURLPath(1), padding); err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil) //nolint:bodyclose // the connection is closed
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, errors.New(resp.Status)
	}
	return resp.Body, nil
}

// TestTimeouts_ManyDownloads: a NameNode starts and takes over while each node has 100 downloads whose readers pause.
func TestTimeouts_ManyDownloads(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		d := hacluster.NewDeadlineCluster(t, ctx, site)
		d.ConfigurePeers(hadoop.Properties{"hadoop.http.idle_timeout.ms": "300000"})
		d.Begin()
		check(t, errors.Join(d.WriteBallast(oversizedSegmentBytes), d.RollEdits(), d.Write()))
		for _, j := range d.Journals {
			var refused error
			for range 100 {
				_, err := beginDownload(t, j, 0, 0)
				refused = cmp.Or(refused, err)
			}
			if refused != nil {
				t.Errorf("%s: %v", j.Name, refused)
			}
			t.Logf("%s has %d MiB", j.Name, must(j.ResidentBytes())(t)>>20)
		}
		d.Step("the NameNode's start", d.RestartNameNode)
		d.TakeOver()
	})
}

// TestTimeouts_SlowReaders: both implementations serve a client that sends its request late, a large header if Hadoop's
// property allows it, and, for Hadoop 2, a reader that pauses for a long time.
func TestTimeouts_SlowReaders(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		type reader struct {
			before, within time.Duration
			cookie         int
		}
		readers := []reader{{before: 15 * time.Second}, {cookie: 90_000}}
		if strings.HasPrefix(site.Install.Release.Version, "2.") {
			readers = []reader{{before: 80 * time.Second}, {within: 80 * time.Second}}
		}
		var reading sync.WaitGroup
		defer reading.Wait()
		for _, kind := range []hadoop.Kind{hadoop.Java, harness.KindUnderTest()} {
			keys := hadoop.Properties{"gojn.compat.release": site.Install.Release.Version, "hadoop.http.max.request.header.size": "131072"}
			q := nodeset.StartBareQuorum(t, harness.NewSite(t, ctx, site.Install.Release), kind, keys, "")
			w := q.TakeOver(0)
			check(t, q.Begin(w, 1))
			const opSetXAttr, parts = 43, 16
			for txid := int64(2); txid < 2+parts; txid++ {
				check(t, q.Send(w, txid, frame.Encode(opSetXAttr, txid, make([]byte, oversizedSegmentBytes/parts))))
			}
			check(t, q.End(w, 2+parts))
			for _, r := range readers {
				reading.Go(func() {
					body, err := beginDownload(t, q.Nodes[0], r.before, r.cookie)
					if err == nil {
						time.Sleep(r.within)
						_, err = io.Copy(io.Discard, body)
					}
					if err != nil {
						t.Errorf("%s, %+v: %v", kind, r, err)
					}
				})
			}
		}
	})
}
