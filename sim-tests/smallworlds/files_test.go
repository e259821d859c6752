package smallworlds

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/editlog"
)

// maxTxns is the maximum number of transactions in a segment.
const maxTxns = 3

// A damage is the way in which a stored transaction is corrupt.
type damage uint8

const (
	none        damage = iota
	wrongBit           // the frame can still be recognized
	overwritten        // nothing is left of the frame
	torn               // the frame has reverted to padding, which is evident only if another frame follows
)

// A txn describes one transaction slot in a segment file. The zero value is an empty slot.
type txn struct {
	// writer is the epoch of the NameNode that wrote the transaction, or anyWriter.
	writer uint8
	damage damage
}

// anyWriter stands for the writer of a segment's first transaction, whose bytes are always the same.
const anyWriter = 0xFF

func (t txn) good() bool { return t.writer != 0 && t.damage == none }

func (t txn) String() string {
	switch t.writer {
	case 0:
		return "-"
	case anyWriter:
		return "s" + []string{"", "?", "!", "~"}[t.damage]
	}
	return fmt.Sprint(t.writer) + []string{"", "?", "!", "~"}[t.damage]
}

// written returns the transaction that writer stores at the given index of a segment.
func written(writer uint8, index int) txn {
	if index == 0 {
		return txn{writer: anyWriter}
	}
	return txn{writer: writer}
}

// bodyLen is the body length of the transaction at each index. The second frame ends exactly at the first sector
// boundary, so that it can be lost while the third survives.
var bodyLen = [maxTxns]int{0, 512 - editlog.HeaderLen - 2*editlog.MinFrameLen, 8}

// offset returns the file offset of the frame at the given index.
func offset(index int) int {
	at := editlog.HeaderLen
	for _, n := range bodyLen[:index] {
		at += editlog.MinFrameLen + n
	}
	return at
}

// frame returns the bytes of t, including its corruption, at the given index of a segment.
func (t txn) frame(segment txid, index int) []byte {
	frame := jt.FrameWith((segment + txid(index)).id(), strings.Repeat(string(rune('a'+t.writer%16)), bodyLen[index]))
	switch t.damage {
	case wrongBit:
		frame[12] ^= 0x40
	case overwritten:
		return bytes.Repeat([]byte{0xA0 + t.writer%16}, len(frame))
	case torn:
		return bytes.Repeat([]byte{editlog.OpInvalid}, len(frame))
	}
	return frame
}

// A file describes one node's copy of a segment.
type file struct {
	name        string
	first, last txid // last is 0 while the segment is in progress
	txns        [maxTxns]txn
	// acceptedIn and acceptedEnd are the epoch and last txid of the recovery that the node accepted for this segment,
	// if any.
	acceptedIn  uint8
	acceptedEnd txid
}

func (f file) damaged() bool {
	return slices.ContainsFunc(f.txns[:], func(t txn) bool { return t.damage != none })
}

// end returns the last txid in the file, whether intact or corrupt, or 0 if the file is empty.
func (f file) end() (last txid) {
	for i, t := range f.txns {
		if t.writer != 0 {
			last = f.first + txid(i)
		}
	}
	return last
}

func (f file) String() string {
	text := fmt.Sprintf("%d:%s", f.first, f.txns)
	if f.last > 0 {
		text += fmt.Sprint(" finalized at ", f.last)
	}
	if f.acceptedIn > 0 {
		text += fmt.Sprintf(" accepted up to %d in epoch %d", f.acceptedEnd, f.acceptedIn)
	}
	return text
}

// decode parses a segment file without using the product's reader. It returns false if the file contains bytes that no
// writer or injected fault could have produced.
func decode(segment txid, data []byte) (txns [maxTxns]txn, ok bool) {
	for i := range txns {
		place := data[min(offset(i), len(data)):min(offset(i+1), len(data))]
		if bytes.Count(place, []byte{editlog.OpInvalid}) == len(place) {
			continue
		}
		if txns[i], ok = frames[segment][i][string(place)]; !ok {
			return txns, false
		}
	}
	if txns[1] == (txn{}) && txns[2] != (txn{}) {
		txns[1] = txn{txns[2].writer, torn}
	}
	return txns, true
}

// frames maps the bytes of every possible frame to its transaction, for each segment and index.
var frames = func() (all [txidLimit][maxTxns]map[string]txn) {
	for segment := range txid(txidLimit) {
		for index := range maxTxns {
			all[segment][index] = map[string]txn{}
			for _, writer := range append(epochs[:], formerEpoch) {
				for _, d := range []damage{overwritten, wrongBit, none} {
					t := txn{written(writer, index).writer, d}
					all[segment][index][string(t.frame(segment, index))] = t
				}
			}
		}
	}
	return all
}()
