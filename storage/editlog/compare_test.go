package editlog_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// makeFrames returns valid frames for txids first through last. Each body contains its txid.
func makeFrames(first, last editlog.TxID) (list [][]byte) {
	for tx := first; tx <= last; tx++ {
		list = append(list, frame.Encode(3, tx, fmt.Appendf(nil, "mkdir %d", tx)))
	}
	return list
}

// compare returns the number of transactions that the two copies share.
func compare(damaged io.ReaderAt, size int, whole []byte) (int64, error) {
	here, errHere := editlog.ReadCopy(damaged, int64(size), 0)
	there, errThere := editlog.ReadCopy(bytes.NewReader(whole), int64(len(whole)), 0)
	if err := errors.Join(errHere, errThere); err != nil {
		return 0, err
	}
	like, err := here.Compare(there, 0)
	return like.Frames, err
}

// TestCompare: two copies contradict each other only if their headers differ, or a transaction that is readable in both.
func TestCompare(t *testing.T) {
	whole := segment(makeFrames(4, 9)...)
	size := len(makeFrames(4, 4)[0])
	at := func(tx int) int { return editlog.HeaderLen + size*(tx-4) }
	edited := func(edit func(b []byte) []byte) []byte { return edit(bytes.Clone(whole)) }
	flipped := func(at int) []byte { return edited(func(b []byte) []byte { b[at] ^= 0x10; return b }) }
	other := func(tx editlog.TxID) []byte { return frame.Encode(3, tx, []byte("mkdir X")) } // of the same length
	large := func(end string) []byte {
		list := makeFrames(4, 9)
		list[3] = frame.Encode(3, 7, append(bytes.Repeat([]byte("large"), 200_000), end...))
		return segment(list...)
	}
	for _, c := range []struct {
		name    string
		damaged []byte
		whole   []byte // if nil, the default intact segment is used
		same    int64
		want    error
		message string
	}{
		{name: "no damage", damaged: whole, same: 6},
		{name: "Java's padding here", damaged: append(bytes.Clone(whole), padding(1<<20)...), same: 6},
		{name: "Java's padding there", damaged: whole, whole: append(bytes.Clone(whole), padding(1<<20)...), same: 6},
		{name: "cut off", damaged: whole[:at(6)+5], same: 2},
		{name: "empty"},
		{name: "zeros", damaged: make([]byte, len(whole))},
		{name: "a bit of a body", damaged: flipped(at(6) + 15), same: 5},
		{name: "a bit of a length", damaged: flipped(at(6) + 4), same: 5},
		{name: "a bit of a txid", damaged: flipped(at(6) + 12), same: 5},
		{name: "the header's flags", damaged: flipped(7), same: 6},
		{name: "the header's sign", damaged: edited(func(b []byte) []byte { b[0] ^= 0x80; return b }), same: 6},
		{name: "a block that became padding", same: 4,
			damaged: edited(func(b []byte) []byte { copy(b[at(6):], padding(2*size)); return b })},
		{name: "earlier transactions in the place of later ones", same: 6,
			damaged: edited(func(b []byte) []byte { copy(b[at(6):at(8)], b[at(4):at(6)]); return b })},
		{name: "a large frame", damaged: large("a")[:len(large("a"))-size], whole: large("a"), same: 5},
		{name: "a large frame that ends otherwise", damaged: large("a"), whole: large("b"), want: editlog.ErrDiffers, message: "txid 7", same: 3},
		{name: "another operation before the damage", want: editlog.ErrDiffers, message: fmt.Sprintf("txid 5 at offset %d is a different", at(5)), same: 1,
			damaged: edited(func(b []byte) []byte { copy(b[at(5):], other(5)); b[at(7)+15] ^= 1; return b })},
		{name: "another operation after the damage", want: editlog.ErrDiffers, message: fmt.Sprintf("txid 9 at offset %d is a different", at(9)), same: 4,
			damaged: edited(func(b []byte) []byte { copy(b[at(9):], other(9)); b[at(7)+15] ^= 1; return b })},
		{name: "one that is longer", want: editlog.ErrDiffers, message: "txid 9", same: 5,
			damaged: append(bytes.Clone(whole[:at(9)]), frame.Encode(3, 9, []byte("mkdir 99"))...)},
		{name: "a transaction after the last", same: 6,
			damaged: append(bytes.Clone(whole), makeFrames(10, 10)[0]...)},
		{name: "a transaction before the first", same: 5,
			damaged: edited(func(b []byte) []byte { copy(b[at(9):], makeFrames(3, 3)[0]); return b })},
		{name: "another layout", want: editlog.ErrDiffers, message: "layout version -66 here and -67 there",
			damaged: edited(func(b []byte) []byte { b[3]++; return b })},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.whole == nil {
				c.whole = whole
			}
			same, err := compare(bytes.NewReader(c.damaged), len(c.damaged), c.whole)
			if same != c.same || !errors.Is(err, c.want) || err != nil && !strings.Contains(err.Error(), c.message) {
				t.Errorf("%d frames are the same, %v; want %d, %v %s", same, err, c.same, c.want, c.message)
			}
		})
	}
}

