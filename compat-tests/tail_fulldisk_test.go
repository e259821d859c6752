package compat_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestTail_FullDisk: a node with a full disk does not serve edits that it failed to write. The standby reads them from
// the other two nodes. The Java JournalNode does serve them, because it fills its cache before writing.
func TestTail_FullDisk(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, tailFullDisk)
}

func tailFullDisk(t *testing.T, ctx context.Context, site *hadoop.Site) {
	disk := newSmallDisk(t, "tmpfs")
	c := newTailCluster(t, ctx, site, false, nil)
	full := c.Journals[0]
	full.Edits = filepath.Join(disk.dir, "edits")
	check(t, full.Configure(cacheKeys(nil)))
	t.Cleanup(func() { // before the disk is unmounted
		if full.Process != nil {
			full.Kill()
		}
	})
	c.start()
	c.startLoad(gentlePause, c.Addresses()...)
	c.awaitFollowers(50)

	disk.fill()
	refused := func() bool { return strings.Contains(strings.ToLower(full.FullLog()), "no space left on device") }
	for range 8 {
		if check(t, c.writeLargeEdits()); refused() {
			break
		}
	}
	c.await(full.Name+" refuses edits", refused)
	p := c.beginPhase(full.Name + " is full")
	c.awaitFollowers(60)
	p.end(c.others(full)...)
	last := c.newestSegment(full).Last
	count, err := c.journaledEdits(full, last, 1000)
	t.Logf("%s ends at txid %d; asked for that and more it answers %d transactions (%v)", full.Name, last, count, err)
	switch {
	case isControlRun():
	case err != nil || count > 1:
		t.Errorf("%s ends at txid %d and answers %d transactions from there on (%v)", full.Name, last, count, err)
	default:
		c.requireException(full, last+2, newerTxnID)
	}

	disk.makeRoom()
	last = must(c.active().LastTxID())(t)
	c.roll()
	c.awaitSegmentAfter(full, last)
	c.awaitFollowers(60)
	c.stopLoad()
	c.checkNothingLost()
}
