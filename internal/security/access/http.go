package access

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"gojn/hadooprpc"
	"gojn/internal/base/loglimit"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
	"gojn/internal/security/httpauth"
	"gojn/internal/security/principals"
	"gojn/servlet"
)

// httpAccess decides which clients may see which page. It implements servlet.Access.
type httpAccess struct {
	mayConnect func(netip.Addr) bool // gojn.http.hosts
	// users authenticates the clients of Java's pages. Nil: they are for all, as without Kerberos and in 2.7.
	users *httpauth.Filter
	// byName believes the URL. Nil if Java's node would not, which is only so without Kerberos.
	byName *httpauth.Filter
	// staticUser is the user of a request without one; "" with Kerberos.
	staticUser string
	// tickets authenticates the clients of /getJournal, unless need says otherwise. Nil: it never does.
	tickets      *httpauth.Filter
	own          ownKeys
	need         *ticketNeed
	adminsOnly   bool // hadoop.security.instrumentation.requires.admin
	logsClosed   bool // hadoop.security.authorization: the logs are for administrators
	admins       authorize.ACL
	groups       func(ctx context.Context, user string) []string
	shortName    func(principal string) (string, error) // nil without Kerberos: then all clients may read segments
	ownPrincipal string
	nameNodes    []hadoopconf.NameNode
	log          *slog.Logger
	limited      *loglimit.Logger
}

var (
	probePages = []string{"/livez", "/readyz"}
	// openPages need no user: monitoring reads them, and they contain no edits.
	openPages  = []string{"/livez", "/readyz", "/health", "/in-quorum", "/metrics"}
	adminPages = []string{"/jmx", "/conf", "/stacks", "/prom", "/metrics", "/segments"}
)

type userKey struct{}

// Admit implements servlet.Access.
func (a *httpAccess) Admit(w http.ResponseWriter, r *http.Request) (*http.Request, *servlet.Denial) {
	page := r.URL.Path
	if from := addressOf(r); !slices.Contains(probePages, page) && !a.mayConnect(from) {
		return r, a.deny(r, http.StatusForbidden, fmt.Sprintf("Host %s is not in gojn.http.hosts", from))
	}
	forAdmins := a.adminsOnly && slices.Contains(adminPages, page) || a.logsClosed && isLogPage(page)
	var user httpauth.User
	if filter := a.filter(r.Context(), page, forAdmins); filter != nil {
		var refused *httpauth.Refusal
		if user, refused = filter.Authenticate(w, r); refused != nil {
			return r, (*servlet.Denial)(refused)
		}
	}
	if user.Principal == "" && a.staticUser != "" {
		user = httpauth.User{Short: a.staticUser, Principal: a.staticUser}
	}
	if user.Principal != "" {
		user.Short = a.shortNameOf(user)
	}
	if forAdmins {
		// HttpServer2.hasAdministratorAccess, with the messages of 3.x.
		switch {
		case user.Short == "":
			return r, a.deny(r, http.StatusForbidden, "Unauthenticated users are not authorized to access this page.")
		case !a.admins.Has(user.Short, func(user string) []string { return a.groups(r.Context(), user) }):
			return r, a.deny(r, http.StatusForbidden, "User "+hadooprpc.ShownName(user.Short)+" is unauthorized to access this page.")
		}
	}
	return r.WithContext(context.WithValue(r.Context(), userKey{}, user)), nil
}

// shortNameOf returns the name of a user in the lists: with type simple, the URL may have a whole principal.
func (a *httpAccess) shortNameOf(user httpauth.User) string {
	shortName := a.shortName
	if shortName == nil {
		shortName = hadooprpc.SimpleShortName
	}
	if short, err := shortName(user.Principal); err == nil {
		return short
	}
	return user.Short
}

// isLogPage reports whether a page shows or changes the log.
func isLogPage(page string) bool {
	return page == "/logs" || strings.HasPrefix(page, "/logs/") || page == "/logLevel"
}

// filter returns what authenticates the client of a page; nil: it needs no user.
func (a *httpAccess) filter(ctx context.Context, page string, forAdmins bool) *httpauth.Filter {
	switch {
	case !forAdmins && (a.shortName == nil || slices.Contains(openPages, page)):
		return nil
	case (page == "/getJournal" || forAdmins) && a.tickets != nil && !a.need.isOpen(ctx):
		return a.tickets // a client can write any name into the URL
	case (page == "/getJournal" || forAdmins) && a.users == nil:
		return a.byName
	}
	return a.users
}

// MayFetch implements servlet.Access (GetJournalEditServlet.isValidRequestor). 2.7 compares the whole principal with those of the
// NameNodes and 3.x the short name, for which a NameNode's principal may have no rule: here either is enough.
func (a *httpAccess) MayFetch(r *http.Request) *servlet.Denial {
	if a.shortName == nil {
		return nil
	}
	user, _ := r.Context().Value(userKey{}).(httpauth.User)
	if user.Principal == "" {
		return a.deny(r, http.StatusInternalServerError,
			"getedit failed. java.io.IOException: Security enabled but user not authenticated by filter")
	}
	own, err := a.shortName(a.ownPrincipal)
	if err == nil && user.Short == own {
		return nil
	}
	for _, node := range a.nameNodes {
		principal, _ := principals.WithOwnName(r.Context(), node.Principal, node.Host) // if DNS fails, the next request asks again
		if principal == user.Principal || principal == user.Short {
			return nil
		}
	}
	return a.deny(r, http.StatusForbidden, "Only Namenode and another JournalNode may access this servlet")
}

func (a *httpAccess) deny(r *http.Request, status int, message string) *servlet.Denial {
	a.logRefusal(r, message, message)
	return &servlet.Denial{Status: status, Message: message}
}

// logRefusal logs a refusal once a minute for each client and cause.
func (a *httpAccess) logRefusal(r *http.Request, cause, text string) {
	from := addressOf(r).String()
	user, _ := r.Context().Value(userKey{}).(httpauth.User)
	a.limited.Log(slog.LevelWarn, from+" "+cause, "HTTP request refused", "page", hadooprpc.ShownName(r.URL.Path), "from", from,
		"user", hadooprpc.ShownName(user.Principal), "error", hadooprpc.ShownName(text))
}

// addressOf is the client's address; an invalid one is in no list.
func addressOf(r *http.Request) netip.Addr {
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	return from.Addr().Unmap()
}
