package authorize

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/config/conffile"
)

// Machines is an immutable list of hosts (Java MachineList).
type Machines struct {
	all       bool
	addresses []netip.Addr
	ranges    []netip.Prefix
}

// cidr matches the address ranges that SubnetUtils in commons-net accepts, which are IPv4 only.
var cidr = regexp.MustCompile(`^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})/(\d{1,2})$`)

// ParseMachines parses either "*" or a comma-separated list of addresses, host names and IPv4 ranges such as
// 10.0.0.0/8. An invalid range is an error. Host names are resolved during parsing, not at each check. If resolve
// fails, the name is passed to unknown and ignored.
func ParseMachines(
	text string, resolve func(host string) ([]netip.Addr, error), unknown func(host string, err error),
) (Machines, error) {
	entries := conffile.ParseStringSet(text)
	if len(entries) == 1 && entries[0] == "*" {
		return Machines{all: true}, nil
	}
	var m Machines
	for _, entry := range entries {
		if strings.Contains(entry, "/") {
			r, err := parseRange(entry)
			if err != nil {
				return Machines{}, err
			}
			m.ranges = append(m.ranges, r)
			continue
		}
		if addr, err := netip.ParseAddr(entry); err == nil {
			m.addresses = append(m.addresses, normalizeAddr(addr))
			continue
		}
		found, err := resolve(entry)
		if err != nil {
			unknown(entry, err)
			continue
		}
		for _, addr := range found {
			m.addresses = append(m.addresses, normalizeAddr(addr))
		}
	}
	return m, nil
}

func parseRange(entry string) (netip.Prefix, error) {
	bad := fmt.Errorf("Could not parse [%s]", entry) //nolint:staticcheck // Hadoop's message
	parts := cidr.FindStringSubmatch(entry)
	if parts == nil {
		return netip.Prefix{}, bad
	}
	var octets [4]byte
	for i := range octets {
		n, err := strconv.ParseUint(parts[i+1], 10, 8)
		if err != nil {
			return netip.Prefix{}, bad
		}
		octets[i] = byte(n)
	}
	bits, err := strconv.Atoi(parts[5])
	if err != nil || bits > 32 {
		return netip.Prefix{}, bad
	}
	return netip.PrefixFrom(netip.AddrFrom4(octets), bits).Masked(), nil
}

// normalizeAddr strips the zone from addr and unmaps an IPv4-mapped address, so that equivalent addresses compare
// equal.
func normalizeAddr(addr netip.Addr) netip.Addr { return addr.Unmap().WithZone("") }

// Includes reports whether the list contains addr. A range includes its network and broadcast addresses.
func (m Machines) Includes(addr netip.Addr) bool {
	addr = normalizeAddr(addr)
	return m.all || slices.Contains(m.addresses, addr) ||
		slices.ContainsFunc(m.ranges, func(r netip.Prefix) bool { return r.Contains(addr) })
}
