package hadoopconf

import (
	"errors"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

var httpAuthKeys = &section{title: "HTTP authentication"}

var (
	httpAuthType = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.type", Default: "simple", File: CoreDefault,
		Doc: "`kerberos`: all endpoints except the probes require a ticket. Knox's " +
			"`JWTRedirectAuthenticationHandler` is treated as `kerberos`. `multi-scheme`: see the two keys that begin with " +
			"`hadoop.http.authentication.multi-scheme-auth-handler`. " +
			"`simple`: the node trusts the `user.name` in the URL. Before release 3.3 it needs " +
			"`AuthenticationFilterInitializer` in `hadoop.http.filter.initializers`.",
	}, conffile.Text)
	httpAuthSchemes = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.multi-scheme-auth-handler.schemes",
		Doc: "With `multi-scheme`: the schemes, separated by commas. `Negotiate` must be one of them; the others are " +
			"not offered.",
	}, conffile.Text)
	negotiateHandler = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.multi-scheme-auth-handler.schemes.negotiate.handler",
		Doc:  "With `multi-scheme`: `kerberos`, or Knox's handler.",
	}, conffile.Text)
	anonymousAllowed = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.simple.anonymous.allowed", Default: "true", File: CoreDefault,
		Doc: "With `simple`: requests without `user.name` are served.",
	}, conffile.Boolean)
	getJournalNeedsTicket = newKey(httpAuthKeys, Key{
		Name: "gojn.getjournal.needs-ticket", Default: "auto", In27: NotIn27,
		Doc: "Whether `/getJournal` needs a ticket with `simple`. `auto`: if NameNodes [can get " +
			"one](security.md#the-http-port), and otherwise from unknown hosts; always before release 3.3. `true`: always. `false`: never, so that " +
			"anyone who adds `user.name=hdfs` to the URL gets the edits, as with the Java JournalNode since 3.3.",
	}, conffile.OneOf(string(TicketAuto), string(TicketAlways), string(TicketNever)))
	httpPrincipal = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.kerberos.principal", Default: "HTTP/_HOST@LOCALHOST", File: CoreDefault,
		Doc: "The principal of the HTTP port, as in `HTTP/_HOST@EXAMPLE.COM`, or `*` for all HTTP principals of the " +
			"keytab. The default is not used.",
	}, conffile.Text)
	spnegoPrincipal = newKey(httpAuthKeys, Key{
		Name: "dfs.journalnode.kerberos.internal.spnego.principal", File: HDFSDefault,
		Doc: "The same, if the key above is not set or the release is before 3.3.",
	}, conffile.Text)
	webPrincipal = newKey(httpAuthKeys, Key{
		Name: "dfs.web.authentication.kerberos.principal",
		Doc:  "The same, if neither is set.",
	}, conffile.Text)
	httpKeytab = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.kerberos.keytab", Default: "${user.home}/hadoop.keytab", File: CoreDefault,
		Doc: "Keytab with the key of this principal. The default is not used.",
	}, conffile.Text)
	webKeytab = newKey(httpAuthKeys, Key{
		Name: "dfs.web.authentication.kerberos.keytab",
		Doc: "The same, if the key above is not set or the release is before 3.3. Without it " +
			"`dfs.journalnode.keytab.file` is used.",
	}, conffile.Text)
	secretFile = newKey(httpAuthKeys, Key{
		Name:    "hadoop.http.authentication.signature.secret.file",
		Default: "${user.home}/hadoop-http-auth-signature-secret", File: CoreDefault,
		Doc: "File with the secret that signs cookies, for services that share them. If unset, the node generates a " +
			"secret at each startup.",
	}, conffile.Text)
	cookieValidity = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.token.validity", Default: "36000", File: CoreDefault,
		Doc: "Seconds for which a cookie is valid.",
	}, conffile.Duration(time.Second))
	cookieDomain = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.cookie.domain", File: CoreDefault,
		Doc: "The cookie's domain. If unset, the cookie is valid only for this host.",
	}, conffile.Text)
	cookiePersistent = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.authentication.cookie.persistent", Default: "false", In27: NotIn27,
		Doc: "`true`: browsers keep the cookie after they are closed.",
	}, conffile.Boolean)
	requiresAdmin = newKey(httpAuthKeys, Key{
		Name: "hadoop.security.instrumentation.requires.admin", Default: "false", File: CoreDefault,
		Doc: "`true`: only administrators see `/jmx`, `/prom`, `/metrics`, `/segments`, `/conf` and `/stacks`. Needs " +
			"`hadoop.security.authorization`.",
	}, conffile.Boolean)
	administrators = newKey(httpAuthKeys, Key{
		Name: "dfs.cluster.administrators", File: HDFSDefault,
		Doc: "The admin ACL, which guards `/logs` and `/logLevel` with Kerberos or authorization: `user1,user2 " +
			"group1,group2`, or `*` for everyone. With Kerberos, an empty ACL admits the node's own user there.",
	}, conffile.Verbatim)
	staticUser = newKey(httpAuthKeys, Key{
		Name: "hadoop.http.staticuser.user", Default: "dr.who", File: CoreDefault,
		Doc: "Without Kerberos and before release 3.3: the user of a request [without a " +
			"name](security.md#the-http-port).",
	}, conffile.Verbatim)
	oldStaticUser = newKey(httpAuthKeys, Key{
		Name: "dfs.web.ugi",
		Doc:  "Its part before the first comma replaces the key above.",
	}, conffile.Verbatim)
)

