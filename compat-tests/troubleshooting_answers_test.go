package compat_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/internal/admin/remedy"
)

// answer makes a decision that status has left to the operator, by following the given section of the manual.
func (o *operator) answer(section remedy.Section, question, status string) {
	o.t.Helper()
	again := slices.Contains(o.asked, string(section))
	o.asked = append(o.asked, string(section))
	switch section {
	case remedy.StopNode:
		o.cite("stop the ZKFCs and the NameNodes of that nameservice, and run status again")
		o.stopZKFCs()
		o.stopNameNodes()
	case remedy.RestartNameNode:
		o.answerRestart(question)
	case remedy.SaveNamespace:
		o.cite("Leave safe mode only if you have entered it.")
		o.onNameNode(o.nameNodeIn(question), `hdfs dfsadmin -fs "hdfs://$NN" -safemode leave`)
	case remedy.Bootstrap:
		if n := o.activeFirst()[1]; !n.Running() {
			o.cite("The active NameNode has all edits that you want to keep.")
			o.bootstrapPerManual(n)
		}
	case remedy.NotFetched:
		o.cite("A node downloads missing segments only with dfs.journalnode.enable.sync")
		node := o.nodeAt(o.machines(question)[0])
		check(o.t, node.Configure(o.Properties().With(hadoop.Properties{"dfs.journalnode.enable.sync": "true"})))
		o.withNodeStopped(node.RPC, "with_node_stopped true")
	case remedy.HighPromise:
		o.answerHighPromise(o.nodeAt(o.machines(question)[0]))
	case remedy.OldList:
		o.cite("correct the site files, and fail over before you restart an active NameNode")
		o.onNameNode(o.active(), `hdfs haadmin -failover "$ID" `+o.other(o.active()).ID)
	case remedy.Format:
		o.answerFormat(strings.Contains(question, "all changes since the format"))
	case remedy.OtherCluster:
		o.cite("bootstrap a NameNode that was formatted by mistake")
		o.keepOnly(o.other(o.ranOn))
	case remedy.Reinitialize:
		o.initializeAgain()
	case remedy.AfterInitialize:
		o.answerAfterInitialization()
	case remedy.LostDisks:
		o.answerLostDisks(question)
	case remedy.LastEdits:
		o.answerLastEdits(question, again)
	case remedy.MissingSegments:
		o.answerMissingSegments(o.numberIn(question, `txids \d+-(\d+)`))
	case remedy.RefusedStart:
		o.answerRefusal(status)
	case remedy.StandbyAhead:
		o.answerStandbyAhead(o.nameNodeIn(question), o.numberIn(status, `has applied txid (\d+)`))
	case remedy.Overlap:
		o.answerOverlap(question, regexp.MustCompile(`edits_\d+-\d+`).FindString(status))
	case remedy.CannotRead:
		o.cite("The standby then catches up without a restart.")
		time.Sleep(2 * time.Second)
	case remedy.Diverged:
		o.answerDiverged(o.machines(question))
	default:
		o.t.Fatalf("no answer to: %s", question)
	}
}

func (o *operator) answerRestart(question string) {
	if strings.Contains(question, "wait for it") {
		o.cite("it has no segment open and may not report its state: wait for it")
		time.Sleep(2 * time.Second)
		return
	}
	o.cite("During a rolling upgrade, start it with the same release and options as before.")
	o.paste(o.nameNodeIn(question).RPC, "systemctl restart "+nameNodeService)
}

func (o *operator) answerHighPromise(node *hadoop.JournalNode) {
	o.cite("Stop the ZKFCs and the NameNodes of all journals on these nodes.")
	o.stopZKFCs()
	o.stopNameNodes()
	o.cite("Stop other JournalNodes until a bare majority is left that includes this node. 3. Make a NameNode active.")
	other := o.Journals[(slices.Index(o.Journals, node)+1)%len(o.Journals)]
	o.paste(other.RPC, "systemctl stop "+runbookService)
	o.activatePerManual(o.NameNodes[0])
}

func (o *operator) answerFormat(discardsEdits bool) {
	o.cite("Stop the ZKFCs and all NameNodes of this nameservice.")
	o.stopZKFCs()
	o.stopNameNodes()
	if o.intended {
		o.cite("If the format was intended, make the formatted NameNode active, and bootstrap the others.")
		o.activatePerManual(o.ranOn)
		if strings.Contains(o.ranOn.FullLog(), "Can't start a log segment at txid 1:") {
			o.cite("In that case format once more, as the NameNode's user.")
			o.onNameNode(o.ranOn, `as_owner "$OWN_DIR" hdfs namenode -format -force`)
		}
		o.keepOnly(o.ranOn)
		return
	}
	o.cite("keep it stopped until you have made the other one active, and then bootstrap it")
	o.keptStopped = o.ranOn
	if !discardsEdits {
		o.cite("If the format was a mistake, run undo-format on one stopped node that has a copy.")
		o.withNodeStopped(o.Journals[0].RPC, o.manualCommands("undo"))
		return
	}
	o.cite("To discard them, add --accept-loss, and run the command on one node after the other.")
	for _, j := range o.Journals {
		o.withNodeStopped(j.RPC, o.manualCommands("undo")+" --accept-loss")
	}
}

