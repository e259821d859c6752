package edits

import (
	"errors"
	"io"
	"testing"

	"gojn/internal/editops"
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
