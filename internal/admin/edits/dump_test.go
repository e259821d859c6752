package edits

import (
	"errors"
	"io"
	"strconv"
	"strings"
	"testing"

	"gojn/internal/admin/editops"
)

func TestDumpReportsAFailedWrite(t *testing.T) {
	r, w := io.Pipe()
	_ = r.Close()
	s := Selection{Log: logOf(t, files{"edits_1-3": segment(1, 3)}), Within: All}
	if _, err := Dump(t.Context(), w, s, editops.Text); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("error %v", err)
	}
}

func TestDumpReportsEachUndecodedOpcodeOnce(t *testing.T) {
	s := Selection{Log: logOf(t, files{"edits_1-3": segment(1, 3)}), Within: All}
	if found, err := Dump(t.Context(), io.Discard, s, editops.Text); err != nil || found.OK || len(found.Problems) != 1 {
		t.Errorf("%+v, error %v", found, err)
	}
}

func TestDumpKeepsTheOrderOfManyBatches(t *testing.T) {
	const last = 100_000
	var out strings.Builder
	s := Selection{Log: logOf(t, files{"edits_1-3": segment(1, 3), "edits_inprogress_4": segment(4, last)}), Within: All}
	if _, err := Dump(t.Context(), &out, s, editops.Text); err != nil {
		t.Fatal(err)
	}
	txid := 0
	for line := range strings.Lines(out.String()) {
		if txid++; !strings.HasPrefix(line, strconv.Itoa(txid)+" ") {
			t.Fatalf("line %d: %s", txid, line)
		}
	}
	if txid != last {
		t.Errorf("%d lines", txid)
	}
}
