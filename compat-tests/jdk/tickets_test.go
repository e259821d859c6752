package jdk_test

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"gojn/compat-tests/hadoop"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
	"gojn/internal/testing/nodetest"
)

const allowWeak = "allow_weak_crypto = true\n"

// TestTickets: gojn and the JDK interoperate using tickets from a real KDC. The subtests share one JVM and one realm.
func TestTickets(t *testing.T) { onEachJDK(t, testTickets) }

func testTickets(t *testing.T, j *jdk) {
	t.Parallel()
	r := startRealm(t, "EXAMPLE.COM")
	for name, test := range map[string]func(*testing.T, *jdk, *realm){
		"logins": testLogins, "permitted": testPermittedEnctypes, "messages": testWrapUnwrap,
		"other realms": testCrossRealm, "cache": testTicketCache,
	} {
		t.Run(name, func(t *testing.T) {
			j, r := *j, *r
			j.t, r.t = t, t
			test(t, &j, &r)
		})
	}
}

// ourToken logs in with gojn's Kerberos client and creates the initial GSS token for service.
func ourToken(t *testing.T, conf *krb5conf.Config, principal, path, service string) (*kerberos.Initiation, error) {
	keys, err := kerberos.OpenKeytab(path)
	if err != nil {
		return nil, err
	}
	return kerberos.NewLogin(principal, keys, conf).Initiate(t.Context(), service)
}

func (j *jdk) initiate(principal, path, service string) ([]byte, error) {
	if _, err := j.ask("login", principal, path, "true"); err != nil {
		return nil, err
	}
	text, err := j.ask("initiate", service)
	token, _ := base64.StdEncoding.DecodeString(text)
	return token, err
}

func (j *jdk) accept(service, path string, token []byte) ([]byte, error) {
	if _, err := j.ask("login", service, path, "false"); err != nil {
		return nil, err
	}
	return j.token("accept", token)
}

func acceptor(t *testing.T, conf *krb5conf.Config, path string) *kerberos.Acceptor {
	keys, err := kerberos.OpenKeytab(path)
	nodetest.Must(t, err)
	return &kerberos.Acceptor{Keytab: keys, Serves: func(string) bool { return true }, Config: conf, Replays: &kerberos.ReplayCache{}}
}

// editKeytab applies change to a copy of the keytab at path, and returns the path of the copy.
func editKeytab(t *testing.T, path string, change func(k *keytab.Keytab)) string {
	k, err := keytab.Load(path)
	nodetest.Must(t, err)
	change(k)
	b, err := k.Marshal()
	nodetest.Must(t, err)
	return writeTempFile(t, string(b))
}

func keepKeyTypes(types ...int32) func(*keytab.Keytab) {
	return func(k *keytab.Keytab) {
		for i := range slices.Backward(k.Entries) {
			if !slices.Contains(types, k.Entries[i].Key.KeyType) {
				k.Entries = slices.Delete(k.Entries, i, i+1)
			}
		}
	}
}

func setKeyVersion(n uint8) func(*keytab.Keytab) {
	return func(k *keytab.Keytab) {
		for i := range k.Entries {
			k.Entries[i].KVNO8, k.Entries[i].KVNO = n, uint32(n)
		}
	}
}

// addOldKeys returns a change that adds incorrect keys with a lower version and the same timestamp, either before or
// after the valid keys.
func addOldKeys(before bool) func(*keytab.Keytab) {
	return func(k *keytab.Keytab) {
		for _, e := range slices.Clone(k.Entries) {
			e.KVNO8, e.KVNO, e.Key.KeyValue = e.KVNO8-1, e.KVNO-1, bytes.Repeat([]byte{7}, len(e.Key.KeyValue))
			if k.Entries = append(k.Entries, e); before {
				slices.Reverse(k.Entries)
			}
		}
	}
}

