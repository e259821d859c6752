package security

import (
	"fmt"
	"strings"
	"testing"

	"gojn/internal/base/dns"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos/kerberostest"
	"gojn/internal/testing/dnstest"
	"gojn/internal/testing/nodetest"
)

// TestWrongKeytab: the error for a wrong keytab mentions _HOST only if the configured principal contains _HOST.
func TestWrongKeytab(t *testing.T) {
	at := hadoopconf.Setting{Value: kerberostest.New(t, "jn/h1").Keytab()}
	for pattern, aboutHost := range map[string]bool{"jn/_HOST@EXAMPLE.COM": true, "jn/h2@EXAMPLE.COM": false} {
		_, _, err := new(identity).openKeytab(at, pattern, "h2")
		if text := fmt.Sprint(err); !strings.Contains(text, "correct the keytab's path") || strings.Contains(text, "if _HOST") != aboutHost {
			t.Errorf("%s: %v", pattern, err)
		}
	}
}

// TestOwnNameWithoutDNS: while DNS is down, the node uses its unresolved name, unless the keytab contains a fully
// qualified form of that name.
func TestOwnNameWithoutDNS(t *testing.T) {
	dnstest.StartDefaultResolver(t).Fail(true)
	for other, waits := range map[string]bool{"jn/other": false, "jn/192.0.2.7.gojn.test": true} {
		at := hadoopconf.Setting{Value: kerberostest.New(t, "jn/192.0.2.7", other).Keytab()}
		if _, _, err := new(identity).openKeytab(at, "jn/_HOST@EXAMPLE.COM", "192.0.2.7"); dns.Failed(err) != waits {
			t.Errorf("beside %s: %v", other, err)
		}
	}
}

// TestReportLogin: each change of the login's result is logged once.
func TestReportLogin(t *testing.T) {
	log := nodetest.NewLog()
	id := &identity{log: logger(log)}
	for _, failure := range []string{"", "silent", "silent", "refused", "", ""} {
		id.reportLogin(failure)
	}
	if len(log.Matching("cannot log in")) != 2 || len(log.Matching("logged in to Kerberos again")) != 1 {
		t.Errorf("log:\n%s", log.Text())
	}
}
