package status

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/internal/fault"
	"gojn/storage"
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
	r.Roller = NewRoller(nil, func(format string, args ...any) { r.notes = append(r.notes, fmt.Sprintf(format, args...)) })
	r.now = func() time.Time { return r.clock }
	r.rollEdits = func(context.Context, diagnose.Diagnosis) (string, storage.TxID, error) {
		r.calls++
		return "nn1", storage.TxID(r.calls), r.fail
	}
	return r
}

func (r *rollerForTest) look(t *testing.T, q admin.Quorum) bool {
	return r.Roll(t.Context(), []diagnose.Diagnosis{diagnose.Journal(admintest.Snapshot(q, q))}, func(diagnose.Node) bool { return true })
}

// TestRoller: the edits are rolled only for a node that would take the next segment, and only if a majority can end the present one.
func TestRoller(t *testing.T) {
	for name, test := range map[string]struct {
		change func(n []admin.Node)
		want   bool
	}{
		"restarted":          {func([]admin.Node) {}, true},
		"behind":             {func(n []admin.Node) { n[0].Writing = admin.WritingYes; n[0].Last-- }, true},
		"without a vote":     {func(n []admin.Node) { n[0].Votes, n[0].Health = false, admintest.HealthWith(fault.Wiped, "new") }, true},
		"missed an election": {func(n []admin.Node) { n[0].Promised, n[0].Writer = 0, 0 }, true},
		"all are in":         {func(n []admin.Node) { n[0].Writing = admin.WritingYes }, false},
		"down": {func(n []admin.Node) {
			n[0] = admin.Node{Address: n[0].Address, Error: "refused", Writing: admin.WritingUnknown}
		}, false},
		"not formatted":  {func(n []admin.Node) { n[0].Formatted = false }, false},
		"its disk hangs": {func(n []admin.Node) { n[0].Health = admintest.HealthWith(fault.DiskFails, "hangs") }, false},
		"promised more":  {func(n []admin.Node) { n[0].Promised += 1000 }, false},
		"two restarted":  {func(n []admin.Node) { n[1].Writing = admin.WritingNo }, false},
		"another is down": {func(n []admin.Node) {
			n[1] = admin.Node{Address: n[1].Address, Error: "refused", Writing: admin.WritingUnknown}
		}, false},
		"another is behind": {func(n []admin.Node) { n[1].Last-- }, false},
	} {
		r, q := newRollerForTest(), admintest.Working(3)
		q.Nodes[0].Writing = admin.WritingNo
		if test.change(q.Nodes); r.look(t, q) != test.want || r.calls > 0 != test.want {
			t.Errorf("%s: %d calls: %q", name, r.calls, r.notes)
		}
	}
}

// A node that no roll brings in causes no storm, and a refusal is said once.
func TestRoller_Pauses(t *testing.T) {
	for fail, notes := range map[error]int{nil: 13, errors.New("refused"): 1} {
		r, q := newRollerForTest(), admintest.Working(3)
		q.Nodes[0].Writing, r.fail = admin.WritingNo, fail
		for range 600 {
			r.look(t, q)
			r.clock = r.clock.Add(time.Second)
		}
		if r.calls != 13 || len(r.notes) != notes {
			t.Errorf("%v: %d calls in ten minutes: %q", fail, r.calls, r.notes)
		}
	}
}

// TestRoller_UnknownResult: a roll that was not answered is not reported as "not rolled".
func TestRoller_UnknownResult(t *testing.T) {
	r, q := newRollerForTest(), admintest.Working(3)
	q.Nodes[0].Writing, r.fail = admin.WritingNo, admin.ErrRollUnknown
	r.look(t, q)
	if notes := fmt.Sprint(r.notes); !strings.Contains(notes, "unknown") || strings.Contains(notes, "not rolled") {
		t.Error(notes)
	}
}
