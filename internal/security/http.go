package security

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
	"gojn/internal/security/authorize"
	"gojn/servlet"
)

// httpAccess authenticates and authorizes HTTP requests. It implements servlet.Access.
type httpAccess struct {
	mayConnect func(netip.Addr) bool // reports whether an address is in gojn.http.hosts
	// defaultFilter authenticates requests for the ordinary endpoints. It is nil if they are open to everyone, as they
	// are without Kerberos, and by default when the node emulates Hadoop 2.
	defaultFilter *HTTPFilter
	// nameFilter trusts the user.name parameter in the URL. It is nil if Kerberos is disabled and the configured
	// servlet filters would not identify users by that parameter.
	nameFilter *HTTPFilter
	// staticUser is the user name assigned to anonymous requests. It is empty with Kerberos.
	staticUser string
	// ticketFilter authenticates requests for /getJournal and the admin-only endpoints by Kerberos, unless autoPolicy
	// waives the ticket. It is nil if the HTTP port does not accept tickets.
	ticketFilter  *HTTPFilter
	keys          httpKeys
	autoPolicy    *autoTicketPolicy
	adminsOnly    bool // restricts adminPages; set by hadoop.security.instrumentation.requires.admin
	logsAdminOnly bool // set by hadoop.security.authorization
	admins        authorize.ACL
	groups        func(ctx context.Context, user string) []string
	shortName     func(principal string) (string, error) // nil without Kerberos, in which case anyone may read segments
	editUsers     *editUsers
	log           *slog.Logger
	limitedLog    *logging.Limited
}

var (
	probePages = []string{"/livez", "/readyz"}
	// openPages need no authentication unless they are restricted to administrators. Monitoring systems poll them, and
	// they expose no edits.
	openPages  = []string{"/livez", "/readyz", "/health", "/in-quorum", "/metrics"}
	adminPages = []string{"/jmx", "/conf", "/stacks", "/prom", "/metrics", "/segments"}
)

type userKey struct{}

// Admit implements servlet.Access.
func (a *httpAccess) Admit(w http.ResponseWriter, r *http.Request) (*http.Request, *servlet.Denial) {
	page := r.URL.Path
	if from := clientAddress(r); !slices.Contains(probePages, page) && !a.mayConnect(from) {
		return r, a.deny(r, http.StatusForbidden, fmt.Sprintf("Host %s is not in gojn.http.hosts", from))
	}
	forAdmins := (a.adminsOnly && slices.Contains(adminPages, page)) || (a.logsAdminOnly && isLogPage(page))
	var user HTTPUser
	if filter := a.filterFor(r.Context(), page, forAdmins); filter != nil {
		var refused *HTTPRefusal
		if user, refused = filter.Authenticate(w, r); refused != nil {
			return r, (*servlet.Denial)(refused)
		}
	}
	if user.Principal == "" && a.staticUser != "" {
		user = HTTPUser{Short: a.staticUser, Principal: a.staticUser}
	}
	if user.Principal != "" {
		user.Short = a.shortNameOf(user)
	}
	if forAdmins {
		// This mirrors HttpServer2.hasAdministratorAccess, with the messages of Hadoop 3.
		switch {
		case user.Short == "":
			return r, a.deny(r, http.StatusForbidden, "Unauthenticated users are not authorized to access this page.")
		case !a.admins.Has(user.Short, func(user string) []string { return a.groups(r.Context(), user) }):
			return r, a.deny(r, http.StatusForbidden, "User "+hadooprpc.ShownName(user.Short)+" is unauthorized to access this page.")
		}
	}
	return r.WithContext(context.WithValue(r.Context(), userKey{}, user)), nil
}

// shortNameOf returns the name under which user appears in ACLs. With simple authentication, user.Short comes from the
// URL and may still be a full principal.
func (a *httpAccess) shortNameOf(user HTTPUser) string {
	shortName := a.shortName
	if shortName == nil {
		shortName = hadooprpc.SimpleShortName
	}
	if short, err := shortName(user.Principal); err == nil {
		return short
	}
	return user.Short
}

// isLogPage reports whether page serves the log files or changes log levels.
func isLogPage(page string) bool {
	return page == "/logs" || strings.HasPrefix(page, "/logs/") || page == "/logLevel"
}

// filterFor returns the filter that authenticates requests for page, or nil if they are not authenticated.
func (a *httpAccess) filterFor(ctx context.Context, page string, forAdmins bool) *HTTPFilter {
	sensitive := page == "/getJournal" || forAdmins
	switch {
	case !forAdmins && (a.shortName == nil || slices.Contains(openPages, page)):
		return nil
	case sensitive && a.ticketFilter != nil && !a.autoPolicy.isWaived(ctx):
		return a.ticketFilter // user.name is not enough, since a client can claim any name
	case sensitive && a.defaultFilter == nil:
		return a.nameFilter
	}
	return a.defaultFilter
}

// MayFetch implements servlet.Access. With Kerberos, only editUsers may download segments.
func (a *httpAccess) MayFetch(r *http.Request) *servlet.Denial {
	if a.shortName == nil {
		return nil
	}
	user, _ := r.Context().Value(userKey{}).(HTTPUser)
	if user.Principal == "" {
		return a.deny(r, http.StatusInternalServerError,
			"getedit failed. java.io.IOException: Security enabled but user not authenticated by filter")
	}
	if a.editUsers.include(user.Principal, user.Short, clientAddress(r)) {
		return nil
	}
	return a.deny(r, http.StatusForbidden, "Only Namenode and another JournalNode may access this servlet")
}

func (a *httpAccess) deny(r *http.Request, status int, message string) *servlet.Denial {
	a.logRefusal(r, message, message)
	return &servlet.Denial{Status: status, Message: message}
}

// logRefusal logs a rejected request, at most once a minute for each client address and cause.
func (a *httpAccess) logRefusal(r *http.Request, cause, text string) {
	from := clientAddress(r).String()
	user, _ := r.Context().Value(userKey{}).(HTTPUser)
	a.limitedLog.Log(slog.LevelWarn, from+" "+cause, "HTTP request refused", "page", hadooprpc.ShownName(r.URL.Path), "from", from,
		"user", hadooprpc.ShownName(user.Principal), "error", hadooprpc.ShownName(text),
		"remedy", "if it is legitimate, allow the user, or the host in gojn.http.hosts")
}

// clientAddress returns the client's IP address. If that cannot be parsed, it returns the zero Addr, which only the
// host list "*" includes.
func clientAddress(r *http.Request) netip.Addr {
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	return from.Addr().Unmap()
}
