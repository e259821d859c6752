package syncer_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// TestBeans: /jmx shows what was fetched and what is missing.
func TestBeans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{}
		c.addPeer(3).add(1, 3, 4, 6)
		b := newTestNode(t, c, nil).format().start()
		advanceTime(3 * time.Second)
		beans := b.s.Beans()
		if len(beans) != 1 || beans[0].Name != "Hadoop:service=JournalNode,name=JournalNodeSync-ns1" {
			t.Fatalf("%v", beans)
		}
		var got []string
		for _, a := range beans[0].Attrs {
			got = append(got, fmt.Sprintf("%s=%v", a.Name, a.Value))
		}
		for _, want := range []string{"SegmentsSynced=1", "SegmentsWaiting=1", "BytesSynced=71", "PeersAnswered=1"} {
			if !slices.Contains(got, want) {
				t.Errorf("%s is not among %v", want, got)
			}
		}
	})
}
