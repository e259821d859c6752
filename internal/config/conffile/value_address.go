package conffile

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// A SocketAddress is an unresolved host name or IP address with a port. IPv6 addresses are stored without brackets.
type SocketAddress struct {
	Host string
	Port int // 0 selects any free port
}

// String returns the address as host:port, with brackets around an IPv6 host.
func (a SocketAddress) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// WithHost returns a copy of a with the given host. If host is empty, it returns a unchanged.
func (a SocketAddress) WithHost(host string) SocketAddress {
	if host != "" {
		a.Host = host
	}
	return a
}

// NoDefaultPort can be passed as the default port to make ParseSocketAddress require an explicit port.
const NoDefaultPort = -1

// hostName matches the host names that java.net.URI accepts (RFC 2396). Labels consist of letters, digits, and interior
// hyphens, but not underscores. If there are several labels, the last must begin with a letter.
var hostName = regexp.MustCompile(`^(?:(?:[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?\.)*` +
	`[A-Za-z](?:[A-Za-z0-9-]*[A-Za-z0-9])?|[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?)\.?$`)

var uriScheme = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*$`)

// ParseSocketAddress parses host[:port], [v6][:port], or scheme://host[:port][/path], like NetUtils.createSocketAddr.
// It ignores surrounding white space. A missing port defaults to defaultPort, or is an error if defaultPort is
// NoDefaultPort.
func ParseSocketAddress(s string, defaultPort int) (SocketAddress, error) {
	target := Trim(s)
	bad := fmt.Errorf("Does not contain a valid host:port authority: %s", target) //nolint:staticcheck // Hadoop's words
	authority := target
	if scheme, rest, ok := strings.Cut(target, "://"); ok {
		if !uriScheme.MatchString(scheme) || strings.ContainsAny(rest, " \t\r\n\"<>\\^`{|}") {
			return SocketAddress{}, bad
		}
		authority = rest
		if i := strings.IndexAny(rest, "/?#"); i >= 0 {
			authority = rest[:i]
		}
	}
	var host, portText string
	if strings.HasPrefix(authority, "[") {
		inner, after, ok := strings.Cut(authority[1:], "]")
		addr, err := netip.ParseAddr(inner)
		isIPv6 := err == nil && addr.Is6()
		validSuffix := after == "" || after[0] == ':'
		if !ok || !isIPv6 || !validSuffix {
			return SocketAddress{}, bad
		}
		host = inner
		portText = strings.TrimPrefix(after, ":")
	} else {
		host, portText, _ = strings.Cut(authority, ":")
		if _, err := netip.ParseAddr(host); err != nil && !hostName.MatchString(host) {
			return SocketAddress{}, bad
		}
	}
	port := defaultPort
	if portText != "" {
		n, err := strconv.ParseUint(portText, 10, 31)
		if err != nil {
			return SocketAddress{}, bad
		}
		if n > 65535 {
			return SocketAddress{}, fmt.Errorf("port out of range:%d", n)
		}
		port = int(n)
	}
	if port < 0 {
		return SocketAddress{}, bad
	}
	return SocketAddress{Host: host, Port: port}, nil
}

// parseBindHost parses a *-bind-host value, which is either empty or a host name or IP address without a port. Brackets
// around an IPv6 address are optional.
func parseBindHost(s string) (string, error) {
	host := Trim(s)
	if host == "" {
		return "", nil
	}
	if inner, ok := strings.CutPrefix(host, "["); ok && strings.HasSuffix(inner, "]") {
		host = strings.TrimSuffix(inner, "]")
	}
	if _, err := netip.ParseAddr(host); err == nil || hostName.MatchString(host) {
		return host, nil
	}
	return "", errors.New("not a host name or address")
}
