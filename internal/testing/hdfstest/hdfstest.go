// Package hdfstest has a fake NameNode and a fake DataNode for the tests of backups in HDFS.
package hdfstest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"strings"
	"testing"

	_ "github.com/colinmarc/hdfs/v2" // It registers the messages.
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"gojn/internal/testing/nodetest"
)

// ParseMessage parses text as the named protobuf message. It looks the type up by name because the HDFS library does
// not export it.
func ParseMessage(name, text string) proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName("hadoop." + name))
	if err != nil {
		panic(err)
	}
	m := kind.New().Interface()
	if err := (prototext.UnmarshalOptions{AllowPartial: true}).Unmarshal([]byte(text), m); err != nil {
		panic(err)
	}
	return m
}

// EncodeMessage returns the wire format of what ParseMessage returns.
func EncodeMessage(name, text string) []byte {
	b, _ := proto.MarshalOptions{AllowPartial: true}.Marshal(ParseMessage(name, text))
	return b
}

// ServeTCP calls serve for each connection to a loopback port, and returns that address.
func ServeTCP(t *testing.T, serve func(*bufio.Reader, net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	nodetest.Must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				defer conn.Close()
				serve(bufio.NewReader(conn), conn)
			}()
		}
	}()
	return l.Addr().String()
}

// NeverRespond is a server for ServeTCP that hangs.
func NeverRespond(in *bufio.Reader, _ net.Conn) { _, _ = io.Copy(io.Discard, in) }

// BlockContent is the content of each file.
var BlockContent = bytes.Repeat([]byte("0123456789"), 400)

// NameNode starts a fake NameNode and returns its address. Every file has a single block, on the given DataNodes. The
// addBlock function is called with each addBlock request.
func NameNode(t *testing.T, addBlock func(request []byte), dataNodes ...string) string {
	return ScriptedNameNode(t, func(method string, request []byte) string {
		if method == "addBlock" {
			addBlock(request)
		}
		return ""
	}, dataNodes...)
}

// ScriptedNameNode is like NameNode, but calls onCall for every RPC. That function returns the header fields of an error
// response, "" for the normal response, or "lost" to disconnect without responding.
func ScriptedNameNode(t *testing.T, onCall func(method string, request []byte) string, dataNodes ...string) string {
	block := fmt.Sprintf(`b{poolId:"p" blockId:1 generationStamp:1 numBytes:%d} offset:0 corrupt:false
		blockToken{identifier:"" password:"" kind:"" service:""}`, len(BlockContent))
	for _, address := range dataNodes {
		_, port, _ := net.SplitHostPort(address)
		block += fmt.Sprintf(` locs{id{ipAddr:"127.0.0.1" hostName:"h" datanodeUuid:%q xferPort:%s infoPort:0 ipcPort:0}}`, address, port)
	}
	file := fmt.Sprintf(`fs{fileType:IS_FILE path:"" length:%d permission{perm:0} owner:"u" group:"g" modification_time:0 access_time:0 fileId:7}`,
		len(BlockContent))
	answers := map[string][]byte{
		"getFileInfo": EncodeMessage("hdfs.GetFileInfoResponseProto", file), "create": EncodeMessage("hdfs.CreateResponseProto", file),
		"addBlock": EncodeMessage("hdfs.AddBlockResponseProto", "block{"+block+"}"), "delete": EncodeMessage("hdfs.DeleteResponseProto", "result:true"),
		"getServerDefaults": EncodeMessage("hdfs.GetServerDefaultsResponseProto",
			"serverDefaults{blockSize:1048576 bytesPerChecksum:512 writePacketSize:1 replication:2 fileBufferSize:1}"),
		"getBlockLocations": EncodeMessage("hdfs.GetBlockLocationsResponseProto",
			"locations{fileLength:0 underConstruction:false isLastBlockComplete:true blocks{"+block+"}}"),
	}
	return ServeTCP(t, func(in *bufio.Reader, conn net.Conn) {
		_, _ = in.Discard(7)
		for id, size := -1, uint32(0); binary.Read(in, binary.BigEndian, &size) == nil; id++ {
			call := make([]byte, size)
			if _, err := io.ReadFull(in, call); err != nil || id < 0 { // skip the connection context
				continue
			}
			_, n := protowire.ConsumeBytes(call)
			header, m := protowire.ConsumeBytes(call[n:])
			method, _ := protowire.ConsumeString(header[1:])
			request, _ := protowire.ConsumeBytes(call[n+m:])
			status := cmp.Or(onCall(method, request), "status:SUCCESS")
			if status == "lost" {
				return
			}
			answer := protowire.AppendBytes(nil, EncodeMessage("common.RpcResponseHeaderProto", fmt.Sprint(status, " callId:", id)))
			if status == "status:SUCCESS" {
				answer = protowire.AppendBytes(answer, answers[method])
			}
			_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...))
			if strings.Contains(status, "FATAL") {
				return
			}
		}
	})
}

// DataNode starts a fake DataNode that serves BlockContent, and returns its address. The DataNode flips a bit at
// offset flip, or disconnects at offset cut. An offset of -1 disables that fault.
func DataNode(t *testing.T, flip, cut int) string {
	return ServeTCP(t, func(in *bufio.Reader, conn net.Conn) {
		_, _ = in.Discard(3)
		size, _ := binary.ReadUvarint(in)
		_, _ = in.Discard(int(size))
		out := protowire.AppendBytes(nil, EncodeMessage("hdfs.BlockOpResponseProto",
			"status:SUCCESS readOpChecksumInfo{chunkOffset:0 checksum{type:CHECKSUM_CRC32 bytesPerChecksum:512}}"))
		for _, data := range [][]byte{BlockContent, nil} {
			header := EncodeMessage("hdfs.PacketHeaderProto", fmt.Sprintf("offsetInBlock:0 seqno:0 lastPacketInBlock:%t dataLen:%d", data == nil, len(data)))
			out = append(binary.BigEndian.AppendUint16(append(out, 0, 0, 0, 0), uint16(len(header))), header...)
			for at := 0; at < len(data); at += 512 {
				out = binary.BigEndian.AppendUint32(out, crc32.ChecksumIEEE(data[at:min(at+512, len(data))]))
			}
			start := len(out)
			if out = append(out, data...); data != nil && flip >= 0 {
				out[start+flip] ^= 1
			} else if data != nil && cut >= 0 {
				out = out[:start+cut]
				break
			}
		}
		_, _ = conn.Write(out)
	})
}
