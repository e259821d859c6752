package servlet

import (
	"net/http"

	"gojn/internal/base/jmx"
)

// prom answers /prom with Hadoop's metrics in the format of Prometheus (Java org.apache.hadoop.http.PrometheusServlet).
func (h *handler) prom(w http.ResponseWriter, r *http.Request) {
	if !h.conf.Prometheus {
		h.sendError(w, r, http.StatusNotFound, "")
		return
	}
	h.sendText(w, http.StatusOK, plainText, jmx.Prometheus(h.conf.Beans()))
}
