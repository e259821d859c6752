package journal_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/journal"
	"gojn/internal/core/journal/coretest"
	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// A failover holds a journal and the NameNode that is about to start a segment on it.
type failover struct {
	t        *testing.T
	env      coretest.Env
	j        *journal.Journal
	w        *writer
	replaced storage.TxID
}

func newFailover(t *testing.T) *failover {
	o := &failover{t: t, env: coretest.NewEnv(vfs.NewMem(), fetchBytes(nil)), w: &writer{}}
	o.env.Add = func(journal.Access) journal.Extensions {
		return journal.Extensions{ReplacedUpTo: func(storage.Namespace) storage.TxID { return o.replaced }}
	}
	o.j = openJournal(t, o.env)
	must(t, o.j.Format(coretest.FormatRequest()))
	return o
}

// do runs one step of a history, such as "write 1 3".
func (o *failover) do(step string) {
	o.t.Helper()
	var what string
	var first, last storage.TxID
	_, _ = fmt.Sscan(step, &what, &first, &last) // most steps have fewer words
	j, w, dir := o.j, o.w, coretest.Root+"/current/"
	switch what {
	case "elect":
		o.w = coretest.NewWriter(o.t, j, w.Epoch+1)
	case "upgrade": // the argument is added to the cTime
		info := coretest.Info
		info.CTime += int64(first)
		must(o.t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(info)))
	case "stray-upgrade":
		coretest.WantError(o.t, j.DoUpgrade(coretest.Info), javaerr.IllegalState, "")
	case "rollback":
		must(o.t, j.DoRollback())
	case "elect-upgraded": // the argument is added to the NameNode's cTime
		info := coretest.Info
		info.CTime += int64(first)
		o.w = &writer{Epoch: w.Epoch + 1}
		_, _, err := j.NewEpoch(info, o.w.Epoch, "")
		must(o.t, err)
	case "format": // the argument is the last txid of the journal that the format replaces
		must(o.t, j.Format(journal.FormatRequest{Info: coretest.Info, Force: new(true)}))
		o.replaced = first
		o.w = &writer{}
	case "elect-elsewhere":
		o.w = &writer{Epoch: w.Epoch + 1}
	case "committed":
		w.Committed = first
	case "start":
		must(o.t, j.StartLogSegment(w.Info(), first, layout))
	case "write":
		must(o.t, errors.Join(j.StartLogSegment(w.Info(), first, layout), j.Write(w.Info(), coretest.Writes(first, first, last))))
	case "prepare":
		_, _ = j.PrepareRecovery(w.Info(), first) // this node's part in a recovery may fail
	case "accept", "accept-finalized":
		_ = j.AcceptRecovery(o.t.Context(), w.Info(), journal.SegmentState{Start: first, End: last, InProgress: what == "accept"}, "x")
	case "finalize":
		_ = j.FinalizeLogSegment(w.Info(), first, last)
	case "discard":
		must(o.t, j.DiscardSegments(first))
	case "allow":
		must(o.t, j.AllowGap(first))
	case "file":
		coretest.WriteFile(o.t, o.env.FS, dir+storage.FinalizedName(first, last), segmentFile(first, last))
	case "remove":
		must(o.t, o.env.FS.Remove(dir+storage.FinalizedName(first, last)))
	case "wipe":
		o.j, _, o.env = wipedJournal(o.t, nil)
	case "heartbeat":
		must(o.t, j.Heartbeat(w.Info()))
	case "slow-restart":
		o.env.Background = func(func()) {}
		fallthrough
	case "restart":
		must(o.t, j.Close())
		o.j = openJournal(o.t, o.env)
	default:
		o.t.Fatalf("no such step: %s", step)
	}
}

