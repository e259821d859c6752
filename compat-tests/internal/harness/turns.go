package harness

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"gojn/compat-tests/internal/poll"
)

// maxTopics limits how many test processes on this machine run JVMs at the same time. go test would start one for each CPU.
const maxTopics = 3

// awaitTurn blocks until this process may start JVMs. The turn lasts until the process exits.
var awaitTurn = sync.OnceValue(func() net.Listener { return takeTurn(context.Background(), "gojn-compat-topic") })

// takeTurn binds one of maxTopics sockets in Linux's abstract namespace, or returns nil when ctx is done. A test that reruns
// itself in a private network namespace finds them all free, so it does not wait for its parent.
func takeTurn(ctx context.Context, name string) (turn net.Listener) {
	poll.Until(ctx, 24*time.Hour, 200*time.Millisecond, func() bool {
		for i := 0; i < maxTopics && turn == nil; i++ {
			turn, _ = net.Listen("unix", fmt.Sprintf("@%s-%d", name, i)) // fails if another process has this turn
		}
		return turn != nil
	})
	return turn
}
