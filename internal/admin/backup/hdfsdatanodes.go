package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

const (
	dataNodeTimeout = 75 * time.Second // of each read and write. A DataNode gives up on the next of a pipeline after 65 s
	excludedFor     = 10 * time.Minute // as dfs.client.write.exclude.nodes.cache.expiry.interval.millis
)

var dialer = net.Dialer{Timeout: 10 * time.Second}

// A NameNode puts a dead DataNode into new pipelines for ten minutes. Hadoop's client names those that have failed when it asks for
// a block, and the library does not. Its DatanodeRecovery is no way out: it cannot replace a block that was never begun, and does not
// tell the NameNode of the new pipeline.

// excluded outlasts a Target, which is opened for each round. A DataNode's UUID means nothing to another cluster.
var excluded exclusions

type exclusions struct {
	mu       sync.Mutex
	silent   []dataNode
	suspects []dataNode // of a pipeline that has failed although all its nodes answer; the first is left out
}

type dataNode struct {
	address string
	info    string // its DatanodeInfoProto
	chosen  time.Time
}

// addBlock asks for a block without the excluded DataNodes, unless there are no others.
func (s *session) addBlock(request []byte) ([]byte, error) {
	longer := excluded.appendTo(slices.Clone(request))
	answer, err := s.ask("addBlock", longer)
	if err != nil && len(longer) > len(request) && strings.Contains(err.Error(), "excluded in this operation") {
		excluded.forgive()
		answer, err = s.ask("addBlock", request)
	}
	var pipeline []dataNode
	eachField(field(answer, 1), func(n protowire.Number, _, info []byte) {
		if id := field(info, 1); n == 3 { // block.locs
			host := field(id, 1)
			if s.byHostname {
				host = field(id, 2)
			}
			pipeline = append(pipeline, dataNode{net.JoinHostPort(string(host), strconv.FormatUint(number(id, 4), 10)), string(info), time.Now()})
		}
	})
	s.pipelines.Store(string(field(request, 1)), pipeline)
	return answer, err
}

// blame excludes the DataNodes of a failed pipeline that do not answer. If all do, each failure leaves out another of them.
func (x *exclusions) blame(ctx context.Context, pipeline []dataNode) {
	silent := slices.DeleteFunc(slices.Clone(pipeline), func(n dataNode) bool { return answers(ctx, n.address) })
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case len(silent) > 0:
		x.silent = append(x.silent, silent...)
	case len(x.suspects) > 1:
		x.suspects = x.suspects[1:]
	default:
		x.suspects = pipeline
	}
}

// answers reports whether a DataNode closes a connection on which no request will come. A frozen one only accepts it.
func answers(ctx context.Context, address string) bool {
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_ = conn.(*net.TCPConn).CloseWrite()
	_ = conn.SetReadDeadline(time.Now().Add(dialer.Timeout))
	_, err = conn.Read(make([]byte, 1))
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

func (x *exclusions) forgive() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.silent, x.suspects = nil, nil
}

// appendTo appends the field excludeNodes to an AddBlockRequestProto.
func (x *exclusions) appendTo(request []byte) []byte {
	x.mu.Lock()
	defer x.mu.Unlock()
	old := func(n dataNode) bool { return time.Since(n.chosen) > excludedFor }
	x.silent, x.suspects = slices.DeleteFunc(x.silent, old), slices.DeleteFunc(x.suspects, old)
	for _, n := range slices.Concat(x.silent, x.suspects[:min(1, len(x.suspects))]) {
		request = appendField(request, 4, n.info)
	}
	return request
}

func (s *session) dialDataNode(address string) (net.Conn, error) {
	conn, err := dialer.DialContext(s.life, "tcp", address)
	if err != nil {
		s.cutOff.Store(true)
		return nil, err
	}
	release := context.AfterFunc(s.life, func() { _ = conn.Close() })
	return &dataNodeConn{Conn: conn, session: s, in: bufio.NewReaderSize(conn, 64<<10), release: release}, nil
}

