package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/jmx"
	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon/listen"
	"gojn/internal/monitor/health"
	"gojn/internal/monitor/nodemetrics"
	"gojn/internal/monitor/peerwatch"
	"gojn/internal/monitor/rpcmetrics"
	"gojn/internal/monitor/selfwatch"
	"gojn/internal/security/access"
	"gojn/internal/security/outgoing"
	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/servlet"
	"gojn/storage/vfs"
	"gojn/syncer"
)

const (
	// stopGrace is how long calls in progress may take after a stop begins. stopLimit is when the process ends in any case.
	stopGrace = 2500 * time.Millisecond
	stopLimit = 4500 * time.Millisecond
)

// Daemon is a running node: its journals, its two servers, and what watches them and the other nodes.
type Daemon struct {
	node    *jnserver.Node
	rpc     *hadooprpc.Server
	metrics *rpcmetrics.Metrics
	means   jmx.Means // shares the other averages between the pages and the sinks
	http    *servlet.Server
	rpcAddr net.Addr
	webURL  string
	info    jnserver.NodeInfo
	began   time.Time

	peers       *peers.Peers
	syncer      *syncer.Syncer // nil: dfs.journalnode.enable.sync is off
	opener      *journalOpener
	watch       *peerwatch.Watch
	self        *selfwatch.Watch
	report      *health.Reporter
	nodeMetrics *nodemetrics.Metrics
	systemd     *systemd // nil: not started by a service manager

	// These are read again while the node runs.
	access    *access.Rules
	serverTLS *ssl.NodeServer // nil: no HTTPS
	clientTLS *ssl.NodeClient
	reloading sync.Mutex

	failed       chan error // gets one error of each server that ends by itself
	running      sync.WaitGroup
	stopping     atomic.Bool
	stopWatching context.CancelFunc
	grace, limit time.Duration // stopGrace and stopLimit
}

// start starts everything in Java's order: directory, key stores, HTTP and HTTPS, RPC. After an error nothing is left running.
func (o Options) start(s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, fsys vfs.FS, log *slog.Logger) (*Daemon, error) {
	d := &Daemon{began: time.Now(), failed: make(chan error, 3), grace: stopGrace, limit: stopLimit}
	log.Info("STARTUP_MSG: Starting JournalNode", "version", o.Build, "pid", os.Getpid())
	var err error
	if d.access, err = access.New(s, log); err != nil {
		return nil, err
	}
	logDescriptors(s, log)
	fsys = WarnWithoutDirSync(fsys, log)
	doubts, err := CheckEditsDirs(s, fsys) // before a directory is made
	if err != nil {
		return nil, err
	}
	for _, w := range doubts {
		log.Warn(w)
	}
	o.configWarnings = slices.Concat(o.configWarnings, doubts)
	if err := o.checkStartDir(s, fsys, log); err != nil {
		return nil, err
	}
	if s.HTTPPolicy.HTTPS() {
		if d.serverTLS, err = ssl.NewNodeServer(s.HTTPS, log); err != nil {
			return nil, err
		}
	}
	if d.clientTLS, err = outgoing.NewTLS(s, log); err != nil {
		return nil, err
	}
	fetchers := outgoing.NewFetchers(s, d.clientTLS, d.access.Credentials(), o.Dial, log)
	web, err := o.listenHTTP(s)
	if err != nil {
		return nil, err
	}
	rpc, err := listen.RPC(s).Open(o.Listen)
	if err != nil {
		return nil, errors.Join(err, web.close())
	}
	d.rpcAddr = rpc.Addr()
	var webAddr net.Addr
	webAddr, d.webURL = web.advertised(s)
	d.info = jnserver.NodeInfo{HostName: listen.HostName(), HostAndPort: net.JoinHostPort(s.RPC.Address.Host, portOf(rpc.Addr())), Version: o.Version}
	d.makeNode(o, s, fsys, fetchers, webAddr, log)
	d.opener.start(listTimeout, &d.running, o.checkOtherDir(s, fsys, log))
	pages := d.makeServers(s, conf, log)

	watching, stopWatching := context.WithCancel(context.Background())
	d.stopWatching = stopWatching
	exporters := o.startExporters(s, pages.Beans, log) // after the node's own ports, which they must not take
	for _, loop := range append(d.loops(s, log), exporters...) {
		d.running.Go(func() { loop(watching) })
	}
	d.startSinks(watching, o, s, conf, log)
	d.serveHTTP(web)
	d.serve("RPC", func() error { return d.rpc.Serve(rpc) }, hadooprpc.ErrServerClosed)
	dir, ok := s.StartDir()
	if !ok {
		dir = s.EditsDir
	}
	log.Info("JournalNode is up", slices.Concat([]any{"rpc", rpc.Addr().String()}, web.logged(), []any{"edits_dir", dir,
		"took_ms", time.Since(d.began).Milliseconds(), "sync", syncMode(s)})...)
	return d, nil
}

