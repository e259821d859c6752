package hadooprpc_test

import (
	"context"
	"errors"
	"testing"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

// TestMetaService: ProtocolMetaInfoPB returns the protocol versions and the same method fingerprints as Java.
func TestMetaService(t *testing.T) {
	s := &hadooprpc.Server{}
	p := &hadooprpc.Protocol{Name: "test", PBClass: "testPB", Version: 1, Methods: map[string]hadooprpc.Method{}}
	m := hadooprpc.Unary(echo, nil)
	m.Signature = hadooprpc.Signature{Returns: "int", Params: []string{"java.lang.String"}}
	p.Methods["m"] = m
	s.Register(p)
	c := rpctest.New(t, s, hadooprpc.ClientConfig{Protocol: "org.apache.hadoop.ipc.ProtocolMetaInfoPB"})
	ask := func(protocol, kind string) (*rpcpb.GetProtocolSignatureResponseProto, error) {
		out := &rpcpb.GetProtocolSignatureResponseProto{}
		return out, c.Call(context.Background(), "getProtocolSignature",
			&rpcpb.GetProtocolSignatureRequestProto{Protocol: &protocol, RpcKind: &kind}, out)
	}
	for _, name := range []string{"test", "testPB"} {
		out, err := ask(name, "RPC_PROTOCOL_BUFFER")
		// "m".hashCode() = 109, "int" = 104431, "java.lang.String" = 1195259493 in Java.
		h := int32(109 + 31*104431)
		h = 31*h ^ 1195259493
		if err != nil || len(out.ProtocolSignature) != 1 || out.ProtocolSignature[0].GetVersion() != 1 ||
			len(out.ProtocolSignature[0].Methods) != 1 || out.ProtocolSignature[0].Methods[0] != uint32(h) {
			t.Errorf("%s: got %v, %v; want hash %d", name, out, err, uint32(h))
		}
	}
	if out, err := ask("test", "RPC_WRITABLE"); err != nil || len(out.ProtocolSignature) != 0 {
		t.Errorf("writable: %v, %v", out, err)
	}
	for kind, class := range map[string]string{
		"RPC_PROTOCOL_BUFFER": "java.lang.ClassNotFoundException", "x": "java.lang.IllegalArgumentException",
	} {
		var remote *hadooprpc.RemoteError
		if _, err := ask("nosuch", kind); !errors.As(err, &remote) || remote.Class != class {
			t.Errorf("%s: got %v, want %s", kind, err, class)
		}
	}
	var versions rpcpb.GetProtocolVersionsResponseProto
	err := c.Call(context.Background(), "getProtocolVersions", &request{Protocol: new("test")}, &versions)
	if err != nil || len(versions.ProtocolVersions) != 1 || versions.ProtocolVersions[0].Versions[0] != 1 {
		t.Errorf("versions: %v, %v", &versions, err)
	}
}
