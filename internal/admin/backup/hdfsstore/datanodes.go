package hdfsstore

import (
	"bufio"
	"bytes"
	"context"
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
	// dataNodeTimeout limits each read and write. It exceeds the 65 seconds for which a DataNode waits for the next
	// node in a pipeline.
	dataNodeTimeout = 75 * time.Second
	// exclusionPeriod matches the default of dfs.client.write.exclude.nodes.cache.expiry.interval.millis.
	exclusionPeriod = 10 * time.Minute
)

var dialer = net.Dialer{Timeout: 10 * time.Second}

// A NameNode keeps assigning a dead DataNode to new pipelines for ten minutes. Hadoop's client excludes failed
// DataNodes when it requests a block. The HDFS library does not, so the code below adds the exclusions to its requests.
// The library's DatanodeRecovery is no substitute: it cannot replace a block that was never started, and does not
// report the new pipeline to the NameNode.

// excludedDataNodes tracks the DataNodes to avoid. It is global because the Target is reopened for every round of a
// backup. Sharing it between clusters is harmless, since DataNodes are identified by UUID.
var excludedDataNodes exclusions

type exclusions struct {
	mu           sync.Mutex
	unresponsive []dataNode
	suspects     []dataNode // nodes of a failed pipeline in which every node responds; only the first is excluded
}

type dataNode struct {
	address    string
	info       string // encoded DatanodeInfoProto
	assignedAt time.Time
}

// addBlock requests a new block and records its pipeline. It avoids the excluded DataNodes, unless there are no others.
func (s *session) addBlock(request []byte) ([]byte, error) {
	withExclusions := excludedDataNodes.appendTo(slices.Clone(request))
	response, err := s.call("addBlock", withExclusions)
	if err != nil && len(withExclusions) > len(request) && strings.Contains(err.Error(), "excluded in this operation") {
		excludedDataNodes.reset()
		response, err = s.call("addBlock", request)
	}
	var pipeline []dataNode
	eachField(protoField(response, 1), func(n protowire.Number, _, info []byte) {
		const locs = 3 // field number in LocatedBlockProto
		if n != locs {
			return
		}
		id := protoField(info, 1)
		host := protoField(id, 1)
		if s.byHostname {
			host = protoField(id, 2)
		}
		port := strconv.FormatUint(protoVarint(id, 4), 10)
		pipeline = append(pipeline, dataNode{net.JoinHostPort(string(host), port), string(info), time.Now()})
	})
	s.pipelines.Store(string(protoField(request, 1)), pipeline)
	return response, err
}

// recordFailure excludes the unresponsive DataNodes of a failed pipeline. If all of them respond, successive failures
// exclude each of them in turn.
func (x *exclusions) recordFailure(ctx context.Context, pipeline []dataNode) {
	unresponsive := slices.DeleteFunc(slices.Clone(pipeline), func(n dataNode) bool { return dataNodeResponds(ctx, n.address) })
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case len(unresponsive) > 0:
		x.unresponsive = append(x.unresponsive, unresponsive...)
	case len(x.suspects) > 1:
		x.suspects = x.suspects[1:]
	default:
		x.suspects = pipeline
	}
}

// dataNodeResponds reports whether the DataNode at address is responsive. It opens a connection and half-closes it. A
// working DataNode then closes its side, while for a frozen one the connection stays open.
func dataNodeResponds(ctx context.Context, address string) bool {
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_ = conn.(*net.TCPConn).CloseWrite()
	_ = conn.SetReadDeadline(time.Now().Add(dialer.Timeout))
	_, err = conn.Read(make([]byte, 1))
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

func (x *exclusions) reset() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.unresponsive = nil
	x.suspects = nil
}

// appendTo adds the excluded DataNodes to the excludeNodes field of an encoded AddBlockRequestProto.
func (x *exclusions) appendTo(request []byte) []byte {
	x.mu.Lock()
	defer x.mu.Unlock()
	expired := func(n dataNode) bool { return time.Since(n.assignedAt) > exclusionPeriod }
	x.unresponsive = slices.DeleteFunc(x.unresponsive, expired)
	x.suspects = slices.DeleteFunc(x.suspects, expired)
	for _, n := range slices.Concat(x.unresponsive, x.suspects[:min(1, len(x.suspects))]) {
		request = appendField(request, 4, n.info)
	}
	return request
}

