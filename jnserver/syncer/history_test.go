package syncer_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs/memfs"
)

// setLog replaces the peer's segments. In spec, "4-6" is a segment of the usual history and "4-6x" one of another. "4-6e" has no real
// operation, and "4-6c" is a corrupt segment of the other history.
func (o *fakePeer) setLog(spec string) *fakePeer {
	clear(o.segments)
	clear(o.ends)
	for word := range strings.FieldsSeq(spec) {
		var first, last storage.TxID
		var kind string
		_, _ = fmt.Sscanf(word, "%d-%d%s", &first, &last, &kind)
		file := editlog.AppendHeader(nil, -67)
		for id := first; id <= last; id++ {
			file = frame.Append(file, 3, id, []byte(map[string]string{"": "body", "x": "else", "c": "else"}[kind]))
		}
		if kind == "c" {
			file[len(file)-1] ^= 1
		}
		o.segments[first], o.ends[first] = file, last
	}
	return o
}

// stoppedNodeWith returns the disk of a node that has the segments in spec.
func stoppedNodeWith(t *testing.T, spec string) *memfs.Mem {
	c := &fakeCluster{}
	c.addPeer(100).setLog(spec)
	b := newTestNode(t, c, nil).format().start()
	advanceTime(time.Second)
	b.stop()
	return b.mem
}

func (b *testNode) conflicts() string {
	text := fmt.Sprint(b.s.Conflicts("ns1"))
	return strings.Trim(strings.NewReplacer("edits_", "", "000000000000000000", "", "00000000000000000", "").Replace(text), "[]")
}

func (b *testNode) uncompared() string {
	list, err := storage.Uncompared(b.j.View())
	b.must(err)
	return strings.Trim(fmt.Sprint(list), "[]")
}

// TestConflicts: a node that starts finds out whether its history differs from a peer's, with as few downloads as possible, and
// whether or not it fetches segments. It remembers a comparison that it could not complete.
func TestConflicts(t *testing.T) {
	const differs = "4-6 contains other transactions than on jn2:8485"
	committed := func(txid storage.TxID) func(*fakePeer) { return func(o *fakePeer) { o.committed = txid } }
	for name, c := range map[string]struct {
		here, there     string
		change          func(*fakePeer)
		want, due, read string
	}{
		"the same":                 {here: "1-3 4-6", there: "1-3 4-6", read: "4"},
		"other edits":              {here: "1-3 4-6x", there: "1-3 4-6", want: differs, due: "6"},
		"before empty segments":    {here: "1-3 4-6x 7-8e", there: "1-3 4-6 7-8e", want: differs, due: "8"},
		"only empty segments":      {here: "1-2e 3-4e", there: "1-2e 3-4e"},
		"the peer is not that far": {here: "1-3 4-6x 7-9x", there: "1-3 4-6", want: differs, due: "9"},
		"the peer lacks the last":  {here: "1-3 4-6x", there: "1-3", due: "6", read: "1"},
		"the peer's starts inside": {here: "1-3 4-6x", there: "1-3 6-9", want: "4-6 overlaps with 6-9 on jn2:8485", due: "6"},
		"the own starts inside":    {here: "1-3 6-7x", there: "1-3 4-9", want: "6-7 overlaps with 4-9 on jn2:8485", due: "7"},
		"the own is shorter":       {here: "1-3 4-5x", there: "1-3 4-9", want: "4-5 overlaps with 4-9 on jn2:8485", due: "5"},
		"the own is longer":        {here: "1-3 4-9x", there: "1-3 4-6", want: "4-9 overlaps with 4-6 on jn2:8485", due: "9"},
		"the peer's is cut short":  {here: "1-3 4-6", there: "1-3 4-5", due: "6", read: "4 1"},
		"the own is cut short":     {here: "1-3 4-5", there: "1-3 4-6", due: "5", read: "4 1"},
		"shorter and corrupt":      {here: "1-3 4-6", there: "1-3 4-5c", due: "6", read: "4 1"},
		"longer and corrupt":       {here: "1-3 4-5", there: "1-3 4-6c", due: "5", read: "4 4 1"},
		"purged":                   {here: "1-3x", there: "7-9e"},
		"corrupt":                  {here: "1-3 4-6", there: "1-3 4-6c", due: "6", read: "4 1"},
		"corrupt and overlapping":  {here: "1-3 4-6", there: "1-3 5-9c", due: "6", read: "5 1"},
		"not committed":            {here: "1-3 4-6x", there: "1-3 4-6", change: committed(5), due: "6", read: "1"},
		"overlap, not committed":   {here: "1-3 4-6x", there: "1-3 6-9", change: committed(8), due: "6", read: "1"},
		"just committed":           {here: "1-3 4-6x", there: "1-3 4-6", change: committed(6), want: differs, due: "6"},
		"the own is not committed": {here: "1-3 4-9x", there: "1-3 4-6", change: committed(8), due: "9", read: "1"},
		"the own, just committed":  {here: "1-3 4-9x", there: "1-3 4-6", change: committed(9), want: "4-9 overlaps with 4-6 on jn2:8485", due: "9"},
		"the peer's, just committed": {here: "1-3 4-6x", there: "1-3 6-9", change: committed(9), want: "4-6 overlaps with 6-9 on jn2:8485",
			due: "6"},
		"one txid in common":      {here: "1-3 6-7x", there: "1-3 4-6", want: "6-7 overlaps with 4-6 on jn2:8485", due: "7"},
		"after a common segment":  {here: "4-6 7-9x", there: "4-6 5-9", want: "7-9 overlaps with 5-9 on jn2:8485", due: "9"},
		"not purged on the peer":  {here: "1-4x", there: "4-9", change: committed(8), due: "4"},
		"the peer has nothing":    {here: "1-3", due: "3"},
		"silent, and only txid 1": {here: "1-1", there: "1-1", change: func(o *fakePeer) { o.down = true }, due: "1"},
		"downloads fail": {here: "1-3 4-6", there: "1-3 4-6", change: func(o *fakePeer) { o.downloadErr = errors.New("403") }, due: "6",
			read: "4 4 4"},
		"silent": {here: "1-3x", there: "1-3", change: func(o *fakePeer) { o.down = true }, due: "3"},
		"another namespace": {here: "1-3x", there: "3-9", change: func(o *fakePeer) { o.downloadErr = errors.New("403") }, due: "3",
			read: "3 3 3"},
	} {
		for _, noFetch := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", noFetch), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					cluster := &fakeCluster{}
					if peer := cluster.addPeer(100).setLog(c.there); c.change != nil {
						c.change(peer)
					}
					b := newTestNodeOn(t, stoppedNodeWith(t, c.here), cluster, func(cfg *syncer.Config) { cfg.NoFetch = noFetch }).start()
					advanceTime(5 * time.Minute)
					if b.conflicts() != c.want || b.uncompared() != c.due {
						t.Errorf("conflicts %q, still due %q", b.conflicts(), b.uncompared())
					}
					if logged := b.log.count("cannot be compared") > 0; logged != (cluster.others[0].downloadErr != nil) {
						t.Errorf("a failed comparison is logged: %t", logged)
					}
					read := strings.ReplaceAll(strings.Join(cluster.downloads(), " "), "jn2 ", "")
					if noFetch && c.want == "" && read != c.read {
						t.Errorf("downloaded %q, want %q", read, c.read)
					}
				})
			})
		}
	}
}

