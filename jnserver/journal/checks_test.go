package journal

import (
	"strings"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/editlog"
)

const (
	ioe     = javaerr.IOException
	iae     = javaerr.IllegalArgument
	ise     = javaerr.IllegalState
	oos     = javaerr.JournalOutOfSync
	assertE = javaerr.Assertion
)

// wantErr checks that err has the given Java class and that its message contains part. An empty class means that err must be nil.
func wantErr(t *testing.T, err error, class javaerr.Class, part string) {
	t.Helper()
	if class == "" {
		if err != nil {
			t.Fatalf("unexpected error %v (%s)", err, javaerr.ClassOf(err))
		}
		return
	}
	if err == nil {
		t.Fatalf("no error, want %s %q", class, part)
	}
	if got := javaerr.ClassOf(err); got != class {
		t.Errorf("class %s, want %s (%v)", got, class, err)
	}
	if !strings.Contains(err.Error(), part) {
		t.Errorf("message %q, want %q in it", err, part)
	}
}

func scanTo(first, end storage.TxID, tail editlog.Tail) editlog.Scan {
	return editlog.Scan{Txns: int64(end - first + 1), First: first, End: end, Tail: tail}
}

// TestCheckAccept: acceptRecovery checks the proposed segment state against the local segment before it downloads anything, as in Java's
// Journal.acceptRecovery.
func TestCheckAccept(t *testing.T) {
	wantErr(t, checkAcceptRange(SegmentState{Start: 4, End: 3, InProgress: true}), iae,
		"bad recovery state for segment 4: startTxId: 4 endTxId: 3 isInProgress: true")
	wantErr(t, checkAcceptRange(SegmentState{Start: -5, End: 0}), iae, "bad recovery state")
	wantErr(t, checkAcceptRange(SegmentState{Start: 4, End: 4}), "", "")
	wantErr(t, checkAcceptRange(SegmentState{Start: 0, End: 0}), iae, "bad recovery state")
	wantErr(t, checkAcceptRange(SegmentState{Start: 0, End: 1}), "", "")
	old := storage.PaxosRecord{Start: 4, End: 6, AcceptedIn: 7}
	wantErr(t, checkPaxosOrder(old, SegmentState{Start: 4, End: 6}, 6), assertE, "Bad paxos transition, out-of-order epochs.")
	wantErr(t, checkPaxosOrder(old, SegmentState{Start: 4, End: 6}, 7), "", "")

	committed := func(c storage.TxID) fence { return fence{committed: c, committedKnown: true} }
	inProgress := &SegmentState{Start: 4, End: 8, InProgress: true}
	finalized := &SegmentState{Start: 4, End: 8}
	for _, c := range []struct {
		name    string
		f       fence
		accept  SegmentState
		current *SegmentState
		bad     bool
		highest storage.TxID
		want    acceptPlan
		class   javaerr.Class
		text    string
	}{
		{"same end: no download, fromURL is never contacted", committed(5), SegmentState{4, 8, true}, inProgress, false, 8, acceptPlan{false, false, 8}, "", ""},
		{"same end, corrupt: download", committed(3), SegmentState{4, 8, true}, inProgress, true, 8, acceptPlan{true, false, 8}, "", ""},
		{"absent: download", committed(5), SegmentState{4, 8, true}, nil, false, 3, acceptPlan{true, false, 8}, "", ""},
		{"absent, later segments exist", committed(5), SegmentState{4, 8, true}, nil, false, 20, acceptPlan{true, false, 20}, "", ""},
		{"longer: download", committed(5), SegmentState{4, 9, true}, inProgress, false, 8, acceptPlan{true, false, 9}, "", ""},
		{"shorter: download too", committed(5), SegmentState{4, 6, true}, inProgress, false, 8, acceptPlan{true, false, 6}, "", ""},
		{"highest txid is in a later segment", committed(5), SegmentState{4, 6, true}, inProgress, false, 30,
			acceptPlan{true, false, 30}, "", ""},
		{"would discard committed", committed(7), SegmentState{4, 6, true}, inProgress, false, 8, acceptPlan{}, assertE,
			"Cannot replace segment startTxId: 4 endTxId: 8 isInProgress: true with new segment startTxId: 4 endTxId: 6 isInProgress: true: " +
				"would discard already-committed txn 7"},
		{"corrupt: committed txids beyond the readable part are protected",
			committed(7), SegmentState{4, 6, true}, &SegmentState{4, 5, true}, true, 8,
			acceptPlan{}, assertE,
			"would discard already-committed txn 7"},
		{"finalized, other end", committed(5), SegmentState{4, 9, true}, finalized, false, 8, acceptPlan{}, assertE,
			"Should never be asked to synchronize a different log on top of an already-finalized segment"},
		{"finalized, same end", committed(5), SegmentState{4, 8, true}, finalized, false, 8, acceptPlan{false, true, 8}, "", ""},
		{"finalized, same end, corrupt", committed(5), SegmentState{4, 8, true}, finalized, true, 8, acceptPlan{false, false, 8}, "", ""},
		{"only the first txid is committed", committed(4), SegmentState{4, 4, true}, inProgress, false, 8, acceptPlan{true, false, 4}, "", ""},
		{"only the first txid is here", committed(3), SegmentState{4, 9, true}, &SegmentState{4, 4, true}, false, 4, acceptPlan{true, false, 9}, "", ""},
		{"a later segment is committed", committed(20), SegmentState{4, 9, true}, inProgress, false, 8, acceptPlan{true, false, 9}, "", ""},
		{"unreadable segment held the highest txid", committed(3), SegmentState{4, 9, true}, &SegmentState{4, 3, true}, true, 4,
			acceptPlan{true, false, 9}, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			plan, err := acceptRules(c.f, c.accept, c.current, c.bad, c.highest)
			wantErr(t, err, c.class, c.text)
			if err == nil && plan != c.want {
				t.Errorf("plan = %+v, want %+v", plan, c.want)
			}
		})
	}
}

