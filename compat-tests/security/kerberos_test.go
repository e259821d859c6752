package security

import (
	"context"
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/scenarios"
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

// secureConfigs returns the configurations to test. A soak run tries every protection level on the main releases.
func secureConfigs(on []hadoop.Release) []secureConfig {
	o, j := harness.KindUnderTest(), hadoop.Java
	ours, mixed := []hadoop.Kind{o, o, o}, []hadoop.Kind{j, o, o}
	var all []secureConfig
	for i, release := range on {
		switch {
		case !harness.IsLongRun(), release.Version == "3.4.3":
			all = append(all, secureConfig{release, "privacy", "kerberos", mixed})
		case release.Version == "2.10.2":
			all = append(all, secureConfig{release, "privacy", "simple", ours})
		case release.Version == "3.1.4":
			all = append(all, secureConfig{release, "authentication", "simple", mixed})
		case release.Version == "3.3.6":
			all = append(all, secureConfig{release, "integrity", "kerberos", mixed})
		default:
			for k, protection := range harness.Variants(i, "authentication", "integrity", "privacy") {
				quorums := []secureConfig{{release, protection, "simple", ours}, {release, protection, "kerberos", mixed}}
				all = append(all, quorums[(i+k)%len(quorums)])
			}
		}
	}
	return all
}

// TestSecure_Failover: a pair of NameNodes with Kerberos fails over without losing an acknowledged edit. The releases
// take turns with the protection levels and quorums.
func TestSecure_Failover(t *testing.T) {
	on := harness.Releases{CI: "3.4.2", Long: "all", Each: true}
	if harness.IsSoakRun() {
		on.Long += " 2.10.2 3.1.4 3.3.6 3.4.3"
	}
	t.Parallel()
	for _, c := range secureConfigs(on.WithRepeats(t)) {
		t.Run(c.name(), func(t *testing.T) {
			t.Parallel()
			ctx := harness.Context(t)
			site := harness.NewSite(t, ctx, c.release)
			site.Journals = c.journals
			harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: c.protection, Web: c.web})
			failOverUnderLoad(hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{}))
		})
	}
}

func failOverUnderLoad(p *hacluster.Pair) {
	p.StartManualHA()
	p.StartLoad(hacluster.GentlePause, p.Addresses()...)
	p.AwaitOps(200)
	must(p.DFSAdmin(p.Ctx, "-rollEdits"))(p.T)
	p.AwaitOps(100)
	p.KillActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(p.Ctx, "-failover", dead.ID, next.ID))(p.T) })
	p.AwaitOps(100)
	p.StopLoad()
	p.CheckNothingLost()
}

// TestSecure_FailoverOnJDK8: NameNodes on JDK 8 fail over with Kerberos, encrypted RPC, and JournalNodes that serve only HTTPS.
func TestSecure_FailoverOnJDK8(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "2.7.7-jdk8 3.3.6-jdk8", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		site.UseTLS(&tls.Config{InsecureSkipVerify: true})
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		dirs := []string{p.NameNodes[0].ConfDir(), p.NameNodes[1].ConfDir()}
		for _, j := range p.Journals {
			address := j.HTTP
			j.HTTP = "https://" + address
			check(t, j.Configure(p.PeerKeys().With(harness.SameRelease(site.Install), hadoop.Properties{
				"dfs.http.policy": "HTTPS_ONLY", "dfs.journalnode.https-address": address, "dfs.journalnode.http-address": "127.0.0.1:0"})))
			dirs = append(dirs, j.ConfDir())
		}
		stores := filepath.Join(must(hadoop.RepositoryRoot())(t), "internal", "config", "keystore", "testdata")
		for name, text := range harness.SSLFiles(stores) {
			for _, dir := range dirs {
				check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
			}
		}
		failOverUnderLoad(p)
		if log := p.NameNodes[1].FullLog(); !strings.Contains(log, "https://localhost") || !strings.Contains(log, "java = 1.8") {
			t.Error("the NameNode has not read its edits over HTTPS, or not on JDK 8")
		}
	})
}

