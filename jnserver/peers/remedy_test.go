package peers

import (
	"errors"
	"strings"
	"testing"

	pb "gojn/qjournalpb"
)

// TestRemedy: if a node may not vote, the error from NothingPromised includes the appropriate advice.
func TestRemedy(t *testing.T) {
	self := Peer{"192.0.2.1", 8485}
	informed, withheld := serveVote(t, pb.VoteInformed), serveVote(t, pb.VoteWithheld)
	gone := serveNodes(t, nil, down)[1]
	for _, c := range []struct {
		name   string
		others []Peer
		want   string
	}{
		{"one of three was emptied", []Peer{informed, serveVote(t, pb.VoteInformed)}, "roll the edits while this node runs"},
		{"and another is down", []Peer{informed, gone}, "start " + gone.String()},
		{"two are new", []Peer{informed, withheld}, "do as 'journalnode status' says"},
		{"all are", []Peer{serveVote(t, pb.VoteWithheld), withheld}, "bring the old directories back"},
		{"no nodes are configured", nil, "set dfs.namenode.shared.edits.dir"},
	} {
		var nodes []Peer
		if c.others != nil {
			nodes = append([]Peer{self}, c.others...)
		}
		_, err := votingClient(t, Config{}, nodes...).NothingPromised(ctx, "ns1")
		var known interface{ Remedy() string }
		if !errors.As(err, &known) || !strings.Contains(known.Remedy(), c.want) {
			t.Errorf("%s: %v, want %s", c.name, err, c.want)
		}
		if known != nil {
			t.Logf("%s: %s", c.name, known.Remedy())
		}
	}
}
