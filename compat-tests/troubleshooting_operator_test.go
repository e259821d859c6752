package compat_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dustin/go-humanize/english"

	"gojn/compat-tests/hadoop"
	"gojn/internal/admin/remedy"
)

// An operator simulates a person who repairs a cluster using only journalnode status and the manual. If the tests have
// root, the operator works as root, and the daemons run as another user.
type operator struct {
	*pair
	incident
	page         string
	bin          string
	disks        []*smallDisk // one per JournalNode
	acknowledged []string
	writer       *hadoop.NameNode // the NameNode that the test writes to; the operator's decisions do not use it
	shown        string           // accumulated output of the pasted commands
	// fixManually performs a repair for which status cannot print a command, such as thawing a disk or freeing space.
	fixManually func()
	// asked lists the manual's section for each decision that status has left to the operator.
	asked []string
	// neighbor is another nameservice on the same nodes, or nil.
	neighbor *operator
	// keepPlaceholders, if set, leaves the placeholders in the printed steps unfilled.
	keepPlaceholders bool
	// isServiceUser makes the operator work as the daemons' user.
	isServiceUser bool
	// usesScripts is set if Hadoop's scripts run the daemons, and not systemd.
	usesScripts bool
	// startsInBackground makes the start of a NameNode return before the NameNode is ready.
	startsInBackground bool
	controllerStopped  time.Time // when the last ZKFC that may hold the lock was stopped
}

// An incident holds what the operator knows about one outage, apart from what the cluster shows.
type incident struct {
	// ranOn is the NameNode on which somebody has run a format, an initialization or a rollback. If that was to drop edits,
	// intended is set. If a NameNode has been active since, activeSince is set.
	ranOn                 *hadoop.NameNode
	intended, activeSince bool

	begun       bool             // the operator has taken the manual's first step
	chosen      *hadoop.NameNode // the NameNode that has the last edits, once the manual has identified it
	keptStopped *hadoop.NameNode // a NameNode that must not start before its bootstrap
}

// unstartedOperator returns an operator whose cluster is configured but not started.
func unstartedOperator(t *testing.T, ctx context.Context, site *hadoop.Site, options hadoop.ClusterOptions) *operator {
	options.NameNodes = hadoop.Properties{
		"dfs.namenode.num.extra.edits.retained": "0", "dfs.ha.log-roll.period": "-1", "dfs.journalnode.enable.sync": "true",
		"dfs.journalnode.sync.interval": "1000", "ipc.client.connect.max.retries": "1", "dfs.qjournal.write-txns.timeout.ms": "10000",
	}.With(options.NameNodes)
	return operatorOf(newPair(t, ctx, site, prepareSite(t, site, options)))
}

func operatorOf(p *pair) *operator {
	o := &operator{pair: p, page: troubleshootingPage(p.t), writer: p.NameNodes[0]}
	o.installCommands()
	return o
}

// newOperator starts a cluster in which each JournalNode has its own disk, and returns its operator.
func newOperator(t *testing.T, ctx context.Context, site *hadoop.Site) *operator {
	o := unstartedOperator(t, ctx, site, hadoop.ClusterOptions{})
	for _, j := range o.Journals {
		disk := newDiskOfSize(t, "ext4", "128m")
		o.disks, j.Edits = append(o.disks, disk), filepath.Join(disk.dir, "edits")
		check(t, site.GiveToDaemons(j.Edits))
		t.Cleanup(func() { // before the disk is unmounted
			_ = exec.Command("fsfreeze", "-u", disk.dir).Run() // fails unless the disk is still frozen
			if j.Process != nil {
				j.Kill()
			}
		})
	}
	o.begin(nil)
	return o
}

// begin formats and starts the cluster and activates the writer. The properties apply only to the NameNodes.
func (o *operator) begin(nameNodes hadoop.Properties) {
	o.startStandbys(nameNodes)
	o.activate(o.writer)
}

func (o *operator) startStandbys(nameNodes hadoop.Properties) {
	p, t, ctx := o.pair, o.t, o.ctx
	for _, j := range p.Journals {
		check(t, j.Configure(p.Properties()))
	}
	check(t, p.Reconfigure(nameNodes))
	check(t, p.StartJournals(ctx))
	check(t, o.writer.Format(ctx))
	check(t, p.StartNameNodes(ctx))
}