// testLogins checks that gojn and the JDK can log in with the same keytabs, and accept each other's tickets.
func testLogins(t *testing.T, j *jdk, r *realm) {
	allowRC4 := allowWeak
	if j.major == hadoop.CurrentJDK { // RC4 is not among its default types.
		allowRC4 += "default_tkt_enctypes = aes256-cts rc4-hmac"
	}
	for principal, options := range map[string][]string{"plain/h@EXAMPLE.COM": nil, "pre auth/h@EXAMPLE.COM": {"+requires_preauth"}} {
		whole := r.add(principal, append(options, "-kvno", "3")...)
		for _, c := range []struct {
			name, lines string
			change      func(*keytab.Keytab)
			fails       bool
			partial     bool // the keytab lacks the key with which the KDC encrypts tickets
		}{
			{name: "as kadmin writes it", change: setKeyVersion(3)},
			{name: "by TCP", lines: "udp_preference_limit = 1\ncanonicalize = true\nticket_lifetime = 10m", change: setKeyVersion(3)},
			{name: "version 0", change: setKeyVersion(0)},
			{name: "another version", change: setKeyVersion(7)},
			{name: "an old version before", change: addOldKeys(true)},
			{name: "an old version after", change: addOldKeys(false)},
			{name: "the host in capitals", change: func(k *keytab.Keytab) {
				for _, e := range k.Entries {
					e.Principal.Components[1] = "H"
				}
			}},
			{name: "only AES128", change: keepKeyTypes(17), partial: true},
			{name: "only SHA-384", change: keepKeyTypes(20), partial: true},
			{name: "only SHA-256", change: keepKeyTypes(19), partial: true},
			{name: "only RC4", lines: allowRC4, change: keepKeyTypes(23), partial: true},
			{name: "no type that is allowed", lines: "default_tkt_enctypes = aes256-cts", change: keepKeyTypes(17), fails: true},
			{name: "wrong keys", change: func(k *keytab.Keytab) {
				for _, e := range k.Entries {
					e.Key.KeyValue[0]++
				}
			}, fails: true},
		} {
			conf, path := j.loadConf(r.conf(c.lines)), editKeytab(t, whole, c.change)
			theirs, errJDK := j.initiate(principal, path, principal)
			ours, err := ourToken(t, conf, principal, path, principal)
			if !c.fails && errJDK == nil && err == nil {
				if c.partial {
					path = whole
				}
				_, _, err = acceptor(t, conf, path).Accept(theirs)
				_, errJDK = j.accept(principal, path, ours.Token)
			}
			if (err != nil) != c.fails || (errJDK != nil) != c.fails {
				t.Errorf("%s, %s:\n gojn: %v\n JDK:  %v", principal, c.name, err, errJDK)
			}
		}
	}
}

// testPermittedEnctypes checks which tickets are rejected because of their encryption types. The manual documents the
// cases in which gojn differs from the JDK.
func testPermittedEnctypes(t *testing.T, j *jdk, r *realm) {
	const client = "nn/h@EXAMPLE.COM"
	keys := r.add(client)
	for i, c := range []struct {
		sealed, session, lines string
		ours, jdk              bool
	}{
		{"aes256-cts", "aes128-cts", "", true, true},
		{"aes256-cts", "aes128-cts", "permitted_enctypes = aes256-cts", false, false},
		{"aes256-cts", "aes128-cts", "permitted_enctypes = aes128-cts", true, true},
		{"aes256-cts", "rc4-hmac", "", false, false},
		{"aes256-cts", "rc4-hmac", allowWeak, true, j.major == hadoop.OldJDK},
		{"aes256-cts", "rc4-hmac", allowWeak + "permitted_enctypes = aes256-cts rc4-hmac", true, true},
		{"aes256-cts", "rc4-hmac", allowWeak + "permitted_enctypes = aes256-cts", false, false},
		{"rc4-hmac", "aes256-cts", allowWeak, true, true},
		{"rc4-hmac", "aes256-cts", "permitted_enctypes = aes256-cts", false, false},
		{"rc4-hmac", "aes256-cts", "", true, false},                                            // like JDKs before 2022
		{"rc4-hmac", "rc4-hmac", "permitted_enctypes = rc4-hmac", true, false},                 // like JDKs before 2022
		{"rc4-hmac", "aes256-cts", allowWeak + "permitted_enctypes = aes256-cts", false, true}, // like MIT Kerberos
	} {
		service := "jn/h" + strconv.Itoa(i) + "@EXAMPLE.COM"
		path := r.add(service, "-e", c.sealed+":normal")
		r.run("kadmin.local", "setstr", service, "session_enctypes", c.session)
		token, err := ourToken(t, j.loadConf(r.conf(allowWeak)), client, keys, service)
		nodetest.Must(t, err)
		_, _, err = acceptor(t, j.loadConf(r.conf(c.lines)), path).Accept(token.Token)
		if _, errJDK := j.accept(service, path, token.Token); (err == nil) != c.ours || (errJDK == nil) != c.jdk {
			t.Errorf("%+v:\n gojn: %v\n JDK:  %v", c, err, errJDK)
		}
	}
}

