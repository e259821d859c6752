package judge_test

import (
	"fmt"
	"strings"

	"gojn/sim-tests/history"
)

// outcome is what a step of a NameNode came to on one side.
type outcome struct {
	// Action is the driver's; after a Resume that of the step which went on.
	Action             string
	State              state
	Error              string
	Read, Acknowledged []edit
	// Answers are all of the step, Deciding those of the round that has failed or is waited for.
	Answers, Deciding []answer
	// Unread is the txid that could not be read. Destroyed: the history has taken its last copy.
	Unread    int64
	Destroyed bool
	// Loss says which edit of the ledger is gone, Misled which one a standby has applied that is not in the log.
	Loss, Misled string
	// Position is the last txid of the ledger that a standby has after the step. Fatal: it has ended.
	Position int64
	Fatal    bool
	// Unwell and Unaware are what the side's methods of these names say. Hung: some call of the history has waited for a disk.
	Unwell        []int
	Unaware, Hung bool
	// Unsafe says why no node of ours may have been able to prevent a loss, "" if there is no such reason. Mixed: a node is Java's.
	Unsafe string
	Mixed  bool
}

type answer struct {
	call
	Excuse excuse
	// Ours: the node is not Java's.
	Ours bool
}

func (a answer) unexcused() bool { return a.Ours && a.Error != "" && a.Excuse == "" }

// elects reports whether the step is to give a writer.
func (o outcome) elects() bool { return o.Action == "activate" || o.Action == "upgrade" }

// reach is the last txid that the step has read or written.
func (o outcome) reach() (txid int64) {
	for _, edits := range [][]edit{o.Read, o.Acknowledged} {
		if len(edits) > 0 {
			txid = edits[len(edits)-1].TxID
		}
	}
	return txid
}

func (o outcome) String() string {
	text := string(o.State)
	for i, edits := range [][]edit{o.Read, o.Acknowledged} {
		if len(edits) > 0 {
			text += fmt.Sprintf(", %s %d-%d", []string{"read", "wrote"}[i], edits[0].TxID, edits[len(edits)-1].TxID)
		}
	}
	if o.Error != "" && len(o.Deciding) == 0 {
		text += ": " + oneLine(o.Error)
	}
	if o.Loss != "" {
		text += "; LOST: " + o.Loss
	}
	if o.Misled != "" {
		text += "; MISLED: " + o.Misled
	}
	for _, a := range o.Answers {
		if a.Silent {
			text += fmt.Sprintf("\n             %s to %s: no answer", a.Method, history.Host(a.Node))
		}
		if a.Error == "" || a.Lost || strings.Contains(a.Error, "ConnectException") {
			continue
		}
		text += fmt.Sprintf("\n             %s to %s: %s", a.Method, history.Host(a.Node), oneLine(a.Error))
		if a.Excuse != "" {
			text += " [" + string(a.Excuse) + "]"
		}
	}
	return text
}

func oneLine(message string) string {
	return fmt.Sprintf("%.600s", strings.Join(strings.Fields(strings.TrimPrefix(message, "org.apache.hadoop.ipc.RemoteException")), " "))
}
