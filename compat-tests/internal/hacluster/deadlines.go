package hacluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
)

// A DeadlineCluster is one NameNode with Hadoop's default timeouts and the JournalNodes a, b, and c. It has no standby, so
// only the test rolls the edit log.
type DeadlineCluster struct {
	*Pair
	A, B, C      *hadoop.JournalNode
	NameNode     *hadoop.NameNode
	Acknowledged []string // directories whose creation was acknowledged
}

// NewDeadlineCluster configures a cluster without starting it.
func NewDeadlineCluster(t *testing.T, ctx context.Context, site *hadoop.Site) *DeadlineCluster {
	t.Helper()
	p := NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.ha.log-roll.period": "-1", "dfs.namenode.fs-limits.max-xattr-size": "32768",
		"dfs.namenode.enable.retrycache":    "false", // All wire clients share one ID, so their calls would look like retries.
		"ipc.client.connection.maxidletime": fmt.Sprint(nodeset.MaxIdle.Milliseconds()),
	}})
	return &DeadlineCluster{Pair: p, A: p.Journals[0], B: p.Journals[1], C: p.Journals[2], NameNode: p.NameNodes[0]}
}

// PlaceOnDisk configures j to store its edits under disk. The disk must already be mounted, so that the cleanup kills
// the node before unmounting it.
func (d *DeadlineCluster) PlaceOnDisk(j *hadoop.JournalNode, disk string) {
	d.T.Helper()
	j.Edits = filepath.Join(disk, "edits")
	check(d.T, j.Configure(nil))
	d.T.Cleanup(func() {
		if j.Process != nil {
			j.Kill()
		}
	})
}

// Begin starts the cluster, and returns when all nodes have an edit in the open segment.
func (d *DeadlineCluster) Begin() {
	d.T.Helper()
	check(d.T, d.StartJournals(d.Ctx))
	check(d.T, d.NameNode.Format(d.Ctx))
	check(d.T, d.NameNode.Start(d.Ctx))
	d.Step("the first activation", d.activate)
	check(d.T, d.Write())
	for _, j := range d.Journals {
		d.AwaitSegmentAfter(j, 0)
	}
}

// Step calls do and logs how long it took. If do fails, Step fails the test and includes the NameNode's exit message.
func (d *DeadlineCluster) Step(what string, do func() error) {
	d.T.Helper()
	began := time.Now()
	if err := do(); err != nil {
		reason := regexp.MustCompile(`Exiting with status.*`).FindString(d.NameNode.FullLog())
		d.T.Fatalf("%s failed after %.1f s: %v\n%s", what, time.Since(began).Seconds(), err, reason)
	}
	d.T.Logf("%s took %.1f s", what, time.Since(began).Seconds())
}

func (d *DeadlineCluster) activate() error { return d.NameNode.TransitionTo(d.Ctx, "Active") }

// RollEdits makes the NameNode start a new segment.
func (d *DeadlineCluster) RollEdits() error { return d.NameNode.RollEdits(d.Ctx) }

// Write makes one edit.
func (d *DeadlineCluster) Write() error {
	dir := fmt.Sprintf("/d%d", len(d.Acknowledged))
	if err := d.NameNode.Mkdirs(d.Ctx, dir); err != nil {
		return err
	}
	d.Acknowledged = append(d.Acknowledged, dir)
	return nil
}

// RestartNameNode kills the NameNode and restarts it as a standby, which reads edits only from the JournalNodes.
func (d *DeadlineCluster) RestartNameNode() error {
	d.NameNode.Kill()
	return d.NameNode.Start(d.Ctx)
}

// RequireAcknowledged checks that the NameNode has each edit that Write has made.
func (d *DeadlineCluster) RequireAcknowledged() {
	d.T.Helper()
	RequirePaths(d.T, d.Ctx, d.NameNode, d.Acknowledged)
}

// TakeOver makes the standby active, and checks that it has all edits and can write.
func (d *DeadlineCluster) TakeOver() {
	d.T.Helper()
	d.Step("the takeover", d.activate)
	d.RequireAcknowledged()
	d.Step("an edit after the takeover", d.Write)
}

// WriteBallast adds at least size bytes to the first segment. It sets the same extended attribute repeatedly, so the
// namespace stays small.
func (d *DeadlineCluster) WriteBallast(size int64) error {
	const valueBytes, atOnce, userNamespace, createOrReplace = 32_000, 50, 0, 3
	attribute := wire.Message{}.Int(1, userNamespace).String(2, "ballast").Bytes(3, bytes.Repeat([]byte("x"), valueBytes))
	request := wire.Message{}.String(1, "/").Bytes(2, attribute).Int(3, createOrReplace)
	for written := int64(0); written < size; written += atOnce * valueBytes {
		var calls errgroup.Group
		for range atOnce {
			calls.Go(func() error {
				_, err := d.NameNode.Call(d.Ctx, "setXAttr", request)
				return err
			})
		}
		if err := calls.Wait(); err != nil {
			return err
		}
		for _, j := range d.Journals { // The NameNode would exclude a node that is 10 MB behind.
			nodetest.Poll(d.T, j.Name+" keeps up", func() bool { return must(os.Stat(d.FirstSegment(j)))(d.T).Size() >= written })
		}
	}
	return d.Write()
}

// FirstSegment returns the path of the node's in-progress segment that starts at txid 1.
func (d *DeadlineCluster) FirstSegment(j *hadoop.JournalNode) string {
	return filepath.Join(j.Current(d.JournalID()), fmt.Sprintf("edits_inprogress_%019d", 1))
}
