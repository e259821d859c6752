package editlog_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

func readCopy(t testing.TB, b []byte, first editlog.TxID) *editlog.Copy {
	t.Helper()
	c, err := editlog.ReadCopy(bytes.NewReader(b), int64(len(b)), first)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestFlippedBitIsNeverTorn: a flipped bit in a transaction, even the last one, makes Covers fail and is never mistaken
// for a torn write. A flipped bit in the padding is ignored.
func TestFlippedBitIsNeverTorn(t *testing.T) {
	for _, path := range glob(t, "../testdata/hadoop-*/current/edits_0*", 9) {
		whole := readSegment(t, path)
		s := scan(t, whole)
		file := append(whole[:s.EndOffset:s.EndOffset], padding(1500)...)
		for at := max(editlog.HeaderLen, int(s.EndOffset)-300); at < int(s.EndOffset)+20; at++ {
			for bit := range 8 {
				file[at] ^= 1 << bit
				lacks, torn := scan(t, file).Covers(s.First), readCopy(t, file, s.First).TornAfter(s.First-1)
				if inData := at < int(s.EndOffset); (lacks != nil) != inData || torn == inData {
					t.Fatalf("%s, byte %d of %d, bit %d: %v; looks torn: %t", path, at, s.EndOffset, bit, lacks, torn)
				}
				file[at] ^= 1 << bit
			}
		}
	}
}

// TestPowerCutIsAlwaysTorn: no matter which sectors of a batch reach the disk, the file looks torn rather than corrupt.
// If those sectors are a prefix of the batch, Covers also succeeds.
func TestPowerCutIsAlwaysTorn(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		file, before := segment(), 0
		acknowledged := editlog.TxID(1 + random.IntN(5))
		for tx := editlog.TxID(1); tx <= acknowledged+editlog.TxID(1+random.IntN(9)); tx++ {
			body := make([]byte, random.IntN(400))
			for i := range body { // as in real operations, many bytes look like padding
				body[i] = []byte{0, 0xFF, byte(random.IntN(256))}[random.IntN(3)]
			}
			if file = append(file, frame.Encode(byte(random.IntN(3)), tx, body)...); tx == acknowledged {
				before = len(file)
			}
		}
		end := len(file)
		file = append(file, padding(1024-end%512)...)
		lost, prefix := false, true
		for at := before; at < end; at += 512 - at%512 {
			if random.IntN(2) == 0 {
				lost = true
				copy(file[at:], padding(512-at%512))
			} else if lost {
				prefix = false
			}
		}
		if s := scan(t, file); prefix && s.Covers(1) != nil || !readCopy(t, file, 1).TornAfter(acknowledged) {
			t.Fatalf("the batch is from %d to %d: %+v\n%x", before, end, s, file)
		}
	}
}

// TestCovers: Covers accepts an in-progress segment if its txids are consecutive and the rest of the file looks
// unwritten.
func TestCovers(t *testing.T) {
	long := frame.Encode(3, 2, bytes.Repeat([]byte("x"), 1500))
	one := frame.Encode(3, 1, nil)
	withSector := func(fill byte) []byte {
		file := segment(one, long, padding(1000))
		copy(file[512:], bytes.Repeat([]byte{fill}, 512))
		return file
	}
	for name, c := range map[string]struct {
		file   []byte
		covers bool
	}{
		"empty":                        {nil, true},
		"zeros":                        {make([]byte, 1000), true},
		"a header":                     {segment(padding(1000)), true},
		"cut short":                    {segment(one, long[:1514]), true},
		"a short write":                {segment(one, long[:30], padding(2000)), true},
		"a sector that is padding":     {withSector(0xFF), true},
		"a sector of zeros":            {withSector(0), false},
		"garbage":                      {segment(one, bytes.Repeat([]byte{1, 2, 3}, 50), padding(1000)), false},
		"data and no header":           {append(make([]byte, 512), long[:100]...), false},
		"without the first txid":       {segment(long), false},
		"without a txid in the middle": {segment(one, frame.Encode(3, 3, nil)), false},
	} {
		if err := scan(t, c.file).Covers(1); (err == nil) != c.covers {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestHolds: Holds accepts a finalized segment if it contains each txid of its range exactly once, in order.
func TestHolds(t *testing.T) {
	of := func(ids ...editlog.TxID) (file []byte) {
		for _, id := range ids {
			file = append(file, frame.Encode(3, id, nil)...)
		}
		return segment(file)
	}
	for name, c := range map[string]struct {
		file  []byte
		whole bool
	}{
		"whole":           {of(4, 5, 6), true},
		"torn after it":   {append(of(4, 5, 6), 3, 0, 0), true},
		"one is cut out":  {of(4, 6), false},
		"in another turn": {of(4, 6, 5), false},
		"one twice":       {of(4, 6, 6), false},
		"too short":       {of(4, 5), false},
		"too long":        {of(4, 5, 6, 7), false},
		"begins later":    {of(5, 6), false},
		"empty":           {nil, false},
		"a large one":     {segment(frame.Encode(3, 4, nil), frame.Encode(3, 5, make([]byte, 53_000_000)), frame.Encode(3, 6, nil)), true},
	} {
		if err := scan(t, c.file).Holds(4, 6); (err == nil) != c.whole {
			t.Errorf("%s: %v", name, err)
		}
	}
}
