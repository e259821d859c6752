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
	o.Cite(string(section))
	again := slices.Contains(o.Asked, string(section))
	o.Asked = append(o.Asked, string(section))
	switch section {
	case remedy.LostHost:
		if o.FixManually != nil {
			o.FixManually()
		}
	case remedy.StopNode:
		o.StopZKFCs()
		o.StopNameNodes()
	case remedy.RestartNameNode:
		o.answerRestart(question)
	case remedy.SaveNamespace:
		o.OnNameNode(o.nameNodeIn(question), `hdfs dfsadmin -fs "hdfs://$NN" -safemode leave`)
	case remedy.Bootstrap:
		if n := o.activeFirst()[1]; !n.Running() {
			o.bootstrapPerManual(n)
		}
	case remedy.NotFetched:
		node := o.nodeAt(o.machines(question)[0])
		check(o.T, node.Configure(o.Properties().With(hadoop.Properties{"dfs.journalnode.enable.sync": "true"})))
		o.WithNodeStopped(node.RPC, "with_node_stopped true")
	case remedy.HighPromise:
		o.answerHighPromise(o.nodeAt(o.machines(question)[0]))
	case remedy.OldList:
		n := o.nameNodeIn(status)
		if n == o.Active() {
			o.OnNameNode(n, `hdfs haadmin -failover "$ID" `+o.Other(n).ID)
		}
		o.Paste(n.RPC, "systemctl restart "+NameNodeService)
	case remedy.Format:
		o.AnswerFormat(strings.Contains(question, "all changes since the format"))
	case remedy.OtherCluster:
		o.keepOnly(o.Other(o.RanOn))
	case remedy.NotFormatted:
		o.Answer(remedy.Reinitialize, question, status)
	case remedy.ActiveAhead:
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
		time.Sleep(2 * time.Second)
	case remedy.Diverged:
		o.answerDiverged(o.machines(question))
	default:
		o.T.Fatalf("no answer to: %s", question)
	}
}

func (o *Operator) answerRestart(question string) {
	if strings.Contains(question, "wait for it") {
		time.Sleep(2 * time.Second)
		return
	}
	o.Paste(o.nameNodeIn(question).RPC, "systemctl restart "+NameNodeService)
}

func (o *Operator) answerHighPromise(node *hadoop.JournalNode) {
	o.StopZKFCs()
	o.StopNameNodes()
	other := o.Journals[(slices.Index(o.Journals, node)+1)%len(o.Journals)]
	o.Paste(other.RPC, "systemctl stop "+JournalNodeService)
	o.ActivatePerManual(o.NameNodes[0])
}

// AnswerFormat follows the manual after a format. If discardsEdits is set, an undo drops the edits written since.
func (o *Operator) AnswerFormat(discardsEdits bool) {
	o.StopZKFCs()
	o.StopNameNodes()
	if o.Intended {
		o.ActivatePerManual(o.RanOn)
		if strings.Contains(o.RanOn.FullLog(), "Can't start a log segment at txid 1:") {
			o.OnNameNode(o.RanOn, `as_owner "$OWN_DIR" hdfs namenode -format -force`)
		}
		o.keepOnly(o.RanOn)
		return
	}
	o.keptStopped = o.RanOn
	if !discardsEdits {
		o.WithNodeStopped(o.Journals[0].RPC, o.ManualCommands("undo"))
		return
	}
	for _, j := range o.Journals {
		o.WithNodeStopped(j.RPC, o.ManualCommands("undo")+" --accept-loss")
	}
}

func (o *Operator) initializeAgain() {
	o.StopZKFCs()
	o.StopNameNodes()
	o.RanOn = o.LastActive()
	o.chosen = o.RanOn
	o.copyEditsPerManual(o.RanOn)
	o.OnNameNode(o.RanOn, o.ManualCommands("initialize"))
	o.ActivatePerManual(o.RanOn)
}

func (o *Operator) answerAfterInitialization() {
	switch {
	case o.chosen != nil: // It has brought all edits into the new journal.
		o.ActivatePerManual(o.chosen)
		o.Paste(o.Other(o.chosen).RPC, "systemctl start "+NameNodeService)
	case o.Intended:
		o.keepOnly(o.RanOn)
	case !o.ActiveSince:
		o.ActivateChosen(o.LastActive())
	default:
		o.AnswerFormat(true)
		o.keepOnly(o.Other(o.RanOn))
	}
}

func (o *Operator) answerLostDisks(question string) {
	o.StopZKFCs()
	for _, n := range o.NameNodes {
		if n.Running() && o.newestImage(o.Other(n)) < 0 {
			o.saveNamespacePerManual(n)
			o.chosen = n
		}
	}
	o.StopNameNodes()
	if !strings.Contains(question, "allowed to vote") {
		o.ActivateChosen(cmp.Or(o.chosen, o.LastActive()))
		return
	}
	command := o.ManualCommands("allow-vote")
	if strings.Contains(question, "do you accept the loss") {
		command += " --accept-loss"
	}
	o.Paste(o.machines(question)[0], command)
}

