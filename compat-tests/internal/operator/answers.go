package operator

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

// Answer makes a decision that status has left to the operator, by following the given section of the manual.
func (o *Operator) Answer(section remedy.Section, question, status string) {
	o.T.Helper()
	again := slices.Contains(o.Asked, string(section))
	o.Asked = append(o.Asked, string(section))
	switch section {
	case remedy.StopNode:
		o.Cite("stop the ZKFCs and the NameNodes of that nameservice, and run status again")
		o.StopZKFCs()
		o.StopNameNodes()
	case remedy.RestartNameNode:
		o.answerRestart(question)
	case remedy.SaveNamespace:
		o.Cite("Leave safe mode only if you have entered it.")
		o.OnNameNode(o.nameNodeIn(question), `hdfs dfsadmin -fs "hdfs://$NN" -safemode leave`)
	case remedy.Bootstrap:
		if n := o.activeFirst()[1]; !n.Running() {
			o.Cite("The active NameNode has all edits that you want to keep.")
			o.bootstrapPerManual(n)
		}
	case remedy.NotFetched:
		o.Cite("A node downloads missing segments only with dfs.journalnode.enable.sync")
		node := o.nodeAt(o.machines(question)[0])
		check(o.T, node.Configure(o.Properties().With(hadoop.Properties{"dfs.journalnode.enable.sync": "true"})))
		o.WithNodeStopped(node.RPC, "with_node_stopped true")
	case remedy.HighPromise:
		o.answerHighPromise(o.nodeAt(o.machines(question)[0]))
	case remedy.OldList:
		o.Cite("correct the site files, and restart that NameNode. Fail over before you restart an active NameNode")
		n := o.nameNodeIn(status)
		if n == o.Active() {
			o.OnNameNode(n, `hdfs haadmin -failover "$ID" `+o.Other(n).ID)
		}
		o.Paste(n.RPC, "systemctl restart "+NameNodeService)
	case remedy.Format:
		o.AnswerFormat(strings.Contains(question, "all changes since the format"))
	case remedy.OtherCluster:
		o.Cite("bootstrap a NameNode that was formatted by mistake")
		o.keepOnly(o.Other(o.RanOn))
	case remedy.NotFormatted:
		o.Cite("If all of them are lost, initialize the journal again.")
		o.Answer(remedy.Reinitialize, question, status)
	case remedy.ActiveAhead:
		o.Cite("take steps 1, 3 and 4 of Most disks were lost without running status in between")
		o.answerLostDisks("")
	case remedy.Reinitialize:
		o.initializeAgain()
	case remedy.AfterInitialize:
		o.answerAfterInitialization()
	case remedy.LostDisks:
		o.answerLostDisks(question)
	case remedy.LastEdits:
		o.answerLastEdits(question, again)
	case remedy.MissingSegments:
		o.answerMissingSegments(o.NumberIn(question, `txids \d+-(\d+)`))
	case remedy.RefusedStart:
		o.answerRefusal(status)
	case remedy.StandbyAhead:
		o.answerStandbyAhead(o.nameNodeIn(question), o.NumberIn(status, `has applied txid (\d+)`))
	case remedy.Overlap:
		o.answerOverlap(question, regexp.MustCompile(`edits_\d+-\d+`).FindString(status))
	case remedy.CannotRead:
		o.Cite("The standby then catches up without a restart.")
		time.Sleep(2 * time.Second)
	case remedy.Diverged:
		o.answerDiverged(o.machines(question))
	default:
		o.T.Fatalf("no answer to: %s", question)
	}
}

func (o *Operator) answerRestart(question string) {
	if strings.Contains(question, "wait for it") {
		o.Cite("it has no segment open and may not report its state: wait for it")
		time.Sleep(2 * time.Second)
		return
	}
	o.Cite("During a rolling upgrade, start it with the same release and options as before.")
	o.Paste(o.nameNodeIn(question).RPC, "systemctl restart "+NameNodeService)
}

