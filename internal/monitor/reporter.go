package monitor

import (
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/compat"
	"gojn/internal/monitor/peerwatch"
	"gojn/internal/security"
	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/jnserver/syncer"
)

// A Reporter builds status reports from the components of a node. Its methods are safe for concurrent use, and never
// block on a hung disk or on another node.
type Reporter struct {
	Node      *jnserver.Node
	Startup   StartupProgress
	SelfWatch *SelfWatch
	Peers     *peerwatch.Watch
	Syncer    *syncer.Syncer
	Access    *security.Access
	ServerTLS *ssl.NodeServer // nil if HTTPS is disabled
	ClientTLS *ssl.NodeClient
	RPCStats  func() hadooprpc.Stats
	Stopping  func() bool

	// HasConfiguredJournals is set if the configuration names at least one journal.
	HasConfiguredJournals bool

	Info      jnserver.NodeInfo
	Release   compat.Release
	StartTime time.Time
	Warnings  []string // configuration warnings
}

// StartupProgress reports the node's progress in opening its journals at startup.
type StartupProgress interface {
	// WaitingFor returns the edits directories and journals whose disks have not responded yet.
	WaitingFor() []string
	// Pending is like WaitingFor, but its result is non-empty until the node has tried to open every journal.
	Pending() []string
	// Overdue is like WaitingFor, but returns nil until startup has taken longer than a healthy disk would need.
	Overdue() []string
}
