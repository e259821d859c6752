package hadooprpc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"

	"gojn/hadooprpc/rpcpb"
)

const (
	preambleLen      = 7
	magic            = "hrpc"
	ipcVersion       = 9
	authNone    int8 = 0
	authSasl    int8 = -33
)

// wrongPortHTTPResponse is sent to clients that make an HTTP GET request to the RPC port. It matches Java's
// Server.RECEIVED_HTTP_REQ_RESPONSE.
const wrongPortHTTPResponse = "HTTP/1.1 404 Not Found\r\n" +
	"Content-type: text/plain\r\n\r\n" +
	"It looks like you are making an HTTP request to a Hadoop IPC port. " +
	"This is not the correct port for the web interface on this daemon.\r\n"

var errPreamble = errors.New("invalid RPC connection header")

// readPreamble reads the first seven bytes of a connection: "hrpc", the version, the service class and the
// authentication protocol (Java's Server.Connection.readAndProcess). A valid preamble gets no response. An invalid one
// is rejected and the connection closed; only read errors are returned.
func (c *conn) readPreamble() error {
	var p [preambleLen]byte
	if _, err := io.ReadFull(c.in, p[:]); err != nil {
		return err
	}
	version, auth := int8(p[4]), int8(p[6])
	switch {
	case string(p[:4]) == "GET ":
		c.sendAndClose([]byte(wrongPortHTTPResponse))
	case string(p[:4]) != magic || version != ipcVersion:
		c.rejectVersion(version)
	case auth != authNone && auth != authSasl:
		c.sendFatal(&placeholderHeader, fatalf(CodeFatalUnauthorized, ClassIPC, "Unknown auth protocol:%d", auth))
	case auth == authSasl:
		c.sasl.enabled = true
	case len(c.srv.cfg.Mechanisms) > 0:
		err := fatalf(CodeFatalUnauthorized, ClassAccessControl,
			"SIMPLE authentication is not enabled.  Available:[%s]", strings.Join(c.srv.mechanismNames(), ", "))
		c.srv.cfg.Observer.Authenticated("", c.remote, err)
		c.sendFatal(&placeholderHeader, err)
	}
	return nil
}

// rejectVersion closes the connection after sending an error in a format that the client's IPC version understands,
// if there is one (Java's Server.Connection.setupBadVersionResponse).
func (c *conn) rejectVersion(version int8) {
	c.srv.logClient(c.remote, slog.LevelWarn, "connection closed: not Hadoop IPC version 9", "version", version)
	err := fatalf(CodeFatalVersionMismatch, ClassVersionMismatch,
		"Server IPC version %d cannot communicate with client version %d", ipcVersion, version)
	var b []byte
	switch {
	case version >= ipcVersion:
		c.sendFatal(&placeholderHeader, err)
		return
	case version >= 3:
		b = binary.BigEndian.AppendUint32(b, 0xFFFFFFFF) // call id -1
		b = binary.BigEndian.AppendUint32(b, 0xFFFFFFFF) // status FATAL in IPC versions 3 to 8
	case version == 2:
		b = binary.BigEndian.AppendUint32(b, 0) // call id
		b = append(b, 1)                        // error flag
	default:
		c.abort(fmt.Errorf("%w: version %d", errPreamble, version))
		return
	}
	for _, s := range []string{err.Class, err.Message} {
		b = binary.BigEndian.AppendUint32(b, uint32(len(s)))
		b = append(b, s...)
	}
	c.sendAndClose(b)
}

// sendAndClose sends b without framing and closes the connection.
func (c *conn) sendAndClose(b []byte) {
	c.send(encodedResponse{buf: &b, closeAfter: true})
}

// Size limits, in bytes, for an IpcConnectionContextProto and for each user or protocol name in it. The names are
// retained for the life of the connection and do not count against RequestMemory.
const (
	maxContextSize = 64 << 10
	maxNameLen     = 1 << 10
)

var errInvalidName = errors.New("name refused")

