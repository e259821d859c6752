package journal

import (
	"context"

	"gojn/internal/core/storage"
)

// Peers asks the other nodes of a journal. It is used by many goroutines at once; its calls wait for the network, within ctx
// and limits of their own.
type Peers interface {
	// NothingPromised is nil if more than half of all nodes of the journal, this one not counted, have just said that they
	// never promised anything. Else the error names each answer, or why none came. highest is the highest epoch that one
	// of them has promised, 0 if none says so.
	NothingPromised(ctx context.Context, jid string) (highest storage.Epoch, err error)
	// Sources are the addresses where other nodes serve the finalized segment of exactly that range; none if no node has it.
	Sources(ctx context.Context, jid string, info storage.StorageInfo, first, last storage.TxID) []string
}

// PromisePeers are Peers that can rule out a higher promise. With other Peers, a journal that does not vote accepts a writer
// however few nodes have answered.
type PromisePeers interface {
	Peers
	// HighestPromise asks now, and returns the highest epoch that another node has promised. An error means that too few have
	// answered to rule out a higher one; highest is that of those that did.
	HighestPromise(ctx context.Context, jid string) (highest storage.Epoch, err error)
}
