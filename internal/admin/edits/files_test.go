package edits

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"

	"gojn/internal/testing/nodetest"
	"gojn/storage"
)

func compress(t *testing.T, b []byte) []byte {
	z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	nodetest.Must(t, err)
	return z.EncodeAll(b, nil)
}

func TestJoinedFiles(t *testing.T) {
	dir := t.TempDir()
	for name, b := range (files{"edits_1-2": segment(1, 2), "edits_3-4.zst": compress(t, segment(3, 4)), "z": compress(t, segment(5, 6)),
		"late": segment(8, 9), "both": segment(2, 3), "edits_3-5.zst": compress(t, segment(3, 4)),
		"cut": append(compress(t, segment(5, 6)), compress(t, segment(7, 8)[8:])[:12]...)}) {
		nodetest.Must(t, os.WriteFile(filepath.Join(dir, name), b, 0o400))
	}
	for names, want := range map[string]string{
		"z edits_3-4.zst edits_1-2": "123456",
		"late z z":                  "5689 bad:7-7",
		"edits_1-2 both":            "123 note",
		"edits_3-5.zst":             "34 bad@50:5-5",
		"cut":                       "56 bad@50",
	} {
		var logs []Log
		for name := range strings.FieldsSeq(names) {
			found, err := Find(filepath.Join(dir, name))
			nodetest.Must(t, err)
			logs = append(logs, found...)
		}
		l, err := Join(t.Context(), logs)
		nodetest.Must(t, err)
		if got := walk(t, l, All); got != want {
			t.Errorf("%s: %s, want %s", names, got, want)
		}
	}
}

func TestStreamThatFails(t *testing.T) {
	l := Stream("pipe", func() (io.ReadCloser, error) {
		return io.NopCloser(io.MultiReader(bytes.NewReader(segment(1, 2)), iotest.ErrReader(io.ErrClosedPipe))), nil
	})
	if _, err := Verify(t.Context(), l, noProgress); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("error %v", err)
	}
}

// An endlessPadding simulates a segment followed by a huge amount of padding. It calls cancel on any read at a nonzero
// offset.
type endlessPadding struct {
	cancel func()
	reads  int
}

func (e *endlessPadding) ReadAt(b []byte, off int64) (int, error) {
	if clear(b); off == 0 {
		copy(b, segment(1, 2))
	} else if e.cancel(); e.reads > 100 {
		return 0, io.EOF
	}
	e.reads++
	return len(b), nil
}

func TestCancelInterruptsPaddingScan(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	disk := &endlessPadding{cancel: cancel}
	l := Log{segments: []storage.Segment{{}}, open: func(context.Context, storage.Segment) (*segmentFile, error) {
		return &segmentFile{ReaderAt: disk, Closer: io.NopCloser(nil), size: 1 << 50}, nil
	}}
	if _, err := Verify(ctx, l, noProgress); !errors.Is(err, context.Canceled) || disk.reads > 2 {
		t.Errorf("%d reads, error %v", disk.reads, err)
	}
}
