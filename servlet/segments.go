package servlet

import (
	"encoding/json"
	"net/http"

	"gojn/storage"
)

// Segments is the response of /segments?jid=ID, which returns a journal's manifest. The endpoint exists because a
// secure cluster does not let operators request the manifest by RPC.
type Segments struct {
	// Finalized holds the first and last txid of each finalized segment that /getJournal serves, in ascending order.
	Finalized [][2]storage.TxID `json:"finalized"`
	// Committed is the committed txid, or negative if unknown.
	Committed storage.TxID `json:"committed"`
}

func (h *handler) serveSegments(w http.ResponseWriter, r *http.Request) {
	if h.conf.Segments != nil {
		if list, found := h.conf.Segments(r.URL.Query().Get("jid")); found {
			text, _ := json.Marshal(list) // cannot fail; not indented, as there may be 100,000 segments
			h.sendText(w, http.StatusOK, "application/json; charset=utf-8", append(text, '\n'))
			return
		}
	}
	h.sendError(w, r, http.StatusNotFound, "the jid parameter does not name a readable journal on this node")
}