// TestWhereASegmentMayBegin: startLogSegment refuses a segment that would overwrite finalized edits, and a new writer that has applied
// edits which its own recovery dropped. It also refuses a new writer that has applied edits dropped by a rollback or a format, if this node
// saw that operation and a NameNode has written since. Any other gap is accepted, including one caused by this node lagging. A refused call
// changes no file.
func TestWhereASegmentMayBegin(t *testing.T) {
	const final, skips, discarded = "is finalized", "its recovery has not found", "a rollback has discarded"
	const replaced, upgraded = "a format has replaced", "a later cTime"
	type steps = []string
	then := func(before steps, more ...string) steps { return slices.Concat(before, more) }
	open := steps{"elect", "write 3 8"}
	recovered := then(open, "elect", "prepare 3", "accept-finalized 3 8", "finalize 3 8")
	inProgress := then(open, "elect", "prepare 3", "accept 3 8", "finalize 3 8")
	undone := steps{"elect", "write 1 2", "finalize 1 2", "upgrade 2", "rollback"}
	writtenSince := then(undone, open...)
	byUpgraded := steps{"elect-upgraded 2", "accept 3 8", "finalize 3 8"}
	lateCTime := then(writtenSince, byUpgraded...)
	initialized := then(steps{"format 20"}, inProgress...)
	formatted := then(steps{"format 20", "elect"}, inProgress...)
	allowed := then(formatted, "allow 15")
	rolledBack := then(recovered, "write 9 14", "finalize 9 14", "write 15 20", "discard 9")
	afterRollback := then(rolledBack, "elect", "write 9 10", "elect", "finalize 9 10")
	for name, c := range map[string]struct {
		history steps
		starts  map[storage.TxID]string // for each first txid, a substring of the expected error, or "" for success
	}{
		"after a recovery":         {recovered, map[storage.TxID]string{1: final, 4: final, 8: final, 9: "", 10: skips, 11: "", 100: ""}},
		"and a restart":            {then(recovered, "restart"), map[storage.TxID]string{8: final, 9: "", 10: skips, 11: ""}},
		"a writer that is not new": {then(recovered, "committed 1"), map[storage.TxID]string{2: "", 4: final, 8: final, 9: "", 10: ""}},
		"the recovery is missed":   {then(open, "elect"), map[storage.TxID]string{8: "", 9: "", 10: ""}},
		"its end is missed":        {then(open, "elect", "prepare 3"), map[storage.TxID]string{4: "", 8: "", 10: ""}},
		"and the node restarted":   {then(open, "elect", "restart"), map[storage.TxID]string{4: "", 8: "", 10: ""}},
		"the copy has failed":      {then(open, "elect", "accept 3 12"), map[storage.TxID]string{12: "has ended at txid 12", 13: "", 14: ""}},
		"a finalized copy has":     {then(open, "elect", "accept-finalized 3 12"), map[storage.TxID]string{14: skips}},
		"a segment in progress":    {inProgress, map[storage.TxID]string{8: final, 9: "", 10: "", 11: ""}},
		"and a second recovery":    {then(inProgress, "elect", "finalize 3 8"), map[storage.TxID]string{10: skips}},
		"an earlier recovery":      {then(recovered, "elect-elsewhere"), map[storage.TxID]string{8: final, 10: ""}},
		"an election alone":        {then(recovered, "elect"), map[storage.TxID]string{8: final, 10: ""}},
		"a roll":                   {then(open, "finalize 3 8"), map[storage.TxID]string{10: ""}},
		"a restart in a roll":      {then(open, "finalize 3 8", "restart"), map[storage.TxID]string{10: ""}},
		"no copy to recover":       {then(recovered, "elect", "prepare 9"), map[storage.TxID]string{9: "", 10: skips}},
		"others have that copy":    {then(recovered, "elect", "prepare 9", "finalize 9 9"), map[storage.TxID]string{10: "", 11: skips}},
		"a new journal":            {steps{"elect"}, map[storage.TxID]string{1: "", 2: "", 50: ""}},
		"an empty first segment":   {steps{"elect", "start 1", "elect"}, map[storage.TxID]string{1: "", 2: "txid 1, which " + skips, 3: ""}},
		"that is not verified yet": {steps{"elect", "start 1", "elect-elsewhere", "heartbeat", "slow-restart"}, map[storage.TxID]string{2: skips}},
		"an empty later segment":   {then(open, "start 12", "elect", "restart"), map[storage.TxID]string{12: "", 13: skips}},
		"the file is gone":         {then(open, "finalize 3 8", "remove 3 8"), map[storage.TxID]string{5: ""}},
		"an overlap from Java": {then(open, "finalize 3 8", "file 1 20", "restart", "committed 8"),
			map[storage.TxID]string{2: final, 8: final, 9: ""}},
		"only its beginning": {steps{"elect", "write 3 3", "file 1 20", "restart", "committed 2"}, map[storage.TxID]string{3: "another history"}},
		"and a new writer":   {then(open, "finalize 3 8", "file 1 20", "restart", "elect"), map[storage.TxID]string{9: final}},
		"a wiped node":       {steps{"wipe", "elect-elsewhere", "finalize 3 8"}, map[storage.TxID]string{9: "", 10: skips, 20: "does not vote"}},

		"a rollback":            {rolledBack, map[storage.TxID]string{9: ""}},
		"within a recovery":     {then(recovered, "discard 3"), map[storage.TxID]string{3: ""}},
		"after a rollback":      {afterRollback, map[storage.TxID]string{11: "", 12: discarded, 15: discarded, 21: discarded, 22: ""}},
		"and after a restart":   {then(afterRollback, "restart", "elect", "finalize 9 10"), map[storage.TxID]string{21: "txid 20, which " + discarded}},
		"a node that lags then": {then(rolledBack, "elect"), map[storage.TxID]string{15: ""}},

		"a later cTime":         {lateCTime, map[storage.TxID]string{9: "", 10: "", 11: "txid 10 with " + upgraded, 100: upgraded}},
		"and a finalized copy":  {then(lateCTime, "elect-upgraded 2", "finalize 3 8"), map[storage.TxID]string{10: skips, 11: upgraded}},
		"and the next NameNode": {then(lateCTime, "elect-elsewhere", "finalize 3 8"), map[storage.TxID]string{11: ""}},
		"after a format":        {formatted, map[storage.TxID]string{9: "", 10: replaced, 21: "txid 20, which " + replaced, 22: ""}},
		"its first writer":      {steps{"format 20", "elect"}, map[storage.TxID]string{3: "", 21: ""}},

		"no writer since the format":   {initialized, map[storage.TxID]string{8: final, 11: "", 21: ""}},
		"only elections since":         {then(initialized, "elect", "finalize 3 8", "restart"), map[storage.TxID]string{10: skips, 21: ""}},
		"a repeated initialization":    {then(formatted, initialized...), map[storage.TxID]string{21: ""}},
		"no writer since the discard":  {then(rolledBack, "elect", "finalize 3 8"), map[storage.TxID]string{10: skips, 11: "", 21: ""}},
		"one txid since the discard":   {then(rolledBack, "elect", "write 9 9", "elect", "finalize 9 9"), map[storage.TxID]string{21: discarded}},
		"no writer since the rollback": {then(undone, "elect", "elect-upgraded 2", "finalize 1 2"), map[storage.TxID]string{11: ""}},
		"an upgrade without HA":        {then(open, byUpgraded...), map[storage.TxID]string{11: ""}},
		"even after a rollback":        {then(writtenSince, "elect-upgraded 3", "finalize 3 8"), map[storage.TxID]string{11: ""}},
		"nothing to roll back":         {slices.Concat(steps{"rollback"}, open, byUpgraded), map[storage.TxID]string{11: ""}},
		"a repeated rollback":          {then(then(writtenSince, "rollback"), byUpgraded...), map[storage.TxID]string{11: upgraded}},
		"a restart since the rollback": {then(then(writtenSince, "restart"), byUpgraded...), map[storage.TxID]string{11: ""}},
		"an upgrade since":             {then(then(writtenSince, "upgrade 1"), byUpgraded...), map[storage.TxID]string{11: ""}},
		"a failed upgrade since":       {then(then(writtenSince, "stray-upgrade"), byUpgraded...), map[storage.TxID]string{11: upgraded}},
		"a format since":               {slices.Concat(undone, steps{"format 0", "elect"}, open, byUpgraded), map[storage.TxID]string{11: ""}},
		"an upgrade to the same cTime": {then(steps{"upgrade 0", "rollback"}, inProgress...), map[storage.TxID]string{11: ""}},

		"allowed with that cTime": {then(lateCTime, "allow 15"), map[storage.TxID]string{15: ""}},
		"allowed repeatedly":      {then(allowed, "start 15", "elect", "start 15", "elect", "finalize 3 8"), map[storage.TxID]string{15: ""}},
		"until it is committed":   {then(allowed, "start 15", "committed 15", "heartbeat", "elect"), map[storage.TxID]string{15: "is committed"}},
		"until a discard":         {then(allowed, "discard 9", "elect", "finalize 3 8"), map[storage.TxID]string{15: replaced}},
		"until a format":          {then(allowed, formatted...), map[storage.TxID]string{15: replaced}},
		"until a bare format":     {then(allowed, "format 20", "elect", "finalize 3 13"), map[storage.TxID]string{15: skips}},
		"until a restart":         {then(allowed, "restart"), map[storage.TxID]string{15: replaced}},
		"an allowed gap":          {then(recovered, "allow 10", "elect", "finalize 3 8"), map[storage.TxID]string{8: final, 9: "", 10: ""}},
		"allowed in a rollback":   {then(afterRollback, "allow 15"), map[storage.TxID]string{14: discarded, 15: "", 16: discarded}},
		"until another start":     {then(recovered, "allow 11", "write 9 9", "elect", "finalize 9 9"), map[storage.TxID]string{11: skips}},
	} {
		for first, refusal := range c.starts {
			t.Run(fmt.Sprint(name, " at ", first), func(t *testing.T) {
				o := newFailover(t)
				for _, step := range c.history {
					o.do(step)
				}
				before := o.j.Snapshot()
				err := o.j.StartLogSegment(o.w.Info(), first, layout)
				if refusal == "" {
					must(t, err)
					return
				}
				coretest.WantError(t, err, javaerr.IllegalState, refusal)
				if now := o.j.Snapshot(); now.Writer != before.Writer || !slices.Equal(now.Segments, before.Segments) {
					t.Errorf("the writer's epoch is %d, and the segments are %v", now.Writer, now.Segments)
				}
			})
		}
	}
}

