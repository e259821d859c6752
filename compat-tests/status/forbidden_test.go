package status

import (
	"context"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/operator"
)

// TestAdvice_Forbidden: if /jmx denies the caller, fsck and status report the missing permission, and stop no node.
func TestAdvice_Forbidden(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Working(t, ctx, site, nil)
		for _, j := range o.Journals {
			check(t, j.Configure(o.Properties().With(hadoop.Properties{
				"hadoop.security.authorization": "true", "hadoop.security.instrumentation.requires.admin": "true",
				"dfs.cluster.administrators": must(site.Superuser())(t),
			})))
			j.Kill()
			check(t, j.Launch())
			check(t, j.WaitListening(o.Ctx))
			o.WriteAcrossRoll()
		}
		for command, cause := range map[string]string{"fsck": "permission", "status": "denies this user or host access"} {
			output := o.Paste(o.Journals[0].RPC, "HADOOP_USER_NAME=guest journalnode "+command)
			if !strings.Contains(output, "403") || !strings.Contains(output, cause) || strings.Contains(output, "--repair") {
				t.Errorf("%s does not report the missing permission", command)
			}
			o.PasteSteps(output)
		}
		check(t, o.Write(1))
	})
}
