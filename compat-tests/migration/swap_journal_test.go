package migration

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
	"gojn/compat-tests/internal/wire"
)

// swapNode is a running node and a connection to it, which one goroutine uses at a time.
type swapNode struct {
	*hadoop.JournalNode
	conn *wire.Client
}

// A swapJournal holds the writer's state for one journal, independent of the node that serves it.
type swapJournal struct {
	ctx context.Context
	jid string
	ns  wire.Namespace

	epoch, serial int64
	segment, next int64 // first txid of the open segment, and the next one to write
	first, last   int64 // the acknowledged transactions that must be there
	beforeUpgrade int64 // value of last at the time of doPreUpgrade
	newest        int64 // see swapState
	found         wire.Fields
	kept          []byte // a copy of the open segment's file
}

func (j *swapJournal) id() wire.Message { return wire.Message{}.Bytes(1, wire.JournalID(j.jid)) }

// info returns a request with the next RequestInfo. If told is positive, it is sent as the committed txid.
func (j *swapJournal) info(told int64) wire.Message {
	j.serial++
	if told == 0 {
		told = -1
	}
	return wire.Message{}.Bytes(1, wire.RequestInfo(j.jid, j.epoch, j.serial, told))
}

// do runs a script of steps separated by semicolons:
//
//	format, reformat, epoch               send format, a forced format, or newEpoch
//	start, write N, finalize, commit      send the RPC (heartbeat for commit) with the committed txid
//	preupgrade, upgrade CTIME             send doPreUpgrade or doUpgrade
//	finalizeupgrade, rollback             send doFinalize or doRollback
//	purge N, discard N                    send purgeLogs or discardSegments
//	recover                               complete the recovery that the queries began
//	restart                               restart the single-transaction segment that the queries found
//	accept N JID                          recover the open segment up to N from journal JID on the same node
//	keep                                  save a copy of the open segment's file for swapState.edit
func (j *swapJournal) do(n *swapNode, script string) error {
	for step := range strings.SplitSeq(script, ";") {
		if words := strings.Fields(step); len(words) > 0 {
			if err := j.step(n, words[0], words[1:]...); err != nil {
				return fmt.Errorf("%s: %w", strings.Join(words, " "), err)
			}
		}
	}
	return nil
}

func (j *swapJournal) step(n *swapNode, verb string, args ...string) error {
	var number int64
	if len(args) > 0 {
		var err error
		if number, err = strconv.ParseInt(args[0], 10, 64); err != nil {
			return err
		}
	}
	switch verb {
	case "format":
		j.first, j.next = 1, 1
		return n.invoke("format", j.id().Bytes(2, j.ns.Message()))
	case "reformat":
		j.epoch, j.first, j.last, j.next = 0, 1, 0, 1
		return n.invoke("format", j.id().Bytes(2, j.ns.Message()).Bool(4, true))
	case "epoch":
		j.epoch++
		return n.invoke("newEpoch", j.id().Bytes(2, j.ns.Message()).Int(3, j.epoch))
	case "start":
		j.segment = j.next
		return n.invoke("startLogSegment", j.info(j.last).Int(2, j.segment).Sint(3, int64(j.ns.LayoutVersion)))
	case "write":
		return j.write(n, int(number))
	case "finalize":
		return n.invoke("finalizeLogSegment", j.info(j.last).Int(2, j.segment).Int(3, j.next-1))
	case "commit":
		return n.invoke("heartbeat", j.info(j.last))
	case "preupgrade":
		j.beforeUpgrade = j.last
		return n.invoke("doPreUpgrade", j.id())
	case "upgrade":
		j.ns.CTime = number
		return n.invoke("doUpgrade", j.id().Bytes(2, j.ns.StorageInfo()))
	case "finalizeupgrade":
		return n.invoke("doFinalize", j.id())
	case "rollback":
		j.last, j.next = j.beforeUpgrade, j.beforeUpgrade+1
		j.ns.CTime = nodeset.Namespace.CTime
		return n.invoke("doRollback", j.id())
	case "purge":
		j.first = number
		if err := n.invoke("purgeLogs", j.info(j.last).Int(2, number)); err != nil || n.Kind != hadoop.Ours {
			return err
		}
		told := fmt.Sprintf("msg=purged jid=%s keep_from=%d ", j.jid, number) // Files are deleted after the response.
		for end := time.Now().Add(time.Minute); !strings.Contains(n.FullLog(), told); time.Sleep(time.Millisecond) {
			if time.Now().After(end) {
				return fmt.Errorf("the log does not say %q", told)
			}
		}
		return nil
	case "discard":
		j.last, j.next = number-1, number
		return n.invoke("discardSegments", j.id().Int(2, number))
	case "recover":
		return j.recover(n)
	case "restart":
		j.last, j.next = j.segment-1, j.segment
		return j.step(n, "start")
	case "accept":
		return j.accept(n, number, args[1])
	case "keep":
		var err error
		j.kept, err = os.ReadFile(filepath.Join(n.Current(j.jid), inProgressName(j.segment)))
		return err
	}
	return fmt.Errorf("no step %q", verb)
}