// TestCheckStartOver: startLogSegment replaces an existing file only if it is in progress with one transaction, as in Java's
// Journal.startLogSegment.
func TestCheckStartOver(t *testing.T) {
	open := storage.Segment{First: 4, Last: storage.InvalidTxID, InProgress: true, Name: "edits_inprogress_0000000000000000004"}
	done := storage.Segment{First: 4, Last: 8, Name: "edits_0000000000000000004-0000000000000000008"}
	wantErr(t, checkStartOver("/c", open, scanTo(4, 4, editlog.TailClean)), "", "")
	wantErr(t, checkStartOver("/c", open, scanTo(4, 4, editlog.TailTorn)), "", "")
	wantErr(t, checkStartOver("/c", open, scanTo(4, 4, editlog.TailDamaged)), ise, "seems to contain valid transactions")
	wantErr(t, checkStartOver("/c", open, scanTo(4, 5, editlog.TailClean)), ise,
		"The log file EditLogFile(file=/c/edits_inprogress_0000000000000000004,first=0000000000000000004,last=0000000000000000005,"+
			"inProgress=true,hasCorruptHeader=false) seems to contain valid transactions")
	wantErr(t, checkStartOver("/c", open, editlog.Scan{}), ise, "last=-000000000000012345")
	wantErr(t, checkStartOver("/c", done, editlog.Scan{}), ise,
		"Already have a finalized segment EditLogFile(file=/c/edits_0000000000000000004-0000000000000000008,first=0000000000000000004,"+
			"last=0000000000000000008,inProgress=false,hasCorruptHeader=false) beginning at 4")
}

// TestCheckFinalize: a segment can be finalized only at the last txid that it contains, as in Java's Journal.finalizeLogSegment.
func TestCheckFinalize(t *testing.T) {
	at := position{open: true, first: 1, next: 4}
	wantErr(t, checkFinalizeOpen(at, 3), "", "")
	wantErr(t, checkFinalizeOpen(at, 4), oos, "Trying to finalize in-progress log segment 1 to end at txid 4 but only written up to txid 3")
	wantErr(t, checkFinalizeOpen(at, 2), oos, "to end at txid 2 but only written up to txid 3")

	seg := storage.Segment{First: 1, InProgress: true, Name: "e"}
	wantErr(t, checkFinalizeScanned("/c/e", seg, scanTo(1, 3, editlog.TailClean), 3), "", "")
	wantErr(t, checkFinalizeScanned("/c/e", seg, scanTo(1, 3, editlog.TailTorn), 3), "", "")
	wantErr(t, checkFinalizeScanned("/c/e", seg, scanTo(1, 3, editlog.TailClean), 2), oos, "but log /c/e on disk only contains up to txid 3")
	wantErr(t, checkFinalizeScanned("/c/e", seg, editlog.Scan{}, 3), oos, "only contains up to txid -12345")
	wantErr(t, checkFinalizeScanned("/c/e", seg, scanTo(1, 3, editlog.TailDamaged), 3), ioe, "damaged")

	done := storage.Segment{First: 1, Last: 3, Name: "edits_1-3"}
	wantErr(t, checkRefinalize("/c", done, 3), "", "")
	wantErr(t, checkRefinalize("/c", done, 4), iae, "Trying to re-finalize already finalized log EditLogFile(file=/c/edits_1-3")
}