// WebAuthentication configures how HTTP clients authenticate.
type WebAuthentication struct {
	// If Kerberos is set, all endpoints except the health probes require a ticket. Otherwise the user.name parameter of
	// the URL is trusted, and may be omitted if Anonymous is set.
	Kerberos, Anonymous bool
	Knox                bool        // Knox's handler is configured, which changes the token type in cookies
	EditsNeedTicket     EditsTicket // whether /getJournal requires a ticket even if other endpoints do not
	// Principal has the form HTTP/_HOST@REALM, or is "*" to accept every HTTP principal in Keytab. Its value is empty
	// if no valid principal is configured.
	Principal, Keytab Setting
	SecretFile        string // file with the secret that signs cookies; if empty, a secret is generated
	CookieValidity    time.Duration
	CookieDomain      string
	PersistentCookie  bool
	// These fields apply only to clusters without Kerberos. The first reports whether the user.name parameter is
	// trusted. StaticUser, if non-empty, is the user of requests that are not identified by that parameter.
	TrustUserName bool
	StaticUser    string
}

// An EditsTicket is a value of gojn.getjournal.needs-ticket.
type EditsTicket string

// These values specify when /getJournal requires a Kerberos ticket.
const (
	TicketAuto   EditsTicket = "auto"  // only if the NameNodes can obtain a ticket
	TicketNever  EditsTicket = "false" // as in Hadoop 3.3 and later
	TicketAlways EditsTicket = "true"  // as in Hadoop before 3.3
)

func (r *reader) webAuthentication() WebAuthentication {
	w := WebAuthentication{
		EditsNeedTicket:  EditsTicket(getJournalNeedsTicket.read(r)),
		Anonymous:        anonymousAllowed.read(r),
		SecretFile:       r.firstSet(secretFile).Value,
		CookieValidity:   cookieValidity.read(r),
		CookieDomain:     cookieDomain.read(r),
		PersistentCookie: cookiePersistent.read(r),
	}
	principals := []typedKey[string]{httpPrincipal, spnegoPrincipal, webPrincipal}
	keytabs := []typedKey[string]{httpKeytab, webKeytab, journalNodeKeytab}
	filtered := true // whether a filter enforces hadoop.http.authentication.type
	if !compat.CommonAuthFilter.In(r.release) {
		principals = principals[1:]
		keytabs = keytabs[1:]
		initializers, _, _ := r.Trimmed(filterInitializers) // warnUnsupported reports any error
		filtered = strings.Contains(initializers, "AuthenticationFilterInitializer")
		if w.EditsNeedTicket == TicketAuto {
			w.EditsNeedTicket = TicketAlways
		}
	}
	if filtered {
		handler := r.webHandler()
		w.Kerberos = handler != simpleHandler
		w.Knox = handler == knoxHandler
	}
	w.Keytab = r.firstSet(keytabs...)
	needsTickets := w.Kerberos || w.EditsNeedTicket == TicketAlways
	w.Principal = r.checkHTTPPrincipal(r.firstSet(principals...), needsTickets)
	return w
}

// These are the canonical names of the supported authentication handlers. In Hadoop, Knox's handler redirects browsers
// to the Knox login and uses Kerberos for all other clients. Because any client can claim not to be a browser, treating
// that handler as Kerberos grants no additional access.
const (
	simpleHandler   = "simple"
	kerberosHandler = "kerberos"
	multiHandler    = "multi-scheme"
	knoxHandler     = "jwtredirectauthenticationhandler"
)

// handlerOf returns the canonical name of the authentication handler that key selects. As in
// AuthenticationHandlerUtil.getAuthenticationHandlerClassName, the value may be a short type name or a class name.
func (r *reader) handlerOf(key typedKey[string]) string {
	name := strings.TrimPrefix(strings.ToLower(key.read(r)), "org.apache.hadoop.security.authentication.server.")
	switch name {
	case "pseudoauthenticationhandler":
		return simpleHandler
	case "kerberosauthenticationhandler":
		return kerberosHandler
	case "multischemeauthenticationhandler":
		return multiHandler
	}
	return name
}