// makeNode makes the journals' node, and what asks, watches and reports for it. Nothing runs yet.
func (d *Daemon) makeNode(o Options, s *hadoopconf.JournalNode, fsys vfs.FS, fetchers *outgoing.Fetchers, web net.Addr, log *slog.Logger) {
	config := o.nodeConfig(s, fsys, fetchers, log, d.webURL, web)
	logEvent := config.Events
	config.Events = func(jid string, e journal.Event) {
		d.watch.Listen(jid, e)
		d.nodeMetrics.Listen(jid, e)
		logEvent(jid, e)
	}
	config.Background = d.running.Go
	config.Process = peers.NewProcess()
	d.peers = d.newPeers(s, config.Process, o.Dial, log)
	config.Peers, config.Holders = d.peers, d.peers
	if config.GrowAhead = o.GrowAhead; o.GrowAhead == nil {
		config.GrowAhead = d.peers.Place
	}
	configured, _ := d.peers.Journals() // the syncer logs what is wrong with the keys
	for _, j := range configured {
		config.Named = append(config.Named, j.ID)
	}
	d.node = jnserver.NewNode(config)
	if s.Sync.Enabled {
		d.syncer = syncer.New(syncerConfig(s, d.node, d.peers, fetchers, log))
	}
	d.opener = newJournalOpener(d.node, configured, d.stopping.Load, log)
	d.self = selfwatch.New(selfwatch.Config{Node: d.node, Opened: d.opener.done, FS: fsys, EditsDirs: editsDirs(s, d.node), Scrub: s.Scrub,
		Logger: log})
	d.watch = peerwatch.New(peerwatch.Config{Node: d.node, Peers: d.peers, Fetcher: fetchers.Fetcher, Look: d.peers.Look, Glance: d.peers.Glance,
		Now: time.Now, Tick: time.Tick, Logger: log})
	d.report = &health.Reporter{Node: d.node, Start: d.opener, Self: d.self, Peers: d.watch, Syncer: d.syncer, Access: d.access,
		ServerTLS: d.serverTLS, ClientTLS: d.clientTLS, RPC: func() hadooprpc.Stats { return d.rpc.Stats() }, Stopping: d.stopping.Load,
		Info: d.info, Release: s.Release, Began: d.began, Warnings: o.configWarnings, NamesJournals: len(configured) > 0}
	d.nodeMetrics = nodemetrics.New(o.Version, d.report.Metrics)
}

// makeServers makes the servers of HTTP and RPC, and returns the pages of the first.
func (d *Daemon) makeServers(s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger) servlet.Config {
	pages := d.handlerConfig(s, conf, log)
	pages.Access = d.access.HTTP()
	if s.Monitoring.AsInJava {
		d.means.Except = "Rpc" // these have intervals, and rpcmetrics gives each sink its own
		pages.Beans = d.means.Reader(pages.Beans)
	}
	d.http = newHTTPServer(s, pages, log)
	d.metrics = newRPCMetrics(s, d.node, d.info.HostName, d.began)
	d.rpc = newRPCServer(s, d.node, d.metrics, log)
	d.rpc.Observer.CallSent = func(c hadooprpc.CallInfo) {
		d.metrics.CallSent(c)
		d.nodeMetrics.CallSent(c)
	}
	d.access.Secure(d.rpc)
	return pages
}

// loops are what runs beside the servers, each until its context ends.
func (d *Daemon) loops(s *hadoopconf.JournalNode, log *slog.Logger) []func(context.Context) {
	return []func(context.Context){
		d.watch.Run,
		d.self.Run,
		func(ctx context.Context) { d.access.Run(ctx, d.peers.Dialed) },
		func(ctx context.Context) { listen.WarnIfUnreachable(ctx, s, d.peers, log) },
		func(ctx context.Context) {
			if d.syncer != nil {
				d.syncer.Run(ctx)
			} else {
				syncer.Watch(ctx, d.node, log)
			}
		},
	}
}

// serve runs a server until it ends.
func (d *Daemon) serve(name string, serve func() error, closed error) {
	d.running.Go(func() {
		if err := serve(); !errors.Is(err, closed) {
			d.failed <- fmt.Errorf("%s server: %w", name, err)
		}
	})
}

// stop ends the node within its limit: calls in progress are answered or cut off, open segments stay as they are with everything
// written in them synced, and locks are released. If it returns early, after a second signal or because a disk hangs, the process
// must end.
func (d *Daemon) stop(log *slog.Logger, signals <-chan os.Signal) {
	d.stopping.Store(true)
	d.stopWatching()
	d.systemd.stopping()
	ctx, cancel := context.WithTimeout(context.Background(), d.grace)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := d.peers.Close(); err != nil { // first, as calls in progress may wait for answers of other nodes
			log.Warn("stop: cannot close the connections to other nodes", "error", err)
		}
		if err := d.rpc.Shutdown(ctx); err != nil {
			log.Warn("stop: RPC calls took too long and were cut off without an answer", "error", err)
		}
		d.rpc.Close()
		if err := d.http.Shutdown(ctx); err != nil {
			log.Warn("stop: HTTP downloads took too long and were cut off", "error", err)
		}
		if err := d.http.Close(); err != nil {
			log.Warn("stop: cannot close the HTTP server", "error", err)
		}
		if err := d.closeJournals(); err != nil {
			log.Error("stop: cannot close a journal", "error", err)
		}
		d.running.Wait()
	}()
	select {
	case <-done:
	case <-signals:
		log.Warn("stop: a second signal has come: the process ends without waiting")
	case <-time.After(d.limit):
		log.Error("stop: a disk does not respond: the process ends without waiting for it", "limit", d.limit)
	}
}

// closeJournals closes all journals at the same time: one whose disk hangs must not keep the others from syncing what they have.
func (d *Daemon) closeJournals() error {
	journals := d.node.Journals()
	errs := make([]error, len(journals))
	var closing sync.WaitGroup
	for i, j := range journals {
		closing.Go(func() { errs[i] = j.Close() })
	}
	closing.Wait()
	return errors.Join(append(errs, d.node.Close())...) // and what was opened meanwhile
}

func portOf(a net.Addr) string {
	_, port, err := net.SplitHostPort(a.String())
	if err != nil {
		return "0"
	}
	return port
}
