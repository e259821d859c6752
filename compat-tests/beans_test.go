package compat_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// TestBeans_ChangeLikeJava: after the same calls, each attribute of Hadoop's beans in /jmx that changes on a Java
// JournalNode changes comparably on gojn. The attributes that known monitoring tools read are present.
func TestBeans_ChangeLikeJava(t *testing.T) {
	onReleases(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		keys := hadoop.Properties{"hadoop.security.authorization": "true", "dfs.ha.tail-edits.in-progress": "true"}
		ours := must(site.JournalNode("beans-ours", kindUnderTest(), journalnode(t), keys.With(sameRelease(site.Install))))(t)
		java := must(site.JournalNode("beans-java", hadoop.Java, "", keys))(t)
		nodes := []*hadoop.JournalNode{ours, java}
		moves := []attributeChanges{{}, {}}
		for i, j := range nodes {
			admitRoot(t, j)
			check(t, j.Start(ctx))
			moves[i].read(t, ctx, j)
			// Count from 0, because the node may not yet have seen the end of the connection with which Start probed it.
			delete(moves[i], "RpcActivityForPort NumOpenConnections")
		}
		for _, j := range nodes {
			exerciseNode(t, ctx, j, site.Install.Release.Version != hadoop.Hadoop277.Version)
		}
		// Java refreshes /jmx every ten seconds, and the shortest latency window is sixty seconds.
		for shown := false; !shown; {
			sleep(t, ctx, 11*time.Second)
			shown = true
			for i, j := range nodes {
				moves[i].read(t, ctx, j)
				shown = shown && moves[i].delta("Journal-ns1 Syncs60sNumOps") > 0
			}
		}
		moved := 0
		for _, name := range slices.Sorted(maps.Keys(moves[1])) {
			got, want := moves[0].delta(name), moves[1].delta(name)
			if want != 0 {
				moved++
			}
			if strings.HasSuffix(name, "TimeMax") { // The slowest request may have come before the first reading.
				got = moves[0][name].farthest
			}
			if got != want && !slices.Contains(notMeasured, name) && !similarChange(name, got, want) {
				t.Errorf("%s: ours moved by %v, Java's by %v", name, got, want)
			}
		}
		t.Logf("%d attributes have moved", moved)
		if !isControlRun() { // No single Java release has all the attributes that these tools read.
			checkConsumers(t, ctx, ours, java)
		}
	})
}

// admitRoot restricts RPC access to the group root, so that the node has to look up groups.
func admitRoot(t *testing.T, j *hadoop.JournalNode) {
	t.Helper()
	const policy = "<configuration><property><name>security.qjournal.service.protocol.acl</name><value> root</value></property></configuration>"
	check(t, os.WriteFile(filepath.Join(j.ConfDir(), "hadoop-policy.xml"), []byte(policy), 0o644))
}

// notMeasured lists the timings that gojn does not measure, because the goroutine that reads a call also queues it.
var notMeasured = []string{"RpcActivityForPort RpcEnQueueTimeAvgTime"}

// sleep sleeps for d, and fails the test if ctx is done first.
func sleep(t *testing.T, ctx context.Context, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-ctx.Done():
		t.Fatal(context.Cause(ctx))
	}
}

// attributeChanges records, for each numeric bean attribute, the first value seen and the value farthest from it. The
// JVM's own metrics are excluded.
type attributeChanges map[string]struct{ first, farthest float64 }

func (m attributeChanges) delta(name string) float64 { return m[name].farthest - m[name].first }

func (m attributeChanges) read(t *testing.T, ctx context.Context, j *hadoop.JournalNode) {
	t.Helper()
	var page struct{ Beans []map[string]any }
	check(t, json.Unmarshal([]byte(mustGetBody(t, ctx, j, "/jmx?qry=Hadoop:*")), &page))
	begins := len(m) == 0
	for _, b := range page.Beans {
		if b["tag.Context"] == nil || b["tag.Context"] == "jvm" {
			continue
		}
		for attr, value := range b {
			n, isNumber := value.(float64)
			if !isNumber {
				continue
			}
			name := withoutPort.ReplaceAllString(b["modelerType"].(string), "$1") + " " + attr
			seen := m[name]
			if begins {
				seen.first, seen.farthest = n, n
			} else if math.Abs(n-seen.first) > math.Abs(seen.farthest-seen.first) {
				seen.farthest = n
			}
			m[name] = seen
		}
	}
}

