package wire

import (
	"encoding/binary"

	"gojn/storage/storagetest/frame"
)

// A Namespace holds the fields of a NameNode's NamespaceInfo.
type Namespace struct {
	LayoutVersion   int32
	NamespaceID     int32
	ClusterID       string
	CTime           int64
	SoftwareVersion string
}

// Message encodes n as a NamespaceInfoProto.
func (n Namespace) Message() Message {
	return Message{}.String(1, "build").Int(2, 0).String(3, "b").Bytes(4, n.StorageInfo()).String(5, n.SoftwareVersion)
}

// StorageInfo encodes n as a StorageInfoProto.
func (n Namespace) StorageInfo() Message {
	return Message{}.Uint32(1, n.LayoutVersion).Uint32(2, n.NamespaceID).String(3, n.ClusterID).Int(4, n.CTime)
}

// JournalID encodes jid as a JournalIdProto.
func JournalID(jid string) Message { return Message{}.String(1, jid) }

// RequestInfo encodes a RequestInfoProto. It omits the committed txid if that is negative.
func RequestInfo(jid string, epoch, serial, committed int64) Message {
	m := Message{}.Bytes(1, JournalID(jid)).Int(2, epoch).Int(3, serial)
	if committed >= 0 {
		m = m.Int(4, committed)
	}
	return m
}

// Mkdir encodes an OP_MKDIR transaction like those in the test fixtures (FSEditLogOp.Writer.writeOp). Only the framing
// and the checksum matter to a JournalNode.
func Mkdir(txid int64, path string) []byte {
	body := binary.BigEndian.AppendUint32(nil, 0)
	body = binary.BigEndian.AppendUint64(body, 0)
	body = binary.BigEndian.AppendUint16(body, uint16(len(path)))
	body = append(body, path...)
	body = append(body, make([]byte, 16)...)
	body = append(body, "\x08testuser\x09testgroup\x01\xff\x00\x00\x00\x00\x00"...)
	return frame.Encode(3, txid, body)
}

// The opcodes of the first and the last transaction of a segment, which have no body.
const (
	OpEndLogSegment   = 23
	OpStartLogSegment = 24
)
