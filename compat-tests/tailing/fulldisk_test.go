package tailing

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/smalldisk"
)

// TestTail_FullDisk: a node with a full disk does not serve edits that it failed to write. The standby reads them from
// the other two nodes. The Java JournalNode does serve them, because it fills its cache before writing.
func TestTail_FullDisk(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2"}, tailFullDisk)
}

func tailFullDisk(t *testing.T, ctx context.Context, site *hadoop.Site) {
	disk := smalldisk.New(t, "tmpfs")
	c := newTailCluster(t, ctx, site, false, nil)
	full := c.Journals[0]
	full.Edits = filepath.Join(disk.Dir, "edits")
	check(t, full.Configure(cacheKeys(nil)))
	t.Cleanup(func() { // before the disk is unmounted
		if full.Process != nil {
			full.Kill()
		}
	})
	c.Start()
	c.StartLoad(hacluster.GentlePause, c.Addresses()...)
	c.AwaitFollowers(50)

	disk.Fill()
	refused := func() bool { return strings.Contains(strings.ToLower(full.FullLog()), "no space left on device") }
	for range 8 {
		if check(t, c.WriteLargeEdits()); refused() {
			break
		}
	}
	c.Await(full.Name+" refuses edits", refused)
	p := c.BeginPhase(full.Name + " is full")
	c.AwaitFollowers(60)
	endPhase(p, otherNodes(c, full)...)
	last := c.NewestSegment(full).Last
	count, err := journaledEdits(c, full, last, 1000)
	t.Logf("%s ends at txid %d; asked for that and more it answers %d transactions (%v)", full.Name, last, count, err)
	switch {
	case harness.IsControlRun():
	case err != nil || count > 1:
		t.Errorf("%s ends at txid %d and answers %d transactions from there on (%v)", full.Name, last, count, err)
	default:
		requireException(c, full, last+2, newerTxnID)
	}

	disk.MakeRoom()
	last = must(c.Active().LastTxID())(t)
	c.Roll()
	c.AwaitSegmentAfter(full, last)
	c.AwaitFollowers(60)
	c.StopLoad()
	c.CheckNothingLost()
}
