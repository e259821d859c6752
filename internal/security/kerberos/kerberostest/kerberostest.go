// Package kerberostest provides a fake Kerberos realm for tests, with keytabs, a krb5.conf and clients that hold
// tickets. It runs no KDC server, so a kerberos.Login cannot obtain tickets from it. A node's use of its own tickets is
// tested against a real KDC in compat-tests.
package kerberostest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/hadooprpc"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
)

// Realm is the default realm, to which all test principals belong.
const Realm = "EXAMPLE.COM"

// RC4 is the only weak encryption type in Ciphers.
const RC4 = "rc4-hmac"

// Ciphers lists the encryption types for which every service has a key.
var Ciphers = []string{
	"aes256-cts-hmac-sha1-96",
	"aes128-cts-hmac-sha1-96",
	"aes128-cts-hmac-sha256-128",
	"aes256-cts-hmac-sha384-192",
	RC4,
}

// A KDC holds service keys and issues tickets in memory. Its methods call t.Fatal on failure, so they must be called
// from the test's goroutine.
type KDC struct {
	t    testing.TB
	keys *keytab.Keytab
}

// New returns a KDC with version 1 keys for the given services, such as jn/host.
func New(t testing.TB, services ...string) *KDC {
	t.Helper()
	k := &KDC{t: t, keys: keytab.New()}
	for _, service := range services {
		k.AddKey(service, "secret", 1)
	}
	return k
}

// AddKey adds a key version for service, derived from password for each of the Ciphers.
func (k *KDC) AddKey(service, password string, version uint8) {
	k.t.Helper()
	for _, cipher := range Ciphers {
		k.must(k.keys.AddEntry(service, Realm, password, time.Now(), version, etypeID.ETypesByName[cipher]))
	}
}

// WriteKeytab writes the keys of the given services to path, or all keys if no service is given.
func (k *KDC) WriteKeytab(path string, services ...string) {
	k.t.Helper()
	some := *k.keys
	some.Entries = nil
	for _, e := range k.keys.Entries {
		if len(services) == 0 || slices.ContainsFunc(services, func(s string) bool { return s+"@"+Realm == e.Principal.String() }) {
			some.Entries = append(some.Entries, e)
		}
	}
	b, err := some.Marshal()
	k.must(err)
	k.must(os.WriteFile(path, b, 0o600))
}

// Keytab is like WriteKeytab but writes to a temporary file and returns its path.
func (k *KDC) Keytab(services ...string) string {
	k.t.Helper()
	path := filepath.Join(k.t.TempDir(), "service.keytab")
	k.WriteKeytab(path, services...)
	return path
}

// WriteConfig writes a krb5.conf and returns its path. The file lists address as the realm's KDC, or no KDC if address is
// empty. It disables the discovery of KDCs through DNS.
func (k *KDC) WriteConfig(address string) string {
	k.t.Helper()
	text := "[libdefaults]\n default_realm = " + Realm + "\n dns_lookup_kdc = false\n dns_lookup_realm = false\n udp_preference_limit = 1\n"
	if address != "" {
		text += "[realms]\n " + Realm + " = {\n  kdc = " + address + "\n }\n"
	}
	path := filepath.Join(k.t.TempDir(), "krb5.conf")
	k.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// LoadConfig returns a parsed krb5.conf that consists of a [libdefaults] section with the default realm, followed by the
// given lines.
func LoadConfig(t testing.TB, lines ...string) *krb5conf.Config {
	t.Helper()
	path := filepath.Join(t.TempDir(), "krb5.conf")
	text := "[libdefaults]\n default_realm = " + Realm + "\n dns_lookup_kdc = false\n" + strings.Join(lines, "\n")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	conf, err := krb5conf.Load(path, krb5conf.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return conf
}

// A Ticket describes a ticket to issue. Only Client and Service are required; the defaults yield a valid ticket.
type Ticket struct {
	Client, Service string // without realm
	Cipher          string // encryption type of the ticket; defaults to Ciphers[0]
	Session         string // encryption type of the session key; defaults to Cipher
	Transited       string // transited realms, not marked as checked by the KDC
	Version         int    // version of the service key; defaults to 1
	Begins, Ends    time.Time
}

// Initiate issues the described ticket and builds a client's initial token from it.
func (k *KDC) Initiate(want Ticket) *kerberos.Initiation {
	k.t.Helper()
	i, err := k.initiate(want)
	k.must(err)
	return i
}

func (k *KDC) initiate(want Ticket) (*kerberos.Initiation, error) {
	ticket, session, err := k.Issue(want)
	if err != nil {
		return nil, err
	}
	return kerberos.NewInitiation(types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, want.Client), Realm, want.Service, ticket, session)
}

// Issue returns a ticket and its session key.
func (k *KDC) Issue(want Ticket) (ticket messages.Ticket, session types.EncryptionKey, err error) {
	if want.Cipher == "" {
		want.Cipher = Ciphers[0]
	}
	if want.Version == 0 {
		want.Version = 1
	}
	if want.Begins.IsZero() {
		want.Begins = time.Now().Add(-time.Minute)
	}
	if want.Ends.IsZero() {
		want.Ends = time.Now().Add(time.Hour)
	}
	kind := etypeID.ETypesByName[want.Cipher]
	client := types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, want.Client)
	service := types.NewPrincipalName(nametype.KRB_NT_SRV_INST, want.Service)
	key, _, err := k.keys.GetEncryptionKey(service, Realm, want.Version, kind)
	if err != nil {
		return ticket, session, fmt.Errorf("the KDC does not know %s: %w", want.Service, err)
	}
	session, _, err = k.keys.GetEncryptionKey(service, Realm, want.Version, etypeID.ETypesByName[cmp.Or(want.Session, want.Cipher)])
	if err != nil {
		return ticket, session, err
	}
	session.KeyValue = make([]byte, len(session.KeyValue))
	_, _ = rand.Read(session.KeyValue) // never fails
	part, err := asn1.Marshal(messages.EncTicketPart{Flags: types.NewKrbFlags(), Key: session, CRealm: Realm, CName: client,
		Transited: messages.TransitedEncoding{TRType: 1, Contents: []byte(want.Transited)},
		AuthTime:  want.Begins.UTC(), StartTime: want.Begins.UTC(), EndTime: want.Ends.UTC()})
	if err != nil {
		return ticket, session, err
	}
	part = asn1tools.AddASNAppTag(part, asnAppTag.EncTicketPart)
	sealed, err := crypto.GetEncryptedData(part, key, keyusage.KDC_REP_TICKET, want.Version)
	if err != nil {
		return ticket, session, err
	}
	return messages.Ticket{TktVNO: 5, Realm: Realm, SName: service, EncPart: sealed}, session, nil
}