// handleOutOfBand handles frames with negative call IDs (Java's Server.Connection.processRpcOutOfBandRequest).
func (c *conn) handleOutOfBand(h *requestHeader, payload []byte) *Error {
	switch {
	case h.callID == callIDContext:
		return c.readContext(payload)
	case h.callID == callIDSasl && c.sasl.enabled:
		return c.readSasl(payload)
	case h.callID == callIDSasl:
		return invalidHeader("SASL protocol not requested by client")
	case h.callID == callIDPing:
		return nil
	}
	return invalidHeader("Unknown out of band call #%d", h.callID)
}

// readContext parses the connection context and authorizes the client, like Java's
// Server.Connection.processConnectionContext and authorizeConnection. A valid context gets no response. If a name is
// too long or Config.ResolveUser rejects it, the connection is closed without a response.
func (c *conn) readContext(payload []byte) *Error {
	if c.sasl.enabled && !c.sasl.authenticated {
		return invalidHeader("Connection header sent during SASL negotiation")
	}
	if c.handshakeDone {
		return invalidHeader("Connection context already processed")
	}
	var m rpcpb.IpcConnectionContextProto
	if err := parseWithLimit(payload, &m, "IpcConnectionContextProto", maxContextSize); err != nil {
		return err
	}
	for _, field := range [...]struct{ what, name string }{
		{"user", m.GetUserInfo().GetEffectiveUser()},
		{"real user", m.GetUserInfo().GetRealUser()},
		{"protocol", m.GetProtocol()},
	} {
		if len(field.name) > maxNameLen {
			c.refuseName(field.what, field.name, fmt.Errorf("it is %d bytes long, and the limit is %d", len(field.name), maxNameLen))
			return nil
		}
	}
	id := Identity{Protocol: m.GetProtocol(), Method: "SIMPLE", Address: addressOf(c.remote)}
	if c.sasl.session != nil {
		id.Method = c.sasl.method
		id.User = c.sasl.user
		id.ShortUser = c.sasl.shortUser
	}
	if info := m.GetUserInfo(); info != nil && info.EffectiveUser != nil {
		id.User = info.GetEffectiveUser()
		switch {
		case c.sasl.session == nil:
			id.RealUser = info.GetRealUser()
		case id.User != c.sasl.user:
			id.RealUser = c.sasl.user
		}
		short, err := c.srv.cfg.ResolveUser(id.User)
		if err != nil {
			c.refuseName("user", id.User, err)
			return nil
		}
		id.ShortUser = short
		if id.RealUser != "" {
			if _, err := c.srv.cfg.ResolveUser(id.RealUser); err != nil {
				c.refuseName("user", id.RealUser, err)
				return nil
			}
		}
	}
	err := c.srv.cfg.Authorize(c.srv.acceptCtx, id)
	if c.srv.acceptCtx.Err() != nil {
		c.abort(ErrServerClosed) // err may only mean that Authorize was canceled
		return nil               //nolint:nilerr // no response is sent during shutdown
	}
	c.srv.cfg.Observer.Authorized(id.User, c.remote, err)
	if err != nil {
		return fatalf(CodeFatalUnauthorized, ClassAuthorization, "%s", err)
	}
	c.identity = id
	if c.srv.cfg.Restrict != nil {
		c.restriction = c.srv.cfg.Restrict(id)
	}
	c.handshakeDone = true
	c.srv.addUserConn(id.ShortUser)
	return nil
}

// refuseName logs an invalid name and closes the connection without a response. The kind argument describes the name,
// for example "user" or "protocol".
func (c *conn) refuseName(kind, name string, err error) {
	c.srv.logClient(c.remote, slog.LevelWarn, "connection closed: bad "+kind+" name", "name", ShownName(name), "error", err)
	c.abort(fmt.Errorf("%w: %w", errInvalidName, err))
}

func addressOf(a net.Addr) string {
	if t, ok := a.(*net.TCPAddr); ok {
		return t.IP.String()
	}
	return a.String()
}

const maxShownName = 256

// ShownName shortens a client-supplied name, such as a user or protocol name, for use in logs and metrics. A name
// longer than 256 bytes is truncated and followed by "...".
func ShownName(name string) string {
	if len(name) <= maxShownName {
		return name
	}
	return strings.ToValidUTF8(name[:maxShownName], "") + "..."
}
