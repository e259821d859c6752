// Package httpauth authenticates HTTP clients as Hadoop's servers do: by a Kerberos ticket or the user name in the URL, and then
// by a signed cookie (org.apache.hadoop.security.authentication.server.AuthenticationFilter, KerberosAuthenticationHandler,
// PseudoAuthenticationHandler).
package httpauth

import (
	"encoding/base64"
	"errors"
	"net/http"
	"strings"
)

// Kind is the type of authentication (hadoop.http.authentication.type).
type Kind string

// The kinds.
const (
	Simple   Kind = "simple"   // by user.name in the URL, without any proof
	Kerberos Kind = "kerberos" // by a ticket (SPNEGO)
	// AltKerberos is Kerberos with the cookies of services that send browsers to another login (AltKerberosAuthenticationHandler).
	AltKerberos Kind = "alt-kerberos"
)

// User is an authenticated client; the zero value is an anonymous one.
type User struct {
	Short     string // the user name in access lists
	Principal string // with Simple the same
}

// Filter authenticates the clients of requests. Its methods may be called from any goroutine.
type Filter struct {
	Kind Kind
	// Accept checks the token of a client and returns the user and the reply to the token. Not for Simple.
	Accept func(token []byte) (u User, reply []byte, err error)
	// Anonymous accepts requests without a name. Only for Simple.
	Anonymous bool
	Cookies   *Cookies
	// Refused, if not nil, gets the reason why a client's token was refused.
	Refused func(r *http.Request, err error)
}

// Refusal is the answer to a request that is refused.
type Refusal struct {
	Status  int
	Message string
}

const negotiate = "Negotiate"

// Authenticate returns the user that sends a request, or the refusal. It sets the headers of either answer.
func (f *Filter) Authenticate(w http.ResponseWriter, r *http.Request) (User, *Refusal) {
	if u, ok := f.Cookies.read(r, f.Kind); ok {
		return u, nil
	}
	if f.Kind != Simple {
		return f.byTicket(w, r)
	}
	name := r.URL.Query().Get("user.name")
	switch {
	case name != "":
		u := User{name, name}
		if err := f.Cookies.set(w, r, u, f.Kind); err != nil {
			return User{}, &Refusal{http.StatusForbidden, err.Error()}
		}
		return u, nil
	case f.Anonymous:
		return User{}, nil
	}
	return User{}, f.challenge(w, r, "PseudoAuth")
}

func (f *Filter) byTicket(w http.ResponseWriter, r *http.Request) (User, *Refusal) {
	scheme, text, _ := strings.Cut(strings.TrimSpace(r.Header.Get("Authorization")), " ")
	if !strings.EqualFold(scheme, negotiate) {
		return User{}, f.challenge(w, r, negotiate)
	}
	u, reply, err := f.accept(strings.TrimSpace(text))
	if err != nil {
		if f.Refused != nil {
			f.Refused(r, err)
		}
		f.Cookies.clear(w, r)
		return User{}, &Refusal{http.StatusForbidden, "GSS initiate failed: " + err.Error()}
	}
	_ = f.Cookies.set(w, r, u, f.Kind) // without one the client shows a ticket each time
	if reply != nil {
		w.Header().Set("WWW-Authenticate", negotiate+" "+base64.StdEncoding.EncodeToString(reply))
	}
	return u, nil
}

func (f *Filter) accept(text string) (u User, reply []byte, err error) {
	token, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return User{}, nil, errors.New("the token is not in base64")
	}
	return f.Accept(token)
}

func (f *Filter) challenge(w http.ResponseWriter, r *http.Request, scheme string) *Refusal {
	w.Header().Set("WWW-Authenticate", scheme)
	f.Cookies.clear(w, r)
	return &Refusal{http.StatusUnauthorized, "Authentication required"}
}
