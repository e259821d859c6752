package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"google.golang.org/protobuf/proto"

	"gojn/internal/base/javaerr"
	"gojn/qjournalpb"
	"gojn/storage/smallfile"
)

// PaxosRecord is a recovery record: the state that acceptRecovery has accepted for the segment that begins at Start (Java
// PersistedRecoveryPaxosData).
type PaxosRecord struct {
	Start, End TxID
	InProgress bool
	AcceptedIn Epoch // the epoch of the writer that ran the recovery
}

// appendPaxos appends the content of a record's file: the delimited message, then its text form (Journal.persistPaxosData).
func appendPaxos(b []byte, r PaxosRecord) ([]byte, error) {
	start, end, accepted := uint64(r.Start), uint64(r.End), uint64(r.AcceptedIn)
	msg, err := proto.Marshal(&qjournalpb.PersistedRecoveryPaxosData{
		SegmentState: &qjournalpb.SegmentStateProto{
			StartTxId: &start, EndTxId: &end, IsInProgress: &r.InProgress,
		},
		AcceptedInEpoch: &accepted,
	})
	if err != nil {
		return nil, err
	}
	b = binary.AppendUvarint(b, uint64(len(msg)))
	b = append(append(b, msg...), '\n')
	return append(append(b, r.text()...), '\n'), nil
}

// text returns the record in protobuf's text format, as Java prints it. The output of Go's protobuf library is unstable on purpose.
func (r PaxosRecord) text() string {
	return fmt.Sprintf("segmentState {\n  startTxId: %d\n  endTxId: %d\n  isInProgress: %t\n}\nacceptedInEpoch: %d\n",
		uint64(r.Start), uint64(r.End), r.InProgress, uint64(r.AcceptedIn))
}

// parsePaxos reads the record of the segment at first (Journal.getPersistedPaxosData). The message has no checksum, so the text
// after it, which Java ignores, must not contradict it.
func parsePaxos(data []byte, first TxID) (PaxosRecord, error) {
	if len(data) == 0 {
		return PaxosRecord{}, illegalState("Bad persisted data for segment %d: null", first)
	}
	size, n := binary.Uvarint(data)
	if n <= 0 || size > uint64(len(data)-n) {
		return PaxosRecord{}, javaerr.New(javaerr.InvalidProtocolBuffer, "While parsing a protocol message, the input "+
			"ended unexpectedly in the middle of a field: recovery record of segment %d", first)
	}
	var msg qjournalpb.PersistedRecoveryPaxosData
	if err := proto.Unmarshal(data[n:n+int(size)], &msg); err != nil {
		return PaxosRecord{}, javaerr.New(javaerr.InvalidProtocolBuffer, "recovery record of segment %d: %w", first, err)
	}
	state := msg.GetSegmentState()
	r := PaxosRecord{
		Start:      TxID(state.GetStartTxId()),
		End:        TxID(state.GetEndTxId()),
		InProgress: state.GetIsInProgress(),
		AcceptedIn: Epoch(msg.GetAcceptedInEpoch()),
	}
	if r.Start != first {
		return PaxosRecord{}, illegalState("Bad persisted data for segment %d: %s", first, r.text())
	}
	if key := contradiction(r.text(), string(data[n+int(size):])); key != "" {
		return PaxosRecord{}, &contradictionError{illegalState(
			"Bad persisted data for segment %d: its text has another %s than: %s", first, key, r.text())}
	}
	return r, nil
}

// contradiction compares own, the text form of the decoded record, with the text from the file. It returns the first key whose values
// differ, or "" if there is no such key, as when text is empty or has another format.
func contradiction(own, text string) (key string) {
	values := make(map[string]string)
	for line := range strings.Lines(own) {
		if key, value, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			values[key] = value
		}
	}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if want, known := values[key]; known && value != want {
			return key
		}
	}
	return ""
}

func (v View) paxosDir() string     { return v.CurrentDir() + "/" + PaxosDirName }
func (f Files) makePaxosDir() error { return MkdirDurable(f.fs, f.paxosDir()) }

// PaxosPath is the path of the record of the segment at first.
func (v View) PaxosPath(first TxID) string { return v.paxosDir() + "/" + PaxosName(first) }

// ListRecords returns the first txids of the segments that have a recovery record. It does not check the records.
func (v View) ListRecords() ([]TxID, error) {
	entries, err := v.fs.ReadDir(v.paxosDir())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, invalidDir(v.paxosDir(), err)
	}
	var txids []TxID
	for _, e := range entries {
		if first, ok := ParsePaxosName(e.Name()); ok && e.Name() == PaxosName(first) && !e.IsDir() {
			txids = append(txids, first)
		}
	}
	return txids, nil
}

