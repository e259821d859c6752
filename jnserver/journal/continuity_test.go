package journal_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// A failover holds a journal and the NameNode that is about to start a segment on it.
type failover struct {
	t        *testing.T
	env      jt.Env
	j        *journal.Journal
	w        *jt.Writer
	replaced storage.TxID
}

func newFailover(t *testing.T) *failover {
	o := &failover{t: t, env: jt.NewEnv(memfs.New(), jt.FetchBytes(nil)), w: &jt.Writer{}}
	o.env.Add = func(journal.Access) journal.Extensions {
		return journal.Extensions{ReplacedUpTo: func(storage.Namespace) storage.TxID { return o.replaced }}
	}
	o.j = jt.Open(t, o.env)
	jt.Must(t, o.j.Format(jt.FormatRequest()))
	return o
}

// do runs one step of a history, such as "write 1 3".
func (o *failover) do(step string) {
	o.t.Helper()
	var what string
	var first, last storage.TxID
	_, _ = fmt.Sscan(step, &what, &first, &last) // most steps have fewer words
	j, w, dir := o.j, o.w, jt.Root+"/current/"
	switch what {
	case "elect":
		o.w = jt.NewWriter(o.t, j, w.Epoch+1)
	case "upgrade": // the argument is added to the cTime
		info := jt.Info
		info.CTime += int64(first)
		jt.Must(o.t, errors.Join(j.DoPreUpgrade(), j.DoUpgrade(info)))
	case "stray-upgrade":
		jt.WantError(o.t, j.DoUpgrade(jt.Info), javaerr.IllegalState, "")
	case "rollback":
		jt.Must(o.t, j.DoRollback())
	case "elect-upgraded": // the argument is added to the NameNode's cTime
		info := jt.Info
		info.CTime += int64(first)
		o.w = &jt.Writer{Epoch: w.Epoch + 1}
		_, _, err := j.NewEpoch(info, o.w.Epoch, "")
		jt.Must(o.t, err)
	case "format": // the argument is the last txid of the journal that the format replaces
		jt.Must(o.t, j.Format(journal.FormatRequest{Info: jt.Info, Force: new(true)}))
		o.replaced = first
		o.w = &jt.Writer{}
	case "elect-elsewhere":
		o.w = &jt.Writer{Epoch: w.Epoch + 1}
	case "committed":
		w.Committed = first
	case "start":
		jt.Must(o.t, j.StartLogSegment(w.Info(), first, jt.Layout))
	case "write":
		jt.Must(o.t, errors.Join(j.StartLogSegment(w.Info(), first, jt.Layout), j.Write(w.Info(), jt.Writes(first, first, last))))
	case "prepare":
		_, _ = j.PrepareRecovery(w.Info(), first) // this node's part in a recovery may fail
	case "accept", "accept-finalized":
		_ = j.AcceptRecovery(o.t.Context(), w.Info(), journal.SegmentState{Start: first, End: last, InProgress: what == "accept"}, "x")
	case "finalize":
		_ = j.FinalizeLogSegment(w.Info(), first, last)
	case "discard":
		jt.Must(o.t, j.DiscardSegments(first))
	case "allow":
		jt.Must(o.t, j.AllowGap(first))
	case "file":
		jt.WriteFile(o.t, o.env.FS, dir+storage.FinalizedName(first, last), jt.SegmentFile(first, last))
	case "remove":
		jt.Must(o.t, o.env.FS.Remove(dir+storage.FinalizedName(first, last)))
	case "wipe":
		o.j, _, o.env = jt.Wiped(o.t, nil)
	case "heartbeat":
		jt.Must(o.t, j.Heartbeat(w.Info()))
	case "slow-restart":
		o.env.Background = func(func()) {}
		fallthrough
	case "restart":
		jt.Must(o.t, j.Close())
		o.j = jt.Open(o.t, o.env)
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
	type starts = map[storage.TxID]string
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
		starts  starts // for each first txid, a substring of the expected error, or "" for success
	}{
		"after a recovery":            {recovered, starts{1: final, 4: final, 8: final, 9: "", 10: skips, 11: "", 100: ""}},
		"recovery, then restart":      {then(recovered, "restart"), starts{8: final, 9: "", 10: skips, 11: ""}},
		"writer has committed edits":  {then(recovered, "committed 1"), starts{2: "", 4: final, 8: final, 9: "", 10: ""}},
		"node missed the recovery":    {then(open, "elect"), starts{8: "", 9: "", 10: ""}},
		"node missed acceptRecovery":  {then(open, "elect", "prepare 3"), starts{4: "", 8: "", 10: ""}},
		"missed recovery, restart":    {then(open, "elect", "restart"), starts{4: "", 8: "", 10: ""}},
		"in-progress download failed": {then(open, "elect", "accept 3 12"), starts{12: "has ended at txid 12", 13: "", 14: ""}},
		"finalized download failed":   {then(open, "elect", "accept-finalized 3 12"), starts{14: skips}},
		"in-progress copy recovered":  {inProgress, starts{8: final, 9: "", 10: "", 11: ""}},
		"segment recovered twice":     {then(inProgress, "elect", "finalize 3 8"), starts{10: skips}},
		"earlier writer's recovery":   {then(recovered, "elect-elsewhere"), starts{8: final, 10: ""}},
		"new epoch without recovery":  {then(recovered, "elect"), starts{8: final, 10: ""}},
		"normal roll":                 {then(open, "finalize 3 8"), starts{10: ""}},
		"restart during a roll":       {then(open, "finalize 3 8", "restart"), starts{10: ""}},
		"no segment to recover":       {then(recovered, "elect", "prepare 9"), starts{9: "", 10: skips}},
		"only peers have the segment": {then(recovered, "elect", "prepare 9", "finalize 9 9"), starts{10: "", 11: skips}},
		"a new journal":               {steps{"elect"}, starts{1: "", 2: "", 50: ""}},
		"an empty first segment":      {steps{"elect", "start 1", "elect"}, starts{1: "", 2: "txid 1, which " + skips, 3: ""}},
		"unverified empty segment":    {steps{"elect", "start 1", "elect-elsewhere", "heartbeat", "slow-restart"}, starts{2: skips}},
		"an empty later segment":      {then(open, "start 12", "elect", "restart"), starts{12: "", 13: skips}},
		"finalized file removed":      {then(open, "finalize 3 8", "remove 3 8"), starts{5: ""}},
		"overlap left by Java": {then(open, "finalize 3 8", "file 1 20", "restart", "committed 8"),
			starts{2: final, 8: final, 9: ""}},
		"overlap with an in-progress segment": {steps{"elect", "write 3 3", "file 1 20", "restart", "committed 2"},
			starts{3: "another history"}},
		"overlap with a new writer": {then(open, "finalize 3 8", "file 1 20", "restart", "elect"), starts{9: final}},
		"a wiped node": {steps{"wipe", "elect-elsewhere", "finalize 3 8"},
			starts{9: "", 10: skips, 20: "does not vote"}},

		"directly after a discard":    {rolledBack, starts{9: ""}},
		"recovered segment discarded": {then(recovered, "discard 3"), starts{3: ""}},
		"writes since a discard":      {afterRollback, starts{11: "", 12: discarded, 15: discarded, 21: discarded, 22: ""}},
		"discard, writes, then restart": {then(afterRollback, "restart", "elect", "finalize 9 10"),
			starts{21: "txid 20, which " + discarded}},
		"node lags after a discard": {then(rolledBack, "elect"), starts{15: ""}},

		"NameNode has a later cTime":        {lateCTime, starts{9: "", 10: "", 11: "txid 10 with " + upgraded, 100: upgraded}},
		"later cTime, finalized segment":    {then(lateCTime, "elect-upgraded 2", "finalize 3 8"), starts{10: skips, 11: upgraded}},
		"only the previous cTime was later": {then(lateCTime, "elect-elsewhere", "finalize 3 8"), starts{11: ""}},
		"after a format":                    {formatted, starts{9: "", 10: replaced, 21: "txid 20, which " + replaced, 22: ""}},
		"first writer after a format":       {steps{"format 20", "elect"}, starts{3: "", 21: ""}},

		"no writer since the format":       {initialized, starts{8: final, 11: "", 21: ""}},
		"only new epochs since the format": {then(initialized, "elect", "finalize 3 8", "restart"), starts{10: skips, 21: ""}},
		"a repeated initialization":        {then(formatted, initialized...), starts{21: ""}},
		"no writer since the discard":      {then(rolledBack, "elect", "finalize 3 8"), starts{10: skips, 11: "", 21: ""}},
		"one txid since the discard":       {then(rolledBack, "elect", "write 9 9", "elect", "finalize 9 9"), starts{21: discarded}},
		"no writer since the rollback":     {then(undone, "elect", "elect-upgraded 2", "finalize 1 2"), starts{11: ""}},
		"an upgrade without HA":            {then(open, byUpgraded...), starts{11: ""}},
		"new upgrade after a rollback":     {then(writtenSince, "elect-upgraded 3", "finalize 3 8"), starts{11: ""}},
		"nothing to roll back":             {slices.Concat(steps{"rollback"}, open, byUpgraded), starts{11: ""}},
		"a repeated rollback":              {then(then(writtenSince, "rollback"), byUpgraded...), starts{11: upgraded}},
		"a restart since the rollback":     {then(then(writtenSince, "restart"), byUpgraded...), starts{11: ""}},
		"rollback, then upgrade":           {then(then(writtenSince, "upgrade 1"), byUpgraded...), starts{11: ""}},
		"rollback, then failed upgrade":    {then(then(writtenSince, "stray-upgrade"), byUpgraded...), starts{11: upgraded}},
		"rollback, then format":            {slices.Concat(undone, steps{"format 0", "elect"}, open, byUpgraded), starts{11: ""}},
		"an upgrade to the same cTime":     {then(steps{"upgrade 0", "rollback"}, inProgress...), starts{11: ""}},

		"allow-gap with a later cTime":    {then(lateCTime, "allow 15"), starts{15: ""}},
		"allow-gap survives retries":      {then(allowed, "start 15", "elect", "start 15", "elect", "finalize 3 8"), starts{15: ""}},
		"commit ends allow-gap":           {then(allowed, "start 15", "committed 15", "heartbeat", "elect"), starts{15: "is committed"}},
		"discard ends allow-gap":          {then(allowed, "discard 9", "elect", "finalize 3 8"), starts{15: replaced}},
		"format and writes end allow-gap": {then(allowed, formatted...), starts{15: replaced}},
		"format alone ends allow-gap":     {then(allowed, "format 20", "elect", "finalize 3 13"), starts{15: skips}},
		"restart ends allow-gap":          {then(allowed, "restart"), starts{15: replaced}},
		"allow-gap after a recovery":      {then(recovered, "allow 10", "elect", "finalize 3 8"), starts{8: final, 9: "", 10: ""}},
		"allow-gap after a discard":       {then(afterRollback, "allow 15"), starts{14: discarded, 15: "", 16: discarded}},
		"another segment ends allow-gap":  {then(recovered, "allow 11", "write 9 9", "elect", "finalize 9 9"), starts{11: skips}},
	} {
		for first, refusal := range c.starts {
			t.Run(fmt.Sprint(name, " at ", first), func(t *testing.T) {
				o := newFailover(t)
				for _, step := range c.history {
					o.do(step)
				}
				before := o.j.Snapshot()
				err := o.j.StartLogSegment(o.w.Info(), first, jt.Layout)
				if refusal == "" {
					jt.Must(t, err)
					return
				}
				jt.WantError(t, err, javaerr.IllegalState, refusal)
				// The commands of 2.0 recognize the two kinds by these words.
				for kind, words := range map[error]string{
					journal.ErrWriterAhead: ", and the NameNode has applied ", journal.ErrWriterBehind: ". The NameNode lacks edits",
				} {
					if errors.Is(err, kind) != strings.Contains(err.Error(), words) {
						t.Errorf("the kind and the text disagree on whether %v: %v", kind, err)
					}
				}
				if now := o.j.Snapshot(); now.Writer != before.Writer || !slices.Equal(now.Segments, before.Segments) {
					t.Errorf("the refused call changed the journal: writer epoch %d, segments %v", now.Writer, now.Segments)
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
	jt.WantError(t, o.j.AllowGap(8), javaerr.IllegalArgument, "overwrite committed edits")
	o.do("committed 12")
	o.do("write 9 13")
	jt.WantError(t, o.j.AllowGap(12), javaerr.IllegalArgument, "overwrite committed edits")
	jt.Must(t, o.j.Close())
	jt.WantError(t, jt.Open(t, jt.NewEnv(memfs.New(), jt.FetchBytes(nil))).AllowGap(5), javaerr.JournalNotFormatted, "")
}

// TestRefusedStartHidesNoSegment: if this node accepts a startLogSegment that the other nodes refuse, the empty file does not keep the next
// writer's segment out of the manifest.
func TestRefusedStartHidesNoSegment(t *testing.T) {
	o := newFailover(t)
	for _, step := range []string{"elect", "write 1 8", "finalize 1 8", "elect-elsewhere", "start 10", "elect-elsewhere", "write 9 12"} {
		o.do(step)
	}
	if m, err := o.j.EditLogManifest(0, true); err != nil || fmt.Sprint(m.Logs) != "[[1,8] [9,12]]" {
		t.Errorf("manifest = %v, %v; want segments 1-8 and 9-12", m, err)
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
		jt.Must(t, a.Change(func() error { return a.SetEmptyAside(r) }))
	}
	var left []storage.TxID
	for _, s := range o.j.Snapshot().Segments {
		left = append(left, s.First)
	}
	if fmt.Sprint(left) != "[1 3 6 7]" {
		t.Error(left)
	}
}
