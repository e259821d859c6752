package servlet

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"net/http"
)

var (
	//go:embed page/page.html
	pageHTML string
	//go:embed page/page.css
	pageStyle string
	//go:embed page/page.js
	pageScript string

	pageTemplate = template.Must(template.New("page").Parse(pageHTML))
	// pagePolicy lets the page use nothing but its own style and script, and ask nobody but its own node.
	pagePolicy = "default-src 'none'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; style-src " +
		sourceHash(pageStyle) + "; script-src " + sourceHash(pageScript)
)

func sourceHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// page answers / and the addresses of Java's pages, whatever the node's state: monitoring takes any status below 400 for alive.
func (h *handler) page(w http.ResponseWriter, r *http.Request) {
	p, _ := parseParams(r.URL.RawQuery) // what cannot be read chooses nothing
	if h.conf.Visit != nil {
		h.conf.Visit(p["journal"])
	}
	v := viewOf(h.conf.Page(), p["journal"], h.conf.Clock.Now())
	v.Links, v.Style, v.Script = h.links(), template.CSS(pageStyle), template.JS(pageScript)
	var text bytes.Buffer
	if err := pageTemplate.Execute(&text, v); err != nil { // not possible
		h.sendError(w, r, http.StatusInternalServerError, err.Error())
		return
	}
	w.Header().Set("Content-Security-Policy", pagePolicy)
	h.sendText(w, http.StatusOK, "text/html; charset=utf-8", text.Bytes())
}

// links are the other pages that this node has.
func (h *handler) links() []string {
	links := []string{"/health", "/in-quorum", "/jmx"}
	for _, page := range []struct {
		path  string
		built bool
	}{
		{"/prom", h.conf.Prometheus},
		{"/metrics", h.conf.Metrics != nil},
		{"/conf", h.conf.Conf != nil},
		{"/logs/", h.conf.LogDir != ""},
		{"/logLevel", h.conf.LogLevels != nil},
		{"/stacks", true},
	} {
		if page.built {
			links = append(links, page.path)
		}
	}
	return links
}
