package hacluster

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
)

// TestOpenSegment: the harness expects a segment to be recovered only if it contains transactions on two nodes.
func TestOpenSegment(t *testing.T) {
	const header = "\xff\xff\xff\xbd\x00\x00\x00\x00"
	one := header + string(wire.Mkdir(4, "/d"))
	for _, tt := range []struct {
		name  string
		files [3]string // each node's contents of the segment that starts at txid 4
		aside string
		want  int64
	}{
		{"on all", [3]string{one, one, one}, "", 4},
		{"one is behind", [3]string{one, header, one}, "", 4},
		{"begun on all", [3]string{header, header, header}, "", 0},
		{"written on one", [3]string{header, one, header}, "", 0},
		{"torn on one", [3]string{one, one[:len(one)-1], header}, "", 0},
		{"set aside", [3]string{one, one, one}, ".empty", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := &Pair{T: t, Cluster: new(hadoop.Cluster)}
			for _, text := range tt.files {
				j := &hadoop.JournalNode{Edits: t.TempDir()}
				p.Journals = append(p.Journals, j)
				name := filepath.Join(j.Current(p.JournalID()), fmt.Sprintf("edits_inprogress_%019d%s", 4, tt.aside))
				check(t, os.MkdirAll(filepath.Dir(name), 0o755))
				check(t, os.WriteFile(name, []byte(text), 0o644))
			}
			if got := p.OpenSegment(); got != tt.want {
				t.Errorf("OpenSegment: %d, want %d", got, tt.want)
			}
		})
	}
}
