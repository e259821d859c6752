package daemon

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// TestMetricsSinks: sinks receive metrics only if gojn.compat.monitoring is enabled. A blocked sink does not delay
// edits, other sinks, or shutdown.
func TestMetricsSinks(t *testing.T) {
	for _, on := range []bool{false, true} {
		o := testOptions
		o.Conf.ConfDir = t.TempDir()
		out, hangs := filepath.Join(t.TempDir(), "out"), filepath.Join(t.TempDir(), "hangs")
		nodetest.Must(t, syscall.Mkfifo(hangs, 0o600))
		nodetest.WriteFile(t, filepath.Join(o.Conf.ConfDir, "hadoop-metrics2.properties"), fmt.Sprintf("*.period=1\n"+
			"*.class=org.apache.hadoop.metrics2.sink.FileSink\njournalnode.sink.out.filename=%s\njournalnode.sink.hangs.filename=%s", out, hangs))
		settings, conf := configure(t, nodetest.With(nodetest.Loopback(t.TempDir()), hadoopconf.MonitoringKey, strconv.FormatBool(on)))
		n := &node{log: nodetest.NewLog()}
		var err error
		n.Daemon, err = o.start(settings, conf, vfs.OS(), logging.NewLogger(n.log))
		nodetest.Must(t, err)
		t.Cleanup(n.shutdown)
		nodetest.Dial(t, n.addr(), "ns1").Write(3, 10)
		if on {
			nodetest.Poll(t, "the file has the edits twice", func() bool {
				text, _ := os.ReadFile(out)
				return strings.Count(string(text), " TxnsWritten=3,") > 1
			})
		}
		n.shutdown()
		warned, fed := n.log.Matching("level=WARN", "the sink ", hadoopconf.MonitoringKey), n.log.Matching("sending metrics to a sink")
		if len(warned)+len(fed) != 2 || (len(fed) == 2) != on || n.log.Matching("stop: ") != nil {
			t.Errorf("key %t:\n%s", on, n.log.Text())
		}
		if on { // drain the pipe so that the blocked sink can exit
			pipe, err := os.Open(hangs)
			nodetest.Must(t, err)
			_, _ = io.Copy(io.Discard, pipe)
			nodetest.Must(t, pipe.Close())
		}
	}
}
