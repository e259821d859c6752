package hadooprpc_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/hadooprpc/rpcpb"
	"gojn/hadooprpc/rpctest"
)

func allowAll(context.Context, hadooprpc.Identity) error { return nil }

// TestConnectionContextSizeLimits: a connection context above 64 KiB is rejected. A name in it above 1 KiB closes the
// connection without a response.
func TestConnectionContextSizeLimits(t *testing.T) {
	const limit, longest = 64 << 10, 1 << 10
	context := func(size int, set func(m *rpcpb.IpcConnectionContextProto, s string)) []byte {
		m := &rpcpb.IpcConnectionContextProto{UserInfo: &rpcpb.UserInformationProto{EffectiveUser: new("u")}}
		n := size
		for set(m, strings.Repeat("x", n)); proto.Size(m) > size; set(m, strings.Repeat("x", n)) {
			n--
		}
		if proto.Size(m) != size {
			t.Fatalf("cannot make %d bytes", size)
		}
		return frame(delimited(rpcHeader(-3)), delimited(m))
	}
	fields := map[string]func(m *rpcpb.IpcConnectionContextProto, s string){
		"effectiveUser": func(m *rpcpb.IpcConnectionContextProto, s string) { m.UserInfo.EffectiveUser = &s },
		"realUser":      func(m *rpcpb.IpcConnectionContextProto, s string) { m.UserInfo.RealUser = &s },
		"protocol":      func(m *rpcpb.IpcConnectionContextProto, s string) { m.Protocol = &s },
	}
	for name, set := range fields {
		t.Run(name, func(t *testing.T) {
			s := newTestServer(map[string]handler{"echo": echo})
			s.Authorize = allowAll
			l := rpctest.Serve(t, s)
			long := dialRaw(t, l)
			long.send([]byte(simplePreamble), context(limit+1, set), callFrame(1, "echo", "x"))
			h, _ := long.readResponse()
			if h.GetErrorDetail() != 13 || !strings.Contains(h.GetErrorMsg(), "Error decoding IpcConnectionContextProto") {
				t.Fatalf("got %v", h)
			}
			long.expectClosed()
			for size, refused := range map[int]bool{256: false, longest: false, longest + 1: true, 2 << 10: true, limit - 100: true} {
				m := &rpcpb.IpcConnectionContextProto{UserInfo: &rpcpb.UserInformationProto{EffectiveUser: new("u")}}
				set(m, strings.Repeat("x", size))
				peer := dialRaw(t, l)
				for _, words := range [][]byte{
					[]byte(simplePreamble), frame(delimited(rpcHeader(-3)), delimited(m)), callFrame(1, "echo", "x"),
				} {
					_, _ = peer.Write(words) // it may be closed already
				}
				h, _, err := readResponse(peer)
				if refused && err == nil || !refused && h.GetStatus() != rpcpb.RpcResponseHeaderProto_SUCCESS {
					t.Errorf("%d bytes: %v, %v", size, h, err)
				}
			}
		})
	}
}

// TestConfine: with Config.Confine, a connection may call only MetaProtocol and the protocol that it was opened for.
// Otherwise it may call any protocol, as in Java.
func TestConfine(t *testing.T) {
	for _, confine := range []bool{true, false} {
		s := newTestServer(map[string]handler{"echo": echo})
		s.Confine = confine
		l := rpctest.Serve(t, s)
		for opened, free := range map[string]bool{"test": true, "other": false, "": false} {
			r := dialRaw(t, l)
			user := "joe"
			m := &rpcpb.IpcConnectionContextProto{UserInfo: &rpcpb.UserInformationProto{EffectiveUser: &user}}
			if opened != "" {
				m.Protocol = &opened
			}
			ask := &rpcpb.RequestHeaderProto{MethodName: new("getProtocolVersions"),
				DeclaringClassProtocolName: proto.String(hadooprpc.MetaProtocol), ClientProtocolVersion: proto.Uint64(1)}
			r.send([]byte(simplePreamble), frame(delimited(rpcHeader(-3)), delimited(m)), callFrame(1, "echo", "x"))
			h, _ := r.readResponse()
			if good := h.GetStatus() == rpcpb.RpcResponseHeaderProto_SUCCESS; good != (free || !confine) {
				t.Errorf("confined %t, opened for %q: %v", confine, opened, h)
			} else if !good && (h.GetExceptionClassName() != hadooprpc.ClassAuthorization ||
				!strings.Contains(h.GetErrorMsg(), "Protocol test is not authorized on a connection for ")) {
				t.Errorf("refused by %v", h)
			}
			r.send(frame(delimited(rpcHeader(2)), delimited(ask),
				delimited(&rpcpb.GetProtocolVersionsRequestProto{Protocol: new("test")})))
			if h, _ := r.readResponse(); h.GetStatus() != rpcpb.RpcResponseHeaderProto_SUCCESS {
				t.Errorf("confined %t, opened for %q: which protocols: %v", confine, opened, h)
			}
		}
	}
}

