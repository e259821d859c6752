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
)

const plainText = "text/plain; charset=utf-8"

// handler serves all HTTP endpoints of a JournalNode.
type handler struct {
	conf        Config
	routes      map[string]http.HandlerFunc
	downloads   *downloadLimit
	downloadLog *logging.Limited // rate-limited
	logReaders  chan struct{}    // semaphore that limits concurrent /logs requests
	stackDumpMu sync.Mutex       // held while /stacks collects a dump
}

// NewHandler returns a handler for all HTTP endpoints of a JournalNode. It starts no goroutines. It panics if
// conf.Journals is nil.
func NewHandler(conf Config) http.Handler {
	if conf.Journals == nil {
		panic("servlet: Config.Journals is nil")
	}
	h := &handler{conf: conf.withDefaults()}
	h.downloads = newDownloadLimit(h.conf.MaxDownloads, h.conf.MaxDownloadsPerJournal)
	h.downloadLog = logging.NewLimited(logging.Named(h.conf.Logger, logging.GetJournal), time.Minute, 1000, h.conf.Clock.Now)
	h.logReaders = make(chan struct{}, maxLogReaders)
	h.routes = map[string]http.HandlerFunc{
		"/getJournal":       h.getJournal,
		"/jmx":              h.serveJMX,
		"/conf":             h.serveConf,
		"/stacks":           h.serveStacks,
		"/health":           h.serveHealth,
		"/in-quorum":        h.serveInQuorum,
		"/segments":         h.serveSegments,
		"/livez":            h.serveLivez,
		"/readyz":           h.serveReadyz,
		"/":                 h.serveStatusPage,
		"/index.html":       h.serveStatusPage,
		"/journalnode.html": h.serveStatusPage,
		"/journalnode.jsp":  h.serveStatusPage,
		"/robots.txt":       h.serveRobots,
		"/prom":             h.serveProm,
		"/metrics":          h.serveMetrics,
		"/logLevel":         h.serveLogLevel,
		"/logs":             h.serveLogs,
		"/prof":             h.sendUnsupported,
	}
	for path, serve := range h.routes {
		if path != "/getJournal" {
			h.routes[path] = compressed(serve)
		}
	}
	return h
}

// route returns the handler for path. Paths must match exactly, except for those under /logs/.
func (h *handler) route(path string) (http.HandlerFunc, bool) {
	if strings.HasPrefix(path, "/logs/") {
		path = "/logs"
	}
	serve, found := h.routes[path]
	return serve, found
}

// ServeHTTP authorizes and dispatches a request. Unlike http.ServeMux, it does not redirect to a cleaned path, because
// clients of /getJournal do not expect redirects. It accepts GET, HEAD and OPTIONS. Java's HttpServlet also accepts
// TRACE, which is advertised here in response to OPTIONS but rejected.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.setDeadlines(w, r)
	h.setCommonHeaders(w)
	serve, found := h.route(r.URL.Path)
	if h.conf.Access != nil {
		var refused *Denial
		r, refused = h.conf.Access.Admit(w, r)
		if refused != nil {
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
		// Java clients authenticate by sending an OPTIONS request to the same URL.
		w.Header().Set("Allow", "GET, HEAD, TRACE, OPTIONS")
		h.sendText(w, http.StatusOK, "", nil)
	default:
		w.Header().Set("Allow", "GET, HEAD, OPTIONS")
		h.sendError(w, r, http.StatusMethodNotAllowed,
			"HTTP method "+r.Method+" is not supported by this URL")
	}
}

// setDeadlines sets the initial deadline for writing the response and, if the request has a body, a deadline for
// reading it. No endpoint uses a request body, but net/http drains it.
func (h *handler) setDeadlines(w http.ResponseWriter, r *http.Request) {
	h.extendDeadline(w)
	if r.ContentLength != 0 {
		w.Header().Set("Connection", "close")
		// Ignore the error: a ResponseWriter without deadlines, such as a test recorder, has no socket to protect.
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(min(h.conf.StallTimeout, maxBodyTime)))
	}
}

// extendDeadline gives the client another StallTimeout to read.
func (h *handler) extendDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(h.conf.StallTimeout))
}

// setCommonHeaders sets the headers common to all responses, like Java's NoCacheFilter and
// HttpServer2.QuotingInputFilter. As in HttpServer2.setHeaders, configured headers override the default security
// headers, but not the headers that an endpoint sets.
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

// sendText sends a complete response. It ignores write errors.
func (h *handler) sendText(w http.ResponseWriter, status int, contentType string, body []byte) {
	h.extendDeadline(w) // the first deadline may have passed while the request waited
	if contentType != "" {
		w.Header().Set("Content-Type", contentType)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}
