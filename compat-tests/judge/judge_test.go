// Package judge_test runs the histories of sim-tests/history on three of Java's JournalNodes and on three of ours, step by step and
// by Hadoop's own client. Wherever Java's keep an edit or give a writer, ours must, except for the refusals in excuses_test.go.
//
// The sides are compared until they first differ. From there on each is held against its own ledger, and only the activation at the
// end is compared. Seeds with another number of nodes are left out.
//
// Both sides get the same substitutes for what processes cannot do:
//
//   - A power cut is a kill, and each kill comes at once. A kill or a disk error in a call loses the call or its answer.
//   - A cut between a NameNode and a node loses the calls. A probe only heals the cuts.
//   - A node joins by a format without force, and none formats itself: Java's of 3.4.2 cannot.
//   - The calls of a standby and of an administrator are lost, not held.
//   - Sleeps and the intervals of sync and scrub last a twentieth. Files have their full size, and no node stays down at the end.
//   - Pauses, growth, faults of whole disks, clocks, and cuts and delays between JournalNodes are skipped, as is all about a fourth
//     or fifth node.
package judge_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/sim-tests/history"
)

const fewHistories, longHistories = 8, 200

var (
	firstSeed = flag.Uint64("judge.seed", 1, "the first seed")
	histories = flag.Int("judge.histories", 0, fmt.Sprintf("how many histories; 0: %d, with COMPAT_LONG %d", fewHistories, longHistories))
	shrink    = flag.Bool("judge.shrink", false, "shrink a history that fails, which takes minutes")
	show      = flag.Bool("judge.show", false, "print what each side did also in histories that pass")
)

// figures counts what has happened, by its words.
type figures map[string]int

func (f figures) String() (text string) {
	for _, what := range slices.Sorted(maps.Keys(f)) {
		text += fmt.Sprintf("\n%6d %s", f[what], what)
	}
	return text
}

func TestHistories(t *testing.T) {
	java, ours := newQuorums(t)
	count := *histories
	if count == 0 {
		if count = fewHistories; os.Getenv("COMPAT_LONG") != "" {
			count = longHistories
		}
	}
	total, began, seed := figures{}, time.Now(), *firstSeed
	defer func() {
		t.Logf("from seed %d until %d, in %v:%s", *firstSeed, seed, time.Since(began).Round(time.Second), total)
	}()
	for ; total["histories"] < count; seed++ {
		h := history.Generate(seed)
		if h.Nodes != nodeCount {
			continue
		}
		tr := hear(t, h, java, ours)
		total["histories"]++
		for what, n := range tr.figures {
			total[what] += n
		}
		v := tr.conviction()
		if !v.guilty {
			if *show || tr.over() {
				t.Log(tr.protocol.String())
			}
			continue
		}
		t.Errorf("%s\n%srepeat it, and shrink it, with\n\tgo test ./compat-tests/judge -v -timeout 45m -run TestHistories "+
			"-judge.seed=%d -judge.histories=1 -judge.shrink", v.finding, &tr.protocol, seed)
		if *shrink {
			history.Shrink(h, func(smaller history.History) bool {
				again := try(smaller, java, ours, tr.unhurried)
				if again.conviction() == v {
					tr = again
				}
				return again == tr
			})
			t.Logf("shrunk:\n%s", &tr.protocol)
		}
	}
}

// hear tries a history. Steps follow each other within milliseconds, so chance decides whether a node has fetched or repaired a segment
// by then. If ours were behind in a history in which that can matter, the verdict is that of a second trial, with pauses. A loss
// gets no second trial.
func hear(t *testing.T, h history.History, java, ours *quorum) *trial {
	tr := try(h, java, ours, false)
	if tr.conviction() != oursRefused || !slices.ContainsFunc(h.Steps, harms) {
		return tr
	}
	again := try(h, java, ours, true)
	if !again.conviction().guilty {
		t.Logf("passes only with pauses:\n%s", &tr.protocol)
		again.figures["histories that passed only with pauses"]++
	}
	return again
}

func harms(s history.Step) bool {
	return slices.Contains([]history.Kind{history.Wipe, history.WrongBit, history.WrongPlace, history.LostWrite, history.LostFile}, s.Kind)
}

// newQuorums puts the nodes' files in memory if there is room. Our binary is GOJN_JOURNALNODE, or a new build.
func newQuorums(t *testing.T) (java, ours *quorum) {
	install, err := hadoop.Provision(t.Context(), hadoop.Hadoop342)
	if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, err)
	install, err = install.WithArchive(t.Context())
	check(t, err)

	binary := os.Getenv("GOJN_JOURNALNODE")
	if binary == "" {
		binary = filepath.Join(t.TempDir(), "journalnode")
		check(t, hadoop.BuildJournalNode(t.Context(), binary))
	}
	binary, err = filepath.Abs(binary)
	check(t, err)

	keep := os.Getenv("COMPAT_KEEP")
	parent := keep
	var memory unix.Statfs_t
	if keep == "" && unix.Statfs("/dev/shm", &memory) == nil && unix.Access("/dev/shm", unix.W_OK) == nil &&
		memory.Bavail*uint64(memory.Bsize) > 2<<30 {
		parent = "/dev/shm"
	}
	dir, err := os.MkdirTemp(parent, "gojn-judge-")
	check(t, err)
	if keep == "" {
		t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	}
	site, err := hadoop.NewSite(dir, install)
	check(t, err)
	t.Cleanup(site.Close)
	return newQuorum(t, site, hadoop.Java, ""), newQuorum(t, site, hadoop.Ours, binary)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
