package hadooprpc

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc/rpcpb"
)

// A call holds the server's state for a request, from when it is read until its response is sent.
type call struct {
	Call
	method          *Method
	req             any
	decodeErr       error // if non-nil, sent to the client instead of running the handler
	frame           frame // req and ClientID may alias this frame's buffer
	receiveDuration time.Duration
	arrived         time.Time
}

// handleFrame validates and decodes a frame, making its checks in the same order as Java's
// Server.Connection.processOneRpc. If the frame contains a call to respond to, the returned call owns the frame.
// Otherwise the frame is released and the result is nil.
func (c *conn) handleFrame(f frame, receive time.Duration) *call {
	h, payload, err := parseRequestHeader(*f.buf)
	if err == nil {
		err = h.check()
	}
	switch {
	case err != nil:
	case h.callID < 0:
		err = c.handleOutOfBand(&h, payload)
	case !c.handshakeDone:
		err = invalidHeader("Connection context not established")
	case *h.kind != rpcpb.RpcKindProto_RPC_PROTOCOL_BUFFER:
		err = invalidHeader("Unknown rpc kind in rpc header%s", *h.kind)
	default:
		if !c.admitCall() {
			break
		}
		k := &call{
			ID: h.callID, RetryCount: h.retryCount, ClientID: h.clientID, conn: c,
			frame: f, receiveDuration: receive, arrived: time.Now(),
		}
		k.decodeErr = c.decodeCall(k, payload)
		return k
	}
	if err != nil {
		c.sendFatal(&h, err)
	}
	f.release()
	return nil
}

// decodeCall resolves the call's method, parses its parameter, and computes its queue key.
func (c *conn) decodeCall(k *call, payload []byte) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = k.reportPanic(p)
		}
	}()
	header, rest, err := splitDelimited(payload)
	if err != nil {
		return unreadableCallError(err)
	}
	if err := c.resolveMethod(k, header); err != nil {
		return err
	}
	param, _, err := splitDelimited(rest)
	if err != nil {
		return err
	}
	if k.req, err = k.method.Decode(param); err != nil {
		if _, ok := errors.AsType[JavaError](err); !ok {
			err = &Error{Class: ClassInvalidProtobuf, Message: err.Error(), Code: CodeApplication}
		}
		return err
	}
	if k.method.Key != nil {
		k.key = k.method.Key(k.req)
	}
	if k.method.Requeue != nil {
		k.key = k.method.Requeue(&k.Call, k.key)
	}
	return nil
}

// cachedMethod caches the method that an encoded RequestHeaderProto refers to. A NameNode sends the same header with
// every batch of edits, so the cache saves parsing it each time.
type cachedMethod struct {
	header, protocol, name string
	method                 *Method
}

// unreadableCallError returns the fatal error that Hadoop 2.x sends for a malformed RequestHeaderProto. Hadoop 3.x
// sends no response and leaves the call hanging.
func unreadableCallError(err error) error {
	return fatalf(CodeFatalDeserializing, ClassRPCServer, "IPC server unable to read call parameters: %s", err)
}

// run waits for a handler slot, runs the handler, and sends the response.
func (k *call) run() {
	c := k.conn
	s := k.conn.srv
	defer c.finishCall()
	callErr := k.decodeErr
	var queued, took time.Duration
	var ended time.Time // when the handler returned; zero if it did not run
	var result proto.Message
	if callErr == nil {
		leave, err := s.scheduler.enter(k.key, c)
		switch {
		case errors.Is(err, ErrTooBusy):
			callErr = err
		case err != nil: // the connection is closed
			s.cfg.Observer.CallDropped(k.Protocol, k.Method)
			k.frame.release()
			return
		default:
			began := time.Now()
			result, callErr = k.runHandler()
			ended = time.Now()
			queued = began.Sub(k.arrived)
			took = ended.Sub(began)
			leave() // free the slot before sending, so that a slow reader cannot block other calls
		}
	}
	a, info := k.encode(result, callErr, queued, took)
	k.frame.release()
	c.send(a)
	if sent := s.cfg.Observer.CallSent; sent != nil && !ended.IsZero() {
		info.Answer = time.Since(ended)
		sent(info)
	}
}

