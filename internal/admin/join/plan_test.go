package join

import (
	"testing"

	"gojn/internal/admin"
	"gojn/storage"
)

// TestCheckOthers: a node may join only if the responding nodes have every surviving acknowledged edit.
func TestCheckOthers(t *testing.T) {
	kinds := map[rune]admin.Node{
		'o': {Formatted: true, Votes: true, Writer: 1, Listed: true, Segments: []storage.Range{{First: 1, Last: 5}}}, // existing member
		'x': {Formatted: true, Votes: true, Writer: 1, Listed: true, Segments: []storage.Range{{First: 1, Last: 4}}}, // conflicts with 'o'
		'?': {Formatted: true, Votes: true, Writer: 1},                                                               // segments unknown
		'j': {Formatted: true, Listed: true},                                                                         // has joined, and does not vote
		'n': {Listed: true},                                                                                          // new
		'-': {Error: "down"},
	}
	for nodes, safe := range map[string]bool{
		"oo": true, "o-": false, "o?": false, "ox": false,
		"on": true, "oj": true, "j-": false, "jn": false, "": false,
		"ooon": true, "ooo-": true, "oo-n": false, "oo-j": false,
	} {
		q := admin.Quorum{Nodes: []admin.Node{kinds['n']}}
		for _, kind := range nodes {
			q.Nodes = append(q.Nodes, kinds[kind])
		}
		if err := checkOthers(q.Nodes[1:], q); (err == nil) != safe {
			t.Errorf("beside %q: %v", nodes, err)
		}
	}
}
