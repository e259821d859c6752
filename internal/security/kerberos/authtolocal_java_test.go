package kerberos_test

import (
	"os"
	"strings"
	"testing"

	"gojn/internal/security/kerberos"
)

// TestMatchesJava: the results for testdata/names.txt match those of Hadoop's KerberosName (testdata/Names.java). The
// exception is a principal without a service, which gojn rejects and Hadoop 2.7 maps to an empty user name.
func TestMatchesJava(t *testing.T) {
	text, err := os.ReadFile("testdata/names.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range []string{"3.4.2", "2.7.7"} {
		answers, err := os.ReadFile("testdata/answers-" + version + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		rest := strings.Split(strings.TrimSuffix(string(answers), "\n"), "\n")
		var rules *kerberos.NameRules
		var refused error
		last := ""
		for line := range strings.Lines(string(text)) {
			line = strings.TrimSpace(line)
			if line[0] == '#' {
				continue
			}
			if setting, ok := strings.CutPrefix(line, "rules "); ok {
				last = setting
				mechanism, text, _ := strings.Cut(setting, " ")
				if version == "2.7.7" {
					mechanism = "mit"
				}
				rules, refused = kerberos.ParseNameRules(strings.ReplaceAll(text, `\n`, "\n"), kerberos.RuleMechanism(mechanism), "EXAMPLE.COM")
				continue
			}
			got, err := "", refused
			if err == nil {
				got, err = rules.ShortName(line)
			}
			if err != nil {
				got = "!" + err.Error()
			}
			same := got == rest[0] || rest[0] != "" && rest[0][0] == '!' && strings.HasPrefix(got, rest[0]) // an error may say more
			known := version == "2.7.7" && strings.HasPrefix(got, "!Malformed")
			if !same && !known {
				t.Errorf("%s: %s of %s: %q, want %q", version, last, line, got, rest[0])
			}
			rest = rest[1:]
		}
		if len(rest) != 0 {
			t.Errorf("%s: %d answers too many", version, len(rest))
		}
	}
}
