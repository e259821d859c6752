package servlet

import (
	"encoding/json"
	"net/http"

	"gojn/jnserver/health"
)

// serveHealth serves /health[?jid=..]. The status is 200 if the node is healthy, and 503 otherwise. It responds promptly
// even while a disk is hung.
func (h *handler) serveHealth(w http.ResponseWriter, r *http.Request) {
	state := h.conf.Health(r.URL.Query().Get("jid"))
	state.Status = healthStatus(state.OK())
	state.Faults = state.AllFaults()
	state.Journals = append([]health.Journal{}, state.Journals...) // [] in JSON, not null
	for i := range state.Journals {
		state.Journals[i].Status = healthStatus(state.Journals[i].OK())
	}
	h.sendJSON(w, r, healthStatusCode(state.OK()), state)
}

func healthStatus(ok bool) string {
	if ok {
		return "ok"
	}
	return "degraded"
}

func healthStatusCode(ok bool) int {
	if ok {
		return http.StatusOK
	}
	return http.StatusServiceUnavailable
}

// sendJSON sends body as indented JSON.
func (h *handler) sendJSON(w http.ResponseWriter, r *http.Request, status int, body any) {
	text, err := json.MarshalIndent(body, "", "  ")
	if err != nil { // not expected for this package's response types
		h.sendError(w, r, http.StatusInternalServerError, err.Error())
		return
	}
	h.sendText(w, status, "application/json; charset=utf-8", append(text, '\n'))
}

// serveLivez serves /livez, which succeeds as long as the process serves HTTP.
func (h *handler) serveLivez(w http.ResponseWriter, _ *http.Request) {
	h.sendText(w, http.StatusOK, plainText, []byte("ok\n"))
}

// serveReadyz serves /readyz. The status is 200 if the node accepts RPCs, even if a journal is degraded, because the other
// journals still work.
func (h *handler) serveReadyz(w http.ResponseWriter, _ *http.Request) {
	ready := h.conf.Health("").Ready
	text := "not ready\n"
	if ready {
		text = "ready\n"
	}
	h.sendText(w, healthStatusCode(ready), plainText, []byte(text))
}
