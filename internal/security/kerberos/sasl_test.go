package kerberos_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpctest"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/errtest"
)

// A recording is a recorded connection from Hadoop's client to a JournalNode; see testdata/README.md.
type recording struct {
	began  time.Time
	client [][]byte // messages that the client sent
	plain  []byte   // the client's messages plus the plaintext of its wrap tokens
	server int      // how many messages the node sent
}

var recordedAt = regexp.MustCompile(`recorded (\S+)`)

func readRecording(t *testing.T, path string) (k recording) {
	t.Helper()
	f, err := os.Open(path)
	must(t, err)
	defer func() { _ = f.Close() }()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		kind, text, _ := strings.Cut(lines.Text(), " ")
		if kind == "#" {
			if m := recordedAt.FindStringSubmatch(text); m != nil && k.began.IsZero() {
				k.began, err = time.Parse(time.RFC3339, m[1])
				must(t, err)
			}
			continue
		}
		if kind == "S" {
			k.server++
			continue
		}
		b, err := hex.DecodeString(text)
		must(t, err)
		switch kind {
		case "C":
			k.client = append(k.client, b)
			k.plain = append(k.plain, b...)
		case "c":
			k.plain = append(k.plain, b...)
		}
	}
	must(t, lines.Err())
	return k
}

var must = errtest.Must

// TestRecordedClients: recorded NameNode connections complete the SASL negotiation and deliver each call intact, at
// every protection level.
func TestRecordedClients(t *testing.T) {
	paths, err := filepath.Glob("testdata/hadoop-*/rpc-*.txt")
	must(t, err)
	if len(paths) != 8 {
		t.Fatalf("%d talks", len(paths))
	}
	for _, path := range paths {
		t.Run(path, func(t *testing.T) {
			k := readRecording(t, path)
			keys, err := kerberos.OpenKeytab("testdata/jn.keytab")
			must(t, err)
			var calls atomic.Int32
			methods := map[string]hadooprpc.Method{}
			for _, name := range []string{"isFormatted", "format", "getJournalState", "newEpoch", "startLogSegment", "journal", "heartbeat",
				"finalizeLogSegment", "getEditLogManifest"} {
				methods[name] = hadooprpc.Method{
					Decode: func(b []byte) (any, error) { return bytes.Clone(b), nil },
					Handle: func(_ context.Context, c *hadooprpc.Call, req any) (proto.Message, error) {
						if c.User() != "nn/localhost@EXAMPLE.COM" || c.ShortUser() != "nn" {
							t.Errorf("%s as %s, %s", name, c.User(), c.ShortUser())
						}
						if param := req.([]byte); len(param) < 4000 && !bytes.Contains(k.plain, param) {
							t.Errorf("%s has another parameter than it was sent with", name)
						}
						calls.Add(1)
						return &emptypb.Empty{}, nil
					},
				}
			}
			s := &hadooprpc.Server{Mechanisms: []hadooprpc.Mechanism{kerberos.NewMechanism("jn/localhost@EXAMPLE.COM",
				&kerberos.Acceptor{Keytab: keys, Serves: func(p string) bool { return p == "jn/localhost@EXAMPLE.COM" },
					Replays: &kerberos.ReplayCache{}, Now: func() time.Time { return k.began }, Config: kerberostest.LoadConfig(t, "clockskew = 7200")},
				kerberos.Authentication|kerberos.Integrity|kerberos.Privacy)}}
			s.Register(&hadooprpc.Protocol{Name: "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol", Version: 1, Methods: methods})
			nc, err := rpctest.Serve(t, s).Dial(t.Context())
			must(t, err)
			defer func() { _ = nc.Close() }()
			must(t, nc.SetDeadline(time.Now().Add(20*time.Second)))
			go func() {
				for _, message := range k.client {
					_, _ = nc.Write(message)
				}
			}()
			for n := range k.server {
				if _, err := readFrame(nc); err != nil {
					t.Fatalf("answer %d of %d: %v", n+1, k.server, err)
				}
			}
			if want := int32(k.server - 4); calls.Load() != want { // the others are the negotiation's
				t.Errorf("%d calls arrived, want %d", calls.Load(), want)
			}
		})
	}
}

func readFrame(r io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	b := make([]byte, binary.BigEndian.Uint32(length[:]))
	_, err := io.ReadFull(r, b)
	return b, err
}

// TestServerChecksTheChoice: a client must choose exactly one of the offered layers, may not act as another user, and must encrypt if it
// has chosen privacy.
func TestServerChecksTheChoice(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	mechanism := kerberos.NewMechanism("jn/h1@EXAMPLE.COM", acceptor(t, k.Keytab()), kerberos.ProtectionOf("integrity", "privacy"))
	for choice, want := range map[string]string{
		"\x04\x01\x00\x00":                  "",
		"\x04\x01\x00\x00nn/h2@EXAMPLE.COM": "",
		"\x04\x01\x00\x00hdfs":              "not authorized to connect as hdfs",
		"\x01\x00\x00\x00":                  "this node offers integrity,privacy:",
		"\x06\x01\x00\x00":                  "the security layer 6",
	} {
		server, i := errtest.Value(mechanism.Start(nil))(t), k.Initiate(validTicket)
		reply, _, err := server.Step(i.Token)
		must(t, err)
		client := errtest.Value(i.Finish(reply))(t)
		_, _, err = server.Step(nil)
		must(t, err)
		if _, _, err = server.Step(client.Wrap([]byte(choice), false)); want != "" {
			wantError(t, choice, err, want)
			continue
		}
		must(t, err)
		_, err = server.(hadooprpc.LayeredSession).Layer().Unwrap(client.Wrap([]byte("edits"), false))
		wantError(t, "a signed message", err, "only signed")
	}
}

// TestClientChoosesALayer: the client takes the first of its layers that the server offers, and only from the server that it expects.
func TestClientChoosesALayer(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	offered := []hadooprpc.Auth{{Method: "KERBEROS", Mechanism: "other"}, {Method: "KERBEROS", Mechanism: "GSSAPI", Protocol: "jn", ServerID: "h1"}}
	_, _, _, err := k.Client("nn/h2").RPCMechanism("jn/h9").Start(t.Context(), offered)
	wantError(t, "another server", err, "invalid Kerberos principal")
	for offer, want := range map[string]string{
		"\x07\x01\x00\x00":     "\x04\x01\x00\x00",
		"\x03\x01\x00\x00":     "\x01\x00\x00\x00",
		"\x02\x01\x00\x00":     "No common protection layer",
		"\x07\x01\x00\x00\x00": "malformed",
	} {
		_, client, token, err := k.Client("nn/h2").RPCMechanism("jn/h1", kerberos.Privacy, kerberos.Authentication).Start(t.Context(), offered)
		must(t, err)
		server, reply, err := acceptor(t, k.Keytab()).Accept(token)
		must(t, err)
		errtest.Value(client.Step(reply))(t)
		token, err = client.Step(server.Wrap([]byte(offer), false))
		if len(want) > 4 {
			wantError(t, offer, err, want)
			continue
		}
		if choice, _, err := server.Unwrap(token); string(choice) != want {
			t.Errorf("of %q it has chosen %q: %v", offer, choice, err)
		}
		if layer := errtest.Value(client.Layer())(t); layer != nil && bytes.Contains(layer.Wrap([]byte("the edits")), []byte("the edits")) {
			t.Error("the messages can be read on their way")
		}
	}
}