func (o *Operator) answerHighPromise(node *hadoop.JournalNode) {
	o.Cite("Stop the ZKFCs and the NameNodes of all journals on these nodes.")
	o.StopZKFCs()
	o.StopNameNodes()
	o.Cite("Stop other JournalNodes until a bare majority is left that includes this node. 3. Make a NameNode active.")
	other := o.Journals[(slices.Index(o.Journals, node)+1)%len(o.Journals)]
	o.Paste(other.RPC, "systemctl stop "+JournalNodeService)
	o.ActivatePerManual(o.NameNodes[0])
}

// AnswerFormat follows the manual after a format. If discardsEdits is set, an undo drops the edits written since.
func (o *Operator) AnswerFormat(discardsEdits bool) {
	o.Cite("Stop the ZKFCs and all NameNodes of this nameservice.")
	o.StopZKFCs()
	o.StopNameNodes()
	if o.Intended {
		o.Cite("If the format was intended, make the formatted NameNode active, and bootstrap the others.")
		o.ActivatePerManual(o.RanOn)
		if strings.Contains(o.RanOn.FullLog(), "Can't start a log segment at txid 1:") {
			o.Cite("In that case format once more, as the NameNode's user.")
			o.OnNameNode(o.RanOn, `as_owner "$OWN_DIR" hdfs namenode -format -force`)
		}
		o.keepOnly(o.RanOn)
		return
	}
	o.Cite("keep it stopped until you have made the other one active, and then bootstrap it")
	o.keptStopped = o.RanOn
	if !discardsEdits {
		o.Cite("If the format was a mistake, run undo-format on one stopped node that has a copy.")
		o.WithNodeStopped(o.Journals[0].RPC, o.ManualCommands("undo"))
		return
	}
	o.Cite("To discard them, add --accept-loss, and run the command on one node after the other.")
	for _, j := range o.Journals {
		o.WithNodeStopped(j.RPC, o.ManualCommands("undo")+" --accept-loss")
	}
}

func (o *Operator) initializeAgain() {
	o.Cite("Stop the ZKFCs and the NameNodes, and start all JournalNodes.")
	o.StopZKFCs()
	o.StopNameNodes()
	o.RanOn = o.LastActive()
	o.chosen = o.RanOn
	o.Cite("Copy missing files from the other NameNode")
	o.copyEditsPerManual(o.RanOn)
	o.Cite("Run this there. Then make that NameNode active, and follow status.")
	o.OnNameNode(o.RanOn, o.ManualCommands("initialize"))
	o.ActivatePerManual(o.RanOn)
}

func (o *Operator) answerAfterInitialization() {
	switch {
	case o.chosen != nil: // It has brought all edits into the new journal.
		o.Cite("No NameNode has such edits. Start the NameNodes, and make one active.")
		o.ActivatePerManual(o.chosen)
		o.Paste(o.Other(o.chosen).RPC, "systemctl start "+NameNodeService)
	case o.Intended:
		o.Cite("Make the NameNode that has initialized the journal active, and bootstrap the others.")
		o.keepOnly(o.RanOn)
	case !o.ActiveSince:
		o.Cite("Make the NameNode that was active last active, even if another one has initialized the journal")
		o.ActivateChosen(o.LastActive())
	default:
		o.Cite("Undo the format with --accept-loss, which discards the edits since the initialization.")
		o.AnswerFormat(true)
		o.keepOnly(o.Other(o.RanOn))
	}
}

func (o *Operator) answerLostDisks(question string) {
	o.Cite("Stop the ZKFCs and the NameNodes.")
	o.StopZKFCs()
	for _, n := range o.NameNodes {
		if n.Running() && o.newestImage(o.Other(n)) < 0 {
			o.Cite("If that directory is lost too, first save the namespace of the standby")
			o.saveNamespacePerManual(n)
			o.chosen = n
		}
	}
	o.StopNameNodes()
	if !strings.Contains(question, "allowed to vote") {
		o.Cite("Start only the NameNode that was active last, and make it active.")
		o.ActivateChosen(cmp.Or(o.chosen, o.LastActive()))
		return
	}
	o.Cite("For as long as status names a node that must be allowed to vote, run allow-vote on that node.")
	command := o.ManualCommands("allow-vote")
	if strings.Contains(question, "do you accept the loss") {
		o.Cite("Add --accept-loss only if status asks whether you accept the loss.")
		command += " --accept-loss"
	}
	o.Paste(o.machines(question)[0], command)
}

