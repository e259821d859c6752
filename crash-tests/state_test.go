package crashtests

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"gojn/storage"
)

// A state is one possible state of a journal, given the requests and responses so far. Models share their states' maps,
// so clone a state before modifying it.
type state struct {
	formatted bool
	info      storage.StorageInfo
	// The journal's promised epoch must lie between promised (acknowledged) and maxPromised (requested). The writer
	// epoch is bounded in the same way.
	promised, maxPromised storage.Epoch
	writer, maxWriter     storage.Epoch
	maxCommitted          storage.TxID // the highest committed txid sent; the node may store a lower one
	segments              map[storage.TxID]segment
	records               map[storage.TxID]recoveryRecord
	opened                storage.TxID // first txid of the segment that this process opened last, or 0
	midUpgrade            bool         // doPreUpgrade has run, and the upgrade is neither complete nor abandoned
	previous              *state       // the state that doRollback restores
}

// A segment describes the permitted contents of a segment file since it was last started.
type segment struct {
	frames []byte // all transactions sent, whether acknowledged or not
	first  storage.TxID
	minEnd storage.TxID // all transactions up to this txid must be present
	maxEnd storage.TxID // no transaction after this txid may be present
	final  bool
	// optional is set if the file may be missing.
	optional bool
	// startEpoch is the epoch of the writer that started the segment, or 0 if there was none.
	startEpoch storage.Epoch
	startAcked bool // startLogSegment was acknowledged
}

// A recoveryRecord describes the record that acceptRecovery must store for a segment.
type recoveryRecord struct {
	end        storage.TxID
	inProgress bool
	epoch      storage.Epoch
	gone       bool // the record was deleted and must not reappear
	optional   bool
}

func unformatted() state {
	return state{
		maxCommitted: storage.InvalidTxID, segments: map[storage.TxID]segment{}, records: map[storage.TxID]recoveryRecord{},
	}
}

func (s state) clone() state {
	s.segments, s.records = maps.Clone(s.segments), maps.Clone(s.records)
	return s
}

func (s state) segmentStarts() []storage.TxID { return slices.Sorted(maps.Keys(s.segments)) }

func (s segment) empty() bool { return s.maxEnd < s.first }

func (s segment) String() string {
	kind := "in progress"
	if s.final {
		kind = "finalized"
	}
	text := fmt.Sprintf("segment %d, %s, acknowledged up to %d", s.first, kind, s.minEnd)
	if s.maxEnd > s.minEnd {
		text += fmt.Sprintf(", perhaps up to %d", s.maxEnd)
	}
	return text
}

// size returns the total length in bytes of the transactions up to last.
func (s segment) size(last storage.TxID) int {
	at := 0
	for tx := s.first; tx <= last && at < len(s.frames); tx++ {
		at += frameLen(s.frames[at:])
	}
	return at
}

// frameLen returns the length of the first encoded transaction in b, according to its length field.
func frameLen(b []byte) int { return 1 + 4 + int(binary.BigEndian.Uint32(b[1:5])) }

// lastMatchingTxID returns the last txid up to which body, the bytes after a file's header, matches the transactions
// sent.
func (s segment) lastMatchingTxID(body []byte) storage.TxID {
	last, at := s.first-1, 0
	for last < s.maxEnd {
		n := frameLen(s.frames[at:])
		if at+n > len(body) || !bytes.Equal(s.frames[at:at+n], body[at:at+n]) {
			break
		}
		at += n
		last++
	}
	return last
}

// upTo returns a copy of s that must contain exactly the transactions up to last.
func (s segment) upTo(last storage.TxID) segment {
	s.frames = s.frames[:s.size(last)]
	s.minEnd, s.maxEnd, s.optional = last, last, false
	return s
}

// withBatch returns a copy of s that ends with the given batch. If durable is set, the batch must survive from now on.
func (s segment) withBatch(first, last storage.TxID, batch []byte, durable bool) segment {
	before := s.frames[:s.size(first-1)]
	s.frames = append(slices.Clip(before), batch...)
	s.maxEnd = last
	if durable {
		s.minEnd = last
	}
	return s
}
