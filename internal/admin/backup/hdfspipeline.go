package backup

import (
	"bytes"
	"encoding/binary"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/colinmarc/hdfs/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// A NameNode puts a dead DataNode into new pipelines for ten minutes. Hadoop's client names those that have failed when it asks for
// a block. The library neither does that nor shows the pipeline, so this file reads that from its writer and adds to its requests.

const excludedFor = 10 * time.Minute // as dfs.client.write.exclude.nodes.cache.expiry.interval.millis

// excluded outlasts a Target, which is opened for each round. A DataNode's UUID means nothing to another cluster.
var excluded exclusions

type exclusions struct {
	mu    sync.Mutex
	nodes []dataNode // the one that failed first is first
}

type dataNode struct {
	address string
	info    []byte // its DatanodeInfoProto
	failed  time.Time
}

// pipelineOf returns the DataNodes of the block that f is writing, nil if it is between blocks.
func pipelineOf(f *hdfs.FileWriter) (nodes []dataNode) {
	writer := reflect.ValueOf(f).Elem().FieldByName("blockWriter")
	if writer.IsNil() {
		return nil
	}
	for _, at := range writer.Elem().FieldByName("Block").Elem().FieldByName("Locs").Seq2() {
		id := at.Elem().FieldByName("Id").Elem()
		port := strconv.FormatUint(id.FieldByName("XferPort").Elem().Uint(), 10)
		info, _ := proto.Marshal(reflect.NewAt(at.Type().Elem(), at.UnsafePointer()).Interface().(proto.Message)) // it was decoded
		nodes = append(nodes, dataNode{address: net.JoinHostPort(id.FieldByName("IpAddr").Elem().String(), port), info: info})
	}
	return nodes
}

// culprit returns the position in a pipeline of several DataNodes at which a write has failed.
func culprit(err error) int {
	if v := reflect.ValueOf(err); v.Type().Name() == "ackError" {
		return int(v.FieldByName("pipelineIndex").Int())
	}
	if strings.HasPrefix(err.Error(), "write failed: ERROR (") {
		return 1 // the first has answered, but the library drops whom it names; if it was a later one, that one's turn comes too
	}
	return 0
}

func (x *exclusions) blame(pipeline []dataNode, err error) {
	bad := pipeline[min(culprit(err), len(pipeline)-1)]
	bad.failed = time.Now()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.nodes = append(slices.DeleteFunc(x.nodes, func(n dataNode) bool { return n.address == bad.address }), bad)
}

// forgive gives the DataNode that failed first another chance, when none is left.
func (x *exclusions) forgive() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.nodes = x.nodes[min(1, len(x.nodes)):]
}

// appendTo appends the field excludeNodes to an AddBlockRequestProto.
func (x *exclusions) appendTo(request []byte) []byte {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.nodes = slices.DeleteFunc(x.nodes, func(n dataNode) bool { return time.Since(n.failed) > excludedFor })
	for _, n := range x.nodes {
		request = protowire.AppendBytes(protowire.AppendTag(request, 4, protowire.BytesType), n.info)
	}
	return request
}

// excludingConn is a connection to a NameNode. The library writes each call at once: a length, two headers and the request.
type excludingConn struct{ net.Conn }

func (c excludingConn) Write(p []byte) (int, error) {
	rest := p[min(4, len(p)):]
	var parts [3][]byte
	for i := range parts {
		var n int
		if parts[i], n = protowire.ConsumeBytes(rest); n < 0 {
			return c.Conn.Write(p)
		}
		rest = rest[n:]
	}
	if !bytes.HasPrefix(parts[1], []byte("\x0a\x08addBlock")) { // the field methodName
		return c.Conn.Write(p)
	}
	parts[2] = excluded.appendTo(slices.Clone(parts[2]))
	call := make([]byte, 4)
	for _, part := range parts {
		call = protowire.AppendBytes(call, part)
	}
	binary.BigEndian.PutUint32(call, uint32(len(call)-4))
	if _, err := c.Conn.Write(call); err != nil {
		return 0, err
	}
	return len(p), nil
}
