// Package wire is a minimal client for version 9 of Hadoop's IPC protocol. It lets the compatibility tests drive a
// JournalNode without sharing any code with it.
package wire

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// The protocols that a JournalNode serves.
const (
	QJournalProtocol      = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol"
	InterQJournalProtocol = "org.apache.hadoop.hdfs.qjournal.protocol.InterQJournalProtocol"
)

// callTimeout is the Timeout of a new client.
const callTimeout = 60 * time.Second

// A RemoteError is an error response from the server.
type RemoteError struct {
	Status  int64 // 1 ERROR, 2 FATAL
	Detail  int64 // RpcErrorCodeProto
	Class   string
	Message string // may include a Java stack trace
}

// FirstLine returns the first line of the message.
func (e *RemoteError) FirstLine() string {
	line, _, _ := strings.Cut(e.Message, "\n")
	return line
}

func (e *RemoteError) Error() string { return e.Class + ": " + e.FirstLine() }

// A Client is an RPC connection that makes one call at a time.
type Client struct {
	Timeout time.Duration // bounds one call

	conn     net.Conn
	protocol string
	id       [16]byte
	next     int64
}

// Dial connects and sends the preamble and the connection context.
func Dial(ctx context.Context, address, protocol, user string) (*Client, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return newClient(conn, "hrpc\x09\x00\x00", protocol, user)
}

// DialSecure is like Dial, but leaves the preamble and the SASL negotiation to authenticate.
func DialSecure(
	ctx context.Context, address, protocol, user string, authenticate func(context.Context, net.Conn) (net.Conn, error),
) (*Client, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	secure, err := authenticate(ctx, conn)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return newClient(secure, "", protocol, user)
}

func newClient(conn net.Conn, preamble, protocol, user string) (*Client, error) {
	c := &Client{Timeout: callTimeout, conn: conn, protocol: protocol}
	copy(c.id[:], "compat-test-wire")
	userInfo := Message{}.String(1, user)
	context := Message{}.Bytes(2, userInfo).String(3, protocol)
	out := append([]byte(preamble), packet(c.header(-3, -1), context)...)
	if _, err := conn.Write(out); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

// Close closes the connection.
func (c *Client) Close() error { return c.conn.Close() }

// header returns an RpcRequestHeaderProto.
func (c *Client) header(callID, retry int64) Message {
	return Message{}.Int(1, 2).Int(2, 0).Sint(3, callID).Bytes(4, c.id[:]).Sint(5, retry)
}

// packet encodes varint-delimited messages, prefixed with their total length.
func packet(messages ...Message) []byte {
	var body []byte
	for _, m := range messages {
		body = protowire.AppendBytes(body, m)
	}
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
}

// Call makes one call and returns the bytes of the result message, or a [RemoteError].
func (c *Client) Call(method string, request Message) ([]byte, error) {
	return c.CallAs(c.protocol, 1, method, request)
}

// CallAs is like Call, but puts the given protocol and version in the request header.
func (c *Client) CallAs(protocol string, version int64, method string, request Message) ([]byte, error) {
	if err := c.conn.SetDeadline(time.Now().Add(c.Timeout)); err != nil {
		return nil, err
	}
	callID := c.next
	c.next++
	name := Message{}.String(1, method).String(2, protocol).Int(3, version)
	if _, err := c.conn.Write(packet(c.header(callID, 0), name, request)); err != nil {
		return nil, fmt.Errorf("%s: %w", method, err)
	}
	var length [4]byte
	if _, err := io.ReadFull(c.conn, length[:]); err != nil {
		return nil, fmt.Errorf("%s: %w", method, err)
	}
	body := make([]byte, binary.BigEndian.Uint32(length[:]))
	if _, err := io.ReadFull(c.conn, body); err != nil {
		return nil, fmt.Errorf("%s: %w", method, err)
	}
	return c.parseResponse(method, callID, body)
}

// parseResponse parses a response and returns its result message.
func (c *Client) parseResponse(method string, callID int64, body []byte) ([]byte, error) {
	head, n := protowire.ConsumeBytes(body)
	if n < 0 {
		return nil, fmt.Errorf("%s: response header: %w", method, protowire.ParseError(n))
	}
	header, err := Parse(head)
	if err != nil {
		return nil, fmt.Errorf("%s: response header: %w", method, err)
	}
	if status, _ := header.Int(2); status != 0 {
		detail, _ := header.Int(6)
		return nil, &RemoteError{Status: status, Detail: detail, Class: header.Text(4), Message: header.Text(5)}
	}
	if got, _ := header.Int(1); got != callID {
		return nil, fmt.Errorf("%s: answer to call %d, want %d", method, got, callID)
	}
	result, m := protowire.ConsumeBytes(body[n:])
	if m < 0 {
		return nil, fmt.Errorf("%s: result: %w", method, protowire.ParseError(m))
	}
	if rest := len(body) - n - m; rest != 0 {
		return nil, fmt.Errorf("%s: %d bytes after the result", method, rest)
	}
	return result, nil
}
