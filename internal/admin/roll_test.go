package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/core/storage"
	"gojn/internal/testing/nodetest"
	"gojn/servlet"
)

// rollerForTest counts the calls, which end with fail, and keeps the notes.
type rollerForTest struct {
	*Roller
	clock time.Time
	calls int
	fail  error
	notes []string
}

func newRollerForTest() *rollerForTest {
	r := new(rollerForTest)
	r.Roller = new(Cluster).NewRoller(func(format string, args ...any) { r.notes = append(r.notes, fmt.Sprintf(format, args...)) })
	r.now = func() time.Time { return r.clock }
	r.call = func(context.Context, string) (string, storage.TxID, error) {
		r.calls++
		return "nn1", storage.TxID(r.calls), r.fail
	}
	return r
}

func (r *rollerForTest) look(t *testing.T, q Quorum) bool {
	return r.Roll(t.Context(), []Status{judge(q, q)}, func(NodeStatus) bool { return true })
}

// TestRoller: the edits are rolled only for a node that would take the next segment, and only if a majority can end the present one.
func TestRoller(t *testing.T) {
	for name, test := range map[string]struct {
		change func(n []Node)
		want   bool
	}{
		"restarted":          {func([]Node) {}, true},
		"behind":             {func(n []Node) { n[0].Writing = WritingYes; n[0].Last-- }, true},
		"without a vote":     {func(n []Node) { n[0].Votes, n[0].Health = false, &servlet.JournalHealth{VoteError: "new"} }, true},
		"missed an election": {func(n []Node) { n[0].Promised, n[0].Writer = 0, 0 }, true},
		"all are in":         {func(n []Node) { n[0].Writing = WritingYes }, false},
		"down":               {func(n []Node) { n[0] = Node{Address: n[0].Address, Error: "refused", Writing: WritingUnknown} }, false},
		"not formatted":      {func(n []Node) { n[0].Formatted = false }, false},
		"its disk hangs":     {func(n []Node) { n[0].Health = &servlet.JournalHealth{DiskError: "hangs"} }, false},
		"promised more":      {func(n []Node) { n[0].Promised += 1000 }, false},
		"two restarted":      {func(n []Node) { n[1].Writing = WritingNo }, false},
		"another is down":    {func(n []Node) { n[1] = Node{Address: n[1].Address, Error: "refused", Writing: WritingUnknown} }, false},
		"another is behind":  {func(n []Node) { n[1].Last-- }, false},
	} {
		r, q := newRollerForTest(), working(3)
		q.Nodes[0].Writing = WritingNo
		if test.change(q.Nodes); r.look(t, q) != test.want || r.calls > 0 != test.want {
			t.Errorf("%s: %d calls: %q", name, r.calls, r.notes)
		}
	}
}

// A node that no roll brings in causes no storm, and a refusal is said once.
func TestRoller_Pauses(t *testing.T) {
	for fail, notes := range map[error]int{nil: 13, errors.New("refused"): 1} {
		r, q := newRollerForTest(), working(3)
		q.Nodes[0].Writing, r.fail = WritingNo, fail
		for range 600 {
			r.look(t, q)
			r.clock = r.clock.Add(time.Second)
		}
		if r.calls != 13 || len(r.notes) != notes {
			t.Errorf("%v: %d calls in ten minutes: %q", fail, r.calls, r.notes)
		}
	}
}

func TestWhyNotRolled(t *testing.T) {
	remote := func(class, text string) error {
		return &hadooprpc.RemoteError{Class: "org.apache.hadoop." + class, Message: text + "\n\tat a.B.c()"}
	}
	standby := remote("ipc.StandbyException", "JOURNAL is not supported")
	for want, err := range map[string]error{
		"a: not active; b: not active; see":          standby,
		"a: not active; b: closed; see":              errors.New("closed"),
		"b: NameNode still not started; see":         remote("ipc.RetriableException", "NameNode still not started"),
		"b refuses eve: denied; run this command as": remote("security.AccessControlException", "denied."),
		"security.client.protocol.acl":               remote("security.authorize.AuthorizationException", "not authorized"),
		"NameNode b is in safe mode":                 remote("hdfs.server.namenode.SafeModeException", "Log not rolled"),
		"b is in safe mode":                          remote("ipc.RetriableException", "a.SafeModeException: Log not rolled"),
	} {
		if got := openSite(t).whyNotRolled([]NameNode{{ID: "a"}, {ID: "b"}}, []error{standby, err}, "eve"); !strings.Contains(got.Error(), want) {
			t.Errorf("%v, want %s", got, want)
		}
	}
}

func TestRollEdits_NoAnswer(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "hdfs")
	c := openSite(t)
	if _, _, err := c.rollEdits(t.Context(), c.Journals[0]); !strings.Contains(fmt.Sprint(err), "the NameNodes are not known") {
		t.Error(err)
	}
	c = openSite(t, "dfs.namenode.rpc-address", nodetest.FreePort(t))
	c.options.Timeout = time.Millisecond
	c.options.Dial = func(context.Context, string, string) (net.Conn, error) {
		conn, _ := net.Pipe() // nobody reads
		return conn, nil
	}
	if _, _, err := c.rollEdits(t.Context(), c.Journals[0]); !strings.Contains(fmt.Sprint(err), "a: no answer within 1ms; b: no answer") {
		t.Error(err)
	}
}
