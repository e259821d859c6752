package servlet

import (
	"log/slog"
	"net"
	"strings"
	"time"

	"gojn/internal/base/loglimit"
)

// errorLogKeys is how many clients, or causes, have a line of their own in a minute; all others share one.
const errorLogKeys = 16

// errorLog passes on what an operator must know of net/http's log: failed TLS handshakes, because a client that trusts another
// authority would otherwise look like one that never came; panics; and connections that cannot be accepted, mostly for lack of
// file descriptors.
type errorLog struct {
	handshakes, panics, accepts *loglimit.Logger
}

func newErrorLog(log *slog.Logger, now func() time.Time) *errorLog {
	limited := func() *loglimit.Logger { return loglimit.New(log, time.Minute, errorLogKeys, now) }
	return &errorLog{handshakes: limited(), panics: limited(), accepts: limited()}
}

// Write takes one message of a log.Logger, which has several lines if there is a stack in it.
func (e *errorLog) Write(message []byte) (int, error) {
	text := strings.TrimSuffix(string(message), "\n")
	if rest, ok := strings.CutPrefix(text, "http: TLS handshake error from "); ok {
		e.handshake(rest)
	} else if rest, ok := strings.CutPrefix(text, "http: panic serving "); ok {
		from, rest, _ := strings.Cut(rest, ": ")
		reason, stack, _ := strings.Cut(rest, "\n")
		e.panics.Log(slog.LevelError, short(reason), "a request has panicked", "from", from, "error", short(reason), "stack", stack)
	} else if reason, ok := strings.CutPrefix(text, "http: Accept error: "); ok {
		e.accepts.Log(slog.LevelWarn, "", "a connection cannot be accepted", "error", short(reason))
	}
	return len(message), nil
}

func (e *errorLog) handshake(text string) {
	from, reason, _ := strings.Cut(text, ": ")
	// A health check that only opens a connection, or one that this node has closed itself.
	if reason == "EOF" || strings.HasSuffix(reason, "use of closed network connection") || strings.HasSuffix(reason, "connection reset by peer") {
		return
	}
	host, _, err := net.SplitHostPort(from)
	if err != nil {
		host = from
	}
	e.handshakes.Log(slog.LevelWarn, host, "a TLS handshake failed", "from", from, "error", short(reason))
}