func TestAllowGapOverwritesNothing(t *testing.T) {
	o := newFailover(t)
	for _, step := range []string{"elect", "write 1 8", "finalize 1 8"} {
		o.do(step)
	}
	coretest.WantError(t, o.j.AllowGap(8), javaerr.IllegalArgument, "overwrite committed edits")
	o.do("committed 12")
	o.do("write 9 13")
	coretest.WantError(t, o.j.AllowGap(12), javaerr.IllegalArgument, "overwrite committed edits")
	must(t, o.j.Close())
	coretest.WantError(t, openJournal(t, coretest.NewEnv(vfs.NewMem(), fetchBytes(nil))).AllowGap(5), javaerr.JournalNotFormatted, "")
}

// TestRefusedStartHidesNoSegment: if this node accepts a startLogSegment that the other nodes refuse, the empty file does not keep the next
// writer's segment out of the manifest.
func TestRefusedStartHidesNoSegment(t *testing.T) {
	o := newFailover(t)
	for _, step := range []string{"elect", "write 1 8", "finalize 1 8", "elect-elsewhere", "start 10", "elect-elsewhere", "write 9 12"} {
		o.do(step)
	}
	if m, err := o.j.EditLogManifest(0, true); err != nil || fmt.Sprint(m.Logs) != "[[1,8] [9,12]]" {
		t.Errorf("%v, %v", m, err)
	}
}

// TestSetEmptyAside: SetEmptyAside sets aside only the empty segments that start within the range, and never the open segment.
func TestSetEmptyAside(t *testing.T) {
	o := newFailover(t)
	for _, step := range []string{"elect", "start 1", "start 2", "write 3 4", "start 5", "start 6", "start 7"} {
		o.do(step)
	}
	a := journal.AccessOf(o.j)
	for _, r := range []storage.Range{{First: 2, Last: 5}, {First: 7, Last: 9}} {
		must(t, a.Change(func() error { return a.SetEmptyAside(r) }))
	}
	var left []storage.TxID
	for _, s := range o.j.Snapshot().Segments {
		left = append(left, s.First)
	}
	if fmt.Sprint(left) != "[1 3 6 7]" {
		t.Error(left)
	}
}
