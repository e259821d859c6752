package hadooprpc

import (
	"bytes"
	"math"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc/rpcpb"
)

// FuzzRequestHeader: if a header parses, the payload is the rest of the input, and a response echoes its call ID, retry
// count and client ID. Otherwise the error is fatal, with CodeFatalDeserializing.
func FuzzRequestHeader(f *testing.F) {
	good, err := appendRequest(nil, newRequestHeader(5, 0, []byte("0123456789abcdef")), []byte("payload"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good[4:])
	f.Add([]byte("\x1a\x08\x02\x10\x00\x18\x05\x22\x10\x00\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0a\x0b\x0c\x0d\x0e\x0f\x28\x01"))
	f.Add([]byte("\x0a\x08\x02\x10\x00\x18\x41\x22\x00\x28\x01\x02\x10\x01")) // SASL NEGOTIATE
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		h, payload, err := parseRequestHeader(b)
		if err != nil {
			if !err.Fatal || err.Code != CodeFatalDeserializing || err.Class != ClassRPCServer {
				t.Fatalf("error %+v", err)
			}
			return
		}
		if !bytes.HasSuffix(b, payload) {
			t.Fatalf("payload %x is not the end of %x", payload, b)
		}
		_ = h.check()
		r := responseHeader{callID: h.callID, retryCount: h.retryCount, clientID: h.clientID}
		buf, failed := r.encode(&rpcpb.RPCTraceInfoProto{})
		if failed != nil {
			t.Fatal(failed)
		}
		back, result, failed := splitResponse((*buf)[4:])
		if failed != nil || len(result) != 0 {
			t.Fatalf("own response: %v, %x", failed, result)
		}
		if int32(back.GetCallId()) != h.callID || back.GetRetryCount() != h.retryCount || !bytes.Equal(back.GetClientId(), h.clientID) {
			t.Fatalf("%v does not echo %+v", back, h)
		}
	})
}

// TestMinimalVarints: response headers use the canonical encoding that a Hadoop 2.x client expects, in which a negative
// call ID takes 5 bytes.
func TestMinimalVarints(t *testing.T) {
	for _, id := range []int32{callIDSasl, callIDNone, callIDContext, 0, 1, math.MaxInt32, math.MinInt32} {
		r := responseHeader{callID: id, retryCount: -1, clientID: []byte{1}, err: &Error{Class: "c", Message: "m", Code: 1, Fatal: true}}
		got := r.appendHeader(nil)
		st, code := rpcpb.RpcResponseHeaderProto_FATAL, rpcpb.RpcResponseHeaderProto_ERROR_APPLICATION
		want, err := proto.Marshal(&rpcpb.RpcResponseHeaderProto{
			CallId: new(uint32(id)), Status: &st, ServerIpcVersionNum: proto.Uint32(9), ExceptionClassName: &r.err.Class,
			ErrorMsg: &r.err.Message, ErrorDetail: &code, ClientId: []byte{1}, RetryCount: proto.Int32(-1),
		})
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d: got %x, want %x, %v", id, got, want, err)
		}
	}
}
