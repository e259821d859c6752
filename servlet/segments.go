package servlet

import (
	"encoding/json"
	"net/http"

	"gojn/internal/core/storage"
)

// Segments is the answer of /segments?jid=..: a journal's manifest, for operators, whom a secure cluster refuses by RPC.
type Segments struct {
	// Finalized has the first and the last transaction of each segment that /getJournal sends, ascending.
	Finalized [][2]storage.TxID `json:"finalized"`
	// Committed is negative if it is not known.
	Committed storage.TxID `json:"committed"`
}

func (h *handler) segments(w http.ResponseWriter, r *http.Request) {
	if h.conf.Segments != nil {
		if list, found := h.conf.Segments(r.URL.Query().Get("jid")); found {
			text, _ := json.Marshal(list) // numbers only; not indented, as there may be 100,000 segments
			h.sendText(w, http.StatusOK, "application/json; charset=utf-8", append(text, '\n'))
			return
		}
	}
	h.sendError(w, r, http.StatusNotFound, "jid names no journal that can be read here")
}
