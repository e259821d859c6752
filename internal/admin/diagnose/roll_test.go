package diagnose

import (
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/storage"
)

// TestConfirmedWriter: a NameNode may be asked to roll only if the nodes have its segment open or, if it reports no
// segment, receive their edits from its address.
func TestConfirmedWriter(t *testing.T) {
	const from1, from2 = "; jn23 Health.LastCall.Client=10.0.0.1", "; jn23 Health.LastCall.Client=10.0.0.2"
	const unlisted = "jn23 Kind=java Listed=false Segments= Segment=0; "
	for name, c := range map[string]struct{ scenario, want string }{
		"healthy":                        {"nn1 Segment=11", "nn1"},
		"the standby hangs":              {"namenodes active unknown; nn1 Segment=11", "nn1"},
		"it writes over another network": {"nn1 Segment=11; jn23 Health.LastCall.Client=10.9.9.9", "nn1"},
		"both are active":                {"namenodes active active; nn1 Segment=6 LastTxID=10; nn2 Segment=11", "nn2"},
		"both claim the segment":         {"namenodes active active; nn12 Segment=11", ""},
		"the successor has died":         {"namenodes active down; nn1 Segment=6", ""},
		"the successor has restarted":    {"nn1 Segment=6", ""},
		"the successor is not listed":    {"namenodes active; nn1 Segment=6" + from1, ""},
		"the successor is firewalled":    {"namenodes active unknown; nn1 Segment=6" + from2, "nn2"},
		"the nodes were reverted":        {"namenodes active down; nn1 Segment=30 LastTxID=40", ""},
		"and have reused its txids":      {"namenodes active down; nn1 Segment=11" + from2, ""},
		"only one node has its segment":  {"nn1 Segment=11; jn3 Segment=13", ""},
		"none is active":                 {"namenodes standby standby; first jn23 Last=14" + from1, ""},

		"closed HTTP ports":             {"namenodes unknown unknown" + from2, "nn2"},
		"and one gojn peer":             {"namenodes unknown unknown; jn2 Health.LastCall.Client=10.0.0.2", "nn2"},
		"and only Java peers":           {"namenodes unknown standby; jn1 Health.LastCall.Client=10.0.0.1", ""},
		"and a dead successor":          {"namenodes unknown down" + from2, ""},
		"and nodes that disagree":       {"namenodes unknown unknown" + from2 + "; jn3 Health.LastCall.Client=10.0.0.1", ""},
		"secure Java peers":             {unlisted + "nn1 Segment=11", "nn1"},
		"and a new segment":             {unlisted + "nn1 Segment=15", "nn1"},
		"and a busy NameNode":           {unlisted + "nn1 Segment=11; jn23 Last=20; first jn23 Last=14", "nn1"},
		"and a NameNode that is behind": {unlisted + "nn1 Segment=6 LastTxID=14", ""},
		"and a NameNode that is ahead":  {unlisted + "nn1 Segment=16 LastTxID=40", ""},
		"and a failover":                {unlisted + "nn1 Segment=11; first jn23 Promised=1 Writer=1", ""},
	} {
		d := Journal(admintest.Parse("jn1 restarted; " + c.scenario).Journals[0])
		if got, err := d.ConfirmedWriter(); got.ID != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s: got %q, %v; want %q", name, got.ID, err, c.want)
		}
	}
}

func TestUnconfirmedWriterIsExplained(t *testing.T) {
	for scenario, want := range map[string]string{
		"namenodes standby down": "no NameNode in the site files is active",
		"namenodes unknown down": "nn1 has not reported an open segment",
		"nn1 Segment=6":          "nn1 may have been replaced",
	} {
		_, err := Journal(admintest.Parse(scenario).Journals[0]).ConfirmedWriter()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", scenario, err)
		}
	}
}

// TestUnreportedWriters: a NameNode is asked by RPC only if it may be the writer, accepts connections and has reported no segment.
func TestUnreportedWriters(t *testing.T) {
	for scenario, want := range map[string]string{
		"namenodes unknown unknown; nn12 Listens=true":                "nn1 and nn2",
		"namenodes unknown unknown; nn2 Listens=true":                 "nn2",
		"nn12 Listens=true":                                           "nn1",
		"nn12 Listens=true; nn1 Segment=11":                           "",
		"namenodes active active; nn12 Listens=true; nn1 LastTxID=12": "nn2",
	} {
		if got := admin.Names(Journal(admintest.Parse(scenario).Journals[0]).UnreportedWriters()); got != want {
			t.Errorf("%s: %q, want %q", scenario, got, want)
		}
	}
}

// TestIsWritersTxID: a NameNode is the writer if its txid lies in the open segment of a majority, between the txids at which those nodes
// ended before and after it was asked, and no failover has begun in between.
func TestIsWritersTxID(t *testing.T) {
	const busy = "jn123 Last=20"
	for name, c := range map[string]struct {
		before, after string
		txid          storage.TxID
		want          bool
	}{
		"an idle writer":               {"", "", 15, true},
		"a busy writer":                {"", busy, 17, true},
		"a new segment":                {"jn123 Last=11", "jn123 Last=11", 11, true},
		"a bare majority":              {"jn1 restarted", "", 15, true},
		"it is behind":                 {"", busy, 14, false},
		"it is ahead":                  {"", busy, 21, false},
		"only one node has its edits":  {"", "jn1 Last=20", 17, false},
		"two disks have failed":        {"jn12 fault=diskFull", "", 15, false},
		"a failover has begun":         {"", "jn23 Promised=3", 15, false},
		"it precedes the open segment": {"first jn123 Last=10", "", 10, false},
		"the first txids are unknown":  {"first jn123 Last=0", "", 15, false},
	} {
		d := Journal(admintest.Parse(c.before).Journals[0])
		if got := d.IsWritersTxID(c.txid, admintest.Parse(c.after).Journals[0].Now); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

// TestCheckRollUsesNameNodesJournalList: a roll needs a majority of the JournalNodes that the active NameNode is actually using, which may
// differ from the nodes that were polled.
func TestCheckRollUsesNameNodesJournalList(t *testing.T) {
	const five = " OwnList.Addresses=1,2,3,4,5 OwnList.Shared=jn1,jn2,jn3 OwnList.OthersUp=2"
	for scenario, safe := range map[string]bool{
		"nn1" + five:                true,
		"jn1 restarted; nn1" + five: false,
		"jn1 restarted; nn2" + five: true,
		"jn1 restarted; nn1 OwnList.Addresses=2,3,4 OwnList.Shared=jn2,jn3": true,
	} {
		if err := Journal(admintest.Parse(scenario).Journals[0]).CheckRoll(); (err == nil) != safe {
			t.Errorf("%s: %v", scenario, err)
		}
	}
}
