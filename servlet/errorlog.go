package servlet

import (
	"log/slog"
	"net"
	"strings"
	"time"

	"gojn/internal/base/logging"
)

// maxErrorLogKeys is the number of distinct clients or causes that may each log one line per minute. Any others share a
// single line.
const maxErrorLogKeys = 16

// errorLog filters and rate-limits net/http's error log. It forwards only panics, accept errors (usually a lack of file
// descriptors), and failed TLS handshakes. A failed handshake is the only trace left by a client that does not trust
// this node's certificate.
type errorLog struct {
	handshakes, panics, accepts *logging.Limited
}

func newErrorLog(log *slog.Logger, now func() time.Time) *errorLog {
	limited := func() *logging.Limited { return logging.NewLimited(log, time.Minute, maxErrorLogKeys, now) }
	return &errorLog{handshakes: limited(), panics: limited(), accepts: limited()}
}

// Write handles one message from a log.Logger. A message with a stack trace spans several lines.
func (e *errorLog) Write(message []byte) (int, error) {
	text := strings.TrimSuffix(string(message), "\n")
	if rest, ok := strings.CutPrefix(text, "http: TLS handshake error from "); ok {
		e.logHandshakeError(rest)
	} else if rest, ok := strings.CutPrefix(text, "http: panic serving "); ok {
		from, rest, _ := strings.Cut(rest, ": ")
		reason, stack, _ := strings.Cut(rest, "\n")
		reason = truncateForLog(reason)
		e.panics.Log(slog.LevelError, reason, "a request has panicked", "from", from, "error", reason, "stack", stack,
			"remedy", "report this line as a bug")
	} else if reason, ok := strings.CutPrefix(text, "http: Accept error: "); ok {
		e.accepts.Log(slog.LevelWarn, "", "a connection cannot be accepted", "error", truncateForLog(reason),
			"remedy", "raise the open file limit (LimitNOFILE)")
	}
	return len(message), nil
}

func (e *errorLog) logHandshakeError(text string) {
	from, reason, _ := strings.Cut(text, ": ")
	// Ignore health checks that only open a connection, and connections that this node closed itself.
	closedByClient := reason == "EOF" || strings.HasSuffix(reason, "connection reset by peer")
	closedLocally := strings.HasSuffix(reason, "use of closed network connection")
	if closedByClient || closedLocally {
		return
	}
	host, _, err := net.SplitHostPort(from)
	if err != nil {
		host = from
	}
	e.handshakes.Log(slog.LevelWarn, host, "a TLS handshake failed", "from", from, "error", truncateForLog(reason),
		"remedy", "check that the client trusts this node, and has any certificate that it needs")
}

// truncateForLog truncates s so that client-supplied text cannot flood the log.
func truncateForLog(s string) string {
	const maxLen = 500
	if len(s) > maxLen {
		return s[:maxLen] + "..."
	}
	return s
}
