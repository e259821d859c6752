package peers

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/base/javaerr"
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// TestQueries: each query sends the user and nameservice and decodes its response, and long errors are truncated.
func TestQueries(t *testing.T) {
	n := serve(t, hadoop35)
	n.epoch, n.segments = 7, []storage.Range{{First: 1, Last: 3}, {First: 4, Last: 9}}
	n.info = &pb.StorageInfoProto{LayoutVersion: proto.Uint32(0xFFFFFFBD), NamespceID: proto.Uint32(5),
		ClusterID: new("CID-1"), CTime: proto.Uint64(9)}
	names := newFakeResolver("jn", n.addr.Addr().String())
	peer := Peer{"jn", int(n.addr.Port())}
	p := newTestPeers(t, Config{Resolver: names, User: "hdfs"})
	in := Journal{"ns1", "service"}

	state, err := p.JournalState(ctx, peer, in)
	if err != nil || state.LastPromisedEpoch != 7 || state.URL != "http://jn:8480" {
		t.Errorf("%+v, %v", state, err)
	}
	m, err := p.Manifest(ctx, peer, in, 4)
	if err != nil || !slices.Equal(m.Segments, []storage.Range{{First: 4, Last: 9}}) || m.Committed != 7 || m.URL != "http://jn:8480" {
		t.Errorf("%+v, %v", m, err)
	}
	got, err := p.StorageInfo(ctx, peer, in)
	if err != nil || got != info {
		t.Errorf("%+v, %v", got, err)
	}
	n.set(func() {
		if !slices.Equal(n.nsIDs, []string{"service", "service", "service"}) || !slices.Equal(n.users, []string{"hdfs", "hdfs", "hdfs"}) {
			t.Errorf("nameservices %q, users %q", n.nsIDs, n.users)
		}
	})
	if n.called("getEditLogManifestFromJournal") != 1 || n.called("getEditLogManifest") != 0 {
		t.Errorf("%v", n.calls)
	}

	n.set(func() {
		n.refusal = javaerr.New(javaerr.JournalNotFormatted, "Journal Storage Directory not formatted\n\tat org.apache\n\tat java")
	})
	_, err = p.JournalState(ctx, peer, in)
	var remote *hadooprpc.RemoteError
	if !errors.As(err, &remote) || remote.Class != string(javaerr.JournalNotFormatted) || strings.Contains(err.Error(), "\n") ||
		!strings.HasPrefix(err.Error(), "JournalNode "+peer.String()+": getJournalState: ") {
		t.Errorf("%v", err)
	}
	n.set(func() { n.refusal = errors.New(strings.Repeat("x", 10000)) })
	if _, err = p.Manifest(ctx, peer, in, 4); err == nil || len(err.Error()) > 1000 {
		t.Errorf("an error text of %d bytes", len(err.Error()))
	}
}

// TestOldPeers: a Hadoop 2.7 node's manifest is fetched over QJournalProtocol, and StorageInfo returns ErrNoStorageInfo
// for nodes older than 3.5.
func TestOldPeers(t *testing.T) {
	n := serve(t, hadoop27)
	n.segments = []storage.Range{{First: 1, Last: 3}}
	p := newTestPeers(t, Config{})
	if m, err := p.Manifest(ctx, n.peer(), ns1, 1); err != nil || len(m.Segments) != 1 {
		t.Errorf("%+v, %v", m, err)
	}
	for _, k := range []features{hadoop27, hadoop34} {
		old := serve(t, k)
		if _, err := p.StorageInfo(ctx, old.peer(), ns1); !errors.Is(err, ErrNoStorageInfo) ||
			!strings.Contains(err.Error(), old.peer().String()) {
			t.Errorf("%+v: %v", k, err)
		}
	}
}

// TestURLOfAPeer: a peer's URL combines its configured host with the scheme and port from its response.
func TestURLOfAPeer(t *testing.T) {
	for _, c := range []struct {
		from string
		port uint32
		want string
	}{
		{"http://0.0.0.0:8480", 1, "http://jn:8480"},
		{"https://10.1.1.1:8481", 8481, "https://jn:8481"},
		{"", 8480, "http://jn:8480"},
		{"http://0.0.0.0", 8480, "http://jn:8480"},
		{"http://[::]:8480/x", 1, "http://jn:8480"},
		{"", 0, "error"}, {"", 70000, "error"}, {"http://h:0", 5, "error"}, {"http://h:99999", 5, "error"},
		{"ftp://h:1", 5, "error"}, {"h:1", 5, "error"}, {"http://h\n:1", 5, "error"},
	} {
		got, err := baseURL(Peer{"jn", 1}, c.from, c.port)
		if err != nil {
			got = "error"
		}
		if got != c.want {
			t.Errorf("%q, %d: %s (%v), want %s", c.from, c.port, got, err, c.want)
		}
	}
	if got, err := baseURL(Peer{"fe80::1%eth0", 1}, "http://0.0.0.0:8480", 0); err != nil || got != "http://[fe80::1%25eth0]:8480" {
		t.Errorf("%s, %v", got, err)
	}
	want := "http://jn:8480/getJournal?jid=n+s&segmentTxId=16&storageInfo=-67%3A5%3A9%3ACID-1&inProgressOk=false"
	if got := "http://jn:8480" + (SegmentRequest{JournalID: "n s", First: 16, StorageInfo: &info, Want: Finalized}).Path(); got != want {
		t.Error(got)
	}

	// Without an address a manifest with segments is of no use; one without is.
	n := serve(t, hadoop34)
	n.from = "junk"
	p := newTestPeers(t, Config{})
	if m, err := p.Manifest(ctx, n.peer(), ns1, 1); err != nil || m.URL != "" {
		t.Errorf("%+v, %v", m, err)
	}
	n.set(func() { n.segments = []storage.Range{{First: 1, Last: 2}} })
	if _, err := p.Manifest(ctx, n.peer(), ns1, 1); err == nil {
		t.Error("no error")
	}
}
