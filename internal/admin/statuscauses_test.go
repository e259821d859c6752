package admin

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"gojn/internal/core/storage"
	"gojn/servlet"
)

// pair are the NameNodes nn1 and nn2 of working's cluster, at 10.0.0.1 and 10.0.0.2.
func pair(first, second NameNodeState) (all []NameNode) {
	for i, state := range []NameNodeState{first, second} {
		n := NameNode{ID: fmt.Sprint("nn", i+1), Nameservice: "ns1", Address: fmt.Sprintf("host%d:8020", i+1), State: state,
			IP: netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})}
		if state == NameNodeActive || state == NameNodeStandby {
			n.ClusterID, n.LastTxID = "CID-1", 10
		}
		all = append(all, n)
	}
	return all
}

// causeCase is a working cluster after some changes.
type causeCase struct {
	nameNodes   []NameNode
	changes     []func(*sight)
	cause, next string // parts of the first cause or problem, and of all steps; "": all is well
}

func (c causeCase) sight() sight {
	q := working(3)
	v := sight{first: q, now: q, nameNodes: slices.Clone(c.nameNodes), dirs: told}
	for _, change := range c.changes {
		change(&v)
	}
	return v
}

func causeCases() map[string]causeCase {
	const active, standby, down, unknown = NameNodeActive, NameNodeStandby, NameNodeDown, NameNodeUnknown
	on := func(nodes string, change func(*Node)) func(*sight) {
		return func(v *sight) {
			for _, digit := range nodes {
				change(&v.now.Nodes[digit-'1'])
			}
		}
	}
	health := func(nodes string, h servlet.JournalHealth) func(*sight) {
		return on(nodes, func(n *Node) { n.Health = &h })
	}
	purged := on("123", func(n *Node) { n.Segments = n.Segments[1:] })
	format := &servlet.Format{User: "ann", Client: "10.0.0.9", ClusterID: "CID-1", LastTxID: 99}
	blank := func(n *Node) {
		n.Health, n.Namespace, n.Writer, n.Writing, n.Segments, n.Segment, n.Last = &servlet.JournalHealth{Replaced: format}, Namespace{8, "CID-2"}, 0, WritingNo, nil, 0, 0
	}
	formatted := on("123", blank)
	asks := servlet.JournalHealth{AskedForPurged: []servlet.PurgedRequest{{Client: "10.0.0.2", From: 3}}}
	type changes = []func(*sight)
	ahead := func(v *sight) { v.nameNodes[1].LastTxID = 30 }
	discarded := health("12", servlet.JournalHealth{Discarded: []storage.Discarded{{Range: storage.Range{First: 11, Last: 30}}}})
	hole := on("123", func(n *Node) { n.Segments = n.Segments[:1] })
	saved := func(nameNode int) func(*sight) { return func(v *sight) { v.nameNodes[nameNode].CheckpointTxID = 10 } }
	overlap := func(n *Node) {
		n.Listed, n.Segments, n.Overlap = false, nil, &storage.Overlap{Older: "edits_1-5", Newer: "edits_5-10"}
	}
	afterRoll := on("123", func(n *Node) { n.Segment, n.Last, n.Writing = 0, 10, WritingNo })
	return map[string]causeCase{
		"rolled back": {pair(active, standby), changes{discarded}, "", ""},
		"missed a rollback": {pair(active, standby), changes{discarded, ahead},
			"nn2 has applied txid 30, and the journal ends at txid 15: it has edits that a rollback has discarded", "[{host2 systemctl stop hadoop-hdfs-namenode"},
		"ahead without a discard": {pair(active, standby), changes{ahead}, "or the JournalNodes were restored", "host2:8020 -saveNamespace"},
		"ahead without a writer":  {pair(down, standby), changes{discarded, ahead}, "or the JournalNodes were restored", "only after a rollback"},
		"both are ahead": {pair(active, standby), changes{discarded, ahead, afterRoll, func(v *sight) { v.nameNodes[0].LastTxID = 30 }},
			"has dropped, or jn1:8485, jn2:8485 and jn3:8485 were reverted", "--from NAME_DIR"},
		"a first transaction": {pair(down, standby), changes{afterRoll, on("3", func(n *Node) { n.Segment, n.Last = 11, 11 }),
			func(v *sight) { v.nameNodes[1].LastTxID = 11 }}, "no NameNode is active", "-transitionToActive"},
		"a refused start": {pair(down, down), changes{afterRoll, on("123", func(n *Node) { n.Promised = 3 }),
			on("3", func(n *Node) { n.Segment, n.Writer = 12, 3 }), func(v *sight) { v.now.ignoreRefusedStarts() }}, "no NameNode is running", "start"},
		"committed too high": {pair(active, standby), changes{on("3", func(n *Node) { n.Committed = 99 })}, "have lost edits", "[{ journalnode fsck a NameNode"},
		"no failover to an old list": {pair(active, standby), changes{on("2", func(n *Node) { n.Promised = 1002 }),
			func(v *sight) { v.nameNodes[1].own = &ownList{} }}, "nn2 is running with a different list", "[{host2 hdfs getconf"},
		"hole beside a writer":  {pair(active, standby), changes{hole}, "Do not restart the active NameNode", "host1:8020 -saveNamespace"},
		"hole, one has saved":   {pair(active, down), changes{hole, saved(0)}, "no node has txids 6-10", "host2 hdfs namenode -bootstrapStandby"},
		"hole, none is active":  {pair(standby, down), changes{hole, saved(0)}, "no NameNode is active", "-transitionToActive"},
		"hole, both have saved": {pair(active, standby), changes{hole, saved(0), saved(1)}, "", ""},
		"overlap":               {pair(active, standby), changes{on("123", overlap)}, "discard txids 5-5", "jn1, jn2 and jn3, in turn mv /jn/ns1/current/edits_1-5 "},
		"overlap, not asked":    {nil, changes{on("123", overlap)}, "Do not restart", "each other NameNode hdfs namenode -bootstrapStandby"},
		"overlap, no writer":    {pair(down, down), changes{on("123", overlap)}, "discard txids 5-5", "edits cut --to 4"},
		"overlap on one node":   {pair(active, standby), changes{on("3", overlap)}, "without the second file", "jn3 mv /jn/ns1/current/edits_5-10 "},

		"well":                 {pair(active, standby), nil, "", ""},
		"not asked":            {nil, nil, "", ""},
		"behind a firewall":    {pair(unknown, unknown), nil, "", ""},
		"a standby starts":     {pair(active, NameNodeStarting), nil, "", ""},
		"saves its namespace":  {pair(active, standby), changes{on("123", func(n *Node) { n.Writing, n.Segment, n.Last = WritingNo, 0, 10 })}, "", ""},
		"a format long ago":    {pair(active, standby), changes{health("123", servlet.JournalHealth{Replaced: format})}, "", ""},
		"asked and then fixed": {pair(active, standby), changes{purged, health("1", asks)}, "", ""},

		"no NameNode":  {pair(down, down), nil, "no NameNode is running", "host1 and host2 systemctl start hadoop-hdfs-namenode"},
		"both standby": {pair(standby, standby), nil, "no NameNode is active", "-transitionToActive --forceactive nn1"},
		"no standby":   {pair(active, down), nil, "no standby NameNode is running", "host2 systemctl start"},
		"both active":  {pair(active, active), nil, "both active", "host1 systemctl restart hadoop-hdfs-namenode"},
		"deposed": {pair(active, down), changes{health("123", servlet.JournalHealth{LastCall: &servlet.WriterCall{Client: "10.0.0.2"}})},
			"another one has written since", "host1 systemctl restart hadoop-hdfs-namenode"},
		"old site files": {pair(down, down), changes{health("1", servlet.JournalHealth{LastCall: &servlet.WriterCall{Client: "10.0.0.7"}})}, "is not in the site files may be writing", "site files"},
		"nodes first": {pair(down, down), changes{on("23", func(n *Node) { *n = Node{Peer: n.Peer, Address: n.Address, Error: "x", refused: true} })},
			"is not running", "jn2 and jn3 systemctl start hadoop-hdfs-journalnode"},
		"all restarted": {pair(active, standby), changes{on("123", func(n *Node) { n.Writing = WritingNo })},
			"abort at its next edit or roll", "host1 systemctl restart hadoop-hdfs-namenode"},
		"one restarted":     {pair(active, standby), changes{on("3", func(n *Node) { n.Writing = WritingNo })}, "no segment open", "dfsadmin -fs hdfs://ns1 -rollEdits"},
		"frozen":            {pair(active, standby), changes{on("23", func(n *Node) { n.Last-- }), health("23", servlet.JournalHealth{DiskError: "/jn hangs"})}, "/jn hangs", "jn2 and jn3 dmesg"},
		"full":              {pair(active, standby), changes{health("2", servlet.JournalHealth{SpaceError: "is full"})}, "is full", "jn2 df -h /jn"},
		"promised":          {pair(active, standby), changes{on("2", func(n *Node) { n.Promised = 1002 })}, "a roll does not", "-ns ns1 -failover nn1 nn2"},
		"other VERSION":     {pair(active, standby), changes{on("2", func(n *Node) { n.Namespace.ID = 8 })}, "VERSION of namespace 8", "jn2 journalnode fsck --repair /jn/ns1"},
		"other cluster":     {pair(active, standby), changes{on("123", func(n *Node) { n.Namespace.ClusterID = "CID-2" })}, "nn1 belongs to cluster CID-1", "do not format anything"},
		"formatted standby": {pair(active, standby), changes{func(v *sight) { v.nameNodes[1].ClusterID = "CID-2" }}, "nn2 belongs to cluster CID-2", "host2 hdfs namenode -bootstrapStandby"},
		"wrong owner":       {pair(active, standby), changes{health("2", servlet.JournalHealth{OpenError: "open /jn: permission denied"})}, "denied", "jn2 journalnode check"},
		"files gone": {pair(down, down), changes{on("23", func(n *Node) { n.Segment, n.Last, n.Committed = 0, 10, 14 })},
			"jn2:8485 and jn3:8485 have lost edits: they end at txid 10 and know that those up to 14 are committed; jn1:8485 has them",
			"jn2 and jn3, in turn journalnode fsck --repair /jn/ns1"},
		"other directories": {pair(down, down), changes{on("23", func(n *Node) { n.Segment, n.Last, n.Committed = 0, 10, 14 }),
			func(v *sight) { v.dirs = map[string]string{"jn1:8485": "/jn/ns1", "jn2:8485": "/disk 2/ns1"} }}, "have lost edits",
			"{jn2 journalnode fsck --repair '/disk 2/ns1' } {jn2 systemctl start hadoop-hdfs-journalnode } {jn3 systemctl stop hadoop-hdfs-journalnode } " +
				"{jn3 journalnode fsck --repair EDITS_DIR/ns1 EDITS_DIR: the node's"},
		"snapshots": {pair(down, down), changes{on("23", func(n *Node) { n.Segments, n.Segment, n.Last = n.Segments[:1], 6, 7 })},
			"jn2:8485 and jn3:8485 were reverted, perhaps to a snapshot: they lack the committed txids 8-10; jn1:8485 has them. Do not start a NameNode", "fsck --repair"},
		"all went back": {pair(down, standby), changes{on("123", func(n *Node) { n.Segments, n.Segment, n.Last = n.Segments[:1], 6, 7 })},
			"no reachable node has them", "--from NAME_DIR"},
		"hole": {pair(down, down), changes{on("123", func(n *Node) { n.Segments = n.Segments[:1] })}, "no node has txids 6-10", "--from NAME_DIR"},
		"stale standby": {pair(active, standby), changes{purged, func(v *sight) { v.nameNodes[1].LastTxID = 2 }},
			"nn2 needs the edits from txid 3 on, but those before 6 are purged (", "host2 hdfs namenode -bootstrapStandby"},
		"stale, and the last copy is corrupt": {pair(active, standby), changes{on("12", func(n *Node) { n.Segments = n.Segments[1:] }),
			health("3", servlet.JournalHealth{DamagedSegments: []servlet.DamagedSegment{{Name: storage.FinalizedName(1, 5)}}}),
			func(v *sight) { v.nameNodes[1].LastTxID = 2 }}, "from txid 3 on, but those before 6 are purged or corrupt", "host2 hdfs namenode -bootstrapStandby"},
		"stale and dead": {pair(active, down), changes{purged, health("1", asks)}, "nn2 needs the edits from txid 3 on", "host2 hdfs namenode -bootstrapStandby"},
		"format":         {pair(down, down), changes{formatted}, "ann at 10.0.0.9 formatted the journal", "undo-format"},
		"format, missed by a node with an older copy": {pair(down, down), changes{health("3", servlet.JournalHealth{Replaced: format}),
			on("12", blank)}, "formatted the journal", "undo-format"},
		"format, written": {pair(down, standby), changes{formatted, on("123", func(n *Node) { n.Writer = 1 })}, "formatted the journal", "undo-format"},
	}
}

