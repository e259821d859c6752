package servlet

import (
	"net"
	"time"
)

// sourceConn gives every read and write a deadline of its own. As in Java, a source may be as slow as it likes within those.
type sourceConn struct {
	net.Conn
	timeout time.Duration
}

func (c *sourceConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

func (c *sourceConn) Write(p []byte) (int, error) {
	if err := c.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}
