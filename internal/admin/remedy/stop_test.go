package remedy

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
	"gojn/servlet"
)

// TestStepsDoNoHarm: for each cause and each kind of fault, also beside a node that is down or was just restarted, the steps of status
// leave a working NameNode its majority, and copy a NameNode's directories before they replace them.
func TestStepsDoNoHarm(t *testing.T) {
	cases := causeCases()
	source, err := os.ReadFile("../../fault/kinds.go")
	kinds := regexp.MustCompile(`Kind = "(\w+)"`).FindAllSubmatch(source, -1)
	if err != nil || len(kinds) == 0 {
		t.Fatal("no kinds of faults:", err)
	}
	for _, kind := range kinds {
		for count := 1; count <= 3; count++ {
			cases[fmt.Sprintf("%s on %d nodes", kind[1], count)] = causeCase{changes: []func(*sight){func(v *sight) {
				for i := range count {
					v.Now.Nodes[i].Health = &servlet.JournalHealth{Faults: fault.List{fault.Kind(kind[1]).Errorf("x")}}
				}
			}}}
		}
	}
	for name, c := range cases {
		for third, change := range map[string]func(*admin.Node){
			"well": func(*admin.Node) {},
			"down": func(n *admin.Node) {
				*n = admin.Node{Peer: n.Peer, Address: n.Address, Error: "x", ConnectionRefused: true}
			},
			"restarted": func(n *admin.Node) { n.Writing = admin.WritingNo },
		} {
			for _, c.nameNodes = range [][]admin.NameNode{admintest.Pair(admin.NameNodeActive, admin.NameNodeStandby), admintest.Pair(admin.NameNodeUnknown, admin.NameNodeUnknown)} {
				v := c.sight()
				change(&v.Now.Nodes[2])
				if s := v.judge(); harmOf(s) != "" {
					t.Errorf("%s, jn3 is %s: %s: %v", name, third, harmOf(s), s.Next)
				}
			}
		}
	}
}

// harmOf follows the steps. A node that is restarted receives edits again after a roll.
func harmOf(s status) string {
	receiving, restarted := diagnose.Addresses(s.Select(func(n diagnose.Node) bool { return n.InQuorum })), []string(nil)
	works := !s.Idle && len(receiving) >= s.Majority
	for i, step := range s.Next {
		has := func(text string) bool { return strings.Contains(step.Command, text) }
		switch {
		case has("-bootstrapStandby") && (i == 0 || !strings.HasPrefix(s.Next[i-1].Command, "cp -a") || s.Next[i-1].On != step.On):
			return "a directory is replaced without a copy"
		case has("stop "+nameNodeUnit) && step.On == "each NameNode":
			works = false
		case works && has("-initializeSharedEdits"):
			return "the journal is formatted"
		case works && (has("stop "+fault.Unit) || has("restart "+fault.Unit)):
			for _, node := range regexp.MustCompile(`jn\d`).FindAllString(step.On, -1) {
				if has("--roll") {
					receiving, restarted = append(receiving, restarted...), nil
				}
				if at := slices.Index(receiving, node+":8485"); at >= 0 {
					restarted, receiving = append(restarted, node+":8485"), slices.Delete(receiving, at, at+1)
				}
				if len(receiving) < s.Majority {
					return "the NameNode needs " + node
				}
			}
		}
	}
	return ""
}