// dataNodeConn ends at its first failure, so that one wait is not followed by another. With SASL it sees each message before the
// library does.
type dataNodeConn struct {
	net.Conn
	session     *session
	in          *bufio.Reader
	release     func() bool
	sent, heard bool

	next    func() (size int, err error) // looks at the next message; nil if none needs that
	left    int                          // bytes before that one
	wrapped bool                         // more than authentication is chosen
}

func (c *dataNodeConn) Read(p []byte) (n int, err error) {
	_ = c.SetReadDeadline(time.Now().Add(dataNodeTimeout)) // fails only if Read does
	if c.left == 0 && c.next != nil {
		c.left, err = c.next()
	}
	if err == nil && c.left > 0 {
		n, err = c.in.Read(p[:min(len(p), c.left)])
		c.left -= n
	} else if err == nil {
		n, err = c.in.Read(p)
	}
	if errors.Is(err, io.EOF) { // the library takes that for the block's end, and asks the same DataNode again for ever
		err = errors.New("the connection has ended")
	}
	if c.heard = c.heard || n > 0; err != nil && !c.heard && !errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("%w; is dfs.data.transfer.protection the same as on the DataNodes?", err)
	}
	return n, c.closeAfter(err)
}

func (c *dataNodeConn) Write(p []byte) (int, error) {
	if !c.sent {
		if c.sent = true; bytes.HasPrefix(p, []byte("\xde\xad\xbe\xef")) {
			c.next = c.challenge
		}
	}
	_ = c.SetWriteDeadline(time.Now().Add(dataNodeTimeout))
	n, err := c.Conn.Write(p)
	return n, c.closeAfter(err)
}

// qops are SASL's names for the levels of protection.
var (
	qops    = map[string]string{"authentication": "auth", "integrity": "auth-int", "privacy": "auth-conf"}
	qopList = regexp.MustCompile(`qop="([^"]+)"`)
)

// challenge puts the level that the site files prefer first among those offered, in the buffer: the library takes the first.
func (c *dataNodeConn) challenge() (int, error) {
	message, size, err := c.peekSASL()
	if list := qopList.FindSubmatch(field(message, 2)); list != nil {
		offered := strings.Split(string(list[1]), ",")
		for _, level := range slices.Concat(c.session.protection, []string{"privacy", "integrity"}) {
			if i := slices.Index(offered, qops[level]); i >= 0 {
				offered[0], offered[i] = offered[i], offered[0]
				break
			}
		}
		copy(list[1], strings.Join(offered, ","))
		c.wrapped = offered[0] != "auth"
	}
	c.next = c.outcome
	return size, err
}

func (c *dataNodeConn) outcome() (int, error) {
	message, size, err := c.peekSASL()
	if c.next = nil; c.wrapped && field(message, 4) == nil { // with a cipherOption AES follows, which has no frames
		c.next = c.frame
	}
	return size, err
}

// frame checks a length on which the library would panic, in a goroutine of its own.
func (c *dataNodeConn) frame() (int, error) {
	head, err := c.in.Peek(4)
	if err != nil {
		return 0, err
	}
	size := binary.BigEndian.Uint32(head)
	if size < 16 || size > 64<<20 {
		return 0, fmt.Errorf("SASL: a frame of %d bytes", size)
	}
	return 4 + int(size), nil
}

// peekSASL returns the next DataTransferEncryptorMessageProto, and its size with its length.
func (c *dataNodeConn) peekSASL() (message []byte, size int, err error) {
	for n := 1; ; n++ {
		b, err := c.in.Peek(n)
		if err != nil {
			return nil, 0, err
		}
		if message, size = protowire.ConsumeBytes(b); size > 0 && number(message, 1) != 0 { // status
			return nil, 0, fmt.Errorf("SASL: %s", firstLine(string(field(message, 3))))
		} else if size > 0 {
			return message, size, nil
		}
	}
}

func (c *dataNodeConn) closeAfter(err error) error {
	if err == nil {
		return nil
	}
	c.session.cutOff.Store(true)
	_ = c.Close()
	return fmt.Errorf("DataNode %s: %w", c.RemoteAddr(), err)
}

func (c *dataNodeConn) Close() error {
	c.release()
	return c.Conn.Close()
}
