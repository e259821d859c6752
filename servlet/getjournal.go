package servlet

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"strconv"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// OffsetHeader is set in the response to /getJournal?offset=N, an extension that the Java JournalNode does not support.
// It confirms that the body starts at byte N of the file and omits the padding of a segment that is being written.
const OffsetHeader = "X-Gojn-Offset"

// getJournal serves /getJournal?jid=..&segmentTxId=..[&storageInfo=..][&inProgressOk=..], which returns the raw bytes
// of one segment. It makes its checks in the same order as Java's GetJournalEditServlet.doGet: journal ID, journal,
// client authorization, storageInfo, segmentTxId, and file.
func (h *handler) getJournal(w http.ResponseWriter, r *http.Request) {
	p, err := parseParams(r.URL.RawQuery)
	if err != nil {
		h.sendError(w, r, http.StatusBadRequest, err.Error())
		return
	}
	jid, given := p["jid"]
	if !given {
		h.failDownload(w, r, jid, javaerr.New(javaerr.IllegalArgument, "bad journal id: null"))
		return
	}
	onWait := func() {
		h.logDownload(r, slog.LevelWarn, "waits", "a download waits: too many are in progress", "jid", truncateForLog(jid),
			"remedy", "look for a client that keeps repeating its requests")
	}
	if !h.downloads.acquire(r.Context(), jid, onWait) {
		h.sendError(w, r, http.StatusServiceUnavailable, "too many downloads at once") // the client has stopped waiting
		return
	}
	defer h.downloads.release(jid)

	local, err := h.conf.Journals.Identity(r.Context(), jid)
	if err != nil {
		h.failDownload(w, r, jid, err)
		return
	}
	first, txidErr := parseSegmentTxID(p)
	if h.conf.Access != nil {
		if refused := h.conf.Access.MayFetch(r, jid, first); refused != nil {
			h.sendError(w, r, refused.Status, refused.Message)
			return
		}
	}
	if s, given := p["storageInfo"]; given {
		requested, err := parseStorageInfo(s)
		if err != nil {
			h.failDownload(w, r, jid, err)
			return
		}
		if requested.namespaceID != local.NamespaceID || requested.clusterID != local.ClusterID {
			message := fmt.Sprintf(
				"This node has namespaceId '%d and clusterId '%s' but the requesting node expected '%d' and '%s'",
				local.NamespaceID, local.ClusterID, requested.namespaceID, requested.clusterID)
			h.logRefusal(r, "download refused: "+truncateForLog(message), "jid", jid)
			h.sendError(w, r, http.StatusForbidden, message)
			return
		}
		// A request with damagedOk comes from a node that is repairing a segment. If that node has an earlier cTime,
		// this node may have missed a rollback, and would supply the repair with edits that were rolled back.
		if p["damagedOk"] == "true" && hasEarlierCTime(s, local.CTime) {
			message := fmt.Sprintf("This node has cTime %d, but the node that is repairing a segment has an earlier one: "+
				"an upgrade or a rollback has not reached all nodes", local.CTime)
			h.logRefusal(r, "download refused: "+message, "jid", jid)
			h.sendError(w, r, http.StatusForbidden, message)
			return
		}
	}
	if txidErr != nil {
		h.failDownload(w, r, jid, txidErr)
		return
	}
	offset, err := strconv.ParseUint(cmp.Or(p["offset"], "0"), 10, 63)
	if err != nil {
		h.sendError(w, r, http.StatusBadRequest, "offset must be a non-negative number of bytes")
		return
	}
	var segment *storage.SegmentReader
	if copies, ok := h.conf.Journals.(Copies); ok && p["damagedOk"] == "true" {
		segment, err = copies.OpenCopy(r.Context(), jid, first)
	} else {
		segment, err = h.conf.Journals.OpenSegment(r.Context(), jid, first, parseInProgressOk(p))
	}
	if err != nil {
		if isSegmentNotFound(err) {
			h.sendError(w, r, http.StatusNotFound, fmt.Sprintf("No edit log found starting at txid %d", first))
			return
		}
		h.failDownload(w, r, jid, err)
		return
	}
	if p["offset"] != "" {
		segment.Size = max(segment.Visible, int64(offset))
		w.Header().Set(OffsetHeader, p["offset"])
	}
	h.sendSegment(w, r, jid, segment, int64(offset))
}

// isSegmentNotFound reports whether err means that the segment itself is missing, rather than its directory or disk.
func isSegmentNotFound(err error) bool {
	return errors.Is(err, fs.ErrNotExist) && (javaerr.ClassOf(err) == javaerr.FileNotFound || !hasJavaClass(err))
}

func hasJavaClass(err error) bool {
	var j interface {
		error
		JavaClass() string
	}
	return errors.As(err, &j)
}

// failDownload logs err and responds with status 500 and the Java JournalNode's message, without a stack trace.
func (h *handler) failDownload(w http.ResponseWriter, r *http.Request, jid string, err error) {
	h.logRefusal(r, "getJournal failed", "jid", truncateForLog(jid), "err", truncateForLog(err.Error()))
	w.Header().Set("Connection", "close")
	h.sendError(w, r, http.StatusInternalServerError,
		fmt.Sprintf("getedit failed. %s: %s", javaerr.ClassOf(err), err))
}

// logRefusal logs a rate-limited warning that explains why a download was refused.
func (h *handler) logRefusal(r *http.Request, message string, args ...any) {
	h.logDownload(r, slog.LevelWarn, fmt.Sprint(message, args), message, args...)
}

// logDownload logs message at most once a minute for each combination of client host and key.
func (h *handler) logDownload(r *http.Request, level slog.Level, key, message string, args ...any) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	h.downloadLog.Log(level, host+" "+key, message, append(args, "from", r.RemoteAddr)...)
}
