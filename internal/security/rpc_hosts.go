package security

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// resolveInterval is how often failed lookups of the hosts in the access lists are retried.
	resolveInterval = 5 * time.Second
	// maxConcurrentLookups limits concurrent host lookups. If they ran sequentially, an unresponsive DNS server would
	// add seconds for each host.
	maxConcurrentLookups = 64
)

// resolvedHosts maps the host names in the access lists to their DNS results.
type resolvedHosts map[string]resolvedHost

type resolvedHost struct {
	addresses []netip.Addr // from the last successful lookup
	err       error        // from the last lookup
}

// resolve looks up names concurrently and returns the results in a new map. A host whose lookup fails retains its
// addresses from h, so that a reload during a DNS outage does not lock out a NameNode.
func (h resolvedHosts) resolve(ctx context.Context, names []string) resolvedHosts {
	results := make([]resolvedHost, len(names))
	var lookups errgroup.Group
	lookups.SetLimit(maxConcurrentLookups)
	for i, name := range names {
		lookups.Go(func() error {
			addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", name)
			if err != nil {
				addresses = h[name].addresses
			}
			results[i] = resolvedHost{addresses, err}
			return nil
		})
	}
	_ = lookups.Wait() // the errors are in the results
	resolved := resolvedHosts{}
	for i, name := range names {
		resolved[name] = results[i]
	}
	return resolved
}

// failedNames returns the hosts whose last lookup failed.
func (h resolvedHosts) failedNames() (names []string) {
	for name, host := range h {
		if host.err != nil {
			names = append(names, name)
		}
	}
	return names
}

func (h resolvedHosts) addressesOf(name string) ([]netip.Addr, error) {
	host := h[name]
	if len(host.addresses) == 0 {
		return nil, cmp.Or(host.err, errors.New("the host name has not been resolved yet"))
	}
	return host.addresses, nil
}
