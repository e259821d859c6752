package daemon

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
	"gojn/servlet"
	"gojn/storage/vfs"
)

// testBandwidthSetting checks that downloads are throttled, and that the default limit depends on the Hadoop release.
func testBandwidthSetting(t *testing.T) {
	n, _ := startNode(t, "dfs.image.transfer.bandwidthPerSec", "512k")
	c := nodetest.Dial(t, n.addr(), "j1")
	c.Write(4, 64<<10)
	nodetest.Must(t, c.Finalize(1, 4))
	began := time.Now()
	resp, body := nodetest.Get(t, n.webURL+"/getJournal?jid=j1&segmentTxId=1")
	if took := time.Since(began); resp.StatusCode != 200 || len(body) < 256<<10 || took < 200*time.Millisecond {
		t.Errorf("%s, %d bytes in %v at 512 KiB a second", resp.Status, len(body), took)
	}
	for release, want := range map[string]int64{"2.7": 0, "3.4": 50 << 20} {
		settings, conf := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "gojn.compat.release", release))
		if got := n.handlerConfig(settings, conf, logging.NewLogger(io.Discard)).Bandwidth; got != want {
			t.Errorf("%s: %d bytes a second, want %d", release, got, want)
		}
	}
}

// testTransferTimeoutSetting checks that a recovery's download from an unresponsive peer times out.
func testTransferTimeoutSetting(t *testing.T) {
	silent := nodetest.Listen(t)
	n, _ := startNode(t, "dfs.image.transfer.timeout", "50")
	c := nodetest.Dial(t, n.addr(), "j1")
	nodetest.Must(t, c.Format())
	c.NewEpoch()
	err := c.Call("acceptRecovery", &pb.AcceptRecoveryRequestProto{ReqInfo: c.NextRequestInfo(), StateToAccept: nodetest.SegmentState(1, 3, true),
		FromURL: new("http://" + silent.Addr().String() + "/getJournal?jid=j1&segmentTxId=1")}, &pb.AcceptRecoveryResponseProto{})
	var remote *hadooprpc.RemoteError
	if !errors.As(err, &remote) || remote.Class != "java.net.SocketTimeoutException" {
		t.Errorf("%v", err)
	}
	for value, want := range map[string]time.Duration{"50": 50 * time.Millisecond, "0": hadoopconf.Forever, "-1": hadoopconf.Forever} {
		settings, _ := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.image.transfer.timeout", value))
		config := testOptions.nodeConfig(settings, vfs.OS(), &security.Fetchers{}, logging.NewLogger(io.Discard), "", n.rpcAddr)
		f, ok := config.Fetcher.(*servlet.Fetcher)
		if !ok || f.ConnectTimeout != want || f.ReadTimeout != want {
			t.Errorf("%s: %+v", value, config.Fetcher)
		}
	}
}

