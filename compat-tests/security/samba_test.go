package security

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
)

// memberConf is the krb5.conf of an Active Directory member, which finds the KDC through DNS.
const memberConf = `[libdefaults]
 default_realm = EXAMPLE.COM
 dns_lookup_realm = false
 dns_lookup_kdc = true
 ticket_lifetime = 24h
 renew_lifetime = 7d
 forwardable = true
 rdns = false
`

// clouderaConf returns a krb5.conf like Cloudera Manager's, plus the line that JDK 17 needs for RC4.
func clouderaConf(requested, permitted string) string {
	return fmt.Sprintf(`[libdefaults]
default_realm = EXAMPLE.COM
dns_lookup_kdc = false
dns_lookup_realm = false
ticket_lifetime = 86400
renew_lifetime = 604800
forwardable = true
default_tgs_enctypes = %s
default_tkt_enctypes = rc4-hmac
permitted_enctypes = %s
allow_weak_crypto = true
udp_preference_limit = 1
kdc_timeout = 3000
[realms]
EXAMPLE.COM = {
kdc = dc.example.com
admin_server = dc.example.com
}
[domain_realm]
`, requested, permitted)
}

// TestSecure_Samba: with Samba as domain controller, on AES and on RC4, a pair of NameNodes fails over, a node
// downloads what it has missed, and no acknowledged edit is lost.
func TestSecure_Samba(t *testing.T) {
	release := harness.Releases{Long: "3.4.2"}.One(t)
	t.Parallel()
	const rc4, aes = "rc4-hmac", "aes256-cts"
	for _, c := range []struct {
		name    string
		domain  hadoop.Domain
		clients string   // krb5.conf of the HDFS clients
		types   []string // allowed encryption type numbers of the tickets for the nodes
	}{
		{"AES", hadoop.Domain{AES: true, System: memberConf, Hadoop: memberConf}, memberConf, []string{"17", "18", "19", "20"}},
		// The clients' library does not support RC4 session keys, so the NameNodes also accept AES. The NameNodes
		// request only RC4, and the JournalNodes permit nothing else.
		{"RC4", hadoop.Domain{System: clouderaConf(rc4, rc4), Hadoop: clouderaConf(rc4, rc4+" "+aes)},
			clouderaConf(aes, rc4+" "+aes), []string{"23"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if err := hadoop.FindSamba(); err != nil {
				if hadoop.Required() {
					t.Fatal(err)
				}
				t.Skip(err)
			}
			ctx := harness.Context(t)
			site := harness.NewSite(t, ctx, release) // Download first: the isolated namespaces have no outside network.
			if !hadoop.Isolated() {
				passIsolated(t, ctx, site)
				return
			}
			samba := must(site.SecureBySamba(ctx, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"}, c.domain))(t)
			failOverInDomain(t, ctx, site, c.clients)
			checkTickets(t, samba, "nn/localhost", "jn/localhost", c.types)
			checkTickets(t, samba, "nn/localhost", "HTTP/localhost", c.types)
			checkTickets(t, samba, "jn/localhost", "HTTP/localhost", c.types) // used for the download
		})
	}
}

// checkTickets checks that client has obtained tickets for service, and that all of them use the given encryption
// types.
func checkTickets(t *testing.T, samba *hadoop.Samba, client, service string, types []string) {
	t.Helper()
	tickets := samba.Issued(client, service)
	if len(tickets) == 0 {
		t.Errorf("%s has got no ticket for %s", client, service)
		return
	}
	t.Logf("%s has got %d tickets for %s, the first: %+v", client, len(tickets), service, tickets[0])
	other := func(kind string) bool { return !slices.Contains(types, kind) }
	for _, ticket := range tickets {
		if other(ticket.Sealed) || slices.ContainsFunc(ticket.Asked, other) {
			t.Errorf("a ticket of %s for %s has the types %+v, want only %v", client, service, ticket, types)
		}
	}
}

func failOverInDomain(t *testing.T, ctx context.Context, site *hadoop.Site, clientsConf string) {
	p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{NameNodes: hadoop.Properties{
		"dfs.ha.log-roll.period": "-1", // the segment must not end while a node is down
	}})
	path := filepath.Join(site.Dir, "clients-krb5.conf")
	check(t, os.WriteFile(path, []byte(clientsConf), 0o644))
	p.Login = kerberos.NewLogin("hdfs@"+hadoop.Realm, must(kerberos.OpenKeytab(site.Realm.Superuser))(t),
		must(krb5conf.Load(path, krb5conf.Options{}))(t))
	for _, j := range p.Journals {
		j.Under = []string{"env", "-u", "KRB5_CONFIG", "-u", "JAVA_TOOL_OPTIONS"} // Make the nodes read /etc/krb5.conf.
	}
	p.StartManualHA()
	failOverWithDownload(p)
	p.CheckNothingLost()
	for _, j := range p.Journals {
		if j.Kind != hadoop.Ours {
			continue
		}
		resp, err := http.Get("http://" + j.HTTP + "/health")
		check(t, err)
		body := must(io.ReadAll(resp.Body))(t)
		check(t, resp.Body.Close())
		if resp.StatusCode != http.StatusOK {
			t.Errorf("/health of %s: %s\n%s", j.Name, resp.Status, body)
		}
	}
}

// failOverWithDownload makes the third node miss edits, kills the active NameNode and the first node, and fails over.
// The recovery has a quorum only if the third node downloads from the second. Finally, it restarts the killed
// processes.
func failOverWithDownload(p *hacluster.Pair) {
	p.T.Helper()
	down, source, behind := p.Journals[0], p.Journals[1], p.Journals[2]
	active, next := p.Roles()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(100)
	behind.Kill()
	short := p.NewestSegment(behind)
	p.AwaitOps(100)
	active.Kill()
	down.Kill()
	full := p.NewestSegment(source)
	if full.First != short.First || full.Last <= short.Last {
		p.T.Fatalf("%s has %s up to %d, %s has %s up to %d: there is nothing to download", source.Name, full.Name, full.Last,
			behind.Name, short.Name, short.Last)
	}
	check(p.T, behind.Start(p.Ctx))
	must(p.HAAdmin(p.Ctx, "-transitionToActive", "--forceactive", next.ID))(p.T)
	check(p.T, next.WaitState(p.Ctx, "active"))
	p.AwaitOps(50)
	p.StopLoad()
	p.RequireDownloaded(behind, source, full)
	check(p.T, down.Start(p.Ctx))
	check(p.T, active.Start(p.Ctx))
	must(p.DFSAdmin(p.Ctx, "-rollEdits"))(p.T) // a restarted standby is in safe mode until it has read which blocks were deleted
	check(p.T, active.WaitState(p.Ctx, "standby"))
}

// passIsolated reruns the test in new Linux namespaces, and fails unless it passes there.
func passIsolated(t *testing.T, ctx context.Context, site *hadoop.Site) {
	t.Helper()
	args := []string{"-test.v", "-test.run=^" + strings.ReplaceAll(t.Name(), "/", "$/^") + "$"}
	if at, ok := ctx.Deadline(); ok {
		args = append(args, "-test.timeout="+time.Until(at).String())
	}
	env := []string{"GOJN_JOURNALNODE=" + harness.Binary(t), "TMPDIR=" + filepath.Join(site.Dir, "tmp")}
	out, err := hadoop.RunIsolated(ctx, env, args...)
	t.Logf("\n%s", regexp.MustCompile(`(?m)^ *(===|--- PASS|PASS).*\n`).ReplaceAllString(out, ""))
	if err != nil || !strings.Contains(out, "--- PASS: "+t.Name()) {
		t.Fatalf("the test did not pass in its namespaces: %v", err)
	}
}
