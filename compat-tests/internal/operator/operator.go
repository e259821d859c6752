package operator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dustin/go-humanize/english"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/smalldisk"
	"gojn/internal/admin/diagnose"
	"gojn/internal/admin/remedy"
)

// An Operator simulates a person who repairs a cluster using only journalnode status and the manual. If the tests have
// root, the operator works as root, and the daemons run as another user.
type Operator struct {
	*hacluster.Pair
	incident
	Page         string
	bin          string
	Disks        []*smalldisk.Disk // one per JournalNode
	Acknowledged []string
	Writer       *hadoop.NameNode // the NameNode that the test writes to; the operator's decisions do not use it
	shown        string           // accumulated output of the pasted commands
	// FixManually performs a repair for which status cannot print a command, such as thawing a disk or freeing space.
	FixManually func()
	// Asked lists the manual's section for each decision that status has left to the operator.
	Asked []string
	// Neighbor is another nameservice on the same nodes, or nil.
	Neighbor *Operator
	// KeepPlaceholders, if set, leaves the placeholders in the printed steps unfilled.
	KeepPlaceholders bool
	// IsServiceUser makes the operator work as the daemons' user.
	IsServiceUser bool
	// UsesScripts is set if Hadoop's scripts run the daemons, and not systemd.
	UsesScripts bool
	// RestoreOn is the NameNode on whose machine the operator runs journalnode restore. The default is the first.
	RestoreOn *hadoop.NameNode
	// startsInBackground makes the start of a NameNode return before the NameNode is ready.
	startsInBackground bool
	controllerStopped  time.Time // when the last ZKFC that may hold the lock was stopped
}

// An incident holds what the operator knows about one outage, apart from what the cluster shows.
type incident struct {
	// RanOn is the NameNode on which somebody has run a format, an initialization or a rollback. If that was to drop edits,
	// Intended is set. If a NameNode has been active since, ActiveSince is set.
	RanOn                 *hadoop.NameNode
	Intended, ActiveSince bool

	begun       bool             // the operator has taken the manual's first step
	chosen      *hadoop.NameNode // the NameNode that has the last edits, once the manual has identified it
	keptStopped *hadoop.NameNode // a NameNode that must not start before its bootstrap
}

// Unstarted returns an operator whose cluster is configured but not started.
func Unstarted(t *testing.T, ctx context.Context, site *hadoop.Site, options hadoop.ClusterOptions) *Operator {
	options.NameNodes = hadoop.Properties{
		"dfs.namenode.num.extra.edits.retained": "0", "dfs.ha.log-roll.period": "-1", "dfs.journalnode.enable.sync": "true",
		"dfs.journalnode.sync.interval": "1000",
	}.With(options.NameNodes)
	return Of(hacluster.NewPair(t, ctx, site, PrepareSite(t, site, options)))
}

// Working returns the operator of a running cluster that has a finalized and an open segment.
func Working(t *testing.T, ctx context.Context, site *hadoop.Site, properties hadoop.Properties) *Operator {
	o := Unstarted(t, ctx, site, hadoop.ClusterOptions{NameNodes: KeepEdits.With(properties)})
	o.Begin(nil)
	o.WriteAcrossRoll()
	o.AwaitAll()
	return o
}

// Of returns an operator for an existing cluster.
func Of(p *hacluster.Pair) *Operator {
	o := &Operator{Pair: p, Page: TroubleshootingPage(p.T), Writer: p.NameNodes[0]}
	o.installCommands()
	return o
}

// Begin formats and starts the cluster and activates the writer. The properties apply only to the NameNodes.
func (o *Operator) Begin(nameNodes hadoop.Properties) {
	o.StartStandbys(nameNodes)
	o.Activate(o.Writer)
}

// StartStandbys is like Begin, but activates no NameNode.
func (o *Operator) StartStandbys(nameNodes hadoop.Properties) {
	p, t, ctx := o.Pair, o.T, o.Ctx
	for _, j := range p.Journals {
		check(t, j.Configure(p.Properties()))
	}
	check(t, p.Reconfigure(nameNodes))
	check(t, p.StartJournals(ctx))
	check(t, o.Writer.Format(ctx))
	check(t, p.StartNameNodes(ctx))
}

// Standby returns the NameNode that is not the writer.
func (o *Operator) Standby() *hadoop.NameNode { return o.Other(o.Writer) }

// Other returns the other NameNode of the pair.
func (o *Operator) Other(n *hadoop.NameNode) *hadoop.NameNode {
	return o.NameNodes[1-slices.Index(o.NameNodes[:], n)]
}

