package repair_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage"
	"gojn/storage/editlog"
)

const tableTxns = 4

// copyState describes a node's copy of txids 1-4, of which the node has received txids 1 through length.
type copyState struct {
	length    storage.TxID
	damaged   uint // one bit per transaction
	finalized bool
}

func (s copyState) good(tx storage.TxID) bool { return tx <= s.length && s.damaged&(1<<(tx-1)) == 0 }

func (s copyState) String() string {
	text := []byte(strings.Repeat("-", tableTxns))
	for tx := range s.length {
		text[tx] = map[bool]byte{true: 'g', false: 'D'}[s.good(tx+1)]
	}
	if s.finalized {
		return string(text) + " finalized"
	}
	return string(text)
}

func copyStates() (all []copyState) {
	for length := range storage.TxID(tableTxns + 1) {
		for damaged := range uint(1) << length {
			if all = append(all, copyState{length, damaged, false}); length == tableTxns {
				all = append(all, copyState{length, damaged, true})
			}
		}
	}
	return all
}

// history returns a segment whose edits are specific to the named writer. Like a real segment, it starts with an
// operation that has no body.
func history(last storage.TxID, writer string) []byte {
	file := editlog.AppendHeader(nil, jt.Layout)
	for tx := storage.TxID(1); tx <= last; tx++ {
		body := fmt.Sprintf("%s writes %d", writer, tx)
		if tx == 1 {
			body = ""
		}
		file = append(file, jt.FrameWith(tx, body)...)
	}
	return file
}

// tableRow describes the copies on three nodes, of which the last may be down.
type tableRow struct {
	copies [3]copyState
	down   bool
	// If java is set, the nodes report only what Java JournalNodes would report. If overwritten is set, a damaged
	// transaction is overwritten entirely instead of having one bit flipped.
	java, overwritten bool
}

// acknowledged returns the last txid that a majority has received.
func (r tableRow) acknowledged() storage.TxID {
	lengths := []storage.TxID{r.copies[0].length, r.copies[1].length, r.copies[2].length}
	slices.Sort(lengths)
	return lengths[1]
}

func (r tableRow) finalized() bool {
	return slices.ContainsFunc(r.copies[:], func(s copyState) bool { return s.finalized })
}

func (r tableRow) disks(random *rand.Rand) (disks []disk) {
	for i, s := range r.copies {
		if r.down && i == 2 {
			return append(disks, disk{down: true})
		}
		d := disk{file: history(s.length, "one"), committed: min(s.length-1, r.acknowledged()), java: r.java}
		for tx := storage.TxID(1); tx <= s.length; tx++ {
			frame := d.file[len(history(tx-1, "one")):len(history(tx, "one"))]
			switch {
			case s.good(tx):
			case r.overwritten:
				for i := range frame {
					frame[i] = byte(1 + random.IntN(254))
				}
			default:
				frame[random.IntN(len(frame))] ^= 1 << random.IntN(8)
			}
		}
		if s.finalized {
			d.finalized = s.length
		} else {
			d.file = padded(d.file)
		}
		disks = append(disks, d)
	}
	return disks
}

// check runs a recovery, and reports whether a writer became active.
func (r tableRow) check(t *testing.T, random *rand.Rand) bool {
	c := newCluster(t, r.disks(random)...)
	up, acknowledged := r.copies[:], r.acknowledged()
	if r.down {
		up = up[:2]
	}
	reachable := true
	for tx := storage.TxID(1); tx <= acknowledged; tx++ {
		reachable = reachable && slices.ContainsFunc(up, func(s copyState) bool { return s.good(tx) })
	}
	c.promise()
	votes := c.prepare(random.IntN(3))
	for i, a := range votes {
		for _, b := range votes[:i] {
			if end := best([]vote{a, b}).end(); end < acknowledged {
				t.Errorf("%+v: %s and %s end the log at txid %d, and %d was acknowledged", r, a.from.name, b.from.name, end, acknowledged)
			}
		}
	}
	end := c.decide(votes)
	// Without epochs or bytes to compare, nothing proves that two copies come from the same NameNode.
	provable := !r.overwritten || !r.finalized() && !r.java
	if reachable && provable {
		if end < 0 {
			t.Errorf("%+v: no writer becomes active%s", r, c.problems())
		}
		for _, n := range c.all[:len(up)] {
			if end > 0 && !n.hasFinalized(history(end, "one"), end) {
				t.Errorf("%+v: %s lacks transactions up to %d%s", r, n.name, end, c.problems())
			}
		}
	}
	for i, n := range c.all[:len(up)] {
		was := up[i].finalized && up[i].damaged != 0
		if m, _ := n.EditLogManifest(1, false); len(m.Logs) > 0 && !was && !n.hasFinalized(history(m.Logs[0].Last, "one"), m.Logs[0].Last) {
			t.Errorf("%+v: %s has finalized a damaged file", r, n.name)
		} else if up[i].finalized && len(m.Logs) != 1 {
			t.Errorf("%+v: %s hides a finalized segment", r, n.name)
		}
	}
	return end >= 0
}

// TestRepairTable: no recovery drops a transaction that may have been acknowledged. If each such transaction is intact
// on some running node, the recovery succeeds and all running nodes end up with it. The test covers every way in which
// three nodes can hold four transactions (intact, damaged, or absent; in progress or finalized), with at most one node
// down. The nodes are interchangeable, so their order is ignored. A node that is down must be assumed to have every
// transaction.
func TestRepairTable(t *testing.T) {
	skipUnderRace(t)
	states := copyStates()
	var oneDown, allUp []tableRow
	for i, a := range states {
		for j, b := range states[:i+1] {
			oneDown = append(oneDown, tableRow{copies: [3]copyState{a, b, {length: tableTxns}}, down: true})
			for _, c := range states[:j+1] {
				// No writer finalizes a segment before a majority has all of it.
				if r := (tableRow{copies: [3]copyState{a, b, c}}); !r.finalized() || r.acknowledged() == tableTxns {
					allUp = append(allUp, r)
				}
			}
		}
	}
	if testing.Short() { // a tenth of the rows, always the same
		random := rand.New(rand.NewPCG(14, 0))
		allUp = slices.DeleteFunc(allUp, func(tableRow) bool { return random.IntN(10) > 0 })
	}
	for name, part := range map[string]struct {
		rows              []tableRow
		java, overwritten bool
	}{
		"all up, first half":    {rows: allUp[:len(allUp)/2]},
		"all up, second half":   {rows: allUp[len(allUp)/2:]},
		"one down":              {rows: oneDown},
		"one down, Java":        {rows: oneDown, java: true},
		"one down, overwritten": {rows: oneDown, overwritten: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random, active := rand.New(rand.NewPCG(14, uint64(len(name)))), 0
			for _, r := range part.rows {
				if r.java, r.overwritten = part.java, part.overwritten; r.check(t, random) {
					active++
				}
				if t.Failed() {
					return
				}
			}
			t.Logf("%d rows; a writer becomes active in %d", len(part.rows), active)
		})
	}
}
