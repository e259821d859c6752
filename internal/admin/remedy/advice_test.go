package remedy

import (
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"strings"
	"testing"

	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/quorum"
)

// factsOf diagnoses a scenario. All facts are known unless an option says otherwise.
func factsOf(s admintest.Scenario) (diagnose.Diagnosis, Facts) {
	d := diagnose.Journal(s.Journals[0])
	facts := Facts{Dirs: map[string]string{}, RollingUpgrade: quorum.No}
	for _, n := range d.Nodes {
		facts.Dirs[n.Address] = "/jn/ns1"
	}
	for _, other := range s.Journals[1:] {
		facts.Others = append(facts.Others, diagnose.Journal(other))
	}
	for _, option := range s.Options {
		switch option {
		case "rolling-upgrade":
			facts.RollingUpgrade = quorum.Yes
		case "unlisted":
			facts.OthersError = errors.New("the journals could not be listed")
		case "other-dirs":
			facts.Dirs = map[string]string{"jn1:8485": "/jn/ns1", "jn2:8485": "/disk 2/ns1"}
		case "in-pod":
			facts.InPod = true
		case "alias":
			ip := []netip.AddrPort{netip.MustParseAddrPort("10.0.1.1:8485")}
			facts.Resolved = map[string][]netip.AddrPort{"jn1:8485": ip, "alias:8485": ip}
		}
	}
	return d, facts
}

func TestAdvice(t *testing.T) {
	admintest.Compare(t, "testdata/advice.txtar", func(s admintest.Scenario) []string { return Advise(factsOf(s)).Lines() })
}

// TestNeedsDirs: the nodes are asked for their directories only if a step or a question needs one.
func TestNeedsDirs(t *testing.T) {
	for scenario, want := range map[string]bool{"jn3 restarted": false, "jn123 formatted": false, "jn3 fault=unreadable": true,
		"jn3 fault=unreadable Peer=gojn-2.hdfs.svc": true} {
		d, facts := factsOf(admintest.Parse(scenario))
		if facts.Dirs = nil; Advise(d, facts).NeedsDirs() != want {
			t.Errorf("%s: want %t", scenario, want)
		}
	}
}

func TestAdviceAsJSON(t *testing.T) {
	for scenario, want := range map[string]string{
		"":                `{"next":[]}`,
		"jn3 restarted":   `{"next":[{"command":"hdfs dfsadmin -fs hdfs://ns1 -rollEdits"}]}`,
		"jn123 formatted": `{"next":[],"question":{"text":"Was the format a mistake?","manual":"` + string(Format) + `"}}`,
	} {
		if got, err := json.Marshal(Advise(factsOf(admintest.Parse(scenario)))); string(got) != want {
			t.Errorf("%q: %s, %v", scenario, got, err)
		}
	}
}

func requireInManual(t *testing.T, section Section) {
	t.Helper()
	page, anchor, _ := strings.Cut(string(section), "#")
	text, err := os.ReadFile("../../../docs/" + page)
	nodetest.Must(t, err)
	if !strings.Contains(strings.NewReplacer(" ", "-", "'", "", ",", "").Replace(strings.ToLower(string(text))), "#-"+anchor+"\n") {
		t.Errorf("the manual has no section %s", section)
	}
}

// TestGuardHasItsOwnLine: the command that a guard protects begins a line, and still depends on the guard.
func TestGuardHasItsOwnLine(t *testing.T) {
	advice := run("", Step{Command: "{ check || { complain; false; }; } && act", Note: "why"})
	want := "next:\n    { check || { complain; false; }; } &&\n    act  # why"
	if got := strings.Join(advice.Lines(), "\n"); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
