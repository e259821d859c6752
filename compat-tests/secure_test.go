package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
)

// A secureConfig describes a secure cluster to test.
type secureConfig struct {
	release    hadoop.Release
	protection string
	web        string // hadoop.http.authentication.type of the JournalNodes
	journals   []hadoop.Kind
}

func (s secureConfig) name() string {
	kinds := make([]string, len(s.journals))
	for i, kind := range s.journals {
		kinds[i] = string(kind)
	}
	return strings.Join([]string{s.release.Version, s.protection, strings.Join(kinds, "-")}, "/")
}

// secureConfigs returns the configurations to test. A long run tries every protection level on the main releases.
func secureConfigs(on []hadoop.Release) []secureConfig {
	o, j := kindUnderTest(), hadoop.Java
	ours, mixed := []hadoop.Kind{o, o, o}, []hadoop.Kind{j, o, o}
	var all []secureConfig
	for _, release := range on {
		switch {
		case !isLongRun(), release.Version == "3.4.3":
			all = append(all, secureConfig{release, "privacy", "kerberos", mixed})
		case release.Version == "2.10.2":
			all = append(all, secureConfig{release, "privacy", "simple", ours})
		case release.Version == "3.1.4":
			all = append(all, secureConfig{release, "authentication", "simple", mixed})
		case release.Version == "3.3.6":
			all = append(all, secureConfig{release, "integrity", "kerberos", mixed})
		default:
			for _, protection := range []string{"authentication", "integrity", "privacy"} {
				all = append(all, secureConfig{release, protection, "simple", ours}, secureConfig{release, protection, "kerberos", mixed})
			}
		}
	}
	return all
}

// TestSecure_Quorum: a pair of NameNodes with Kerberos fails over without losing an acknowledged edit. CI tests one
// protection level and quorum, and COMPAT_LONG=1 tests all.
func TestSecure_Quorum(t *testing.T) {
	on := releases{CI: "3.4.2", Long: "all 2.10.2 3.1.4 3.3.6 3.4.3"}
	t.Parallel()
	for _, c := range secureConfigs(on.For(t)) {
		t.Run(c.name(), func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			site := newSite(t, ctx, c.release)
			site.Journals = c.journals
			enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: c.protection, Web: c.web})
			p := newPair(t, ctx, site, hadoop.ClusterOptions{})
			p.startManualHA()
			p.startLoad(gentlePause, p.Addresses()...)
			p.awaitOps(200)
			must(p.DFSAdmin(ctx, "-rollEdits"))(t)
			p.awaitOps(100)
			p.killActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
			p.awaitOps(100)
			p.stopLoad()
			p.checkNothingLost()
		})
	}
}

// TestSecure_ByAddress: NameNodes that name the JournalNodes by IP address can read their edits, also where /getJournal
// needs a ticket. Hadoop 2.7 requests tickets for the IP addresses, even with Java JournalNodes.
func TestSecure_ByAddress(t *testing.T) {
	onReleases(t, releases{Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "simple", ByAddress: true})
		p := newPair(t, ctx, site, hadoop.ClusterOptions{})
		p.startManualHA()
		var names []string // The client needs the NameNodes' host names to obtain tickets.
		for _, address := range p.Addresses() {
			names = append(names, strings.Replace(address, "127.0.0.1", "localhost", 1))
		}
		p.startLoad(gentlePause, names...)
		p.awaitOps(100)
		p.stopLoad()
		p.rollAndAwaitStandby()
		for _, j := range p.Journals {
			t.Log(j.Tail(12))
			if ugi := beansNamed(t, ctx, j, "Hadoop:service=JournalNode,name=UgiMetrics"); ugi[0]["LoginSuccessNumOps"] == 0.0 {
				t.Errorf("%s counts no login: %v", j.Name, ugi)
			}
		}
	})
}