func (k *call) runHandler() (result proto.Message, err error) {
	defer func() {
		if p := recover(); p != nil {
			result, err = nil, k.reportPanic(p)
		}
	}()
	return k.method.Handle(k.conn.srv.ctx, &k.Call, k.req)
}

// reportPanic logs the recovered panic value p and returns the error to send to the client.
func (k *call) reportPanic(p any) error {
	k.conn.srv.logClient(k.conn.remote, slog.LevelError, "panic in a call",
		"protocol", k.Protocol, "method", k.Method, "key", k.key, "panic", p, "stack", string(debug.Stack()),
		"remedy", "report this line as a bug")
	return &Error{Class: ClassRuntime, Message: fmt.Sprintf("internal error in %s: %v", k.Method, p), Code: CodeApplication}
}

// encode builds the response and reports the call to Observer.CallDone.
func (k *call) encode(result proto.Message, err error, queued, took time.Duration) (encodedResponse, CallInfo) {
	cfg := &k.conn.srv.cfg
	r := responseHeader{callID: k.ID, retryCount: k.RetryCount, clientID: k.ClientID}
	var buf *[]byte
	if err == nil {
		if buf, err = r.encodeResult(result); err != nil {
			k.conn.srv.logClient(k.conn.remote, slog.LevelError, "result cannot be encoded",
				"protocol", k.Protocol, "method", k.Method, "error", err, "remedy", "report this line as a bug")
		}
	}
	if err != nil {
		r.err = wireError(err)
		if r.err.Fatal {
			r.clientID = nil // Java also sends an empty client ID with fatal header errors
		}
		buf, _ = r.encode(nil) // cannot fail, because wireError truncates long messages
	}
	a := encodedResponse{buf: buf, closeAfter: err != nil && r.err.Fatal}
	if t, ok := result.(*ZeroCopyResponse); ok && err == nil {
		a.tail = t.Parts
		a.pinnedBytes = t.Holds
	}
	info := CallInfo{
		Protocol: k.Protocol, Method: k.Method, Resolved: k.method != nil, Key: k.key,
		User: k.conn.identity.User, Remote: k.conn.remote,
		RequestBytes: len(*k.frame.buf), ResponseBytes: a.size(),
		Receive: k.receiveDuration, Queue: queued, Processing: took, Err: err,
	}
	if err != nil {
		info.ErrorClass = r.err.Class
	}
	if limit := cfg.MaxResponseWarn; limit >= 0 && a.size() > limit {
		k.conn.srv.logClient(k.conn.remote, slog.LevelWarn, "large response",
			"protocol", k.Protocol, "method", k.Method, "bytes", a.size())
	}
	cfg.Observer.CallDone(info)
	return a, info
}

// encodeResult encodes a successful response. If result is nil, lacks required fields or cannot be marshaled,
// encodeResult returns the error to send instead.
func (r *responseHeader) encodeResult(result proto.Message) (*[]byte, error) {
	if result == nil {
		return nil, errorf(CodeSerializingResponse, ClassIOException, "the method returned no result")
	}
	if proto.CheckInitialized(result) != nil {
		return nil, errorf(CodeSerializingResponse, ClassUninitializedMsg, "%s", missingFieldsText(result))
	}
	buf, err := r.encode(result)
	if err != nil {
		return nil, errorf(CodeSerializingResponse, ClassIOException, "%v", err)
	}
	return buf, nil
}

// sendFatal sends a FATAL response with an empty client ID and closes the connection.
func (c *conn) sendFatal(h *requestHeader, err *Error) {
	level := slog.LevelInfo
	if err.Code == CodeFatalUnauthorized { // a rejected NameNode needs an operator's attention
		level = slog.LevelWarn
	}
	// Rate-limit by exception class as well as by host, so that one client's errors do not suppress different errors
	// from another client on the same host.
	c.srv.limitedLog.Log(level, err.Class+" "+addressOf(c.remote), "connection closed with an error",
		"remote", c.remote, "call", h.callID, "class", err.Class, "error", err.Message)
	r := responseHeader{callID: h.callID, retryCount: h.retryCount, err: wireError(err)}
	buf, _ := r.encode(nil)
	c.send(encodedResponse{buf: buf, closeAfter: true})
}
