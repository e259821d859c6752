package admin

import (
	"context"
	"sync"

	"gojn/jnserver/health"
	"gojn/jnserver/peers"
	"gojn/servlet"
)

// A SharedHealth caches each node's /health response while a command polls each journal. The response covers every
// journal, so fetching it once per journal would have quadratic cost.
type SharedHealth struct{ byURL sync.Map }

type sharedHealthKey struct{}

type fetchedHealth struct {
	once   sync.Once
	health health.Node
	status int
	err    error
}

// ForFirstPoll returns a Poller whose first poll uses the shared responses. Later polls do not, because they must show
// what has changed.
func (s *SharedHealth) ForFirstPoll(poll Poller) Poller {
	first := true
	return func(ctx context.Context, j peers.Journal) (Quorum, error) {
		if first {
			ctx = context.WithValue(ctx, sharedHealthKey{}, s)
			first = false
		}
		return poll(ctx, j)
	}
}

// healthOf calls client.Health. If ctx carries a SharedHealth, the result is cached there and reused.
func healthOf(ctx context.Context, client servlet.Client) (_ health.Node, status int, err error) {
	shared, ok := ctx.Value(sharedHealthKey{}).(*SharedHealth)
	if !ok {
		return client.Health(ctx)
	}
	stored, _ := shared.byURL.LoadOrStore(client.URL, new(fetchedHealth))
	f := stored.(*fetchedHealth)
	f.once.Do(func() { f.health, f.status, f.err = client.Health(ctx) })
	return f.health, f.status, f.err
}
