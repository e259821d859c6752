package kerberos

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/config/krb5conf"
)

// An Acceptor validates the tickets that clients present (GSS_Accept_sec_context). It is safe for concurrent use as
// long as its fields are not modified.
type Acceptor struct {
	Keytab *Keytab
	// Serves reports whether to accept tickets for a service principal such as jn/host@REALM. The keytab may also
	// contain the keys of other services.
	Serves func(principal string) bool
	// Config specifies the allowed clock skew, encryption types and transited realms.
	Config *krb5conf.Config
	// Replays must be shared by all acceptors that use the same keytab.
	Replays *ReplayCache
	// Now returns the current time. If nil, time.Now is used.
	Now func() time.Time
}

// Accept validates a client's initial token and returns the established context and the reply token. The reply is nil
// unless the client requested mutual authentication. Callers send the text of any error to the client, so it must not
// contain secrets.
func (a *Acceptor) Accept(token []byte) (c *Context, reply []byte, err error) {
	defer recoverAsError(&err)
	body, err := unframe(token, tokenRequest)
	if err != nil {
		return nil, nil, err
	}
	var req messages.APReq
	if err := req.Unmarshal(body); err != nil {
		return nil, nil, fmt.Errorf("the client's token is malformed: %w", err)
	}
	client, err := a.verifyRequest(&req)
	if err != nil {
		return nil, nil, err
	}
	auth := &req.Authenticator
	options, err := gssFlags(auth.Cksum)
	if err != nil {
		return nil, nil, err
	}
	key := req.Ticket.DecryptedEncPart.Key
	if c, err = newContext(client, contextKey(auth.SubKey, key), true); err != nil {
		return nil, nil, err
	}
	c.recvSeq = uint64(uint32(auth.SeqNumber))
	if options&flagMutual == 0 {
		return c, nil, nil
	}
	c.sendSeq = randomSequenceNumber()
	reply, err = marshalReply(auth, c.sendSeq, key)
	return c, reply, err
}

// verifyRequest decrypts and validates the ticket and authenticator in req, rejects replays, and returns the client's
// principal.
func (a *Acceptor) verifyRequest(req *messages.APReq) (client string, err error) {
	if err := a.decryptTicket(&req.Ticket); err != nil {
		return "", err
	}
	part := &req.Ticket.DecryptedEncPart
	skew := a.Config.MaxClockSkew()
	now := time.Now
	if a.Now != nil {
		now = a.Now
	}
	at := now().UTC()
	begins := part.StartTime
	if begins.IsZero() {
		begins = part.AuthTime
	}
	switch {
	case types.IsFlagSet(&part.Flags, flags.Invalid):
		return "", errors.New("the ticket is marked as invalid: it was postdated and not validated")
	case begins.Sub(at) > skew:
		return "", fmt.Errorf("the ticket is valid from %s on, and the clock of this node says %s", formatTime(begins), formatTime(at))
	case at.Sub(part.EndTime) > skew:
		return "", fmt.Errorf("the ticket has expired at %s, and the clock of this node says %s", formatTime(part.EndTime), formatTime(at))
	}
	if err := req.DecryptAuthenticator(part.Key); err != nil {
		return "", fmt.Errorf("the authenticator cannot be decrypted with the ticket's session key: %w", err)
	}
	auth := &req.Authenticator
	if !auth.CName.Equal(part.CName) || auth.CRealm != part.CRealm {
		return "", errors.New("ticket and authenticator name different clients")
	}
	kind := krb5conf.Type(auth.SubKey.KeyType)
	if kind == krb5conf.RC4 && !slices.Contains(a.Config.Types(krb5conf.ForSessions), kind) {
		return "", notPermitted("the client has chosen a key", kind)
	}
	sent := auth.CTime.Add(time.Duration(auth.Cusec) * time.Microsecond)
	if off := sent.Sub(at); off.Abs() > skew {
		return "", fmt.Errorf("the clocks differ by %s, %s is allowed: the client's says %s, that of this node %s",
			off.Abs().Round(time.Second), skew, formatTime(sent), formatTime(at))
	}
	if client, err = principalOf(part.CName, part.CRealm); err != nil {
		return "", err
	}
	if !a.Replays.add(req.EncryptedAuthenticator.Cipher, at, 2*skew) {
		return "", errors.New("the request is a replay of an earlier one")
	}
	return client, nil
}

