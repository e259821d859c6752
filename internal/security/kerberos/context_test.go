package kerberos_test

import (
	"slices"
	"testing"

	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
)

// TestUnwrap_Refuses: changed, repeated, missing and reflected messages are refused.
func TestUnwrap_Refuses(t *testing.T) {
	for _, cipher := range []string{kerberostest.Ciphers[0], kerberostest.RC4} {
		t.Run(cipher, func(t *testing.T) { unwrapRefuses(t, cipher) })
	}
}

func unwrapRefuses(t *testing.T, cipher string) {
	pair := func() (client, server *kerberos.Context) {
		k := kerberostest.New(t, "jn/h1")
		i := k.Initiate(kerberostest.Ticket{Client: "nn/h2", Service: "jn/h1", Cipher: cipher})
		server, reply, err := acceptor(t, k.Keytab(), "allow_weak_crypto = true").Accept(i.Token)
		must(t, err)
		client, err = i.Finish(reply)
		must(t, err)
		return client, server
	}
	for _, seal := range []bool{false, true} {
		client, server := pair()
		first, second := client.Wrap([]byte("hello, hello"), seal), client.Wrap([]byte("again, again"), seal)
		unwrap := func(c *kerberos.Context, token []byte) error {
			_, _, err := c.Unwrap(slices.Clone(token))
			return err
		}
		for i := range first {
			changed := slices.Clone(first)
			changed[i] ^= 0x40
			if unwrap(server, changed) == nil {
				t.Errorf("sealed %t: byte %d was changed", seal, i)
			}
			if unwrap(server, first[:i]) == nil {
				t.Errorf("sealed %t: cut at %d", seal, i)
			}
		}
		wantError(t, "the second first", unwrap(server, second), "instead of")
		if unwrap(client, first) == nil {
			t.Error("sent back to its sender")
		}
		must(t, unwrap(server, first))
		wantError(t, "repeated", unwrap(server, first), "instead of")
	}
}

// TestUnwrap_Rotated: messages may have rotated bytes (RFC 4121, 4.2.5).
func TestUnwrap_Rotated(t *testing.T) {
	k := kerberostest.New(t, "jn/h1")
	i := k.Initiate(validTicket)
	server, reply, err := acceptor(t, k.Keytab()).Accept(i.Token)
	must(t, err)
	client, err := i.Finish(reply)
	must(t, err)
	for n, seal := range []bool{true, false} {
		token := client.Wrap([]byte("hello"), seal)
		const header, turn = 16, 28
		body := slices.Clone(token[header:])
		at := len(body) - turn%len(body)
		copy(token[header:], append(slices.Clone(body[at:]), body[:at]...))
		token[7] = turn
		if got, _, err := server.Unwrap(token); err != nil || string(got) != "hello" {
			t.Errorf("%d: %q, %v", n, got, err)
		}
	}
}
