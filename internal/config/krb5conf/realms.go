package krb5conf

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/internal/base/dns"
)

// A Resolver is the subset of net.Resolver that this package uses.
type Resolver interface {
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
	LookupTXT(ctx context.Context, name string) ([]string, error)
}

func (c *Config) resolver() Resolver { return cmp.Or[Resolver](c.dns, net.DefaultResolver) }

// KDCs returns the host:port addresses of a realm's KDCs in order of preference (JDK Config.getKDCList). If none is
// configured, it queries DNS, unless dns_lookup_kdc (or, in its absence, dns_fallback) is disabled. As a last resort,
// it returns the KDCs that were passed to Load, whatever their realm.
func (c *Config) KDCs(ctx context.Context, realm string) (list []string, err error) {
	written := c.root.words("realms", realm, "kdc")
	if strings.EqualFold(realm, c.fixed.Realm) {
		written = c.fixed.KDCs
	}
	err = fmt.Errorf("krb5.conf lists no KDC for the realm %s", realm)
	if len(written) == 0 && c.usesDNS("dns_lookup_kdc", true) {
		var dnsErr error
		written, dnsErr = c.kdcsByDNS(ctx, realm)
		if dnsErr != nil {
			err = fmt.Errorf("%w, and the DNS lookup failed: %w", err, dnsErr)
		}
	}
	if len(written) == 0 {
		written = c.fixed.KDCs
	}
	if len(written) == 0 {
		return nil, err
	}
	for _, kdc := range written {
		list = append(list, withDefaultPort(kdc))
	}
	return list, nil
}

func (c *Config) kdcsByDNS(ctx context.Context, realm string) (list []string, err error) {
	for _, transport := range []string{"udp", "tcp"} {
		var found []*net.SRV // sorted by priority and randomized by weight
		_, found, err = c.resolver().LookupSRV(ctx, "kerberos", transport, realm+".")
		if len(found) > 0 {
			for _, srv := range found {
				list = append(list, net.JoinHostPort(srv.Target, strconv.Itoa(int(srv.Port))))
			}
			return list, nil
		}
	}
	return nil, err
}

func withDefaultPort(kdc string) string {
	host, port, err := net.SplitHostPort(kdc)
	if err != nil {
		host = strings.Trim(kdc, "[]")
	}
	if n, err := strconv.Atoi(port); err != nil || n <= 0 {
		port = "88"
	}
	return net.JoinHostPort(host, port)
}

// A Transport holds the settings for sending requests to a realm's KDCs (sun.security.krb5.KdcComm).
type Transport struct {
	// Timeout is how long to wait for a single KDC to respond. It is kdc_timeout multiplied by max_retries.
	Timeout time.Duration
	// UDPLimit is the size in bytes of the largest request for which UDP is tried first.
	UDPLimit int
}

// Transport returns the transport settings for realm. Values in the realm's block override [libdefaults].
func (c *Config) Transport(realm string) Transport {
	number := func(key string, defaultValue int) int {
		for _, path := range [][]string{{"realms", realm, key}, {"libdefaults", key}} {
			text, _ := c.root.firstValue(path...)
			unit := 1
			if seconds, ok := strings.CutSuffix(text, "s"); ok && key == "kdc_timeout" {
				text = seconds
				unit = 1000
			}
			if n, err := strconv.ParseInt(text, 10, 32); err == nil && n > 0 {
				return min(int(n)*unit, 1<<20)
			}
		}
		return defaultValue
	}
	return Transport{
		Timeout:  time.Duration(number("kdc_timeout", 30_000)*number("max_retries", 3)) * time.Millisecond,
		UDPLimit: min(number("udp_preference_limit", 1465), 32700),
	}
}

// RealmOf returns the realm that [domain_realm] assigns to host, or the default realm if there is no mapping (JDK
// PrincipalName.mapHostToRealm).
func (c *Config) RealmOf(host string) string { return cmp.Or(c.lookUpDomainRealm(host), c.realm) }

func (c *Config) lookUpDomainRealm(host string) string {
	for name := host; name != ""; {
		if realm, set := c.root.firstValue("domain_realm", name); set {
			return realm
		}
		if name[0] == '.' {
			name = name[1:]
		} else if i := strings.IndexByte(name, '.'); i > 0 {
			name = name[i:]
		} else {
			break
		}
	}
	return ""
}

// realmByDNS discovers the default realm through DNS. The candidates are the realm that [domain_realm] assigns to this
// host, the host's domain, and the search domains in /etc/resolv.conf. It selects the first candidate that is named by
// a _kerberos TXT record in the candidate's own domain or a parent. If there is none, it returns "", along with an
// error if any query failed.
func (c *Config) realmByDNS() (realm string, failure error) {
	host, _ := os.Hostname() // on error, host is empty and contributes no domain
	_, domain, _ := strings.Cut(host, ".")
	domains := []string{c.lookUpDomainRealm(host), domain}
	text, _ := os.ReadFile("/etc/resolv.conf") // on error, there are no search domains
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 1 && (words[0] == "search" || words[0] == "domain") {
			domains = append(domains, words[1:]...)
		}
	}
	for _, domain := range domains {
		for at := domain; at != ""; _, at, _ = strings.Cut(at, ".") {
			records, err := c.resolver().LookupTXT(context.Background(), "_kerberos."+at+".")
			if dns.Failed(err) {
				failure = fmt.Errorf("default_realm is not set, and the DNS lookup of the realm failed: %w", err)
			}
			if i := slices.IndexFunc(records, func(r string) bool { return strings.EqualFold(r, domain) }); i >= 0 {
				return records[i], nil
			}
		}
	}
	return "", failure
}

// TrustPath returns the intermediate realms on the trust path from the client realm to the service realm (JDK
// Realm.getRealmsList). It uses [capaths] if that section lists the pair, and the hierarchy of realm names otherwise.
func (c *Config) TrustPath(client, service string) (path []string) {
	if c.root.allValues("capaths", client, service) == nil {
		return hierarchicalPath(client, service)
	}
	for next := service; ; next = path[0] {
		before := len(path)
		for _, realm := range slices.Backward(c.root.words("capaths", client, next)) {
			if realm != "." && realm != client && realm != service && !slices.Contains(path, realm) {
				path = slices.Insert(path, 0, realm)
			}
		}
		if len(path) == before {
			return path
		}
	}
}

// hierarchicalPath returns the intermediate realms on the path from client up to the longest suffix that the two realm
// names share, and from there down to service.
func hierarchicalPath(client, service string) []string {
	parents := func(realm string) (list []string) {
		for ; realm != ""; _, realm, _ = strings.Cut(realm, ".") {
			list = append(list, realm)
		}
		return list
	}
	up, down := parents(client), parents(service)
	if i := slices.IndexFunc(up, func(realm string) bool { return slices.Contains(down, realm) }); i >= 0 {
		common := up[i]
		up = up[:i+1]
		down = down[:slices.Index(down, common)]
	}
	slices.Reverse(down)
	return slices.DeleteFunc(append(up, down...), func(realm string) bool { return realm == client || realm == service })
}
