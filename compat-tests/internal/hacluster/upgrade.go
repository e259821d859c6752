package hacluster

import (
	"os"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
)

// Rebootstrap bootstraps n from the active NameNode and starts it, as Hadoop requires after an upgrade. It deletes the
// directory of n first, because a rollback leaves previous/ there, which would block the next upgrade.
func (p *Pair) Rebootstrap(n *hadoop.NameNode) {
	p.T.Helper()
	check(p.T, os.RemoveAll(n.Directory()))
	must(n.Run(p.Ctx, "-bootstrapStandby", "-force"))(p.T)
	check(p.T, n.Start(p.Ctx))
	check(p.T, n.WaitState(p.Ctx, "standby"))
}

// PrepareRollingUpgrade prepares a rolling upgrade and waits until the rollback fsimage exists.
func (p *Pair) PrepareRollingUpgrade() {
	p.T.Helper()
	said := must(p.DFSAdmin(p.Ctx, "-rollingUpgrade", "prepare"))(p.T)
	for end := time.Now().Add(2 * time.Minute); !strings.Contains(said, "Proceed with rolling upgrade"); {
		if time.Now().After(end) {
			p.T.Fatalf("no image for a rollback: %s", said)
		}
		time.Sleep(time.Second)
		said = must(p.DFSAdmin(p.Ctx, "-rollingUpgrade", "query"))(p.T)
	}
}
