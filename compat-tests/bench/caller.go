package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"net"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"gojn/compat-tests/internal/wire"
)

// A caller is a Hadoop RPC client with negligible overhead. It encodes requests and decodes responses outside the timed
// interval, and copies a large request only once. It makes one call at a time.
type caller struct {
	protocol string
	id       []byte // random, because a NameNode treats a repeated client ID and call ID as a retry
	number   int64
	conn     net.Conn
	in       *bufio.Reader
	frame    []byte
}

const (
	// callerTimeout bounds one call.
	callerTimeout = time.Minute
	// maxResponseSize is the default limit on the size of a response. It leaves room for a Java stack trace.
	maxResponseSize = 64 << 10
)

// dialCaller connects, and sends the preamble and the connection context.
func dialCaller(ctx context.Context, address, protocol, user string) (*caller, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return newCaller(conn, preamble, protocol, user)
}

// newCaller sends the preamble and the connection context on conn, and returns a client that uses conn.
func newCaller(conn net.Conn, preamble, protocol, user string) (*caller, error) {
	c := &caller{
		protocol: protocol, id: make([]byte, 16), conn: conn, in: bufio.NewReaderSize(conn, maxResponseSize),
	}
	_, _ = rand.Read(c.id) // never fails
	context := wire.Message{}.Bytes(2, wire.Message{}.String(1, user)).String(3, protocol)
	_, err := conn.Write(appendFrame([]byte(preamble), c.header(-3, -1), context))
	return c, err
}

// preamble begins a connection: version 9, no service class, no authentication.
const preamble = "hrpc\x09\x00\x00"

// header returns an encoded RpcRequestHeaderProto.
func (c *caller) header(number, retry int64) wire.Message {
	return wire.Message{}.Int(1, 2).Int(2, 0).Sint(3, number).Bytes(4, c.id).Sint(5, retry)
}

// call sends the concatenated request parts to method. It returns the result, which is valid until the next call, and
// the time from sending the first byte to receiving the last.
func (c *caller) call(method string, request ...[]byte) (result []byte, took time.Duration, err error) {
	name := wire.Message{}.String(1, method).String(2, c.protocol).Int(3, 1)
	c.frame = appendFrame(c.frame[:0], c.header(c.number, 0), name, request...)
	c.number++
	if err := c.conn.SetDeadline(time.Now().Add(callerTimeout)); err != nil {
		return nil, 0, err
	}
	from := time.Now()
	if _, err := c.conn.Write(c.frame); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", method, err)
	}
	answer, err := peekFrame(c.in)
	took = time.Since(from)
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", method, err)
	}
	if _, err := c.in.Discard(len(answer)); err != nil { // Consume error responses too, or the next call would read them.
		return nil, 0, err
	}
	if result, err = resultOf(answer); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", method, err)
	}
	return result, took, nil
}

// appendFrame appends an RPC frame: the total length, followed by length-prefixed messages. The optional third message
// is the concatenation of last.
func appendFrame(to []byte, first, second wire.Message, last ...[]byte) []byte {
	at := len(to)
	to = append(to, 0, 0, 0, 0)
	to = protowire.AppendBytes(protowire.AppendBytes(to, first), second)
	if last != nil {
		size := 0
		for _, part := range last {
			size += len(part)
		}
		to = protowire.AppendVarint(to, uint64(size))
		for _, part := range last {
			to = append(to, part...)
		}
	}
	binary.BigEndian.PutUint32(to[at:], uint32(len(to)-at-4))
	return to
}

// peekFrame returns the next frame, including its length prefix, without consuming it. The frame must fit in the
// reader's buffer.
func peekFrame(in *bufio.Reader) ([]byte, error) {
	length, err := in.Peek(4)
	if err != nil {
		return nil, err
	}
	return in.Peek(4 + int(binary.BigEndian.Uint32(length)))
}

// resultOf returns the result or the remote error contained in a response frame.
func resultOf(answer []byte) ([]byte, error) {
	head, n := protowire.ConsumeBytes(answer[4:])
	if n < 0 {
		return nil, protowire.ParseError(n)
	}
	header, err := wire.Parse(head)
	if err != nil {
		return nil, err
	}
	if status, _ := header.Int(2); status != 0 {
		return nil, &wire.RemoteError{Status: status, Class: header.Text(4), Message: header.Text(5)}
	}
	result, n := protowire.ConsumeBytes(answer[4+n:])
	if n < 0 {
		return nil, protowire.ParseError(n)
	}
	return result, nil
}
