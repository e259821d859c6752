package krb5conf_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/internal/config/krb5conf"
	"gojn/internal/testing/nodetest"
)

// fakeResolver is a Resolver that has records only for the realm EXAMPLE.COM.
type fakeResolver struct{}

func (fakeResolver) LookupSRV(_ context.Context, service, _, name string) (string, []*net.SRV, error) {
	if service != "kerberos" || name != "EXAMPLE.COM." {
		return "", nil, errors.New("no such name")
	}
	return "", []*net.SRV{{Target: "kdc.example.com.", Port: 88}}, nil
}

func (fakeResolver) LookupTXT(_ context.Context, name string) ([]string, error) {
	if name != "_kerberos.example.com." {
		return nil, errors.New("no such name")
	}
	return []string{"EXAMPLE.COM"}, nil
}

func load(t testing.TB, text string) (*krb5conf.Config, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "krb5.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return krb5conf.Load(path, krb5conf.Options{DNS: fakeResolver{}})
}

// readSample returns the named sample file from testdata, with @DIR@ replaced by its include directory.
func readSample(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name + ".conf")
	dir, errDir := filepath.Abs("testdata/" + name + ".d")
	if err = errors.Join(err, errDir); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "@DIR@", dir)
}

// TestSampleFilesMatchJDK: every sample file that works with the JDK or MIT Kerberos can be loaded, and yields the same
// settings as in the JDK.
func TestSampleFilesMatchJDK(t *testing.T) {
	table, err := os.ReadFile("testdata/readings.tsv")
	nodetest.Must(t, err)
	for _, row := range strings.Split(strings.TrimSpace(string(table)), "\n")[1:] {
		want := strings.Split(row, "\t")
		c, err := load(t, readSample(t, want[0]))
		if err != nil {
			t.Errorf("%s: %v", want[0], err)
			continue
		}
		kdcs, _ := c.KDCs(t.Context(), c.DefaultRealm())
		var types []string
		for _, kind := range slices.DeleteFunc(slices.Clone(c.Types(krb5conf.ForLogin)), krb5conf.Type.Weak) {
			types = append(types, fmt.Sprint(int(kind)))
		}
		got := []string{c.DefaultRealm(), strings.Join(kdcs, " "), strings.Join(types, " "), c.RealmOf("jn2.example.com"),
			fmt.Sprint(c.TicketLifetime().Seconds())}
		if want[0] == "type-families" { // only MIT knows them
			want[4] = "18 17 20 19"
		}
		plain := strings.NewReplacer(":88", "", "|-", "|", "|0", "|").Replace
		if plain(strings.Join(got, "|")) != plain(strings.Join(want[2:7], "|")) {
			t.Errorf("%s: %q, want %q", want[0], got, want[2:7])
		}
	}
}

// TestParsingEdgeCases: edge cases that the sample files do not cover are parsed correctly. TestKrb5Conf in
// compat-tests/jdk compares many more files against a real JDK.
func TestParsingEdgeCases(t *testing.T) {
	kdcs := func(c *krb5conf.Config) any {
		list, err := c.KDCs(t.Context(), "R")
		return fmt.Sprint(list, err != nil)
	}
	realm := func(c *krb5conf.Config) any { return c.DefaultRealm() }
	host, err := os.Hostname()
	nodetest.Must(t, err)
	for _, c := range []struct {
		text string
		look func(*krb5conf.Config) any
		want any
	}{
		{"[libdefaults]\ndefault_realm = A\ndefault_realm = B", realm, "A"},
		{"default_realm = B\n[LibDefaults] # ours\ndefault_realm = A # not B", realm, "A"},
		{"\ufeff[libdefaults]\rdefault_realm = 'A'", realm, "A"},
		{"[libdefaults]\ninclude testdata/rhel9.d/kcm\ndefault_realm = A", realm, "A"},
		{"[libdefaults]\ndns_lookup_realm = yes\n[domain_realm]\n" + host + " = example.com", realm, "EXAMPLE.COM"},
		{"[realms]\nR = {\nkdc = a:750, ::1\nkdc = [::2]:x\n}*\nR = {\nkdc = b\n}", kdcs, "[a:750 [::1]:88 [::2]:88] false"},
		{"[realms]\nR = {\n}", kdcs, "[] true"},
		{"[libdefaults]\nclockskew = 0x3c", func(c *krb5conf.Config) any { return c.MaxClockSkew() }, time.Minute},
		{"[libdefaults]\nclockskew = 20m", func(c *krb5conf.Config) any { return c.MaxClockSkew() }, 5 * time.Minute},
		{"[libdefaults]\nkdc_timeout = 2s\nudp_preference_limit = 1000000\n[realms]\nR = {\nmax_retries = 2\n}",
			func(c *krb5conf.Config) any { return c.Transport("R") }, krb5conf.Transport{Timeout: 4 * time.Second, UDPLimit: 32700}},
		{"[capaths]\nA = {\nD = C\nC = B\n}", func(c *krb5conf.Config) any { return fmt.Sprint(c.TrustPath("A", "D"), c.TrustPath("A.B.X", "C.X")) }, "[B C] [B.X X]"},
	} {
		conf, err := load(t, c.text)
		if err != nil {
			t.Errorf("%q: %v", c.text, err)
		} else if got := c.look(conf); got != c.want {
			t.Errorf("%q: %v, want %v", c.text, got, c.want)
		}
	}
}

// TestLoadErrors: a syntax error reports the position of the line but not its contents.
func TestLoadErrors(t *testing.T) {
	for text, want := range map[string]string{
		"[libdefaults]\n\nsecret": "line 3: not of the form key = value",
		"[secret":                 "line 1: a section header must be",
		"[realms]\nsecret = {":    "a brace is not closed",
		"[realms]\n}":             "more braces are closed",
		"include /not/there":      "line 1: open /not/there",
		"[libdefaults]\npermitted_enctypes = des3-cbc-sha1 ": "permitted_enctypes lists no supported encryption type",
	} {
		if _, err := load(t, text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	dir := t.TempDir()
	nodetest.WriteFile(t, dir+"/self", "includedir "+dir)
	if _, err := krb5conf.Load(dir+"/self", krb5conf.Options{}); err == nil || !strings.Contains(err.Error(), "includes are nested") {
		t.Errorf("a circle: %v", err)
	}
}

// FuzzLoad: Load never panics, and any Config that it returns has usable settings.
func FuzzLoad(f *testing.F) {
	names, _ := filepath.Glob("testdata/*.conf")
	for _, name := range names {
		f.Add(readSample(f, strings.TrimSuffix(filepath.Base(name), ".conf")))
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := load(t, strings.ReplaceAll(text, "include", "x")) // no other file of this machine is opened
		if err != nil {
			return
		}
		realm := c.RealmOf("jn2.example.com")
		kdcs, err := c.KDCs(t.Context(), realm)
		c.TrustPath("CORP.TEST", realm)
		if (err == nil) != (len(kdcs) > 0) || len(c.Types(krb5conf.ForSessions)) == 0 || c.MaxClockSkew() <= 0 || c.TicketLifetime() < 0 ||
			c.Transport(realm).Timeout <= 0 {
			t.Errorf("%q, %v, %v, %v, %v", kdcs, err, c.MaxClockSkew(), c.TicketLifetime(), c.Transport(realm))
		}
	})
}
