package servlet

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
)

// maxLogReaders limits the number of concurrent /logs requests. On a hung disk, each request would tie up a thread.
const maxLogReaders = 16

// errNotServed is returned for directory entries that /logs does not serve: special files and disallowed symbolic
// links.
var errNotServed = errors.New("neither a file nor a directory")

// serveLogs serves the files in LogDir under /logs/. It may block on disk I/O.
func (h *handler) serveLogs(w http.ResponseWriter, r *http.Request) {
	if h.conf.LogDir == "" {
		h.sendError(w, r, http.StatusNotFound, "")
		return
	}
	if r.URL.Path == "/logs" {
		w.Header().Set("Location", "/logs/")
		h.sendText(w, http.StatusFound, "", nil)
		return
	}
	select {
	case h.logReaders <- struct{}{}:
		defer func() { <-h.logReaders }()
	default:
		h.sendError(w, r, http.StatusServiceUnavailable, "too many concurrent requests for log files")
		return
	}
	name := strings.Trim(strings.TrimPrefix(r.URL.Path, "/logs/"), "/")
	f, info, err := h.openLog(name)
	switch {
	case errors.Is(err, fs.ErrPermission):
		h.sendError(w, r, http.StatusForbidden, "")
		return
	case err != nil: // includes paths that escape LogDir
		h.sendError(w, r, http.StatusNotFound, "")
		return
	}
	defer f.Close()
	if info.IsDir() {
		h.listLogs(w, r, f)
		return
	}
	w.Header().Set("Content-Type", plainText) // a browser must never interpret a log as HTML
	if strings.HasSuffix(info.Name(), ".gz") {
		w.Header().Set("Content-Type", "application/gzip")
	}
	http.ServeContent(&deadlineWriter{w, h}, r, "", info.ModTime(), f)
}

// openLog opens a file or a directory below LogDir.
func (h *handler) openLog(name string) (*os.File, fs.FileInfo, error) {
	root, err := os.OpenRoot(h.conf.LogDir)
	if err != nil {
		return nil, nil, err
	}
	defer root.Close()
	if name == "" {
		name = "."
	}
	if !h.conf.LogAliases {
		for part := name; part != "."; part = path.Dir(part) {
			info, err := root.Lstat(part)
			if err != nil {
				return nil, nil, err
			}
			if info.Mode()&fs.ModeSymlink != 0 {
				return nil, nil, errNotServed
			}
		}
	}
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK, opening a FIFO would block
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		err = errNotServed
	}
	if err != nil {
		_ = f.Close()
	}
	return f, info, err
}

// listLogs sends an HTML listing of dir.
func (h *handler) listLogs(w http.ResponseWriter, r *http.Request, dir *os.File) {
	if !strings.HasSuffix(r.URL.Path, "/") { // relative links need the trailing slash
		w.Header().Set("Location", (&url.URL{Path: r.URL.Path + "/"}).String())
		h.sendText(w, http.StatusFound, "", nil)
		return
	}
	entries, err := dir.ReadDir(-1)
	if err != nil {
		h.sendError(w, r, http.StatusInternalServerError, err.Error())
		return
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	title := "Directory: " + escapeHTML(r.URL.Path)
	var b strings.Builder
	b.WriteString("<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n")
	b.WriteString("<title>" + title + "</title>\n</head>\n<body>\n<h1>" + title + "</h1>\n")
	b.WriteString("<table>\n<tr><th>Name</th><th>Last Modified</th><th>Size</th></tr>\n")
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			continue // the entry was probably just removed
		}
		if info.Mode()&fs.ModeSymlink != 0 && !h.conf.LogAliases {
			continue
		}
		name := e.Name()
		if e.IsDir() {
			name += "/"
		}
		link := url.URL{Path: "./" + name}
		fmt.Fprintf(&b, "<tr><td><a href=\"%s\">%s</a></td><td>%s</td><td>%d bytes</td></tr>\n",
			escapeHTML(link.String()), escapeHTML(name), info.ModTime().Format("2006-01-02 15:04:05"), info.Size())
	}
	b.WriteString("</table>\n</body>\n</html>\n")
	h.sendText(w, http.StatusOK, "text/html; charset=utf-8", []byte(b.String()))
}

// deadlineWriter renews the write deadline before each write, so that StallTimeout does not limit the whole response.
type deadlineWriter struct {
	http.ResponseWriter
	handler *handler
}

func (w *deadlineWriter) Write(p []byte) (int, error) {
	w.handler.extendDeadline(w.ResponseWriter)
	return w.ResponseWriter.Write(p)
}
