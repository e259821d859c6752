package kerberos_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/spnego"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/errtest"
)

// acceptor returns an Acceptor for jn/h1 that uses the keytab at path.
func acceptor(t testing.TB, path string, libdefaults ...string) *kerberos.Acceptor {
	t.Helper()
	keys, err := kerberos.OpenKeytab(path)
	must(t, err)
	return &kerberos.Acceptor{Keytab: keys, Serves: func(p string) bool { return p == "jn/h1@EXAMPLE.COM" }, Replays: &kerberos.ReplayCache{},
		Config: kerberostest.LoadConfig(t, libdefaults...)}
}

var validTicket = kerberostest.Ticket{Client: "nn/h2", Service: "jn/h1"}

func wantError(t testing.TB, what string, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("%s: %v, want %q", what, err, text)
	}
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// TestContexts: client and server read each other's messages, with each cipher.
func TestContexts(t *testing.T) {
	for _, cipher := range kerberostest.Ciphers {
		t.Run(cipher, func(t *testing.T) {
			k := kerberostest.New(t, "jn/h1")
			a := acceptor(t, k.Keytab(), "permitted_enctypes = "+cipher)
			i := k.Initiate(kerberostest.Ticket{Client: "nn/h2", Service: "jn/h1", Cipher: cipher})
			server, reply, err := a.Accept(i.Token)
			must(t, err)
			if server.Peer() != "nn/h2@EXAMPLE.COM" {
				t.Error(server.Peer())
			}
			client, err := i.Finish(reply)
			must(t, err)
			for n, seal := range []bool{false, true, true, false} {
				message := bytes.Repeat([]byte{byte(n)}, n*1000)
				for _, way := range [][2]*kerberos.Context{{client, server}, {server, client}} {
					token := way[0].Wrap(message, seal)
					if seal && n > 0 && bytes.Contains(token, message[:16]) {
						t.Error("it can be read on its way")
					}
					got, sealed, err := way[1].Unwrap(token)
					if err != nil || sealed != seal || !bytes.Equal(got, message) {
						t.Errorf("%d bytes, %t, %v", len(got), sealed, err)
					}
				}
			}
		})
	}
}

// TestAccept_Refuses: invalid tickets are rejected with an error that tells the operator what to correct.
func TestAccept_Refuses(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name   string
		ticket kerberostest.Ticket
		at     time.Duration             // the server's clock
		keys   func(k *kerberostest.KDC) // changes the KDC's, not the file
		want   string
	}{
		{"another service", kerberostest.Ticket{Service: "nn/h1"}, 0, nil, "the ticket is for nn/h1@EXAMPLE.COM, which is not a principal of this service"},
		{"expired", kerberostest.Ticket{Begins: now.Add(-24 * time.Hour), Ends: now.Add(-time.Hour)}, 0, nil, "the ticket has expired at " + formatTime(now.Add(-time.Hour))},
		{"not yet valid", kerberostest.Ticket{Begins: now.Add(time.Hour)}, 0, nil, "the ticket is valid from " + formatTime(now.Add(time.Hour))},
		{"clock fast", kerberostest.Ticket{}, 20 * time.Minute, nil, "the clocks differ by 20m0s, 5m0s is allowed"},
		{"clock slow", kerberostest.Ticket{}, -20 * time.Minute, nil, "the ticket is valid from"},
		{"a new key version", kerberostest.Ticket{Version: 2}, 0, func(k *kerberostest.KDC) { k.AddKey("jn/h1", "new", 2) },
			"the ticket for jn/h1@EXAMPLE.COM needs key version 2 of type aes256-cts-hmac-sha1-96, and "},
		{"another key of that version", kerberostest.Ticket{}, 0, func(k *kerberostest.KDC) {
			*k = *kerberostest.New(t)
			k.AddKey("jn/h1", "other", 1)
		}, "does not open the ticket: the KDC has another one"},
		{"a realm that nobody trusts", kerberostest.Ticket{Transited: "EVIL.TEST"}, 0, nil, `has come through the realm "EVIL.TEST"`},
		{"an abbreviated one", kerberostest.Ticket{Transited: "EXAMPLE.COM,EVIL."}, 0, nil, `the realm "EVIL.EXAMPLE.COM"`},
		{"a name with a line's end", kerberostest.Ticket{Client: "nn\n/h2"}, 0, nil, "is not a valid Kerberos principal"},
		{"a name that reads as another", kerberostest.Ticket{Client: "nn/h2@X"}, 0, nil, "is not a valid Kerberos principal"},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := kerberostest.New(t, "jn/h1", "nn/h1")
			a := acceptor(t, k.Keytab())
			a.Now = func() time.Time { return time.Now().Add(c.at) }
			if c.keys != nil {
				c.keys(k)
			}
			if c.ticket.Service == "" {
				c.ticket.Service = "jn/h1"
			}
			if c.ticket.Client == "" {
				c.ticket.Client = "nn/h2"
			}
			_, _, err := a.Accept(k.Initiate(c.ticket).Token)
			wantError(t, "Accept", err, c.want)
		})
	}
}

