// Package remedy turns the findings of package diagnose into advice for an operator. It performs no I/O.
//
// Apart from package change and the plans of restore, only this package recommends a step that can lose edits. Starting a NameNode is
// such a step. The advice follows six rules:
//
//  1. Each kind of destructive step has one constructor, which checks the step's precondition. The constructors are in stopnode.go and
//     namenodes.go.
//  2. If a fact is missing, or only a person can know it, the advice is a Question. The manual has the commands for each answer.
//  3. A node is stopped only if no working NameNode, of any journal, needs the node for its majority.
//  4. Nothing destructive runs after a failure or an unfilled placeholder. A destructive step that depends on another host's success is
//     left to the next run of status.
//  5. Following the advice and running status again eventually leads to a working cluster or to a Question, even if a host never returns.
//  6. While edits are in danger, the ZKFCs are stopped first, and only the answer to a Question makes a NameNode active.
//
// causes.go chooses the advice for each cause, lastedits.go for a journal that may lack its last edits, nodes.go for the faults of
// single nodes, unreachable.go for nodes that are down, and pods.go for nodes in Kubernetes.
package remedy

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/fault"
	"gojn/jnserver/quorum"
)

// Advice is what an operator should do next about a journal. If it has a Question, none of its steps is destructive.
type Advice struct {
	Next     []Step    `json:"next"`
	Question *Question `json:"question,omitempty"`
	// StopsNode is set if the steps stop a JournalNode, and so affect all journals of that node.
	StopsNode bool `json:"-"`
}

// A Step is a shell command.
type Step struct {
	// On names the hosts on which to run the command. It is empty if any host will do.
	On      string `json:"on,omitempty"`
	Command string `json:"command"`
	Note    string `json:"note,omitempty"`
	// Warning is a condition that the operator must check before running the command.
	Warning string `json:"warning,omitempty"`
	// Chained is set if the command may run only after the previous one has succeeded.
	Chained bool `json:"-"`
}

// A Question is a decision that is left to the operator.
type Question struct {
	// Text states the facts and asks the question.
	Text    string  `json:"text"`
	Section Section `json:"manual"`
}

func (q Question) String() string { return q.Text + " See " + string(q.Section) }

// A Section is a link to the part of the manual that explains how to decide a Question.
type Section string

// The sections of the manual to which questions refer.
const (
	StopNode        Section = fault.StopNodeSection
	UnknownHost     Section = "troubleshooting.md#unable-to-construct-journal"
	LostHost        Section = "troubleshooting.md#a-host-does-not-come-back"
	Reverted        Section = "troubleshooting.md#journalnodes-were-reverted-to-a-snapshot"
	Retire          Section = "operations.md#retire-a-nameservice"
	RestartNameNode Section = "troubleshooting.md#restart-a-namenode"
	SaveNamespace   Section = "troubleshooting.md#save-the-namespace"
	Bootstrap       Section = "troubleshooting.md#bootstrap-a-namenode"
	Format          Section = "troubleshooting.md#after-a-format-from-the-wrong-host"
	Reinitialize    Section = "troubleshooting.md#initialize-the-journal-again"
	AfterInitialize Section = "troubleshooting.md#the-other-namenodes-after-an-initialization"
	RefusedStart    Section = "troubleshooting.md#cant-start-a-log-segment-at-txid"
	StandbyAhead    Section = "troubleshooting.md#a-standby-is-ahead"
	ActiveAhead     Section = "troubleshooting.md#the-active-namenode-is-ahead"
	NotFormatted    Section = "troubleshooting.md#no-node-is-formatted"
	Overlap         Section = "troubleshooting.md#invalid-log-manifest"
	LostDisks       Section = "troubleshooting.md#most-disks-were-lost"
	OtherCluster    Section = "troubleshooting.md#incompatible-namespaceid-incompatible-clusterid"
	LastEdits       Section = "troubleshooting.md#no-node-has-the-last-edits"
	MissingSegments Section = "troubleshooting.md#segments-are-missing"
	OldList         Section = "troubleshooting.md#a-namenode-has-an-old-list-of-journalnodes"
	DeadActive      Section = "troubleshooting.md#the-active-namenode-seems-dead"
	CannotRead      Section = "troubleshooting.md#a-standby-cannot-read"
	ChangeNodes     Section = "operations.md#change-the-set-of-nodes"
	LostMaster      Section = "operations.md#a-master-host-is-lost"
	MoveEdits       Section = "operations.md#move-the-edits-to-another-disk"
	Diverged        Section = "fsck.md#diverged-edit-logs"
	LostEdits       Section = "fsck.md#when-edits-are-lost"
	CopiedFiles     Section = "monitoring.md#voteerror"
	NotFetched      Section = "monitoring.md#journalsegmentsmissing"
	HighPromise     Section = quorum.PromiseSection
	Restore         Section = "restore.md#the-commands"
	LostVolume      Section = "kubernetes.md#replace-a-lost-volume"
	StoppedPod      Section = "kubernetes.md#run-a-command-while-a-node-is-stopped"
	StatusCommand   Section = "commands.md#status"
)

// Lines formats the advice for a terminal. The indented lines below each heading can be pasted into a shell together.
func (a Advice) Lines() []string {
	var lines []string
	for i, step := range a.Next {
		if i == 0 || step.On != a.Next[i-1].On {
			lines = append(lines, strings.TrimSuffix("next, on "+step.On, ", on ")+":")
		}
		if step.Warning != "" {
			lines = append(lines, "    # "+step.Warning)
		}
		line := "    " + step.Command
		if guard, command, found := strings.Cut(step.Command, "; } && "); found { // A long guard would hide the command.
			lines = append(lines, "    "+guard+"; } &&")
			line = "    " + command
		}
		if i+1 < len(a.Next) && a.Next[i+1].Chained {
			line += " &&"
		}
		if step.Note != "" {
			line += "  # " + step.Note
		}
		lines = append(lines, line)
	}
	if a.Question != nil {
		lines = append(lines, "decide: "+a.Question.String())
	}
	return lines
}

func (a Advice) isEmpty() bool { return len(a.Next) == 0 && a.Question == nil }

// or returns other if the advice is empty.
func (a Advice) or(other Advice) Advice {
	if a.isEmpty() {
		return other
	}
	return a
}

// run returns the advice to run the steps on the hosts, each only if the previous one has succeeded.
func run(hosts string, steps ...Step) Advice {
	for i := range steps {
		steps[i].On = hosts
		steps[i].Chained = i > 0
	}
	return Advice{Next: steps}
}

// asOwner returns a command that runs as the owner of dir, which must be quoted already. The owner may paste it too.
func asOwner(dir, command string) string {
	return "$([ $(id -u) != 0 ] || stat -Lc 'runuser -u %U --' " + dir + ") " + command
}

// ask returns advice that consists of a question.
func ask(section Section, format string, args ...any) Advice {
	return Advice{}.thenAsk(section, format, args...)
}

// thenAsk adds a question to the advice, whose steps must not be destructive.
func (a Advice) thenAsk(section Section, format string, args ...any) Advice {
	a.Question = &Question{Text: fmt.Sprintf(format, args...), Section: section}
	return a
}

func joinNames(names []string) string { return english.WordSeries(names, "and") }
