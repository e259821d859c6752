package compat_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
)

// TestSecure_Check: journalnode check passes beside a secure Java node that goes on serving, and fails for each key that is stale.
func TestSecure_Check(t *testing.T) {
	inPlace(t, "kerberos", func(p *place) {
		java, peer, ours := p.node(1, hadoop.Java, quorumOf(3)), p.node(2, hadoop.Java, quorumOf(3)), p.node(3, hadoop.Ours, quorumOf(3))
		p.start(java, peer, ours)
		p.format(java, peer, ours)
		p.write(1, java, peer, ours)
		want := func(lines ...string) {
			t.Helper()
			cmd := exec.CommandContext(p.ctx, journalnode(t), "check", "--config", java.ConfDir())
			cmd.Env = append(cmd.Environ(), "KRB5_CONFIG="+p.Realm.Config)
			out, _ := cmd.CombinedOutput()
			t.Logf("%s", out)
			for _, line := range lines {
				if !regexp.MustCompile("(?m)^"+line).Match(out) || cmd.ProcessState.Success() == strings.HasPrefix(lines[0], "failed") {
					t.Errorf("%v, want %q", cmd.ProcessState, line)
				}
			}
		}
		want("ok +kerberos: jn/jn1.* logs in", "ok +kerberos: its keytab opens a ticket", "ok +kerberos: .*HTTP/jn1", "ok +journal",
			"ok +peer jn2.*has sent .* of txids 1-1", "ok +peer jn3.*has sent .* of txids 1-1")
		p.write(2, java)

		p.kadmin("cpw", "-randkey", "HTTP/"+peer.host)
		want("failed +peer jn2.*a failover may need that", "ok +peer jn3")
		p.kadmin("cpw", "-randkey", "HTTP/"+java.host)
		want("failed +kerberos: .*NameNodes could not read edits")
		p.kadmin("cpw", "-randkey", java.principal)
		want("failed +kerberos: .*cannot log in")
	})
}