// Active returns the NameNode that reports itself as active, or nil.
func (o *Operator) Active() *hadoop.NameNode {
	for _, n := range o.NameNodes {
		if state, _ := n.State(); state == "active" {
			return n
		}
	}
	return nil
}

func (o *Operator) activeFirst() []*hadoop.NameNode {
	first := cmp.Or(o.Active(), o.NameNodes[0])
	return []*hadoop.NameNode{first, o.Other(first)}
}

// Write makes directories, and remembers those that were acknowledged.
func (o *Operator) Write(count int) error {
	for range count {
		path := fmt.Sprint("/d", time.Now().UnixNano())
		if err := o.Writer.Mkdirs(o.Ctx, path); err != nil {
			return err
		}
		o.Acknowledged = append(o.Acknowledged, path)
	}
	return nil
}

// WriteAcrossRoll writes ten edits, rolls the edit log, and writes ten more.
func (o *Operator) WriteAcrossRoll() {
	o.T.Helper()
	check(o.T, o.Write(10))
	check(o.T, o.Writer.RollEdits(o.Ctx))
	check(o.T, o.Write(10))
}

// AwaitAll waits until all three nodes have the last edit. The NameNode waits for only two, and the effect of a fault
// depends on whether a node lags.
func (o *Operator) AwaitAll() {
	o.T.Helper()
	nodes := nodeset.Set{T: o.T, Ctx: o.Ctx, Nodes: o.Journals}
	nodes.AwaitWritten(must(o.Writer.LastTxID())(o.T), nodeset.NodeA, nodeset.NodeB, nodeset.NodeC)
}

func (o *Operator) awaitStandby() {
	o.T.Helper()
	check(o.T, o.Standby().WaitTxID(o.Ctx, must(o.Writer.LastTxID())(o.T), time.Minute))
}

// RollForStandby rolls the edit log and waits until a standby that reads only finalized segments has caught up.
func (o *Operator) RollForStandby() {
	o.T.Helper()
	check(o.T, o.Writer.RollEdits(o.Ctx))
	check(o.T, o.Standby().WaitTxID(o.Ctx, must(o.Writer.LastTxID())(o.T)-1, time.Minute))
}

// Activate makes n the writer directly, without the manual or a ZKFC.
func (o *Operator) Activate(n *hadoop.NameNode) {
	o.T.Helper()
	check(o.T, n.TransitionTo(o.Ctx, "Active"))
	o.Writer = n
}

// SaveNamespace makes n write an fsimage directly, without the manual.
func (o *Operator) SaveNamespace(n *hadoop.NameNode) {
	o.T.Helper()
	check(o.T, n.SetSafeMode(o.Ctx, true))
	must(n.Call(o.Ctx, "saveNamespace", nil))(o.T)
	check(o.T, n.SetSafeMode(o.Ctx, false))
}

// RequireAllEdits checks that the writer has every acknowledged edit.
func (o *Operator) RequireAllEdits() {
	o.T.Helper()
	hacluster.RequirePaths(o.T, o.Ctx, o.Writer, o.Acknowledged)
	o.T.Logf("%s has all %d acknowledged edits", o.Writer.ID, len(o.Acknowledged))
}

// Status runs journalnode status with the first JournalNode's configuration. It returns the output and whether the
// command succeeded.
func (o *Operator) Status(flags ...string) (text string, ok bool) {
	o.T.Helper()
	args := append([]string{"status", "--timeout=5s", "--journal", o.JournalID()}, flags...)
	for _, j := range o.Journals { // in a real cluster all serve HTTP on the configured port
		args = append(args, "--url", "http://"+j.HTTP)
	}
	text, code := o.Run(o.Journals[0], args...)
	if code != 0 && code != 1 {
		o.T.Fatalf("status ends with %d:\n%s", code, text)
	}
	return text, code == 0
}

// Run runs a journalnode command with the given node's configuration.
func (o *Operator) Run(on *hadoop.JournalNode, args ...string) (text string, code int) {
	o.T.Helper()
	cmd := exec.CommandContext(o.Ctx, harness.Binary(o.T), slices.Insert(args, 1, "--config", on.ConfDir())...)
	cmd.Env = o.Environment()
	output, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		o.T.Fatal(err)
	}
	return string(output), cmd.ProcessState.ExitCode()
}

