package migration

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// TestSwap_Locked: a node that does not hold a journal's lock rejects every call and modifies nothing. A Java
// JournalNode and gojn share one edits directory, and each has opened one journal first. When the lock holder is
// killed, the other node takes over.
func TestSwap_Locked(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		l := &lockTester{t: t, ctx: ctx}
		java := must(site.JournalNode("java", hadoop.Java, "", nil))(t)
		ours := must(java.Elsewhere(harness.KindUnderTest(), harness.Binary(t)))(t)
		check(t, java.Start(ctx))
		check(t, ours.Start(ctx))

		ofJava, ofOurs := l.open("of-java", java), l.open("of-ours", ours)
		l.requireAllRejected(ours, ofJava, java)
		l.requireAllRejected(java, ofOurs, ours)
		java.Kill()
		l.requireTakeover(ours, ofJava)
		check(t, java.Start(ctx))
		l.requireAllRejected(java, ofJava, ours)
		l.requireAllRejected(java, ofOurs, ours)
		ours.Kill()
		l.requireTakeover(java, ofJava)
		l.requireTakeover(java, ofOurs)
		check(t, ours.Start(ctx)) // gojn also opens journals on its own at startup.
		l.requireAllRejected(ours, ofJava, java)
		l.requireAllRejected(ours, ofOurs, java)
		check(t, java.Stop())
		l.requireTakeover(ours, ofJava)
		l.requireTakeover(ours, ofOurs)
		check(t, ours.Stop())
		for _, j := range []*swapJournal{ofJava, ofOurs} {
			harness.Report(t, j.jid, j.missing(java.Current(j.jid)))
		}
	})
}

// A lockTester provides the steps for testing which node may use a journal.
type lockTester struct {
	t   *testing.T
	ctx context.Context
}

func (l *lockTester) dial(node *hadoop.JournalNode) *swapNode {
	l.t.Helper()
	conn := must(wire.Dial(l.ctx, node.RPC, wire.QJournalProtocol, "hdfs"))(l.t)
	l.t.Cleanup(func() { check(l.t, conn.Close()) })
	return &swapNode{node, conn}
}

func (l *lockTester) open(jid string, holder *hadoop.JournalNode) *swapJournal {
	l.t.Helper()
	j := &swapJournal{ctx: l.ctx, jid: jid, ns: nodeset.Namespace}
	check(l.t, j.do(l.dial(holder), twoSegmentsScript))
	return j
}

// requireAllRejected sends otherwise valid calls to the node other, and checks that it rejects them all and changes no
// file, because holder has the lock.
func (l *lockTester) requireAllRejected(other *hadoop.JournalNode, j *swapJournal, holder *hadoop.JournalNode) {
	l.t.Helper()
	root := filepath.Join(holder.Edits, j.jid)
	before := hashTree(l.t, root)
	info := func() wire.Message { return j.info(0) }
	state := wire.Message{}.Int(1, j.segment).Int(2, j.last).Bool(3, true)
	n := l.dial(other)
	for range 2 { // A second attempt must be rejected too.
		for _, c := range []struct {
			method  string
			request wire.Message
		}{
			{"isFormatted", j.id()},
			{"getJournalState", j.id()},
			{"newEpoch", j.id().Bytes(2, j.ns.Message()).Int(3, j.epoch+1)},
			{"format", j.id().Bytes(2, j.ns.Message()).Bool(4, true)},
			{"heartbeat", info()},
			{"startLogSegment", info().Int(2, j.next).Sint(3, int64(j.ns.LayoutVersion))},
			{"journal", info().Int(2, j.next).Int(3, 1).Bytes(4, nodeset.Mkdirs(j.next, 1)).Int(5, j.segment)},
			{"finalizeLogSegment", info().Int(2, j.segment).Int(3, j.last)},
			{"purgeLogs", info().Int(2, j.segment)},
			{"getEditLogManifest", j.id().Int(2, 1).Bool(4, true)},
			{"prepareRecovery", info().Int(2, j.segment)},
			{"acceptRecovery", info().Bytes(2, state).String(3, j.url(n, j.jid, j.segment))},
			{"discardSegments", j.id().Int(2, j.segment)},
			{"getJournalCTime", j.id()},
			{"doPreUpgrade", j.id()},
			{"doUpgrade", j.id().Bytes(2, j.ns.StorageInfo())},
			{"doFinalize", j.id()},
			{"canRollBack", j.id().Bytes(2, j.ns.StorageInfo()).Bytes(3, j.ns.StorageInfo()).Int(4, int64(j.ns.LayoutVersion))},
			{"doRollback", j.id()},
		} {
			_, err := n.conn.Call(c.method, c.request)
			var refused *wire.RemoteError
			if !errors.As(err, &refused) || !strings.Contains(refused.Message, "The directory is already locked") {
				l.t.Errorf("%s of %s, which %s holds, by %s: %v", c.method, j.jid, holder.Name, other.Name, err)
			}
		}
	}
	request := must(http.NewRequestWithContext(l.ctx, http.MethodGet, j.url(n, j.jid, j.segment), nil))(l.t)
	response, err := http.DefaultClient.Do(request)
	check(l.t, err)
	check(l.t, response.Body.Close())
	if response.StatusCode != http.StatusInternalServerError {
		l.t.Errorf("/getJournal of %s, which %s holds, by %s: %s", j.jid, holder.Name, other.Name, response.Status)
	}
	if after := hashTree(l.t, root); !maps.Equal(before, after) {
		l.t.Errorf("%s was changed by %s, which does not hold it:\n%v\n%v", j.jid, other.Name, before, after)
	}
	check(l.t, j.do(l.dial(holder), "write 2"))
}

// requireTakeover checks that a new writer can recover the journal on node and continue writing.
func (l *lockTester) requireTakeover(node *hadoop.JournalNode, j *swapJournal) {
	l.t.Helper()
	n := l.dial(node)
	answers := must(j.runQueries(n))(l.t)
	if !usable(answers) {
		l.t.Fatalf("%s does not take over %s: %v", node.Name, j.jid, answers)
	}
	check(l.t, j.do(n, recoverAndWrite))
}

// hashTree maps each path under root to the hash of its file, or to "" for a directory.
func hashTree(t *testing.T, root string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	check(t, filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			all[name] = ""
			return err
		}
		data, err := os.ReadFile(name)
		all[name] = fmt.Sprintf("%x", sha256.Sum256(data))
		return err
	}))
	return all
}
