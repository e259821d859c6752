package compat_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestHA_PromisedTooMuch: a node that has promised more than the writer's epoch says so, and is back after one failover, also if it
// is the last to answer the new writer. Of the two others one is Java's.
func TestHA_PromisedTooMuch(t *testing.T) { onReleases(t, promisedTooMuch, releases(t)...) }

func promisedTooMuch(t *testing.T, ctx context.Context, site *hadoop.Site) {
	if control() {
		t.Skip("Java's JournalNode passes no promise on")
	}
	p := newPair(t, ctx, site, hadoop.ClusterOptions{Journals: []hadoop.Kind{hadoop.Ours, hadoop.Java, hadoop.Ours}})
	p.introduce(nil)
	p.startByHand()
	p.startLoad(gentle, p.Addresses()...)
	j := p.Journals[2]
	file := filepath.Join(j.Current(hadoop.JournalID), "last-promised-epoch")
	for round, more := range []int{1000, 1, 1000, 2} {
		p.moreDone(20)
		check(t, j.Stop())
		promised := must(strconv.Atoi(strings.TrimSpace(string(must(os.ReadFile(file))(t)))))(t) + more
		check(t, os.WriteFile(file, fmt.Appendln(nil, promised), 0o644))
		check(t, j.Start(ctx))
		p.roll()
		p.awaitQuorum(j, false, "No roll ends that, one election does")

		active, standby := p.roles()
		unheard := round%2 == 0 // it cannot answer in time
		if unheard {
			check(t, j.Stop())
		}
		must(p.HAAdmin(ctx, "-failover", active.ID, standby.ID))(t)
		check(t, standby.WaitState(ctx, "active"))
		if unheard {
			check(t, j.Start(ctx))
			p.roll()
		}
		p.awaitQuorum(j, true, "is open here")
	}
	p.stopLoad()
	p.checkNothingLost()
}
