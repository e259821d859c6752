package kerberos_test

import (
	"strings"
	"testing"

	"gojn/internal/security/kerberos"
)

// TestShortName: typical auth_to_local rules map principals as in Java's KerberosName.
func TestShortName(t *testing.T) {
	for _, c := range []struct {
		rules     string
		mechanism kerberos.RuleMechanism
		name      string
		want      string // an error begins with !
	}{
		{"DEFAULT", "hadoop", "nn/h1@EXAMPLE.COM", "nn"},
		{"DEFAULT", "hadoop", "ann@EXAMPLE.COM", "ann"},
		{"DEFAULT", "hadoop", "ann@OTHER.COM", "!No rules applied to ann@OTHER.COM"},
		{"DEFAULT", "mit", "ann@OTHER.COM", "ann@OTHER.COM"},
		{"DEFAULT", "hadoop", "ann", "ann"},
		{"DEFAULT", "hadoop", "a/b/c", "a/b/c"},
		{"DEFAULT", "hadoop", "a@b@c", "!Malformed Kerberos name: a@b@c"},
		{"RULE:[2:$1@$0]([nj]n@EXAMPLE.COM)s/.*/hdfs/\nDEFAULT", "hadoop", "nn/h1@EXAMPLE.COM", "hdfs"},
		{"RULE:[2:$1@$0]([nj]n@EXAMPLE.COM)s/.*/hdfs/\nDEFAULT", "hadoop", "jn/h1@EXAMPLE.COM", "hdfs"},
		{"RULE:[2:$1@$0]([nj]n@EXAMPLE.COM)s/.*/hdfs/\nDEFAULT", "hadoop", "dn/h1@EXAMPLE.COM", "dn"},
		{"RULE:[2:$1@$0](n@EXAMPLE.COM)s/.*/hdfs/", "hadoop", "nn/h1@EXAMPLE.COM", "!No rules applied"}, // the whole must match
		{"RULE:[1:$1@$0](.*@CORP.COM)s/@.*///L", "hadoop", "Ann.Lee@CORP.COM", "ann.lee"},
		{"RULE:[1:$1@$0](.*)", "hadoop", "ann@X", "!Non-simple name ann@X after auth_to_local rule RULE:[1:$1@$0](.*)"},
		{"RULE:[1:$1@$0](.*)", "mit", "ann@X", "ann@X"},
		{"RULE:[1:$1](^anna?$)s/a/b/g", "hadoop", "anna@X", "bnnb"},
		{"RULE:[1:$1](^anna?$)s/a/b/", "hadoop", "anna@X", "bnna"},
		{`RULE:[1:$1](a-.*)s/a-(.*)/$1\$x/`, "hadoop", "a-b@X", "b$x"},
		{"RULE:[1:$3]", "hadoop", "a@X", "!index 3 from $3 is outside of the valid range 0 to 1"},
		{"RULE:[1:$1]s/a/$4/", "hadoop", "a@X", "!No group 4"},
	} {
		r, err := kerberos.ParseNameRules(c.rules, c.mechanism, "EXAMPLE.COM")
		if err != nil {
			t.Errorf("%s: %v", c.rules, err)
			continue
		}
		got, err := r.ShortName(c.name)
		if err != nil {
			got = "!" + err.Error()
		}
		if got != c.want && (c.want[0] != '!' || len(got) < len(c.want) || got[:len(c.want)] != c.want) {
			t.Errorf("%s of %s: %q, want %q", c.rules, c.name, got, c.want)
		}
	}
	for _, bad := range []string{"DEFAUL", "DEFAULT RULE:[1:$1", "RULE:[:$1]", "RULE:[1:$1]((", "DEFAULT x"} {
		if _, err := kerberos.ParseNameRules(bad, "hadoop", "X"); err == nil {
			t.Errorf("%s: no error", bad)
		}
	}
}

// TestWithHost: _HOST is expanded as in Java's SecurityUtil.getServerPrincipal.
func TestWithHost(t *testing.T) {
	for configured, want := range map[string]string{
		"jn/_HOST@EXAMPLE.COM": "jn/node1.example.com@EXAMPLE.COM",
		"jn/h2@EXAMPLE.COM":    "jn/h2@EXAMPLE.COM",
		"jn/_HOST":             "jn/_HOST",
		"jn/_HOST@":            "jn/_HOST@",
		"jn//_HOST@X":          "jn//_HOST@X",
		"jn@_HOST/X":           "jn/node1.example.com@X",
		"_HOST@EXAMPLE.COM":    "_HOST@EXAMPLE.COM",
	} {
		if got := kerberos.WithHost(configured, "Node1.Example.com"); got != want {
			t.Errorf("%s: %s", configured, got)
		}
	}
}

// TestRuleTakesTooLong: if a rule's regular expression times out, the principal is rejected rather than passed to later
// rules.
func TestRuleTakesTooLong(t *testing.T) {
	rules, err := kerberos.ParseNameRules(`RULE:[1:$1]s/^(?=(a+)+b)/x/ DEFAULT`, kerberos.Hadoop, "R")
	if err != nil {
		t.Fatal(err)
	}
	if name, err := rules.ShortName(strings.Repeat("a", 60) + "!b@R"); err == nil || !strings.Contains(err.Error(), "takes too long") {
		t.Errorf("%q, %v", name, err)
	}
}
