// Package hadooprpc implements a server and a client for Hadoop IPC version 9. It supports SIMPLE authentication and
// SASL mechanisms supplied by the caller. The caller also registers the protocols; nothing in this package is specific
// to journals. The corresponding Java classes are Server, Client, RpcConstants and ProtobufRpcEngine2 in
// org.apache.hadoop.ipc.
//
// # A connection on the wire
//
//	client                                                     server
//	  | "hrpc" 09 service-class auth                             |   preamble, 7 bytes; no response. auth 00: SIMPLE, DF: SASL
//	  | frame{call -33, RpcSaslProto} ------------------------>  |   only with SASL
//	  | <------------------------ frame{call -33, RpcSaslProto}  |
//	  | frame{call -3, IpcConnectionContextProto} ------------>  |   user and protocol; no response
//	  | frame{call 7, RequestHeaderProto, parameter} --------->  |   calls: any number at a time
//	  | frame{call 8, RequestHeaderProto, parameter} --------->  |
//	  | frame{call -4} --------------------------------------->  |   ping; no response
//	  | <------------------------------- frame{call 8, result}   |   responses in any order
//	  | <-------------------------------- frame{call 7, error}   |
//
// # A frame
//
//	request     int32 length | varint n, RpcRequestHeaderProto  | varint n, RequestHeaderProto | varint n, parameter
//	out of band int32 length | varint n, RpcRequestHeaderProto  | varint n, message (a ping has none)
//	success     int32 length | varint n, RpcResponseHeaderProto | varint n, result (00 if empty)
//	error       int32 length | varint n, RpcResponseHeaderProto
//
// The length is big-endian and excludes its own four bytes. Varints use the shortest encoding. Call IDs are
// zigzag-encoded in requests and unsigned in responses, so -33 is 41 in a request and DF FF FF FF 0F in a response.
// Status ERROR fails a single call. Status FATAL fails all calls on the connection, which the server then closes. As in
// Java, an out-of-range frame length or an invalid user name closes the connection without a response.
//
// # The life of a connection in the server
//
//   - Server.Serve accepts the connection (server.go). If too many are open, the server either evicts the connection
//     that has been idle longest or refuses the new one (idle.go).
//   - conn.serve reads the preamble, negotiates SASL if requested, and reads the connection context (handshake.go,
//     sasl.go, layer.go).
//   - conn.readCalls then reads frames until the connection is closed (conn.go, frame.go).
//   - The server closes the connection at shutdown, or if the client disconnects, stalls in the middle of a frame,
//     stops reading responses, or is idle while many connections are open (conn.closeGracefully, conn.abort).
//
// # The life of a call in the server
//
//   - conn.readFrame reserves memory for the frame and reads it (frame.go, memory.go).
//   - conn.handleFrame parses the headers (request.go, permit.go) and the parameter (call.go, decode.go). Large fields of the
//     parameter alias the frame, so parsing does not copy a batch of edits.
//   - conn.readCalls normally runs the call on the goroutine that read it. If the call is slow, another goroutine takes
//     over reading (conn.go, calltimer.go).
//   - call.run waits for a handler slot (queue.go), runs the Method (protocol.go) and encodes the result (response.go).
//   - conn.send writes the response (send.go).
//
// # Keys and writers
//
// Each call has a key, such as a journal ID (see [Method]), and each key has its own handler slots. Clients therefore
// delay each other only if they use the same key or compete for request memory. A handler can mark one connection as
// the writer of a key (see [Call.MarkWriter]); on a JournalNode, this is the active NameNode. A writer bypasses the
// shared handler slots and can use memory that is reserved for writers.
//
// # Other files
//
//   - client.go and saslclient.go implement the client.
//   - config.go defines the server's settings, and observer.go its hooks for metrics.
//   - errors.go maps Go errors to Java exceptions.
//   - meta.go implements ProtocolMetaInfoPB, which describes the registered protocols.
package hadooprpc
