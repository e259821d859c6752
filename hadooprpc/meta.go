package hadooprpc

import (
	"context"
	"slices"
	"unicode/utf16"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc/rpcpb"
)

// MetaProtocol is the name of the introspection protocol that every Hadoop RPC server implements (Java's
// ProtocolMetaInfoServerSideTranslatorPB).
const MetaProtocol = "org.apache.hadoop.ipc.ProtocolMetaInfoPB"

const kindProtobuf = "RPC_PROTOCOL_BUFFER"

func (s *Server) metaService() *Protocol {
	return &Protocol{
		Name: MetaProtocol, PBClass: MetaProtocol, Version: 1,
		Methods: map[string]Method{
			"getProtocolVersions":  metaMethod(s.protocolVersions, "GetProtocolVersions"),
			"getProtocolSignature": metaMethod(s.protocolSignature, "GetProtocolSignature"),
		},
	}
}

func metaMethod[Req any, PReq interface {
	*Req
	proto.Message
}, Resp proto.Message](h func(context.Context, *Call, PReq) (Resp, error), name string) Method {
	const outer = "org.apache.hadoop.ipc.protobuf.ProtocolInfoProtos$"
	m := Unary(h, nil)
	m.Signature = PBSignature(outer+name+"RequestProto", outer+name+"ResponseProto")
	return m
}

// protocolVersions returns the supported version of the requested protocol. This call always fails on the Java
// JournalNode, which omits a required field for the RPC kinds that it does not serve.
func (s *Server) protocolVersions(_ context.Context, _ *Call, req *rpcpb.GetProtocolVersionsRequestProto) (
	*rpcpb.GetProtocolVersionsResponseProto, error,
) {
	p := s.findProtocol(req.GetProtocol())
	if p == nil {
		return nil, errorf(CodeApplication, ClassClassNotFound, "%s", req.GetProtocol())
	}
	return &rpcpb.GetProtocolVersionsResponseProto{ProtocolVersions: []*rpcpb.ProtocolVersionProto{{
		RpcKind: new(kindProtobuf), Versions: []uint64{p.Version},
	}}}, nil
}

// protocolSignature returns the fingerprints of a protocol's methods, which clients use to check whether a method is
// supported.
func (s *Server) protocolSignature(_ context.Context, _ *Call, req *rpcpb.GetProtocolSignatureRequestProto) (
	*rpcpb.GetProtocolSignatureResponseProto, error,
) {
	out := &rpcpb.GetProtocolSignatureResponseProto{}
	switch kind := req.GetRpcKind(); kind {
	case kindProtobuf:
	case "RPC_BUILTIN", "RPC_WRITABLE":
		return out, nil
	default:
		return nil, errorf(CodeApplication, ClassIllegalArgument,
			"No enum constant org.apache.hadoop.ipc.RPC.RpcKind.%s", kind)
	}
	p := s.findProtocol(req.GetProtocol())
	if p == nil {
		return nil, errorf(CodeApplication, ClassClassNotFound, "%s", req.GetProtocol())
	}
	sig := &rpcpb.ProtocolSignatureProto{Version: new(p.Version)}
	for name, m := range p.Methods {
		if m.Signature.Returns != "" {
			sig.Methods = append(sig.Methods, uint32(m.Signature.Fingerprint(name)))
		}
	}
	slices.Sort(sig.Methods)
	out.ProtocolSignature = append(out.ProtocolSignature, sig)
	return out, nil
}

// findProtocol returns the protocol with the given Name or PBClass, or nil if there is none.
func (s *Server) findProtocol(name string) *Protocol {
	if p := s.protocols[name]; p != nil {
		return p
	}
	for _, p := range s.protocols {
		if p.PBClass == name {
			return p
		}
	}
	return nil
}

// PBSignature returns the signature of a method in a protobuf-generated blocking interface of Hadoop 3.3 or later. Such
// a method takes an RpcController and a request.
func PBSignature(request, response string) Signature {
	return Signature{
		Returns: response,
		Params:  []string{"org.apache.hadoop.thirdparty.protobuf.RpcController", request},
	}
}

// Fingerprint returns the hash that Java's ProtocolSignature.getFingerprint computes for the named method with
// signature s.
func (s Signature) Fingerprint(method string) int32 {
	h := javaHash(method) + 31*javaHash(s.Returns)
	for _, p := range s.Params {
		h = 31*h ^ javaHash(p)
	}
	return h
}

// javaHash implements Java's String.hashCode.
func javaHash(s string) int32 {
	var h int32
	for _, u := range utf16.Encode([]rune(s)) {
		h = 31*h + int32(u)
	}
	return h
}