// Paxos reads the recovery record of the segment that begins at first, and returns false if there is no record. It returns an
// IllegalStateException if the record is empty or belongs to another segment, and an InvalidProtocolBufferException if it cannot be
// decoded. The result is durable: if an earlier sync of paxos/ has failed, Paxos repeats it first.
func (d *Dir) Paxos(first TxID) (PaxosRecord, bool, error) {
	if err := d.settlePaxos(); err != nil {
		return PaxosRecord{}, false, err
	}
	return d.ReadRecord(first)
}

// ReadRecord is like Dir.Paxos, but does not sync, so the record that it returns may not be durable.
func (v View) ReadRecord(first TxID) (PaxosRecord, bool, error) {
	data, err := smallfile.Read(v.fs, v.PaxosPath(first))
	if errors.Is(err, fs.ErrNotExist) {
		return PaxosRecord{}, false, nil
	}
	if err != nil {
		return PaxosRecord{}, false, err
	}
	r, err := parsePaxos(data, first)
	return r, err == nil, err
}

// ReadAccepted is like ReadRecord, but fails while the accepted download has not yet replaced the segment's file, because until then the
// record does not describe that file. It is used to answer another node that repairs its copy of the segment.
func (v View) ReadAccepted(first TxID) (PaxosRecord, bool, error) {
	r, found, err := v.ReadRecord(first)
	if !found {
		return r, false, err
	}
	halfDone, err := Exists(v.fs, v.SegmentPath(DownloadName(first, r.AcceptedIn)))
	if halfDone {
		err = illegalState("The recovery of segment %d is under way", first)
	}
	return r, err == nil, err
}

// ErrContradiction is wrapped by the error of Paxos if the text in a record's file contradicts the binary message. Java would accept such a
// record.
var ErrContradiction = errors.New("the recovery record contradicts itself")

// contradictionError wraps ErrContradiction, but has the Java class and the message of its cause.
type contradictionError struct{ cause error }

func (e *contradictionError) Error() string   { return e.cause.Error() }
func (e *contradictionError) Unwrap() []error { return []error{e.cause, ErrContradiction} }

// SetPaxos durably writes or replaces the recovery record of the segment at r.Start. After an error the file holds either the whole old
// record or the whole new record, and a power cut may still change which, until Paxos has returned the record. SetPaxos creates paxos/ if
// it is missing, as a 3.x JournalNode does; 2.7 fails in that case.
func (d *Dir) SetPaxos(r PaxosRecord) error {
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return err
	}
	data, err := appendPaxos(nil, r)
	if err != nil {
		return err
	}
	there, err := Exists(d.fs, d.paxosDir())
	if err != nil {
		return err
	}
	if !there {
		if err := d.makePaxosDir(); err != nil {
			d.unsettled = true // paxos/ may exist without being durable
			return err
		}
	}
	renamed, err := smallfile.Replace(d.fs, d.PaxosPath(r.Start), data)
	if renamed {
		d.paxosUnsynced = err != nil
	}
	return err
}

// DeletePaxos removes the recovery record of the segment at first, if it exists. The removal is durable, because a record that came back
// after a power cut would apply to the next segment written at that txid. Pending renames in current/ are synced first: without the record,
// the next start could not repeat the rename of the accepted download.
func (d *Dir) DeletePaxos(first TxID) error {
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return err
	}
	err := d.fs.Remove(d.PaxosPath(first))
	if errors.Is(err, fs.ErrNotExist) && !d.paxosUnsynced && first >= d.droppedBelow {
		return nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.syncPaxos()
}

// DropObsoletePaxos is like DeletePaxos for a finalized segment, but does not sync the removal. A record that comes back after a power cut
// is ignored as long as that segment exists, also by Java's node. Purge and Discard sync the removal before the segment can go, and so does
// DeletePaxos for this or a lower txid.
func (d *Dir) DropObsoletePaxos(first TxID) error {
	if err := errors.Join(d.checkLocked(), d.settle()); err != nil {
		return err
	}
	err := d.fs.Remove(d.PaxosPath(first))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	d.droppedBelow = max(d.droppedBelow, first+1)
	return err
}

// paxosSynced reports whether all changes in paxos/ are durable.
func (d *Dir) paxosSynced() bool { return !d.paxosUnsynced && d.droppedBelow == 0 }

// settlePaxos repeats a failed sync of paxos/. It must be called before any decision that depends on a recovery record.
func (d *Dir) settlePaxos() error {
	if !d.paxosUnsynced {
		return nil
	}
	return d.syncPaxos()
}

func (d *Dir) syncPaxos() error {
	err := d.fs.SyncDir(d.paxosDir())
	if errors.Is(err, fs.ErrNotExist) {
		err = nil // without paxos/ there is nothing to sync
	}
	d.paxosUnsynced, d.droppedBelow = err != nil, 0
	return err
}
