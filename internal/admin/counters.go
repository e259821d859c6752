package admin

import (
	"context"
	"fmt"

	"gojn/internal/core/storage"
)

// Counters change when a node gets an edit or a new writer. Those of Java's node are up to ten seconds old.
type Counters struct {
	LastPromisedEpoch, LastWriterEpoch storage.Epoch
	LastWrittenTxID                    storage.TxID
}

// Counters is the cheapest question that tells whether a Look may show something new: each node answers it from memory.
func (c *Cluster) Counters(ctx context.Context, n Node, jid string) (counters Counters, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout, fmt.Errorf("no answer within %v", c.options.Timeout))
	defer cancel()
	client, err := c.HTTP(ctx, n.URL)
	if err == nil {
		_, err = client.Bean(ctx, "Journal-"+jid, &counters)
	}
	return counters, err
}

// CommonNamespace is the namespace that the fewest nodes contradict, as exactly as one of them names it.
func (q Quorum) CommonNamespace() (common Namespace) {
	fewest := len(q.Nodes)
	for _, n := range q.Nodes {
		against := q.Count(func(o Node) bool { return o.Foreign(n.Namespace) })
		if n.Namespace.ClusterID != "" && (against < fewest || against == fewest && common.ID == 0) {
			common, fewest = n.Namespace, against
		}
	}
	return common
}

// Foreign reports whether the node is known to have another namespace.
func (n Node) Foreign(namespace Namespace) bool { return n.Namespace.Differs(namespace) }
