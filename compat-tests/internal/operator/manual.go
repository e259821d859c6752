package operator

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// This file has the operator's access to the manual, and the manual's common steps.

// These are the systemd services in the runbook. gojn uses the same service name as the Java JournalNode in Hadoop's
// packages.
const (
	JournalNodeService = "hadoop-hdfs-journalnode"
	NameNodeService    = "hadoop-hdfs-namenode"
)

var (
	// RunbookBlock matches a shell block of the manual, and captures its name and commands.
	RunbookBlock = regexp.MustCompile("(?ms)^<!-- run: ([a-z-]+) -->\n```sh\n(.*?)^```$")
	// RunbookVariable matches the assignment of a shell variable, and captures its name.
	RunbookVariable = regexp.MustCompile(`(?m)^(?:export )?([A-Z_]+)=`)
)

// TroubleshootingPage returns the text of docs/troubleshooting.md.
func TroubleshootingPage(t *testing.T) string {
	return harness.ReadRepositoryFile(t, "docs/troubleshooting.md")
}

func (o *Operator) manual() string {
	text := o.Page
	for _, page := range []string{"fsck", "restore", "monitoring"} {
		text += harness.ReadRepositoryFile(o.T, "docs/"+page+".md")
	}
	return text
}

// Cite records the section of the manual on which the operator's next actions rest. TestCitedSectionsExist checks the name.
func (o *Operator) Cite(section string) {
	o.T.Helper()
	o.T.Log("the manual: " + section)
}

// ManualCommands returns the named shell block of the manual.
func (o *Operator) ManualCommands(name string) string {
	o.T.Helper()
	for _, block := range RunbookBlock.FindAllStringSubmatch(o.manual(), -1) {
		if block[1] == name {
			return strings.TrimSpace(block[2])
		}
	}
	o.T.Fatalf("the manual has no commands named %s", name)
	return ""
}

// WithNodeStopped runs commands that use the manual's function with_node_stopped.
func (o *Operator) WithNodeStopped(node, commands string, variables ...string) string {
	o.Cite("troubleshooting.md#stop-a-node")
	var working string
	for _, service := range []*Operator{o, o.Neighbor} {
		if service != nil && service.Active() != nil {
			working += " --journal " + service.JournalID()
		}
	}
	functions := o.ManualCommands("as-owner") + "\n" + o.ManualCommands("stop-node") + "\n"
	return o.Paste(node, functions+commands, append(variables, "WORKING="+cmp.Or(working, "none"))...)
}

// OnNameNode runs commands on a NameNode's host, with the manual's function and variables.
func (o *Operator) OnNameNode(n *hadoop.NameNode, commands string, variables ...string) string {
	variables = append(variables, "OWN_DIR="+n.Directory(), "SERVICE="+o.JournalID(), "ID="+n.ID, "NN="+n.RPC)
	return o.Paste(n.RPC, o.ManualCommands("as-owner")+"\n"+commands, variables...)
}

// StopZKFCs stops the ZKFCs, if there are any, in the manual's order.
func (o *Operator) StopZKFCs() {
	if !o.AutomaticFailover() {
		return
	}
	o.Cite("troubleshooting.md#stop-and-start-the-zkfcs")
	for _, n := range slices.Backward(o.activeFirst()) {
		o.Paste(n.RPC, o.ManualCommands("stop-zkfc"))
	}
}

// startZKFCs is the last step of a repair. It also checks that the output of status points out a stopped ZKFC.
func (o *Operator) startZKFCs(status string) {
	if !o.AutomaticFailover() {
		return
	}
	allRun := harness.IsRunning(o.Controllers[0]) && harness.IsRunning(o.Controllers[1])
	if !allRun && !strings.Contains(status, "NO AUTOMATIC FAILOVER") {
		o.T.Errorf("status does not mention the stopped ZKFC:\n%s", status)
	}
	o.Cite("troubleshooting.md#stop-and-start-the-zkfcs")
	for _, n := range o.activeFirst() {
		o.Paste(n.RPC, o.ManualCommands("start-zkfc"))
	}
}

// StopNameNodes stops the NameNodes that are running.
func (o *Operator) StopNameNodes() {
	for _, n := range o.NameNodes {
		StopIfRunning(n)
	}
}

// ActivatePerManual makes n active with the manual's commands.
func (o *Operator) ActivatePerManual(n *hadoop.NameNode) {
	if !o.AutomaticFailover() {
		o.OnNameNode(n, o.ManualCommands("activate"))
		return
	}
	o.Cite("troubleshooting.md#make-a-namenode-active")
	o.Paste(o.Other(n).RPC, o.ManualCommands("stop-zkfc"))
	o.Paste(n.RPC, o.ManualCommands("activate-by-zkfc"))
	o.Await(n.ID+" is active or has aborted", func() bool { return o.Active() == n || !n.Running() })
}