func (k *KDC) must(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

// A Client is a principal that can obtain a ticket for any service that the KDC knows. It implements
// kerberos.Initiator.
type Client struct {
	kdc  *KDC
	name string
}

// Client returns a Client for a principal name without a realm, such as nn/host or ann.
func (k *KDC) Client(name string) *Client { return &Client{k, name} }

// Initiate implements kerberos.Initiator.
func (c *Client) Initiate(_ context.Context, service string) (*kerberos.Initiation, error) {
	return c.kdc.initiate(Ticket{Client: c.name, Service: strings.TrimSuffix(service, "@"+Realm)})
}

// RPCMechanism returns a mechanism for hadooprpc.Authenticate that expects the given server, such as jn/host, and accepts the
// wanted protection levels in order of preference.
func (c *Client) RPCMechanism(server string, wanted ...kerberos.Protection) hadooprpc.ClientMechanism {
	return &kerberos.ClientMechanism{Login: c, Server: server + "@" + Realm, Wanted: wanted}
}

// AuthorizationHeader returns an Authorization header value with a ticket for HTTP/host. A server accepts the value only once.
func (c *Client) AuthorizationHeader(host string) string {
	c.kdc.t.Helper()
	i, err := kerberos.Negotiate(context.Background(), c, host)
	c.kdc.must(err)
	return "Negotiate " + base64.StdEncoding.EncodeToString(i.Token)
}

// TicketCache returns the contents of a ticket cache for client, in the format that kinit writes. The ticket-granting ticket
// in it is a dummy. The KDC must know the service krbtgt/EXAMPLE.COM, whose first key serves as the session key.
func (k *KDC) TicketCache(client string) []byte {
	k.t.Helper()
	service := types.NewPrincipalName(nametype.KRB_NT_SRV_INST, "krbtgt/"+Realm)
	key, _, err := k.keys.GetEncryptionKey(service, Realm, 1, etypeID.ETypesByName[Ciphers[0]])
	k.must(err)
	tgt := messages.Ticket{TktVNO: 5, Realm: Realm, SName: service, EncPart: types.EncryptedData{Cipher: []byte("sealed")}}
	ticket, err := tgt.Marshal()
	k.must(err)
	b := []byte{5, 4, 0, 0}
	number := func(n int) { b = binary.BigEndian.AppendUint32(b, uint32(n)) }
	counted := func(text string) { number(len(text)); b = append(b, text...) }
	for _, parts := range [][]string{{client}, {client}, service.NameString} {
		number(1)
		number(len(parts))
		for _, part := range append([]string{Realm}, parts...) {
			counted(part)
		}
	}
	b = binary.BigEndian.AppendUint16(b, uint16(key.KeyType))
	counted(string(key.KeyValue))
	b = append(b, make([]byte, 4+4)...)
	number(int(time.Now().Add(time.Hour).Unix()))
	b = append(b, make([]byte, 4+1+4+4+4)...)
	counted(string(ticket))
	counted("")
	return b
}