// testWrapUnwrap checks that gojn and the JDK can read each other's signed and encrypted messages, with every type of
// session key and as both client and server.
func testWrapUnwrap(t *testing.T, j *jdk, r *realm) {
	const principal = "talk/h@EXAMPLE.COM"
	path := r.add(principal)
	for _, kind := range []string{"rc4-hmac", "aes128-cts", "aes256-cts", "aes128-sha2", "aes256-sha2"} {
		conf := j.loadConf(r.conf(allowWeak + "permitted_enctypes = " + kind))
		talk := func(ours *kerberos.Context) {
			for i, size := range []int{4, 1, 200, 70_000, 8, 9} {
				message, seal := bytes.Repeat([]byte{byte(i)}, size), i%2 == 1
				theirs, errWrap := j.token("wrap", message, strconv.FormatBool(seal))
				got, sealed, err := ours.Unwrap(theirs)
				back, errJDK := j.token("unwrap", ours.Wrap(message, seal), strconv.FormatBool(seal))
				if err = errors.Join(errWrap, err, errJDK); err != nil || sealed != seal || !bytes.Equal(got, message) || !bytes.Equal(back, message) {
					t.Errorf("%s, %d bytes: %v", kind, size, err)
				}
			}
		}
		token, err := j.initiate(principal, path, principal)
		nodetest.Must(t, err)
		server, reply, err := acceptor(t, conf, path).Accept(token)
		nodetest.Must(t, err)
		_, err = j.token("finish", reply)
		nodetest.Must(t, err)
		talk(server)

		i, err := ourToken(t, conf, principal, path, principal)
		nodetest.Must(t, err)
		reply, err = j.accept(principal, path, i.Token)
		nodetest.Must(t, err)
		client, err := i.Finish(reply)
		nodetest.Must(t, err)
		talk(client)
	}
}

// testCrossRealm checks that a user whose realm is trusted through an intermediate realm gets service tickets from both
// gojn and the JDK, and is authenticated under the user's own principal.
func testCrossRealm(t *testing.T, j *jdk, r *realm) {
	// The trust follows the hierarchy of realm names, the only path that these KDCs know.
	corp, sales := startRealm(t, "CORP.EXAMPLE.COM"), startRealm(t, "SALES.CORP.EXAMPLE.COM")
	for _, pair := range [][2]*realm{{sales, corp}, {corp, r}} {
		for _, side := range pair {
			side.run("kadmin.local", "addprinc", "-pw", "trust", "krbtgt/"+pair[1].name+"@"+pair[0].name)
		}
	}
	const user, service = "ann@SALES.CORP.EXAMPLE.COM", "HTTP/jn1.example.com@EXAMPLE.COM"
	keys, serviceKeys := sales.add(user), r.add(service)
	for _, lines := range []string{"", "default_realm = " + sales.name + "\n[domain_realm]\nexample.com = EXAMPLE.COM"} {
		conf := j.loadConf(r.conf(lines, corp, sales))
		theirs, errJDK := j.initiate(user, keys, service)
		ours, err := ourToken(t, conf, user, keys, "HTTP/jn1.example.com")
		nodetest.Must(t, cmp.Or(errJDK, err))
		for _, token := range [][]byte{theirs, ours.Token} {
			if c, _, err := acceptor(t, conf, serviceKeys).Accept(token); err != nil || c.Peer() != user {
				t.Errorf("%q: %v", lines, err)
			}
		}
	}
}

// testTicketCache checks that gojn uses the kinit ticket cache named in krb5.conf, and that a service's new key takes
// effect immediately.
func testTicketCache(t *testing.T, j *jdk, r *realm) {
	dir, keys := t.TempDir(), r.add("HTTP/h")
	r.run("kinit", "-c", filepath.Join(dir, "cc_"+strconv.Itoa(os.Getuid())), "-kt", r.add("bob"), "bob")
	conf := j.loadConf(r.conf("default_ccache_name = " + dir + "/cc_%{uid}"))
	login, err := kerberos.LoginFromCache(func(string) string { return "" }, conf)
	nodetest.Must(t, err)
	for range 2 {
		i, err := login.Negotiate(t.Context(), "h")
		nodetest.Must(t, err)
		if c, _, err := acceptor(t, conf, keys).AcceptNegotiate(i.Token); err != nil || c.Peer() != "bob@EXAMPLE.COM" {
			t.Fatal(err)
		}
		nodetest.Must(t, os.Remove(keys))
		r.run("kadmin.local", "ktadd", "-k", keys, "HTTP/h")
	}
	if _, err := login.Negotiate(t.Context(), "none"); !kerberos.IsUnknownService(err) || !strings.Contains(err.Error(), "HTTP/none@EXAMPLE.COM") {
		t.Errorf("an unknown service: %v", err)
	}
}
