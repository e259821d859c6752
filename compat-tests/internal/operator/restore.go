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
	"gojn/internal/admin/restore"
)

// Restore runs journalnode restore, runs each printed step on the machines that it names, and returns the output. The
// daemons may be running or dead, and their directories may be missing. Afterwards, one NameNode is active and the
// other is standby.
func (o *Operator) Restore(target, point string) string {
	o.T.Helper()
	flags := "--to " + point
	if !o.UsesScripts {
		o.Cite("restore.md#restore")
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

var printedStep = regexp.MustCompile(`(?m)^# +\d+\. On (.*?): (bash .* (\d+))  # (.*)$`)

// ParseRestoreSteps returns the steps in the text that restore prints. Each command first copies the script to a directory for its machine.
func ParseRestoreSteps(printed string) (steps []restore.Step) {
	copyScript := fmt.Sprintf(`mkdir -p "../on-$MACHINE" && cd "../on-$MACHINE" && cp %s . && `, RestoreScript(printed))
	for _, m := range printedStep.FindAllStringSubmatch(printed, -1) {
		steps = append(steps, restore.Step{Name: m[3], Where: m[1], What: m[4], Commands: []string{copyScript + m[2]}})
	}
	return steps
}

// answers returns the redirection with which the operator confirms the first step of a restore, and no other.
func answers(step restore.Step) string {
	if step.Name == "1" {
		return " <<<yes"
	}
	return " </dev/null"
}

// RestoreScript returns the quoted path of the script in the text that restore prints.
func RestoreScript(printed string) string {
	return regexp.MustCompile(`: bash (.*) rehearse`).FindStringSubmatch(printed)[1]
}

// FollowRestore runs each command of the steps in a new shell. All must succeed.
func (o *Operator) FollowRestore(steps []restore.Step) {
	o.T.Helper()
	o.startsInBackground = true
	defer func() { o.startsInBackground = false }()
	o.Cite("restore.md#the-commands")
	dirs := []string{filepath.Join(o.Dir, "dn", "data")} // Some tests have had no DataNode so far.
	for _, j := range o.Journals {
		dirs = append(dirs, j.Edits)
	}
	o.Cite("restore.md#after-lost-disks")
	for _, dir := range dirs {
		check(o.T, os.MkdirAll(dir, 0o700))
		check(o.T, o.GiveToDaemons(dir))
	}
	for _, step := range steps {
		if strings.HasPrefix(step.What, "wait for the DataNodes") {
			check(o.T, o.StartReportingDataNode())
		}
		for _, machine := range o.MachinesOfStep(step, steps) {
			for _, command := range step.Commands {
				o.mustPaste(machine, command+answers(step))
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
func (o *Operator) MachinesOfStep(step restore.Step, all []restore.Step) (machines []string) {
	switch step.Where {
	case "each DataNode":
		return []string{dataNodeMachine}
	case "each JournalNode":
		for _, j := range o.Journals {
			machines = append(machines, j.RPC)
		}
	}
	for _, n := range o.AllNameNodes() {
		names := func(s restore.Step) bool { return strings.HasPrefix(s.Where, n.ID+" (") }
		isOther := step.Where == "each other NameNode" && !slices.ContainsFunc(all, names)
		if step.Where == "each NameNode" || names(step) || isOther {
			machines = append(machines, n.RPC)
		}
	}
	return machines
}