// ActivateChosen activates the NameNode that has the last edits.
func (o *Operator) ActivateChosen(n *hadoop.NameNode) {
	o.chosen = n
	o.ActivatePerManual(n)
	if o.Active() != n && strings.Contains(n.FullLog(), "gap in the edit log") {
		o.copyEditsPerManual(n)
		o.ActivatePerManual(n)
	}
}

func (o *Operator) answerLastEdits(question string, again bool) {
	o.StopZKFCs()
	o.StopNameNodes()
	flags := ""
	if again {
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
			o.repairFrom(o.Journals[0].RPC, n, "")
			return
		}
	}
	o.giveUpEdits()
}

func (o *Operator) giveUpEdits() {
	o.StopZKFCs()
	o.StopNameNodes()
	n := o.LastActive()
	commands := "{ " + o.ManualCommands("recover") + "; } <<<Y"
	var variables []string
	if o.Realm != nil {
		commands = o.ManualCommands("namenode-login") + "\n" + commands
		variables = []string{"NN_KEYTAB=" + o.Realm.Keytab("nn"), "NN_PRINCIPAL=nn/localhost"}
	}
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
	case strings.Contains(status, DiscardedEdits), strings.Contains(status, LaterCTime):
		o.keepOnly(o.RanOn)
		return
	case strings.Contains(status, ReplacedEdits):
		o.answerAfterInitialization()
		return
	case strings.Contains(status, NotRecovered) && (o.newestImage(refused) >= first-1 || o.hasEditsAfter(refused, first-2)):
	default:
		o.ActivatePerManual(refused)
		return
	}
	for _, j := range o.Journals {
		o.Paste(j.RPC, o.ManualCommands("allow-gap"), fmt.Sprint("TXID=", first))
	}
	o.ActivatePerManual(refused)
}

func (o *Operator) answerStandbyAhead(standby *hadoop.NameNode, txid int64) {
	other := o.Other(standby)
	o.StopZKFCs()
	if o.Intended {
		o.keepOnly(other)
		return
	}
	o.saveNamespacePerManual(standby)
	StopIfRunning(other)
	if o.hasEditsAfter(other, txid) {
		o.ActivateChosen(other)
	} else {
		o.ActivateChosen(standby)
	}
	if _, refusal, refused := strings.Cut(o.chosen.FullLog(), "Can't start a log "); refused {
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
	o.StopZKFCs()
	if active := o.Active(); active != nil {
		StopIfRunning(o.Other(active))
		o.saveNamespacePerManual(active)
		o.bootstrapPerManual(o.Other(active))
		onHolders("move-older")
		return
	}
	o.StopNameNodes()
	onHolders("cut-older")
	o.keepOnly(o.LastActive())
}

// proposedTxID matches the txid that fsck proposes as the end of the kept edit log.
var proposedTxID = regexp.MustCompile(`proposes --last-txid (\d+)`)

// answerDiverged discards what the active NameNode has written to the given nodes.
func (o *Operator) answerDiverged(discarded []string) {
	keep := o.Journals[slices.IndexFunc(o.Journals, func(j *hadoop.JournalNode) bool { return !slices.Contains(discarded, j.RPC) })]
	wrong := o.Active()
	o.StopZKFCs()
	o.StopNameNodes()
	const stop, start = "systemctl stop " + JournalNodeService, "systemctl start " + JournalNodeService
	for _, node := range discarded {
		o.Paste(node, stop)
	}
	var proposals []int64
	for _, node := range discarded {
		if output := o.Paste(node, o.ManualCommands("history-of"), "KEEP="+keep.RPC); proposedTxID.MatchString(output) {
			proposals = append(proposals, o.NumberIn(output, proposedTxID.String()))
		}
	}
	if len(proposals) > 0 {
		variables := []string{"KEEP=" + keep.RPC, fmt.Sprint("TXID=", slices.Min(proposals))}
		o.Paste(keep.RPC, stop+"\n"+o.ManualCommands("last-txid")+"\n"+start, variables...)
		for _, node := range discarded {
			o.Paste(node, o.ManualCommands("last-txid"), variables...)
		}
	}
	for _, node := range discarded {
		o.Paste(node, start)
	}
	o.keepOnly(o.Other(wrong))
}

// DiscardEditLogOf follows the manual to discard what the active NameNode has written to the given nodes.
func (o *Operator) DiscardEditLogOf(nodes []*hadoop.JournalNode) {
	o.BeginRepair()
	o.Cite("fsck.md#diverged-edit-logs")
	var addresses []string
	for _, j := range nodes {
		addresses = append(addresses, j.RPC)
	}
	o.answerDiverged(addresses)
}