// write writes a batch.
func (j *swapJournal) write(n *swapNode, count int) error {
	request := j.info(j.last).Int(2, j.next).Int(3, int64(count)).Bytes(4, nodeset.Mkdirs(j.next, count)).Int(5, j.segment)
	if err := n.invoke("journal", request); err != nil {
		return err
	}
	j.next += int64(count)
	j.last = j.next - 1
	return nil
}

// recover accepts and finalizes the segment that the node reported to prepareRecovery, if any.
func (j *swapJournal) recover(n *swapNode) error {
	state, err := wire.Parse([]byte(j.found.Text(1)))
	if err != nil {
		return err
	}
	first, there := state.Int(1)
	if !there {
		return nil
	}
	end, _ := state.Int(2)
	if end < j.last {
		return fmt.Errorf("the segment from %d ends at %d, and %d was acknowledged", first, end, j.last)
	}
	url := j.url(n, j.jid, first)
	if err := n.invoke("acceptRecovery", j.info(0).Bytes(2, []byte(j.found.Text(1))).String(3, url)); err != nil {
		return err
	}
	j.last, j.next = end, end+1
	return n.invoke("finalizeLogSegment", j.info(0).Int(2, first).Int(3, end))
}

func (j *swapJournal) accept(n *swapNode, end int64, from string) error {
	if err := j.step(n, "epoch"); err != nil {
		return err
	}
	if err := n.invoke("prepareRecovery", j.info(0).Int(2, j.segment)); err != nil {
		return err
	}
	state := wire.Message{}.Int(1, j.segment).Int(2, end).Bool(3, true)
	j.last, j.next = end, end+1
	return n.invoke("acceptRecovery", j.info(0).Bytes(2, state).String(3, j.url(n, from, j.segment)))
}

// url returns the /getJournal URL of a segment. It omits storageInfo, because Java's servlet rejects a cluster ID that
// contains a colon.
func (j *swapJournal) url(n *swapNode, jid string, first int64) string {
	return fmt.Sprintf("http://%s/getJournal?jid=%s&segmentTxId=%d&inProgressOk=true", n.HTTP, jid, first)
}

func inProgressName(first int64) string { return fmt.Sprintf("edits_inprogress_%019d", first) }

func (n *swapNode) invoke(method string, request wire.Message) error {
	_, err := n.conn.Call(method, request)
	return err
}

// missing describes the acknowledged transactions that are missing or altered in the directory current.
func (j *swapJournal) missing(current string) (problems []string) {
	segments, err := oracle.ReadJournal(current)
	if errors.Is(err, fs.ErrNotExist) && j.last < j.first {
		return nil // nothing was acknowledged
	}
	if err != nil {
		return []string{err.Error()}
	}
	held := make(map[int64]string)
	for _, s := range segments {
		for _, f := range s.Frames {
			held[f.TxID] = string(f.Bytes)
		}
	}
	lost := func() (problems []string) {
		for txid := j.first; txid <= j.last; txid++ {
			if held[txid] != string(nodeset.Mkdirs(txid, 1)) {
				problems = append(problems, fmt.Sprintf("txid %d of %d-%d is %q", txid, j.first, j.last, held[txid]))
			}
		}
		return problems
	}
	problems = lost()
	if j.last >= j.first {
		delete(held, j.last)
		if len(lost()) != len(problems)+1 {
			problems = append(problems, "control: a transaction that is taken away is not missed")
		}
	}
	return problems
}