// asInManual rewrites the output of status to use the manual's host and directory names, and removes the table.
func (o *Operator) asInManual(status string) string {
	status, _, _ = strings.Cut(status, "\n\n")
	status = strings.ReplaceAll(status, "127.0.0.1:0->", "") // With Kerberos, a dial error has the local address too.
	for i, j := range o.Journals {
		status = regexp.MustCompile(`(?m)^(  next, on .*)`+j.RPC).ReplaceAllString(status, fmt.Sprint("${1}jn", i+1))
		status = strings.NewReplacer(j.RPC, fmt.Sprintf("jn%d:8485", i+1), strings.Replace(j.RPC, "localhost", "127.0.0.1", 1),
			fmt.Sprintf("jn%d:8485", i+1), j.Edits, "/data/1/journal").Replace(status)
	}
	for _, n := range o.NameNodes {
		status = strings.ReplaceAll(status, n.RPC, n.ID)
	}
	return joinSteps(status + "\n")
}

// joinSteps joins the steps that are the same on several nodes, as status does where the nodes have their edits at the
// same path.
func joinSteps(status string) string {
	for blocks := NextSteps.FindAllStringSubmatch(status, -1); len(blocks) > 0; {
		steps, old, on := blocks[0][2], "", []string{}
		for ; len(blocks) > 0 && blocks[0][2] == steps; blocks = blocks[1:] {
			old, on = old+blocks[0][0], append(on, blocks[0][1])
		}
		machines := english.WordSeries(on, "and")
		if strings.Contains(steps, "systemctl stop") {
			machines += ", one at a time"
		}
		if len(on) > 1 {
			status = strings.Replace(status, old, "  next, on "+machines+":\n"+steps, 1)
		}
	}
	return strings.TrimSuffix(status, "\n")
}

// NextSteps matches a group of steps in the output of status, and captures its hosts and commands.
var NextSteps = regexp.MustCompile(`(?m)^  next(?:, on (.*))?:\n((?:      .*\n)+)`)

// FollowAdvice recovers the cluster as docs/troubleshooting.md describes, and checks the result.
func (o *Operator) FollowAdvice() {
	o.T.Helper()
	o.Repair()
	o.RequireSuccess()
}

// FollowAdviceKeepingWriter follows the advice of status, and checks that the active NameNode was neither stopped nor
// restarted.
func (o *Operator) FollowAdviceKeepingWriter() {
	o.T.Helper()
	process := o.Writer.Process
	o.Repair()
	check(o.T, o.Write(1))
	if o.Writer.Process != process {
		o.T.Error("the steps have ended the active NameNode")
	}
	o.RequireSuccess()
}

// BeginRepair takes the first step of docs/troubleshooting.md, once for each outage.
func (o *Operator) BeginRepair() {
	if o.begun {
		return
	}
	o.begun = true
	o.ResumeControllers()
	if o.Active() == nil {
		o.Cite("troubleshooting.md#troubleshooting")
		o.StopZKFCs()
	}
}

// LeaveZKFCsRunning makes the operator skip the manual's first step, so that only status can have the ZKFCs stopped. Both ZKFCs
// are started, even if one of them then tries to activate a running standby.
func (o *Operator) LeaveZKFCsRunning() {
	o.begun = true
	o.ResumeControllers()
	for i := range o.NameNodes {
		if !harness.IsRunning(o.Controllers[i]) {
			check(o.T, o.StartController(i))
		}
		o.Await("the ZKFC listens", func() bool { return strings.Contains(o.Controllers[i].FullLog(), "IPC Server listener on") })
	}
}

// Repair runs the steps that status recommends and makes the decisions that it asks for, until status reports no problem.
func (o *Operator) Repair() {
	o.T.Helper()
	o.RepairUntil(func() bool { return false })
}

// RepairUntil is like Repair, but also ends as soon as isDone returns true.
func (o *Operator) RepairUntil(isDone func() bool) {
	o.T.Helper()
	o.BeginRepair()
	o.Cite("troubleshooting.md#troubleshooting")
	for steps, waits := 0, 0; steps < 18 && waits < 60; {
		if isDone() {
			return
		}
		if o.keptStopped != nil && o.Active() != nil {
			o.bootstrapPerManual(o.keptStopped)
		}
		text, ok := o.Status()
		if ok {
			o.startZKFCs(text)
			return
		}
		if strings.Contains(text, "journalnode status  # run this again when") {
			waits++
			time.Sleep(500 * time.Millisecond) // A node waits 5 s before it downloads a new gap.
		} else {
			steps++
		}
		if o.PasteSteps(text) {
			continue
		}
		if question := QuestionLine.FindStringSubmatch(text); question != nil {
			o.Answer(remedy.Section(question[2]), question[1], text)
		} else if !NextSteps.MatchString(text) {
			o.T.Fatal("status has neither a step nor a question")
		}
	}
	o.T.Fatal("status goes on and on")
}