// ActivateChosen activates the NameNode that has the last edits.
func (o *Operator) ActivateChosen(n *hadoop.NameNode) {
	o.chosen = n
	o.ActivatePerManual(n)
	if o.Active() != n && strings.Contains(n.FullLog(), "gap in the edit log") {
		o.Cite("If the NameNode reports a gap in the edit log, another NameNode wrote the missing txids. Copy the files that contain them.")
		o.copyEditsPerManual(n)
		o.ActivatePerManual(n)
	}
}

func (o *Operator) answerLastEdits(question string, again bool) {
	o.Cite("Stop the ZKFCs and the NameNodes. Copy that NameNode's dfs.namenode.name.dir to each node that status names")
	o.StopZKFCs()
	o.StopNameNodes()
	flags := ""
	if again {
		o.Cite("If status then asks again, add --accept-loss")
		flags = " --accept-loss"
	}
	for _, node := range o.machines(question) {
		o.repairFrom(node, o.LastActive(), flags)
	}
}

// repairFrom repairs a node from a copy of a NameNode's directory, which only the operator can read.
func (o *Operator) repairFrom(node string, n *hadoop.NameNode, flags string) {
	o.WithNodeStopped(node, "cp -r "+n.Directory()+" copy\n"+o.ManualCommands("repair-from")+flags, "NAME_DIR=copy")
}

func (o *Operator) answerMissingSegments(last int64) {
	for _, n := range o.NameNodes {
		if o.newestImage(n) < last {
			continue
		}
		o.Cite("A NameNode has a later fsimage_. Make it active, and bootstrap each NameNode that has none.")
		o.ActivatePerManual(n)
		if o.newestImage(o.Other(n)) < last {
			o.bootstrapPerManual(o.Other(n))
		} else {
			o.Paste(o.Other(n).RPC, "systemctl start "+NameNodeService)
		}
		return
	}
	for _, n := range o.NameNodes {
		if slices.ContainsFunc(o.OwnEdits(n), func(file string) bool { return strings.HasSuffix(file, fmt.Sprintf("-%019d", last)) }) {
			o.Cite("A NameNode or a backup has the segments. Repair one node from it.")
			o.repairFrom(o.Journals[0].RPC, n, "")
			return
		}
	}
	o.Cite("No copy exists, so the edits are lost. Restore a backup, or give up those edits.")
	o.giveUpEdits()
}

func (o *Operator) giveUpEdits() {
	o.StopZKFCs()
	o.StopNameNodes()
	n := o.LastActive()
	commands := "{ " + o.ManualCommands("recover") + "; } <<<Y"
	var variables []string
	if o.Realm != nil {
		o.Cite("-recover does not log in by itself")
		commands = o.ManualCommands("namenode-login") + "\n" + commands
		variables = []string{"NN_KEYTAB=" + o.Realm.Keytab("nn"), "NN_PRINCIPAL=nn/localhost"}
	}
	o.Cite("Run this, and confirm with Y. Then make that NameNode active, and bootstrap the others.")
	o.OnNameNode(n, commands, variables...)
	o.keepOnly(n)
}

