package security

import (
	"encoding/base64"
	"errors"
	"net/http"
	"strings"
)

// HTTP clients are authenticated as by Hadoop's servers: by a Kerberos ticket or the user name in the URL, and then by a
// signed cookie (org.apache.hadoop.security.authentication.server.AuthenticationFilter, KerberosAuthenticationHandler,
// PseudoAuthenticationHandler).

// HTTPAuthKind is the type of authentication (hadoop.http.authentication.type).
type HTTPAuthKind string

// The supported types of authentication.
const (
	Simple   HTTPAuthKind = "simple"   // trusts the user.name parameter in the URL
	Kerberos HTTPAuthKind = "kerberos" // requires a ticket (SPNEGO)
	// AltKerberos works like Kerberos, but uses the cookie type of services that redirect browsers to a separate login
	// page (AltKerberosAuthenticationHandler).
	AltKerberos HTTPAuthKind = "alt-kerberos"
)

// A HTTPUser is an authenticated client. The zero value is an anonymous client.
type HTTPUser struct {
	Short     string // name to match against ACLs
	Principal string // equal to Short with simple authentication
}

// A HTTPFilter authenticates HTTP requests. It is safe for concurrent use.
type HTTPFilter struct {
	Kind HTTPAuthKind
	// Accept validates a client's SPNEGO token and returns the user and the reply token. It is unused if Kind is
	// Simple.
	Accept func(token []byte) (u HTTPUser, reply []byte, err error)
	// Anonymous admits requests without a user name. It applies only if Kind is Simple.
	Anonymous bool
	Cookies   *Cookies
	// OnRefused, if not nil, is called with the reason whenever a client's token is rejected.
	OnRefused func(r *http.Request, err error)
}

// A HTTPRefusal is the HTTP status and message with which a request is rejected.
type HTTPRefusal struct {
	Status  int
	Message string
}

const negotiate = "Negotiate"

// Authenticate returns the user who sent r, or a Refusal. In either case it sets any necessary cookie and
// authentication headers on w.
func (f *HTTPFilter) Authenticate(w http.ResponseWriter, r *http.Request) (HTTPUser, *HTTPRefusal) {
	if u, ok := f.Cookies.read(r, f.Kind); ok {
		return u, nil
	}
	if f.Kind != Simple {
		return f.authenticateByTicket(w, r)
	}
	name := r.URL.Query().Get("user.name")
	switch {
	case name != "":
		u := HTTPUser{name, name}
		if err := f.Cookies.set(w, r, u, f.Kind); err != nil {
			return HTTPUser{}, &HTTPRefusal{http.StatusForbidden, err.Error()}
		}
		return u, nil
	case f.Anonymous:
		return HTTPUser{}, nil
	}
	return HTTPUser{}, f.challenge(w, r, "PseudoAuth")
}

func (f *HTTPFilter) authenticateByTicket(w http.ResponseWriter, r *http.Request) (HTTPUser, *HTTPRefusal) {
	token, found := tokenOf(r)
	if !found {
		return HTTPUser{}, f.challenge(w, r, negotiate)
	}
	u, reply, err := f.accept(token)
	if err != nil {
		if f.OnRefused != nil {
			f.OnRefused(r, err)
		}
		f.Cookies.clear(w, r)
		return HTTPUser{}, &HTTPRefusal{http.StatusForbidden, "GSS initiate failed: " + err.Error()}
	}
	_ = f.Cookies.set(w, r, u, f.Kind) // without a cookie, the client presents a ticket with each request
	if reply != nil {
		w.Header().Set("WWW-Authenticate", negotiate+" "+base64.StdEncoding.EncodeToString(reply))
	}
	return u, nil
}

func tokenOf(r *http.Request) (token string, found bool) {
	scheme, token, _ := strings.Cut(strings.TrimSpace(r.Header.Get("Authorization")), " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, negotiate)
}

// holderOf returns the user whose valid ticket r carries, without asking for one. A nil filter accepts no ticket.
func (f *HTTPFilter) holderOf(r *http.Request) (HTTPUser, bool) {
	token, found := tokenOf(r)
	if f == nil || !found {
		return HTTPUser{}, false
	}
	u, _, err := f.accept(token)
	return u, err == nil
}

func (f *HTTPFilter) accept(text string) (u HTTPUser, reply []byte, err error) {
	token, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return HTTPUser{}, nil, errors.New("the token is not in base64")
	}
	return f.Accept(token)
}

func (f *HTTPFilter) challenge(w http.ResponseWriter, r *http.Request, scheme string) *HTTPRefusal {
	w.Header().Set("WWW-Authenticate", scheme)
	f.Cookies.clear(w, r)
	return &HTTPRefusal{http.StatusUnauthorized, "Authentication required"}
}
