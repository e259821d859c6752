// Package judge_test runs the histories of sim-tests/history on three of Java's JournalNodes and on a mix with one, two or three of
// ours, step by step and by Hadoop's own client. A seed draws the mix, and the release of the client and of Java's nodes. Wherever
// Java's keep an edit, give a writer or let a standby follow, the mix must, except for the refusals in excuses_test.go. Three nodes of
// ours must lose no edit and leave no gap, whatever Java's do.
//
// The sides are compared until they first differ. From there on each is held against its own ledger, and only the activation at the
// end is compared. Seeds with another number of nodes are left out. A history that fails with nodes of the last release in its mix,
// and passes with today's in their place, is shown and counted as a fault of that release.
//
// Both sides get the same substitutes for what processes cannot do:
//
//   - A power cut is a kill, and each kill comes at once. A kill or a disk error in a call loses the call or its answer.
//   - A slow disk delays fsync and fdatasync, but no write with O_DSYNC. Each call to its node has the NameNode's deadline, which
//     begins when the call is sent: none waits in the client behind another. A disk whose one sync would miss a deadline hangs.
//   - A disk that fails for good does so at once, for readers too, and fixing it restarts the node. A full one refuses each write in
//     place too. The fault of a disk ends with its node's process, and before an administrator's step.
//   - A NameNode that needs the answer of a node that hangs gives up at once.
//   - A far node is heard last. A cut between a NameNode and a node loses the calls. A probe only ends the faults.
//   - A node joins by a format that goes to it alone, and none formats itself: Java's cannot.
//   - The calls of a standby and of an administrator are lost, not held.
//   - Sleeps and the intervals of sync and scrub last a twentieth. Files have their full size, and no node stays down at the end.
//
// These steps are skipped and counted: pauses, disks that fail once, clocks, cuts between JournalNodes, all about a fourth or fifth
// node, gojn's commands (undo-format, fsck --repair, backup, edits dump --follow), and with 2.10.2 a format by force.
package judge_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/sim-tests/history"
)

const fewHistories, longHistories = 6, 300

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

func long() bool { return os.Getenv("COMPAT_LONG") != "" }

// TestHistories leaves out the seeds that need 2.10.2 or the last release if it runs only a few: CI would have to fetch and build those.
func TestHistories(t *testing.T) {
	count, few := *histories, *histories == 0 && !long()
	if count == 0 {
		count = map[bool]int{true: fewHistories, false: longHistories}[few]
	}
	seeds, end := map[string][]uint64{}, *firstSeed
	for ; count > 0; end++ {
		release, m := draw(end)
		if history.ForJudge(end).Nodes == nodeCount && (!few || release.Version != hadoop.Hadoop2102.Version && !m.has(lastRelease)) {
			seeds[release.Version] = append(seeds[release.Version], end)
			count--
		}
	}
	var mu sync.Mutex
	total, began, bin := figures{}, time.Now(), newBinaries(t)
	t.Cleanup(func() {
		t.Logf("from seed %d until %d, in %v:%s", *firstSeed, end, time.Since(began).Round(time.Second), total)
	})
	for _, release := range releases {
		if len(seeds[release.Version]) == 0 {
			continue
		}
		t.Run(release.Version, func(t *testing.T) {
			t.Parallel()
			c := newCourt(t, release, bin)
			for _, seed := range seeds[release.Version] {
				found := c.decide(t, seed)
				mu.Lock()
				total["histories"]++
				total["histories by the client of "+release.Version]++
				for what, n := range found {
					total[what] += n
				}
				mu.Unlock()
			}
		})
	}
}

// decide tries the history of a seed on its mix, and fails the test if today's nodes are guilty.
func (c court) decide(t *testing.T, seed uint64) figures {
	h := history.ForJudge(seed)
	_, m := draw(seed)
	tr := c.hear(t, h, m)
	if old := tr; old.conviction().guilty && m.has(lastRelease) {
		if tr = c.hear(t, h, m.upgraded()); !tr.conviction().guilty {
			t.Logf("passes only without the nodes of %s:\n%s", lastRelease, &old.protocol)
			tr.figures[fmt.Sprintf("histories that passed only without the nodes of %s: %s", lastRelease, old.conviction().finding)]++
		}
	}
	for _, b := range []build{javas, lastRelease} {
		if m.has(b) {
			tr.figures[fmt.Sprintf("histories with a node of %s in the mix", b)]++
		}
	}
	v := tr.conviction()
	if !v.guilty {
		if *show || tr.over() {
			t.Log(tr.protocol.String())
		}
		return tr.figures
	}
	t.Errorf("%s\n%srepeat it, and shrink it, with\n\tgo test ./compat-tests/judge -v -timeout 45m -run TestHistories "+
		"-judge.seed=%d -judge.histories=1 -judge.shrink", v.finding, &tr.protocol, seed)
	if smallest := tr; *shrink {
		history.Shrink(h, func(smaller history.History) bool {
			again := c.try(smaller, tr.ours.mix, tr.manner)
			if again.conviction() == v {
				smallest = again
			}
			return again == smallest
		})
		t.Logf("shrunk:\n%s", &smallest.protocol)
	}
	return tr.figures
}

// hear tries a history. Steps follow each other within milliseconds, so chance decides whether a node has fetched or repaired a segment
// by then. If ours were behind in a history in which that can matter, the verdict is that of a second trial, with pauses. A loss
// gets no second trial.
func (c court) hear(t *testing.T, h history.History, m mix) *trial {
	tr := c.tryInTime(t, h, m, quickly)
	if v := tr.conviction(); v != oursRefused && v != oursStall || !slices.ContainsFunc(h.Steps, harms) {
		return tr
	}
	again := c.tryInTime(t, h, m, manner{unhurried: true, pace: tr.pace})
	if !again.conviction().guilty {
		t.Logf("passes only with pauses:\n%s", &tr.protocol)
		again.figures["histories that passed only with pauses"]++
	}
	return again
}

// tryInTime tries a history again, calmly, if a call was late and the sides have parted. A busy machine can make any call miss a brisk
// deadline, whereas too many syncs miss it at each pace. No delay excuses a loss, a misled standby or a node that has ended.
func (c court) tryInTime(t *testing.T, h history.History, m mix, how manner) *trial {
	tr := c.try(h, m, how)
	if how.pace == calm || !tr.java.late && !tr.ours.late || !tr.parted() ||
		slices.Contains([]verdict{oursLost, oursMisled, oursEnded}, tr.conviction()) {
		return tr
	}
	if *show {
		t.Logf("a call was late:\n%s", &tr.protocol)
	}
	how.pace = calm
	tr = c.try(h, m, how)
	tr.figures["histories that were tried again with longer deadlines"]++
	return tr
}

func harms(s history.Step) bool {
	return slices.Contains([]history.Kind{
		history.Wipe, history.Empty, history.CopyIn, history.Revert, history.WrongBit, history.WrongPlace, history.LostWrite, history.LostFile,
	}, s.Kind)
}
