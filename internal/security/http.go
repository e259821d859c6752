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
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
	"gojn/servlet"
	"gojn/storage"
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
	// ticketFilter authenticates requests by Kerberos. It is nil if the HTTP port has no usable keytab.
	ticketFilter *HTTPFilter
	// ticket says when /getJournal and the admin-only endpoints use ticketFilter. The log pages always do.
	ticket        hadoopconf.EditsTicket
	keys          httpKeys
	autoPolicy    *autoTicketPolicy
	knownHosts    *knownHosts
	adminsOnly    bool // restricts adminPages; set by hadoop.security.instrumentation.requires.admin
	logsAdminOnly bool // set by Kerberos or hadoop.security.authorization
	hasAdmins     bool // false if dfs.cluster.administrators is empty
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

// A client is what Admit has found out about the sender of a request.
type client struct {
	HTTPUser
	hasTicket bool
}

type clientKey struct{}

func clientOf(r *http.Request) client {
	c, _ := r.Context().Value(clientKey{}).(client)
	return c
}

// Admit implements servlet.Access.
func (a *httpAccess) Admit(w http.ResponseWriter, r *http.Request) (*http.Request, *servlet.Denial) {
	page := r.URL.Path
	if from := clientAddress(r); !slices.Contains(probePages, page) && !a.mayConnect(from) {
		return r, a.deny(r, http.StatusForbidden, fmt.Sprintf("Host %s is not in gojn.http.hosts", from))
	}
	forAdmins := (a.adminsOnly && slices.Contains(adminPages, page)) || (a.logsAdminOnly && isLogPage(page))
	logsNeedTicket := a.shortName != nil && isLogPage(page)
	if logsNeedTicket && a.ticketFilter == nil {
		return r, a.deny(r, http.StatusForbidden, "This page needs an administrator's Kerberos ticket, but the node has no usable HTTP keytab: "+
			"set dfs.web.authentication.kerberos.keytab")
	}
	filter := a.ticketFilter
	if !logsNeedTicket {
		filter = a.filterFor(r.Context(), page, forAdmins)
	}
	var user HTTPUser
	if filter != nil {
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
		case logsNeedTicket && !a.hasAdmins && a.editUsers.isOwnUser(user.Short):
		case !a.admins.Has(user.Short, func(user string) []string { return a.groups(r.Context(), user) }):
			return r, a.deny(r, http.StatusForbidden, "User "+hadooprpc.ShownName(user.Short)+" is unauthorized to access this page.")
		}
	}
	return r.WithContext(context.WithValue(r.Context(), clientKey{}, client{user, filter != nil && filter == a.ticketFilter})), nil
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
	case sensitive && a.ticketFilter != nil && a.ticket != hadoopconf.TicketNever && !a.autoPolicy.isWaived(ctx):
		return a.ticketFilter // user.name is not enough, since a client can claim any name
	case sensitive && a.defaultFilter == nil:
		return a.nameFilter
	}
	return a.defaultFilter
}

// waivesTicket reports whether known hosts may download edits without a ticket. It does not wait for the first decision.
func (a *httpAccess) waivesTicket() bool {
	return a.ticket == hadoopconf.TicketAuto && (a.ticketFilter == nil || a.autoPolicy.waiver() != nil)
}

const (
	unknownHostCause  = "NameNodes have no working ticket for this port, so only the hosts of NameNodes and JournalNodes may download without one"
	unknownHostRemedy = "install a working HTTP key, or else set gojn.getjournal.needs-ticket=false, which opens the edits to anyone"
)

// MayFetch implements servlet.Access. With Kerberos, only editUsers may download segments. While the ticket is waived, anyone can claim to
// be one of them, so the host must be known too.
func (a *httpAccess) MayFetch(r *http.Request, jid string, first storage.TxID) *servlet.Denial {
	if a.shortName == nil {
		return nil
	}
	user := clientOf(r)
	if a.ticket == hadoopconf.TicketAuto && !user.hasTicket && !a.knownHosts.admit(clientAddress(r), segmentID{jid, first}) {
		// The keytab may still have the key for another name of this node.
		if user.HTTPUser, user.hasTicket = a.ticketFilter.holderOf(r); !user.hasTicket {
			text := fmt.Sprintf("Host %s is not known: %s", clientAddress(r), unknownHostCause)
			a.logRefusal(r, unknownHostCause, text, unknownHostRemedy)
			return &servlet.Denial{Status: http.StatusForbidden, Message: text + "; " + unknownHostRemedy}
		}
	}
	if user.Principal == "" {
		return a.deny(r, http.StatusInternalServerError,
			"getedit failed. java.io.IOException: Security enabled but user not authenticated by filter")
	}
	if a.editUsers.include(user.Principal, user.Short, clientAddress(r)) {
		if user.hasTicket { // A NameNode with two networks may download from another address than it calls from.
			a.knownHosts.addCaller(user.Principal, clientAddress(r))
		}
		return nil
	}
	return a.deny(r, http.StatusForbidden, "Only Namenode and another JournalNode may access this servlet")
}

func (a *httpAccess) deny(r *http.Request, status int, message string) *servlet.Denial {
	a.logRefusal(r, message, message, allowRemedy)
	return &servlet.Denial{Status: status, Message: message}
}

const allowRemedy = "if it is legitimate, allow the user, or the host in gojn.http.hosts"

// logRefusal logs a rejected request, at most once a minute for each client address and cause.
func (a *httpAccess) logRefusal(r *http.Request, cause, text, remedy string) {
	from := clientAddress(r).String()
	a.limitedLog.Log(slog.LevelWarn, from+" "+cause, "HTTP request refused", "page", hadooprpc.ShownName(r.URL.Path), "from", from,
		"user", hadooprpc.ShownName(clientOf(r).Principal), "error", hadooprpc.ShownName(text), "remedy", remedy)
}

// clientAddress returns the client's IP address. If that cannot be parsed, it returns the zero Addr, which only the
// host list "*" includes.
func clientAddress(r *http.Request) netip.Addr {
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	return from.Addr().Unmap()
}
