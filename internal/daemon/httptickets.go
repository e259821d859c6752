package daemon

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

	"gojn/internal/authorize"
	"gojn/internal/hadoopconf"
	"gojn/internal/httpauth"
	"gojn/internal/kerberos"
	"gojn/internal/logging"
	"gojn/internal/loglimit"
	"gojn/internal/principals"
)

const openEdits = "/getJournal sends edits to every client that writes user.name into the URL, as Java's node does"

// newHTTPAccess reads the access rules. id is nil without Kerberos.
func newHTTPAccess(s *hadoopconf.JournalNode, id *identity, rpc *rpcAccess, log *slog.Logger) (*httpAccess, error) {
	a := &httpAccess{mayConnect: rpc.mayUseHTTP, adminsOnly: s.Security.AdminsOnly, logsClosed: s.Authorization.Enabled,
		admins: authorize.ParseACL(s.Security.Administrators.Value),
		groups: rpc.groupsOf, log: log, limited: loglimit.New(logging.Named(log, logging.HTTPServer), time.Minute, refusalKeys, time.Now)}
	if id == nil {
		return a, nil
	}
	a.shortName, a.ownPrincipal, a.nameNodes = id.shortName, id.principal, nameNodePrincipals(s.Security)
	web := s.Security.Web
	secret, err := signatureSecret(web.SecretFile, log)
	if err != nil {
		return nil, err
	}
	cookies := &httpauth.Cookies{Secret: secret, Validity: web.Validity, Domain: web.CookieDomain, Persistent: web.PersistentCookie,
		Old: s.Release == hadoopconf.Release27}
	required := web.Kerberos || web.Edits == hadoopconf.TicketAlways
	if required || web.Edits == hadoopconf.TicketAuto {
		if err := a.acceptTickets(s, id, cookies); err != nil {
			if required {
				return nil, err
			}
			log.Warn(openEdits+": there is no key for the tickets of clients", "error", err)
		}
	} else {
		log.Warn(openEdits + ": gojn.getjournal.needs-ticket is false")
	}
	a.ticketsWork.Store(required)
	switch {
	case web.Kerberos:
		a.users = a.tickets
	case s.Release != hadoopconf.Release27:
		a.users = &httpauth.Filter{Kind: httpauth.Simple, Anonymous: web.Anonymous, Cookies: cookies}
	}
	return a, nil
}

// signatureSecret reads the secret that cookies are signed with.
func signatureSecret(path string, log *slog.Logger) ([]byte, error) {
	if path != "" {
		secret, err := os.ReadFile(path)
		if err == nil && len(secret) == 0 {
			err = fmt.Errorf("%s, hadoop.http.authentication.signature.secret.file, is empty: every client could sign a cookie", path)
		}
		if err == nil || !errors.Is(err, os.ErrNotExist) {
			return secret, err
		}
		log.Warn("hadoop.http.authentication.signature.secret.file does not exist: cookies of other services are not accepted", "file", path)
	}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	return secret, nil
}

func nameNodePrincipals(s hadoopconf.Security) []string {
	names := make([]string, 0, len(s.NameNodes))
	for _, node := range s.NameNodes {
		names = append(names, principals.WithHost(node.Principal, principals.OwnName(node.Host)))
	}
	return names
}

// acceptTickets opens the keytab of the HTTP port.
func (a *httpAccess) acceptTickets(s *hadoopconf.JournalNode, id *identity, cookies *httpauth.Cookies) error {
	web, host := s.Security.Web, principals.OwnName(s.HTTP.Listen().Host)
	own := web.Principal.Value
	if own != "" && own != "*" && !strings.Contains(own, "@") {
		own += "@" + id.conf.DefaultRealm()
	}
	own = principals.WithHost(own, host)
	serves := func(p string) bool { return p == own }
	if own == "" || own == "*" {
		serves = func(p string) bool { return strings.HasPrefix(p, "HTTP/") }
		own = "HTTP/" + strings.ToLower(host) + "@" + id.conf.DefaultRealm()
		if keytab, err := kerberos.OpenKeytab(web.Keytab.Value); err == nil && !slices.Contains(keytab.Principals(), own) {
			if i := slices.IndexFunc(keytab.Principals(), serves); i >= 0 {
				own = keytab.Principals()[i]
			}
		}
	}
	keytab, err := id.openKeytab(web.Keytab, own)
	if err != nil {
		return err
	}
	name, err := principals.Parse(own)
	if err != nil {
		return err
	}
	acceptor := id.acceptor(keytab, serves)
	a.tickets = &httpauth.Filter{Kind: httpauth.Kerberos, Cookies: cookies,
		Refused: func(r *http.Request, err error) { a.logRefusal(r, "ticket", err.Error()) }, // the error has the time in it
		Accept:  ticketUser(acceptor, id.shortName)}
	a.getOwnTicket = func(ctx context.Context) error {
		i, err := id.login.Negotiate(ctx, name.Host)
		if err == nil {
			_, _, err = acceptor.AcceptNegotiate(i.Token)
		}
		return err
	}
	return nil
}

// ticketUser returns what accepts a client's ticket and returns its user.
func ticketUser(acceptor *kerberos.Acceptor, shortName func(string) (string, error)) func(token []byte) (httpauth.User, []byte, error) {
	return func(token []byte) (httpauth.User, []byte, error) {
		c, reply, err := acceptor.AcceptNegotiate(token)
		if err != nil {
			return httpauth.User{}, nil, err
		}
		short, err := shortName(c.Peer())
		return httpauth.User{Short: short, Principal: c.Peer()}, reply, err
	}
}

// tryTicket tries until this node gets a ticket for its own HTTP port. Other clients then get one too, and /getJournal requires
// it.
func (a *httpAccess) tryTicket(ctx context.Context) {
	if a.tickets == nil || a.ticketsWork.Load() {
		return
	}
	for wait := 30 * time.Second; ; wait = min(2*wait, 10*time.Minute) {
		err := a.getOwnTicket(ctx)
		if err == nil {
			a.ticketsWork.Store(true)
			a.log.Info("/getJournal asks for a ticket from now on, although hadoop.http.authentication.type is simple; " +
				"gojn.getjournal.needs-ticket=false switches that off")
			return
		}
		if ctx.Err() == nil {
			a.log.Warn(openEdits+", until this node gets a ticket for its own HTTP principal", "error", err, "next_try", wait)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}
