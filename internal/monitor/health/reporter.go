// Package health puts together what a running node says of itself: /health, /in-quorum, the page at /, the state in /metrics, and the
// line of systemctl status. Package servlet has the forms of the answers, and which problem makes a journal degraded.
package health

import (
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
	"gojn/internal/monitor/peerwatch"
	"gojn/internal/monitor/selfwatch"
	"gojn/internal/security/access"
	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/syncer"
)

// Reporter has the parts of a node that know something. Its methods may be called from any goroutine, and wait for no disk that hangs
// and for no other node.
type Reporter struct {
	Node      *jnserver.Node
	Start     Start
	Self      *selfwatch.Watch
	Peers     *peerwatch.Watch
	Syncer    *syncer.Syncer // nil: dfs.journalnode.enable.sync is off
	Access    *access.Rules
	ServerTLS *ssl.NodeServer // nil: no HTTPS
	ClientTLS *ssl.NodeClient
	RPC       func() hadooprpc.Stats
	Stopping  func() bool

	// NamesJournals: the configuration names at least one journal.
	NamesJournals bool

	Info     jnserver.NodeInfo
	Release  compat.Release
	Began    time.Time
	Warnings []string // about the configuration
}

// Start names the edits directories and journals whose disk has not answered since the node's start.
type Start interface {
	WaitingFor() []string
	// Pending is not empty until each journal was tried.
	Pending() []string
	// Overdue is WaitingFor once that takes longer than a disk that works needs.
	Overdue() []string
}
