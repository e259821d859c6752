package security

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// TestCookieNames: a cookie carries only printable ASCII names. One that is forged, or lacks a name, is passed over for a later one.
func TestCookieNames(t *testing.T) {
	c := &Cookies{Secret: []byte("secret"), Validity: time.Hour}
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Add("Cookie", cookieName+`="u=root&p=root&s=forged"`)
	for _, step := range []struct {
		user            HTTPUser
		isSet, isSigned bool
	}{
		{HTTPUser{"a\n", "a@R"}, false, false}, {HTTPUser{"a\x7f", "a@R"}, false, false},
		{HTTPUser{"", "a@R"}, true, false}, {HTTPUser{"a b~", "a@R"}, true, true},
	} {
		w := httptest.NewRecorder()
		err := c.set(w, r, step.user, "kerberos")
		for _, cookie := range w.Result().Cookies() {
			r.Header.Add("Cookie", cookieName+`="`+cookie.Value+`"`)
		}
		if user, ok := c.read(r, "kerberos"); (err == nil) != step.isSet || ok != step.isSigned || ok && user != step.user {
			t.Errorf("%q: %v; read %q", step.user, err, user)
		}
	}
}
