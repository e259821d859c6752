package editlog_test

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"testing"

	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestAppendHeader: a header consists of the layout version and empty layout flags.
func TestAppendHeader(t *testing.T) {
	for layout, want := range map[int32]string{-63: "ffffffc100000000", -67: "ffffffbd00000000"} {
		if got := hex.EncodeToString(editlog.AppendHeader(nil, layout)); got != want {
			t.Errorf("layout %d: %s, want %s", layout, got, want)
		}
	}
}

// withLength returns a frame whose length field is n, with a CRC that matches its actual bytes.
func withLength(n uint32, body []byte) []byte {
	b := frame.Encode(3, 7, body)
	binary.BigEndian.PutUint32(b[1:], n)
	binary.BigEndian.PutUint32(b[len(b)-4:], crc32.ChecksumIEEE(b[:len(b)-4]))
	return b
}

// TestParseFrame: a frame is accepted only if its length is valid and its CRC matches.
func TestParseFrame(t *testing.T) {
	good := frame.Encode(3, 7, []byte("body"))
	badCRC := append([]byte(nil), good...)
	badCRC[14] ^= 1
	for _, c := range []struct {
		name string
		in   []byte
		want error
	}{
		{"whole", good, nil},
		{"more after it", append(append([]byte(nil), good...), 1, 2, 3), nil},
		{"no body", frame.Encode(0, 7, nil), nil},
		{"unknown opcode", frame.Encode(0xFE, 7, nil), nil},
		{"negative txid", frame.Encode(3, -7, nil), nil},
		{"above the default of dfs.namenode.max.op.size", frame.Encode(3, 7, make([]byte, 53_000_000)), nil},
		{"longer than any request", withLength(0x7FFFFFFB, nil), editlog.ErrLength},
		{"length 11", withLength(11, nil), editlog.ErrLength},
		{"length -1", withLength(0xFFFFFFFF, nil), editlog.ErrLength},
		{"length -2^31", withLength(0x80000000, nil), editlog.ErrLength},
		{"length one more", withLength(17, []byte("body")), editlog.ErrTooShort},
		{"length one less", withLength(15, []byte("body")), editlog.ErrChecksum},
		{"empty", nil, editlog.ErrTooShort},
		{"one byte", good[:1], editlog.ErrTooShort},
		{"head cut", good[:12], editlog.ErrTooShort},
		{"last byte cut", good[:len(good)-1], editlog.ErrTooShort},
		{"bit flipped", badCRC, editlog.ErrChecksum},
		{"padding", []byte{0xFF}, editlog.ErrPadding},
	} {
		f, err := editlog.ParseFrame(c.in)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
		if err == nil && (f.Length < 17 || f.Op != c.in[0] || f.TxID != 7 && f.TxID != -7) {
			t.Errorf("%s: %+v", c.name, f)
		}
	}
	// The first frame that a real NameNode wrote: MKDIR, txid 1.
	real := readSegment(t, "../testdata/hadoop-3.4.2/current/edits_0000000000000000001-0000000000000000003")
	f, err := editlog.ParseFrame(real[editlog.HeaderLen:])
	if want := (editlog.Frame{Op: 3, TxID: 1, Length: 73}); err != nil || f != want {
		t.Errorf("%+v (%v), want %+v", f, err, want)
	}
}

// TestTxIDString: InvalidTxID prints as "none" with %s and %v, and as -12345 with %d.
func TestTxIDString(t *testing.T) {
	if got := fmt.Sprintf("%s %v %s %d", editlog.InvalidTxID, editlog.InvalidTxID, editlog.TxID(7), editlog.InvalidTxID); got != "none none 7 -12345" {
		t.Error(got)
	}
}

// FuzzParseFrame: a valid frame parses without the data that follows it, and is rejected if it is truncated or has a
// flipped bit.
func FuzzParseFrame(f *testing.F) {
	seg := readSegment(f, "../testdata/hadoop-3.4.2/current/edits_0000000000000000001-0000000000000000003")
	f.Add(seg[8:], uint16(20))
	f.Add(seg[8:81], uint16(575))
	f.Add(frame.Encode(0, 1, nil), uint16(0))
	f.Add(padding(20), uint16(0))
	f.Fuzz(func(t *testing.T, b []byte, bit uint16) {
		fr, err := editlog.ParseFrame(b)
		if err != nil {
			return
		}
		if fr.Length < editlog.MinFrameLen || fr.Length > len(b) || fr.Op == editlog.OpInvalid {
			t.Fatalf("impossible: %+v of %d bytes", fr, len(b))
		}
		own := append([]byte(nil), b[:fr.Length]...)
		if again, err := editlog.ParseFrame(own); err != nil || again != fr {
			t.Fatalf("its bytes alone: %+v, %v; want %+v", again, err, fr)
		}
		if _, err := editlog.ParseFrame(own[:len(own)-1]); !errors.Is(err, editlog.ErrTooShort) {
			t.Fatalf("one byte less: %v", err)
		}
		at := int(bit) % (8 * len(own))
		if at/8 >= 1 && at/8 < 5 {
			return // a changed length moves the CRC, which may then match by chance
		}
		own[at/8] ^= 1 << (at % 8)
		if _, err := editlog.ParseFrame(own); err == nil {
			t.Fatalf("bit %d flipped and still good", at)
		}
	})
}
