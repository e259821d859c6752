package daemon

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// journalMetrics returns the lines of /metrics for a journal, with the journal label removed.
func journalMetrics(t *testing.T, n *node, jid string) (lines []string) {
	t.Helper()
	_, page := nodetest.Get(t, n.webURL+"/metrics")
	for line := range strings.Lines(page) {
		if label := `journal="` + jid + `"`; strings.Contains(line, label) {
			lines = append(lines, strings.TrimSpace(strings.Replace(line, label, "", 1)))
		}
	}
	return lines
}

// TestUnconfiguredJournal_IsMonitoredWhileClosed: /metrics, /health, and /jmx report the same values for a closed
// journal as for an open one, but omit values that require opening it. The journal's directory is not modified.
func TestUnconfiguredJournal_IsMonitoredWhileClosed(t *testing.T) {
	q := newThreeNodeCluster(t)
	for _, c := range q.clients {
		nodetest.Must(t, c.ForceFormat())
	}
	q.newEpoch()
	q.startSegment(1)
	c := q.clients[0]
	c.Must(c.Finalize(1, 1))
	c.Must(c.StartSegment(2))
	c.Must(c.Journal(2, 2, 3, 10))
	q.nodes[0].shutdown()
	root := q.dir(0, "ns1.bak")
	nodetest.Must(t, os.CopyFS(root, os.DirFS(q.dir(0, "ns1"))))
	nodetest.WriteFile(t, root+"/current/committed-txid", "\x00\x00\x00\x00\x00\x00\x00\x06")
	before := listTree(t, root)
	q.restart(0)
	n := q.nodes[0]
	<-n.opener.done

	var closed []string
	nodetest.Poll(t, "the directory is read", func() bool {
		closed = journalMetrics(t, n, "ns1.bak")
		return slices.Contains(closed, "gojn_journal_last_written_txid{} 4")
	})
	if slices.ContainsFunc(closed, regexp.MustCompile(`damaged|missing|waiting|disputed`).MatchString) {
		t.Errorf("it counts what it cannot know: %q", closed)
	}
	nodetest.Poll(t, "the open journal is inspected", func() bool { return n.journalHealth().Space != nil }) // /health waits only a moment
	if _, body := nodetest.Get(t, n.webURL+"/health"); strings.Count(body, `"oldestTxId"`) != 2 || strings.Count(body, `"reserveBytes"`) != 2 {
		t.Errorf("/health: %s", body)
	}
	const prefix = "Hadoop:service=JournalNode,name="
	bean := nodetest.Bean(t, n.webURL, prefix+"Journal-ns1.bak")
	if infos := nodetest.Bean(t, n.webURL, prefix+"JournalNodeInfo")["StorageInfos"].([]any); len(infos) != 2 || infos[0] != infos[1] {
		t.Errorf("StorageInfos: %v", infos)
	}
	if after := listTree(t, root); after != before {
		t.Errorf("%s\nhas become\n%s", before, after)
	}

	nodetest.Get(t, n.webURL+"/segments?jid=ns1.bak")
	var open []string
	nodetest.Poll(t, "the journal is open", func() bool {
		open = journalMetrics(t, n, "ns1.bak")
		return slices.Contains(open, `gojn_journal_segments{,state="damaged"} 0`)
	})
	for name := range strings.FieldsSeq(`oldest_txid votes last_written_txid committed_txid lag_transactions promised_epoch writer_epoch
		reserve_bytes segments{,state="finalized" segments{,state="in_progress" healthy`) {
		i := slices.IndexFunc(open, func(line string) bool { return strings.HasPrefix(line, "gojn_journal_"+name) })
		if i < 0 || !slices.Contains(closed, open[i]) {
			t.Errorf("%s: closed %q, open %q", name, closed, open)
		}
	}
	opened := nodetest.Bean(t, n.webURL, prefix+"Journal-ns1.bak")
	for name, value := range bean {
		if opened[name] != value {
			t.Errorf("%s: closed %v, open %v", name, value, opened[name])
		}
	}
}

// TestUnconfiguredJournal_NeededMetric: for a journal that is not in the configuration, gojn_journal_needed is 1 if a
// majority of the nodes store the journal or a NameNode has requested it.
func TestUnconfiguredJournal_NeededMetric(t *testing.T) {
	q := startClusterWithCopies(t, func(i int, root string) {
		if i == 0 {
			nodetest.Must(t, os.CopyFS(root+"2", os.DirFS(root)))
		}
	})
	await := func(jid string, lines ...string) {
		t.Helper()
		nodetest.Poll(t, jid+" has "+strings.Join(lines, ", "), func() bool {
			have := journalMetrics(t, q.nodes[0], jid)
			return !slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(have, line) })
		})
	}
	await("ns1", "gojn_journal_needed{} 1")
	await("ns1_bak", "gojn_journal_needed{} 1")
	await("ns1_bak2", "gojn_journal_needed{} 0", "gojn_journal_other_nodes_out{} 2")
	nodetest.Dial(t, q.nodes[0].addr(), "ns1_bak2").NewEpoch()
	await("ns1_bak2", "gojn_journal_needed{} 1")
}
