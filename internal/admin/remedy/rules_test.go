package remedy

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/admin"
	"gojn/internal/admin/admintest"
	"gojn/internal/admin/diagnose"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/internal/testing/nodetest"
	"gojn/jnserver/quorum"
)

// A circumstance changes a scenario by statements, by a function, or both.
type circumstance struct {
	statements string
	change     func(*admin.Snapshot)
}

var circumstances = map[string]circumstance{
	"nothing else":                      {},
	"a busy nameservice":                {statements: "journal busy"},
	"a nameservice with none to spare":  {statements: "journal tight; jn1 restarted"},
	"a nameservice on one node":         {statements: "journal single; nodes 1"},
	"ZKFC":                              {statements: "nn123 AutomaticFailover=true"},
	"running ZKFCs":                     {statements: "nn123 AutomaticFailover=true ZKFC=running"},
	"hidden ZKFCs":                      {statements: "nn123 AutomaticFailover=true ZKFC=hidden"},
	"ZKFCs behind a rejecting firewall": {statements: "nn123 AutomaticFailover=true ZKFC=refuses"},
	"a dead host":                       {statements: "jn3 silent"},
	"a rolling upgrade":                 {statements: "option rolling-upgrade"},
	"safe mode":                         {statements: "nn123 SafeMode=true"},
	"a busy NameNode":                   {statements: "nn1 Error=timeout LastTxID=0 CheckpointTxID=0"},
	"an unreachable nn1":                {statements: "nn1 State=unknown Error=timeout LastTxID=0 CheckpointTxID=0 ClusterID="},
	"an unreachable nn2":                {statements: "nn2 State=unknown Error=timeout LastTxID=0 CheckpointTxID=0 ClusterID="},
	"a node that is down":               {statements: "jn3 down"},
	"a restarted node":                  {statements: "jn3 restarted"},
	"unknown directories":               {statements: "option other-dirs"},
	"an observer": {change: func(s *admin.Snapshot) {
		s.NameNodes = append(s.NameNodes, admintest.NameNodes("ns1", "", "", "", admin.NameNodeObserver)[3])
	}},
	"no HA": {change: func(s *admin.Snapshot) {
		state := admin.NameNodeDown
		if len(admin.InState(s.NameNodes, admin.NameNodeActive)) > 0 {
			state = admin.NameNodeActive
		}
		s.NameNodes = admintest.NameNodes("", state)
		s.NameNodes[0].ID = ""
	}},
}

// allScenarios returns the scenarios for every cause, and for each kind of fault on one, two and three nodes.
func allScenarios(t *testing.T) []string {
	all := slices.Collect(maps.Values(admintest.Cases("../diagnose/testdata/causes.txtar")))
	all = slices.AppendSeq(all, maps.Values(admintest.Cases("testdata/advice.txtar")))
	source, err := os.ReadFile("../../fault/kinds.go")
	nodetest.Must(t, err)
	for _, kind := range regexp.MustCompile(`Kind = "(\w+)"`).FindAllStringSubmatch(string(source), -1) {
		for _, nodes := range []string{"jn1", "jn12", "jn123", "namenodes down down; jn12 restarted"} {
			all = append(all, nodes+" fault="+kind[1])
		}
	}
	return all
}

// TestAdviceFollowsRules: for each cause and kind of fault, in each circumstance, a destructive step has its precondition, leaves every
// working NameNode its majority, and does not run in a real shell after a failure or with an unfilled placeholder.
func TestAdviceFollowsRules(t *testing.T) {
	sections := map[Section]bool{}
	pasted := map[string]bool{}
	count := 0
	for _, text := range allScenarios(t) {
		for name, c := range circumstances {
			s := admintest.Parse(text + ";" + c.statements)
			if c.change != nil {
				c.change(&s.Journals[0])
			}
			d, facts := factsOf(s)
			advice := Advise(d, facts)
			violation := cmp.Or(checkPreconditions(d, facts, advice), checkQuestion(d, advice), checkHosts(d, advice),
				checkChoice(d, advice))
			for _, journal := range append(facts.Others, d) {
				violation = cmp.Or(violation, checkMajority(journal, advice))
			}
			printed := strings.Join(advice.Lines(), "\n")
			for _, block := range indentedLines.FindAllString(printed+"\n", -1) {
				if !pasted[block] {
					pasted[block] = true
					violation = cmp.Or(violation, checkInShell(t, block))
				}
			}
			if violation != "" {
				t.Errorf("%s\nwith %s: %s:\n%s", text, name, violation, printed)
			}
			if advice.Question != nil {
				sections[advice.Question.Section] = true
			}
			count++
		}
	}
	for section := range sections {
		requireInManual(t, section)
	}
	t.Logf("%d combinations, %d distinct groups of steps, %d sections", count, len(pasted), len(sections))
}

