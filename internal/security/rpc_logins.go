package security

import (
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
	"gojn/internal/base/logging"
)

// A loginAudit records RPC logins in the security audit log (Java Server.Connection.saslProcess).
type loginAudit struct {
	// The rate limits are separate, so that a flood of failures cannot hide successful logins.
	successes, failures *logging.Limited
	detailed            bool // see compat.LoginDetails
}

func newLoginAudit(log *slog.Logger, release compat.Hadoop) *loginAudit {
	log = logging.Named(log, logging.Logins)
	return &loginAudit{
		successes: logging.NewLimited(log, time.Minute, maxLogKeys, time.Now),
		failures:  logging.NewLimited(log, time.Minute, maxLogKeys, time.Now),
		detailed:  compat.LoginDetails.In(release),
	}
}

// observe makes o log each login, in addition to what o already does.
func (a *loginAudit) observe(o *hadooprpc.Observer) {
	previous := o.Authenticated
	o.Authenticated = func(user string, remote net.Addr, err error) {
		if previous != nil {
			previous(user, remote, err)
		}
		if err != nil {
			a.logFailure(remote, err)
			return
		}
		a.logSuccess(user, remote)
	}
}

func (a *loginAudit) logSuccess(user string, remote net.Addr) {
	host, port, _ := net.SplitHostPort(remote.String()) // cannot fail for a TCP address
	user = hadooprpc.ShownName(user)
	text := fmt.Sprintf("Auth successful for %s (auth:KERBEROS)", user)
	if a.detailed {
		text += fmt.Sprintf(" from %s:%s", host, port)
	}
	a.successes.Log(slog.LevelInfo, host+" "+user, text)
}

func (a *loginAudit) logFailure(remote net.Addr, err error) {
	// Java's reason is "GSS initiate failed", without the explanation that gojn adds after a colon.
	reason, _, _ := strings.Cut(err.Error(), ": ")
	if strings.HasPrefix(reason, "SIMPLE authentication is not enabled") {
		return // the client has not tried to log in
	}
	reason = hadooprpc.ShownName(reason)
	host, port, _ := net.SplitHostPort(remote.String())
	// The user is always "null": Java learns the user of a failed login only from a delegation token, which a
	// JournalNode does not accept.
	text := fmt.Sprintf("Auth failed for %s:%s:null (%s)", host, port, reason)
	if a.detailed {
		text += fmt.Sprintf(" with true cause: (%s)", reason)
	}
	// The rate-limit key omits the reason, which a client could vary to evade the limit.
	a.failures.Log(slog.LevelWarn, host, text, "error", err)
}
