package kerberos

import (
	"fmt"
	"regexp"
	"strings"
)

// A Principal is a parsed principal. Host and Realm may be empty.
type Principal struct{ Service, Host, Realm string }

var nameSyntax = regexp.MustCompile(`^([^/@]+)(/([^/@]+))?(@([^/@]+))?$`)

// ParsePrincipal splits a principal of the form service[/host][@REALM]. Any other nonempty string without an @ is returned whole
// in Service.
func ParsePrincipal(principal string) (Principal, error) {
	if m := nameSyntax.FindStringSubmatch(principal); m != nil {
		return Principal{m[1], m[3], m[5]}, nil
	}
	if strings.Contains(principal, "@") || principal == "" {
		return Principal{}, fmt.Errorf("Malformed Kerberos name: %s", principal) //nolint:staticcheck // Hadoop's message
	}
	return Principal{Service: principal}, nil
}

// hostPlaceholder is the placeholder for a host name in a configured principal.
const hostPlaceholder = "_HOST"

// NeedsHost reports whether a configured principal has the form service/_HOST@REALM.
func NeedsHost(configured string) bool {
	parts := split(configured)
	return len(parts) == 3 && parts[1] == hostPlaceholder
}

// WithHost replaces _HOST in a configured principal with host in lower case (SecurityUtil.getServerPrincipal).
func WithHost(configured, host string) string {
	if !NeedsHost(configured) {
		return configured
	}
	parts := split(configured)
	return parts[0] + "/" + strings.ToLower(host) + "@" + parts[2]
}

// split behaves like Java's String.split("[/@]"), which drops only trailing empty parts.
func split(principal string) []string {
	return strings.Split(strings.ReplaceAll(strings.TrimRight(principal, "/@"), "@", "/"), "/")
}
