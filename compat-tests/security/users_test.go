package security

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
)

// aclOnlyKeys makes the ACLs alone decide who may send RPCs, and restricts /jmx to administrators.
var aclOnlyKeys = hadoop.Properties{"dfs.namenode.kerberos.principal": "", "hadoop.security.instrumentation.requires.admin": "true"}

// TestSecure_NSSWrapper: users and groups that only NSS knows are resolved as in Java, both in ACLs and for
// ${user.name}.
func TestSecure_NSSWrapper(t *testing.T) {
	on := harness.Releases{Long: "3.4.2"}
	harness.OnlyLong(t) // CI need not have nss_wrapper.
	const preload = "LD_PRELOAD=libnss_wrapper.so"
	if out, err := exec.Command("env", preload, "true").CombinedOutput(); err != nil || len(out) > 0 {
		harness.SkipIfMissing(t, fmt.Errorf("no nss_wrapper, which Debian has in libnss-wrapper: %s", out))
	}
	isolated.Run(t, on, "kerberos", func(p *isolated.Site) {
		passwd := p.File("passwd", "stackable:x:54321:54321::"+p.Dir+":/bin/sh\nalice:x:6001:100::/:/bin/sh\nbob:x:6002:100::/:/bin/sh\n"+
			"4711:x:6003:100::/:/bin/sh\n4712:x:6004:100::/:/bin/sh\ndave:x:6005:101::/:/bin/sh\nerin:x:6006:999::/:/bin/sh\n")
		group := p.File("group", "stackable:x:54321:\nstaff:x:100:\nbanned:x:101:alice,4711,erin\n")
		var nodes []*isolated.Node
		for i, kind := range []hadoop.Kind{hadoop.Ours, hadoop.Java} {
			n := p.Node(i+1, kind, aclOnlyKeys.With(hadoop.Properties{"security.qjournal.service.protocol.acl.blocked": " banned",
				"dfs.cluster.administrators": " staff", "dfs.journalnode.edits.dir": "${user.home}/" + string(kind) + "-${user.name}"}))
			n.Under = []string{"unshare", "--map-user=54321", "--map-group=54321",
				"env", "USER=other", "HOME=/nonexistent", preload, "NSS_WRAPPER_PASSWD=" + passwd, "NSS_WRAPPER_GROUP=" + group}
			nodes = append(nodes, n)
		}
		p.Start(nodes...)
		p.Format(nodes...)
		for _, n := range nodes {
			must(os.Stat(filepath.Join(p.Dir, string(n.Kind)+"-stackable", hadoop.JournalID, "current", "VERSION")))(t)
		}
		for _, c := range []struct {
			user     string
			admitted bool
			jmx      int
		}{
			{"alice", false, http.StatusOK}, {"bob", true, http.StatusOK}, {"4711", false, http.StatusOK}, {"4712", true, http.StatusOK},
			{"dave", false, http.StatusForbidden}, // blocked through the primary group
			{"erin", false, http.StatusForbidden}, // has a primary group without a name
			{"unknown", true, http.StatusForbidden}, {"4713", true, http.StatusForbidden},
		} {
			who := p.User(c.user)
			p.CheckAdmission(nodes, who, c.admitted)
			for _, n := range nodes {
				p.WantHTTPStatus(c.jmx, n, "/jmx?qry=a:b=c", who)
			}
		}
		// Without its native library, the Java JournalNode mistakes this name for alice's UID and assigns it her
		// groups.
		p.WantHTTPStatus(http.StatusForbidden, nodes[0], "/jmx?qry=a:b=c", p.User("6001"))
	})
}

// TestSecure_UserNames: principals with spaces, and rules with lookahead and \p{Alnum}, map to the same user names as
// in Java. This holds for RPC, for HTTP with a ticket, and for the cookies of either node.
func TestSecure_UserNames(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		nodes := p.StartBothKinds(aclOnlyKeys.With(hadoop.Properties{
			"hadoop.security.auth_to_local": `RULE:[2:$1](nn|jn)s/.*/hdfs/
				RULE:[1:$1](J\p{Alnum}+ \p{Alnum}+)s/ (?=\p{Alnum})/_/g/L
				RULE:[1:$1](svc-\p{Alnum}+)s/^svc-(?!guest)\p{Alnum}+/hdfs/
				DEFAULT`,
			"security.qjournal.service.protocol.acl": "john_doe,hdfs", "dfs.cluster.administrators": "john_doe,hdfs",
			"hadoop.http.authentication.signature.secret.file": p.File("secret", "only for tests"),
		}))
		for _, c := range []struct {
			principal, user string
			admitted        bool
		}{
			{"John Doe", "john_doe", true}, {"Jane Roe", "jane_roe", false}, {"Max Power", "Max Power", false},
			{"svc-backup2", "hdfs", true}, {"svc-guest", "svc-guest", false},
		} {
			who, status := p.User(c.principal), http.StatusForbidden
			if p.CheckAdmission(nodes, who, c.admitted); c.admitted {
				status = http.StatusOK
			}
			for _, n := range nodes {
				cookie := p.WantHTTPStatus(status, n, "/jmx?qry=a:b=c", who).Cookie
				if want := fmt.Sprintf(`hadoop.auth="u=%s&p=%s&t=kerberos&`, c.user, who.Principal()); !strings.HasPrefix(cookie, want) {
					t.Errorf("%s: the cookie is %s, want %s...", n.Name, cookie, want)
				}
				for _, other := range nodes {
					p.WantHTTPStatus(status, other, "/jmx?qry=a:b=c", nil, "Cookie", cookie)
				}
			}
		}
	})
}
