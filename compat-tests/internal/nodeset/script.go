package nodeset

import (
	"fmt"

	"gojn/compat-tests/internal/wire"
)

// A Step is one call of a Script.
type Step struct {
	Label    string
	Method   string
	Request  wire.Message
	Protocol string // defaults to QJournalProtocol
	Version  int64  // defaults to 1
}

// A Script builds a sequence of RPCs and assigns increasing serial numbers to them.
type Script struct {
	JID    string
	Serial int64
	Steps  []Step
}

// Add appends a call to the script.
func (s *Script) Add(label, method string, request wire.Message) {
	s.Steps = append(s.Steps, Step{Label: label, Method: method, Request: request})
}

// ID returns a request that has only the journal's ID.
func (s *Script) ID() wire.Message { return wire.Message{}.Bytes(1, wire.JournalID(s.JID)) }

// Info returns a request with the next RequestInfo in field 1. A negative committed txid is omitted.
func (s *Script) Info(epoch, committed int64) wire.Message {
	s.Serial++
	return s.InfoSerial(epoch, s.Serial, committed)
}

// InfoSerial is like Info, but uses the given serial number.
func (s *Script) InfoSerial(epoch, serial, committed int64) wire.Message {
	return wire.Message{}.Bytes(1, wire.RequestInfo(s.JID, epoch, serial, committed))
}

// NewEpoch appends a newEpoch call.
func (s *Script) NewEpoch(label string, n wire.Namespace, epoch int64) {
	s.Add(label, "newEpoch", s.ID().Bytes(2, n.Message()).Int(3, epoch))
}

// Format appends a format call.
func (s *Script) Format(label string, n wire.Namespace, force bool) {
	s.Add(label, "format", s.ID().Bytes(2, n.Message()).Bool(4, force))
}

// records returns n encoded transactions, starting at txid first.
func records(first int64, n int) []byte {
	var all []byte
	for i := range n {
		all = append(all, wire.Mkdir(first+int64(i), fmt.Sprintf("tx %d", first+int64(i)))...)
	}
	return all
}

// Journal appends a journal call with n valid transactions.
func (s *Script) Journal(label string, info wire.Message, segment, first int64, n int) {
	s.JournalBytes(label, info, segment, first, n, records(first, n))
}

// JournalBytes appends a journal call with the given bytes, which need not be valid.
func (s *Script) JournalBytes(label string, info wire.Message, segment, first int64, n int, data []byte) {
	s.Add(label, "journal", info.Int(2, first).Int(3, int64(n)).Bytes(4, data).Int(5, segment))
}

// Start appends a startLogSegment call.
func (s *Script) Start(label string, info wire.Message, txid int64) {
	s.Add(label, "startLogSegment", info.Int(2, txid).Sint(3, -67))
}

// Finalize appends a finalizeLogSegment call.
func (s *Script) Finalize(label string, info wire.Message, first, last int64) {
	s.Add(label, "finalizeLogSegment", info.Int(2, first).Int(3, last))
}

// Manifest appends a getEditLogManifest call.
func (s *Script) Manifest(label string, since int64, inProgress bool) {
	s.Add(label, "getEditLogManifest", s.ID().Int(2, since).Bool(4, inProgress))
}

// Prepare appends a prepareRecovery call.
func (s *Script) Prepare(label string, info wire.Message, segment int64) {
	s.Add(label, "prepareRecovery", info.Int(2, segment))
}

// Accept appends an acceptRecovery call.
func (s *Script) Accept(label string, info wire.Message, first, last int64, inProgress bool, url string) {
	state := wire.Message{}.Int(1, first).Int(2, last).Bool(3, inProgress)
	s.Add(label, "acceptRecovery", info.Bytes(2, state).String(3, url))
}
