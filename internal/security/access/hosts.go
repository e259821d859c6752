package access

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
	// resolveInterval is the pause before a host of a list that could not be resolved is looked up again.
	resolveInterval = 5 * time.Second
	// resolvedAtOnce is how many hosts are looked up at a time. One after the other, a silent DNS server would cost seconds for each.
	resolvedAtOnce = 64
)

// resolvedHosts are the hosts that the lists name.
type resolvedHosts map[string]resolvedHost

type resolvedHost struct {
	addresses []netip.Addr // of the last look-up that has found any
	err       error        // of the last look-up
}

// resolve looks up some hosts. One that is not found keeps the addresses that it has in h: a reload must not lock out a NameNode.
func (h resolvedHosts) resolve(ctx context.Context, names []string) resolvedHosts {
	results := make([]resolvedHost, len(names))
	var lookups errgroup.Group
	lookups.SetLimit(resolvedAtOnce)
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

// failed returns the hosts whose last look-up has found nothing.
func (h resolvedHosts) failed() (names []string) {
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
		return nil, cmp.Or(host.err, errors.New("not looked up yet"))
	}
	return host.addresses, nil
}
