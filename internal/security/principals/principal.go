// Package principals reads Kerberos principals as Hadoop writes them: service/host@REALM, with _HOST for the name of a machine, and
// the rules that turn them into user names (org.apache.hadoop.security.authentication.util.KerberosName,
// SecurityUtil.getServerPrincipal).
package principals

import (
	"fmt"
	"regexp"
	"strings"
)

// Name is a principal in its parts; Host and Realm may be empty.
type Name struct{ Service, Host, Realm string }

var nameSyntax = regexp.MustCompile(`^([^/@]+)(/([^/@]+))?(@([^/@]+))?$`)

// Parse reads a principal. A text of another form without @ is a name of one part.
func Parse(principal string) (Name, error) {
	if m := nameSyntax.FindStringSubmatch(principal); m != nil {
		return Name{m[1], m[3], m[5]}, nil
	}
	if strings.Contains(principal, "@") || principal == "" {
		return Name{}, fmt.Errorf("Malformed Kerberos name: %s", principal) //nolint:staticcheck // Hadoop's words
	}
	return Name{Service: principal}, nil
}

// hostPattern stands for the name of a machine in a configured principal.
const hostPattern = "_HOST"

// NeedsHost reports whether a configured principal has _HOST in it.
func NeedsHost(configured string) bool {
	parts := split(configured)
	return len(parts) == 3 && parts[1] == hostPattern
}

// WithHost replaces _HOST in a configured principal by the name of a machine, in lower case (SecurityUtil.getServerPrincipal).
func WithHost(configured, host string) string {
	if !NeedsHost(configured) {
		return configured
	}
	parts := split(configured)
	return parts[0] + "/" + strings.ToLower(host) + "@" + parts[2]
}

// split is String.split("[/@]"), which drops empty parts at the end only.
func split(principal string) []string {
	return strings.Split(strings.ReplaceAll(strings.TrimRight(principal, "/@"), "@", "/"), "/")
}
