package journal

import (
	"context"

	"gojn/storage"
)

// Peers asks the other nodes of a journal. It is used by many goroutines at once. Its methods wait for the network until ctx ends or their
// own timeouts expire.
type Peers interface {
	// NothingPromised returns a nil error if other nodes that form a majority of all nodes have just answered that they never promised an
	// epoch. Otherwise the error lists each node's answer, or why it gave none. highest is the highest promised epoch in the answers, 0 if
	// there is none.
	NothingPromised(ctx context.Context, jid string) (highest storage.Epoch, err error)
	// Sources returns the URLs at which other nodes serve the finalized segment with exactly that range.
	Sources(ctx context.Context, jid string, info storage.StorageInfo, first, last storage.TxID) []string
}

// PromisePeers are Peers that can tell whether enough nodes have answered to rule out a higher promised epoch. If Env.Peers does not
// implement this interface, a journal that does not vote accepts a writer however few nodes have answered.
type PromisePeers interface {
	Peers
	// HighestPromise asks the other nodes now, and returns the highest promised epoch in their answers, even with an error. An error means
	// that too few nodes have answered to rule out a higher epoch.
	HighestPromise(ctx context.Context, jid string) (highest storage.Epoch, err error)
}
