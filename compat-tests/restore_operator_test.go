package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin/backup"
)

// restoreTo is like operator.restore, for a cluster whose daemons run under Hadoop's scripts as the operator's own user.
func (p *pair) restoreTo(target, point string) {
	p.t.Helper()
	o := operatorOf(p)
	o.usesScripts = true
	o.restore(target, point)
}

// restore runs journalnode restore, runs each printed step on the machines that it names, and returns the output. The
// daemons may be running or dead, and their directories may be missing. Afterwards, one NameNode is active and the
// other is standby.
func (o *operator) restore(target, point string) string {
	o.t.Helper()
	flags := "--to " + point
	if !o.usesScripts {
		o.cite("--systemd names the daemons that systemd runs")
		flags += " --systemd all"
	}
	printed := o.runRestore(target, flags)
	o.followRestore(parseRestoreSteps(printed))
	return printed
}

// runRestore restores into the operator's private directory, and returns the command's standard output.
func (o *operator) runRestore(target, flags string) string {
	o.t.Helper()
	out := filepath.Join(o.t.TempDir(), "out")
	check(o.t, o.GiveToDaemons(filepath.Dir(out)))
	o.mustPaste(o.NameNodes[0].RPC, fmt.Sprintf(`journalnode restore --yes%s %s %s/%s "it's new" >%s`, o.urls(), flags, o.Dir, target, out))
	return string(must(os.ReadFile(out))(o.t))
}

func (o *operator) mustPaste(machine, commands string) string {
	o.t.Helper()
	output := o.paste(machine, commands)
	if !succeeded(output) {
		o.t.Fatal("the commands have failed")
	}
	return output
}

// parseRestoreSteps returns the steps in the text that restore prints, each command preceded by the functions.
func parseRestoreSteps(printed string) (steps []backup.Step) {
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

// followRestore runs each command of the steps in a new shell. All must succeed.
func (o *operator) followRestore(steps []backup.Step) {
	o.t.Helper()
	o.startsInBackground = true
	defer func() { o.startsInBackground = false }()
	o.cite("Finish each group on all its hosts before you begin the next.")
	for _, step := range steps {
		if strings.HasPrefix(step.What, "when all DataNodes have reported") {
			o.waitForReports()
		}
		for _, machine := range o.machinesOfStep(step, steps) {
			for _, command := range step.Commands {
				o.mustPaste(machine, command)
			}
		}
		if strings.HasPrefix(step.What, "CHECK THAT") && isRunning(o.DataNode) {
			o.t.Error("the DataNode runs before the files are checked")
		}
	}
	active, standby := o.roles()
	check(o.t, active.WaitState(o.ctx, "active"))
	check(o.t, standby.WaitState(o.ctx, "standby"))
}

func (o *operator) machinesOfStep(step backup.Step, all []backup.Step) (machines []string) {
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

func (p *pair) startReportingDataNode() error {
	if isRunning(p.DataNode) {
		return nil
	}
	if err := p.StartDataNode(p.ctx, p.AllNameNodes()...); err != nil {
		return err
	}
	for strings.Count(p.DataNode.FullLog(), "Successfully sent block report") < len(p.AllNameNodes()) && p.DataNode.Running() && p.ctx.Err() == nil {
		time.Sleep(50 * time.Millisecond)
	}
	return p.ctx.Err()
}

// waitForReports waits until the DataNode has reported and a NameNode is active. It starts the DataNode if necessary.
func (o *operator) waitForReports() {
	o.t.Helper()
	check(o.t, o.startReportingDataNode())
	for _, n := range o.AllNameNodes() {
		check(o.t, n.WaitDataNodes(o.ctx, 1))
	}
	o.await("a NameNode is active", func() bool { return o.active() != nil })
}

// startWithoutDataNode formats the cluster, starts both NameNodes together to save time, and activates nn1.
func (p *pair) startWithoutDataNode() {
	p.t.Helper()
	check(p.t, p.StartJournals(p.ctx))
	check(p.t, p.NameNodes[0].Format(p.ctx))
	check(p.t, p.StartNameNodes(p.ctx))
	must(p.HAAdmin(p.ctx, "-transitionToActive", "--forceactive", "nn1"))(p.t)
}

func (p *pair) urls() (flags string) {
	for _, j := range p.Journals {
		flags += " --url http://" + j.HTTP
	}
	return flags
}