var (
	indentedLines = regexp.MustCompile(`(?m)(^    .*\n)+`)
	destructive   = regexp.MustCompile(`systemctl (stop|restart) hadoop-hdfs-(name|journal)node|-bootstrapStandby -force|-safemode enter|-saveNamespace|-rollEdits|haadmin|` +
		`undo-format|fsck --repair \S|\bmv `)
	needsDecision = regexp.MustCompile(`-initializeSharedEdits|-recover|--accept-loss|--history-of|allow-vote|allow-gap|NAME_DIR`)
)

// checkPreconditions checks rule 1. Like the other checks, it describes a violation or returns "".
func checkPreconditions(d diagnose.Diagnosis, facts Facts, advice Advice) string {
	active := d.NameNodesIn(admin.NameNodeActive)
	for _, step := range advice.Next {
		has := func(text string) bool { return strings.Contains(step.Command, text) }
		var target admin.NameNode
		for _, n := range d.NameNodes {
			if step.On == n.Host() || step.On == n.Address || has(n.Address) || strings.HasSuffix(step.Command, " "+shell.Quote(n.ID)) {
				target = n
			}
		}
		badSource := func(n admin.NameNode) bool {
			return n.ID != target.ID && n.State != admin.NameNodeDown && (n.Error != "" || !d.HasAllEditsAfter(n.CheckpointTxID))
		}
		usableStandby := target.State == admin.NameNodeStandby && target.Error == "" && has("-ns ns1 ")
		cannotWrite := target.State != admin.NameNodeActive || d.Has(diagnose.Deposed, diagnose.SegmentClosed)
		noUpgrade := facts.RollingUpgrade == quorum.No
		for command, safe := range map[string]bool{
			"-bootstrapStandby -force": len(active) == 1 && !slices.ContainsFunc(d.NameNodes, badSource) && !d.Has(diagnose.StandbyAhead),
			"stop " + NameNodeUnit:     noUpgrade && target.ID != "" && target.State != admin.NameNodeActive && target.State != admin.NameNodeUnknown,
			"restart " + NameNodeUnit:  noUpgrade && target.HasReported() && cannotWrite && (len(active) > 1 || d.HasAllEditsAfter(target.CheckpointTxID)),
			"-safemode":                target.HasReported() && !target.SafeMode,
			"-saveNamespace":           target.State != admin.NameNodeActive || (d.CheckRoll() == nil && !d.MayBeDeposed(target)),
			"ns1 -rollEdits":           d.CheckRoll() == nil,
			"-transitionToActive":      usableStandby && d.NoneActive() && !target.AutomaticFailover,
			"-failover":                usableStandby && !target.SafeMode,
			"undo-format":              has("--journal ns1"),
		} {
			if has(command) && !safe {
				return command + " lacks its precondition"
			}
		}
	}
	return ""
}

// checkQuestion checks rule 2, and that each fault gets some advice.
func checkQuestion(d diagnose.Diagnosis, advice Advice) string {
	printed := strings.Join(advice.Lines(), "\n")
	if advice.Question != nil && advice.Question.Section == StoppedPod { // It quotes the command that the manual's steps need.
		printed = regexp.MustCompile(`'.*'`).ReplaceAllString(printed, "")
	}
	switch {
	case d.OK() != (printed == ""):
		return "there must be advice exactly if there is a fault"
	case needsDecision.MatchString(printed):
		return "only a person can decide that"
	case advice.Question != nil && (destructive.MatchString(printed) || !strings.Contains(advice.Question.Text, "?")):
		return "a question must ask something, and have no destructive command"
	}
	return ""
}

// checkMajority checks rule 3 by following the steps. A restarted node receives edits again after safe-to-restart has rolled them.
func checkMajority(d diagnose.Diagnosis, advice Advice) string {
	receiving := diagnose.Addresses(d.Select(func(n diagnose.Node) bool { return n.InQuorum }))
	if !d.HasWriter() || len(receiving) < d.Majority {
		return ""
	}
	for _, step := range advice.Next {
		if !strings.Contains(step.Command, "stop "+fault.Unit) {
			continue
		}
		covered := !strings.Contains(step.Command, "--journal") || strings.Contains(step.Command, "--journal "+d.Journal)
		guarded := strings.HasPrefix(step.Command, fault.SafeToStop) && covered
		for _, host := range regexp.MustCompile(`jn\d`).FindAllString(step.On, -1) {
			remaining := d.Count(func(n diagnose.Node) bool { return n.Dependable && n.Peer.Host != host })
			if slices.Contains(receiving, host+":8485") && (!guarded || remaining < d.Majority) {
				return "the NameNode of " + d.Journal + " needs " + host
			}
		}
	}
	return ""
}

