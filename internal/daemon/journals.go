package daemon

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"time"

	"gojn/internal/base/logging"
	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
	"gojn/storage/reserve"
	"gojn/storage/vfs"
	"gojn/syncer"
)

// nodeConfig is the configuration of the journals.
func (o Options) nodeConfig(
	s *hadoopconf.JournalNode, fsys vfs.FS, fetchers *fetchers, log *slog.Logger, webURL string, web net.Addr,
) jnserver.Config {
	port := uint32(0)
	if a, ok := web.(*net.TCPAddr); ok {
		port = uint32(a.Port)
	}
	return jnserver.Config{
		Env: journal.Env{
			FS:           fsys,
			Clock:        systemClock{},
			Fetcher:      fetchers.fetcher(s.ImageTransferTimeout),
			Within:       context.WithTimeout,
			Events:       logEvents(log),
			CurrentPerm:  s.EditsDirPerm, // 0 unless set: the umask decides
			LockOwner:    jnserver.LockOwner(),
			SyncedWrites: s.NoEditLogChannelFlush,
			WatchFiles:   true,
			Reserve:      cmp.Or(o.Reserve, reserve.DefaultSize),
			Padding:      o.Padding,
		},
		EditsDir:              s.EditsDir,
		EditsDirByNameservice: s.EditsDirByNameservice,
		EditsDirSpare:         editsDirUnused(s),
		EditsCache:            editsCacheSize(s.Cache),
		HTTPURL:               webURL,
		HTTPPort:              port,
		Audit:                 logAudit(log),
	}
}

type systemClock struct{}

func (systemClock) Now() time.Time { return time.Now() }

// editsDirUnused reports whether each nameservice has an edits directory of its own, so that dfs.journalnode.edits.dir is not
// used.
func editsDirUnused(s *hadoopconf.JournalNode) bool {
	for _, ns := range s.Nameservices {
		if dir, ok := s.EditsDirByNameservice[ns]; !ok || dir == s.EditsDir {
			return false
		}
	}
	return len(s.Nameservices) > 0
}

// nominalHeap takes the place of a JVM's heap, of which dfs.journalnode.edit-cache-size.fraction is a part: by default all
// journals together keep 32 MiB of edits.
const nominalHeap = 64 << 20

// editsCacheSize is how many bytes of edits are kept for getJournaledEdits; 0 if dfs.ha.tail-edits.in-progress is not set.
func editsCacheSize(c hadoopconf.EditsCache) int64 {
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

// newPeers makes the client of the other nodes. listen and node are called when they are needed: the node is created later.
// A command has none.
func (o Options) newPeers(
	s *hadoopconf.JournalNode, as *nodeclient.Credentials, process []byte, listen func() net.Addr, node func() *jnserver.Node,
	log *slog.Logger,
) *peers.Peers {
	conf := peers.Config{
		SharedEdits: s.SharedEdits,
		Listen:      listen, Process: process, Dial: o.Dial, Logger: log,
	}
	if node != nil {
		conf.Nameservice = func(jid string) string { return node().Nameservice(jid) }
		conf.Promised = func(jid string) storage.Epoch { return node().Promised(jid) }
	}
	as.Secure(&conf)
	return peers.New(conf)
}

func syncerConfig(s *hadoopconf.JournalNode, node *jnserver.Node, others *peers.Peers, fetchers *fetchers, log *slog.Logger) syncer.Config {
	fetcher := fetchers.fetcher(s.Sync.Timeout)
	fetcher.Patient = true // no journal is blocked, the syncer bounds each download, and several may share a slow link
	return syncer.Config{
		Node: node, Peers: others, Fetcher: fetcher,
		Interval: s.Sync.Interval, Bandwidth: s.Sync.Bandwidth, Format: s.Sync.Format, Logger: logging.Named(log, logging.Syncer),
	}
}
