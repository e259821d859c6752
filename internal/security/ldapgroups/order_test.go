package ldapgroups

import (
	"fmt"
	"testing"

	"gojn/internal/config/hadoopconf"
)

// TestServerOrder: each server is tried once before any gets its remaining attempts. A + marks an attempt that may
// start while another is pending.
func TestServerOrder(t *testing.T) {
	o := newServerOrder(hadoopconf.LDAP{Servers: make([]hadoopconf.LDAPServer, 3), Attempts: 10, AttemptsBeforeFailover: 4}, 1)
	got := ""
	for o.attemptsLeft > 0 {
		if o.attemptsLeft == 5 {
			o.repeat(2)
		}
		if o.hasUntried() {
			got += "+"
		}
		got += fmt.Sprint(o.next(), " ")
	}
	if want := "+1 +2 +0 1 1 +2 1 2 2 2 "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
