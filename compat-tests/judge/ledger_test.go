package judge_test

import (
	"fmt"
	"maps"
	"slices"

	"gojn/sim-tests/history"
)

// ledger is the log of one side as its NameNodes know it: what was acknowledged to them, and what they read after a recovery.
type ledger struct {
	edits map[int64]string
	// image is the last txid of the newest image, known the last one that each NameNode has read or written.
	image int64
	known [history.NameNodes]int64
}

func newLedger() ledger { return ledger{edits: map[int64]string{}} }

func (l ledger) clone() ledger {
	l.edits = maps.Clone(l.edits)
	return l
}

func (l *ledger) last() (txid int64) {
	for id := range l.edits {
		txid = max(txid, id)
	}
	return txid
}

// firsts returns the first txid of each segment after the image, the newest first.
func (l *ledger) firsts() (firsts []int64) {
	for id, text := range l.edits {
		if text == "OP_START_LOG_SEGMENT" && id > l.image {
			firsts = append(firsts, id)
		}
	}
	slices.Sort(firsts)
	slices.Reverse(firsts)
	return firsts
}

// cut forgets all from a txid on.
func (l *ledger) cut(txid int64) {
	maps.DeleteFunc(l.edits, func(id int64, _ string) bool { return id >= txid })
	l.image = min(l.image, txid-1)
	for i := range l.known {
		l.known[i] = min(l.known[i], txid-1)
	}
}

// compare says which edit is lost if these are in the log, "" if none is.
func (l *ledger) compare(edits []edit) string {
	for _, e := range edits {
		if was, ok := l.edits[e.TxID]; ok && was != e.Text {
			return fmt.Sprintf("txid %d was %s, and is now %s", e.TxID, was, e.Text)
		}
	}
	return ""
}

// enter is compare, and adds the edits.
func (l *ledger) enter(nameNode int, edits []edit) (loss string) {
	loss = l.compare(edits)
	for _, e := range edits {
		l.edits[e.TxID], l.known[nameNode] = e.Text, e.TxID
	}
	return loss
}

// begin is for a new writer's first txid. had is the last txid from before its election.
func (l *ledger) begin(txid, had int64) (loss string) {
	if txid > had {
		return ""
	}
	l.cut(txid)
	return fmt.Sprintf("the log went up to txid %d, and the new writer begins at %d", had, txid)
}