var (
	// QuestionLine matches a question in the output of status, and captures its text and its section of the manual.
	QuestionLine = regexp.MustCompile(`(?m)^  decide: (.*) See (\S+)$`)
	notFormatted = regexp.MustCompile(
		`NameNode is not formatted|storage directory does not exist or is not accessible|VERSION \(Permission denied\)`)
	printedFix = regexp.MustCompile(`run '(chown .*)' as root`)
	// needsDecision matches the commands that only the manual may recommend.
	needsDecision = regexp.MustCompile(`-initializeSharedEdits -force|namenode -recover|--accept-loss`)
)

// PasteSteps pastes each group of steps in the output of status into a shell on each of its machines. It reports
// whether a step has told the operator to skip the rest.
func (o *Operator) PasteSteps(status string) (skipsRest bool) {
	o.T.Helper()
	o.T.Log("\n" + o.asInManual(status))
	if command := needsDecision.FindString(status); command != "" {
		o.T.Errorf("status recommends %s", command)
	}
	for _, block := range NextSteps.FindAllStringSubmatch(status, -1) {
		for _, machine := range o.machines(block[1]) {
			steps := block[2]
			if n := o.nameNodeAt(machine); n != nil && !o.KeepPlaceholders {
				steps = strings.ReplaceAll(steps, "OWN_DIR", n.Directory())
			}
			if o.keptStopped != nil && o.keptStopped.RPC == machine && !strings.Contains(steps, "stop "+remedy.ZKFCUnit) {
				continue
			}
			output := o.Paste(machine, steps)
			o.followNotes(machine, steps, output)
			if strings.Contains(steps, "If it starts, skip the rest") && Succeeded(output) {
				return true
			}
		}
	}
	return false
}

// followNotes does what the comments of the pasted steps and their output say.
func (o *Operator) followNotes(machine, steps, output string) {
	switch n := o.nameNodeAt(machine); {
	case strings.Contains(steps, "dmesg"), strings.Contains(steps, "df -h"):
		o.FixManually()
	case strings.Contains(output, "confirm that by adding "+diagnose.ConfirmZKFCs) && strings.Contains(steps, "add that to confirm"):
		o.Paste(machine, strings.Replace(steps, "fsck --repair", "fsck --repair "+diagnose.ConfirmZKFCs, 1))
	case Succeeded(output):
	case strings.Contains(steps, "if it does not start, 'journalnode check'"):
		output = o.Paste(machine, "journalnode check")
	case strings.Contains(steps, "look up its error") && notFormatted.MatchString(n.FullLog()):
		o.Cite("troubleshooting.md#namenode-is-not-formatted")
		o.answerNotFormatted(n)
	}
	if fix := printedFix.FindStringSubmatch(output); fix != nil {
		o.Paste(machine, fix[1])
	}
}

// machines returns the addresses of the JournalNodes and NameNodes that the text names, or the first JournalNode's
// address if it names none.
func (o *Operator) machines(on string) (all []string) {
	for _, j := range o.Journals {
		if strings.Contains(on, j.RPC) {
			all = append(all, j.RPC)
		}
	}
	for _, n := range o.NameNodes {
		if strings.Contains(on, n.RPC) || on == "each NameNode" {
			all = append(all, n.RPC)
		}
	}
	if len(all) == 0 {
		return []string{o.Journals[0].RPC}
	}
	return all
}

// StopIfRunning stops a NameNode, unless it has exited or was never started.
func StopIfRunning(n *hadoop.NameNode) {
	if harness.IsRunning(n.Process) {
		_ = n.Stop() // A NameNode without a quorum may exit with an error.
	}
}

var errorLine = regexp.MustCompile(`(?m)^.*(?:FATAL|ERROR|Exception: ).*$`)

// LastErrors returns the last errors in a NameNode's log.
func LastErrors(n *hadoop.NameNode) string {
	lines := errorLine.FindAllString(n.FullLog(), -1)
	return strings.Join(lines[max(len(lines)-4, 0):], "\n")
}

// RequireShown checks that one of the pasted commands has printed the text.
func (o *Operator) RequireShown(text string) {
	o.T.Helper()
	if !strings.Contains(o.shown, text) {
		o.T.Errorf("no command has shown %s", text)
	}
}

// RequireOutput runs a journalnode command with the first node's configuration, and checks the exit code and that the
// output contains all parts.
func (o *Operator) RequireOutput(code int, command string, parts ...string) {
	o.T.Helper()
	text, got := o.Run(o.Journals[0], strings.Fields(command)...)
	if got != code || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
		o.T.Errorf("%s ends with %d, want %d and %q:\n%s", command, got, code, parts, text)
	}
}
