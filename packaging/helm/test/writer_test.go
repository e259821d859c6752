package test

import (
	"encoding/xml"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

// A writer drives Hadoop's QJM client with the default timeouts. Between calls to resume and pause, it writes edits in
// a background goroutine.
type writer struct {
	c      *cluster
	driver *hadoop.Interactive

	acknowledged       atomic.Int64 // the last acknowledged txid; each transaction's content is derived from its txid
	failure            atomic.Pointer[error]
	holdRolls, writing atomic.Bool
	paused             chan struct{}
}

// rollPeriod stands for a standby's two minutes. It is too long for a rollout that does not wait for the rolls.
const rollPeriod = 12 * time.Second

func siteKeys(t *testing.T, text string) map[string]string {
	var file struct {
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	check(t, xml.Unmarshal([]byte(text), &file))
	keys := map[string]string{}
	for _, p := range file.Properties {
		keys[p.Name] = p.Value
	}
	return keys
}

// startWriter starts a writer configured from the chart's ConfigMap. The first writer formats the journal, and later ones take
// over from their predecessor.
func (c *cluster) startWriter() *writer { return c.startWriterOn("gojn", 0) }

// startWriterOn is like startWriter for any ConfigMap, and leaves so many nodes out at the end of the list.
func (c *cluster) startWriterOn(configMap string, last int) *writer {
	keys := siteKeys(c.t, c.do("k get configmap "+configMap+` -o 'jsonpath={.data.hdfs-site\.xml}'`))
	var nodes []*hadoop.JournalNode
	uri := keys["dfs.namenode.shared.edits.dir"] + keys["dfs.namenode.shared.edits.dir."+hadoop.JournalID]
	for address := range strings.SplitSeq(strings.Split(uri, "/")[2], ";") {
		nodes = append(nodes, &hadoop.JournalNode{RPC: address})
	}
	nodes = nodes[:len(nodes)-last]
	files := map[string]string{}
	if c.site.Realm != nil {
		keys = nodetest.With(keys, "hadoop.security.authentication", "kerberos", "hadoop.rpc.protection", "privacy")
		files["ssl-client.xml"] = nodetest.SiteXML(nodetest.With(nil,
			"ssl.client.truststore.location", scratch+"/trust.p12", "ssl.client.truststore.password", "only-for-tests"))
	}
	files["core-site.xml"], files["hdfs-site.xml"] = nodetest.SiteXML(keys), nodetest.SiteXML(keys)
	w := &writer{c: c, driver: must(c.site.JournalWriter(c.t.Context(), "writer", nodes, files))(c.t)}
	if c.writer == nil {
		w.do("format")
	} else {
		c.writer.driver.Kill()
		w.acknowledged.Store(c.writer.acknowledged.Load())
	}
	c.writer = w
	w.takeOver()
	return w
}

func (w *writer) do(command string) string {
	w.c.t.Helper()
	return must(w.driver.Do(w.c.t.Context(), command))(w.c.t)
}

// takeOver recovers the journal like a NameNode that becomes active, checks that it contains exactly the acknowledged
// transactions, and resumes writing.
func (w *writer) takeOver() {
	w.c.t.Helper()
	w.do("open")
	last := w.acknowledged.Load()
	if got := w.do("read 1"); got != fmt.Sprint(last) {
		w.c.t.Fatalf("%d transactions were acknowledged, and %s are read", last, got)
	}
	w.c.t.Logf("%d transactions acknowledged and read", last)
	w.do(fmt.Sprint("next ", last+1))
	w.do("start")
	w.resume()
	w.awaitProgress()
}

func (w *writer) resume() {
	w.paused = make(chan struct{})
	w.writing.Store(true)
	go func() {
		defer close(w.paused)
		for rolled := time.Now(); w.writing.Load(); time.Sleep(50 * time.Millisecond) {
			commands := []string{"write 5"}
			if time.Since(rolled) > rollPeriod && !w.holdRolls.Load() {
				commands, rolled = []string{"finalize", "start", "write 5"}, time.Now()
			}
			for _, command := range commands {
				if _, err := w.driver.Do(w.c.t.Context(), command); err != nil {
					w.failure.Store(&err)
					return
				}
			}
			w.acknowledged.Add(5)
		}
	}()
}

func (w *writer) pause() {
	w.c.t.Helper()
	w.writing.Store(false)
	<-w.paused
	check(w.c.t, w.writeErr())
}

// stop stops writing and leaves the segment in progress, as a NameNode does.
func (w *writer) stop() {
	w.c.t.Helper()
	w.pause()
	w.do("abandon")
}

// idle pauses until the client has closed its connections, and then resumes, which forces the client to reconnect.
func (w *writer) idle() {
	w.pause()
	w.c.await("! ss -Htn state established dport 8485 | grep .")
	w.resume()
}

func (w *writer) awaitProgress() {
	w.c.t.Helper()
	from := w.acknowledged.Load()
	w.c.until("more edits are acknowledged", func() bool { return w.acknowledged.Load() > from+10 })
}

// writeErr returns the write error that would have aborted a NameNode, or nil if there is none.
func (w *writer) writeErr() error {
	if w == nil || w.failure.Load() == nil {
		return nil
	}
	return *w.failure.Load()
}

// awaitLostQuorum waits until the writer fails for that reason, and then verifies that it has lost no edit.
func (w *writer) awaitLostQuorum() {
	c := w.c
	c.t.Helper()
	c.until("the writer fails", func() bool { return w.writeErr() != nil })
	if err := w.writeErr(); !strings.Contains(err.Error(), "quorum") {
		c.t.Fatalf("that is not the loss of the quorum: %v", err)
	}
	w.failure.Store(nil)
	c.await("k get statefulset gojn -o 'jsonpath={.status.updatedReplicas}' | grep -x 3 && k get pods | grep -c Running | grep -x 3")
	w.do("open")
	last := must(strconv.ParseInt(w.do("read 1"), 10, 64))(c.t)
	if acknowledged := w.acknowledged.Swap(last); last < acknowledged {
		c.t.Fatalf("%d transactions were acknowledged, and %d are read", acknowledged, last)
	}
	w.holdRolls.Store(false)
	w.takeOver()
}

// verify checks that no acknowledged edit is lost, and that every node has fetched the segments that it missed.
func (w *writer) verify() {
	w.c.t.Helper()
	w.awaitProgress()
	w.stop()
	w.takeOver()
	w.pause()
	w.c.await("k exec gojn-0 -- /journalnode fsck")
	w.resume()
}