// TestSecure_ByAddress: NameNodes that name the JournalNodes by IP address can read their edits, also where /getJournal
// needs a ticket. Hadoop 2.7 requests tickets for the IP addresses, even with Java JournalNodes.
func TestSecure_ByAddress(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "3.4.2 3.5.0"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "authentication", Web: "simple", ByAddress: true})
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		p.StartManualHA()
		var names []string // The client needs the NameNodes' host names to obtain tickets.
		for _, address := range p.Addresses() {
			names = append(names, strings.Replace(address, "127.0.0.1", "localhost", 1))
		}
		p.StartLoad(hacluster.GentlePause, names...)
		p.AwaitOps(100)
		p.StopLoad()
		p.RollAndAwaitStandby()
		for _, j := range p.Journals {
			t.Log(j.Tail(12))
			if ugi := nodeset.BeansNamed(t, ctx, j, "Hadoop:service=JournalNode,name=UgiMetrics"); ugi[0]["LoginSuccessNumOps"] == 0.0 {
				t.Errorf("%s counts no login: %v", j.Name, ugi)
			}
		}
	})
}

// TestSecure_Downloads: secure nodes of both kinds fetch segments from each other, for recoveries and for gaps.
func TestSecure_Downloads(t *testing.T) {
	all := harness.Releases{Long: "2.7.7 3.4.2 3.5.0", Each: true}.For(t)
	v27, v34, v35 := all[0], all[1], all[2]
	t.Parallel()
	o, j := harness.KindUnderTest(), hadoop.Java
	for _, c := range []struct {
		name     string
		release  hadoop.Release
		realm    hadoop.SecureRealm
		scenario harness.Scenario
		journals []hadoop.Kind
	}{
		{"recovery, ours from Java", v27, hadoop.SecureRealm{Protection: "authentication"}, scenarios.Downloads, []hadoop.Kind{j, o, o}},
		{"recovery, Java from ours", v34, hadoop.SecureRealm{Protection: "integrity", Web: "kerberos"},
			scenarios.Downloads, []hadoop.Kind{o, o, j}},
		{"recovery, ours from Java", v35, hadoop.SecureRealm{Protection: "privacy", Web: "simple"},
			scenarios.Downloads, []hadoop.Kind{j, o, o}},
		{"gaps, ours from Java", v34, hadoop.SecureRealm{Protection: "privacy", Web: "simple"}, scenarios.Gaps(j, j, o), nil},
		{"gaps, Java from ours", v35, hadoop.SecureRealm{Protection: "integrity", Web: "kerberos"}, scenarios.Gaps(o, o, j), nil},
		{"gaps, ours from ours", v34, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"}, scenarios.Gaps(o, o, o), nil},
	} {
		t.Run(c.name+"/"+c.release.Version, func(t *testing.T) {
			t.Parallel()
			ctx := harness.Context(t)
			site := harness.NewSite(t, ctx, c.release)
			site.Journals = c.journals
			harness.EnableKerberos(t, ctx, site, c.realm)
			c.scenario(t, ctx, site)
		})
	}
}

// ticketLifetime is a ticket lifetime that is short enough for a test, but longer than Hadoop's minimum interval between
// logins.
const ticketLifetime = 75 * time.Second

// TestSecure_TicketsExpire: a cluster keeps working, without a restart, when all tickets expire and all services get
// new keys.
func TestSecure_TicketsExpire(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "privacy", Web: "kerberos"})
		services := []string{"jn", "HTTP", "nn"}
		check(t, site.Realm.LimitTickets(ctx, ticketLifetime, services...))
		p := hacluster.NewPair(t, ctx, site, hadoop.ClusterOptions{})
		p.StartManualHA()
		p.StartLoad(hacluster.GentlePause, p.Addresses()...)
		p.AwaitOps(50)
		for _, service := range services {
			check(t, site.Realm.Rotate(ctx, service))
		}
		p.AwaitOps(50)
		time.Sleep(ticketLifetime + 10*time.Second)
		p.AwaitOps(50)
		p.RollAndAwaitStandby() // the standby fetches with a ticket for the new key
		p.KillActive(func(dead, next *hadoop.NameNode) { must(p.HAAdmin(ctx, "-failover", dead.ID, next.ID))(t) })
		p.AwaitOps(50)
		p.StopLoad()
		p.CheckNothingLost()
	})
}