func (o *Operator) answerRefusal(status string) {
	first := o.NumberIn(status, `segment at txid (\d+)`)
	refused := o.NameNodes[slices.IndexFunc(o.NameNodes[:], func(n *hadoop.NameNode) bool {
		return strings.Contains(n.FullLog(), fmt.Sprint("Can't start a log segment at txid ", first))
	})]
	switch {
	case refused == o.chosen:
		o.Cite("If the nodes have refused the NameNode, allow the gap.")
	case strings.Contains(status, DiscardedEdits), strings.Contains(status, LaterCTime):
		o.Cite("Make the NameNode that rolled back active, and bootstrap this one.")
		o.keepOnly(o.RanOn)
		return
	case strings.Contains(status, ReplacedEdits):
		o.Cite("Choose the edits to keep.")
		o.answerAfterInitialization()
		return
	case strings.Contains(status, NotRecovered) && (o.newestImage(refused) >= first-1 || o.hasEditsAfter(refused, first-2)):
		o.Cite("If the txid is in its fsimage or its own edits, allow the gap.")
	default:
		o.Cite("start it again, and make it active")
		o.ActivatePerManual(refused)
		return
	}
	o.Cite("Set TXID to the first txid in the message, and run allow-gap on each node. Then make that NameNode active")
	for _, j := range o.Journals {
		o.Paste(j.RPC, o.ManualCommands("allow-gap"), fmt.Sprint("TXID=", first))
	}
	o.ActivatePerManual(refused)
}

func (o *Operator) answerStandbyAhead(standby *hadoop.NameNode, txid int64) {
	other := o.Other(standby)
	o.Cite("Stop the ZKFCs. If the standby's edits were discarded")
	o.StopZKFCs()
	if o.Intended {
		o.Cite("make the other NameNode active, and bootstrap the standby")
		o.keepOnly(other)
		return
	}
	o.Cite("Save the standby's namespace before anything stops it. 2. Stop the other NameNodes")
	o.saveNamespacePerManual(standby)
	StopIfRunning(other)
	o.Cite("Make the NameNode that has printed the highest txid active, or the standby if none has printed an edit.")
	if o.hasEditsAfter(other, txid) {
		o.ActivateChosen(other)
	} else {
		o.ActivateChosen(standby)
	}
	if _, refusal, refused := strings.Cut(o.chosen.FullLog(), "Can't start a log "); refused {
		o.Cite("If it aborts, read its log. If the nodes have refused it, allow the gap as above.")
		o.answerRefusal(refusal)
	}
}

func (o *Operator) answerOverlap(question, older string) {
	onHolders := func(name string) {
		for _, node := range o.machines(question) {
			o.WithNodeStopped(node, o.ManualCommands(name), "OLDER="+filepath.Join(o.nodeAt(node).Current(o.JournalID()), older),
				fmt.Sprint("TXID=", o.NumberIn(question, `txids (\d+)`)-1))
		}
	}
	o.Cite("Stop the ZKFCs and the other NameNodes")
	o.StopZKFCs()
	if active := o.Active(); active != nil {
		StopIfRunning(o.Other(active))
		o.Cite("Save the namespace of the active NameNode, and bootstrap the others.")
		o.saveNamespacePerManual(active)
		o.bootstrapPerManual(o.Other(active))
		onHolders("move-older")
		return
	}
	o.StopNameNodes()
	o.Cite("run this on each node in place of steps 2 and 3. Then make the NameNode that was active last active, and bootstrap the others.")
	onHolders("cut-older")
	o.keepOnly(o.LastActive())
}

// answerDiverged discards what the active NameNode has written to the given nodes, which the test has made the shorter log.
func (o *Operator) answerDiverged(discarded []string) {
	o.Cite("Otherwise keep the one whose operations are harder to repeat.")
	keep := o.Journals[slices.IndexFunc(o.Journals, func(j *hadoop.JournalNode) bool { return !slices.Contains(discarded, j.RPC) })]
	wrong := o.Active()
	o.Cite("Stop the ZKFCs, the NameNodes, and all nodes whose edit log you want to discard.")
	o.StopZKFCs()
	o.StopNameNodes()
	commands := []string{"systemctl stop " + JournalNodeService, o.ManualCommands("history-of"), "systemctl start " + JournalNodeService}
	for _, command := range commands {
		for _, node := range discarded {
			o.Paste(node, command, "KEEP="+keep.RPC)
		}
	}
	o.Cite("Make the other NameNode active. Then bootstrap the first")
	o.keepOnly(o.Other(wrong))
}