var withoutPort = regexp.MustCompile(`(ForPort|HttpServer2-)\d+$`)

// mustGetBody returns the response body for path, and fails the test unless the status is 200.
func mustGetBody(t *testing.T, ctx context.Context, j *hadoop.JournalNode, path string) string {
	t.Helper()
	resp, err := http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+j.HTTP+path, nil))(t))
	check(t, err)
	defer resp.Body.Close()
	body := must(io.ReadAll(resp.Body))(t)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("%s of %s: %s", path, j.Name, resp.Status)
	}
	return string(body)
}

// similarChange reports whether an attribute has changed comparably on gojn and on the Java JournalNode. Most counters
// must match exactly.
func similarChange(name string, ours, java float64) bool {
	switch {
	case strings.HasPrefix(name, "MetricsSystem,"):
		return ours > 0 // Java serves /jmx before it has registered all its sources.
	case regexp.MustCompile(`AvgTime|Latency|Time(Max|Mean|StdDev|Total)|StatsOnMs|PerSecond`).MatchString(name):
		return ours != 0
	case strings.HasSuffix(name, "LastJournalTimestamp"):
		return math.Abs(ours-java) < float64(time.Minute.Milliseconds())
	case strings.HasSuffix(name, "BytesTotal"), strings.HasSuffix(name, "SentBytes"):
		return ours > 0 // The web pages differ in size, and Java's exceptions include stack traces.
	case strings.HasSuffix(name, "ReceivedBytes"):
		return ours > java/2 && ours < java*2
	case strings.HasPrefix(name, "HttpServer2-"):
		return math.Abs(ours-java) <= 2 // Allow for responses in flight.
	}
	return ours == java
}

// exerciseNode sends a variety of valid and invalid RPCs and HTTP requests to j, so that its metrics change.
func exerciseNode(t *testing.T, ctx context.Context, j *hadoop.JournalNode, hasCache bool) {
	t.Helper()
	conn := must(wire.Dial(ctx, j.RPC, wire.QJournalProtocol, "root"))(t)
	defer conn.Close()
	s := &script{jid: "ns1"}
	s.format("format", hadoop34Namespace, false)
	s.newEpoch("newEpoch", hadoop34Namespace, 1)
	s.start("start", s.info(1, -1), 1)
	for tx := int64(1); tx <= 20; tx++ {
		s.journal("journal", s.info(1, tx-1), 1, tx, 1)
	}
	if hasCache {
		for _, since := range []int64{1, 21, 500} {
			s.add("edits", "getJournaledEdits", s.id().Int(2, since).Int(3, 100))
		}
	}
	s.journal("journal with a gap", s.info(1, -1), 1, 50, 1)
	s.journal("journal while lagging", s.info(1, 30), 1, 21, 2)
	s.add("heartbeat", "heartbeat", s.info(1, 30))
	s.finalize("finalize", s.info(1, -1), 1, 22)
	s.start("start while lagging", s.info(1, 30), 23)
	s.newEpoch("a promise that was made", hadoop34Namespace, 1)
	s.newEpoch("newEpoch 2", hadoop34Namespace, 2)
	s.prepare("prepareRecovery", s.info(2, -1), 1)
	s.manifest("manifest", 1, true)
	s.add("state", "getJournalState", s.id())
	s.add("isFormatted", "isFormatted", s.id())
	for _, call := range s.steps {
		var refused *wire.RemoteError
		if _, err := conn.Call(call.method, call.request); err != nil && !errors.As(err, &refused) {
			t.Fatalf("%s: %s: %v", j.Name, call.label, err)
		}
	}
	storage := fmt.Sprintf("&storageInfo=%d:%d:%d:%s", hadoop34Namespace.LayoutVersion, hadoop34Namespace.NamespaceID, hadoop34Namespace.CTime, hadoop34Namespace.ClusterID)
	for _, path := range []string{"/conf", "/stacks", "/getJournal?jid=ns1&segmentTxId=1" + storage} {
		mustGetBody(t, ctx, j, path)
	}
	for _, path := range []string{"/nosuch", "/getJournal?jid=ns1"} {
		resp, err := http.Get("http://" + j.HTTP + path)
		check(t, err)
		check(t, resp.Body.Close())
	}
}
