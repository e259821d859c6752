package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// Login gets tickets for a principal with its keytab (UserGroupInformation.loginUserFromKeytab). It logs in when the first ticket
// is needed, after an hour, and when the keytab has changed. Its methods may be called from any goroutine.
type Login struct {
	// Observe is called after each attempt to log in. renewal: there was a login before. It must be set before the first one.
	Observe func(took time.Duration, renewal bool, err error)

	principal string
	keytab    *Keytab
	cache     string // in place of a keytab, see LoginFromCache
	conf      *Config
	end       ticketEnd

	stale  atomic.Bool
	mu     sync.Mutex
	client *client.Client
	keys   *keytab.Keytab // of client
	made   time.Time      // when client was made
	tried  time.Time      // when the last login was tried
}

// NewLogin returns a Login. It does not contact the KDC yet.
func NewLogin(principal string, keytab *Keytab, conf *Config) *Login {
	return &Login{principal: principal, keytab: keytab, conf: conf}
}

// Principal returns the principal that logs in.
func (l *Login) Principal() string { return l.principal }

// Client returns the login as a gokrb5 client, for libraries such as colinmarc/hdfs.
func (l *Login) Client() (*client.Client, error) { return l.current() }

const (
	// renewAfter is the age after which it logs in again. gokrb5 renews tickets by itself, but not with new keys.
	renewAfter = time.Hour
	// loginPause is the least time between two logins with the same keys (hadoop.kerberos.min.seconds.before.relogin). Meanwhile
	// the previous tickets are used: a KDC that does not answer delays one request a minute, and a service that refuses tickets
	// causes one login a minute.
	loginPause = time.Minute
)

// inUse is how long a login may be used after the next one.
const inUse = time.Minute

// Refresh makes the Login get new tickets, after loginPause at the latest: a service that has a new key refuses the previous
// ticket.
func (l *Login) Refresh() { l.stale.Store(true) }

func (l *Login) current() (*client.Client, error) {
	if l.cache != "" {
		return l.cached()
	}
	keys, err := l.keytab.read()
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if !l.due(keys, now) {
		return l.client, nil
	}
	l.tried = now
	l.stale.Store(false)
	name, realm := types.ParseSPNString(l.principal)
	fresh := client.NewWithKeytab(name.PrincipalNameString(), realm, keys, l.conf.krb5, client.DisablePAFXFAST(true),
		client.Logger(l.end.logger()))
	err = fresh.Login()
	if l.Observe != nil {
		l.Observe(time.Since(now), l.client != nil, err)
	}
	if err != nil {
		if l.client != nil && l.keys == keys { // its tickets may still be good
			return l.client, nil
		}
		return nil, fmt.Errorf("%s cannot log in with %s: %w", l.principal, l.keytab.path, err)
	}
	if l.client != nil {
		time.AfterFunc(inUse, l.client.Destroy)
	}
	l.client, l.keys, l.made = fresh, keys, now
	return fresh, nil
}

// due reports whether to log in with these keys. l.mu is held.
func (l *Login) due(keys *keytab.Keytab, now time.Time) bool {
	switch {
	case l.client == nil || l.keys != keys:
		return true
	case now.Sub(l.tried) < loginPause:
		return false
	}
	return now.Sub(l.made) >= renewAfter || l.stale.Load()
}

// Initiator begins contexts as a principal, as a Login does.
type Initiator interface {
	Initiate(ctx context.Context, service string) (*Initiation, error)
}

// Initiation is a context before the other side's answer.
type Initiation struct {
	// Token is to be sent to the service.
	Token []byte

	context *Context
	auth    types.Authenticator
	session types.EncryptionKey
}

// Initiate gets a ticket for a service such as HTTP/host and makes the first token of a context (GSS_Init_sec_context). It returns
// when ctx ends, also if the KDC does not answer.
func (l *Login) Initiate(ctx context.Context, service string) (*Initiation, error) {
	type answer struct {
		*Initiation
		error
	}
	done := make(chan answer, 1)
	go func() {
		i, err := l.initiate(service)
		done <- answer{i, err}
	}()
	select {
	case a := <-done:
		return a.Initiation, a.error
	case <-ctx.Done():
		return nil, fmt.Errorf("no ticket for %s from the KDC: %w", service, context.Cause(ctx))
	}
}

func (l *Login) initiate(service string) (i *Initiation, err error) {
	defer guard(&err)
	c, err := l.current()
	if err != nil {
		return nil, err
	}
	ticket, key, err := c.GetServiceTicket(service)
	if err != nil {
		return nil, fmt.Errorf("%s gets no ticket for %s: %w", l.principal, service, err)
	}
	if key.KeyType == 0 || len(key.KeyValue) == 0 {
		return nil, errors.New("the KDC's ticket has no session key")
	}
	return NewInitiation(c.Credentials.CName(), c.Credentials.Domain(), service, ticket, key)
}

// NewInitiation makes the first token from a ticket and its session key, as JGSS does: with a subkey, and a request for an answer.
func NewInitiation(name types.PrincipalName, realm, service string, ticket messages.Ticket, key types.EncryptionKey) (*Initiation, error) {
	auth, err := types.NewAuthenticator(realm, name)
	if err != nil {
		return nil, err
	}
	if err := auth.GenerateSeqNumberAndSubKey(key.KeyType, len(key.KeyValue)); err != nil {
		return nil, err
	}
	auth.SeqNumber++ // never 0, which is not written
	sum := make([]byte, 24)
	binary.LittleEndian.PutUint32(sum, 16) // the length of the channel bindings, which are none
	binary.LittleEndian.PutUint32(sum[20:], flagMutual|flagReplay|flagSequence|flagConf|flagIntegrity)
	auth.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: sum}
	req, err := messages.NewAPReq(ticket, key, auth)
	if err != nil {
		return nil, err
	}
	types.SetFlag(&req.APOptions, flags.APOptionMutualRequired)
	body, err := req.Marshal()
	if err != nil {
		return nil, err
	}
	c, err := newContext(service, auth.SubKey, false)
	if err != nil {
		return nil, err
	}
	c.sent = uint64(auth.SeqNumber)
	return &Initiation{Token: frame(tokenRequest, body), context: c, auth: auth, session: key}, nil
}

// Finish reads the other side's answer, which proves that it has the key of the service.
func (i *Initiation) Finish(reply []byte) (c *Context, err error) {
	defer guard(&err)
	body, err := unframe(reply, tokenReply)
	if err != nil {
		return nil, err
	}
	var rep messages.APRep
	if err := rep.Unmarshal(body); err != nil {
		return nil, err
	}
	plain, err := crypto.DecryptEncPart(rep.EncPart, i.session, keyusage.AP_REP_ENCPART)
	if err != nil {
		return nil, fmt.Errorf("the other side cannot read the ticket: %w", err)
	}
	var part messages.EncAPRepPart
	if err := part.Unmarshal(plain); err != nil {
		return nil, err
	}
	if !part.CTime.Equal(i.auth.CTime.Truncate(time.Second)) || part.Cusec != i.auth.Cusec {
		return nil, errors.New("the other side answers another request")
	}
	if len(part.Subkey.KeyValue) > 0 {
		sub, err := newContext(i.context.peer, part.Subkey, false)
		if err != nil {
			return nil, err
		}
		sub.sent, sub.subkey = i.context.sent, true
		i.context = sub
	}
	i.context.received = uint64(uint32(part.SequenceNumber))
	return i.context, nil
}
