package hadooprpc_test

import (
	"errors"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

// fakeMechanism authenticates nn/host@R in two steps. It replies "two" to the token "one", and succeeds on the token
// "three".
type fakeMechanism struct{}

func (fakeMechanism) Auth() hadooprpc.Auth {
	return hadooprpc.Auth{Method: "KERBEROS", Mechanism: "GSSAPI", Protocol: "jn", ServerID: "host"}
}

func (fakeMechanism) Start(net.Addr) (hadooprpc.Session, error) { return &fakeSession{}, nil }

type fakeSession struct{ user string }

func (s *fakeSession) Step(token []byte) ([]byte, bool, error) {
	switch string(token) {
	case "one":
		return []byte("two"), false, nil
	case "three":
		s.user = "nn/host@R"
		return nil, true, nil
	}
	return nil, false, errors.New("GSS initiate failed")
}

func (s *fakeSession) User() string { return s.user }
func (s *fakeSession) Close()       {}

const saslPreamble = "hrpc\x09\x00\xdf"

// bytesAllocatedBy returns the number of heap bytes allocated while f runs.
func bytesAllocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// TestSaslParsingMemoryIsBounded: a SASL message with a huge number of auths entries is rejected before it is parsed.
// An empty entry takes two bytes on the wire but a hundred in memory, and unauthenticated clients can send millions.
func TestSaslParsingMemoryIsBounded(t *testing.T) {
	state := protowire.AppendVarint([]byte{2 << 3}, uint64(rpcpb.RpcSaslProto_NEGOTIATE))
	auths := func(n int) []byte { return append(state, strings.Repeat("\x22\x00", n)...) }
	for name, msg := range map[string][]byte{
		"within the size": auths(400 << 10),
		"the exact size":  auths(1<<19 - 1),
		"too long":        auths(4 << 20),
		"cut short":       {0xff},
	} {
		t.Run(name, func(t *testing.T) {
			r := dialRaw(t, rpctest.Serve(t, newTestServer(nil)))
			r.send([]byte(saslPreamble))
			f := frame(delimited(rpcHeader(-33)), protowire.AppendBytes(nil, msg))
			cost := bytesAllocatedBy(func() {
				r.send(f)
				h, _ := r.readResponse()
				if h.GetErrorDetail() != 13 || h.GetStatus() != rpcpb.RpcResponseHeaderProto_FATAL ||
					!strings.Contains(h.GetErrorMsg(), "Error decoding RpcSaslProto") {
					t.Errorf("got %v", h)
				}
			})
			// The frame itself, once in pieces of growing size, its way through the pipe, and some for the answer.
			if limit := uint64(8*len(f) + 4<<20); cost > limit {
				t.Errorf("%d bytes on the wire cost %d of memory", len(f), cost)
			}
			r.expectClosed()
		})
	}
}

// TestSaslMessageLimitIsExact: a SASL message of 1 MiB with 16 auths is accepted, and one that is a byte longer is rejected.
func TestSaslMessageLimitIsExact(t *testing.T) {
	for extra, want := range map[int]rpcpb.RpcResponseHeaderProto_RpcStatusProto{
		0: rpcpb.RpcResponseHeaderProto_SUCCESS, 1: rpcpb.RpcResponseHeaderProto_FATAL,
	} {
		m := &rpcpb.RpcSaslProto{State: rpcpb.RpcSaslProto_NEGOTIATE.Enum(), Token: make([]byte, 1000<<10),
			Auths: slices.Repeat([]*rpcpb.RpcSaslProto_SaslAuth{{Method: new(""), Mechanism: new("")}}, 16)}
		m.Token = make([]byte, len(m.Token)+1<<20-proto.Size(m)+extra)
		r := dialRaw(t, rpctest.Serve(t, newTestServer(nil)))
		r.send([]byte(saslPreamble), frame(delimited(rpcHeader(-33)), delimited(m)))
		if h, _ := r.readResponse(); h.GetStatus() != want {
			t.Errorf("%d bytes: got %v", proto.Size(m), h)
		}
	}
}