// decryptTicket decrypts t, and checks its encryption types and transited realms against krb5.conf
// (sun.security.krb5.KrbApReq.authenticate).
func (a *Acceptor) decryptTicket(t *messages.Ticket) error {
	service := principalName{t.SName.NameString, t.Realm}.String()
	if len(t.SName.NameString) == 0 || !a.Serves(service) {
		return fmt.Errorf("the ticket is for %s, which is not a principal of this service", service)
	}
	if kind := krb5conf.Type(t.EncPart.EType); !a.Config.AllowsTicketEncryption(kind) {
		return notPermitted("the ticket is sealed with a key", kind)
	}
	plain, err := a.Keytab.decrypt("ticket", service, t.EncPart, keyusage.KDC_REP_TICKET)
	if err != nil {
		return err
	}
	t.DecryptedEncPart = messages.EncTicketPart{} // discard any plaintext part that the client supplied
	part := &t.DecryptedEncPart
	if part.Unmarshal(plain) != nil {
		return errors.New("the ticket is malformed")
	}
	if kind := krb5conf.Type(part.Key.KeyType); !slices.Contains(a.Config.Types(krb5conf.ForSessions), kind) {
		return notPermitted("the ticket has a session key", kind)
	}
	if len(part.Transited.Contents) == 0 || types.IsFlagSet(&part.Flags, flags.TransitedPolicyChecked) {
		return nil
	}
	trusted := append(a.Config.TrustPath(part.CRealm, t.Realm), part.CRealm)
	last := ""
	for realm := range strings.SplitSeq(string(part.Transited.Contents), ",") {
		if strings.HasSuffix(realm, ".") { // abbreviated relative to the previous realm (RFC 4120, 3.3.3.2)
			realm += last
		}
		last = realm
		if part.Transited.TRType != 1 || !slices.Contains(trusted, realm) {
			return fmt.Errorf("the ticket has come through the realm %q, which capaths in krb5.conf does not allow", realm)
		}
	}
	return nil
}

func notPermitted(what string, t krb5conf.Type) error {
	return keyMismatchError{fmt.Errorf("%s of type %s, which permitted_enctypes in krb5.conf does not name", what, t)}
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// principalOf formats a client's principal. It fails if the realm or a component is empty, or contains a separator, a
// backslash or a control character, because one principal could then pass for another.
func principalOf(name types.PrincipalName, realm string) (string, error) {
	isUnsafe := func(r rune) bool { return r < ' ' || r == '/' || r == '@' || r == '\\' || r == 0x7f }
	for _, part := range append([]string{realm}, name.NameString...) {
		if part == "" || strings.ContainsFunc(part, isUnsafe) {
			return "", fmt.Errorf("the client's name %q@%q is not a valid Kerberos principal", name.NameString, realm)
		}
	}
	return name.PrincipalNameString() + "@" + realm, nil
}

// contextKey returns the subkey if there is one, and otherwise the session key.
func contextKey(sub, session types.EncryptionKey) types.EncryptionKey {
	if len(sub.KeyValue) > 0 {
		return sub
	}
	return session
}

// ReplayCache remembers recent authenticators, so that each is accepted only once (RFC 4120, 3.2.3). The zero value is
// ready to use, and it is safe for concurrent use. As with Java's default, its contents are lost when the process
// exits.
type ReplayCache struct {
	mu          sync.Mutex
	seen        map[[sha256.Size]byte]time.Time // maps the hash of an authenticator to the entry's expiry
	lastCleanup time.Time
}

// add records authenticator for the duration keep. It returns false if the authenticator is a replay.
func (r *ReplayCache) add(authenticator []byte, now time.Time, keep time.Duration) bool {
	sum := sha256.Sum256(authenticator)
	r.mu.Lock()
	defer r.mu.Unlock()
	if until, known := r.seen[sum]; known && now.Before(until) {
		return false
	}
	if r.seen == nil || now.Sub(r.lastCleanup) > keep {
		fresh := make(map[[sha256.Size]byte]time.Time)
		for k, until := range r.seen {
			if now.Before(until) {
				fresh[k] = until
			}
		}
		r.seen = fresh
		r.lastCleanup = now
	}
	r.seen[sum] = now.Add(keep)
	return true
}
