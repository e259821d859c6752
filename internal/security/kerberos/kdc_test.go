package kerberos_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/ports"
)

// Pseudo error codes that make a mockKDC send no response or an invalid response.
const (
	silent  = -1
	garbage = -2
)

// A mockKDC responds to every request with an error. Successful exchanges are tested against a real KDC in
// compat-tests.
type mockKDC struct {
	address  string
	udp, tcp atomic.Int32 // number of requests received
	byUDP    atomic.Int32 // the error code with which it responds over UDP
}

func startMock(t *testing.T, byUDP, byTCP int32) *mockKDC {
	t.Helper()
	answer := func(code int32) []byte {
		e := messages.NewKRBError(types.NewPrincipalName(2, "krbtgt/EXAMPLE.COM"), kerberostest.Realm, code, "")
		b, _ := e.Marshal()
		if code == garbage {
			return bytes.Repeat([]byte("x"), 20)
		}
		return b
	}
	free := ports.New()
	t.Cleanup(free.Close)
	port, err := free.Next()
	must(t, err)
	m := &mockKDC{address: fmt.Sprint("127.0.0.1:", port)}
	m.byUDP.Store(byUDP)
	stream, err := net.Listen("tcp", m.address)
	must(t, err)
	packets, err := net.ListenPacket("udp", m.address)
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(stream.Close(), packets.Close())) })
	go func() {
		for b := make([]byte, 4096); ; {
			_, from, err := packets.ReadFrom(b)
			if err != nil {
				return
			}
			m.udp.Add(1)
			if code := m.byUDP.Load(); code != silent {
				_, _ = packets.WriteTo(answer(code), from)
			}
		}
	}()
	go func() {
		for {
			c, err := stream.Accept()
			if err != nil {
				return
			}
			if m.tcp.Add(1); byTCP != silent {
				b := answer(byTCP) // its length depends on the time in it
				_, _ = c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
			}
			_, _ = io.Copy(io.Discard, c)
			_ = c.Close()
		}
	}()
	return m
}

func newMockLogin(t *testing.T, line string, kdcs ...*mockKDC) (l *kerberos.Login, newKey func()) {
	t.Helper()
	k := kerberostest.New(t, "jn/h1")
	keytab, err := kerberos.OpenKeytab(k.Keytab())
	must(t, err)
	lines := []string{line, "[realms]", "EXAMPLE.COM = {"}
	for _, m := range kdcs {
		lines = append(lines, "kdc = "+m.address)
	}
	version := uint8(1)
	return kerberos.NewLogin("jn/h1@EXAMPLE.COM", keytab, kerberostest.LoadConfig(t, append(lines, "}")...)), func() {
		version++
		k.AddKey("jn/h1", "new", version)
		k.WriteKeytab(keytab.Path())
	}
}

const unknownClient = errorcode.KDC_ERR_C_PRINCIPAL_UNKNOWN

// TestKDCs_Order: a KDC is queried only if the KDCs before it have not responded, and later requests do not wait for an
// unresponsive KDC.
func TestKDCs_Order(t *testing.T) {
	t.Parallel()
	mute, good, never := startMock(t, silent, silent), startMock(t, unknownClient, silent), startMock(t, silent, silent)
	l, newKey := newMockLogin(t, "", mute, startMock(t, garbage, garbage), startMock(t, errorcode.KDC_ERR_SVC_UNAVAILABLE, silent), good, never)
	for range 5 {
		wantError(t, "Renew", l.Renew(t.Context()), "KDC_ERR_C_PRINCIPAL_UNKNOWN")
		newKey()
	}
	if mute.udp.Load() != 1 || good.udp.Load() != 5 || never.udp.Load()+never.tcp.Load()+good.tcp.Load() != 0 {
		t.Errorf("the silent one had %d requests, the good one %d, the last %d", mute.udp.Load(), good.udp.Load(), never.udp.Load())
	}
}

// TestKDCs_Transport: TCP is used for large requests, for large responses, and when UDP is dropped.
func TestKDCs_Transport(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line      string
		byUDP     int32
		datagrams int32
	}{{"udp_preference_limit = 1", garbage, 0}, {"udp_preference_limit = 1000000", errorcode.KRB_ERR_RESPONSE_TOO_BIG, 1}, {"", silent, 1}} {
		m := startMock(t, c.byUDP, unknownClient)
		l, _ := newMockLogin(t, c.line, m)
		if wantError(t, c.line, l.Renew(t.Context()), "KDC_ERR_C_PRINCIPAL_UNKNOWN"); m.udp.Load() != c.datagrams {
			t.Errorf("%+v: %d datagrams", c, m.udp.Load())
		}
	}
}

// TestLogin_Refused: a rejected key is not retried repeatedly, which would lock the account. A new key is tried
// immediately.
func TestLogin_Refused(t *testing.T) {
	m := startMock(t, errorcode.KDC_ERR_PREAUTH_FAILED, silent)
	l, newKey := newMockLogin(t, "", m)
	failures := 0
	l.Observe = func(_ time.Duration, renewal bool, err error) {
		if failures++; err == nil || renewal {
			t.Errorf("renewal %t: %v", renewal, err)
		}
	}
	for want := 1; want <= 2; want++ {
		for range 3 {
			_, err := l.Initiate(t.Context(), "HTTP/h2")
			wantError(t, "Initiate", err, "it has another key")
		}
		if wantError(t, "Problem", l.Problem(), "cannot log in"); failures != want || int(m.udp.Load()) != 2*want {
			t.Errorf("%d logins with %d requests, want %d", failures, m.udp.Load(), want)
		}
		newKey()
	}
}

