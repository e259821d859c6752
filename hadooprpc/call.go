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

// call is a request between the reader and its answer.
type call struct {
	Call
	method  *Method
	req     any
	failed  error // why it cannot run, nil if it can
	frame   frame // req and ClientID may point into it
	receive time.Duration
	arrived time.Time
}

// handle handles one frame in Java's order (Server.Connection.processOneRpc). It returns the call that the frame then belongs to,
// or releases the frame and returns nil.
func (c *conn) handle(f frame, receive time.Duration) *call {
	h, payload, err := parseRequestHeader(*f.buf)
	if err == nil {
		err = h.check()
	}
	switch {
	case err != nil:
	case h.callID < 0:
		err = c.outOfBand(&h, payload)
	case !c.greeted:
		err = invalidHeader("Connection context not established")
	case *h.kind != rpcpb.RpcKindProto_RPC_PROTOCOL_BUFFER:
		err = invalidHeader("Unknown rpc kind in rpc header%s", *h.kind)
	case c.admit():
		k := &call{
			Call:  Call{ID: h.callID, RetryCount: h.retry, ClientID: h.clientID, conn: c},
			frame: f, receive: receive, arrived: time.Now(),
		}
		k.failed = c.decode(k, payload)
		return k
	}
	if err != nil {
		c.fatal(&h, err)
	}
	f.release()
	return nil
}