// TestCauses: status names the cause that the others follow from, and the command that ends it.
func TestCauses(t *testing.T) {
	for name, c := range causeCases() {
		s := c.sight().judge()
		first := append(append(s.Causes, s.Nodes[0].Problems...), "")[0]
		if next := fmt.Sprint(s.Next); s.OK() != (c.cause == "") || !strings.Contains(first, c.cause) || !strings.Contains(next, c.next) {
			t.Errorf("%s: %q, next %s; want %q, next %q", name, first, next, c.cause, c.next)
		}
	}
}

// TestWriterIsGone: an open segment is no writer's if no NameNode is active and no node speaks against that.
func TestWriterIsGone(t *testing.T) {
	restarted, busy := working(3), working(3)
	restarted.Nodes[0].Writing = WritingNo
	busy.Nodes[0].Writing, busy.Nodes[1].Last = WritingNo, 16
	for name, c := range map[string]struct {
		status Status
		gone   bool
	}{
		"down":          {judge(restarted, restarted, pair(NameNodeDown, NameNodeStandby)...), true},
		"idle":          {judge(restarted, restarted, pair(NameNodeActive, NameNodeDown)...), false},
		"not known":     {judge(restarted, restarted, pair(NameNodeUnknown, NameNodeDown)...), false},
		"not named":     {judge(restarted, restarted), false},
		"one writes on": {judge(restarted, busy, pair(NameNodeDown, NameNodeDown)...), false},
	} {
		list, err := SafeToRestart([]Status{c.status}, "jn2")
		if err != nil || c.status.Idle != c.gone || list[0].Safe != c.gone {
			t.Errorf("%s: idle %t, %+v, %v", name, c.status.Idle, list, err)
		}
	}
}

func TestRecentDiscardIsMentioned(t *testing.T) {
	for _, c := range []struct {
		last      storage.TxID
		days      int
		mentioned bool
	}{{14, 6, true}, {14, 8, false}, {15, 8, true}} {
		v := causeCase{}.sight()
		v.now.Nodes[0].Health = &servlet.JournalHealth{
			Discarded: []storage.Discarded{{Range: storage.Range{First: 11, Last: c.last}, Written: v.at.AddDate(0, 0, -c.days)}},
		}
		if notes := fmt.Sprint(v.judge().Notes); strings.Contains(notes, "a rollback has discarded txids 11-") != c.mentioned {
			t.Errorf("%+v: %s", c, notes)
		}
	}
}
