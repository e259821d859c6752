package edits

import (
	"bytes"
	"context"
	"errors"
	"os"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage"
)

func TestCutAcrossSegments(t *testing.T) {
	l := logOf(t, files{"edits_1-3": append(segment(1, 3), 0xFF), "edits_4-6": segment(4, 6)})
	piece, err := Cut(t.Context(), Selection{Log: l, Within: span(2, 5)}, t.TempDir())
	nodetest.Must(t, err)
	if got, err := os.ReadFile(piece.File); err != nil || !bytes.Equal(got, segment(2, 5)) {
		t.Errorf("got %x, %v", got, err)
	}
}

func TestInterruptedCutLeavesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l, out := logOf(t, files{"edits_1-3": segment(1, 3), "edits_4-6": segment(4, 6)}), t.TempDir()
	l.open = func(ctx context.Context, s storage.Segment) (*segmentFile, error) {
		if s.First == 4 {
			cancel()
		}
		return dirOpener(l.Place)(ctx, s)
	}
	_, err := Cut(ctx, Selection{Log: l, Within: All}, out)
	if left, _ := os.ReadDir(out); !errors.Is(err, context.Canceled) || len(left) > 0 {
		t.Errorf("error %v, left %v", err, left)
	}
}
