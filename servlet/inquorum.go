package servlet

import (
	"net/http"

	"gojn/internal/fault"
)

// InQuorum is the answer of /in-quorum: whether another node may be restarted, because the writer's segment of each journal is
// open on this one, or because there is no writer.
type InQuorum struct {
	InQuorum bool              `json:"inQuorum"`
	Reason   string            `json:"reason"` // one line, never empty
	Journals []JournalInQuorum `json:"journals"`
}

// JournalInQuorum is the same for one journal.
type JournalInQuorum struct {
	JournalID string `json:"jid"`
	InQuorum  bool   `json:"inQuorum"`
	Reason    string `json:"reason"`
	// Kind is the kind of the fault that keeps the node out; "" if it is in, or if nothing is known yet.
	Kind fault.Kind `json:"kind,omitempty"`
}

// inQuorum answers /in-quorum: 200 if yes, 503 if no or not known.
func (h *handler) inQuorum(w http.ResponseWriter, r *http.Request) {
	state := h.conf.InQuorum()
	if state.Journals == nil {
		state.Journals = []JournalInQuorum{}
	}
	h.sendJSON(w, r, statusCode(state.InQuorum), state)
}
