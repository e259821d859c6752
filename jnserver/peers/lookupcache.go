package peers

import (
	"context"
	"net/netip"
	"sync"
	"time"
)

// lookupCacheTTL is how long the result of a lookup is cached, so that the queries for many journals can share it. The
// Java JournalNode caches for 30 seconds.
const lookupCacheTTL = time.Second

// lookupCache caches the results of successful lookups by key.
type lookupCache[T any] struct{ found sync.Map }

func (r *lookupCache[T]) get(key string, lookUp func() (T, error)) (T, error) {
	type entry struct {
		value T
		at    time.Time
	}
	stored, _ := r.found.Load(key)
	if f, ok := stored.(entry); ok && time.Since(f.at) < lookupCacheTTL {
		return f.value, nil
	}
	value, err := lookUp()
	if err == nil {
		r.found.Store(key, entry{value, time.Now()})
	}
	return value, err
}

type cachingResolver struct {
	Resolver
	lookupCache[[]netip.Addr]
}

func (r *cachingResolver) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	return r.get(network+" "+host, func() ([]netip.Addr, error) { return r.Resolver.LookupNetIP(ctx, network, host) })
}
