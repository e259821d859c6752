package ldapsite

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/wire"
)

// These are configuration keys, and a password and a user of directory.ldif.
const (
	KeyMapping = "hadoop.security.group.mapping"
	KeyLDAP    = KeyMapping + ".ldap"
	keyAllowed = "security.qjournal.service.protocol.acl"
	KeyBlocked = keyAllowed + ".blocked"

	Password = "only-for-tests"
	OddUser  = "dö, (x)*"
)

// A Site runs a gojn node and a Java JournalNode without Kerberos, so that a client can claim any user name.
type Site struct {
	*hadoop.Site
	T     *testing.T
	Ctx   context.Context
	Nodes []*hadoop.JournalNode
}

// New configures a node of the kind under test and a Java JournalNode, without starting them.
func New(t *testing.T, ctx context.Context, site *hadoop.Site) *Site {
	g := &Site{Site: site, T: t, Ctx: ctx}
	for _, kind := range []hadoop.Kind{harness.KindUnderTest(), hadoop.Java} {
		g.Nodes = append(g.Nodes, must(site.JournalNode(fmt.Sprint(kind, len(g.Nodes)), kind, harness.Binary(t), nil))(t))
	}
	// 2.7 uses a class of the JDK that JDK 17 hides.
	g.Nodes[1].Under = []string{"env", "JDK_JAVA_OPTIONS=--add-exports=java.naming/com.sun.jndi.ldap=ALL-UNNAMED"}
	return g
}

// KeyStorePath returns the path of one of the repository's test key stores.
func (g *Site) KeyStorePath(name string) string {
	return filepath.Join(must(hadoop.RepositoryRoot())(g.T), "internal", "config", "keystore", "testdata", name)
}

// File writes a file into the site's directory, and returns its path.
func (g *Site) File(name, text string) string {
	path := filepath.Join(g.Dir, name)
	check(g.T, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// Slapd starts an LDAP server with directory.ldif, and returns it with the properties that make a node use it.
func (g *Site) Slapd() (*hadoop.Slapd, hadoop.Properties) {
	g.T.Helper()
	return g.SlapdWith(g.KeyStorePath("chain.pem"))
}

// SlapdWith is like Slapd, but takes the server's key and certificate from the given PEM file.
func (g *Site) SlapdWith(pem string) (*hadoop.Slapd, hadoop.Properties) {
	g.T.Helper()
	harness.SkipIfMissing(g.T, hadoop.FindSlapd())
	server := must(g.StartSlapd(g.Ctx, harness.ReadRepositoryFile(g.T, "compat-tests/internal/ldapsite/directory.ldif"), pem))(g.T)
	return server, hadoop.Properties{KeyMapping: harness.HadoopSecurity + "LdapGroupsMapping"}.With(Keys(
		"url", "ldap://"+server.Address, "base", "dc=example,dc=com",
		"bind.user", "cn=reader,dc=example,dc=com", "bind.password.file", g.File("password", Password+"\n"),
		"search.filter.user", "(&(objectClass=account)(uid={0}))", "search.filter.group", "(objectClass=groupOfNames)"))
}

// Keys converts alternating names and values to properties, adding the LDAP prefix to each name.
func Keys(pairs ...string) hadoop.Properties {
	keys := hadoop.Properties{}
	for i := 0; i < len(pairs); i += 2 {
		keys[KeyLDAP+"."+pairs[i]] = pairs[i+1]
	}
	return keys
}

// ListenUnresponsive starts a server that accepts connections but never responds. It returns the listener and a count
// of the connections.
func (g *Site) ListenUnresponsive() (net.Listener, *atomic.Int32) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(g.T)
	g.T.Cleanup(func() { _ = listener.Close() })
	count := new(atomic.Int32)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			count.Add(1)
			defer conn.Close()
		}
	}()
	return listener, count
}

// Start starts or restarts both nodes with service authorization enabled and allowed as the ACL.
func (g *Site) Start(what, allowed string, keys ...hadoop.Properties) {
	g.T.Helper()
	g.T.Log(what)
	for _, n := range g.Nodes {
		g.Launch(n, allowed, keys...)
	}
	for _, n := range g.Nodes {
		check(g.T, n.WaitServing(g.Ctx))
	}
}

// Launch starts or restarts a node with allowed as its ACL, without waiting for it.
func (g *Site) Launch(n *hadoop.JournalNode, allowed string, keys ...hadoop.Properties) {
	g.T.Helper()
	if n.Process != nil {
		n.Kill()
	}
	check(g.T, n.Configure(hadoop.Properties{"hadoop.security.authorization": "true", keyAllowed: allowed}.With(keys...)))
	check(g.T, n.Launch())
}

// IsAdmitted reports whether the node lets the user call QJournalProtocol.
func (g *Site) IsAdmitted(n *hadoop.JournalNode, user string) bool {
	g.T.Helper()
	client := must(wire.Dial(g.Ctx, n.RPC, wire.QJournalProtocol, user))(g.T)
	defer client.Close()
	_, err := client.Call("isFormatted", wire.Message{}.Bytes(1, wire.JournalID(hadoop.JournalID)))
	if err != nil && !strings.Contains(err.Error(), "AuthorizationException") {
		g.T.Fatalf("%s, %q: %v", n.Name, user, err)
	}
	return err == nil
}

// WantAdmitted checks that both nodes admit the users or, if admitted is false, that both reject them.
func (g *Site) WantAdmitted(admitted bool, users ...string) {
	g.T.Helper()
	for _, n := range g.Nodes {
		for _, user := range users {
			if g.IsAdmitted(n, user) != admitted {
				g.T.Errorf("%s admits %q: %t\n%s", n.Name, user, !admitted, n.Tail(4))
			}
		}
	}
}

// WantCheck checks that journalnode check succeeds for the gojn node and that its output matches the pattern line.
func (g *Site) WantCheck(line string) {
	g.T.Helper()
	out, err := exec.CommandContext(g.Ctx, harness.Binary(g.T), "check", "--config", g.Nodes[0].ConfDir()).CombinedOutput()
	if err != nil || !regexp.MustCompile(line).Match(out) {
		g.T.Errorf("check has no line %s: %v\n%s", line, err, out)
	}
}
