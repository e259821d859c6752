package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
)

// TestUpgradeAndBack: the current version and an earlier one take over each other's directories after a kill -9,
// preserve all edits, promises and withheld votes, and accept new writes.
func TestUpgradeAndBack(t *testing.T) {
	today := filepath.Join(t.TempDir(), "journalnode")
	nodetest.Must(t, hadoop.BuildJournalNode(t.Context(), today))
	released, err := hadoop.ReleasedCommits(t.Context())
	nodetest.Must(t, err)
	slices.Reverse(released) // CI tests only the first release.
	for i, commit := range released {
		if i > 0 && os.Getenv("COMPAT_LONG") == "" {
			break
		}
		t.Run(commit, func(t *testing.T) {
			earlier := buildEarlier(t, commit)
			t.Run("upgrade", func(t *testing.T) { handOver(t, earlier, today) })
			t.Run("back", func(t *testing.T) { handOver(t, today, earlier) })
		})
	}
}

// handOver runs the scripts against the first binary. It then checks that the second binary can take over the journals,
// and that the first can take them back.
func handOver(t *testing.T, from, to string) {
	edits := filepath.Join(t.TempDir(), "edits")
	journals, err := writeJournals(t.Context(), from, edits, scripts)
	nodetest.Must(t, err)
	nodetest.Must(t, simulateInterruptions(edits))
	formatted := os.DirFS(filepath.Join(edits, "formatted"))
	nodetest.Must(t, os.CopyFS(filepath.Join(edits, ".joining", "new"), formatted)) // left by an interrupted join
	nodetest.Must(t, os.CopyFS(filepath.Join(edits, "wiped"), formatted))
	nodetest.Must(t, os.WriteFile(filepath.Join(edits, "wiped", "gojn.vote"), []byte("withheld\n"), 0o644))
	takeOver(t, to, edits, journals)
	takeOver(t, from, edits, journals)
}

func takeOver(t *testing.T, command, edits string, journals map[string]*journal) {
	n, err := start(command, edits)
	nodetest.Must(t, err)
	defer func() { nodetest.Must(t, n.kill()) }()
	wiped, err := dial(t.Context(), n, "wiped", "")
	nodetest.Must(t, err)
	defer wiped.c.Close()
	if wiped.newEpoch(); !strings.Contains(fmt.Sprint(wiped.err), "does not know what it has promised") {
		t.Errorf("newEpoch on a wiped journal: %v", wiped.err)
	}
	for jid, j := range journals {
		t.Run(jid, func(t *testing.T) {
			j.n, j.c = n, wiped.c
			nodetest.Must(t, j.check())
			j.newEpoch()
			last := recoverLast(t, j)
			for _, s := range j.Segments {
				wantSegment(t, j, s.First)
			}
			j.start(last + 1)
			j.write(last+1, last+1, last+4)
			nodetest.Must(t, j.err)
		})
	}
}

// recoverLast recovers the last segment as a new writer would, and returns its last txid.
func recoverLast(t *testing.T, j *journal) int64 {
	if len(j.Segments) == 0 {
		return 0
	}
	s := j.Segments[len(j.Segments)-1]
	answer, err := wire.Parse(j.call("prepareRecovery", j.info().Int(2, s.First)))
	nodetest.Must(t, j.err)
	nodetest.Must(t, err)
	state, err := wire.Parse([]byte(answer.Text(1)))
	nodetest.Must(t, err)
	end, _ := state.Int(2)
	_, accepted := answer.Int(2)
	if writer, _ := answer.Int(3); end != s.Last || writer != j.Writer || accepted != (len(j.Paxos) > 0) {
		t.Fatalf("end %d, writer %d, accepted %t; want %d, %d, %v", end, writer, accepted, s.Last, j.Writer, j.Paxos)
	}
	if s.InProgress {
		j.accept(s.First, s.Last, "http://"+j.n.http+"/unused")
		j.finalize(s.First)
	}
	return s.Last
}

func wantSegment(t *testing.T, j *journal, first int64) {
	response, err := http.Get(fmt.Sprintf("http://%s/getJournal?jid=%s&segmentTxId=%d", j.n.http, j.jid, first))
	nodetest.Must(t, err)
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	nodetest.Must(t, err)
	const header = 8
	if len(data) < header || !bytes.HasPrefix(data[header:], j.records[first]) {
		t.Errorf("segment %d: %s, %d bytes that are not the acknowledged ones", first, response.Status, len(data))
	}
}

func buildEarlier(t *testing.T, commit string) (command string) {
	command = filepath.Join(t.TempDir(), "journalnode")
	requireGitHistory(t, hadoop.BuildEarlier(t.Context(), commit, command))
	return command
}

// requireGitHistory fails the test on err, but skips it if the Git history is missing, as in a tarball or a shallow
// clone. CI may use such a tree, and no setup step can fix that, so a missing history is a failure only with both
// COMPAT=required and COMPAT_LONG=1.
func requireGitHistory(t *testing.T, err error) {
	t.Helper()
	if errors.Is(err, hadoop.ErrNoHistory) && (!hadoop.Required() || os.Getenv("COMPAT_LONG") == "") {
		t.Skip(err)
	}
	nodetest.Must(t, err)
}
