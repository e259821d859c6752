package servlet

import (
	"net/http"

	"gojn/internal/base/compat"
	"gojn/internal/base/jmx"
)

// serveJMX serves /jmx. See [jmx.Query] and [jmx.Get] for the qry and get parameters. The callback parameter is ignored, as
// in Java.
func (h *handler) serveJMX(w http.ResponseWriter, r *http.Request) {
	p, err := parseParams(r.URL.RawQuery)
	if err != nil {
		h.sendError(w, r, http.StatusBadRequest, err.Error())
		return
	}
	opts := jmx.Options{FilterNaN: h.conf.FilterNaN}
	var text []byte
	if spec, ok := p["get"]; ok {
		text, err = jmx.Get(h.conf.Beans(), spec, opts)
	} else {
		qry, ok := p["qry"]
		var beans []jmx.Bean
		if h.conf.BeansFor != nil {
			beans = h.conf.BeansFor(qry)
		}
		if beans == nil {
			beans = h.conf.Beans()
		}
		text, err = jmx.Query(beans, qry, ok, opts)
	}
	if err != nil {
		h.conf.Logger.Debug("jmx query refused", "from", r.RemoteAddr, "err", err)
	}
	contentType := "application/json; charset=utf8"
	if compat.Hadoop2Servlets.In(h.conf.Release) {
		contentType = "application/json; charset=utf-8"
	}
	w.Header().Set("Access-Control-Allow-Methods", "GET")
	w.Header().Set("Access-Control-Allow-Origin", "*")
	h.sendText(w, http.StatusOK, contentType, text)
}
