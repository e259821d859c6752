package diagnose

import (
	"strings"
	"testing"

	"gojn/internal/admin/admintest"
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
