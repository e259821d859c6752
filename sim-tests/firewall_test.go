package simtests

import (
	"math/rand/v2"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/restart"
	"gojn/internal/admin/status"
	"gojn/internal/config/hadoopconf"
	"gojn/sim-tests/history"
)

const ruleNoWait = "after a crash, only the stop of a node waits, and not for ever"

// TestRestartsBehindFirewall: a NameNode that writes rarely survives the manual's loop over all nodes, although a firewall rejects
// connections to it. If it has really crashed, status knows that at once, and the loop ends too.
func TestRestartsBehindFirewall(t *testing.T) {
	runScenarios(t, func(w *world, random *rand.Rand) {
		w.runSteps(plainStep(history.Activate), plainStep(history.Write))
		crashed := random.IntN(3) == 0
		if crashed {
			w.killNameNodes()
			if verdicts, err := restart.CheckAfterStart(w.diagnoseBehindFirewall()); err != nil || !verdicts[0].Safe {
				w.fail(ruleNoWait, "after a start: %v, %v", verdicts, err)
			}
		}
		began, lastRoll := time.Now(), time.Now()
		writes := random.IntN(2) == 0
		for id := 0; id < w.size && !w.failed(); {
			journals := w.diagnoseBehindFirewall()
			verdicts, err := restart.CheckNamed(journals, address(id, rpcPort).String())
			if err != nil || (crashed && !journals[0].Idle) || time.Since(began) > admin.DefaultLongestSilence+5*time.Minute {
				w.fail(ruleNoWait, "%v, %v", verdicts, err)
				return
			}
			if verdicts[0].Safe {
				w.nodes[id].crash(history.Stop)
				w.nodes[id].start()
				id++
				continue
			}
			w.count("firewall: a restart waits")
			switch time.Sleep([]time.Duration{5 * time.Second, time.Minute, 100 * time.Second}[random.IntN(3)]); {
			case crashed:
			case time.Since(lastRoll) >= 2*time.Minute:
				w.finishOn(0, history.Roll)
				lastRoll = time.Now()
			case writes:
				w.finishOn(0, history.Write)
			}
		}
		if outcome := w.finishOn(0, history.Write); !crashed && outcome != done {
			w.fail(ruleRestart, "behind a firewall: %s", outcome)
		}
	})
}

// diagnoseBehindFirewall diagnoses the journal with site files that name the NameNodes, whose ports refuse connections.
func (w *world) diagnoseBehindFirewall() []diagnose.Diagnosis {
	options := admin.Options{Conf: w.conf(operatorHost), Timeout: 3 * time.Second, Dial: w.operator.dial}
	define := func(key, value string) {
		options.Conf.Defines = append(options.Conf.Defines, hadoopconf.KV{Key: key, Value: value})
	}
	define("dfs.nameservices", jid)
	define("dfs.ha.namenodes."+jid, w.nameNodes[0].name()+","+w.nameNodes[1].name())
	for _, n := range w.nameNodes {
		define("dfs.namenode.rpc-address."+jid+"."+n.name(), address(n.host(), 8020).String())
		define("dfs.namenode.http-address."+jid+"."+n.name(), address(n.host(), imagePort).String())
	}
	c, err := admin.Open(w.ctx, options)
	if err != nil {
		panic(err)
	}
	journals, err := status.DiagnoseAll(w.ctx, c)
	if err != nil {
		panic(err)
	}
	return journals
}