// TestLogin_UnresponsiveKDC: an unresponsive KDC is recorded as a login problem, but a caller's cancellation is not.
func TestLogin_UnresponsiveKDC(t *testing.T) {
	m := startMock(t, silent, silent)
	l, _ := newMockLogin(t, "kdc_timeout = 100\nmax_retries = 1", m)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := l.Initiate(ctx, "HTTP/h2"); err == nil || l.Problem() != nil {
		t.Errorf("%v, and the login's problem is %v", err, l.Problem())
	}
	if err := l.Renew(t.Context()); err == nil || strings.Count(err.Error(), "no response") != 2 || l.Problem() == nil {
		t.Errorf("%v", err)
	}
}

// TestLogin_KDCIsBack: a caller that has no ticket asks the KDC again, however recently a login has found none.
func TestLogin_KDCIsBack(t *testing.T) {
	m := startMock(t, errorcode.KDC_ERR_SVC_UNAVAILABLE, errorcode.KDC_ERR_SVC_UNAVAILABLE)
	l, _ := newMockLogin(t, "", m)
	wantError(t, "Renew", l.Renew(t.Context()), "no KDC of EXAMPLE.COM answers")
	m.byUDP.Store(unknownClient)
	_, err := l.Initiate(t.Context(), "HTTP/h2")
	wantError(t, "Initiate", err, "KDC_ERR_C_PRINCIPAL_UNKNOWN")
}

// TestLogin_KDCIsStillSilent: that extra attempt is brief, and does not change the reported cause.
func TestLogin_KDCIsStillSilent(t *testing.T) {
	t.Parallel()
	m := startMock(t, errorcode.KDC_ERR_SVC_UNAVAILABLE, errorcode.KDC_ERR_SVC_UNAVAILABLE)
	l, _ := newMockLogin(t, "", m)
	wantError(t, "Renew", l.Renew(t.Context()), "KDC_ERR_SVC_UNAVAILABLE")
	m.byUDP.Store(silent)
	_, err := l.Initiate(t.Context(), "HTTP/h2")
	if err == nil || strings.Count(err.Error(), "KDC_ERR_SVC_UNAVAILABLE") != 2 {
		t.Errorf("Initiate: %v, want the error of the first login", err)
	}
}

// TestLogin_CallersShareAFailure: callers that have waited for a failing login do not repeat it one after the other.
func TestLogin_CallersShareAFailure(t *testing.T) {
	t.Parallel()
	l, _ := newMockLogin(t, "kdc_timeout = 500\nmax_retries = 1", startMock(t, silent, silent))
	logins := 0
	l.Observe = func(time.Duration, bool, error) { logins++ }
	var callers sync.WaitGroup
	for range 5 {
		callers.Go(func() { _, _ = l.Initiate(t.Context(), "HTTP/h2") })
	}
	if callers.Wait(); logins != 1 {
		t.Errorf("five callers caused %d logins, want 1", logins)
	}
}

// TestLogin_RealmFallbackUsesNewTGT: after a refused TGT has been replaced, the request that falls back to the client's
// own realm uses the new TGT.
func TestLogin_RealmFallbackUsesNewTGT(t *testing.T) {
	oldCache := kerberostest.New(t, "krbtgt/EXAMPLE.COM").TicketCache("alice")
	newTGT := []byte("second")
	newCache := bytes.Replace(oldCache, []byte("sealed"), newTGT, 1)
	path := filepath.Join(t.TempDir(), "cache")
	must(t, os.WriteFile(path, oldCache, 0o600))

	// The KDC refuses every request, and replaces the ticket cache before it responds.
	refusal := messages.NewKRBError(types.NewPrincipalName(2, "krbtgt/EXAMPLE.COM"), kerberostest.Realm, errorcode.KRB_AP_ERR_BADKEYVER, "")
	response, err := refusal.Marshal()
	must(t, err)
	kdc, err := net.ListenPacket("udp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { must(t, kdc.Close()) })
	var usedNewTGT atomic.Bool
	go func() {
		for b := make([]byte, 4096); ; {
			n, from, err := kdc.ReadFrom(b)
			if err != nil {
				return
			}
			if bytes.Contains(b[:n], []byte("h1.other")) {
				usedNewTGT.Store(bytes.Contains(b[:n], newTGT))
			}
			_ = os.WriteFile(path, newCache, 0o600)
			_, _ = kdc.WriteTo(response, from)
		}
	}()

	conf := kerberostest.LoadConfig(t, "[realms]", "EXAMPLE.COM = {", "kdc = "+kdc.LocalAddr().String(), "}",
		"[domain_realm]", "h1.other = OTHER.EXAMPLE.COM")
	env := map[string]string{"KRB5CCNAME": path}
	l, err := kerberos.LoginFromCache(func(name string) string { return env[name] }, conf)
	must(t, err)
	_, err = l.Initiate(t.Context(), "HTTP/h1.other")
	if !usedNewTGT.Load() {
		t.Errorf("the service ticket was not requested with the new TGT: %v", err)
	}
}
