package servlet

import (
	"maps"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/logging"
	"gojn/internal/base/loglimit"
)

const plainText = "text/plain; charset=utf-8"

// handler answers all URLs.
type handler struct {
	conf       Config
	routes     map[string]http.HandlerFunc
	downloads  *downloadLimit
	limited    *loglimit.Logger // logs downloads
	logReaders chan struct{}
	dumping    sync.Mutex // see stackDump
}

// NewHandler makes the handler of all of a JournalNode's URLs. It starts no goroutine. It panics if conf.Journals is nil.
func NewHandler(conf Config) http.Handler {
	if conf.Journals == nil {
		panic("servlet: Config.Journals is nil")
	}
	h := &handler{conf: conf.withDefaults()}
	h.downloads = newDownloadLimit(h.conf.MaxDownloads, h.conf.MaxDownloadsPerJournal)
	h.limited = loglimit.New(logging.Named(h.conf.Logger, logging.GetJournal), time.Minute, 1000, h.conf.Clock.Now)
	h.logReaders = make(chan struct{}, maxLogReaders)
	h.routes = map[string]http.HandlerFunc{
		"/getJournal":       h.getJournal,
		"/jmx":              h.jmx,
		"/conf":             h.configuration,
		"/stacks":           h.stackDump,
		"/health":           h.health,
		"/in-quorum":        h.inQuorum,
		"/segments":         h.segments,
		"/livez":            h.livez,
		"/readyz":           h.readyz,
		"/":                 h.page,
		"/index.html":       h.page,
		"/journalnode.html": h.page,
		"/journalnode.jsp":  h.page,
		"/robots.txt":       h.robots,
		"/prom":             h.prom,
		"/metrics":          h.metrics,
		"/logLevel":         h.logLevel,
		"/logs":             h.logs,
		"/prof":             h.notBuilt,
	}
	for path, serve := range h.routes {
		if path != "/getJournal" {
			h.routes[path] = compressed(serve)
		}
	}
	return h
}

// route finds the page by the exact path, except below /logs/.
func (h *handler) route(path string) (http.HandlerFunc, bool) {
	if strings.HasPrefix(path, "/logs/") {
		path = "/logs"
	}
	serve, found := h.routes[path]
	return serve, found
}

// ServeHTTP finds the page by the exact path: nothing is redirected or cleaned, as a client of /getJournal follows no
// redirect. Methods are those of Java's HttpServlet with only doGet, except TRACE, which is refused.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.setDeadlines(w, r)
	h.setCommonHeaders(w)
	serve, found := h.route(r.URL.Path)
	if h.conf.Access != nil {
		var refused *Denial
		if r, refused = h.conf.Access.Admit(w, r); refused != nil {
			h.sendError(w, r, refused.Status, refused.Message)
			return
		}
	}
	switch {
	case !found:
		h.sendError(w, r, http.StatusNotFound, "")
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		serve(w, r)
	case r.Method == http.MethodOptions:
		// Java clients authenticate by an OPTIONS of the same URL.
		w.Header().Set("Allow", "GET, HEAD, TRACE, OPTIONS")
		h.sendText(w, http.StatusOK, "", nil)
	default:
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
		h.sendError(w, r, http.StatusMethodNotAllowed,
			"HTTP method "+r.Method+" is not supported by this URL")
	}
}

// setDeadlines bounds the writing of this response, which getJournal extends as bytes go out, and the reading of a body, which no
// page here wants but net/http reads before the next request.
func (h *handler) setDeadlines(w http.ResponseWriter, r *http.Request) {
	h.extendDeadline(w)
	if r.ContentLength != 0 {
		w.Header().Set("Connection", "close")
		// A ResponseWriter without deadlines (a test's recorder) has no socket to protect.
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(min(h.conf.StallTimeout, maxBodyTime)))
	}
}

// extendDeadline gives the client another StallTimeout to read.
func (h *handler) extendDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(h.conf.StallTimeout))
}

// setCommonHeaders sets what every answer has (Java NoCacheFilter, HttpServer2.QuotingInputFilter and its X-headers). As in
// HttpServer2.setHeaders a configured header replaces a default, but not what a page sets.
func (h *handler) setCommonHeaders(w http.ResponseWriter) {
	header := w.Header()
	if compat.SecurityHeaders.In(h.conf.Release) {
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("X-XSS-Protection", "1; mode=block")
		if h.conf.FrameOptions != "" {
			header.Set("X-FRAME-OPTIONS", h.conf.FrameOptions)
		}
	}
	maps.Copy(header, h.conf.Headers)
	now := h.conf.Clock.Now().UTC().Format(http.TimeFormat)
	header.Set("Cache-Control", "no-cache")
	header.Set("Expires", now)
	header.Set("Date", now)
	header.Set("Pragma", "no-cache")
}

// sendText sends a whole body. Errors of the client's connection are ignored.
func (h *handler) sendText(w http.ResponseWriter, status int, contentType string, body []byte) {
	h.extendDeadline(w) // the request may have waited
	if contentType != "" {
		w.Header().Set("Content-Type", contentType)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}
