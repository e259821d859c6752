package monitoring

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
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
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// TestBeans_ChangeLikeJava: after the same calls, each attribute of Hadoop's beans in /jmx that changes on a Java
// JournalNode changes comparably on gojn. The attributes that known monitoring tools read are present.
func TestBeans_ChangeLikeJava(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		keys := hadoop.Properties{"hadoop.security.authorization": "true", "dfs.ha.tail-edits.in-progress": "true"}
		ours := must(site.JournalNode("beans-ours", harness.KindUnderTest(), harness.Binary(t),
			keys.With(harness.SameRelease(site.Install))))(t)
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
			harness.Sleep(t, ctx, 11*time.Second)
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
		if !harness.IsControlRun() { // No single Java release has all the attributes that these tools read.
			checkConsumers(t, ctx, ours, java)
		}
	})
}

// admitRoot restricts RPC access to the group root, so that the node has to look up groups.
func admitRoot(t *testing.T, j *hadoop.JournalNode) {
	t.Helper()
	const policy = "<configuration><property><name>security.qjournal.service.protocol.acl</name>" +
		"<value> root</value></property></configuration>"
	check(t, os.WriteFile(filepath.Join(j.ConfDir(), "hadoop-policy.xml"), []byte(policy), 0o644))
}

// notMeasured lists the timings that gojn does not measure, because the goroutine that reads a call also queues it.
var notMeasured = []string{"RpcActivityForPort RpcEnQueueTimeAvgTime"}

// attributeChanges records, for each numeric bean attribute, the first value seen and the value farthest from it. The
// JVM's own metrics are excluded.
type attributeChanges map[string]struct{ first, farthest float64 }

func (m attributeChanges) delta(name string) float64 { return m[name].farthest - m[name].first }

func (m attributeChanges) read(t *testing.T, ctx context.Context, j *hadoop.JournalNode) {
	t.Helper()
	var page struct{ Beans []map[string]any }
	check(t, json.Unmarshal([]byte(nodeset.MustGetBody(t, ctx, j, "/jmx?qry=Hadoop:*")), &page))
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
	s := &nodeset.Script{JID: "ns1"}
	s.Format("format", nodeset.Hadoop34Namespace, false)
	s.NewEpoch("newEpoch", nodeset.Hadoop34Namespace, 1)
	s.Start("start", s.Info(1, -1), 1)
	for tx := int64(1); tx <= 20; tx++ {
		s.Journal("journal", s.Info(1, tx-1), 1, tx, 1)
	}
	if hasCache {
		for _, since := range []int64{1, 21, 500} {
			s.Add("edits", "getJournaledEdits", s.ID().Int(2, since).Int(3, 100))
		}
	}
	s.Journal("journal with a gap", s.Info(1, -1), 1, 50, 1)
	s.Journal("journal while lagging", s.Info(1, 30), 1, 21, 2)
	s.Add("heartbeat", "heartbeat", s.Info(1, 30))
	s.Finalize("finalize", s.Info(1, -1), 1, 22)
	s.Start("start while lagging", s.Info(1, 30), 23)
	s.NewEpoch("a promise that was made", nodeset.Hadoop34Namespace, 1)
	s.NewEpoch("newEpoch 2", nodeset.Hadoop34Namespace, 2)
	s.Prepare("prepareRecovery", s.Info(2, -1), 1)
	s.Manifest("manifest", 1, true)
	s.Add("state", "getJournalState", s.ID())
	s.Add("isFormatted", "isFormatted", s.ID())
	for _, call := range s.Steps {
		var refused *wire.RemoteError
		if _, err := conn.Call(call.Method, call.Request); err != nil && !errors.As(err, &refused) {
			t.Fatalf("%s: %s: %v", j.Name, call.Label, err)
		}
	}
	ns := nodeset.Hadoop34Namespace
	storage := fmt.Sprintf("&storageInfo=%d:%d:%d:%s", ns.LayoutVersion, ns.NamespaceID, ns.CTime, ns.ClusterID)
	for _, path := range []string{"/conf", "/stacks", "/getJournal?jid=ns1&segmentTxId=1" + storage} {
		nodeset.MustGetBody(t, ctx, j, path)
	}
	for _, path := range []string{"/nosuch", "/getJournal?jid=ns1"} {
		resp, err := http.Get("http://" + j.HTTP + path)
		check(t, err)
		check(t, resp.Body.Close())
	}
}
