package admin

import (
	"context"
	"sync"

	"gojn/internal/cluster/nodeclient"
	"gojn/servlet"
)

// sharedHealth has each node's /health for one look at all journals. That page has all journals, so a fetch for each would take the square
// of their number.
type sharedHealth struct{ byURL sync.Map }

type sharedHealthKey struct{}

type fetchedHealth struct {
	once   sync.Once
	health servlet.Health
	status int
	err    error
}

// in returns a context whose looks use s.
func (s *sharedHealth) in(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedHealthKey{}, s)
}

// healthOf is client.Health, or its earlier result if ctx has a sharedHealth.
func healthOf(ctx context.Context, client nodeclient.Client) (health servlet.Health, status int, err error) {
	shared, ok := ctx.Value(sharedHealthKey{}).(*sharedHealth)
	if !ok {
		return client.Health(ctx)
	}
	stored, _ := shared.byURL.LoadOrStore(client.URL, new(fetchedHealth))
	f := stored.(*fetchedHealth)
	f.once.Do(func() { f.health, f.status, f.err = client.Health(ctx) })
	return f.health, f.status, f.err
}
