package admin

import (
	"context"
	"fmt"

	"gojn/storage"
)

// Counters holds the metrics that change when a node receives an edit or sees a new active NameNode. The Java
// JournalNode reports values that are up to ten seconds old.
type Counters struct {
	LastPromisedEpoch, LastWriterEpoch storage.Epoch
	LastWrittenTxID                    storage.TxID
}

// Counters fetches the counters of journal jid from node n. Nodes serve them from memory, so this is the cheapest way
// to find out whether a full poll could show anything new.
func (c *Cluster) Counters(ctx context.Context, n Node, jid string) (counters Counters, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout, fmt.Errorf("no answer within %v", c.options.Timeout))
	defer cancel()
	client, err := c.HTTP(ctx, n.URL)
	if err != nil {
		return counters, err
	}
	_, err = client.Bean(ctx, "Journal-"+jid, &counters)
	return counters, err
}