// TestAccept_AtTheSkew: a ticket is valid from five minutes before its start until five minutes after its end.
func TestAccept_AtTheSkew(t *testing.T) {
	k, now := kerberostest.New(t, "jn/h1"), time.Now().Truncate(time.Second)
	a := acceptor(t, k.Keytab())
	a.Now = func() time.Time { return now }
	ticket := validTicket
	ticket.Begins, ticket.Ends = now.Add(5*time.Minute), now.Add(-5*time.Minute)
	_, _, err := a.Accept(k.Initiate(ticket).Token)
	must(t, err)
}

// TestAccept_ClockAtTheSkew: the client's clock may be slow by the whole skew, to the microsecond.
func TestAccept_ClockAtTheSkew(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	a := acceptor(t, k.Keytab())
	beforeSending := time.Now().Truncate(time.Microsecond)
	a.Now = func() time.Time { return beforeSending.Add(5 * time.Minute) }
	_, _, err := a.Accept(k.Initiate(validTicket).Token)
	must(t, err)
}

// TestAccept_Authenticator: the holder of a ticket cannot claim another name or choose a forbidden key. It need not choose a key.
func TestAccept_Authenticator(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	for want, change := range map[string]func(*types.Authenticator){
		"":                  func(*types.Authenticator) {},
		"different clients": func(a *types.Authenticator) { a.CName.NameString[0] = "hdfs" },
		"name different":    func(a *types.Authenticator) { a.CRealm = "OTHER" },
		"has chosen a key": func(a *types.Authenticator) {
			a.SubKey = types.EncryptionKey{KeyType: etypeID.RC4_HMAC, KeyValue: make([]byte, 16)}
		},
	} {
		ticket, session, err := k.Issue(validTicket)
		must(t, err)
		holder := client.NewWithPassword(validTicket.Client, kerberostest.Realm, "", config.New())
		token := errtest.Value(spnego.NewKRB5TokenAPREQ(holder, ticket, session, nil, nil))(t)
		must(t, token.APReq.DecryptAuthenticator(session))
		change(&token.APReq.Authenticator)
		token.APReq = errtest.Value(messages.NewAPReq(ticket, session, token.APReq.Authenticator))(t)
		if _, _, err = acceptor(t, k.Keytab()).Accept(errtest.Value(token.Marshal())(t)); want == "" {
			must(t, err)
		} else {
			wantError(t, "Accept", err, want)
		}
	}
}