// TestCompare_RealSegments: after a bit flips in one frame of a real segment, all other frames still match the intact
// copy.
func TestCompare_RealSegments(t *testing.T) {
	for _, path := range glob(t, "../testdata/hadoop-*/current/edits_0*", 9) {
		whole := readSegment(t, path)
		s := scan(t, whole)
		for at := editlog.HeaderLen; at < int(s.EndOffset); at += 1 + at/50 {
			damaged := bytes.Clone(whole)
			damaged[at] ^= 0x04
			if same, err := compare(bytes.NewReader(damaged), len(damaged), whole); err != nil || same != s.Txns-1 {
				t.Fatalf("%s, byte %d: %d of %d frames, %v", path, at, same, s.Txns, err)
			}
		}
	}
}

// badPageReader simulates a file with unreadable pages, and counts the attempts to read each of them.
type badPageReader struct {
	b        []byte
	bad      map[int64]bool
	attempts map[int64]int
}

func (h *badPageReader) ReadAt(b []byte, off int64) (int, error) {
	for n := range b {
		page := (off + int64(n)) / 4096
		if h.bad[page] {
			h.attempts[page]++
			return n, syscall.EIO
		}
		if off+int64(n) >= int64(len(h.b)) {
			return n, io.EOF
		}
		b[n] = h.b[off+int64(n)]
	}
	return len(b), nil
}

// TestCompare_Unreadable: the frames around unreadable sectors are still compared, but a large file that is entirely
// unreadable causes an error.
func TestCompare_Unreadable(t *testing.T) {
	whole := segment(makeFrames(1, 20_000)...)
	h := &badPageReader{b: whole, bad: map[int64]bool{0: true, 9: true, 10: true, 77: true}, attempts: map[int64]int{}}
	same, err := compare(h, len(whole), whole)
	if err != nil || same < 19_200 || same > 19_500 {
		t.Errorf("%d frames, %v", same, err)
	}
	for page, n := range h.attempts {
		if n > 3 {
			t.Errorf("page %d was tried %d times", page, n)
		}
	}
	other := bytes.Clone(whole)
	last := frame.Encode(3, editlog.TxID(20_000), []byte("mkdir other"))
	copy(other[len(other)-len(last):], last)
	if _, err := compare(h, len(whole), other); !errors.Is(err, editlog.ErrDiffers) {
		t.Errorf("what follows the holes was not compared: %v", err)
	}
	dead := &badPageReader{b: make([]byte, 8<<20), bad: map[int64]bool{}, attempts: map[int64]int{}}
	for page := range int64(2048) {
		dead.bad[page] = true
	}
	if _, err := compare(dead, len(dead.b), whole); !errors.Is(err, editlog.ErrUnclear) || !errors.Is(err, syscall.EIO) {
		t.Errorf("nothing can be read: %v", err)
	}
}
