package compat_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/oracle"
	"gojn/internal/testing/frame"
)

// TestSync_DamagedSegments: a corrupt segment is replaced with a peer's copy that has the same transactions. If an
// intact operation after the damage differs from the peers' copies, the segment is left unchanged and reported until it
// is moved away. With CONTROL=java, the node keeps serving the corrupt segments.
func TestSync_DamagedSegments(t *testing.T) {
	onReleases(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := newSyncCluster(t, ctx, site, sameRelease(site.Install), hadoop.Java, hadoop.Java, kindUnderTest())
		hurt := s.laggingNode()
		s.write(5, true)
		names := s.awaitGapsFilled(hurt)
		s.halt() // The node still knows the committed txid.
		plain, disputed := names[1], names[2]
		s.corrupt(hurt, names[1:3])
		s.replaceLast(hurt, disputed)
		files := make(map[string][]byte)
		for _, name := range names[1:3] {
			files[name] = must(os.ReadFile(filepath.Join(hurt.Current(hadoop.JournalID), name)))(t)
			var first int64
			must(fmt.Sscanf(name, "edits_%d-", &first))(t)
			code, body := s.get(hurt, fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", hadoop.JournalID, first))
			if code != http.StatusOK || !bytes.Equal(body, files[name]) {
				t.Fatalf("%s: %d, %d bytes", name, code, len(body))
			}
		}
		unchanged := func(name string) bool {
			return bytes.Equal(files[name], must(os.ReadFile(filepath.Join(hurt.Current(hadoop.JournalID), name)))(t))
		}
		if isControlRun() {
			s.write(5, true)
			s.awaitGapsFilled(hurt)
			s.halt()
			if !unchanged(plain) || !unchanged(disputed) {
				t.Error("a Java node has mended a segment")
			}
			return
		}
		logged := func(parts ...string) func() string {
			return func() string {
				for line := range strings.Lines(hurt.FullLog()) {
					found := true
					for _, part := range parts {
						found = found && strings.Contains(line, part)
					}
					if found {
						return ""
					}
				}
				return hurt.Tail(25)
			}
		}
		s.write(2, true)
		s.await("the damaged segment is replaced", logged("a damaged segment was repaired", plain))
		if unchanged(plain) {
			t.Error("it is as it was")
		}
		s.await("the other one is disputed", logged("a damaged segment cannot be repaired", disputed, "is another operation there"))
		s.await("health reports it", func() string {
			_, health := s.get(hurt, "/health")
			if !strings.Contains(string(health), `"disputedSegments": 1`) || strings.Contains(string(health), plain) {
				return string(health)
			}
			return ""
		})
		if !unchanged(disputed) {
			t.Error("the disputed segment was changed")
		}
		check(t, os.Rename(filepath.Join(hurt.Current(hadoop.JournalID), disputed), filepath.Join(t.TempDir(), "kept")))
		all := s.awaitGapsFilled(hurt)
		s.halt()
		s.do("close w1")
		s.sameEdits(all, s.nodes[1], hurt)
	})
}

// replaceLast replaces the last operation of a segment with a different one that has a valid checksum.
func (s *syncCluster) replaceLast(n *hadoop.JournalNode, name string) {
	s.t.Helper()
	for _, segment := range must(oracle.ReadJournal(s.nodes[0].Current(hadoop.JournalID)))(s.t) {
		if segment.Name != name {
			continue
		}
		last := segment.Frames[len(segment.Frames)-1]
		path := filepath.Join(n.Current(hadoop.JournalID), name)
		data := must(os.ReadFile(path))(s.t)
		at := bytes.Index(data, last.Bytes)
		if at < 0 {
			s.t.Fatalf("%s: the last operation is not there", path)
		}
		copy(data[at:], frame.Encode(last.Bytes[0]+1, last.TxID, last.Bytes[13:len(last.Bytes)-4])) // another opcode
		check(s.t, os.WriteFile(path, data, 0o644))
		return
	}
	s.t.Fatalf("no segment %s", name)
}

func (s *syncCluster) get(n *hadoop.JournalNode, path string) (code int, body []byte) {
	s.t.Helper()
	req := must(http.NewRequestWithContext(s.ctx, http.MethodGet, "http://"+n.HTTP+path, nil))(s.t)
	resp, err := http.DefaultClient.Do(req)
	check(s.t, err)
	defer resp.Body.Close()
	return resp.StatusCode, must(io.ReadAll(resp.Body))(s.t)
}