// TestAcceptNegotiate: SPNEGO is accepted only if the client prefers Kerberos.
func TestAcceptNegotiate(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	a := acceptor(t, k.Keytab())
	offer := func(mechanisms ...asn1.ObjectIdentifier) error {
		token := spnego.SPNEGOToken{Init: true}
		token.NegTokenInit.MechTypes, token.NegTokenInit.MechTokenBytes = mechanisms, k.Initiate(validTicket).Token
		_, _, err := a.AcceptNegotiate(errtest.Value(token.Marshal())(t))
		return err
	}
	ntlm := asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 311, 2, 2, 10}
	must(t, offer(gssapi.OIDKRB5.OID(), ntlm))
	wantError(t, "NTLM first", offer(ntlm, gssapi.OIDKRB5.OID()), "prefers another mechanism")
	wantError(t, "no mechanism", offer(), "prefers another mechanism")
	for _, tag := range []string{"\x20", "\x61"} {
		_, _, err := a.AcceptNegotiate([]byte(tag + "\x08\x06\x06\x2b\x06\x01\x05\x05\x02"))
		wantError(t, "another tag", err, "not a GSS-API token")
	}
}

// TestAccept_EncryptionTypes: krb5.conf determines which encryption types a ticket and its session key may use.
// compat-tests compares this behavior with the JDK's.
func TestAccept_EncryptionTypes(t *testing.T) {
	const aes128, aes256, rc4 = "aes128-cts-hmac-sha1-96", "aes256-cts-hmac-sha1-96", kerberostest.RC4
	k := kerberostest.New(t, "jn/h1")
	for _, c := range []struct {
		line, sealed, session string
		accepted              bool
	}{
		{"", rc4, aes256, true},
		{"", aes256, rc4, false},
		{"allow_weak_crypto = true", rc4, rc4, true},
		{"default_tgs_enctypes = rc4-hmac", rc4, rc4, true},
		{"permitted_enctypes = rc4-hmac", aes256, rc4, true},
		{"permitted_enctypes = rc4-hmac", rc4, aes256, false},
		{"permitted_enctypes = aes256-cts", rc4, aes256, false},
		{"permitted_enctypes = aes256-cts", aes256, aes128, false},
		{"permitted_enctypes = aes256-cts\nallow_weak_crypto = true\ndefault_tgs_enctypes = rc4-hmac", aes256, rc4, false},
		{"permitted_enctypes = aes128-cts", aes256, aes128, true},
	} {
		i := k.Initiate(kerberostest.Ticket{Client: "first last", Service: "jn/h1", Cipher: c.sealed, Session: c.session})
		_, _, err := acceptor(t, k.Keytab(), c.line).Accept(i.Token)
		if (err == nil) != c.accepted || err != nil && !strings.Contains(err.Error(), "permitted_enctypes") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestAccept_Replay: only one of several identical requests is accepted, even if they arrive concurrently.
func TestAccept_Replay(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	a := acceptor(t, k.Keytab())
	i := k.Initiate(validTicket)
	results := make(chan error, 8)
	for range cap(results) {
		go func() {
			_, _, err := a.Accept(i.Token)
			results <- err
		}()
	}
	accepted := 0
	for range cap(results) {
		if err := <-results; err == nil {
			accepted++
		} else {
			wantError(t, "again", err, "a replay")
		}
	}
	if accepted != 1 {
		t.Errorf("accepted %d times", accepted)
	}
	if _, _, err := a.Accept(k.Initiate(validTicket).Token); err != nil {
		t.Errorf("the next request: %v", err)
	}
}

// FuzzAccept: a malformed token is refused.
func FuzzAccept(f *testing.F) {
	k := kerberostest.New(f, "jn/h1")
	a := acceptor(f, k.Keytab())
	i := k.Initiate(validTicket)
	f.Add(i.Token)
	f.Add([]byte("\x60\x0f\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x03\x00\x7e\x00")) // an error of Kerberos
	f.Add([]byte("\x60\x0a\x06\x06\x2b\x06\x01\x05\x05\x02"))                             // SPNEGO, cut short
	f.Fuzz(func(t *testing.T, token []byte) {
		if c, _, err := a.AcceptNegotiate(token); err == nil && c.Peer() != "nn/h2@EXAMPLE.COM" {
			t.Errorf("accepted as %s", c.Peer())
		}
		if _, err := i.Finish(token); err == nil {
			t.Error("finished by something made up")
		}
	})
}
