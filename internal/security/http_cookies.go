package security

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // Hadoop 2.7 signs cookies with SHA-1, and the cluster's other services verify them
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// cookieName is the same for all of Hadoop's services.
const cookieName = "hadoop.auth"

// Cookies issues and verifies signed cookies that identify a user, so that a client need not present a ticket with
// every request (Java AuthenticationToken, Signer).
type Cookies struct {
	// Secret is shared by the services that accept each other's cookies (the content of
	// hadoop.http.authentication.signature.secret.file, byte for byte).
	Secret []byte
	// Validity is how long a cookie is valid.
	Validity time.Duration
	// Domain is the cookie's Domain attribute. Persistent adds an expiry date, so that the cookie outlives the browser
	// session.
	Domain     string
	Persistent bool
	// LegacyFormat selects the cookie format of Hadoop 2.7, which has a SHA-1 signature, an expiry date and no path.
	LegacyFormat bool
	// Now returns the current time. If nil, time.Now is used.
	Now func() time.Time
}

func (c *Cookies) now() time.Time {
	if c.Now != nil {
		return c.Now()
	}
	return time.Now()
}

func (c *Cookies) sign(text string) string {
	if c.LegacyFormat {
		sum := sha1.Sum(append([]byte(text), c.Secret...)) //nolint:gosec // required by Hadoop 2.7
		return base64.StdEncoding.EncodeToString(sum[:])
	}
	mac := hmac.New(sha256.New, c.Secret)
	mac.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

var errUnsafeUserName = errors.New("the user's name cannot be put into a cookie")

// set adds a signed cookie for u to the response. It fails if the user's short name or principal contains characters
// that are unsafe in a cookie.
func (c *Cookies) set(w http.ResponseWriter, r *http.Request, u HTTPUser, kind HTTPAuthKind) error {
	isUnsafe := func(r rune) bool { return r < ' ' || r >= 0x7f || strings.ContainsRune(`&;,"\`, r) }
	if strings.ContainsFunc(u.Short+u.Principal, isUnsafe) {
		return errUnsafeUserName
	}
	end := c.now().Add(c.Validity)
	text := fmt.Sprintf("u=%s&p=%s&t=%s&e=%d", u.Short, u.Principal, kind, end.UnixMilli())
	c.write(w, r, `"`+text+"&s="+c.sign(text)+`"`, end)
	return nil
}

// clear replaces the client's cookie with an empty one.
func (c *Cookies) clear(w http.ResponseWriter, r *http.Request) { c.write(w, r, "", time.Unix(0, 0)) }

func (c *Cookies) write(w http.ResponseWriter, r *http.Request, value string, end time.Time) {
	text := cookieName + "=" + value
	if !c.LegacyFormat {
		text += "; Path=/"
	}
	if c.Domain != "" {
		text += "; Domain=" + c.Domain
	}
	if c.LegacyFormat || c.Persistent {
		text += "; Expires=" + end.UTC().Format("Mon, 02-Jan-2006 15:04:05 GMT")
	}
	if r.TLS != nil {
		text += "; Secure"
	}
	w.Header().Set("Set-Cookie", text+"; HttpOnly")
}

// read returns the user named by the request's cookie. It reports false unless the cookie is correctly signed, has not
// expired, and was issued for the given kind of authentication.
func (c *Cookies) read(r *http.Request, kind HTTPAuthKind) (HTTPUser, bool) {
	for _, cookie := range r.CookiesNamed(cookieName) {
		text, signature, ok := strings.CutLast(cookie.Value, "&s=")
		if !ok || !hmac.Equal([]byte(signature), []byte(c.sign(text))) {
			continue
		}
		fields := map[string]string{}
		for part := range strings.SplitSeq(text, "&") {
			key, value, _ := strings.Cut(part, "=")
			fields[key] = value
		}
		unexpired := c.isFuture(fields["e"])
		active := fields["i"] == "" || c.isFuture(fields["i"]) // the inactivity deadline is optional
		hasUser := fields["u"] != "" && fields["p"] != ""
		if HTTPAuthKind(fields["t"]) == kind && unexpired && active && hasUser {
			return HTTPUser{fields["u"], fields["p"]}, true
		}
	}
	return HTTPUser{}, false
}

// isFuture reports whether end is a valid Unix time in milliseconds that has not passed yet.
func (c *Cookies) isFuture(end string) bool {
	ms, err := strconv.ParseInt(end, 10, 64)
	return err == nil && c.now().UnixMilli() <= ms
}
