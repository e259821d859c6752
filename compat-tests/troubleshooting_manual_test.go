package compat_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gojn/compat-tests/hadoop"
)

// This file has the operator's access to the manual, and the manual's common steps.

func (o *operator) manual() string {
	text := o.page
	for _, page := range []string{"fsck", "restore", "monitoring"} {
		text += readRepositoryFile(o.t, "docs/"+page+".md")
	}
	return text
}

var markup = regexp.MustCompile("[*`[]|\\]\\([^)]*\\)")

// cite records the sentence of the manual on which the operator's next action rests. The test fails if the manual lacks it.
func (o *operator) cite(sentence string) {
	o.t.Helper()
	plain := strings.Join(strings.Fields(markup.ReplaceAllString(o.manual(), "")), " ")
	if !strings.Contains(plain, sentence) {
		o.t.Errorf("the manual does not say: %s", sentence)
	}
	o.t.Log("the manual: " + sentence)
}

// manualCommands returns the named shell block of the manual.
func (o *operator) manualCommands(name string) string {
	o.t.Helper()
	for _, block := range runbookBlock.FindAllStringSubmatch(o.manual(), -1) {
		if block[1] == name {
			return strings.TrimSpace(block[2])
		}
	}
	o.t.Fatalf("the manual has no commands named %s", name)
	return ""
}

// withNodeStopped runs commands that use the manual's function with_node_stopped.
func (o *operator) withNodeStopped(node, commands string, variables ...string) string {
	o.cite("set WORKING to the journals whose NameNode is working")
	var working string
	for _, service := range []*operator{o, o.neighbor} {
		if service != nil && service.active() != nil {
			working += " --journal " + service.JournalID()
		}
	}
	functions := o.manualCommands("as-owner") + "\n" + o.manualCommands("stop-node") + "\n"
	return o.paste(node, functions+commands, append(variables, "WORKING="+cmp.Or(working, "none"))...)
}

// onNameNode runs commands on a NameNode's host, with the manual's function and variables.
func (o *operator) onNameNode(n *hadoop.NameNode, commands string, variables ...string) string {
	variables = append(variables, "OWN_DIR="+n.Directory(), "SERVICE="+o.JournalID(), "ID="+n.ID, "NN="+n.RPC)
	return o.paste(n.RPC, o.manualCommands("as-owner")+"\n"+commands, variables...)
}

func (o *operator) stopZKFCs() {
	if !o.AutomaticFailover() {
		return
	}
	o.cite("stop the ZKFCs before a repair, the active NameNode's last")
	for _, n := range slices.Backward(o.activeFirst()) {
		o.paste(n.RPC, o.manualCommands("stop-zkfc"))
	}
}

// startZKFCs is the last step of a repair. It also checks that the output of status points out a stopped ZKFC.
func (o *operator) startZKFCs(status string) {
	if !o.AutomaticFailover() {
		return
	}
	allRun := isRunning(o.Controllers[0]) && isRunning(o.Controllers[1])
	if !allRun && !strings.Contains(status, "NO AUTOMATIC FAILOVER") {
		o.t.Errorf("status does not mention the stopped ZKFC:\n%s", status)
	}
	o.cite("Start them again only when status exits with 0")
	for _, n := range o.activeFirst() {
		o.paste(n.RPC, o.manualCommands("start-zkfc"))
	}
}

func (o *operator) stopNameNodes() {
	for _, n := range o.NameNodes {
		stopIfRunning(n)
	}
}

func (o *operator) activatePerManual(n *hadoop.NameNode) {
	if !o.AutomaticFailover() {
		o.onNameNode(n, o.manualCommands("activate"))
		return
	}
	o.cite("stop the other NameNodes' ZKFCs, run this instead, and wait until the NameNode is active or has aborted")
	o.paste(o.other(n).RPC, o.manualCommands("stop-zkfc"))
	o.paste(n.RPC, o.manualCommands("activate-by-zkfc"))
	o.await(n.ID+" is active or has aborted", func() bool { return o.active() == n || !n.Running() })
}

func (o *operator) bootstrapPerManual(n *hadoop.NameNode) {
	o.keptStopped = nil
	if o.newestImage(n) < 0 {
		o.answerNotFormatted(n)
		return
	}
	output := o.onNameNode(n, o.manualCommands("bootstrap"))
	if !succeeded(output) && regexp.MustCompile("Permission denied|Cannot remove current").MatchString(output) {
		o.cite("If the directory is empty, or its files cannot be read or removed, see NameNode is not formatted.")
		o.onNameNode(n, o.manualCommands("give-back")+"\n"+o.manualCommands("bootstrap"))
	}
}

// answerNotFormatted follows the manual's section for a NameNode that has logged "NameNode is not formatted".
func (o *operator) answerNotFormatted(n *hadoop.NameNode) {
	if o.newestImage(n) >= 0 {
		o.cite("Give them back to the NameNode's user.")
		o.onNameNode(n, o.manualCommands("give-back"))
		return
	}
	o.cite("If the disk is new, make another NameNode active, and run this bootstrap")
	o.onNameNode(n, o.manualCommands("new-name-dir"))
}

// keepOnly makes n active, and bootstraps the other NameNode.
func (o *operator) keepOnly(n *hadoop.NameNode) {
	o.activatePerManual(n)
	o.bootstrapPerManual(o.other(n))
}

func (o *operator) saveNamespacePerManual(n *hadoop.NameNode) {
	o.onNameNode(n, o.manualCommands("save"))
}

// copyEditsPerManual copies the other NameNode's segments into the directory of n.
func (o *operator) copyEditsPerManual(n *hadoop.NameNode) {
	stopIfRunning(n)
	for _, file := range o.ownEdits(o.other(n)) {
		o.onNameNode(n, "cp "+file+" .\n"+o.manualCommands("copy-edits"), "FILE="+filepath.Base(file))
	}
}

func (o *operator) lastActive() *hadoop.NameNode {
	o.cite("That NameNode has the edits_ file with the highest txid in its current/.")
	newest := func(n *hadoop.NameNode) (txid int64) {
		for _, file := range o.ownEdits(n) {
			txid = max(txid, o.numberIn(filepath.Base(file), `(\d+)\D*$`))
		}
		return txid
	}
	return slices.MaxFunc(o.NameNodes[:], func(a, b *hadoop.NameNode) int { return cmp.Compare(newest(a), newest(b)) })
}

// hasEditsAfter reports whether a NameNode's own directory has an edit after txid.
func (o *operator) hasEditsAfter(n *hadoop.NameNode, txid int64) bool {
	return strings.Contains(o.onNameNode(n, o.manualCommands("later-edits"), fmt.Sprint("TXID=", txid)), " OP_")
}

func (o *operator) ownEdits(n *hadoop.NameNode) []string {
	return must(filepath.Glob(filepath.Join(n.Directory(), "current", "edits_*")))(o.t)
}

func (o *operator) newestImage(n *hadoop.NameNode) int64 {
	images, _ := n.Images() // Its directory may be lost.
	return slices.Max(append(images, -1))
}

// nameNodeIn returns the first NameNode that text names.
func (o *operator) nameNodeIn(text string) *hadoop.NameNode {
	return o.NameNodes[o.numberIn(text, `NameNode nn(\d)`)-1]
}

func (o *operator) numberIn(text, expression string) int64 {
	o.t.Helper()
	match := regexp.MustCompile(expression).FindStringSubmatch(text)
	if match == nil {
		o.t.Fatalf("%q does not match %s", text, expression)
	}
	return must(strconv.ParseInt(match[1], 10, 64))(o.t)
}
