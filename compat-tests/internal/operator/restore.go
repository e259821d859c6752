package operator

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/admin/backup"
)

// Restore runs journalnode restore, runs each printed step on the machines that it names, and returns the output. The
// daemons may be running or dead, and their directories may be missing. Afterwards, one NameNode is active and the
// other is standby.
func (o *Operator) Restore(target, point string) string {
	o.T.Helper()
	flags := "--to " + point
	if !o.UsesScripts {
		o.Cite("--systemd names the daemons that systemd runs")
		flags += " --systemd all"
	}
	printed := o.RunRestore(target, flags)
	o.FollowRestore(ParseRestoreSteps(printed))
	return printed
}

// RestoreTo is like [Operator.Restore], for a cluster whose daemons run under Hadoop's scripts as the operator's own user.
func RestoreTo(p *hacluster.Pair, target, point string) {
	p.T.Helper()
	o := Of(p)
	o.UsesScripts = true
	o.Restore(target, point)
}

// RunRestore restores into the operator's private directory, and returns the command's standard output.
func (o *Operator) RunRestore(target, flags string) string {
	o.T.Helper()
	out := filepath.Join(o.T.TempDir(), "out")
	check(o.T, o.GiveToDaemons(filepath.Dir(out)))
	command := fmt.Sprintf(`journalnode restore --yes%s %s %s/%s "it's new" >%s`, o.URLFlags(), flags, o.Dir, target, out)
	o.mustPaste(cmp.Or(o.RestoreOn, o.NameNodes[0]).RPC, command)
	return string(must(os.ReadFile(out))(o.T))
}

func (o *Operator) mustPaste(machine, commands string) string {
	o.T.Helper()
	output := o.Paste(machine, commands)
	if !Succeeded(output) {
		o.T.Fatal("the commands have failed")
	}
	return output
}

// ParseRestoreSteps returns the steps in the text that restore prints, with the printed shell functions prepended to each command.
func ParseRestoreSteps(printed string) (steps []backup.Step) {
	groups := strings.Split(printed, "\n# On ")
	for _, group := range groups[1:] {
		heading, text, _ := strings.Cut(group, "\n")
		var step backup.Step
		step.Where, step.What, _ = strings.Cut(heading, ": ")
		for _, command := range regexp.MustCompile(`(?m)^\w.*(\n .*)*`).FindAllString(text, -1) {
			step.Commands = append(step.Commands, groups[0]+command)
		}
		steps = append(steps, step)
	}
	return steps
}

// FollowRestore runs each command of the steps in a new shell. All must succeed.
func (o *Operator) FollowRestore(steps []backup.Step) {
	o.T.Helper()
	o.startsInBackground = true
	defer func() { o.startsInBackground = false }()
	o.Cite("Finish each group on all its hosts before you begin the next.")
	for _, step := range steps {
		if strings.HasPrefix(step.What, "wait for the DataNodes") {
			check(o.T, o.StartReportingDataNode()) // Some tests have had none so far.
		}
		for _, machine := range o.MachinesOfStep(step, steps) {
			for _, command := range step.Commands {
				o.mustPaste(machine, command)
			}
		}
		if strings.HasPrefix(step.What, "CHECK THAT") && harness.IsRunning(o.DataNode) {
			o.T.Error("the DataNode runs before the files are checked")
		}
	}
	active, standby := o.Roles()
	check(o.T, active.WaitState(o.Ctx, "active"))
	check(o.T, standby.WaitState(o.Ctx, "standby"))
}

// MachinesOfStep returns the machines on which a step of a restore must run. No machine runs gojn-backup.
func (o *Operator) MachinesOfStep(step backup.Step, all []backup.Step) (machines []string) {
	switch step.Where {
	case "each DataNode":
		return []string{dataNodeMachine}
	case "each NameNode with a failover controller":
		return o.Addresses()
	case "each JournalNode":
		for _, j := range o.Journals {
			machines = append(machines, j.RPC)
		}
	}
	for _, n := range o.AllNameNodes() {
		names := func(s backup.Step) bool { return strings.HasPrefix(s.Where, n.ID+" (") }
		isOther := step.Where == "each other NameNode" && !slices.ContainsFunc(all, names)
		if step.Where == "each NameNode" || names(step) || isOther {
			machines = append(machines, n.RPC)
		}
	}
	return machines
}