// testHTTPIdleSetting checks that idle connections are closed after the timeout, and that a stalled download is allowed
// at least as long. Jetty uses one timeout for both, which HDFS-15719 raised for NameNodes that pause during a
// download. Package servlet tests that StallTimeout is enforced.
func testHTTPIdleSetting(t *testing.T) {
	n, _ := startNode(t, "hadoop.http.idle_timeout.ms", "50")
	c, err := net.Dial("tcp", strings.TrimPrefix(n.webURL, "http://"))
	nodetest.Must(t, err)
	defer func() { c.Close() }()
	nodetest.Must(t, c.SetDeadline(time.Now().Add(nodetest.Timeout)))
	_, err = io.WriteString(c, "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
	nodetest.Must(t, err)
	r := bufio.NewReader(c)
	resp, err := http.ReadResponse(r, nil)
	nodetest.Must(t, err)
	_, err = io.Copy(io.Discard, resp.Body)
	nodetest.Must(t, errors.Join(err, resp.Body.Close()))
	if _, err := r.ReadByte(); !errors.Is(err, io.EOF) {
		t.Errorf("%v, want the end of the connection", err)
	}
	for value, want := range map[string]struct{ idle, stall time.Duration }{
		"0": {hadoopconf.Forever, hadoopconf.Forever}, "-1": {hadoopconf.Forever, hadoopconf.Forever}, "1000": {time.Second, time.Minute},
		"60000": {time.Minute, time.Minute}, "600000": {10 * time.Minute, 10 * time.Minute},
	} {
		settings, conf := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.http.idle_timeout.ms", value))
		stall := n.handlerConfig(settings, conf, logging.NewLogger(io.Discard)).StallTimeout
		if idle := hadoopconf.OrForever(settings.HTTP.IdleTimeout); idle != want.idle || stall != want.stall {
			t.Errorf("%s: idle %v, stall %v, want %v", value, idle, stall, want)
		}
	}
}

func testHeaderSizeSetting(t *testing.T) {
	big := strings.Repeat("x", 16<<10)
	for _, c := range []struct {
		keys []string
		want int
	}{{nil, 200}, {[]string{"hadoop.http.max.request.header.size", "1000"}, 431}} {
		n, _ := startNode(t, c.keys...)
		if resp, _ := nodetest.Get(t, n.webURL+"/livez", "X-Big", big); resp.StatusCode != c.want {
			t.Errorf("%q: %s, want %d", c.keys, resp.Status, c.want)
		}
	}
}

// testHTTPHeadersSetting checks that configured headers appear in every response. As in Java (HttpServer2.setHeaders),
// they override the default headers, but not response-specific headers such as Content-Length.
func testHTTPHeadersSetting(t *testing.T) {
	n, _ := startNode(t, "hadoop.http.header.X-Who", "me, myself", "hadoop.http.header.X-XSS-PROTECTION", "0",
		"hadoop.http.header.Content-Length", "1", "hadoop.http.header.X-Content-Type-Options", "sniff")
	nodetest.Dial(t, n.addr(), "j1").Write(3, 100)
	for _, path := range []string{"/livez", "/jmx", "/conf", "/nowhere", "/getJournal?jid=j1&segmentTxId=1&inProgressOk=true"} {
		resp, body := nodetest.Get(t, n.webURL+path, "Accept-Encoding", "identity") // net/http would ask for gzip
		h := resp.Header
		if h.Get("X-Who") != "me, myself" || h.Get("X-XSS-Protection") != "0" || h.Get("X-Content-Type-Options") != "sniff" {
			t.Errorf("%s: %v", path, h)
		}
		if len(body) < 2 || int64(len(body)) != resp.ContentLength {
			t.Errorf("%s: %d bytes, Content-Length %d", path, len(body), resp.ContentLength)
		}
	}
	plain, _ := startNode(t)
	if resp, _ := nodetest.Get(t, plain.webURL+"/livez"); resp.Header.Get("X-XSS-Protection") != "1; mode=block" {
		t.Errorf("without the key: %v", resp.Header)
	}
}

// testXFrameSetting checks that every response, including errors, has an X-Frame-Options header, unless the header is
// disabled or the release is 2.7. As in Java (HttpServer2.setHeaders), hadoop.http.header.X-Frame-Options takes
// precedence.
func testXFrameSetting(t *testing.T) {
	for _, c := range []struct {
		keys []string
		want []string
	}{
		{nil, []string{"SAMEORIGIN"}},
		{[]string{"dfs.xframe.value", "DENY"}, []string{"DENY"}},
		{[]string{"dfs.xframe.value", "ALLOW-FROM"}, []string{"ALLOW-FROM"}},
		{[]string{"dfs.xframe.enabled", "false"}, nil},
		{[]string{"gojn.compat.release", "2.7"}, nil},
		{[]string{"dfs.xframe.value", "DENY", "hadoop.http.header.X-Frame-Options", "mine"}, []string{"mine"}},
	} {
		n, _ := startNode(t, c.keys...)
		nodetest.Dial(t, n.addr(), "j1").Write(3, 100)
		for _, path := range []string{"/", "/jmx", "/nowhere", "/getJournal?jid=j1&segmentTxId=1&inProgressOk=true"} {
			if resp, _ := nodetest.Get(t, n.webURL+path); !slices.Equal(resp.Header.Values("X-FRAME-OPTIONS"), c.want) {
				t.Errorf("%q %s: %q, want %q", c.keys, path, resp.Header.Values("X-FRAME-OPTIONS"), c.want)
			}
		}
	}
}

// testNaNFilterSetting checks that the NaN filter setting reaches the handler. A healthy node has no NaN values, so
// package servlet tests the filtering itself.
func testNaNFilterSetting(t *testing.T) {
	n, _ := startNode(t)
	for value, want := range map[string]bool{"true": true, "false": false} {
		settings, conf := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), "hadoop.http.jmx.nan-filter.enabled", value))
		if got := n.handlerConfig(settings, conf, logging.NewLogger(io.Discard)).FilterNaN; got != want {
			t.Errorf("%s: filters %t", value, got)
		}
	}
}