// webHandler returns the handler that authenticates clients: simpleHandler, kerberosHandler or knoxHandler.
func (r *reader) webHandler() string {
	switch handler := r.handlerOf(httpAuthType); handler {
	case simpleHandler, kerberosHandler, knoxHandler:
		return handler
	case multiHandler:
		return r.handlerOfNegotiate()
	}
	return r.substituteHandler(httpAuthType.Key, "this authentication type is not supported", "set this key to simple or kerberos")
}

// handlerOfNegotiate returns the handler that a multi-scheme configuration assigns to Negotiate, the only scheme that
// NameNodes use. That handler determines the token type in cookies. See MultiSchemeAuthenticationHandler.init.
func (r *reader) handlerOfNegotiate() string {
	schemes := slices.DeleteFunc(conffile.ParseStrings(httpAuthSchemes.read(r)), func(s string) bool { return s == "" })
	others := slices.DeleteFunc(slices.Clone(schemes), func(s string) bool { return strings.EqualFold(s, "Negotiate") })
	handler := r.handlerOf(negotiateHandler)
	switch {
	case len(others) == len(schemes):
		return r.substituteHandler(httpAuthSchemes.Key, "with multi-scheme, only Negotiate is supported",
			"add Negotiate, and set "+negotiateHandler.Name+" to kerberos")
	case handler != kerberosHandler && handler != knoxHandler:
		return r.substituteHandler(negotiateHandler.Key, "only the Kerberos handler is supported for Negotiate", "set kerberos")
	case len(others) > 0:
		r.warn(httpAuthSchemes.Key, unsupported.HTTPSchemes.Sprintf(
			"only Negotiate is offered: clients that use %s must switch to Kerberos", strings.Join(others, " or ")))
	}
	return handler
}

// substituteHandler reports an unsupported authentication handler and returns a substitute. Before Hadoop 3.3, the
// handler guards only endpoints that NameNodes do not need, so Kerberos is substituted with a warning. For later
// releases, an unsupported handler is an error.
func (r *reader) substituteHandler(k Key, reason, remedy string) string {
	if !compat.CommonAuthFilter.In(r.release) {
		r.warn(k, unsupported.HTTPSchemes.Sprintf("%s: gojn falls back to Kerberos, so HTTP clients need a Kerberos ticket", reason))
		return kerberosHandler
	}
	r.rejectUnsupported(k.Name, unsupported.HTTPHandler.Errorf("%s", reason), remedy)
	return simpleHandler
}

// firstSet returns the setting of the first key that the operator set to a non-empty value. It ignores defaults, which
// do not name a real principal or file.
func (r *reader) firstSet(keys ...typedKey[string]) Setting {
	for _, key := range keys {
		if r.isSet(key.Name) && key.read(r) != "" {
			return readSetting(r, key)
		}
	}
	return Setting{}
}

// checkHTTPPrincipal returns s, or the zero Setting if s names a principal for which clients cannot get tickets. Such a
// principal is recorded as an error if needed is true, and as a warning otherwise.
func (r *reader) checkHTTPPrincipal(s Setting, needed bool) Setting {
	if s.Value == "" || s.Value == "*" {
		return s
	}
	err := checkPrincipal(withPlaceholderRealm(s.Value))
	if err == nil && !strings.HasPrefix(s.Value, "HTTP/") {
		err = errors.New("the principal must begin with HTTP/, because clients request tickets for HTTP/host")
	}
	const remedy = "use the form HTTP/_HOST@EXAMPLE.COM"
	switch {
	case err == nil:
		return s
	case needed:
		r.rejectInvalid(s.Key, s.Value, err.Error(), remedy, err)
	default:
		r.warnDefault(Key{Name: s.Key}, err.Error(), remedy)
	}
	return Setting{}
}

// adminsOnly reports whether /jmx and similar endpoints are restricted to administrators. As in
// HttpServer2.isInstrumentationAccessAllowed, everyone is an administrator if authorization is disabled.
func (r *reader) adminsOnly() bool { return requiresAdmin.read(r) && authorizationEnabled.read(r) }

// warnIgnoredHTTPRestrictions warns about HTTP access restrictions that have no effect on a cluster without Kerberos,
// where only the administrators' endpoints can be restricted.
func (r *reader) warnIgnoredHTTPRestrictions() {
	if r.isChanged(httpAuthType.Key) {
		r.warn(httpAuthType.Key, "ignored without Kerberos: HTTP requests are not authenticated")
	}
	if !anonymousAllowed.read(r) {
		r.warn(anonymousAllowed.Key,
			"ignored without Kerberos: HTTP requests without user.name are served, except at the admin-only endpoints")
	}
	if requiresAdmin.read(r) && !r.adminsOnly() {
		r.warn(requiresAdmin.Key, "ignored without "+authorizationEnabled.Name+": /jmx, /conf and /stacks are open to all")
	}
}