// TestConflictSurvivesRestarts: segments that a node gets after its return hide neither a comparison that is still due nor a conflict.
// The report ends when the peer is repaired.
func TestConflictSurvivesRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem, c := stoppedNodeWith(t, "1-3 4-6x"), &fakeCluster{}
		c.addPeer(100).setLog("1-3 7-9")
		other := c.addPeer(100).setLog("1-3 4-6 7-9")
		other.down = true
		b := newTestNodeOn(t, mem, c, nil).start()
		advanceTime(time.Minute)
		b.wantSegments("[[1,3] [4,6] [7,9]]")
		c.change(func() { other.down = false })
		for range 2 {
			mem = mem.CrashClone(nil)
			b.stop()
			b = newTestNodeOn(t, mem, c, nil).start()
			advanceTime(5 * time.Second)
			if got := b.conflicts(); got != "4-6 contains other transactions than on jn3:8485" || b.s.Status()[0].Disputed != 1 {
				t.Errorf("conflicts %q in %+v", got, b.s.Status())
			}
			b.wantSegments("[[1,3] [4,6] [7,9]]")
		}
		c.change(func() {
			for o := range slices.Values(c.others) {
				o.setLog("1-3 4-6x 7-9")
			}
		})
		if advanceTime(3 * time.Minute); b.conflicts() != "" || b.uncompared() != "" {
			t.Errorf("after the repair: conflicts %q, still due %q", b.conflicts(), b.uncompared())
		}
	})
}

// TestOtherClusterIsNotCompared: nodes among which this one is not listed can neither contradict it nor clear it. A node without segments
// has nothing to remember.
func TestOtherClusterIsNotCompared(t *testing.T) {
	for here, due := range map[string]string{"1-3x": "3", "1-3": "3", "": ""} {
		synctest.Test(t, func(t *testing.T) {
			c := &fakeCluster{unlisted: true}
			c.addPeer(100).setLog("1-3")
			b := newTestNodeOn(t, stoppedNodeWith(t, here), c, nil).start()
			if advanceTime(5 * time.Minute); b.conflicts() != "" || b.uncompared() != due {
				t.Errorf("%q: conflicts %q, still due %q", here, b.conflicts(), b.uncompared())
			}
		})
	}
}

// TestComparisonNeedsEachPeer: one matching peer does not end a comparison, but a purge does.
func TestComparisonNeedsEachPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(100).setLog("4-6")
		c.addPeer(100).down = true
		b := newTestNodeOn(t, stoppedNodeWith(t, "4-6"), c, nil)
		b.must(storage.SetUncompared(b.j.View(), []storage.TxID{3}))
		b.start()
		if advanceTime(5 * time.Minute); b.uncompared() != "6" {
			t.Errorf("still due %q", b.uncompared())
		}
	})
}

// TestMatchesEndWithRollback: segments that have matched are read again after a rollback, because their names may have been used again.
func TestMatchesEndWithRollback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		peer := c.addPeer(100).setLog("1-3")
		c.addPeer(100).down = true
		b := newTestNodeOn(t, stoppedNodeWith(t, "1-3 4-6"), c, nil).start()
		advanceTime(time.Minute)
		c.change(func() { peer.setLog("1-3x") })
		b.must(b.j.DiscardSegments(4))
		if advanceTime(5 * time.Minute); b.conflicts() != "1-3 contains other transactions than on jn2:8485" {
			t.Errorf("conflicts %q", b.conflicts())
		}
	})
}
