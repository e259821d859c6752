package maintenance

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/operator"
	"gojn/internal/testing/nodetest"
)

// TestRestartBehindRejectingFirewall: a NameNode that writes rarely survives the restart of all nodes, although its ports seem
// closed to safe-to-restart. When it is really gone, neither status nor the start of a node waits for it.
func TestRestartBehindRejectingFirewall(t *testing.T) {
	harness.RunOnGojn(t, harness.Releases{Long: "3.4.2"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		o := operator.Working(t, ctx, site, hadoop.Properties{"dfs.ha.log-roll.period": "10", "dfs.ha.tail-edits.period": "1"})
		closed := nodetest.FreePort(t) // To a client, a firewall that rejects connections is a closed port.
		var firewall string
		for _, n := range o.NameNodes {
			firewall += " -Ddfs.namenode.http-address.ns1." + n.ID + "=" + closed + " -Ddfs.namenode.rpc-address.ns1." + n.ID + "=" + closed
		}
		done := make(chan struct{})
		var client sync.WaitGroup
		client.Go(func() {
			for {
				select {
				case <-done:
					return
				case <-time.After(5 * time.Second):
					if err := o.Write(1); err != nil {
						t.Error(err)
					}
				}
			}
		})
		stopClient := sync.OnceFunc(func() {
			close(done)
			client.Wait()
		})
		defer stopClient()
		for _, j := range o.Journals {
			o.RequireOutput(0, "safe-to-restart --wait --roll --max-wait 1m"+firewall+" "+j.RPC, "would still have 2 of 3 nodes")
			check(t, j.Stop())
			check(t, j.Start(ctx))
		}
		o.RequireOutput(0, "safe-to-restart --wait --max-wait 1m"+firewall)
		stopClient()
		check(t, o.Write(1))
		o.RequireAllEdits()

		o.AwaitAll()
		o.KillNameNodes()
		restarted, next := o.Journals[nodeset.NodeB], o.Journals[nodeset.NodeC]
		check(t, restarted.Stop())
		check(t, restarted.Start(ctx))
		if output := o.RunExecStartPost(restarted); !strings.Contains(output, "yes: ") || strings.Contains(output, "waiting: ") {
			t.Errorf("the start of a node has waited:\n%s", output)
		}
		if text, _ := o.Status(); !strings.Contains(text, "no NameNode is running") {
			t.Errorf("status has missed the crash:\n%s", text)
		}
		o.RequireOutput(0, "safe-to-restart --wait --max-wait 1m "+next.RPC, "no NameNode is writing")
	})
}