func (s *session) dialDataNode(address string) (net.Conn, error) {
	conn, err := dialer.DialContext(s.ctx, "tcp", address)
	if err != nil {
		s.dataNodeFailed.Store(true)
		return nil, err
	}
	release := context.AfterFunc(s.ctx, func() { _ = conn.Close() })
	return &dataNodeConn{Conn: conn, session: s, in: bufio.NewReaderSize(conn, 64<<10), stopCloseOnCancel: release}, nil
}

// A dataNodeConn is a connection to a DataNode. It closes itself at the first error, so that one timeout is not
// followed by another. It also inspects incoming SASL messages before the HDFS library reads them.
type dataNodeConn struct {
	net.Conn
	session           *session
	in                *bufio.Reader
	stopCloseOnCancel func() bool
	sent, received    bool

	inspectNext func() (size int, err error) // inspects the next message; nil if no inspection is needed
	remaining   int                          // unread bytes of the last inspected message
}

func (c *dataNodeConn) Read(p []byte) (n int, err error) {
	_ = c.SetReadDeadline(time.Now().Add(dataNodeTimeout)) // if this fails, so does the read
	if c.remaining == 0 && c.inspectNext != nil {
		c.remaining, err = c.inspectNext()
	}
	if err == nil && c.remaining > 0 {
		n, err = c.in.Read(p[:min(len(p), c.remaining)])
		c.remaining -= n
	} else if err == nil {
		n, err = c.in.Read(p)
	}
	if errors.Is(err, io.EOF) {
		// The HDFS library would mistake EOF for the end of the block, and retry the same DataNode forever.
		err = errors.New("the connection was closed unexpectedly")
	}
	c.received = c.received || n > 0
	if err != nil && !c.received && !errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("%w; is dfs.data.transfer.protection the same as on the DataNodes?", err)
	}
	return n, c.closeOnError(err)
}

func (c *dataNodeConn) Write(p []byte) (int, error) {
	const saslMagic = "\xde\xad\xbe\xef"
	if !c.sent {
		c.sent = true
		if bytes.HasPrefix(p, []byte(saslMagic)) {
			c.inspectNext = c.narrowChallenge
		}
	}
	_ = c.SetWriteDeadline(time.Now().Add(dataNodeTimeout))
	n, err := c.Conn.Write(p)
	return n, c.closeOnError(err)
}

var (
	// qops maps Hadoop's protection levels to SASL's quality-of-protection names.
	qops    = map[string]string{"authentication": "auth", "integrity": "auth-int", "privacy": "auth-conf"}
	qopList = regexp.MustCompile(`qop="([^"]+)"`)
)

// narrowChallenge edits the buffered SASL challenge in place so that it offers only the preferred protection level, because the HDFS
// library knows no order of preference. It returns the size of the message.
func (c *dataNodeConn) narrowChallenge() (int, error) {
	message, size, err := c.peekSASL()
	if list := qopList.FindSubmatch(protoField(message, 2)); list != nil {
		offered := strings.Split(string(list[1]), ",")
		for _, level := range slices.Concat(c.session.protection, []string{"privacy", "integrity"}) {
			if slices.Contains(offered, qops[level]) {
				copy(list[1], fmt.Sprintf("%-*s", len(list[1]), qops[level]))
				break
			}
		}
	}
	c.inspectNext = c.inspectSASLResult
	return size, err
}

// inspectSASLResult makes a refusal count as a failure of the DataNode, whose replica may be intact.
func (c *dataNodeConn) inspectSASLResult() (int, error) {
	c.inspectNext = nil
	_, size, err := c.peekSASL()
	return size, err
}

// peekSASL returns the next DataTransferEncryptorMessageProto without consuming it. The size includes the length
// prefix.
func (c *dataNodeConn) peekSASL() (message []byte, size int, err error) {
	for n := 1; ; n++ {
		b, err := c.in.Peek(n)
		if err != nil {
			return nil, 0, err
		}
		message, size = protowire.ConsumeBytes(b)
		if size <= 0 {
			continue
		}
		if status := protoVarint(message, 1); status != 0 {
			return nil, 0, fmt.Errorf("SASL: %s", firstLine(string(protoField(message, 3))))
		}
		return message, size, nil
	}
}

func (c *dataNodeConn) closeOnError(err error) error {
	if err == nil {
		return nil
	}
	c.session.dataNodeFailed.Store(true)
	_ = c.Close()
	return fmt.Errorf("DataNode %s: %w", c.RemoteAddr(), err)
}

func (c *dataNodeConn) Close() error {
	c.stopCloseOnCancel()
	return c.Conn.Close()
}
