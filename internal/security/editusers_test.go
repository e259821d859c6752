package security

import (
	"net/netip"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
)

// TestEditUsersWithoutDNS: until DNS has named a NameNode that is configured by its address, its service may connect from that address.
func TestEditUsersWithoutDNS(t *testing.T) {
	rules, err := kerberos.ParseNameRules("DEFAULT", "hadoop", "R")
	if err != nil {
		t.Fatal(err)
	}
	id := &identity{principal: "jn/h1@R"}
	id.rules.Store(rules)
	nameNode := hadoopconf.NameNode{Principal: "nn/_HOST@R", Host: "192.0.2.1"}
	u := newEditUsers(id, []hadoopconf.NameNode{nameNode})
	if want := "nn/_HOST@R at 192.0.2.1"; !strings.HasSuffix(u.String(), want) {
		t.Errorf("%s, want %s", u, want)
	}
	for _, c := range []struct {
		principal, from string
		before, after   bool
	}{
		{"nn/h2@R", "192.0.2.1", true, true}, {"nn/h2@R", "192.0.2.9", false, true}, {"nn/h3@R", "192.0.2.1", true, false},
		{"dn/h2@R", "192.0.2.1", false, false}, {"nn/h2@OTHER", "192.0.2.1", false, false}, {"alice@R", "192.0.2.1", false, false},
	} {
		u.resolved.Clear()
		before := u.include(c.principal, "x", netip.MustParseAddr(c.from))
		u.resolved.Store(nameNode, "nn/h2@R")
		if after := u.include(c.principal, "x", netip.MustParseAddr(c.from)); before != c.before || after != c.after {
			t.Errorf("%+v: %t, then %t", c, before, after)
		}
	}

	// A NameNode on the wildcard address has this node's host name. The hosts file names the other.
	for host, principal := range map[string]string{"": "nn/h1@R", "0.0.0.0": "nn/h1@R", "127.0.0.1": "nn/localhost@R"} {
		u := newEditUsers(id, []hadoopconf.NameNode{{Principal: "nn/_HOST@R", Host: host}})
		if host == "127.0.0.1" {
			u.resolve(t.Context())
		}
		if !u.include(principal, "x", netip.MustParseAddr("192.0.2.9")) {
			t.Errorf("on %q: only %s", host, u)
		}
	}
}
