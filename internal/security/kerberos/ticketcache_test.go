package kerberos_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gojn/internal/security/kerberos"
	"gojn/internal/security/kerberos/kerberostest"
)

// TestLoginFromCache: KRB5CCNAME takes precedence over krb5.conf. If the cache is not a file, the error suggests a
// kinit command.
func TestLoginFromCache(t *testing.T) {
	standard := fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())
	if _, err := os.Stat(standard); err == nil {
		t.Skip("this user has tickets in " + standard)
	}
	dir := t.TempDir()
	cache := kerberostest.New(t, "krbtgt/EXAMPLE.COM").TicketCache("ann lee")
	for name, content := range map[string][]byte{fmt.Sprint("cc_", os.Getuid()): cache, "tkt7": cache, "primary": []byte("tkt7\n"), "short": cache[:len(cache)-10]} {
		must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	for _, c := range []struct{ variable, setting, want string }{
		{"", dir + "/cc_%{uid}", ""},
		{"", "FILE:" + dir + "/cc_%{euid}", ""},
		{"DIR:" + dir, "KCM:", ""},
		{"DIR::" + dir + "/tkt7", "", ""},
		{dir + "/none", dir + "/tkt7", "no ticket in " + dir + "/none"},
		{dir + "/short", "", "it is corrupt or truncated"},
		{"", "KEYRING:persistent:%{uid}", "KRB5CCNAME=FILE:" + standard + " kinit"},
		{"KCM:", dir + "/tkt7", "KRB5CCNAME=FILE:" + standard + " kinit"},
	} {
		l, err := kerberos.LoginFromCache(func(string) string { return c.variable }, kerberostest.LoadConfig(t, "default_ccache_name = "+c.setting))
		if c.want != "" {
			wantError(t, c.variable+c.setting, err, c.want)
		} else if err != nil || l.Principal() != "ann lee@EXAMPLE.COM" {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestLoginFromCache_ClientKeytab(t *testing.T) {
	kdc := kerberostest.New(t, "HTTP/h", "hdfs/h")
	env := map[string]string{"KRB5_CLIENT_KTNAME": "FILE:" + kdc.Keytab("HTTP/h", "hdfs/h")}
	login := func() (*kerberos.Login, error) {
		return kerberos.LoginFromCache(func(name string) string { return env[name] }, kerberostest.LoadConfig(t))
	}
	if l, err := login(); err != nil || l.Principal() != "hdfs/h@EXAMPLE.COM" {
		t.Errorf("%v, %v", l, err)
	}
	env["KRB5_CLIENT_KTNAME"] = kdc.Keytab("HTTP/h")
	_, err := login()
	wantError(t, "a server's keytab", err, "no key for a client")
	env["KRB5CCNAME"] = t.TempDir() + "/none"
	_, err = login()
	wantError(t, "a cache that is named", err, "no ticket in")
}

// TestClientKeytabUsesFirstPrincipal: the keytab's first principal other than HTTP/ logs in, regardless of key versions.
func TestClientKeytabUsesFirstPrincipal(t *testing.T) {
	for _, version := range []uint8{1, 2} {
		kdc := kerberostest.New(t, "HTTP/h", "hdfs/h")
		kdc.AddKey("ann", "secret", version)
		env := map[string]string{"KRB5_CLIENT_KTNAME": kdc.Keytab()}
		l, err := kerberos.LoginFromCache(func(name string) string { return env[name] }, kerberostest.LoadConfig(t))
		must(t, err)
		if got, want := l.Principal(), "hdfs/h@EXAMPLE.COM"; got != want {
			t.Errorf("with a later key of version %d: got %s, want %s", version, got, want)
		}
	}
}
