package peers

import (
	"fmt"
	"math"
	"net/url"

	"gojn/storage"
)

// A SegmentRequest holds the parameters of a request to /getJournal for a segment. See Java's
// GetJournalEditServlet.buildPath.
type SegmentRequest struct {
	JournalID string
	First     storage.TxID
	// StorageInfo, if not nil, is the expected namespace. A node with a different namespace rejects the request.
	StorageInfo *storage.StorageInfo
	Want        Want
	// Offset asks a gojn node to skip this many bytes. The response header servlet.OffsetHeader shows whether it did.
	Offset int64
}

// Want specifies the states in which a requested segment is acceptable.
type Want string

// Each value holds the query parameters that are appended to the request.
const (
	Undamaged   Want = ""                                  // finalized or in progress
	Finalized   Want = "&inProgressOk=false"               // finalized and not corrupt
	EvenDamaged Want = "&inProgressOk=true&damagedOk=true" // for repairs; a Java JournalNode always serves corrupt files
)

// NoSegment is a txid at which no segment begins. Requesting it tests whether the client may download segments, since a
// node checks access first.
const NoSegment storage.TxID = math.MaxInt64

// Path returns the path and query to append to a node's base URL.
func (d SegmentRequest) Path() string {
	page := fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", url.QueryEscape(d.JournalID), d.First)
	if d.StorageInfo != nil {
		page += StorageInfoParam(*d.StorageInfo)
	}
	page += string(d.Want)
	if d.Offset > 0 {
		page += fmt.Sprintf("&offset=%d", d.Offset)
	}
	return page
}

// StorageInfoParam returns the query parameter that causes a JournalNode or NameNode to reject a request meant for
// another namespace.
func StorageInfoParam(info storage.StorageInfo) string {
	return "&storageInfo=" + url.QueryEscape(fmt.Sprintf("%d:%d:%d:%s", info.LayoutVersion, info.NamespaceID, info.CTime, info.ClusterID))
}