func (o *Operator) bootstrapPerManual(n *hadoop.NameNode) {
	o.keptStopped = nil
	if o.newestImage(n) < 0 {
		o.answerNotFormatted(n)
		return
	}
	output := o.OnNameNode(n, o.ManualCommands("bootstrap"))
	if !Succeeded(output) && regexp.MustCompile("Permission denied|Cannot remove current").MatchString(output) {
		o.Cite("troubleshooting.md#bootstrap-a-namenode")
		o.OnNameNode(n, o.ManualCommands("give-back")+"\n"+o.ManualCommands("bootstrap"))
	}
}

// answerNotFormatted follows the manual's section for a NameNode that has logged "NameNode is not formatted".
func (o *Operator) answerNotFormatted(n *hadoop.NameNode) {
	if o.newestImage(n) >= 0 {
		o.Cite("troubleshooting.md#namenode-is-not-formatted")
		o.OnNameNode(n, o.ManualCommands("give-back"))
		return
	}
	o.OnNameNode(n, o.ManualCommands("new-name-dir"))
}

// keepOnly makes n active, and bootstraps the other NameNode.
func (o *Operator) keepOnly(n *hadoop.NameNode) {
	o.ActivatePerManual(n)
	o.bootstrapPerManual(o.Other(n))
}

func (o *Operator) saveNamespacePerManual(n *hadoop.NameNode) {
	o.OnNameNode(n, o.ManualCommands("save"))
}

// copyEditsPerManual copies the other NameNode's segments into the directory of n.
func (o *Operator) copyEditsPerManual(n *hadoop.NameNode) {
	StopIfRunning(n)
	for _, file := range o.OwnEdits(o.Other(n)) {
		o.OnNameNode(n, "cp "+file+" .\n"+o.ManualCommands("copy-edits"), "FILE="+filepath.Base(file))
	}
}

// LastActive finds the NameNode that was active last, as the manual says.
func (o *Operator) LastActive() *hadoop.NameNode {
	o.Cite("troubleshooting.md#most-disks-were-lost")
	newest := func(n *hadoop.NameNode) (txid int64) {
		for _, file := range o.OwnEdits(n) {
			txid = max(txid, o.NumberIn(filepath.Base(file), `(\d+)\D*$`))
		}
		return txid
	}
	return slices.MaxFunc(o.NameNodes[:], func(a, b *hadoop.NameNode) int { return cmp.Compare(newest(a), newest(b)) })
}

// hasEditsAfter reports whether a NameNode's own directory has an edit after txid.
func (o *Operator) hasEditsAfter(n *hadoop.NameNode, txid int64) bool {
	return strings.Contains(o.OnNameNode(n, o.ManualCommands("later-edits"), fmt.Sprint("TXID=", txid)), " OP_")
}

// OwnEdits returns the paths of the segments in a NameNode's own directory.
func (o *Operator) OwnEdits(n *hadoop.NameNode) []string {
	return must(filepath.Glob(filepath.Join(n.Directory(), "current", "edits_*")))(o.T)
}

func (o *Operator) newestImage(n *hadoop.NameNode) int64 {
	images, _ := n.Images() // Its directory may be lost.
	return slices.Max(append(images, -1))
}

// nameNodeIn returns the first NameNode that text names.
func (o *Operator) nameNodeIn(text string) *hadoop.NameNode {
	return o.NameNodes[o.NumberIn(text, `NameNode nn(\d)`)-1]
}

// NumberIn returns the number that the first group of a regular expression matches in text.
func (o *Operator) NumberIn(text, expression string) int64 {
	o.T.Helper()
	match := regexp.MustCompile(expression).FindStringSubmatch(text)
	if match == nil {
		o.T.Fatalf("%q does not match %s", text, expression)
	}
	return must(strconv.ParseInt(match[1], 10, 64))(o.T)
}

var (
	// PageOutput matches a sample of status in the manual, and captures its name and text.
	PageOutput = regexp.MustCompile("(?ms)^<!-- status: ([a-z-]+) -->\n```\n(.*?)^```$")
	// variableParts matches the parts of the output that vary between runs.
	variableParts = regexp.MustCompile(`CID-\S+|\S+ at \S+ formatted|[\d.]+`)
)

// RequireStatusAsDocumented checks that status prints the named sample output of docs/troubleshooting.md. It retries
// for a while, because a node detects some faults only seconds after it starts.
func (o *Operator) RequireStatusAsDocumented(name string) {
	o.T.Helper()
	shown := PageOutput.FindAllStringSubmatch(o.Page, -1)
	i := slices.IndexFunc(shown, func(m []string) bool { return m[1] == name })
	for end := time.Now().Add(15 * time.Second); ; {
		text, _ := o.Status()
		text = o.asInManual(text)
		lacks := slices.IndexFunc(strings.Split(shown[i][2], "\n"), func(line string) bool {
			return slices.ContainsFunc(strings.Split(strings.TrimSpace(line), " ..."), func(part string) bool {
				return !strings.Contains(variableParts.ReplaceAllString(text, "N"), variableParts.ReplaceAllString(part, "N"))
			})
		})
		if lacks < 0 {
			return
		}
		if time.Now().After(end) {
			o.T.Errorf("status does not print line %d of the page's %s:\n%s", lacks+1, name, text)
			return
		}
	}
}
