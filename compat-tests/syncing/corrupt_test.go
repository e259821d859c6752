package syncing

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
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/scenarios"
	"gojn/storage/storagetest/frame"
)

// TestSync_DamagedSegments: a corrupt segment is replaced with a peer's copy that has the same transactions. If an
// intact operation after the damage differs from the peers' copies, the segment is left unchanged and reported until it
// is moved away. With CONTROL=java, the node keeps serving the corrupt segments.
func TestSync_DamagedSegments(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		s := scenarios.NewSyncCluster(t, ctx, site, harness.SameRelease(site.Install), hadoop.Java, hadoop.Java, harness.KindUnderTest())
		hurt := s.LaggingNode()
		s.Write(5, true)
		names := s.AwaitGapsFilled(hurt)
		s.Halt() // The node still knows the committed txid.
		plain, disputed := names[1], names[2]
		replaceLastOperation(s, hurt, disputed)
		s.Corrupt(hurt, names[1:3])
		files := make(map[string][]byte)
		for _, name := range names[1:3] {
			files[name] = must(os.ReadFile(filepath.Join(hurt.Current(hadoop.JournalID), name)))(t)
			var first int64
			must(fmt.Sscanf(name, "edits_%d-", &first))(t)
			code, body := httpGet(s, hurt, fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", hadoop.JournalID, first))
			if code != http.StatusOK || !bytes.Equal(body, files[name]) {
				t.Fatalf("%s: %d, %d bytes", name, code, len(body))
			}
		}
		unchanged := func(name string) bool {
			return bytes.Equal(files[name], must(os.ReadFile(filepath.Join(hurt.Current(hadoop.JournalID), name)))(t))
		}
		if harness.IsControlRun() {
			s.Write(5, true)
			s.AwaitGapsFilled(hurt)
			s.Halt()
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
		s.Write(2, true)
		s.Await("the damaged segment is replaced", logged("a damaged segment was repaired", plain))
		if unchanged(plain) {
			t.Error("it is as it was")
		}
		s.Await("the other one is disputed", logged("a damaged segment cannot be repaired", disputed, "is a different operation in the copy"))
		s.Await("health reports it", func() string {
			_, health := httpGet(s, hurt, "/health")
			if !strings.Contains(string(health), `"disputedSegments": 1`) || strings.Contains(string(health), plain) {
				return string(health)
			}
			return ""
		})
		if !unchanged(disputed) {
			t.Error("the disputed segment was changed")
		}
		check(t, os.Rename(filepath.Join(hurt.Current(hadoop.JournalID), disputed), filepath.Join(t.TempDir(), "kept")))
		all := s.AwaitGapsFilled(hurt)
		s.Halt()
		s.Do("close w1")
		s.SameEdits(all, s.Nodes[1], hurt)
	})
}

// replaceLastOperation replaces the last operation of a segment with a different one that has a valid checksum.
func replaceLastOperation(s *scenarios.SyncCluster, n *hadoop.JournalNode, name string) {
	s.T.Helper()
	for _, segment := range must(oracle.ReadJournal(n.Current(hadoop.JournalID)))(s.T) {
		if segment.Name != name {
			continue
		}
		last := segment.Frames[len(segment.Frames)-1]
		path := filepath.Join(n.Current(hadoop.JournalID), name)
		data := must(os.ReadFile(path))(s.T)
		at := bytes.Index(data, last.Bytes)
		if at < 0 {
			s.T.Fatalf("%s: the last operation is not there", path)
		}
		copy(data[at:], frame.Encode(last.Bytes[0]+1, last.TxID, last.Bytes[13:len(last.Bytes)-4])) // another opcode
		check(s.T, os.WriteFile(path, data, 0o644))
		return
	}
	s.T.Fatalf("no segment %s", name)
}

func httpGet(s *scenarios.SyncCluster, n *hadoop.JournalNode, path string) (code int, body []byte) {
	s.T.Helper()
	req := must(http.NewRequestWithContext(s.Ctx, http.MethodGet, "http://"+n.HTTP+path, nil))(s.T)
	resp, err := http.DefaultClient.Do(req)
	check(s.T, err)
	defer resp.Body.Close()
	return resp.StatusCode, must(io.ReadAll(resp.Body))(s.T)
}
