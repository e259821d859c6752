package jdk_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/krb5conf"
	"gojn/internal/testing/nodetest"
)

// oddLines are unusual lines that people and tools write in krb5.conf.
var oddLines = []string{"}", "{", "[realms]", "[ LIBDEFAULTS ]", "[domain_realm]", "[capaths]", "x = {", "x =", "x", "= x", "#", "; [realms]",
	"default_realm = CORP.TEST", "default_realm='CORP.TEST'", "DEFAULT_REALM = X", "kdc = a, b:750", "kdc = [::1]:750", `kdc = " c "`, "kdc = {",
	"EXAMPLE.COM = {", "CORP.TEST =", "{ kdc = d", "EXAMPLE.COM = A.TEST B.TEST", "com = CORP.TEST", "jn2.example.com = OTHER", ".example.com = X",
	"permitted_enctypes = aes128-cts, aes256-cts", "permitted_enctypes = camellia aes256-sha2  AES128-SHA1", "default_tgs_enctypes = aes128-sha2,x",
	"default_tkt_enctypes = aes aes128-cts # aes256-cts", "include = x", "kdc = e # f",
}

// mutateLines returns text with a few lines randomly added, removed, or duplicated.
func mutateLines(r *rand.Rand, text string) string {
	lines := strings.Split(text, "\n")
	for range 1 + r.IntN(3) {
		line, from := oddLines[r.IntN(len(oddLines))], r.IntN(len(lines))
		switch r.IntN(6) {
		case 0:
			line = ""
			lines = slices.Delete(lines, from, from+1)
		case 1:
			line = lines[from]
		}
		lines = slices.Insert(lines, r.IntN(len(lines)+1), line)
	}
	return strings.Join(lines, "\n")
}

var port = regexp.MustCompile(`:88\b|[\[\],]`)

// TestKrb5Conf: for thousands of krb5.conf files that the JDK accepts, gojn reads the same default realm, ordered list
// of KDCs, encryption types, host realm, and cross-realm path.
func TestKrb5Conf(t *testing.T) { onEachJDK(t, testKrb5Conf) }

func testKrb5Conf(t *testing.T, j *jdk) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 1))
	forms, err := filepath.Glob("../../internal/config/krb5conf/testdata/*.conf")
	nodetest.Must(t, err)
	// Disable DNS lookups.
	first, path, compared := writeTempFile(t,
		"[libdefaults]\ndns_lookup_kdc = false\ndns_lookup_realm = false\ndns_canonicalize_hostname = false\n"), writeTempFile(t, ""), 0
	for _, form := range forms {
		b, errRead := os.ReadFile(form)
		dir, err := filepath.Abs(strings.TrimSuffix(form, "conf") + "d")
		nodetest.Must(t, errRead)
		nodetest.Must(t, err)
		for i := range 200 {
			text := strings.ReplaceAll(string(b), "@DIR@", dir)
			if i > 0 {
				text = mutateLines(r, text)
			}
			nodetest.WriteFile(t, path, "include "+first+"\n"+text)
			_, errConf := j.ask("conf", path)
			want, errJDK := j.ask("read", "jn2.example.com", "CORP.TEST")
			conf, err := krb5conf.Load(path, krb5conf.Options{})
			if errConf != nil || errJDK != nil {
				continue
			}
			if compared++; err != nil {
				t.Fatalf("%v:\n%s", err, text)
			}
			if got := describeConfig(t, conf); port.ReplaceAllString(got, "") != port.ReplaceAllString(want, "") {
				t.Fatalf("gojn reads %s\nthe JDK    %s\n%s", got, want, text)
			}
		}
	}
	if t.Logf("%d of %d files were of use to the JDK", compared, 200*len(forms)); compared < 2000 {
		t.Error("too few")
	}
}

func describeConfig(t *testing.T, c *krb5conf.Config) string {
	kdcs, _ := c.KDCs(t.Context(), c.DefaultRealm())
	words := []string{c.DefaultRealm(), strings.Join(kdcs, " ")}
	for _, use := range []krb5conf.Use{krb5conf.ForLogin, krb5conf.ForRequests, krb5conf.ForSessions} {
		words = append(words, fmt.Sprintf("%d", slices.DeleteFunc(slices.Clone(c.Types(use)), krb5conf.Type.Weak)))
	}
	path := c.TrustPath("CORP.TEST", c.DefaultRealm())
	if c.DefaultRealm() != "CORP.TEST" {
		path = append([]string{"CORP.TEST"}, path...)
	}
	return strings.Join(append(words, c.RealmOf("jn2.example.com"), strings.Join(path, " ")), "|")
}
