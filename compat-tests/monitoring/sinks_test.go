package monitoring

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/testing/nodetest"
)

// sinksFile is the metrics configuration of both nodes. The included file names each node's own collectors. The sink
// named Capital does not find its filename setting, because of the capital letter.
const sinksFile = `include = places.properties
package = org.apache.hadoop.metrics2
*.period = 1
*.sink.graphite.class = ${package}.sink.GraphiteSink
journalnode.sink.graphite.server_host = 127.0.0.1
journalnode.sink.graphite.server_port = ${carbon}
journalnode.sink.graphite.metrics_prefix = site.jn
journalnode.sink.graphite.metrics_prefix = ignored
journalnode.sink.graphite.record.filter.exclude = rpcdetailed
journalnode.sink.statsd.class = ${package}.sink.StatsDSink
journalnode.sink.statsd.server.host = 127.0.0.1
journalnode.sink.statsd.server.port = ${statsd}
journalnode.sink.statsd.service.name = jn
journalnode.sink.statsd.host.name = ignored
journalnode.sink.statsd.source.filter.exclude = RpcDetailed*
journalnode.sink.*.class = ${package}.sink.FileSink
journalnode.sink.all.filename = ${out}/all
journalnode.sink.context.filename = ${out}/context
journalnode.sink.context.context = dfs, jvm
journalnode.sink.glob.filename = ${out}/glob
journalnode.sink.glob.source.filter.include = {Journal-n?1\,Ugi[!x]etrics}
journalnode.sink.glob.source.filter.exclude = *
journalnode.sink.glob.metric.filter.include = Syncs60s*
journalnode.sink.glob.metric.filter.exclude = Syncs*, Txns*
journalnode.sink.regex.filename = ${out}/regex
*.sink.regex.metric.filter.class = ${package}.filter.RegexFilter
journalnode.sink.regex.metric.filter.include = Syncs\\d+sNumOps|\
    Rpc.*Time
journalnode.sink.tags.filename = ${out}/tags
journalnode.sink.tags.record.filter.include.tags = Context:ugi, ProcessName:Journal*
*.sink.tags.metric.filter.exclude = *
journalnode.sink.Capital.filename = ${out}/capital
JournalNode.sink.prefix.filename = ${out}/prefix
journalnode.*.source.filter.exclude = {HttpServer2*\,MetricsSystem*}
journalnode.source.metric.filter.exclude = BytesWritten
journalnode.source.JvmMetrics.description = it has filters of its own
journalnode.source.jvmmetrics.metric.filter.exclude = MemNonHeap*
`

const carbonConf = `[cache]
STORAGE_DIR = DIR
LOCAL_DATA_DIR = DIR/whisper
USER =
MAX_CREATES_PER_MINUTE = inf
ENABLE_TAGS = False
CARBON_METRIC_INTERVAL = 0
LINE_RECEIVER_INTERFACE = 127.0.0.1
LINE_RECEIVER_PORT = PORT
PICKLE_RECEIVER_INTERFACE = 127.0.0.1
PICKLE_RECEIVER_PORT = 0
CACHE_QUERY_INTERFACE = 127.0.0.1
CACHE_QUERY_PORT = 0
`

var (
	// notSent matches the metrics that gojn does not send, according to the manual.
	notSent = regexp.MustCompile(`[. ](Sink_|Gc(Count|TimeMillis).)`)
	// gojnOnlyMetrics matches Go's garbage collector, the log counters that 3.x lacks, and methods that Java reports
	// only after their first call.
	gojnOnlyMetrics = regexp.MustCompile(`[. ](Gc(Count|TimeMillis)Concurrent|Log(Fatal|Error|Warn|Info)|\w*(FromJournal|GetStorageInfo))`)
	// emptyRecordDifference matches a difference in a record without metrics, which a node writes only if a period ends
	// before its first RPC.
	emptyRecordDifference = regexp.MustCompile(`: all rpcdetailed\..* $`)
	// nodeSpecificParts matches the parts of names that vary between nodes or over time.
	nodeSpecificParts = regexp.MustCompile(`(port=)\d+|(PerUser=)\{[^}]*\}`)
	// deterministicMetrics matches the metrics whose values are compared.
	deterministicMetrics = regexp.MustCompile(`(TxnsWritten|BatchesWritten|LastWrittenTxId|LastPromisedEpoch)$`)
)

