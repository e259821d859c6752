package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"gojn/internal/admin"
	"gojn/internal/testing/nodetest"
)

// parseMessage parses text as the named protobuf message. It looks the type up by name because the HDFS library does
// not export it.
func parseMessage(name, text string) proto.Message {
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

func encodeMessage(name, text string) []byte {
	b, _ := proto.MarshalOptions{AllowPartial: true}.Marshal(parseMessage(name, text))
	return b
}

func serveTCP(t *testing.T, serve func(*bufio.Reader, net.Conn)) string {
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

func neverRespond(in *bufio.Reader, _ net.Conn) { _, _ = io.Copy(io.Discard, in) }

var blockContent = bytes.Repeat([]byte("0123456789"), 400)

// fakeHDFS starts a fake NameNode and returns its address. Every file has a single block, on the given DataNodes. The
// addBlock function is called with each addBlock request.
func fakeHDFS(t *testing.T, addBlock func(request []byte), dataNodes ...string) string {
	return scriptedHDFS(t, func(method string, request []byte) string {
		if method == "addBlock" {
			addBlock(request)
		}
		return ""
	}, dataNodes...)
}

// scriptedHDFS is like fakeHDFS, but calls onCall for every RPC. That function returns the header fields of an error
// response, "" for the normal response, or "lost" to disconnect without responding.
func scriptedHDFS(t *testing.T, onCall func(method string, request []byte) string, dataNodes ...string) string {
	block := fmt.Sprintf(`b{poolId:"p" blockId:1 generationStamp:1 numBytes:%d} offset:0 corrupt:false
		blockToken{identifier:"" password:"" kind:"" service:""}`, len(blockContent))
	for _, address := range dataNodes {
		_, port, _ := net.SplitHostPort(address)
		block += fmt.Sprintf(` locs{id{ipAddr:"127.0.0.1" hostName:"h" datanodeUuid:%q xferPort:%s infoPort:0 ipcPort:0}}`, address, port)
	}
	file := fmt.Sprintf(`fs{fileType:IS_FILE path:"" length:%d permission{perm:0} owner:"u" group:"g" modification_time:0 access_time:0 fileId:7}`,
		len(blockContent))
	answers := map[string][]byte{
		"getFileInfo": encodeMessage("hdfs.GetFileInfoResponseProto", file), "create": encodeMessage("hdfs.CreateResponseProto", file),
		"addBlock": encodeMessage("hdfs.AddBlockResponseProto", "block{"+block+"}"), "delete": encodeMessage("hdfs.DeleteResponseProto", "result:true"),
		"getServerDefaults": encodeMessage("hdfs.GetServerDefaultsResponseProto",
			"serverDefaults{blockSize:1048576 bytesPerChecksum:512 writePacketSize:1 replication:2 fileBufferSize:1}"),
		"getBlockLocations": encodeMessage("hdfs.GetBlockLocationsResponseProto",
			"locations{fileLength:0 underConstruction:false isLastBlockComplete:true blocks{"+block+"}}"),
	}
	return serveTCP(t, func(in *bufio.Reader, conn net.Conn) {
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
			answer := protowire.AppendBytes(nil, encodeMessage("common.RpcResponseHeaderProto", fmt.Sprint(status, " callId:", id)))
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

// fakeDataNode starts a fake DataNode that serves blockContent, and returns its address. The DataNode flips a bit at
// offset flip, or disconnects at offset cut. An offset of -1 disables that fault.
func fakeDataNode(t *testing.T, flip, cut int) string {
	return serveTCP(t, func(in *bufio.Reader, conn net.Conn) {
		_, _ = in.Discard(3)
		size, _ := binary.ReadUvarint(in)
		_, _ = in.Discard(int(size))
		out := protowire.AppendBytes(nil, encodeMessage("hdfs.BlockOpResponseProto",
			"status:SUCCESS readOpChecksumInfo{chunkOffset:0 checksum{type:CHECKSUM_CRC32 bytesPerChecksum:512}}"))
		for _, data := range [][]byte{blockContent, nil} {
			header := encodeMessage("hdfs.PacketHeaderProto", fmt.Sprintf("offsetInBlock:0 seqno:0 lastPacketInBlock:%t dataLen:%d", data == nil, len(data)))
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

func newTestStore(ctx context.Context, t *testing.T, nameNodes ...string) *hdfsStore {
	p := hdfsConfig{root: "/saved", caller: &admin.Caller{User: "u"}}
	for _, address := range nameNodes {
		p.nameNodes = append(p.nameNodes, admin.NameNode{Address: address})
	}
	s := newHDFSStore(ctx, p)
	s.initialDelay = time.Microsecond
	t.Cleanup(func() { _ = s.close() })
	return s
}

func readAndCompare(s store) error {
	return s.read("/saved/file", func(r io.Reader) error {
		got := make([]byte, 2*len(blockContent))
		if n, err := io.ReadFull(r, got); !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		} else if !bytes.Equal(got[:n], blockContent) {
			return errors.New("other content")
		}
		return nil
	})
}

func TestHDFSReadSkipsBadReplicas(t *testing.T) {
	for name, c := range map[string]struct {
		dataNodes []string
		want      string
	}{
		"a wrong bit":         {[]string{fakeDataNode(t, 700, -1), fakeDataNode(t, -1, -1)}, "<nil> false"},
		"the last bit":        {[]string{fakeDataNode(t, len(blockContent)-1, -1), fakeDataNode(t, -1, -1)}, "<nil> false"},
		"a replica that ends": {[]string{fakeDataNode(t, -1, 1024), fakeDataNode(t, -1, -1)}, "<nil> false"},
		"a dead DataNode":     {[]string{nodetest.FreePort(t), fakeDataNode(t, -1, -1)}, "<nil> false"},
		"no good replica":     {[]string{fakeDataNode(t, 700, -1), fakeDataNode(t, 701, -1)}, "invalid checksum true"},
		"no DataNode":         {[]string{nodetest.FreePort(t)}, "connection refused false"},
		"one bad, one away":   {[]string{nodetest.FreePort(t), fakeDataNode(t, 700, -1)}, " false"},
		"no location":         {nil, "no available datanodes false"},
		"no DataNode's words": {[]string{serveTCP(t, func(in *bufio.Reader, conn net.Conn) { _, _ = conn.Write([]byte("\x01\xff")); neverRespond(in, conn) })}, " false"},
	} {
		err := readAndCompare(newTestStore(t.Context(), t, fakeHDFS(t, nil, c.dataNodes...)))
		if got := fmt.Sprint(err, " ", isDamage(err)); !strings.HasSuffix(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestHDFSSkipsUnresponsiveNameNode(t *testing.T) {
	nodetest.Must(t, readAndCompare(newTestStore(t.Context(), t, serveTCP(t, neverRespond), fakeHDFS(t, nil, fakeDataNode(t, -1, -1)))))

	ctx, interrupt := context.WithCancel(t.Context())
	err := readAndCompare(newTestStore(ctx, t, serveTCP(t, func(in *bufio.Reader, conn net.Conn) { interrupt(); neverRespond(in, conn) })))
	if err == nil || isDamage(err) {
		t.Error(err)
	}
}

func TestHDFSExcludesDataNodes(t *testing.T) {
	refusing := func() string { return serveTCP(t, func(in *bufio.Reader, _ net.Conn) { _, _ = in.ReadByte() }) }
	for want, pipeline := range map[string][]string{
		"-,2":       {refusing(), refusing(), nodetest.FreePort(t)}, // a dead DataNode is excluded first, whatever its position
		"-,0,1,2,0": {refusing(), refusing(), refusing()},
	} {
		named := make(chan string, hdfsTries)
		s := newTestStore(t.Context(), t, fakeHDFS(t, func(request []byte) {
			m, positions := parseMessage("hdfs.AddBlockRequestProto", ""), ""
			if err := proto.Unmarshal(request, m); err != nil {
				t.Error(err)
			}
			for i, address := range pipeline {
				positions += strings.Repeat(fmt.Sprint(i), strings.Count(fmt.Sprint(m), address+`"`))
			}
			named <- cmp.Or(positions, "-")
		}, pipeline...))
		err := writeText(s, "/saved", "file", "text")
		excludedDataNodes.reset()
		var got []string
		for len(named) > 0 {
			got = append(got, <-named)
		}
		if err == nil || !strings.HasPrefix(strings.Join(got, ","), want) {
			t.Errorf("%v; the requests name %v, want %s", err, got, want)
		}
	}
}

// TestHDFSInspectsSASLMessages: the HDFS library is offered the preferred protection level first, and never receives a
// frame that would make it panic.
func TestHDFSInspectsSASLMessages(t *testing.T) {
	step := func(text string) string {
		return string(protowire.AppendBytes(nil, encodeMessage("hdfs.DataTransferEncryptorMessageProto", text)))
	}
	challenge, done := step(`status:SUCCESS payload:'nonce="n",qop="auth,auth-int,auth-conf"'`), step("status:SUCCESS")
	for _, c := range []struct{ levels, sent, want string }{
		{"integrity privacy", challenge, `qop="auth-int,auth,auth-conf"`},
		{"authentication", challenge + done + "\xff\xff\xff\xff", "\xff\xff\xff\xff"},
		{"privacy", challenge + step("status:SUCCESS cipherOption{suite:AES_CTR_NOPADDING}") + "\xff\xff\xff\xff", "\xff\xff\xff\xff"},
		{"privacy", challenge + done + "\xff\xff\xff\xff", "invalid frame length of 4294967295 bytes"},
		{"integrity", challenge + done + "\x00\x00\x00\x10sixteen bytes...\x00\x00\x00\x05short", "invalid frame length of 5 bytes"},
		{"privacy", challenge + step(`status:ERROR message:"the token has expired"`), "SASL: the token has expired"},
		{"privacy", "", "dfs.data.transfer.protection"},
	} {
		s := &hdfsSession{nameNodeClient: &nameNodeClient{ctx: t.Context()}, hdfsConfig: hdfsConfig{protection: strings.Fields(c.levels)}}
		conn, err := s.dialDataNode(serveTCP(t, func(in *bufio.Reader, conn net.Conn) {
			_, _ = in.Discard(4)
			_, _ = io.WriteString(conn, c.sent)
		}))
		nodetest.Must(t, err)
		_, err = io.WriteString(conn, "\xde\xad\xbe\xef")
		nodetest.Must(t, err)
		if got, err := io.ReadAll(conn); !strings.Contains(string(got)+err.Error(), c.want) {
			t.Errorf("%s: %q, %v; want %q", c.levels, got, err, c.want)
		}
	}
}
