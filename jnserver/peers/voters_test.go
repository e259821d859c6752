package peers

import (
	"context"
	"errors"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/quorum"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// TestVoters: a gojn node reports its own voting state. That of a Java JournalNode is derived from its last writer's
// epoch, not from its promise.
func TestVoters(t *testing.T) {
	self := Peer{"192.0.2.1", 8485}
	java := serveNodes(t, nil, promised, zero, promised, down, unformatted)[1:]
	nodes := append([]Peer{self, serveVote(t, pb.VoteWithheld), serveVote(t, pb.VoteBlank), serveVote(t, pb.VoteInformed)}, java...)
	asked := 0
	epochs := []struct {
		epoch storage.Epoch
		err   error
	}{{4, nil}, {0, nil}, {0, errors.New("404 Not Found")}}
	found, err := votingClient(t, Config{}, nodes...).Voters(ctx, "ns1", self, func(context.Context, string) (storage.Epoch, error) {
		asked++
		return epochs[asked-1].epoch, epochs[asked-1].err
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []quorum.VotingState{quorum.Abstains, quorum.VotesWithoutEdits, quorum.VotesWithEdits, quorum.VotesWithEdits, quorum.VotesWithoutEdits, quorum.Silent, quorum.Silent,
		quorum.Silent}
	for i, v := range found.Answers {
		if v.Name != nodes[i+1].String() || v.VotingState != want[i] {
			t.Errorf("%d: %+v, want %s %v", i, v, nodes[i+1], want[i])
		}
	}
	if len(found.Answers) != len(want) || asked != 3 {
		t.Errorf("%d voters, %d of them asked for a writer's epoch", len(found.Answers), asked)
	}
}

// TestVotersRequiresKnownMembers: Voters fails unless the number of nodes is known and this node is listed exactly
// once.
func TestVotersRequiresKnownMembers(t *testing.T) {
	other := serveVote(t, pb.VoteInformed)
	self := Peer{"jn1", 8485}
	for _, c := range []struct {
		name string
		conf hadoopconf.SharedEdits
		want string
	}{
		{"no key", hadoopconf.SharedEdits{}, "list no JournalNodes"},
		{"the old list", hadoopconf.SharedEdits{Base: uriOf("ns1", other)}, "jn1:8485, exactly once, but lists it 0 times"},
		{"listed twice", hadoopconf.SharedEdits{Base: uriOf("ns1", self, other, self)}, "jn1:8485, exactly once, but lists it 2 times"},
		{"another journal", hadoopconf.SharedEdits{Base: uriOf("ns2", self, other)}, "lists the JournalNodes of journal ns2"},
		{"a name of many", hadoopconf.SharedEdits{Base: uriOf("ns1", self, other), ResolveNames: true}, "may omit nodes that are down"},
		{"itself by a name that does not resolve", hadoopconf.SharedEdits{Base: uriOf("ns1", self, other)}, ""},
	} {
		p := newTestPeers(t, Config{SharedEdits: c.conf, Resolver: newFakeResolver()})
		found, err := p.Voters(ctx, "ns1", self, nil)
		if c.want == "" {
			if err != nil || len(found.Answers) != 1 || found.Answers[0].VotingState != quorum.VotesWithEdits {
				t.Errorf("%s: %+v, %v", c.name, found, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", c.name, err, c.want)
		}
	}
}