func (o *operator) initializeAgain() {
	o.cite("Stop the ZKFCs and the NameNodes, and start all JournalNodes.")
	o.stopZKFCs()
	o.stopNameNodes()
	o.ranOn = o.lastActive()
	o.chosen = o.ranOn
	o.cite("Copy missing files from the other NameNode")
	o.copyEditsPerManual(o.ranOn)
	o.cite("Run this there. Then make that NameNode active, and follow status.")
	o.onNameNode(o.ranOn, o.manualCommands("initialize"))
	o.activatePerManual(o.ranOn)
}

func (o *operator) answerAfterInitialization() {
	switch {
	case o.chosen != nil: // It has brought all edits into the new journal.
		o.cite("No NameNode has such edits. Start the NameNodes, and make one active.")
		o.activatePerManual(o.chosen)
		o.paste(o.other(o.chosen).RPC, "systemctl start "+nameNodeService)
	case o.intended:
		o.cite("Make the NameNode that has initialized the journal active, and bootstrap the others.")
		o.keepOnly(o.ranOn)
	case !o.activeSince:
		o.cite("Make the NameNode that was active last active, even if another one has initialized the journal")
		o.activateChosen(o.lastActive())
	default:
		o.cite("Undo the format with --accept-loss, which discards the edits since the initialization.")
		o.answerFormat(true)
		o.keepOnly(o.other(o.ranOn))
	}
}

func (o *operator) answerLostDisks(question string) {
	o.cite("Stop the ZKFCs and the NameNodes.")
	o.stopZKFCs()
	for _, n := range o.NameNodes {
		if n.Running() && o.newestImage(o.other(n)) < 0 {
			o.cite("If that directory is lost too, first save the namespace of the standby")
			o.saveNamespacePerManual(n)
			o.chosen = n
		}
	}
	o.stopNameNodes()
	if !strings.Contains(question, "allowed to vote") {
		o.cite("Start only the NameNode that was active last, and make it active.")
		o.activateChosen(cmp.Or(o.chosen, o.lastActive()))
		return
	}
	o.cite("For as long as status names a node that must be allowed to vote, run allow-vote on that node.")
	command := o.manualCommands("allow-vote")
	if strings.Contains(question, "do you accept the loss") {
		o.cite("Add --accept-loss only if status asks whether you accept the loss.")
		command += " --accept-loss"
	}
	o.paste(o.machines(question)[0], command)
}

// activateChosen activates the NameNode that has the last edits.
func (o *operator) activateChosen(n *hadoop.NameNode) {
	o.chosen = n
	o.activatePerManual(n)
	if o.active() != n && strings.Contains(n.FullLog(), "gap in the edit log") {
		o.cite("If the NameNode reports a gap in the edit log, another NameNode wrote the missing txids. Copy the files that contain them.")
		o.copyEditsPerManual(n)
		o.activatePerManual(n)
	}
}

func (o *operator) answerLastEdits(question string, again bool) {
	o.cite("Stop the NameNodes. Copy that NameNode's dfs.namenode.name.dir to each node that status names")
	o.stopNameNodes()
	flags := ""
	if again {
		o.cite("If status then asks again, add --accept-loss")
		flags = " --accept-loss"
	}
	for _, node := range o.machines(question) {
		o.repairFrom(node, o.lastActive(), flags)
	}
}

// repairFrom repairs a node from a copy of a NameNode's directory, which only the operator can read.
func (o *operator) repairFrom(node string, n *hadoop.NameNode, flags string) {
	o.withNodeStopped(node, "cp -r "+n.Directory()+" copy\n"+o.manualCommands("repair-from")+flags, "NAME_DIR=copy")
}

func (o *operator) answerMissingSegments(last int64) {
	for _, n := range o.NameNodes {
		if o.newestImage(n) < last {
			continue
		}
		o.cite("A NameNode has a later fsimage_. Make it active, and bootstrap each NameNode that has none.")
		o.activatePerManual(n)
		if o.newestImage(o.other(n)) < last {
			o.bootstrapPerManual(o.other(n))
		} else {
			o.paste(o.other(n).RPC, "systemctl start "+nameNodeService)
		}
		return
	}
	for _, n := range o.NameNodes {
		if slices.ContainsFunc(o.ownEdits(n), func(file string) bool { return strings.HasSuffix(file, fmt.Sprintf("-%019d", last)) }) {
			o.cite("A NameNode or a backup has the segments. Repair one node from it.")
			o.repairFrom(o.Journals[0].RPC, n, "")
			return
		}
	}
	o.cite("No copy exists, so the edits are lost. Restore a backup, or give up those edits.")
	o.giveUpEdits()
}

