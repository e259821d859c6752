package security

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/isolated"
	"gojn/compat-tests/internal/nodeset"
)

// TestSecure_Check: journalnode check passes without disturbing a running secure Java JournalNode, and fails for each
// stale Kerberos key.
func TestSecure_Check(t *testing.T) {
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		java, peer, ours := p.Node(1, hadoop.Java, quorumOf(3)), p.Node(2, hadoop.Java, quorumOf(3)), p.Node(3, hadoop.Ours, quorumOf(3))
		p.Start(java, peer, ours)
		p.Format(java, peer, ours)
		p.Write(1, java, peer, ours)
		want := func(lines ...string) {
			t.Helper()
			cmd := exec.CommandContext(p.Ctx, harness.Binary(t), "check", "--config", java.ConfDir())
			cmd.Env = append(cmd.Environ(), "KRB5_CONFIG="+p.Realm.Config)
			out, _ := cmd.CombinedOutput()
			t.Logf("%s", out)
			for _, line := range lines {
				if !regexp.MustCompile("(?m)^"+line).Match(out) || cmd.ProcessState.Success() == strings.HasPrefix(lines[0], "failed") {
					t.Errorf("%v, want %q", cmd.ProcessState, line)
				}
			}
		}
		want("ok +kerberos: jn/jn1.* can log in", "ok +kerberos: the node's keytab decrypts a ticket", "ok +kerberos: .*HTTP/jn1", "ok +journal",
			"ok +peer jn2.*succeeded .* txids 1-1", "ok +peer jn3.*succeeded .* txids 1-1", "ok +java: Hadoop 3.4.2 runs here",
			"ok +version jn2", "ok +version jn3", "ok +monitoring: no unsupported monitoring is in use")
		p.Write(2, java)

		p.Kadmin("cpw", "-randkey", "HTTP/"+peer.Host)
		want("failed +peer jn2.*a failover may need downloads", "ok +peer jn3")
		p.Kadmin("cpw", "-randkey", "HTTP/"+java.Host)
		want("failed +kerberos: .*NameNodes would be unable to read edits")
		p.Kadmin("cpw", "-randkey", java.Principal)
		want("failed +kerberos: .*cannot log in")
	})
}

// TestSecure_CheckWithRestrictedHTTP: if the Java JournalNode restricts its HTTP endpoints to administrators, check
// warns about that and finds the JMX port by inspecting the process.
func TestSecure_CheckWithRestrictedHTTP(t *testing.T) {
	// Isolation is needed because JMX listens on all addresses.
	isolated.Run(t, harness.Releases{Long: "3.4.2"}, "kerberos", func(p *isolated.Site) {
		java := p.Node(1, hadoop.Java, hadoop.Properties{
			"hadoop.security.authorization":                  "true",
			"hadoop.security.instrumentation.requires.admin": "true",
			"dfs.cluster.administrators":                     "nobody",
			"hadoop.security.auth_to_local":                  "DEFAULT",
		})
		java.JVM = append(p.Install.QuickJVM("128m"), "-Dcom.sun.management.jmxremote.port=8004",
			"-Dcom.sun.management.jmxremote.authenticate=false", "-Dcom.sun.management.jmxremote.ssl=false")
		p.Start(java)
		krb5 := []string{"-Djava.security.krb5.conf=" + p.Realm.Config}
		nodeset.WantCheck(p.T, p.Ctx, java.JournalNode, krb5, "warning +monitoring: .*port 8004 stays closed", "!ok +monitoring",
			"warning +java: the HTTP endpoints of the Java JournalNode cannot be read .*403", "!ok +java")
	})
}
