package hdfsstore

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/hdfstest"
	"gojn/internal/testing/nodetest"
)

func newTestStore(ctx context.Context, t *testing.T, nameNodes ...string) *Store {
	p := Config{Root: "/saved", Caller: &admin.Caller{User: "u"}}
	for _, address := range nameNodes {
		p.NameNodes = append(p.NameNodes, admin.NameNode{Address: address})
	}
	s := New(ctx, p)
	s.initialDelay = time.Microsecond
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func readAndCompare(s filestore.Store) error {
	return s.Read("/saved/file", func(r io.Reader) error {
		got := make([]byte, 2*len(hdfstest.BlockContent))
		if n, err := io.ReadFull(r, got); !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		} else if !bytes.Equal(got[:n], hdfstest.BlockContent) {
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
		"a wrong bit":         {[]string{hdfstest.DataNode(t, 700, -1), hdfstest.DataNode(t, -1, -1)}, "<nil> false"},
		"the last bit":        {[]string{hdfstest.DataNode(t, len(hdfstest.BlockContent)-1, -1), hdfstest.DataNode(t, -1, -1)}, "<nil> false"},
		"a replica that ends": {[]string{hdfstest.DataNode(t, -1, 1024), hdfstest.DataNode(t, -1, -1)}, "<nil> false"},
		"a dead DataNode":     {[]string{nodetest.FreePort(t), hdfstest.DataNode(t, -1, -1)}, "<nil> false"},
		"no good replica":     {[]string{hdfstest.DataNode(t, 700, -1), hdfstest.DataNode(t, 701, -1)}, "invalid checksum true"},
		"no DataNode":         {[]string{nodetest.FreePort(t)}, "connection refused false"},
		"one bad, one away":   {[]string{nodetest.FreePort(t), hdfstest.DataNode(t, 700, -1)}, " false"},
		"no location":         {nil, "intact replica of a block true"},
		"no DataNode's words": {[]string{hdfstest.ServeTCP(t, func(in *bufio.Reader, conn net.Conn) {
			_, _ = conn.Write([]byte("\x01\xff"))
			hdfstest.NeverRespond(in, conn)
		})}, " false"},
	} {
		err := readAndCompare(newTestStore(t.Context(), t, hdfstest.NameNode(t, nil, c.dataNodes...)))
		if got := fmt.Sprint(err, " ", filestore.IsDamage(err)); !strings.HasSuffix(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestHDFSSkipsUnresponsiveNameNode(t *testing.T) {
	nodetest.Must(t, readAndCompare(newTestStore(t.Context(), t, hdfstest.ServeTCP(t, hdfstest.NeverRespond), hdfstest.NameNode(t, nil, hdfstest.DataNode(t, -1, -1)))))

	ctx, interrupt := context.WithCancel(t.Context())
	err := readAndCompare(newTestStore(ctx, t, hdfstest.ServeTCP(t, func(in *bufio.Reader, conn net.Conn) { interrupt(); hdfstest.NeverRespond(in, conn) })))
	if err == nil || filestore.IsDamage(err) {
		t.Error(err)
	}
}

func TestHDFSExcludesDataNodes(t *testing.T) {
	refusing := func() string {
		return hdfstest.ServeTCP(t, func(in *bufio.Reader, _ net.Conn) { _, _ = in.ReadByte() })
	}
	for want, pipeline := range map[string][]string{
		"-,2":       {refusing(), refusing(), nodetest.FreePort(t)}, // a dead DataNode is excluded first, whatever its position
		"-,0,1,2,0": {refusing(), refusing(), refusing()},
	} {
		named := make(chan string, hdfsTries)
		s := newTestStore(t.Context(), t, hdfstest.NameNode(t, func(request []byte) {
			m, positions := hdfstest.ParseMessage("hdfs.AddBlockRequestProto", ""), ""
			if err := proto.Unmarshal(request, m); err != nil {
				t.Error(err)
			}
			for i, address := range pipeline {
				positions += strings.Repeat(fmt.Sprint(i), strings.Count(fmt.Sprint(m), address+`"`))
			}
			named <- cmp.Or(positions, "-")
		}, pipeline...))
		err := s.Write("/saved/file", func(w io.Writer) error {
			_, err := io.WriteString(w, "text")
			return err
		})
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

// TestHDFSHandshakeIsNoCall: the library's handshake contains a random client ID, and most of these make it look like a call.
func TestHDFSHandshakeIsNoCall(t *testing.T) {
	nameNode := hdfstest.ScriptedNameNode(t, func(method string, _ []byte) string {
		if method == "" {
			t.Error("the NameNode has received the library's handshake as a call")
		}
		return ""
	})
	for range 20 {
		s := newTestStore(t.Context(), t, nameNode)
		s.Caller.User = strings.Repeat("u", 100)
		nodetest.Must(t, s.Connect())
	}
}

func TestHDFSDoesNotRetryBelowAFile(t *testing.T) {
	var tries atomic.Int32
	s := newTestStore(t.Context(), t, hdfstest.ScriptedNameNode(t, func(method string, _ []byte) string {
		if method != "create" {
			return ""
		}
		tries.Add(1)
		return `status:ERROR exceptionClassName:"org.apache.hadoop.fs.ParentNotDirectoryException" errorMsg:"/saved is not a directory"`
	}))
	err := s.Write("/saved/file", func(io.Writer) error { return nil })
	if !strings.Contains(fmt.Sprint(err), "not a directory") || tries.Load() != 1 {
		t.Errorf("%v after %d tries", err, tries.Load())
	}
}

func saslMessage(text string) []byte {
	return protowire.AppendBytes(nil, hdfstest.EncodeMessage("hdfs.DataTransferEncryptorMessageProto", text))
}

// TestHDFSChoosesProtection: like Hadoop's client, gojn takes the first level of its own list that the DataNode offers. It never
// takes a level that is weaker than all on that list.
func TestHDFSChoosesProtection(t *testing.T) {
	for _, c := range []struct{ levels, offered, want string }{
		{"privacy integrity", "auth,auth-int,auth-conf", "SASL: got auth-conf"},
		{"privacy authentication", "auth,auth-conf", "SASL: got auth-conf"},
		{"integrity privacy", "auth,auth-conf,auth-int", "SASL: got auth-int"},
		{"authentication privacy", "auth-conf,auth", "SASL: got auth"},
		{"integrity", "auth,auth-conf", "SASL: got auth-conf"},
		{"privacy", "auth,auth-int", "too weak"},
		{"integrity", "auth", "too weak"},
		{"privacy", "", "is dfs.data.transfer.protection the same as on the DataNodes?"},
	} {
		dataNode := hdfstest.ServeTCP(t, func(in *bufio.Reader, conn net.Conn) {
			receive := func() []byte {
				size, _ := binary.ReadUvarint(in)
				message, _ := io.ReadAll(io.LimitReader(in, int64(size)))
				return message
			}
			_, _ = in.Discard(4)
			if receive(); c.offered == "" {
				return
			}
			_, _ = conn.Write(saslMessage(`status:SUCCESS payload:'nonce="n",qop="` + c.offered + `",cipher="rc4"'`))
			if chosen := regexp.MustCompile(`qop=([a-z-]+)`).FindSubmatch(receive()); chosen != nil {
				_, _ = conn.Write(saslMessage(fmt.Sprintf(`status:ERROR message:"got %s"`, chosen[1])))
			}
		})
		s := &session{Root: "/", Caller: &admin.Caller{User: "u"}, protection: strings.Fields(c.levels), blockPool: new(atomic.Value)}
		s.nameNodeClient = &nameNodeClient{user: s.Caller, nameNode: admin.NameNode{Address: hdfstest.NameNode(t, nil, dataNode)},
			backoffs: new(atomic.Int32), timeout: connectTimeout}
		s.ctx, s.cancel = context.WithCancel(t.Context())
		t.Cleanup(s.close)
		_, err := s.call("renewLease", nil)
		s.secure = true // as if that call had used Kerberos
		nodetest.Must(t, errors.Join(err, s.open()))
		_, err = s.ReadFile("/saved/file")
		got := fmt.Sprint(err)
		if weakProtectionPattern.MatchString(got) {
			got = "too weak"
		}
		if !strings.HasSuffix(got, c.want) {
			t.Errorf("%s, offered %s: %s; want %q", c.levels, c.offered, got, c.want)
		}
	}
}
