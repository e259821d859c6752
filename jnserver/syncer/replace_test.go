package syncer_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/editlog"
)

// newNodeWithStaleSegment returns a node on which a former active NameNode has left segment 1 in progress with the
// given transaction bodies. The node's committed txid is 20.
func newNodeWithStaleSegment(t *testing.T, c *fakeCluster, bodies ...string) *testNode {
	b := newTestNode(t, c, nil)
	b.must(b.j.Format(journal.FormatRequest{Info: info}))
	b.must(b.j.StartLogSegment(b.info(1, 0), 1, -67))
	b.must(b.j.Write(b.info(1, 0), journal.Batch{Segment: 1, First: 1, Count: int64(len(bodies)), Records: segmentOf(1, bodies...)[editlog.HeaderLen:]}))
	_, _, err := b.j.NewEpoch(info, 2, "")
	b.must(err)
	b.heartbeat(2, 20)
	return b
}

func (b *testNode) hasFile(name string) bool {
	_, err := b.mem.Stat("/data/jn/ns1/current/" + name)
	return err == nil
}

// TestConflictingLocalEditsAreKept: a peer's finalized segment replaces an in-progress segment if their common
// transactions match, or if the local file has only one transaction. Otherwise the node keeps its file, downloads no
// segment that starts inside it, reports both files, and does not repeat the download in every round.
func TestConflictingLocalEditsAreKept(t *testing.T) {
	for name, tt := range map[string]struct {
		bodies []string
		kept   bool
	}{
		"the same edits":             {[]string{"body", "body"}, false},
		"a tail that was dropped":    {[]string{"body", "body", "body", "tail", "tail"}, false},
		"only the first transaction": {[]string{"else"}, false},
		"other edits":                {[]string{"body", "else", "else", "else", "else"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fakeCluster{}
				c.addPeer(20).add(1, 3, 4, 6)
				b := newNodeWithStaleSegment(t, c, tt.bodies...).start()
				advanceTime(time.Second)
				if !tt.kept {
					b.wantSegments("[[1,3] [4,6]]")
					return
				}
				advanceTime(10 * time.Minute)
				b.wantSegments("[]")
				bad := b.node.Health()[0].DamagedSegments
				if len(bad) != 1 || !strings.Contains(bad[0].Reason, storage.InProgressName(1)+" and "+storage.FinalizedName(1, 3)) {
					t.Errorf("health has %v", bad)
				}
				if !b.hasFile(storage.InProgressName(1)) || b.s.Status()[0].Disputed != 1 || len(c.downloads()) != 1 {
					t.Errorf("%+v after the downloads %v", b.s.Status(), c.downloads())
				}
			})
		})
	}
}

// TestUnlistedNodeReplacesNothing: a node that cannot find itself among the configured JournalNodes fills gaps but
// replaces no file. If all of them respond, they belong to another cluster, and the node downloads nothing. It reports
// the reason in both cases, and an operator's command can still download the segments.
func TestUnlistedNodeReplacesNothing(t *testing.T) {
	for _, oneIsDown := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := &fakeCluster{unlisted: true}
			c.addPeer(20).add(1, 3, 4, 6)
			c.addPeer(20).down = oneIsDown
			b := newNodeWithStaleSegment(t, c, "body", "body").start()
			advanceTime(10 * time.Minute)
			why := b.s.Status()[0].LastError
			if oneIsDown {
				b.wantSegments("[[4,6]]")
			} else {
				b.wantSegments("[]")
			}
			if errors.Is(why, peers.ErrNotListed) != oneIsDown || why == nil || b.log.count("correct the key") == 0 {
				t.Errorf("it says %v:\n%s", why, b.log.text.String())
			}
			b.must(b.s.Once(t.Context(), b.j))
			b.wantSegments("[[1,3] [4,6]]")
		})
	}
}

// TestShorterFileIsReplaced: a finalized segment is replaced with a peer's longer copy if the copy has the same edits
// and closes the gap to the next segment. The shorter file is retained.
func TestShorterFileIsReplaced(t *testing.T) {
	for name, tt := range map[string]struct {
		body string
		next storage.TxID
		want string
	}{
		"cut short":   {"body", 4, "[[1,3] [4,4]]"},
		"other edits": {"else", 4, "[[1,2] [4,4]]"},
		"it fits":     {"body", 3, "[[1,2] [3,3]]"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fakeCluster{}
				c.addPeer(20).add(1, 3)
				b := newNodeWithStaleSegment(t, c, "body", tt.body)
				b.must(b.j.FinalizeLogSegment(b.info(2, 20), 1, 2))
				b.must(b.j.StartLogSegment(b.info(2, 20), tt.next, -67))
				records := segmentFile(tt.next, tt.next)[editlog.HeaderLen:]
				b.must(b.j.Write(b.info(2, 20), journal.Batch{Segment: tt.next, First: tt.next, Count: 1, Records: records}))
				b.must(b.j.FinalizeLogSegment(b.info(2, 20), tt.next, tt.next))
				b.start()
				advanceTime(time.Second)
				b.wantSegments(tt.want)
				if short := storage.FinalizedName(1, 2); !slices.ContainsFunc([]string{short, short + storage.SuffixRejected}, b.hasFile) {
					t.Error("the shorter file is gone")
				}
			})
		})
	}
}
