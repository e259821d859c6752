package restore

import (
	"fmt"

	"gojn/internal/base/shell"
)

// A Step is one call of the script, which must succeed on all its hosts before the next step begins.
type Step struct {
	Name  string `json:"name"` // the script's argument
	Role  Role   `json:"role"`
	Phase Phase  `json:"phase"`
	Where string `json:"where"` // the role in words
	What  string `json:"what"`
	// Commands is the call, for a script that has the same path on each host.
	Commands []string `json:"commands"`

	action string // the script's function is step_ACTION
}

// A Role names the hosts that a step is for. The script's function on_ROLE refuses other hosts.
type Role string

// The roles. The first NameNode is the one that gets the restored directory.
const (
	FirstNameNode  Role = "first"
	OtherNameNodes Role = "other"
	NameNodes      Role = "namenode"
	JournalNodes   Role = "journalnode"
	DataNodes      Role = "datanode"
	BackupHost     Role = "backup"
)

// A Phase places a step relative to the start of the DataNodes, which is the point of no return.
type Phase string

// The phases. A restore that keeps the journal has only Begin and Finish.
const (
	Begin  Phase = "begin"
	Check  Phase = "check" // the operator decides between Finish and Undo
	Finish Phase = "finish"
	Undo   Phase = "undo"
)

// A stepList numbers the steps that are added to it.
type stepList struct {
	script script
	prefix string
	phase  Phase
	steps  []Step
}

func (l *stepList) add(role Role, action, what string) {
	name := fmt.Sprint(l.prefix, len(l.steps)+1)
	where := map[Role]string{
		FirstNameNode:  l.script.first.text,
		OtherNameNodes: "each other NameNode",
		NameNodes:      "each NameNode",
		JournalNodes:   "each JournalNode",
		DataNodes:      "each DataNode",
		BackupHost:     "the host that runs gojn-backup",
	}[role]
	command := "bash " + shell.Quote(l.script.path()) + " " + name
	l.steps = append(l.steps, Step{name, role, l.phase, where, what, []string{command}, action})
}

// steps returns the steps that bring up the cluster from the restored directory.
//
// Unless the journal is kept, the DataNodes must be restarted, because they ignore a NameNode that claims to be active
// with a lower txid than the previous active one (BPOfferService.updateActorStatesFromHeartbeat).
func (s script) steps() []Step {
	l := stepList{script: s, phase: Begin}
	rewinds := s.use != JournalKept
	l.add(NameNodes, "check", "check this host, and the restored directory if it is to be installed here")
	if s.use == JournalUnknown {
		l.add(JournalNodes, "check_empty", "check that the node has no journal")
	}
	if rewinds {
		l.add(BackupHost, "stop_backup", "stop the backup")
		l.add(DataNodes, "stop_datanode", "stop the DataNode")
	}
	l.add(NameNodes, "stop_master", "stop the ZKFC and the NameNode, and move its directories aside")
	install := "install the restored directory, and start the NameNode"
	if rewinds {
		// All JournalNodes stop before any starts. Otherwise a restarted node could copy the old journal from another node
		// (dfs.journalnode.enable.sync.format).
		l.add(JournalNodes, "move_journal", "stop the JournalNode, and move the journal aside")
		l.add(JournalNodes, "start_journalnode", "start the JournalNode")
		install = "install the restored directory, initialize the journal, and start the NameNode"
	}
	l.add(FirstNameNode, "install", install)
	l.add(OtherNameNodes, "bootstrap", "bootstrap the NameNode as a standby, and start it")
	l.add(NameNodes, "activate", "start the ZKFC or, without automatic failover, make the NameNode active unless another is")
	if !rewinds {
		l.phase = Finish
		l.add(FirstNameNode, "finish", "wait for the DataNodes, and check the files")
		return l.steps
	}
	l.phase = Check
	l.add(FirstNameNode, "list_files", "CHECK THAT THE FILES THAT YOU NEED EXIST. If not, start no DataNode, and undo the restore")
	l.phase = Finish
	l.add(DataNodes, "start_datanode", "start the DataNode; THERE IS NO WAY BACK, because it may delete the blocks of all dropped files")
	l.add(FirstNameNode, "finish", "wait for the DataNodes, leave safe mode, write one block, and list the files with missing blocks")
	l.add(BackupHost, "change_backup_target", "start the backup with a new target, because the old one cannot be continued")
	return l.steps
}

// undoSteps returns the steps that bring back what the cluster had before the restore. There are none if the journal is kept, because
// the NameNodes then continue the same history.
func (s script) undoSteps() []Step {
	if s.use == JournalKept {
		return []Step{}
	}
	l := stepList{script: s, prefix: "undo-", phase: Undo}
	l.add(DataNodes, "undo_check", "check that the restore has not started the DataNode")
	l.add(NameNodes, "undo_stop_master", "stop the ZKFC and the NameNode")
	l.add(JournalNodes, "undo_move_journal", "stop the JournalNode, and move the old journal back")
	l.add(JournalNodes, "undo_start_journalnode", "start the JournalNode")
	l.add(NameNodes, "undo_start_namenode", "move the old directories back, and start the NameNode if it was running")
	l.add(NameNodes, "undo_activate", "start the ZKFC if it was running, or make the NameNode active if it was")
	l.add(BackupHost, "undo_start_backup", "start the backup")
	return l.steps
}
