package editlog_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestMerge: a hole is filled from a copy known to hold the same edits. Any other copy may supply only a frame that
// matches the corrupt bytes.
func TestMerge(t *testing.T) {
	list := makeFrames(1, 4)
	list[2] = frame.Encode(3, 3, bytes.Repeat([]byte("large"), 200_000))
	whole := segment(list...)
	with := func(i int, change func(frame []byte) []byte) []byte {
		changed := slices.Clone(list)
		changed[i] = change(bytes.Clone(list[i]))
		return segment(changed...)
	}
	body := func(f []byte) []byte { f[14] ^= 1; return f }
	sum := func(f []byte) []byte { f[len(f)-1] ^= 1; return f }
	both := func(f []byte) []byte { return body(sum(f)) }
	// A client's data may look like a frame.
	forged := frame.Encode(3, 2, frame.Encode(3, 2, []byte("forged")))
	forged[0]++
	misdirected := func(f []byte) []byte { copy(f[100:], frame.Encode(3, 900, []byte("of another file"))); return f }
	for name, c := range map[string]struct {
		base, same, other []byte
		last, want        editlog.TxID
		complete          bool
	}{
		"of the same history":      {base: with(2, both), same: whole, last: 4, want: 4, complete: true},
		"in progress":              {base: with(3, both), same: whole, last: editlog.InvalidTxID, want: 4, complete: true},
		"known by its checksum":    {base: with(2, body), other: whole, last: 4, want: 4, complete: true},
		"known by all other bytes": {base: with(2, sum), other: whole, last: 4, want: 4, complete: true},
		"not known":                {base: with(2, both), other: whole, last: 4, want: 2},
		"the end is not covered":   {base: with(3, both), same: segment(list[:3]...), last: editlog.InvalidTxID, want: 3},
		"a later txid in a hole":   {base: with(2, misdirected), same: whole, last: editlog.InvalidTxID, want: 4, complete: true},
		"a later txid after a cut": {base: segment(list[0], frame.Encode(3, 9, nil)), same: whole, last: editlog.InvalidTxID, want: 4},
		"a later txid that moved into a hole": {base: segment(list[0], list[1], list[2][:50], list[3]), same: segment(list[:3]...),
			last: editlog.InvalidTxID, want: 3},
		"a frame within a frame": {base: segment(list[0], forged, list[2], list[3]), last: 4, want: 1},
	} {
		m := editlog.Merge{Base: readCopy(t, c.base, 1), First: 1, Last: c.last}
		m.Same, m.Others = []*editlog.Copy{readCopy(t, c.same, 1)}, []*editlog.Copy{readCopy(t, c.other, 1)}
		var out bytes.Buffer
		got, err := m.To(&out)
		if err != nil || got.Last != c.want || got.Complete != c.complete || !bytes.Equal(out.Bytes(), segment(list[:c.want]...)) {
			t.Errorf("%s: %+v, %v, %d bytes", name, got, err, out.Len())
		}
	}
}

// FuzzMerge: for any two input files, the merged segment is intact up to the last txid that the merge reports.
func FuzzMerge(f *testing.F) {
	whole := segment(makeFrames(1, 4)...)
	f.Add(whole, whole[:40])
	f.Add(slices.Concat(whole[:30], padding(20), whole[50:]), whole)
	f.Add(slices.Concat(whole[:32], whole[56:]), whole[3:])
	f.Fuzz(func(t *testing.T, a, b []byte) {
		base, errA := editlog.ReadCopy(bytes.NewReader(a), int64(len(a)), 1)
		other, errB := editlog.ReadCopy(bytes.NewReader(b), int64(len(b)), 1)
		if errA != nil || errB != nil {
			return
		}
		if _, err := base.Compare(other, 1); err != nil && !errors.Is(err, editlog.ErrDiffers) {
			t.Fatal(err)
		}
		var out bytes.Buffer
		got, err := editlog.Merge{Base: base, Same: []*editlog.Copy{other}, First: 1, Last: editlog.InvalidTxID}.To(&out)
		if errors.Is(err, editlog.ErrNoHeader) || err == nil && got.Last == 0 && out.Len() == 0 {
			return
		}
		if why := scan(t, out.Bytes()).Holds(1, got.Last); err != nil || why != nil || got.Complete && (base.Has(got.Last+1) || base.Has(got.Last+2)) {
			t.Fatalf("%+v, %v: %v", got, err, why)
		}
	})
}

// TestEarlierSectorIsNotTorn: if the file's first sector is duplicated inside its last transaction, the damage is not
// mistaken for a torn write, although the frame that starts in that sector looks truncated.
func TestEarlierSectorIsNotTorn(t *testing.T) {
	large := bytes.Repeat([]byte("large"), 400)
	file := segment(frame.Encode(24, 1, nil), frame.Encode(3, 2, large), frame.Encode(3, 3, large), padding(4096))
	copy(file[3072:], file[:512])
	if c := readCopy(t, file, 1); c.Has(3) || c.TornAfter(2) {
		t.Errorf("txid 3 can be read: %t; it looks torn: %t", c.Has(3), c.TornAfter(2))
	}
}

// TestOlderSegmentIsNotTorn: if a file starts with the first sector of an older segment, the damage is not mistaken for
// a torn write, although that sector ends in the middle of a frame.
func TestOlderSegmentIsNotTorn(t *testing.T) {
	older := segment(frame.Encode(24, 1, nil), frame.Encode(3, 2, bytes.Repeat([]byte("large"), 200)))
	file := segment(frame.Encode(24, 3, nil), padding(4096))
	copy(file, older[:512])
	if readCopy(t, file, 3).TornAfter(2) {
		t.Error("it looks torn")
	}
}

// TestTornAt: when one hole spans a corrupt txid 2 and a damaged txid 3, TornAt considers only the damage after txid 2.
func TestTornAt(t *testing.T) {
	large := bytes.Repeat([]byte("large"), 200)
	end := len(segment(frame.Encode(24, 1, nil), frame.Encode(3, 2, []byte("small"))))
	for name, c := range map[string]struct {
		spoil func(file []byte)
		want  bool
	}{
		"torn":                 {func(file []byte) { copy(file[512:], padding(512)) }, true},
		"torn, and the last":   {func(file []byte) { copy(file[512:], padding(2048)) }, true},
		"with a wrong bit":     {func(file []byte) { file[600] ^= 1 }, false},
		"torn, then wrong bit": {func(file []byte) { copy(file[512:], padding(512)); file[2600] ^= 1 }, false},
	} {
		file := segment(frame.Encode(24, 1, nil), frame.Encode(3, 2, []byte("small")),
			frame.Encode(3, 3, large), frame.Encode(3, 4, large), frame.Encode(3, 5, large), padding(4096))
		if name == "torn, and the last" {
			file = append(file[:2560], padding(1024)...)
		}
		file[end-6] ^= 1
		c.spoil(file)
		if got := readCopy(t, file, 1); got.TornAfter(2) || got.TornAt(2, int64(end)) != c.want {
			t.Errorf("%s: TornAfter is %t, TornAt %t", name, got.TornAfter(2), got.TornAt(2, int64(end)))
		}
	}
}