// decode resolves the method and parses the parameter.
func (c *conn) decode(k *call, payload []byte) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = k.panicked(p)
		}
	}()
	header, rest, err := delimited(payload)
	if err != nil {
		return unreadable(err)
	}
	if err := c.resolve(k, header); err != nil {
		return err
	}
	param, _, err := delimited(rest)
	if err != nil {
		return err
	}
	if k.req, err = k.method.Decode(param); err != nil {
		var java JavaError
		if !errors.As(err, &java) {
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

// target is a RequestHeaderProto and what it names. A writer sends the same one with each batch.
type target struct {
	header, protocol, name string
	method                 *Method
}

// maxTarget bounds the header that a connection remembers.
const maxTarget = 256

// resolve finds the method that a RequestHeaderProto names.
func (c *conn) resolve(k *call, header []byte) error {
	if c.last.method != nil && c.last.header == string(header) {
		k.Protocol, k.Method, k.method = c.last.protocol, c.last.name, c.last.method
		return nil
	}
	var h rpcpb.RequestHeaderProto
	if err := unmarshal(header, &h); err != nil {
		return unreadable(err)
	}
	k.Protocol, k.Method = h.GetDeclaringClassProtocolName(), h.GetMethodName()
	named := c.identity.Protocol
	if named == "" {
		named = "null"
	}
	if cfg := &c.srv.cfg; cfg.Confine && k.Protocol != c.identity.Protocol && k.Protocol != MetaProtocol &&
		(cfg.Shared == nil || !cfg.Shared(c.identity.Protocol, k.Protocol, k.Method)) {
		return errorf(CodeApplication, ClassAuthorization, "Protocol %s is not authorized on a connection for %s", k.Protocol, named)
	}
	m, err := c.srv.find(k.Protocol, h.GetClientProtocolVersion(), k.Method, named)
	if err != nil {
		return err
	}
	if k.method = m; len(header) <= maxTarget {
		c.last = target{string(header), k.Protocol, k.Method, m}
	}
	return nil
}

// unreadable is as Java 2.x answers; 3.x answers nothing and leaves the call hanging.
func unreadable(err error) error {
	return fatalf(CodeFatalDeserializing, ClassRPCServer, "IPC server unable to read call parameters: %s", err)
}

// run waits for the call's turn, runs it and answers it.
func (k *call) run() {
	c, s := k.conn, k.conn.srv
	defer c.done()
	failed := k.failed
	var queued, took time.Duration
	var ended time.Time // of the handler
	var result proto.Message
	if failed == nil {
		leave, err := s.queues.enter(k.key, c)
		switch {
		case errors.Is(err, ErrTooBusy):
			failed = err
		case err != nil: // the connection has ended
			s.cfg.Observer.CallDropped(k.Protocol, k.Method)
			k.frame.release()
			return
		default:
			began := time.Now()
			result, failed = k.handle()
			ended = time.Now()
			queued, took = began.Sub(k.arrived), ended.Sub(began)
			leave() // before the answer is written: a client that does not read must not keep others waiting
		}
	}
	a, info := k.encode(result, failed, queued, took)
	k.frame.release()
	c.send(a)
	if sent := s.cfg.Observer.CallSent; sent != nil && !ended.IsZero() {
		info.Answer = time.Since(ended)
		sent(info)
	}
}

func (k *call) handle() (result proto.Message, err error) {
	defer func() {
		if p := recover(); p != nil {
			result, err = nil, k.panicked(p)
		}
	}()
	return k.method.Handle(k.conn.srv.ctx, &k.Call, k.req)
}

func (k *call) panicked(p any) error {
	k.conn.srv.logClient(k.conn.remote, slog.LevelError, "panic in a call", "protocol", k.Protocol, "method", k.Method, "key", k.key,
		"panic", p, "stack", string(debug.Stack()))
	return &Error{Class: ClassRuntime, Message: fmt.Sprintf("internal error in %s: %v", k.Method, p), Code: CodeApplication}
}

// encode builds the answer and reports the call to the observer.
func (k *call) encode(result proto.Message, err error, queued, took time.Duration) (answer, CallInfo) {
	cfg := &k.conn.srv.cfg
	r := response{callID: k.ID, retry: k.RetryCount, clientID: k.ClientID}
	var buf *[]byte
	if err == nil {
		if buf, err = r.encodeResult(result); err != nil {
			k.conn.srv.logClient(k.conn.remote, slog.LevelError, "result cannot be encoded", "protocol", k.Protocol, "method", k.Method, "error", err)
		}
	}
	if err != nil {
		r.err = wireError(err)
		if r.err.Fatal {
			r.clientID = nil // as Java's header-level answers
		}
		buf, _ = r.encode(nil) // texts are bounded: it cannot be too long
	}
	a := answer{buf: buf, last: err != nil && r.err.Fatal}
	if t, ok := result.(*ZeroCopyResponse); ok && err == nil {
		a.tail, a.holds = t.Parts, t.Holds
	}
	info := CallInfo{
		Protocol: k.Protocol, Method: k.Method, Resolved: k.method != nil, Key: k.key,
		User: k.conn.identity.User, Remote: k.conn.remote,
		RequestBytes: len(*k.frame.buf), ResponseBytes: a.size(), Receive: k.receive, Queue: queued, Processing: took, Err: err,
	}
	if err != nil {
		info.ErrorClass = r.err.Class
	}
	if limit := cfg.MaxResponseWarn; limit >= 0 && a.size() > limit {
		k.conn.srv.logClient(k.conn.remote, slog.LevelWarn, "large response", "protocol", k.Protocol, "method", k.Method, "bytes", a.size())
	}
	cfg.Observer.CallDone(info)
	return a, info
}

// encodeResult is encode with the errors of a result that cannot go on the wire.
func (r *response) encodeResult(result proto.Message) (*[]byte, error) {
	if result == nil {
		return nil, errorf(CodeSerializingResponse, ClassIOException, "the method returned no result")
	}
	if proto.CheckInitialized(result) != nil {
		return nil, errorf(CodeSerializingResponse, ClassUninitializedMsg, "%s", missingText(result))
	}
	buf, err := r.encode(result)
	if err != nil {
		return nil, errorf(CodeSerializingResponse, ClassIOException, "%v", err)
	}
	return buf, nil
}

// fatal answers a frame with FATAL and closes the connection. The client id is empty on such answers.
func (c *conn) fatal(h *requestHeader, err *Error) {
	level := slog.LevelInfo
	if err.Code == CodeFatalUnauthorized { // an operator must look at a NameNode that is refused
		level = slog.LevelWarn
	}
	// One program must not hide another one of the same machine, which is refused for another reason.
	c.srv.limited.Log(level, err.Class+" "+addressOf(c.remote), "connection closed with an error", "remote", c.remote, "call", h.callID,
		"class", err.Class, "error", err.Message)
	r := response{callID: h.callID, retry: h.retry, err: wireError(err)}
	buf, _ := r.encode(nil)
	c.send(answer{buf: buf, last: true})
}