// checkHosts checks the parts of rule 4 that a single shell cannot show.
func checkHosts(d diagnose.Diagnosis, advice Advice) string {
	mayFail := []string{"systemctl stop " + ZKFCUnit, "systemctl start " + fault.Unit} // No later step is harmful if one of these fails.
	for len(advice.Next) > 0 && slices.Contains(mayFail, advice.Next[0].Command) {
		advice.Next = advice.Next[1:]
	}
	for i, step := range advice.Next {
		if step.Chained && (i == 0 || advice.Next[i-1].On != step.On) {
			return "the first step of a host is chained"
		}
		if destructive.MatchString(step.Command) && step.On != advice.Next[0].On && !advice.StopsNode {
			return "a destructive step follows the steps of another host"
		}
		for _, n := range d.Nodes {
			if advice.StopsNode && step.Command == "systemctl start "+fault.Unit && strings.Contains(step.On, n.Peer.Host) && step.Chained == n.IsGojn() {
				return "a failed repair must restart a gojn node, and no other"
			}
		}
	}
	return ""
}

var choosesNameNode = regexp.MustCompile(`(re)?start hadoop-hdfs-(namenode|zkfc)|haadmin`)

// checkChoice checks rule 6. A standby that has missed a rollback is the exception: it is bootstrapped beside the writer. During a
// restore, only its script may act.
func checkChoice(d diagnose.Diagnosis, advice Advice) string {
	if d.Has(diagnose.MovedAside) {
		if len(advice.Next) > 0 {
			return "a step interferes with a restore"
		}
		return ""
	}
	if !d.EndangersEdits() || d.Has(diagnose.MissedRollback) {
		return ""
	}
	mayRun := d.MayHaveZKFCs() && !d.Has(diagnose.Formatted)
	if mayRun && (len(advice.Next) == 0 || advice.Next[0].Command != "systemctl stop "+ZKFCUnit) {
		return "the advice takes the ZKFCs for stopped"
	}
	zkfcRuns := mayRun && len(admin.WithZKFC(d.NameNodes, admin.ZKFCRunning)) > 0
	for _, step := range advice.Next {
		if choosesNameNode.MatchString(step.Command) {
			return "a step can make a NameNode active while edits are in danger"
		}
		if zkfcRuns && (step.Command != "systemctl stop "+ZKFCUnit || advice.Question != nil) {
			return "the ZKFCs are not stopped first"
		}
	}
	return ""
}

// stubs replace the programs in the steps. Each prints its arguments, and fails if it is call number $FAIL or has a placeholder.
const stubs = `exec 3>&1
stub() { calls=$((calls+1)); echo "$*" >&3; [[ $calls != "$FAIL" && $* != *_DIR* ]] || { echo FAILED >&3; return 1; }; }
stat() { :; }
for name in systemctl journalnode hdfs ls cp mv df dmesg test; do eval "$name() { stub $name \"\$@\" && echo OFF; }"; done
`

// checkInShell checks rule 4: it runs the steps in bash as they are, and then with filled placeholders and each command failing in turn.
func checkInShell(t *testing.T, steps string) string {
	for failing := range strings.Count(steps, "\n") + 2 {
		bash := exec.Command("bash", "-c", fmt.Sprintf("FAIL=%d\n%s%s\necho STILL OPEN", failing, stubs, steps))
		bash.Dir = t.TempDir()
		output, err := bash.CombinedOutput()
		before, after, _ := strings.Cut(string(output), "FAILED")
		switch {
		case err != nil || !strings.HasSuffix(string(output), "STILL OPEN\n"):
			return "the shell has closed: " + string(output)
		case destructive.MatchString(after), strings.Contains(before, "_DIR") && destructive.MatchString(before):
			return "a destructive command has run: " + string(output)
		case strings.Contains(before, "-saveNamespace") && strings.Contains(before, "enter") && !strings.Contains(string(output), "leave"):
			return "the NameNode stays in safe mode: " + string(output)
		}
		steps = strings.ReplaceAll(steps, "_DIR", "_dir")
	}
	return ""
}
