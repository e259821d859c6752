package peers

import (
	"context"
	"net/netip"
	"sync"
	"time"
)

// recentFor is how long a look-up is not repeated, so that the questions for many journals share it. Java's node waits for 30 seconds.
const recentFor = time.Second

// recent has what look-ups have found, by their keys. It does not remember errors.
type recent[T any] struct{ found sync.Map }

func (r *recent[T]) get(key string, lookUp func() (T, error)) (T, error) {
	type finding struct {
		value T
		at    time.Time
	}
	stored, _ := r.found.Load(key)
	if f, ok := stored.(finding); ok && time.Since(f.at) < recentFor {
		return f.value, nil
	}
	value, err := lookUp()
	if err == nil {
		r.found.Store(key, finding{value, time.Now()})
	}
	return value, err
}

type recentResolver struct {
	Resolver
	recent[[]netip.Addr]
}

func (r *recentResolver) LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error) {
	return r.get(network+" "+host, func() ([]netip.Addr, error) { return r.Resolver.LookupNetIP(ctx, network, host) })
}
