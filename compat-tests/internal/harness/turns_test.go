package harness

import (
	"context"
	"crypto/rand"
	"testing"
)

func TestTurnsAreLimited(t *testing.T) {
	noWait, cancel := context.WithCancel(t.Context())
	cancel()
	name := rand.Text()
	for range maxTopics - 1 {
		defer takeTurn(noWait, name).Close()
	}
	last := takeTurn(noWait, name)
	if takeTurn(noWait, name) != nil {
		t.Fatal("too many topics have a turn")
	}
	check(t, last.Close())
	check(t, takeTurn(noWait, name).Close())
}
