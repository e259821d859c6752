package judge_test

import (
	"fmt"
	"maps"
	"slices"

	"gojn/sim-tests/history"
)

// ledger is the log of one side as its NameNodes know it: what was acknowledged to them, and what they read after a recovery.
type ledger struct {
	edits map[int64]edit
	// tailed are the edits that a standby has read beyond those.
	tailed map[int64]edit
	// image is the last txid of the newest image, known the last one that each NameNode has read or written.
	image int64
	known [history.NameNodes]int64
	// ahead is the last of the tailed edits that each NameNode has read, 0 if it has read none.
	ahead [history.NameNodes]int64
}

func newLedger() ledger { return ledger{edits: map[int64]edit{}, tailed: map[int64]edit{}} }

func (l ledger) clone() ledger {
	l.edits, l.tailed = maps.Clone(l.edits), map[int64]edit{}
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
	for id, e := range l.edits {
		if e.Op == "OP_START_LOG_SEGMENT" && id > l.image {
			firsts = append(firsts, id)
		}
	}
	slices.Sort(firsts)
	slices.Reverse(firsts)
	return firsts
}

// cut forgets all from a txid on.
func (l *ledger) cut(txid int64) {
	maps.DeleteFunc(l.edits, func(id int64, _ edit) bool { return id >= txid })
	clear(l.tailed)
	clear(l.ahead[:])
	l.image = min(l.image, txid-1)
	for i := range l.known {
		l.known[i] = min(l.known[i], txid-1)
	}
}

// contradiction says which of the known edits is lost if these are in the log, "" if none is.
func contradiction(known map[int64]edit, edits []edit) string {
	for _, e := range edits {
		if e.Writer == originsWriter {
			return fmt.Sprintf("txid %d is now an edit of another cluster", e.TxID)
		}
		if was, ok := known[e.TxID]; ok && was != e {
			return fmt.Sprintf("txid %d was %s, and is now %s", e.TxID, was, e)
		}
	}
	return ""
}

// enter adds the edits of a writer. It says which one of the log they contradict, and which one that a standby has read.
func (l *ledger) enter(nameNode int, edits []edit) (loss, misled string) {
	if loss = contradiction(l.edits, edits); loss == "" {
		misled = contradiction(l.tailed, edits)
	}
	for _, e := range edits {
		l.edits[e.TxID], l.known[nameNode] = e, e.TxID
		delete(l.tailed, e.TxID)
	}
	return loss, misled
}

// tail is for what a standby has read. One that was misled stays where it was.
func (l *ledger) tail(nameNode int, edits []edit) (misled string) {
	if misled = contradiction(l.edits, edits); misled != "" {
		return misled
	}
	last := l.last()
	for _, e := range edits {
		if e.TxID > last {
			l.tailed[e.TxID], l.ahead[nameNode] = e, e.TxID
		} else {
			l.known[nameNode] = e.TxID
		}
	}
	return ""
}

// takeOver returns the last txid that a standby has applied, acknowledged or not. If it fails, its next process has only the known edits.
func (l *ledger) takeOver(nameNode int) int64 {
	applied, ahead := max(l.image, l.known[nameNode]), l.ahead[nameNode]
	l.ahead[nameNode] = 0
	if _, undecided := l.tailed[ahead]; undecided && applied == l.last() {
		return ahead
	}
	return applied
}

// begin is for a new writer's first txid. had is the last txid from before its election.
func (l *ledger) begin(txid, had int64) (loss string) {
	if txid > had {
		return ""
	}
	l.cut(txid)
	return fmt.Sprintf("the log went up to txid %d, and the new writer begins at %d", had, txid)
}
