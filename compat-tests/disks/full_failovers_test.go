package disks

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/smalldisk"
)

// TestDisks_FullWithRepeatedFailovers: a NameNode can become active repeatedly on disks that edits and rolls have
// filled, and saveNamespace frees space. Two small disks fill up at different times. The third node has space, so it
// stores batches that the others rejected.
func TestDisks_FullWithRepeatedFailovers(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, takeoversOnFullDisks)
}

func takeoversOnFullDisks(t *testing.T, ctx context.Context, site *hadoop.Site) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{"dfs.namenode.num.extra.edits.retained": "0"}})
	nodes := []*fullNode{
		newFullNode(p, p.Journals[0], smalldisk.NewOfSize(t, "tmpfs", "6m")),
		newFullNode(p, p.Journals[1], smalldisk.NewOfSize(t, "ext4", "12m")), // Half of this is file system overhead.
	}
	nn := p.NameNodes[0]
	check(t, p.StartJournals(ctx))
	check(t, nn.Format(ctx))
	admin := func(args ...string) error {
		_, err := p.DFSAdmin(ctx, append([]string{"-fs", "hdfs://" + nn.RPC}, args...)...)
		return err
	}
	reserves := func() (left []int64) {
		for _, n := range nodes {
			left = append(left, must(os.Stat(filepath.Join(n.j.Edits, "ns1", "gojn.reserve")))(t).Size())
		}
		return left
	}
	acknowledged := int64(0)
	activate := func() {
		t.Helper()
		check(t, nn.Start(ctx))
		must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", nn.ID))(t)
		if last := must(nn.LastTxID())(t); last <= acknowledged {
			t.Fatalf("it goes on after txid %d, acknowledged was %d", last, acknowledged)
		}
		t.Logf("active; the reserves have %d bytes", reserves())
	}
	// write generates about 120 KiB of edits.
	write := func() error {
		path := fmt.Sprintf("/%d", time.Now().UnixNano()) + strings.Repeat("/"+strings.Repeat("x", 250), 30)
		if err := nn.Mkdirs(p.Ctx, path); err != nil {
			return err
		}
		acknowledged = must(nn.LastTxID())(t)
		return nil
	}
	untilDead := func(do func() error) {
		t.Helper()
		for i := 0; do() == nil; i++ {
			if i == 100 {
				t.Fatal("the disks never fill up")
			}
		}
		p.AwaitAbort(nn)
	}
	roll := func() error { return admin("-rollEdits") }

	activate()
	untilDead(func() error {
		for range 5 {
			if err := write(); err != nil {
				return err
			}
		}
		return roll()
	})
	for i, left := range reserves() {
		if left != 5<<19 {
			t.Errorf("the rolls have left %d bytes of the reserve of %s", left, nodes[i].j.Name)
		}
	}
	for i, die := range []func() error{write, write, roll, write} {
		if i == 2 {
			nodes[1].j.Kill()
			check(t, nodes[1].j.Start(ctx))
		}
		activate()
		untilDead(die)
	}

	// Follow the steps for "spaceError" in docs/monitoring.md.
	check(t, nn.Start(ctx))
	check(t, admin("-safemode", "enter"))
	must(p.HAAdmin(ctx, "-transitionToActive", "--forceactive", nn.ID))(t)
	check(t, admin("-saveNamespace"))
	check(t, admin("-saveNamespace")) // two images are kept, with the edits after the older one
	check(t, admin("-safemode", "leave"))
	for range 10 {
		check(t, write())
	}
	check(t, roll())
	for _, n := range nodes {
		n.await("healthy", func() bool { return n.health().journalOK() })
	}
	t.Logf("in the end the reserves have %d bytes", reserves())
}
