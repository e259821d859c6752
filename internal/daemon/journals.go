package daemon

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/core/storage"
	"gojn/internal/monitor/eventlog"
	"gojn/internal/security/outgoing"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage/reserve"
	"gojn/storage/vfs"
	"gojn/syncer"
)

// nodeConfig is the configuration of the journals.
func (o Options) nodeConfig(
	s *hadoopconf.JournalNode, fsys vfs.FS, fetchers *outgoing.Fetchers, log *slog.Logger, webURL string, web net.Addr,
) jnserver.Config {
	port := uint32(0)
	if a, ok := web.(*net.TCPAddr); ok {
		port = uint32(a.Port)
	}
	return jnserver.Config{
		Env: journal.Env{
			FS:           fsys,
			Clock:        systemClock{},
			Fetcher:      fetchers.Fetcher(s.ImageTransferTimeout),
			Within:       context.WithTimeout,
			Events:       eventlog.Listener(log),
			CurrentPerm:  s.EditsDirPerm, // 0 unless set: the umask decides
			LockOwner:    jnserver.LockOwner(),
			SyncedWrites: s.NoEditLogChannelFlush,
			WatchFiles:   true,
			Reserve:      cmp.Or(o.Reserve, reserve.DefaultSize),
			Padding:      o.Padding,
		},
		EditsDir:              s.EditsDir,
		EditsDirByNameservice: s.EditsDirByNameservice,
		EditsDirSpare:         s.EditsDirUnused(),
		EditsCache:            CacheBytes(s.Cache),
		HTTPURL:               webURL,
		HTTPPort:              port,
		Audit:                 eventlog.Audit(log),
	}
}

type systemClock struct{}

func (systemClock) Now() time.Time { return time.Now() }

// nominalHeap takes the place of a JVM's heap, of which dfs.journalnode.edit-cache-size.fraction is a part: by default all
// journals together keep 32 MiB of edits.
const nominalHeap = 64 << 20

// CacheBytes is how many bytes of edits are kept for getJournaledEdits; 0 if dfs.ha.tail-edits.in-progress is not set.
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

var _ journal.PromisePeers = (*peers.Peers)(nil) // a journal finds that out at run time

// newPeers makes the client of the other nodes. It is made before the node, which it asks only later.
func (d *Daemon) newPeers(s *hadoopconf.JournalNode, process []byte, dial outgoing.Dial, log *slog.Logger) *peers.Peers {
	return d.access.Credentials().Peers(peers.Config{
		SharedEdits: s.SharedEdits, Process: process, KeepConnections: true, Dial: dial, Logger: log,
		Listen:      func() net.Addr { return d.rpcAddr },
		Nameservice: func(jid string) string { return d.node.Nameservice(jid) },
		Promised:    func(jid string) storage.Epoch { return d.node.Promised(jid) },
	})
}

func syncerConfig(s *hadoopconf.JournalNode, node *jnserver.Node, others *peers.Peers, fetchers *outgoing.Fetchers, log *slog.Logger) syncer.Config {
	return syncer.Config{
		Node: node, Peers: others, Fetcher: fetchers.Fetcher(s.Sync.Timeout),
		Interval: s.Sync.Interval, Bandwidth: s.Sync.Bandwidth, Format: s.Sync.Format, Logger: logging.Named(log, logging.Syncer),
	}
}
