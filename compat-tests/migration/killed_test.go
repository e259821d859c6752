package migration

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// TestSwap_KilledUnderLoad: after a kill -9 under load, the other implementation takes over the directory with every
// acknowledged edit. The two alternate repeatedly. Each time, the successor responds as the killed implementation does
// on a copy.
func TestSwap_KilledUnderLoad(t *testing.T) {
	const kills = 20
	state := swapState{name: "busy", why: "a busy writer", load: true}
	harness.Run(t, harness.Releases{Long: "2.7.7 3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		j := &swapJournal{ctx: ctx, jid: state.name, ns: state.namespace(site.Install.Release)}
		w := &swapRun{
			t: t, ctx: ctx, site: site, states: []swapState{state},
			name: "original", edits: filepath.Join(site.Dir, "original"), journals: map[string]*swapJournal{state.name: j},
		}
		kinds := []hadoop.Kind{hadoop.Java, harness.KindUnderTest()}
		node := w.node(kinds[0], "first")
		check(t, node.Start(ctx))
		w.forEachJournal(node, func(n *swapNode, _ swapState, j *swapJournal) error {
			return j.do(n, "format; epoch; start; write 1")
		})
		for kill := range kills {
			end := w.load(node)
			node.Kill()
			end()
			killed, heir := kinds[kill%2], kinds[(kill+1)%2]
			control := w.forkFor(fmt.Sprintf("copy-%d", kill), killed)
			control.turn("taken", killed, func(swapState) string { return "" })

			node = w.takeOver(w.node(heir, fmt.Sprintf("heir-%d", kill)))
			w.answers = make(map[string][]queryResult)
			w.queryAll("taken", node, func(swapState) string { return "recover; start; write 1" })
			w.compare(state, control)
		}
		node.Kill()
		harness.Report(t, "after all kills", j.missing(filepath.Join(w.edits, state.name, "current")))
		t.Logf("%d kills, %d transactions acknowledged", kills, j.last)
	})
}
