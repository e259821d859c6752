package peers

import (
	"fmt"
	"math"
	"net/url"

	"gojn/internal/core/storage"
)

// Download is a request for a segment: all that nodes and commands ask of /getJournal (Java GetJournalEditServlet.buildPath).
type Download struct {
	JournalID string
	First     storage.TxID
	// Of makes a node of another namespace refuse; nil: any will do.
	Of   *storage.StorageInfo
	Want Want
	// Offset asks a gojn node to leave out so many bytes; servlet.OffsetHeader tells whether it has.
	Offset int64
}

// Want is in which state the segment may be.
type Want string

// The states, as parameters.
const (
	Undamaged   Want = ""                                  // finalized or in progress
	Finalized   Want = "&inProgressOk=false"               // and undamaged
	EvenDamaged Want = "&inProgressOk=true&damagedOk=true" // for a repair; Java's node always sends it so
)

// NoSegment is a First that no segment has. A node checks first whether the client may download any.
const NoSegment storage.TxID = math.MaxInt64

// Page is what follows the URL of a node.
func (d Download) Page() string {
	page := fmt.Sprintf("/getJournal?jid=%s&segmentTxId=%d", url.QueryEscape(d.JournalID), d.First)
	if d.Of != nil {
		page += StorageInfoParam(*d.Of)
	}
	page += string(d.Want)
	if d.Offset > 0 {
		page += fmt.Sprintf("&offset=%d", d.Offset)
	}
	return page
}

// StorageInfoParam is the parameter by which a JournalNode or NameNode refuses a request that is meant for another namespace.
func StorageInfoParam(info storage.StorageInfo) string {
	return "&storageInfo=" + url.QueryEscape(fmt.Sprintf("%d:%d:%d:%s", info.LayoutVersion, info.NamespaceID, info.CTime, info.ClusterID))
}
