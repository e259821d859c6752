package admin

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
)

func periods(roll, tail string, more ...string) map[string]string {
	return nodetest.With(map[string]string{"dfs.ha.log-roll.period": roll, "dfs.ha.tail-edits.period": tail}, more...)
}

func TestTailerSettings(t *testing.T) {
	const backoff = "dfs.ha.tail-edits.period.backoff-max"
	for _, test := range []struct {
		conf map[string]string
		want Tailer // zero if the settings are not understood
	}{
		{periods("120", "60"), Tailer{Period: 180 * time.Second, AsksForRolls: true}},
		{periods(" 2M ", "60s", backoff, "-1"), Tailer{Period: 180 * time.Second, AsksForRolls: true}},
		{periods("0", "0ms", backoff, "10s"), Tailer{Period: 10 * time.Second, AsksForRolls: true}},
		{periods("-9999999d", "500ms"), Tailer{Period: 500 * time.Millisecond}},
		{periods("-1", "1d", "dfs.namenode.legacy-oiv-image.dir", "/oiv"), Tailer{Period: 24 * time.Hour, SavesLegacyImage: true}},
		{periods("365d", "0"), Tailer{Period: 365 * 24 * time.Hour, AsksForRolls: true}},
		{conf: periods("${roll}", "60")},
		{conf: periods("120", "")},
		{conf: periods("120", "60", backoff, "1sm")},
		{conf: periods("9223372036854775807", "60")},
	} {
		conf, _ := parseConf([]byte(nodetest.SiteXML(test.conf)))
		got, ok := parseTailerSettings(conf)
		if ok != (test.want != Tailer{}) || (ok && got != test.want) {
			t.Errorf("%v: %+v, %t", test.conf, got, ok)
		}
	}
}

// The age of a checkpoint is measured on the NameNode's clock, and a standby whose /conf cannot be used is never stalled.
func TestQueryTailer(t *testing.T) {
	clock := time.Now().Add(-24 * time.Hour).Truncate(time.Second).UTC()
	for _, test := range []struct {
		conf       map[string]string
		sinceLoad  time.Duration
		checkpoint time.Time
		want       Tailer
	}{
		{periods("-1", "5"), time.Hour, clock.Add(-time.Minute), Tailer{SinceLoad: time.Hour, SinceCheckpoint: time.Minute, Period: 5 * time.Second}},
		{periods("-1", "5"), time.Hour, time.Time{}, Tailer{SinceLoad: time.Hour, Period: 5 * time.Second}},
		{conf: periods("-1", "soon"), sinceLoad: time.Hour},
		{conf: nil, sinceLoad: time.Hour},
	} {
		beans := nodetest.NameNodeBeans{State: "standby", CheckpointTime: test.checkpoint, SinceLoad: test.sinceLoad, Conf: test.conf}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Date", clock.Format(http.TimeFormat))
			beans.ServeHTTP(w, r)
		}))
		defer server.Close()
		if got := pollNameNode(t.Context(), t, nodetest.FreePort(t), server.URL).Tailer; got != test.want {
			t.Errorf("%v: %+v", test.conf, got)
		}
	}
}

func TestNameNodeUnreachable(t *testing.T) {
	forbidden := httptest.NewServer(nodetest.NameNodeBeans{State: "forbidden"})
	defer forbidden.Close()
	closed, silent := nodetest.FreePort(t), nodetest.Listen(t).Addr().String()
	const undialable = "127.0.0.1:99999" // fails at once without a refusal, like a host without a route
	for _, test := range []struct {
		rpc, web string
		want     bool
	}{
		{silent, silent, true}, {closed, silent, true}, {undialable, undialable, true},
		{closed, closed, false}, {silent, closed, false}, {undialable, forbidden.URL, false},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		if test.web == silent {
			time.AfterFunc(100*time.Millisecond, cancel)
		}
		if n := pollNameNode(ctx, t, test.rpc, test.web); n.Unreachable != test.want {
			t.Errorf("%+v: %+v", test, n)
		}
		cancel()
	}
}

func pollNameNode(ctx context.Context, t *testing.T, rpc, web string) NameNode {
	c := openSite(t, "dfs.ha.namenodes.ns1", "a", "dfs.namenode.rpc-address.ns1.a", rpc, "dfs.namenode.http-address.ns1.a", web)
	return c.PollNameNodes(ctx, c.Journals[0])[0]
}