// TestRestrict: each call is checked, also one that repeats the last. A first call without a header matches no earlier one.
func TestRestrict(t *testing.T) {
	s := newTestServer(map[string]handler{"echo": echo})
	s.Restrict = func(hadooprpc.Identity) func(string, string) error {
		answers := []error{nil, errors.New("no more")}
		return func(string, string) (err error) {
			err, answers = answers[0], answers[1:]
			return err
		}
	}
	l := rpctest.Serve(t, s)
	r := dialRaw(t, l)
	r.send([]byte(simplePreamble), contextFrame(strings.Repeat("j", 1024), "")) // the longest name
	for i, want := range []string{"", "no more"} {
		r.send(callFrame(int32(i), "echo", "x"))
		if h, _ := r.readResponse(); h.GetErrorMsg() != want {
			t.Errorf("call %d: %v", i, h)
		}
	}
	r = dialRaw(t, l)
	r.send([]byte(simplePreamble), contextFrame("joe", ""), frame(delimited(rpcHeader(1)), []byte{0, 0}))
	if h, _ := r.readResponse(); !strings.Contains(h.GetErrorMsg(), "required") {
		t.Errorf("without a header: %v", h)
	}
}

// TestShutdownWhileAuthorizing: a blocked Authorize call delays neither other clients nor Shutdown, which closes the
// connection without a response.
func TestShutdownWhileAuthorizing(t *testing.T) {
	s := newTestServer(map[string]handler{"echo": echo})
	asked := make(chan struct{})
	s.Authorize = func(ctx context.Context, id hadooprpc.Identity) error {
		if id.User != "slow" {
			return nil
		}
		close(asked)
		<-ctx.Done()
		return errors.New("too late")
	}
	slow := dialTCP(t, s)
	slow.send([]byte(simplePreamble), contextFrame("slow", ""))
	receive(t, asked, "question")
	if _, err := call(rpctest.Dial(t, rpctest.Serve(t, s), testClient), "echo", "x"); err != nil {
		t.Errorf("another connection: %v", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
	slow.expectClosed()
}

// TestShownName: a name longer than 256 bytes is truncated and remains valid UTF-8.
func TestShownName(t *testing.T) {
	whole := strings.Repeat("x", 256)
	for name, want := range map[string]string{"": "", "hdfs": "hdfs", whole: whole, whole + "x": whole + "...",
		"x" + strings.Repeat("é", 200): "x" + strings.Repeat("é", 127) + "..."} {
		if got := hadooprpc.ShownName(name); got != want || !utf8.ValidString(got) {
			t.Errorf("%.300q: %q", name, got)
		}
	}
}

// TestUsers: Users counts open connections by short user name, like Java's Server.ConnectionManager. It omits
// connections that are anonymous or have not sent a connection context.
func TestUsers(t *testing.T) {
	s := newTestServer(map[string]handler{"echo": echo})
	l := rpctest.Serve(t, s)
	var open []*hadooprpc.Client
	for _, user := range []string{"hdfs", "hdfs/nn1@REALM", "om", ""} {
		c := rpctest.Dial(t, l, hadooprpc.ClientConfig{Protocol: "test", User: user})
		if _, err := call(c, "echo", "x"); err != nil {
			t.Fatal(err)
		}
		open = append(open, c)
	}
	dialRaw(t, l).send([]byte(simplePreamble)) // sends no context
	is := func(want map[string]int) func() bool {
		return func() bool { return maps.Equal(s.Users(), want) }
	}
	if want := map[string]int{"hdfs": 2, "om": 1}; !is(want)() {
		t.Errorf("%v, want %v", s.Users(), want)
	}
	s.Users()["om"] = 7 // a copy
	for _, c := range open[1:] {
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
	waitFor(t, is(map[string]int{"hdfs": 1}))
	if err := open[0].Close(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, is(map[string]int{}))
}
