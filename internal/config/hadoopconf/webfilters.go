package hadoopconf

import (
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

const filterInitializers = "hadoop.http.filter.initializers"

// Hadoop's own filters.
const (
	staticUserFilter     = "org.apache.hadoop.http.lib.StaticUserWebFilter"
	crossOriginFilter    = "org.apache.hadoop.security.HttpCrossOriginFilterInitializer"
	authenticationFilter = "org.apache.hadoop.security.AuthenticationFilterInitializer"
	proxyUserFilter      = "org.apache.hadoop.security.authentication.server.ProxyUserAuthenticationFilterInitializer"
	hdfsFilter           = "org.apache.hadoop.hdfs.web.AuthFilterInitializer"
)

// webWithoutKerberos returns how Java's filters name the user of a request on a cluster without Kerberos. They run in the order of
// their list. One that authenticates replaces the user, by none if the request has no name; that of the static user only names a
// request that has none. If a filter might refuse clients in a way that gojn lacks, no request has a user.
func (r *reader) webWithoutKerberos() (w WebAuthentication) {
	list, _, _ := r.Trimmed(filterInitializers) // warnUnsupported has the error
	filters := value.ParseStrings(list)
	if compat.CommonAuthFilter.In(r.release) {
		filters = append(filters, hdfsFilter) // DFSUtil.httpServerTemplateForNNAndJN
	}
	for _, filter := range filters {
		switch filter {
		case "", crossOriginFilter:
		case staticUserFilter:
			w.StaticUser = r.staticUser()
		case authenticationFilter, proxyUserFilter, hdfsFilter:
			if r.handlerOf(webType) != simpleHandler {
				r.warnNoAdministrator(webType.Key, "without Kerberos only simple is supported, so no client is an administrator", "set simple")
				return WebAuthentication{}
			}
			w.ByName, w.StaticUser = true, ""
		default:
			r.warnNoAdministrator(Key{Name: filterInitializers}, filter+" is not run, so no client is an administrator", "remove it")
			return WebAuthentication{}
		}
	}
	if !w.ByName {
		r.warnNoAdministrator(requiresAdmin.Key, "user.name is not read, so no client is an administrator unless the static user is one",
			"add "+authenticationFilter+" to "+filterInitializers)
		return w
	}
	validity := cookieValidity
	validity.ReadLater = true // NameNodes need no cookie here, so a mistake does not end the start
	w.Anonymous, w.Validity, w.CookieDomain, w.PersistentCookie = anonymousAllowed.read(r), validity.read(r), cookieDomain.read(r), cookiePersistent.read(r)
	return w
}

// staticUser is StaticUserWebFilter.getUsernameFromConf.
func (r *reader) staticUser() string {
	if r.isSet(oldStaticUser.Name) {
		user, _, _ := strings.Cut(oldStaticUser.read(r), ",")
		return user
	}
	return staticUser.read(r)
}

// warnNoAdministrator warns if that closes /jmx, which the commands read.
func (r *reader) warnNoAdministrator(k Key, reason, remedy string) {
	if r.adminsOnly() {
		r.warn(k, reason+": journalnode status and other commands need one to read /jmx; "+remedy)
	}
}
