package security

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/logging"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
	"gojn/internal/security/kerberos"
)

// newHTTPAccess builds the access rules of the HTTP port from s. The id argument is nil without Kerberos.
func newHTTPAccess(s *hadoopconf.JournalNode, id *identity, rpc *rpcAccess, log *slog.Logger) (*httpAccess, error) {
	a := &httpAccess{
		mayConnect:    rpc.mayUseHTTP,
		adminsOnly:    s.Security.AdminsOnly,
		logsAdminOnly: s.Authorization.Enabled || id != nil,
		hasAdmins:     strings.TrimSpace(s.Security.Administrators.Value) != "",
		knownHosts:    rpc.knownHosts,
		admins:        authorize.ParseACL(s.Security.Administrators.Value),
		groups:        rpc.groupsOf,
		log:           log,
		limitedLog:    logging.NewLimited(logging.Named(log, logging.HTTPServer), time.Minute, maxLogKeys, time.Now),
	}
	web := s.Security.Web
	secret, err := signatureSecret(web.SecretFile, log)
	if err != nil {
		return nil, err
	}
	cookies := &Cookies{
		Secret:       secret,
		Validity:     web.CookieValidity,
		Domain:       web.CookieDomain,
		Persistent:   web.PersistentCookie,
		LegacyFormat: compat.SHA1Cookies.In(s.Release),
	}
	byName := &HTTPFilter{Kind: Simple, Anonymous: web.Anonymous, Cookies: cookies}
	if id == nil {
		a.staticUser = web.StaticUser
		if web.TrustUserName {
			a.nameFilter = byName
		}
		return a, nil
	}
	a.shortName = id.shortName
	a.editUsers = rpc.editUsers
	a.nameFilter = byName
	a.ticket = web.EditsNeedTicket
	if web.Kerberos {
		a.ticket = hadoopconf.TicketAlways
	}
	err = a.acceptTickets(s, id, cookies, a.ticket == hadoopconf.TicketAlways)
	switch {
	case a.ticket == hadoopconf.TicketNever:
		log.Warn(openEditsWarning + ": gojn.getjournal.needs-ticket is false")
	case err != nil && a.ticket == hadoopconf.TicketAlways:
		return nil, err
	case err != nil:
		log.Warn(waiverWarning+": the node has no usable HTTP keytab to verify Kerberos tickets", "error", err)
	case a.ticket == hadoopconf.TicketAuto:
		a.autoPolicy = newAutoTicketPolicy(a.keys, a.log)
	}
	switch {
	case web.Kerberos:
		a.defaultFilter = a.ticketFilter
	case compat.UserNameParameter.In(s.Release):
		a.defaultFilter = a.nameFilter
	}
	return a, nil
}

// signatureSecret reads the secret for signing cookies from path. It returns a random secret if path is empty or the
// file does not exist.
func signatureSecret(path string, log *slog.Logger) ([]byte, error) {
	if path != "" {
		secret, err := os.ReadFile(path)
		if err == nil && len(secret) == 0 {
			err = unsupported.EmptyCookieSecret.Errorf(
				"%s (hadoop.http.authentication.signature.secret.file) is empty: any client could forge an authentication cookie", path)
		}
		if !errors.Is(err, os.ErrNotExist) {
			return secret, err
		}
		log.Warn("hadoop.http.authentication.signature.secret.file does not exist: other services' authentication cookies are rejected",
			"file", path)
	}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	return secret, nil
}

// acceptTickets opens the HTTP keytab and sets up Kerberos authentication. If required is false, the keytab need not
// contain any particular key, and tickets for all of its HTTP principals are accepted.
func (a *httpAccess) acceptTickets(s *hadoopconf.JournalNode, id *identity, cookies *Cookies, required bool) error {
	web := s.Security.Web
	pattern := ""
	if name := web.Principal.Value; required && name != "" && name != "*" {
		pattern = name
		if !strings.Contains(pattern, "@") {
			pattern += "@" + id.conf.DefaultRealm()
		}
	}
	keytab, own, err := id.openKeytab(web.Keytab, pattern, s.HTTP.Listen().Host)
	if err != nil {
		return err
	}
	serves := func(p string) bool { return p == own || (own == "" && strings.HasPrefix(p, "HTTP/")) }
	if has := keytab.Principals(); required && own == "" && !slices.ContainsFunc(has, serves) {
		return &hadoopconf.KeyError{Key: web.Keytab.Key, Value: web.Keytab.Value, Source: web.Keytab.Source,
			Reason: "the keytab has no key for an HTTP principal, only for " + strings.Join(has, ", "),
			Remedy: "set the path of the SPNEGO keytab"}
	}
	acceptor := id.newAcceptor(keytab, serves)
	a.ticketFilter = &HTTPFilter{Kind: Kerberos, Cookies: cookies, Accept: ticketAuthenticator(acceptor, id.shortName),
		OnRefused: func(r *http.Request, err error) {
			a.logRefusal(r, "ticket", err.Error(), allowRemedy) // a fixed cause, since timestamps in err would defeat the rate limit
			a.autoPolicy.onTicketRejected(err)
		}}
	if web.Knox {
		a.ticketFilter.Kind = AltKerberos
	}
	a.keys = httpKeys{keytab, s.RPC.Address.Host, newKeyTest(acceptor, id.login.Negotiate)}
	return nil
}

// newKeyTest returns a function that obtains a ticket for HTTP/host and passes it to acceptor. The function's error
// wraps errHTTPKeyMismatch if the keytab lacks the key that the KDC used.
func newKeyTest(
	acceptor *kerberos.Acceptor, negotiate func(ctx context.Context, host string) (*kerberos.Initiation, error),
) func(ctx context.Context, host string) error {
	return func(ctx context.Context, host string) error {
		i, err := negotiate(ctx, host)
		if err != nil {
			return err
		}
		_, _, err = acceptor.AcceptNegotiate(i.Token)
		if errors.Is(err, kerberos.ErrKeyMismatch) {
			return fmt.Errorf("%w: %w", errHTTPKeyMismatch, err)
		}
		return err
	}
}

// ticketAuthenticator returns a function for HTTPFilter.Accept that validates a client's ticket and maps its
// principal to a user.
func ticketAuthenticator(
	acceptor *kerberos.Acceptor, shortName func(string) (string, error),
) func(token []byte) (HTTPUser, []byte, error) {
	return func(token []byte) (HTTPUser, []byte, error) {
		c, reply, err := acceptor.AcceptNegotiate(token)
		if err != nil {
			return HTTPUser{}, nil, err
		}
		short, err := shortName(c.Peer())
		return HTTPUser{Short: short, Principal: c.Peer()}, reply, err
	}
}
