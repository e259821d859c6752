package security

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"gojn/internal/base/compat"
	"gojn/internal/base/logging"
)

// TestLoginAuditIsBounded: clients can neither forge lines nor fill the log, and their failures do not hide a
// successful login.
func TestLoginAuditIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		log := logging.New(logging.Config{Format: logging.Hadoop, Pattern: "%c %m%n"}, &out)
		audit := newLoginAudit(log.Logger(), compat.Version{3, 4, 2})
		forged := "\nforged" + strings.Repeat("x", 10_000)
		for i := range 3 * maxLogKeys {
			remote := &net.TCPAddr{IP: net.IPv4(127, 0, byte(i>>8), byte(i)), Port: i}
			audit.logFailure(remote, fmt.Errorf("%d%s", i, forged))
		}
		audit.logSuccess("nn"+forged, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})

		const want = maxLogKeys + 2 // one line for all further hosts, and the success
		if got := strings.Count(out.String(), "\n"); got != want {
			t.Errorf("%d lines, want %d", got, want)
		}
		for line := range strings.Lines(out.String()) {
			if !strings.HasPrefix(line, "SecurityLogger.org.apache.hadoop.ipc.Server Auth ") || len(line) > 2000 {
				t.Fatalf("a line of %d bytes: %.100q", len(line), line)
			}
		}
	})
}
