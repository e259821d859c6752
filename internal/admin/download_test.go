package admin

import (
	"bytes"
	"io"
	"testing"

	"gojn/internal/testing/errtest"
	"gojn/storage"
)

// TestDownload: a download succeeds only if the copy is complete, and the node still has the namespace that it reported.
func TestDownload(t *testing.T) {
	for name, test := range map[string]struct {
		reported Namespace
		count    int
		ok       bool
	}{
		"same namespace":           {Namespace{7, "CID-1"}, 5, true},
		"unknown namespace":        {Namespace{}, 5, true},
		"formatted since the poll": {Namespace{8, "CID-1"}, 5, false},
		"truncated":                {Namespace{7, "CID-1"}, 4, false},
	} {
		t.Run(name, func(t *testing.T) {
			file := segmentFile(1, test.count)
			c, n := pollFake(t, &fakeNode{files: map[string][]byte{"1": file}})
			n.Namespace = test.reported
			got, err := c.Download(t.Context(), n, "ns1", storage.Range{First: 1, Last: 5})
			if (err == nil) != test.ok {
				t.Fatalf("the error is %v", err)
			}
			if !test.ok {
				return
			}
			if data := errtest.Value(io.ReadAll(got))(t); !bytes.Equal(data, file) {
				t.Errorf("%x, want %x", data, file)
			}
			errtest.Must(t, got.Close())
		})
	}
}
