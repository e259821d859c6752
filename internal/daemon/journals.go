package daemon

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor"
	"gojn/internal/security"
	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/syncer"
	"gojn/storage"
	"gojn/storage/vfs"
)

// nodeConfig builds the jnserver configuration from the Hadoop settings.
func (o Options) nodeConfig(
	s *hadoopconf.JournalNode, fsys vfs.FS, fetchers *security.Fetchers, log *slog.Logger, webURL string, web net.Addr,
) jnserver.Config {
	port := uint32(0)
	if a, ok := web.(*net.TCPAddr); ok {
		port = uint32(a.Port)
	}
	return jnserver.Config{
		FS:                    fsys,
		Clock:                 systemClock{},
		Fetcher:               fetchers.Fetcher(s.ImageTransferTimeout),
		Within:                context.WithTimeout,
		Events:                monitor.LogEvents(log),
		CurrentPerm:           s.EditsDirPerm,
		LockOwner:             jnserver.LockOwner(),
		SyncedWrites:          s.NoEditLogChannelFlush,
		WatchFiles:            true,
		Reserve:               cmp.Or(o.Reserve, fulldisk.DefaultReserve),
		Padding:               o.Padding,
		EditsDir:              s.EditsDir,
		EditsDirByNameservice: s.EditsDirByNameservice,
		EditsDirSpare:         s.EditsDirUnused(),
		CheckNewJournal:       checkNewJournal,
		EditsCache:            CacheBytes(s.Cache),
		HTTPURL:               webURL,
		HTTPPort:              port,
		Audit:                 monitor.Audit(log),
	}
}

type systemClock struct{}

func (systemClock) Now() time.Time { return time.Now() }

// nominalHeap stands in for the JVM heap size when dfs.journalnode.edit-cache-size.fraction is applied. With the
// default fraction, the journals cache 32 MiB of edits in total.
const nominalHeap = 64 << 20

// CacheBytes returns the size of the edits cache that serves getJournaledEdits, or 0 if dfs.ha.tail-edits.in-progress
// is disabled.
func CacheBytes(c hadoopconf.EditsCache) int64 {
	if !c.Enabled {
		return 0
	}
	return c.MaxBytes(nominalHeap)
}

func syncMode(s *hadoopconf.JournalNode) string {
	if s.NoEditLogChannelFlush {
		return "O_DSYNC"
	}
	return "fdatasync"
}

// Journals detect this optional interface with a type assertion, so check it at compile time.
var _ journal.PromisePeers = (*peers.Peers)(nil)

// newPeers creates the client for the other JournalNodes. It runs before d.node is set, so the callbacks read d.node
// only when they are called.
func (d *Daemon) newPeers(
	s *hadoopconf.JournalNode, process []byte, dial security.Dial, log *slog.Logger,
) *peers.Peers {
	return d.access.Credentials().Peers(peers.Config{
		SharedEdits:     s.SharedEdits,
		Process:         process,
		KeepConnections: true,
		Dial:            dial,
		Logger:          log,
		Listen:          func() net.Addr { return d.rpcAddr },
		Nameservice:     func(jid string) string { return d.node.Nameservice(jid) },
		Promised:        func(jid string) storage.Epoch { return d.node.Promised(jid) },
	})
}

func syncerConfig(
	s *hadoopconf.JournalNode, node *jnserver.Node, others *peers.Peers, fetchers *security.Fetchers, log *slog.Logger,
) syncer.Config {
	// The keys for syncing are not read if it is disabled, but the comparison with the peers still needs these times.
	interval, timeout := cmp.Or(s.Sync.Interval, 2*time.Minute), s.Sync.Timeout
	if !s.Sync.Enabled {
		timeout = s.ImageTransferTimeout
	}
	return syncer.Config{
		Node:      node,
		Peers:     others,
		Fetcher:   fetchers.Fetcher(timeout),
		Interval:  interval,
		Bandwidth: s.Sync.Bandwidth,
		Format:    s.Sync.Format,
		NoFetch:   !s.Sync.Enabled,
		Logger:    logging.Named(log, logging.Syncer),
	}
}