func (o *operator) giveUpEdits() {
	o.stopZKFCs()
	o.stopNameNodes()
	n := o.lastActive()
	commands := "{ " + o.manualCommands("recover") + "; } <<<Y"
	var variables []string
	if o.Realm != nil {
		o.cite("-recover does not log in by itself")
		commands = o.manualCommands("namenode-login") + "\n" + commands
		variables = []string{"NN_KEYTAB=" + o.Realm.Keytab("nn"), "NN_PRINCIPAL=nn/localhost"}
	}
	o.cite("Run this, and confirm with Y. Then make that NameNode active, and bootstrap the others.")
	o.onNameNode(n, commands, variables...)
	o.keepOnly(n)
}

func (o *operator) answerRefusal(status string) {
	first := o.numberIn(status, `segment at txid (\d+)`)
	refused := o.NameNodes[slices.IndexFunc(o.NameNodes[:], func(n *hadoop.NameNode) bool {
		return strings.Contains(n.FullLog(), fmt.Sprint("Can't start a log segment at txid ", first))
	})]
	switch {
	case refused == o.chosen:
		o.cite("If the nodes have refused the NameNode, allow the gap.")
	case strings.Contains(status, discardedEdits), strings.Contains(status, laterCTime):
		o.cite("Make the NameNode that rolled back active, and bootstrap this one.")
		o.keepOnly(o.ranOn)
		return
	case strings.Contains(status, replacedEdits):
		o.cite("Choose the edits to keep.")
		o.answerAfterInitialization()
		return
	case strings.Contains(status, notRecovered) && (o.newestImage(refused) >= first-1 || o.hasEditsAfter(refused, first-2)):
		o.cite("If the txid is in its fsimage or its own edits, allow the gap.")
	default:
		o.cite("start it again, and make it active")
		o.activatePerManual(refused)
		return
	}
	o.cite("Set TXID to the first txid in the message, and run allow-gap on each node. Then make that NameNode active")
	for _, j := range o.Journals {
		o.paste(j.RPC, o.manualCommands("allow-gap"), fmt.Sprint("TXID=", first))
	}
	o.activatePerManual(refused)
}

func (o *operator) answerStandbyAhead(standby *hadoop.NameNode, txid int64) {
	other := o.other(standby)
	o.cite("Stop the ZKFCs. If the standby's edits were discarded")
	o.stopZKFCs()
	if o.intended {
		o.cite("make the other NameNode active, and bootstrap the standby")
		o.keepOnly(other)
		return
	}
	o.cite("Save the standby's namespace before anything stops it. 2. Stop the other NameNodes")
	o.saveNamespacePerManual(standby)
	stopIfRunning(other)
	o.cite("Make the NameNode that has printed the highest txid active, or the standby if none has printed an edit.")
	if o.hasEditsAfter(other, txid) {
		o.activateChosen(other)
	} else {
		o.activateChosen(standby)
	}
	if _, refusal, refused := strings.Cut(o.chosen.FullLog(), "Can't start a log "); refused {
		o.cite("If it aborts, read its log. If the nodes have refused it, allow the gap as above.")
		o.answerRefusal(refusal)
	}
}

func (o *operator) answerOverlap(question, older string) {
	onHolders := func(name string) {
		for _, node := range o.machines(question) {
			o.withNodeStopped(node, o.manualCommands(name), "OLDER="+filepath.Join(o.nodeAt(node).Current(o.JournalID()), older),
				fmt.Sprint("TXID=", o.numberIn(question, `txids (\d+)`)-1))
		}
	}
	o.cite("Stop the ZKFCs and the other NameNodes")
	o.stopZKFCs()
	if active := o.active(); active != nil {
		stopIfRunning(o.other(active))
		o.cite("Save the namespace of the active NameNode, and bootstrap the others.")
		o.saveNamespacePerManual(active)
		o.bootstrapPerManual(o.other(active))
		onHolders("move-older")
		return
	}
	o.stopNameNodes()
	o.cite("run this on each node in place of steps 2 and 3. Then make the NameNode that was active last active, and bootstrap the others.")
	onHolders("cut-older")
	o.keepOnly(o.lastActive())
}

// answerDiverged discards what the active NameNode has written to the given nodes, which the test has made the shorter log.
func (o *operator) answerDiverged(discarded []string) {
	o.cite("Otherwise keep the one whose operations are harder to repeat.")
	keep := o.Journals[slices.IndexFunc(o.Journals, func(j *hadoop.JournalNode) bool { return !slices.Contains(discarded, j.RPC) })]
	wrong := o.active()
	o.cite("Stop the ZKFCs, the NameNodes, and all nodes whose edit log you want to discard.")
	o.stopZKFCs()
	o.stopNameNodes()
	for _, command := range []string{"systemctl stop " + runbookService, o.manualCommands("history-of"), "systemctl start " + runbookService} {
		for _, node := range discarded {
			o.paste(node, command, "KEEP="+keep.RPC)
		}
	}
	o.cite("Make the other NameNode active. Then bootstrap the first")
	o.keepOnly(o.other(wrong))
}