func troubleshootingPage(t *testing.T) string {
	return readRepositoryFile(t, "docs/troubleshooting.md")
}

func readRepositoryFile(t *testing.T, name string) string {
	return string(must(os.ReadFile(filepath.Join(must(hadoop.RepositoryRoot())(t), name)))(t))
}

func (o *operator) standby() *hadoop.NameNode { return o.other(o.writer) }

func (o *operator) other(n *hadoop.NameNode) *hadoop.NameNode {
	return o.NameNodes[1-slices.Index(o.NameNodes[:], n)]
}

// active returns the NameNode that reports itself as active, or nil.
func (o *operator) active() *hadoop.NameNode {
	for _, n := range o.NameNodes {
		if state, _ := n.State(); state == "active" {
			return n
		}
	}
	return nil
}

func (o *operator) activeFirst() []*hadoop.NameNode {
	first := cmp.Or(o.active(), o.NameNodes[0])
	return []*hadoop.NameNode{first, o.other(first)}
}

// write makes directories, and remembers those that were acknowledged.
func (o *operator) write(count int) error {
	for range count {
		path := fmt.Sprint("/d", time.Now().UnixNano())
		if err := o.writer.Mkdirs(o.ctx, path); err != nil {
			return err
		}
		o.acknowledged = append(o.acknowledged, path)
	}
	return nil
}

// writeAcrossRoll writes ten edits, rolls the edit log, and writes ten more.
func (o *operator) writeAcrossRoll() {
	o.t.Helper()
	check(o.t, o.write(10))
	check(o.t, o.writer.RollEdits(o.ctx))
	check(o.t, o.write(10))
}

// awaitAll waits until all three nodes have the last edit. The NameNode waits for only two, and the effect of a fault
// depends on whether a node lags.
func (o *operator) awaitAll() {
	o.t.Helper()
	journalSet{o.t, o.ctx, o.Journals}.awaitWritten(must(o.writer.LastTxID())(o.t), nodeA, nodeB, nodeC)
}

func (o *operator) requireAllEdits() {
	o.t.Helper()
	requirePaths(o.t, o.ctx, o.writer, o.acknowledged)
	o.t.Logf("%s has all %d acknowledged edits", o.writer.ID, len(o.acknowledged))
}

// status runs journalnode status with the first JournalNode's configuration. It returns the output and whether the
// command succeeded.
func (o *operator) status(flags ...string) (text string, ok bool) {
	o.t.Helper()
	args := append([]string{"status", "--timeout=5s", "--journal", o.JournalID()}, flags...)
	for _, j := range o.Journals { // in a real cluster all serve HTTP on the configured port
		args = append(args, "--url", "http://"+j.HTTP)
	}
	text, code := o.run(o.Journals[0], args...)
	if code != 0 && code != 1 {
		o.t.Fatalf("status ends with %d:\n%s", code, text)
	}
	return text, code == 0
}

// run runs a journalnode command with the given node's configuration.
func (o *operator) run(on *hadoop.JournalNode, args ...string) (text string, code int) {
	o.t.Helper()
	cmd := exec.CommandContext(o.ctx, journalnode(o.t), slices.Insert(args, 1, "--config", on.ConfDir())...)
	cmd.Env = o.Environment()
	output, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		o.t.Fatal(err)
	}
	return string(output), cmd.ProcessState.ExitCode()
}

// asInManual rewrites the output of status to use the manual's host and directory names, and removes the table.
func (o *operator) asInManual(status string) string {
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
	for blocks := nextSteps.FindAllStringSubmatch(status, -1); len(blocks) > 0; {
		steps, old, on := blocks[0][2], "", []string{}
		for ; len(blocks) > 0 && blocks[0][2] == steps; blocks = blocks[1:] {
			old, on = old+blocks[0][0], append(on, blocks[0][1])
		}
		machines := english.WordSeries(on, "and")
		if strings.Contains(steps, "systemctl stop") {
			machines += ", in turn"
		}
		if len(on) > 1 {
			status = strings.Replace(status, old, "  next, on "+machines+":\n"+steps, 1)
		}
	}
	return strings.TrimSuffix(status, "\n")
}

