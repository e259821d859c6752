package hadoopconf

import (
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
)

const filterInitializers = "hadoop.http.filter.initializers"

// These are the class names of Hadoop's built-in filter initializers.
const (
	staticUserFilter     = "org.apache.hadoop.http.lib.StaticUserWebFilter"
	crossOriginFilter    = "org.apache.hadoop.security.HttpCrossOriginFilterInitializer"
	authenticationFilter = "org.apache.hadoop.security.AuthenticationFilterInitializer"
	proxyUserFilter      = "org.apache.hadoop.security.authentication.server.ProxyUserAuthenticationFilterInitializer"
	hdfsFilter           = "org.apache.hadoop.hdfs.web.AuthFilterInitializer"
)

// webWithoutKerberos determines how Hadoop's servlet filters would identify the user of an HTTP request on a cluster
// without Kerberos. The filters run in the order of hadoop.http.filter.initializers. An authentication filter replaces
// the user, and clears it if the request carries no user name. The static user filter applies only to requests that
// have no user yet. If a filter or handler is unsupported, gojn cannot tell whom it would reject, and treats all
// requests as anonymous.
func (r *reader) webWithoutKerberos() (w WebAuthentication) {
	list, _, _ := r.Trimmed(filterInitializers) // warnUnsupported reports any error
	filters := conffile.ParseStrings(list)
	if compat.CommonAuthFilter.In(r.release) {
		filters = append(filters, hdfsFilter) // as in DFSUtil.httpServerTemplateForNNAndJN
	}
	for _, filter := range filters {
		switch filter {
		case "", crossOriginFilter:
		case staticUserFilter:
			w.StaticUser = r.staticUser()
		case authenticationFilter, proxyUserFilter, hdfsFilter:
			if r.handlerOf(httpAuthType) != simpleHandler {
				const reason = "without Kerberos only the type 'simple' is supported, so no HTTP client gets administrator access"
				r.warnNoAdministrator(httpAuthType.Key, reason, "set simple")
				return WebAuthentication{}
			}
			w.TrustUserName = true
			w.StaticUser = ""
		default:
			reason := filter + " is not supported, so no HTTP client gets administrator access"
			r.warnNoAdministrator(Key{Name: filterInitializers}, reason, "remove this filter from the list")
			return WebAuthentication{}
		}
	}
	if !w.TrustUserName {
		const reason = "user.name in the URL is ignored, so all HTTP clients have only the static user's rights"
		r.warnNoAdministrator(requiresAdmin.Key, reason, "add "+authenticationFilter+" to "+filterInitializers)
		return w
	}
	validity := cookieValidity
	validity.ReadLater = true // NameNodes need no cookie here, so an invalid value must not prevent startup
	w.Anonymous = anonymousAllowed.read(r)
	w.CookieValidity = validity.read(r)
	w.CookieDomain = cookieDomain.read(r)
	w.PersistentCookie = cookiePersistent.read(r)
	return w
}

// staticUser returns the user name for unauthenticated requests, like StaticUserWebFilter.getUsernameFromConf.
func (r *reader) staticUser() string {
	if r.isSet(oldStaticUser.Name) {
		user, _, _ := strings.Cut(oldStaticUser.read(r), ",")
		return user
	}
	return staticUser.read(r)
}

// warnNoAdministrator warns that HTTP clients cannot identify themselves as administrators. It does so only if /jmx,
// which the journalnode commands read, is restricted to administrators.
func (r *reader) warnNoAdministrator(k Key, reason, remedy string) {
	if r.adminsOnly() {
		r.warn(k, reason+": journalnode status and other commands need administrator access to read /jmx; "+remedy)
	}
}
