package remedy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/internal/core/storage"
	"gojn/servlet"
)

// told are the directories of working's nodes.
var told = map[string]string{"jn1:8485": "/jn/ns1", "jn2:8485": "/jn/ns1", "jn3:8485": "/jn/ns1"}

type sight struct {
	admin.Snapshot
	dirs map[string]string
}

type status struct {
	diagnose.Diagnosis
	Next []Step
}

func (v sight) judge() status {
	d := diagnose.Journal(v.Snapshot)
	return status{d, Steps(d, v.dirs)}
}

// causeCase is a working cluster after some changes.
type causeCase struct {
	nameNodes   []admin.NameNode
	changes     []func(*sight)
	cause, next string // parts of the first cause or problem, and of all steps; "": all is well
}

func (c causeCase) sight() sight {
	q := admintest.Working(3)
	v := sight{admintest.Snapshot(q, q, slices.Clone(c.nameNodes)...), told}
	for _, change := range c.changes {
		change(&v)
	}
	return v
}

func causeCases() map[string]causeCase {
	const active, standby, down, unknown = admin.NameNodeActive, admin.NameNodeStandby, admin.NameNodeDown, admin.NameNodeUnknown
	on := func(nodes string, change func(*admin.Node)) func(*sight) {
		return func(v *sight) {
			for _, digit := range nodes {
				change(&v.Now.Nodes[digit-'1'])
			}
		}
	}
	health := func(nodes string, h servlet.JournalHealth) func(*sight) {
		return on(nodes, func(n *admin.Node) { n.Health = &h })
	}
	purged := on("123", func(n *admin.Node) { n.Segments = n.Segments[1:] })
	format := &servlet.Format{User: "ann", Client: "10.0.0.9", ClusterID: "CID-1", LastTxID: 99}
	blank := func(n *admin.Node) {
		n.Health, n.Namespace, n.Writer, n.Writing, n.Segments, n.Segment, n.Last = &servlet.JournalHealth{Replaced: format}, admin.Namespace{ID: 8, ClusterID: "CID-2"}, 0, admin.WritingNo, nil, 0, 0
	}
	formatted := on("123", blank)
	asks := servlet.JournalHealth{AskedForPurged: []servlet.PurgedRequest{{Client: "10.0.0.2", From: 3}}}
	type changes = []func(*sight)
	ahead := func(v *sight) { v.NameNodes[1].LastTxID = 30 }
	discarded := health("12", servlet.JournalHealth{Discarded: []storage.Discarded{{Range: storage.Range{First: 11, Last: 30}}}})
	hole := on("123", func(n *admin.Node) { n.Segments = n.Segments[:1] })
	saved := func(nameNode int) func(*sight) { return func(v *sight) { v.NameNodes[nameNode].CheckpointTxID = 10 } }
	overlap := func(n *admin.Node) {
		n.Listed, n.Segments, n.Overlap = false, nil, &storage.Overlap{Older: "edits_1-5", Newer: "edits_5-10"}
	}
	afterRoll := on("123", func(n *admin.Node) { n.Segment, n.Last, n.Writing = 0, 10, admin.WritingNo })
	return map[string]causeCase{
		"rolled back": {admintest.Pair(active, standby), changes{discarded}, "", ""},
		"missed a rollback": {admintest.Pair(active, standby), changes{discarded, ahead},
			"nn2 has applied txid 30, and the journal ends at txid 15: it has edits that a rollback has discarded", "[{host2 systemctl stop hadoop-hdfs-namenode"},
		"ahead without a discard": {admintest.Pair(active, standby), changes{ahead}, "or the JournalNodes were restored", "host2:8020 -saveNamespace"},
		"ahead without a writer":  {admintest.Pair(down, standby), changes{discarded, ahead}, "or the JournalNodes were restored", "only after a rollback"},
		"both are ahead": {admintest.Pair(active, standby), changes{discarded, ahead, afterRoll, func(v *sight) { v.NameNodes[0].LastTxID = 30 }},
			"has dropped, or jn1:8485, jn2:8485 and jn3:8485 were reverted", "--from NAME_DIR"},
		"a first transaction": {admintest.Pair(down, standby), changes{afterRoll, on("3", func(n *admin.Node) { n.Segment, n.Last = 11, 11 }),
			func(v *sight) { v.NameNodes[1].LastTxID = 11 }}, "no NameNode is active", "-transitionToActive"},
		"a refused start": {admintest.Pair(down, down), changes{afterRoll, on("123", func(n *admin.Node) { n.Promised = 3 }),
			on("3", func(n *admin.Node) { n.Writer = 3 })}, "no NameNode is running", "start"},
		"committed too high": {admintest.Pair(active, standby), changes{on("3", func(n *admin.Node) { n.Committed = 99 })}, "have lost edits", "[{ journalnode fsck a NameNode"},
		"no failover to an old list": {admintest.Pair(active, standby), changes{on("2", func(n *admin.Node) { n.Promised = 1002 }),
			func(v *sight) { v.NameNodes[1].OwnList = &admin.OwnList{} }}, "nn2 is running with a different list", "[{host2 hdfs getconf"},
		"hole beside a writer":  {admintest.Pair(active, standby), changes{hole}, "Do not restart the active NameNode", "host1:8020 -saveNamespace"},
		"hole, one has saved":   {admintest.Pair(active, down), changes{hole, saved(0)}, "no node has txids 6-10", "host2 hdfs namenode -bootstrapStandby"},
		"hole, none is active":  {admintest.Pair(standby, down), changes{hole, saved(0)}, "no NameNode is active", "-transitionToActive"},
		"hole, both have saved": {admintest.Pair(active, standby), changes{hole, saved(0), saved(1)}, "", ""},
		"overlap":               {admintest.Pair(active, standby), changes{on("123", overlap)}, "discard txids 5-5", "jn1, jn2 and jn3, in turn mv /jn/ns1/current/edits_1-5 "},
		"overlap, not asked":    {nil, changes{on("123", overlap)}, "Do not restart", "each other NameNode hdfs namenode -bootstrapStandby"},
		"overlap, no writer":    {admintest.Pair(down, down), changes{on("123", overlap)}, "discard txids 5-5", "edits cut --to 4"},
		"overlap on one node":   {admintest.Pair(active, standby), changes{on("3", overlap)}, "without the second file", "jn3 mv /jn/ns1/current/edits_5-10 "},

		"well":                 {admintest.Pair(active, standby), nil, "", ""},
		"not asked":            {nil, nil, "", ""},
		"behind a firewall":    {admintest.Pair(unknown, unknown), nil, "", ""},
		"a standby starts":     {admintest.Pair(active, admin.NameNodeStarting), nil, "", ""},
		"saves its namespace":  {admintest.Pair(active, standby), changes{on("123", func(n *admin.Node) { n.Writing, n.Segment, n.Last = admin.WritingNo, 0, 10 })}, "", ""},
		"a format long ago":    {admintest.Pair(active, standby), changes{health("123", servlet.JournalHealth{Replaced: format})}, "", ""},
		"asked and then fixed": {admintest.Pair(active, standby), changes{purged, health("1", asks)}, "", ""},

		"no NameNode":  {admintest.Pair(down, down), nil, "no NameNode is running", "host1 and host2 systemctl start hadoop-hdfs-namenode"},
		"both standby": {admintest.Pair(standby, standby), nil, "no NameNode is active", "-transitionToActive --forceactive nn1"},
		"no standby":   {admintest.Pair(active, down), nil, "no standby NameNode is running", "host2 systemctl start"},
		"both active":  {admintest.Pair(active, active), nil, "both active", "host1 systemctl restart hadoop-hdfs-namenode"},
		"deposed": {admintest.Pair(active, down), changes{health("123", servlet.JournalHealth{LastCall: &servlet.WriterCall{Client: "10.0.0.2"}})},
			"another one has written since", "host1 systemctl restart hadoop-hdfs-namenode"},
		"old site files": {admintest.Pair(down, down), changes{health("1", servlet.JournalHealth{LastCall: &servlet.WriterCall{Client: "10.0.0.7"}})}, "is not in the site files may be writing", "site files"},
		"nodes first": {admintest.Pair(down, down), changes{on("23", func(n *admin.Node) {
			*n = admin.Node{Peer: n.Peer, Address: n.Address, Error: "x", ConnectionRefused: true}
		})},
			"is not running", "jn2 and jn3 systemctl start hadoop-hdfs-journalnode"},
		"all restarted": {admintest.Pair(active, standby), changes{on("123", func(n *admin.Node) { n.Writing = admin.WritingNo })},
			"abort at its next edit or roll", "host1 systemctl restart hadoop-hdfs-namenode"},
		"one restarted":     {admintest.Pair(active, standby), changes{on("3", func(n *admin.Node) { n.Writing = admin.WritingNo })}, "no segment open", "dfsadmin -fs hdfs://ns1 -rollEdits"},
		"frozen":            {admintest.Pair(active, standby), changes{on("23", func(n *admin.Node) { n.Last-- }), health("23", servlet.JournalHealth{DiskError: "/jn hangs"})}, "/jn hangs", "jn2 and jn3 dmesg"},
		"full":              {admintest.Pair(active, standby), changes{health("2", servlet.JournalHealth{SpaceError: "is full"})}, "is full", "jn2 df -h /jn"},
		"promised":          {admintest.Pair(active, standby), changes{on("2", func(n *admin.Node) { n.Promised = 1002 })}, "a roll does not", "-ns ns1 -failover nn1 nn2"},
		"other VERSION":     {admintest.Pair(active, standby), changes{on("2", func(n *admin.Node) { n.Namespace.ID = 8 })}, "VERSION of namespace 8", "jn2 journalnode fsck --repair /jn/ns1"},
		"other cluster":     {admintest.Pair(active, standby), changes{on("123", func(n *admin.Node) { n.Namespace.ClusterID = "CID-2" })}, "nn1 belongs to cluster CID-1", "do not format anything"},
		"formatted standby": {admintest.Pair(active, standby), changes{func(v *sight) { v.NameNodes[1].ClusterID = "CID-2" }}, "nn2 belongs to cluster CID-2", "host2 hdfs namenode -bootstrapStandby"},
		"wrong owner":       {admintest.Pair(active, standby), changes{health("2", servlet.JournalHealth{OpenError: "open /jn: permission denied"})}, "denied", "jn2 journalnode check"},
		"files gone": {admintest.Pair(down, down), changes{on("23", func(n *admin.Node) { n.Segment, n.Last, n.Committed = 0, 10, 14 })},
			"jn2:8485 and jn3:8485 have lost edits: they end at txid 10 and know that those up to 14 are committed; jn1:8485 has them",
			"jn2 and jn3, in turn journalnode fsck --repair /jn/ns1"},
		"other directories": {admintest.Pair(down, down), changes{on("23", func(n *admin.Node) { n.Segment, n.Last, n.Committed = 0, 10, 14 }),
			func(v *sight) { v.dirs = map[string]string{"jn1:8485": "/jn/ns1", "jn2:8485": "/disk 2/ns1"} }}, "have lost edits",
			"{jn2 journalnode fsck --repair '/disk 2/ns1' } {jn2 systemctl start hadoop-hdfs-journalnode } {jn3 systemctl stop hadoop-hdfs-journalnode } " +
				"{jn3 journalnode fsck --repair EDITS_DIR/ns1 EDITS_DIR: the node's"},
		"snapshots": {admintest.Pair(down, down), changes{on("23", func(n *admin.Node) { n.Segments, n.Segment, n.Last = n.Segments[:1], 6, 7 })},
			"jn2:8485 and jn3:8485 were reverted, perhaps to a snapshot: they lack the committed txids 8-10; jn1:8485 has them. Do not start a NameNode", "fsck --repair"},
		"all went back": {admintest.Pair(down, standby), changes{on("123", func(n *admin.Node) { n.Segments, n.Segment, n.Last = n.Segments[:1], 6, 7 })},
			"no reachable node has them", "--from NAME_DIR"},
		"hole": {admintest.Pair(down, down), changes{on("123", func(n *admin.Node) { n.Segments = n.Segments[:1] })}, "no node has txids 6-10", "--from NAME_DIR"},
		"stale standby": {admintest.Pair(active, standby), changes{purged, func(v *sight) { v.NameNodes[1].LastTxID = 2 }},
			"nn2 needs the edits from txid 3 on, but those before 6 are purged (", "host2 hdfs namenode -bootstrapStandby"},
		"stale, and the last copy is corrupt": {admintest.Pair(active, standby), changes{on("12", func(n *admin.Node) { n.Segments = n.Segments[1:] }),
			health("3", servlet.JournalHealth{DamagedSegments: []servlet.DamagedSegment{{Name: storage.FinalizedName(1, 5)}}}),
			func(v *sight) { v.NameNodes[1].LastTxID = 2 }}, "from txid 3 on, but those before 6 are purged or corrupt", "host2 hdfs namenode -bootstrapStandby"},
		"stale and dead": {admintest.Pair(active, down), changes{purged, health("1", asks)}, "nn2 needs the edits from txid 3 on", "host2 hdfs namenode -bootstrapStandby"},
		"format":         {admintest.Pair(down, down), changes{formatted}, "ann at 10.0.0.9 formatted the journal", "undo-format"},
		"format, missed by a node with an older copy": {admintest.Pair(down, down), changes{health("3", servlet.JournalHealth{Replaced: format}),
			on("12", blank)}, "formatted the journal", "undo-format"},
		"format, written": {admintest.Pair(down, standby), changes{formatted, on("123", func(n *admin.Node) { n.Writer = 1 })}, "formatted the journal", "undo-format"},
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
