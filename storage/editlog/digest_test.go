package editlog_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/iotest"

	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestReadDigest: the digest depends on each byte of the transactions and on nothing else. Any damage is noticed, and is not
// confused with a broken connection.
func TestReadDigest(t *testing.T) {
	segment := func(layout int32, body []byte) []byte {
		return slices.Concat(editlog.AppendHeader(nil, layout), frame.Encode(24, 5, nil), frame.Encode(3, 6, body), frame.Encode(23, 7, nil))
	}
	digest := func(file []byte) editlog.Digest {
		d, err := editlog.ReadDigest(bytes.NewReader(file), 5, 7)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	file := segment(-63, []byte("/a"))
	if d := digest(file); !d.Telling || d != digest(append(segment(-64, []byte("/a")), 0xFF, 0xFF)) || d == digest(segment(-63, []byte("/b"))) {
		t.Error("the digest depends on the header or the padding, or not on the body")
	}
	large := make([]byte, 1<<20)
	if digest(segment(-63, nil)).Telling || digest(segment(-63, append(large, 1))) == digest(segment(-63, append(large, 2))) {
		t.Error("empty operations are telling, or the end of a large one is ignored")
	}
	for i := range file {
		flipped := slices.Clone(file)
		flipped[max(i, editlog.HeaderLen)] ^= 0x80
		for _, damaged := range [][]byte{file[:i], flipped} {
			if _, err := editlog.ReadDigest(bytes.NewReader(damaged), 5, 7); !errors.Is(err, editlog.ErrNotIntact) {
				t.Errorf("damage at offset %d: %v", i, err)
			}
		}
		broken := io.MultiReader(bytes.NewReader(file[:i]), iotest.ErrReader(io.ErrUnexpectedEOF))
		if _, err := editlog.ReadDigest(broken, 5, 7); err == nil || errors.Is(err, editlog.ErrNotIntact) {
			t.Errorf("a connection that breaks at offset %d: %v", i, err)
		}
	}
}
