package storage

import (
	"fmt"
	"strconv"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// TxID is the id of one transaction of the edit log; see editlog.TxID.
type TxID = editlog.TxID

// InvalidTxID is Hadoop's HdfsServerConstants.INVALID_TXID; see editlog.InvalidTxID.
const InvalidTxID = editlog.InvalidTxID

// Epoch numbers one writer's term. 0 means that no epoch was ever promised.
type Epoch int64

func (e Epoch) String() string { return strconv.FormatInt(int64(e), 10) }

// StorageInfo identifies the namespace that a journal belongs to (Java hdfs.server.common.StorageInfo).
// The zero value is that of an unformatted journal.
type StorageInfo struct {
	LayoutVersion int32 // negative; newer is smaller
	NamespaceID   int32 // 0: none
	ClusterID     string
	CTime         int64 // milliseconds since 1970 of the last upgrade, 0 if none
}

// String is Java's StorageInfo.toString, as it appears in messages: lv=..;cid=..;nsid=..;c=..
func (s StorageInfo) String() string {
	return fmt.Sprintf("lv=%d;cid=%s;nsid=%d;c=%d", s.LayoutVersion, s.ClusterID, s.NamespaceID, s.CTime)
}

// Namespace is the part of VERSION that must match for a node to accept a NameNode.
type Namespace struct {
	NamespaceID int32  `json:"namespaceID"`
	ClusterID   string `json:"clusterID"`
}

// Namespace returns the namespace ID and the cluster ID.
func (s StorageInfo) Namespace() Namespace { return Namespace{s.NamespaceID, s.ClusterID} }

// Segment is one edits file of current/, as its name describes it (Java FileJournalManager.EditLogFile). It is a plain value.
type Segment struct {
	First      TxID
	Last       TxID // the last transaction by name if finalized; InvalidTxID if in progress
	InProgress bool
	Name       string // file name inside current/
}

// SegmentReader is a segment opened for reading from offset 0: the body of /getJournal. Its owner closes File.
type SegmentReader struct {
	Segment
	File vfs.File
	// Size is the number of bytes to send, fixed when the file was opened. The file may shrink afterwards, because finalizing a segment
	// cuts off its padding. The bytes that are then missing up to Size were all 0xFF.
	Size int64
	// Visible is the number of bytes to take from the file, at most Size. The remaining bytes are sent as 0xFF: the file has padding there,
	// or a batch that is being written and is not durable yet.
	Visible int64
	// Urgent is set if a NameNode is becoming active, so that HDFS may be down until the segment has been sent.
	Urgent bool
}

// ReserveState describes gojn.reserve, the file that holds space back for use on a full disk.
type ReserveState struct {
	Path       string
	Want, Left int64 // bytes
	// Missing is true if the file has not been created yet. It is created for the journal's first segment.
	Missing bool
	// Err is the error of the last attempt to fill the file, or nil if that attempt succeeded.
	Err error
}

// Short reports whether the file should be full and is not.
func (s ReserveState) Short() bool { return s.Err != nil || !s.Missing && s.Left < s.Want }