var nextSteps = regexp.MustCompile(`(?m)^  next(?:, on (.*))?:\n((?:      .*\n)+)`)

// followAdvice recovers the cluster as Troubleshooting says, and checks the result.
func (o *operator) followAdvice() {
	o.t.Helper()
	o.repair()
	o.requireSuccess()
}

// beginRepair takes the first step of Troubleshooting, once for each outage.
func (o *operator) beginRepair() {
	if o.begun {
		return
	}
	o.begun = true
	o.resumeControllers()
	if o.active() == nil {
		o.cite("With automatic failover, stop the ZKFCs if no NameNode is active.")
		o.stopZKFCs()
	}
}

// repair runs the steps that status recommends and makes the decisions that it asks for, until status reports no problem.
func (o *operator) repair() {
	o.t.Helper()
	o.beginRepair()
	o.cite("Check again, and repeat step 3 until the exit code is 0.")
	for range 14 {
		if o.keptStopped != nil && o.active() != nil {
			o.bootstrapPerManual(o.keptStopped)
		}
		text, ok := o.status()
		if ok {
			o.startZKFCs(text)
			return
		}
		o.pasteSteps(text)
		if question := questionLine.FindStringSubmatch(text); question != nil {
			o.answer(remedy.Section(question[2]), question[1], text)
		} else if !nextSteps.MatchString(text) {
			o.t.Fatal("status has neither a step nor a question")
		}
	}
	o.t.Fatal("status goes on and on")
}

var (
	questionLine = regexp.MustCompile(`(?m)^  decide: (.*) See (\S+)$`)
	notFormatted = regexp.MustCompile(`NameNode is not formatted|storage directory does not exist or is not accessible|VERSION \(Permission denied\)`)
	printedFix   = regexp.MustCompile(`run '(chown .*)' as root`)
	// needsDecision matches the commands that only the manual may recommend.
	needsDecision = regexp.MustCompile(`-initializeSharedEdits -force|namenode -recover|--accept-loss`)
)

// pasteSteps pastes each group of steps in the output of status into a shell on each of its machines.
func (o *operator) pasteSteps(status string) {
	o.t.Helper()
	o.t.Log("\n" + o.asInManual(status))
	if command := needsDecision.FindString(status); command != "" {
		o.t.Errorf("status recommends %s", command)
	}
	for _, block := range nextSteps.FindAllStringSubmatch(status, -1) {
		for _, machine := range o.machines(block[1]) {
			steps := block[2]
			if n := o.nameNodeAt(machine); n != nil && !o.keepPlaceholders {
				steps = strings.ReplaceAll(steps, "OWN_DIR", n.Directory())
			}
			if o.keptStopped != nil && o.keptStopped.RPC == machine {
				continue
			}
			o.followNotes(machine, steps, o.paste(machine, steps))
		}
	}
}

// followNotes does what the comments of the pasted steps and their output say.
func (o *operator) followNotes(machine, steps, output string) {
	switch n := o.nameNodeAt(machine); {
	case strings.Contains(steps, "dmesg"), strings.Contains(steps, "df -h"):
		o.fixManually()
	case succeeded(output):
	case strings.Contains(steps, "if it does not start, 'journalnode check'"):
		output = o.paste(machine, "journalnode check")
	case strings.Contains(steps, "look up its error") && notFormatted.MatchString(n.FullLog()):
		o.cite(notFormatted.FindString(n.FullLog()))
		o.answerNotFormatted(n)
	}
	if fix := printedFix.FindStringSubmatch(output); fix != nil {
		o.paste(machine, fix[1])
	}
}

// machines returns the addresses of the JournalNodes and NameNodes that the text names, or the first JournalNode's
// address if it names none.
func (o *operator) machines(on string) (all []string) {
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

func stopIfRunning(n *hadoop.NameNode) {
	if isRunning(n.Process) {
		_ = n.Stop() // A NameNode without a quorum may exit with an error.
	}
}

var errorLine = regexp.MustCompile(`(?m)^.*(?:FATAL|ERROR|Exception: ).*$`)

func lastErrors(n *hadoop.NameNode) string {
	lines := errorLine.FindAllString(n.FullLog(), -1)
	return strings.Join(lines[max(len(lines)-4, 0):], "\n")
}
