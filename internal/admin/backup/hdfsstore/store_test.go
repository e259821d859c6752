package hdfsstore

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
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

// TestHDFSInspectsSASLMessages: the HDFS library is offered the preferred protection level first, and never receives a
// frame that would make it panic.
func TestHDFSInspectsSASLMessages(t *testing.T) {
	step := func(text string) string {
		return string(protowire.AppendBytes(nil, hdfstest.EncodeMessage("hdfs.DataTransferEncryptorMessageProto", text)))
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
		s := &session{nameNodeClient: &nameNodeClient{ctx: t.Context()}, Config: Config{protection: strings.Fields(c.levels)}}
		conn, err := s.dialDataNode(hdfstest.ServeTCP(t, func(in *bufio.Reader, conn net.Conn) {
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
