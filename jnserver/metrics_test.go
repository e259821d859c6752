package jnserver_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/jmx"
	"gojn/jnserver"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// capturedBeans returns the beans recorded from a Java JournalNode, keyed by name, with their attribute order
// preserved.
func capturedBeans(t *testing.T) map[string]*orderedBean {
	t.Helper()
	text, err := os.ReadFile("testdata/hadoop-3.4.2/jmx-journal-beans.json")
	jt.Must(t, err)
	return parseBeans(t, text)
}

type orderedBean struct {
	names  []string
	values map[string]any
}

func parseBeans(t *testing.T, text []byte) map[string]*orderedBean {
	t.Helper()
	var doc struct{ Beans []json.RawMessage }
	jt.Must(t, json.Unmarshal(text, &doc))
	out := make(map[string]*orderedBean)
	for _, raw := range doc.Beans {
		b := &orderedBean{values: make(map[string]any)}
		jt.Must(t, json.Unmarshal(raw, &b.values))
		dec := json.NewDecoder(strings.NewReader(string(raw)))
		for depth := 0; ; {
			token, err := dec.Token()
			if err != nil {
				break
			}
			switch v := token.(type) {
			case json.Delim:
				depth += map[json.Delim]int{'{': 1, '[': 1, '}': -1, ']': -1}[v]
			case string:
				if _, ok := b.values[v]; depth == 1 && ok && !slices.Contains(b.names, v) {
					b.names = append(b.names, v)
				}
			}
		}
		out[b.values["name"].(string)] = b
	}
	return out
}

// TestBeansLikeJava: the beans match a Java JournalNode's in names, attribute order, and types, and have the same
// counts after the same calls.
func TestBeansLikeJava(t *testing.T) {
	java := capturedBeans(t)
	cfg := newConfig(memfs.New(), jt.NoFetch)
	cfg.EditsCache = 1 << 20
	now := cfg.Clock.(*jt.Clock)
	n := newNode(t, cfg)
	c := nameNode(t, newClient(t, n), "ns1")
	_, _ = c.format(false, nil), c.newEpoch(1, nil)
	committed := int64(-1)
	writeOps := func(first, last, segment uint64) {
		if got := c.edits(c.info(1, committed), segment, first, last); got != "OK null" {
			t.Fatal(got)
		}
		committed = int64(last)
	}
	for _, s := range [][2]uint64{{1, 3}, {4, 8}, {9, 15}} {
		_ = c.start(1, s[0])
		for tx := s[0]; tx <= s[1]; tx++ {
			writeOps(tx, tx, s[0])
		}
		_ = c.finalize(1, s[0], s[1])
	}
	_ = c.start(1, 16)
	writeOps(16, 16, 16)
	writeOps(17, 18, 16)
	writeOps(19, 19, 16)
	_ = c.journaledEdits(1, 100)
	info := jnserver.NodeInfo{HostName: "vm", HostAndPort: "localhost:21110", Version: "3.4.2, r84e8b89ee2ebe6923691205b9e171badde7a495c"}
	show := func() map[string]*orderedBean {
		text, err := jmx.Query(n.Beans(info), "", false, jmx.Options{})
		jt.Must(t, err)
		return parseBeans(t, text)
	}
	first := show()
	now.Advance(75 * time.Second)
	ours := show()
	const journal, node = "Hadoop:service=JournalNode,name=Journal-ns1", "Hadoop:service=JournalNode,name=JournalNodeInfo"
	want := java[journal].names
	if got := ours[journal].names; !slices.Equal(got, want) {
		t.Errorf("attributes\n got  %v\n want %v", got, want)
	}
	slices.Sort(ours[node].names)
	slices.Sort(java[node].names)
	if !slices.Equal(ours[node].names, java[node].names) { // a Java bean has no order
		t.Errorf("attributes\n got  %v\n want %v", ours[node].names, java[node].names)
	}
	for _, bean := range []string{journal, node} {
		for _, name := range ours[bean].names {
			got, captured := ours[bean].values[name], java[bean].values[name]
			if fmt.Sprintf("%T", got) != fmt.Sprintf("%T", captured) {
				t.Errorf("%s is %T, Java's is %T", name, got, captured)
			}
			switch name {
			case "BytesWritten", "BytesServedViaRpc", "LastJournalTimestamp", "JNStartedTimeInMillis", "JournalsStatus", "StorageInfos":
				continue // other edits, another time, other journals
			}
			if strings.Contains(name, "Latency") {
				continue
			}
			if fmt.Sprint(got) != fmt.Sprint(captured) {
				t.Errorf("%s is %v, Java's is %v", name, got, captured)
			}
		}
	}
	for name, want := range map[string]string{
		"BytesWritten":         fmt.Sprint(float64(19 * jt.FrameLen)),
		"BytesServedViaRpc":    fmt.Sprint(float64(8 + 19*jt.FrameLen)),
		"LastJournalTimestamp": fmt.Sprint(float64(now.Now().Add(-75 * time.Second).UnixMilli())),
	} {
		if got := fmt.Sprint(ours[journal].values[name]); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
	if got := first[journal].values["Syncs60sNumOps"]; got != float64(0) {
		t.Errorf("%v syncs are shown before the first interval has ended", got)
	}
	if got := fmt.Sprint(ours[node].values["StorageInfos"]); got != fmt.Sprint(java[node].values["StorageInfos"].([]any)[:1]) {
		t.Errorf("StorageInfos %s", got)
	}
}

// TestJournalGauges: an unformatted journal reports its epochs as -1, and a journal that missed edits reports its lag
// (Java Journal.getCurrentLagTxns).
func TestJournalGauges(t *testing.T) {
	mem := memfs.New()
	jt.Must(t, mem.MkdirAll(jt.EditsDir+"/empty/current", 0o755))
	n := newNode(t, newConfig(mem, jt.NoFetch))
	c := nameNode(t, newClient(t, n), "ns1")
	_, _, _ = c.format(false, nil), c.newEpoch(4, nil), c.start(4, 1)
	_ = c.edits(c.info(4, -1), 1, 1, 3)
	_ = c.edits(c.info(4, 7), 1, 4, 5)
	c.jid = "empty"
	_ = c.isFormatted()
	gauges := map[string]string{}
	for _, b := range n.Beans(jnserver.NodeInfo{}) {
		for _, a := range b.Attrs {
			gauges[b.ModelerType+" "+a.Name] = fmt.Sprint(a.Value)
		}
	}
	for name, want := range map[string]string{
		"Journal-ns1 LastPromisedEpoch": "4", "Journal-ns1 LastWriterEpoch": "4", "Journal-ns1 LastWrittenTxId": "5",
		"Journal-ns1 CurrentLagTxns": "2", "Journal-ns1 BatchesWrittenWhileLagging": "1", "Journal-ns1 BatchesWritten": "2",
		"Journal-empty LastPromisedEpoch": "-1", "Journal-empty LastWriterEpoch": "-1", "Journal-empty LastWrittenTxId": "0",
		"Journal-empty CurrentLagTxns": "0", "Journal-empty LastJournalTimestamp": "0",
	} {
		if gauges[name] != want {
			t.Errorf("%s is %q, want %s", name, gauges[name], want)
		}
	}
}
