package security

import (
	"fmt"
	"strings"
	"testing"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver"
)

// TestSecureServer: with Kerberos, user names come from auth_to_local, and other JournalNodes may call only two
// read-only methods of QJournalProtocol.
func TestSecureServer(t *testing.T) {
	_, id, rpc, _ := secureSettings(t, compat.Hadoop34, "hadoop.security.auth_to_local", "RULE:[2:$1](nn)s/.*/hdfs/")
	var server hadooprpc.Server
	(&Access{identity: id, rpc: rpc}).Secure(&server)
	if user, err := server.ResolveUser("nn/h1@EXAMPLE.COM"); user != "hdfs" {
		t.Errorf("the NameNode is %q, %v", user, err)
	}
	const between, writers = jnserver.InterQJournalProtocol, jnserver.QJournalProtocol
	for call, want := range map[[3]string]bool{
		{between, writers, "getJournalState"}:                true,
		{between, writers, "getEditLogManifest"}:             true,
		{between, writers, "format"}:                         false,
		{between, "other", "getJournalState"}:                false,
		{hadooprpc.MetaProtocol, writers, "getJournalState"}: false,
	} {
		if server.Shared(call[0], call[1], call[2]) != want {
			t.Errorf("%q is allowed: %t", call, !want)
		}
	}
	_ = id.login.Renew(t.Context()) // there is no KDC
	wantAttributes(t, rpc.ugi.bean("h1"), map[string]float64{"LoginFailureNumOps": 1})
}

// TestReloadOfKerberos: a reload cannot turn Kerberos on or off, rejects invalid rules, and adds the default realm to
// the node's principal.
func TestReloadOfKerberos(t *testing.T) {
	secure, _, rpc, log := secureSettings(t, compat.Hadoop34)
	simple, err := newRPCAccess(&hadoopconf.JournalNode{}, nil, logger(log))
	nodetest.Must(t, err)
	for _, err := range []error{simple.reload(secure), rpc.reload(&hadoopconf.JournalNode{})} {
		if !strings.Contains(fmt.Sprint(err), "hadoop.security.authentication has changed") {
			t.Errorf("Kerberos is switched: %v", err)
		}
	}
	secure.Security.Principal.Value = "jn/localhost"
	nodetest.Must(t, rpc.reload(secure))
	if got := secure.Security.Principal.Value; got != "jn/localhost@EXAMPLE.COM" {
		t.Errorf("the principal is %s", got)
	}
	secure.Security.AuthToLocal.Value = "RULE:["
	if err := rpc.reload(secure); !strings.Contains(fmt.Sprint(err), "Invalid rule") {
		t.Errorf("an invalid rule: %v", err)
	}
}

// TestMissingIDCommandWarning: the node warns that the id command is missing only if an ACL lists groups.
func TestMissingIDCommandWarning(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	staff := hadoopconf.Setting{Value: " staff"}
	for _, c := range []struct {
		conf     hadoopconf.Authorization
		warnings int
	}{
		{hadoopconf.Authorization{}, 0},
		{hadoopconf.Authorization{Enabled: true}, 0},
		{hadoopconf.Authorization{Enabled: true, Services: []hadoopconf.Service{{ACL: staff}}}, 1},
		{hadoopconf.Authorization{ProxyUsers: map[string]hadoopconf.ProxyUser{"hue": {Groups: staff}}}, 1},
	} {
		log := nodetest.NewLog()
		c.conf.Groups.Sources = []hadoopconf.GroupSource{{}}
		_, err := newRPCAccess(&hadoopconf.JournalNode{Authorization: c.conf}, nil, logger(log))
		if err != nil || len(log.Matching("the command id is missing")) != c.warnings {
			t.Errorf("%+v: %v\n%s", c.conf, err, log.Text())
		}
	}
}
