package security

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"gojn/internal/base/dns"
	"gojn/storage"
)

const (
	// callerLifetime is how long an address stays known after its last call or download. A NameNode that starts asks for the manifest
	// before it loads its fsimage, which can take hours.
	callerLifetime = 24 * time.Hour
	// maxAddressesPerCaller applies to each principal, so that no other principal can displace a NameNode.
	maxAddressesPerCaller = 256
	// recoveryWindow is the default time that a NameNode allows for each call of a recovery.
	recoveryWindow = 2 * time.Minute
)

// knownHosts decides who may download edits without a ticket while the ticket is waived. It never waits for DNS, and is safe for concurrent
// use.
type knownHosts struct {
	mu sync.Mutex
	// callers maps each principal with access to edits to the addresses from which it has authenticated, and when they were last used.
	callers    map[string]map[netip.Addr]time.Time
	configured map[string][]netip.Addr // the addresses of the NameNodes and JournalNodes in the site files
	recoveries map[segmentID]time.Time
	names      dns.Cache
}

type segmentID struct {
	journal string
	first   storage.TxID
}

func newKnownHosts() *knownHosts {
	return &knownHosts{
		callers:    map[string]map[netip.Addr]time.Time{},
		configured: map[string][]netip.Addr{},
		recoveries: map[segmentID]time.Time{},
	}
}

// plain removes what differs between a peer's address and the same address from DNS.
func plain(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// addCaller records that a principal with access to edits has authenticated from an address.
func (k *knownHosts) addCaller(principal string, from netip.Addr) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.callers[principal] == nil {
		k.callers[principal] = map[netip.Addr]time.Time{}
	}
	used := k.callers[principal]
	used[plain(from)] = time.Now()
	if len(used) > maxAddressesPerCaller {
		delete(used, slices.MinFunc(slices.Collect(maps.Keys(used)), func(a, b netip.Addr) int { return used[a].Compare(used[b]) }))
	}
}

// addRecovery opens a segment to any address for a while. The node that downloads it for the recovery makes no RPC first, and may be new to
// the list or have a new address.
func (k *knownHosts) addRecovery(segment segmentID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.recoveries[segment] = time.Now()
}

// admit reports whether an address may download a segment. The download keeps a caller's address known.
func (k *knownHosts) admit(from netip.Addr, segment segmentID) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	from = plain(from)
	known := time.Since(k.recoveries[segment]) < recoveryWindow
	for _, used := range k.callers {
		if time.Since(used[from]) < callerLifetime {
			used[from] = time.Now()
			known = true
		}
	}
	for _, addresses := range k.configured {
		known = known || slices.Contains(addresses, from)
	}
	return known
}

// update looks up the configured hosts, and forgets what has expired. While DNS fails, a host keeps its addresses.
func (k *knownHosts) update(ctx context.Context, hosts []string) {
	var lookups errgroup.Group
	lookups.SetLimit(maxConcurrentLookups)
	for _, host := range hosts {
		lookups.Go(func() error {
			found, _ := k.names.LookupNetIP(ctx, "ip", host) // A host without an address is still admitted after an RPC.
			var addresses []netip.Addr
			for _, a := range found {
				addresses = append(addresses, plain(a))
			}
			k.mu.Lock()
			defer k.mu.Unlock()
			k.configured[host] = addresses
			return nil
		})
	}
	_ = lookups.Wait() // No lookup returns an error.

	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.recoveries, func(_ segmentID, at time.Time) bool { return time.Since(at) >= recoveryWindow })
	maps.DeleteFunc(k.callers, func(_ string, used map[netip.Addr]time.Time) bool {
		maps.DeleteFunc(used, func(_ netip.Addr, at time.Time) bool { return time.Since(at) >= callerLifetime })
		return len(used) == 0
	})
}
