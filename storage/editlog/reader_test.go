package editlog_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// readAll reads file with a Reader and returns a space-separated list of the txids and damaged regions that it finds.
func readAll(t *testing.T, file io.ReaderAt, size int) string {
	t.Helper()
	r, err := editlog.NewReader(file, int64(size))
	if err != nil {
		t.Fatal(err)
	}
	var seen []string
	for {
		f, b, err := r.Next()
		if damage, ok := errors.AsType[*editlog.DamageError](err); ok {
			seen = append(seen, fmt.Sprintf("%s@%d", damage.Tail, damage.Offset))
			continue
		}
		if errors.Is(err, io.EOF) {
			return strings.Join(seen, " ")
		}
		if err != nil || !bytes.Equal(b, frame.Encode(f.Op, f.TxID, f.Body(b))) {
			t.Fatalf("after %v: frame %+v, error %v", seen, f, err)
		}
		seen = append(seen, f.TxID.String())
	}
}

func TestReader(t *testing.T) {
	one, two, three, junk := frame.Encode(3, 1, nil), frame.Encode(3, 2, nil), frame.Encode(3, 3, nil), []byte("junk")
	for _, c := range []struct {
		name string
		file []byte
		want string
	}{
		{"padded", segment(one, two, padding(99)), "1 2"},
		{"long frame", segment(one, frame.Encode(3, 2, padding(1<<20)), three), "1 2 3"},
		{"torn", segment(one, two[:9]), "1 torn@25"},
		{"two places", segment(one, junk, two, junk, three), "1 damaged@25 2 damaged@46 3"},
		{"repeated", segment(one, two, one, two, three), "1 2 damaged@42 3"},
		{"no header", append(padding(8), one...), "damaged@0 1"},
		{"old layout", append(editlog.AppendHeader(nil, -3), one...), "damaged@0 1"},
		{"empty", nil, "torn@0"},
	} {
		if got := readAll(t, bytes.NewReader(c.file), len(c.file)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

type readAtFunc func([]byte, int64) (int, error)

func (f readAtFunc) ReadAt(b []byte, off int64) (int, error) { return f(b, off) }

func TestReaderSkipsUnreadablePages(t *testing.T) {
	file := segment(frame.Encode(3, 1, padding(4096-25)), frame.Encode(3, 2, padding(4096-17)), frame.Encode(3, 3, nil))
	for bad, want := range map[int64]string{4096: "1 damaged@4096 3", 8192: "1 2 damaged@8192"} {
		disk := readAtFunc(func(b []byte, off int64) (int, error) {
			if off < bad+4096 && bad < off+int64(len(b)) {
				return 0, errors.New("input/output error")
			}
			return bytes.NewReader(file).ReadAt(b, off)
		})
		if got := readAll(t, disk, len(file)); got != want {
			t.Errorf("page at %d: got %q, want %q", bad, got, want)
		}
	}
}

func TestReaderOvertakenByWriter(t *testing.T) {
	file := segment(frame.Encode(3, 1, nil), padding(1<<20))
	disk := readAtFunc(func(b []byte, off int64) (int, error) {
		defer copy(file[25:], append(frame.Encode(3, 2, make([]byte, 300<<10)), frame.Encode(3, 3, nil)...))
		return bytes.NewReader(file).ReadAt(b, off)
	})
	if got := readAll(t, disk, len(file)); got != "1 2 3" {
		t.Errorf("got %q, want no damage", got)
	}
}

// FuzzReader: a Reader always terminates, and agrees with ScanSegment up to the first damage.
func FuzzReader(f *testing.F) {
	f.Add(segment(frame.Encode(3, 1, nil), []byte("junk"), frame.Encode(3, 2, nil), padding(9)))
	f.Fuzz(func(t *testing.T, file []byte) {
		seen := append(strings.Fields(readAll(t, bytes.NewReader(file), len(file))), "clean@0")
		s, err := editlog.ScanSegment(bytes.NewReader(file), int64(len(file)))
		if err == nil && seen[s.Txns] != fmt.Sprintf("%s@%d", s.Tail, s.BadOffset) {
			t.Errorf("read %v, scanned %+v", seen, s)
		}
	})
}
