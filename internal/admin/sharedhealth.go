package admin

import (
	"context"
	"sync"

	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/servlet"
)

// SharedHealth has each node's /health for one look at all journals. That page has all journals, so a fetch for each would take the square
// of their number.
type SharedHealth struct{ byURL sync.Map }

type sharedHealthKey struct{}

type fetchedHealth struct {
	once   sync.Once
	health servlet.Health
	status int
	err    error
}

// ForFirstPoll returns a Poller whose first poll uses the shared responses. Later polls do not, because they must show what has changed.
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

// healthOf is client.Health, or its earlier result if ctx has a SharedHealth.
func healthOf(ctx context.Context, client nodeclient.Client) (health servlet.Health, status int, err error) {
	shared, ok := ctx.Value(sharedHealthKey{}).(*SharedHealth)
	if !ok {
		return client.Health(ctx)
	}
	stored, _ := shared.byURL.LoadOrStore(client.URL, new(fetchedHealth))
	f := stored.(*fetchedHealth)
	f.once.Do(func() { f.health, f.status, f.err = client.Health(ctx) })
	return f.health, f.status, f.err
}