// TestSecure_Downloads: secure nodes of both kinds fetch segments from each other, for recoveries and for gaps.
func TestSecure_Downloads(t *testing.T) {
	all := releases{Long: "2.7.7 3.4.2 3.5.0"}.For(t)
	v27, v34, v35 := all[0], all[1], all[2]
	t.Parallel()
	o, j := kindUnderTest(), hadoop.Java
	for _, c := range []struct {
		name     string
		release  hadoop.Release
		realm    hadoop.SecureRealm
		scenario scenario
		journals []hadoop.Kind
	}{
		{"recovery, ours from Java", v27, hadoop.SecureRealm{Protection: "authentication"}, downloads, []hadoop.Kind{j, o, o}},
		{"recovery, Java from ours", v34, hadoop.SecureRealm{Protection: "integrity", Web: "kerberos"}, downloads, []hadoop.Kind{o, o, j}},
		{"recovery, ours from Java", v35, hadoop.SecureRealm{Protection: "privacy", Web: "simple"}, downloads, []hadoop.Kind{j, o, o}},
		{"gaps, ours from Java", v34, hadoop.SecureRealm{Protection: "privacy", Web: "simple"}, gapScenario(j, j, o), nil},
		{"gaps, Java from ours", v35, hadoop.SecureRealm{Protection: "integrity", Web: "kerberos"}, gapScenario(o, o, j), nil},
		{"gaps, ours from ours", v34, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"}, gapScenario(o, o, o), nil},
	} {
		t.Run(c.name+"/"+c.release.Version, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			site := newSite(t, ctx, c.release)
			site.Journals = c.journals
			enableKerberos(t, ctx, site, c.realm)
			c.scenario(t, ctx, site)
		})
	}
}

// peerDownloadProblem returns "" if /health reports working downloads from at least the given number of peers and no
// failures. Otherwise it describes the problem.
func peerDownloadProblem(t *testing.T, node *hadoop.JournalNode, others int) string {
	t.Helper()
	resp, err := http.Get("http://" + node.HTTP + "/health")
	check(t, err)
	defer resp.Body.Close()
	var health struct {
		Downloads []struct{ Node, Error string }
	}
	check(t, json.NewDecoder(resp.Body).Decode(&health))
	good := 0
	for _, d := range health.Downloads {
		if d.Error != "" { // The peer was down, and the node retries in a minute.
			return fmt.Sprintf("%s cannot fetch from %s: %s", node.Name, d.Node, d.Error)
		}
		good++
	}
	if good < others {
		return fmt.Sprintf("%d of %d", good, others)
	}
	return ""
}

// ticketLife is a ticket lifetime that is short enough for a test, but longer than Hadoop's minimum interval between
// logins.
const ticketLife = 75 * time.Second

// TestSecure_TicketsExpire: a cluster keeps working, without a restart, when all tickets expire and all services get
// new keys.
func TestSecure_TicketsExpire(t *testing.T) {
	onReleases(t, releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		enableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		services := []string{"jn", "HTTP", "nn"}
		check(t, site.Realm.LimitTickets(ctx, ticketLife, services...))
		p := newPair(t, ctx, site, hadoop.ClusterOptions{})
		p.startManualHA()
		p.startLoad(gentlePause, p.Addresses()...)
		p.awaitOps(50)
		for _, service := range services {
			check(t, site.Realm.Rotate(ctx, service))
		}
		p.awaitOps(50)
		time.Sleep(ticketLife + 10*time.Second)
		p.awaitOps(50)
		p.rollAndAwaitStandby() // the standby fetches with a ticket for the new key
		p.killActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
		p.awaitOps(50)
		p.stopLoad()
		p.checkNothingLost()
	})
}

// enableKerberos enables Kerberos for the site's clusters. It skips the test if the KDC tools are missing, unless
// COMPAT=required is set.
func enableKerberos(t *testing.T, ctx context.Context, site *hadoop.Site, realm hadoop.SecureRealm) {
	t.Helper()
	if err := hadoop.FindKDCTools(); err != nil && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, site.Secure(ctx, realm))
}

// clientLogin returns the HDFS clients' credentials, or nil if the site does not use Kerberos.
func clientLogin(t *testing.T, site *hadoop.Site) *kerberos.Login {
	t.Helper()
	if site.Realm == nil {
		return nil
	}
	return login(t, site, "hdfs", site.Realm.Superuser)
}

// login returns the credentials of principal from the keytab at path.
func login(t *testing.T, site *hadoop.Site, principal, path string) *kerberos.Login {
	t.Helper()
	return kerberos.NewLogin(principal+"@"+hadoop.Realm, must(kerberos.OpenKeytab(path))(t), must(krb5conf.Load(site.Realm.Config, krb5conf.Options{}))(t))
}
