package admin

import (
	"context"
	"time"

	"gojn/jnserver/peers"
)

// PollInterval is the time between two polls of the nodes. It is longer than a roll, during which no segment is open,
// and longer than a healthy node lags behind the others.
const PollInterval = time.Second

// Polls holds two successive polls of a journal's nodes. If there was only one poll, First and Now are the same.
type Polls struct {
	First, Now Quorum
}

// A Snapshot contains all facts from which a journal is diagnosed.
type Snapshot struct {
	Polls
	// NameNodes holds the state of the NameNodes, queried before the second poll.
	NameNodes []NameNode
	// NameNodesErr explains why NameNodes is empty.
	NameNodesErr error
	// At is the time of the first poll.
	At time.Time
}

// A Poller queries all nodes of a journal once.
type Poller func(context.Context, peers.Journal) (Quorum, error)