// TestSinks_MatchJava: given the same configuration and calls, gojn sends the same metric names as the Java JournalNode
// to Graphite, StatsD, and files, and applies the same filters.
func TestSinks_MatchJava(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		_, err := exec.LookPath("carbon-cache")
		if err != nil {
			err = fmt.Errorf("%w: scripts/setup-server.sh carbon installs it", err)
		}
		harness.SkipIfMissing(t, err)
		ours, java := startSinks(t, ctx, site, "ours", harness.KindUnderTest()), startSinks(t, ctx, site, "java", hadoop.Java)
		var problems []string
		var want map[string]bool
		for range 60 { // Each period adds more metrics, and carbon creates its files one at a time.
			harness.Sleep(t, ctx, time.Second)
			want = java.received(t)
			if problems = sinkDifferences(ours.received(t), want, site.Install.Release); len(problems) == 0 {
				break
			}
		}
		if len(problems) > 0 {
			t.Errorf("%d differences:\n%s", len(problems), strings.Join(problems[:min(len(problems), 100)], "\n"))
		}
		t.Logf("%d names have come from Java's node", len(want))
	})
}

func sinkDifferences(ours, java map[string]bool, release hadoop.Release) (problems []string) {
	names := slices.Sorted(maps.Keys(java))
	old := release.Version == hadoop.Hadoop277.Version
	sinks := []string{"carbon .*TxnsWritten$", "all .*TxnsWritten=22", "context", "glob", "regex", "tags"}
	if !old { // 2.7 has no StatsDSink
		sinks = append(sinks, "statsd .*TxnsWritten=22")
	}
	for _, sink := range sinks {
		if !slices.ContainsFunc(names, regexp.MustCompile("^"+sink).MatchString) {
			problems = append(problems, "Java's node has sent nothing like "+sink)
		}
	}
	known := map[string]bool{}
	for _, name := range names {
		if known[metricOf(name)] = true; !ours[name] && !notSent.MatchString(name) {
			problems = append(problems, "missing: "+name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(ours)) {
		// gojn reports the attributes of 3.x even when it imitates 2.7. It must add nothing else, especially not
		// metrics that a filter excludes.
		later := old && (strings.HasPrefix(name, "statsd ") || !known[metricOf(name)])
		if !java[name] && !gojnOnlyMetrics.MatchString(name) && !later {
			problems = append(problems, "only ours: "+name)
		}
	}
	return slices.DeleteFunc(problems, emptyRecordDifference.MatchString)
}

func metricOf(name string) string { return name[strings.LastIndexAny(name, ". ")+1:] }

// collectors holds the destinations of one node's metrics.
type collectors struct {
	dir    string
	statsd *nodetest.Log
}

func startSinks(t *testing.T, ctx context.Context, site *hadoop.Site, name string, kind hadoop.Kind) *collectors {
	t.Helper()
	c := &collectors{dir: filepath.Join(site.Dir, "collectors-"+name), statsd: nodetest.NewLog()}
	check(t, os.MkdirAll(filepath.Join(c.dir, "out"), 0o700))
	address := nodetest.FreePort(t)
	_, port, _ := net.SplitHostPort(address)
	nodetest.WriteFile(t, filepath.Join(c.dir, "carbon.conf"),
		strings.NewReplacer("= DIR", "= "+c.dir, "= PORT", "= "+port).Replace(carbonConf))
	nodetest.WriteFile(t, filepath.Join(c.dir, "storage-schemas.conf"), "[all]\npattern = .*\nretentions = 1s:5m\n")
	must(site.Shell("carbon-"+name, c.dir, `exec carbon-cache --config=carbon.conf --pidfile="$PWD/pid" --debug start`,
		"GRAPHITE_ROOT="+c.dir))(t)
	nodetest.Poll(t, "carbon listens", func() bool { // Java abandons a sink that is unreachable at startup.
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	udp := must(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
	check(t, udp.SetReadBuffer(1<<20))
	t.Cleanup(func() { _ = udp.Close() })
	go func() {
		for buf := make([]byte, 1<<16); ; {
			n, err := udp.Read(buf)
			if err != nil {
				return
			}
			fmt.Fprintf(c.statsd, "%s\n", buf[:n])
		}
	}()
	sameRelease := harness.SameRelease(site.Install)
	keys := hadoop.Properties{"gojn.compat.monitoring": "true", "dfs.ha.tail-edits.in-progress": "true"}.With(sameRelease)
	j := must(site.JournalNode("sinks-"+name, kind, harness.Binary(t), keys))(t)
	nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "hadoop-metrics2-journalnode.properties"), sinksFile)
	nodetest.WriteFile(t, filepath.Join(j.ConfDir(), "places.properties"),
		fmt.Sprintf("carbon = %s\nstatsd = %d\nout = %s/out\n", port, udp.LocalAddr().(*net.UDPAddr).Port, c.dir))
	check(t, j.Start(ctx))
	exerciseNode(t, ctx, j, site.Install.Release.Version != hadoop.Hadoop277.Version)
	return c
}

var (
	statsDLine = regexp.MustCompile(`^([^:\s]+):(-?[\d.E-]+)(\|[cg])$`)
	fileLine   = regexp.MustCompile(`^\d{13} (\S+): (Context=.*|port=.*)\n$`)
	fileTags   = regexp.MustCompile(`^(.*Hostname=[^,]*)(?:, (.*))?$`)
)

// received returns the metric names received so far, each prefixed with its sink. The metrics whose values are compared
// include their latest value.
func (c *collectors) received(t *testing.T) map[string]bool {
	t.Helper()
	values := map[string]string{}
	add := func(name, value, kind string) {
		if !deterministicMetrics.MatchString(name) || value == "" {
			value = ""
		} else {
			value = "=" + value
		}
		values[nodeSpecificParts.ReplaceAllString(name, "$1$2")] = value + kind
	}
	_ = fs.WalkDir(os.DirFS(filepath.Join(c.dir, "whisper")), ".", func(path string, _ fs.DirEntry, _ error) error {
		if name, ok := strings.CutSuffix(path, ".wsp"); ok {
			add("carbon "+strings.ReplaceAll(name, "/", "."), "", "")
		}
		return nil // The directory does not exist until the first metric arrives.
	})
	for _, line := range c.statsd.Lines() {
		m := statsDLine.FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		if m == nil {
			t.Fatalf("StatsD got %q", line)
		}
		add("statsd "+m[1], m[2], m[3])
	}
	for _, file := range must(filepath.Glob(filepath.Join(c.dir, "out", "*")))(t) {
		for line := range strings.Lines(string(must(os.ReadFile(file))(t))) {
			m := fileLine.FindStringSubmatch(line)
			if m == nil && strings.HasSuffix(line, "\n") {
				t.Fatalf("%s got %q", file, line)
			} else if m == nil {
				continue // The line is still being written.
			}
			parts := fileTags.FindStringSubmatch(m[2])
			for metric := range strings.SplitSeq(parts[2], ", ") {
				name, value, _ := strings.Cut(metric, "=")
				add(strings.Join([]string{filepath.Base(file), m[1], parts[1], name}, " "), value, "")
			}
		}
	}
	all := map[string]bool{}
	for name, value := range values {
		all[name+value] = true
	}
	return all
}
