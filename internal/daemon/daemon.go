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
	"gojn/internal/config/hadoopconf"
	"gojn/internal/monitor"
	"gojn/internal/monitor/peerwatch"
	"gojn/internal/security"
	"gojn/internal/security/ssl"
	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/jnserver/peers"
	"gojn/jnserver/syncer"
	"gojn/servlet"
	"gojn/storage/vfs"
)

const (
	// stopGrace is how long shutdown waits for RPC calls and downloads in progress.
	stopGrace = 2500 * time.Millisecond
	// stopTimeout bounds the duration of the entire shutdown.
	stopTimeout = 4500 * time.Millisecond
)

// A Daemon is a running JournalNode. It owns the journals, the RPC and HTTP servers, and the background tasks that
// monitor this node and its peers.
type Daemon struct {
	node       *jnserver.Node
	rpc        *hadooprpc.Server
	rpcMetrics *monitor.RPCMetrics
	means      jmx.AverageTracker // tracks non-RPC averages separately for the HTTP endpoints and each metrics sink
	http       *servlet.Server
	rpcAddr    net.Addr
	webURL     string
	info       jnserver.NodeInfo
	startTime  time.Time

	peers       *peers.Peers
	syncer      *syncer.Syncer
	opener      *journalOpener
	peerWatch   *peerwatch.Watch
	selfWatch   *monitor.SelfWatch
	reporter    *monitor.Reporter
	nodeMetrics *monitor.Metrics
	systemd     *systemd // nil unless a service manager started the process

	// The access rules and keystores can be reloaded while the node runs.
	access    *security.Access
	serverTLS *ssl.NodeServer // nil if HTTPS is disabled
	clientTLS *ssl.NodeClient
	reloadMu  sync.Mutex

	serverErrors           chan error // receives the error of each server that stops unexpectedly
	running                sync.WaitGroup
	stopping               atomic.Bool
	cancelTasks            context.CancelFunc
	stopGrace, stopTimeout time.Duration // default to the constants; tests override them
}

// start starts a node. Like the Java JournalNode, it checks the edits directory, loads the keystores, and opens the
// HTTP, HTTPS, and RPC ports, in that order. If start fails, nothing is left running.
func (o Options) start(
	s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, fsys vfs.FS, log *slog.Logger,
) (*Daemon, error) {
	d := &Daemon{startTime: time.Now(), serverErrors: make(chan error, 3), stopGrace: stopGrace, stopTimeout: stopTimeout}
	log.Info("STARTUP_MSG: Starting JournalNode", "version", o.Build, "pid", os.Getpid())
	var err error
	if d.access, err = security.NewAccess(s, log); err != nil {
		return nil, err
	}
	logDescriptors(s, log)
	fsys = WarnWithoutDirSync(fsys, log)
	dirWarnings, err := CheckEditsDirs(s, fsys) // must run before any directory is created
	if err != nil {
		return nil, err
	}
	for _, w := range dirWarnings {
		log.Warn(w)
	}
	o.configWarnings = slices.Concat(o.configWarnings, dirWarnings)
	if err := o.checkStartDir(s, fsys, log); err != nil {
		return nil, err
	}
	if s.HTTPPolicy.HTTPS() {
		if d.serverTLS, err = ssl.NewNodeServer(s.HTTPS, log); err != nil {
			return nil, err
		}
	}
	if d.clientTLS, err = security.NewClientTLS(s, log); err != nil {
		return nil, err
	}
	fetchers := security.NewFetchers(s, d.clientTLS, d.access.Credentials(), o.Dial, log)
	web, err := o.listenHTTP(s)
	if err != nil {
		return nil, err
	}
	rpc, err := RPCPort(s).Open(o.Listen)
	if err != nil {
		return nil, errors.Join(err, web.close())
	}
	d.rpcAddr = rpc.Addr()
	var webAddr net.Addr
	webAddr, d.webURL = web.advertisedAddress(s)
	d.info = jnserver.NodeInfo{
		HostName:    HostName(),
		HostAndPort: net.JoinHostPort(s.RPC.Address.Host, portOf(rpc.Addr())),
		Version:     o.Version,
	}
	d.initNode(o, s, fsys, fetchers, webAddr, log)
	d.opener.start(listTimeout, &d.running, o.nameserviceDirChecker(s, fsys, log))
	handlerConf := d.initServers(s, conf, log)

	ctx, cancel := context.WithCancel(context.Background())
	d.cancelTasks = cancel
	// Open the exporters' ports last, so that an exporter cannot take one of the node's own ports.
	exporters := o.openExporters(s, handlerConf.Beans, log)
	for _, task := range append(d.backgroundTasks(s, log), exporters...) {
		d.running.Go(func() { task(ctx) })
	}
	d.startSinks(ctx, o, s, conf, log)
	d.serveHTTP(web)
	d.serve("RPC", func() error { return d.rpc.Serve(rpc) }, hadooprpc.ErrServerClosed)
	dir, ok := s.StartupDir()
	if !ok {
		dir = s.EditsDir
	}
	attrs := []any{"rpc", rpc.Addr().String()}
	attrs = append(attrs, web.logAttrs()...)
	attrs = append(attrs, "edits_dir", dir, "took_ms", time.Since(d.startTime).Milliseconds(), "sync", syncMode(s))
	log.Info("JournalNode is up", attrs...)
	return d, nil
}

// initNode creates the jnserver.Node and the components that depend on it, such as the peer client, the syncer, and the
// health monitors. It does not start them.
func (d *Daemon) initNode(
	o Options, s *hadoopconf.JournalNode, fsys vfs.FS, fetchers *security.Fetchers, web net.Addr, log *slog.Logger,
) {
	config := o.nodeConfig(s, fsys, fetchers, log, d.webURL, web)
	logEvent := config.Events
	config.Events = func(jid string, e journal.Event) {
		if prepared, ok := e.(journal.RecoveryPrepared); ok {
			d.access.RecoveryPrepared(jid, prepared.First)
		}
		d.peerWatch.Listen(jid, e)
		d.nodeMetrics.Listen(jid, e)
		logEvent(jid, e)
	}
	config.Background = d.running.Go
	config.Process = peers.NewProcessID()
	d.peers = d.newPeers(s, config.Process, o.Dial, log)
	config.Peers, config.Holders = d.peers, d.peers
	config.GrowAhead = o.GrowAhead
	if config.GrowAhead == nil {
		config.GrowAhead = d.peers.Position
	}
	configured, _ := d.peers.Journals() // the syncer logs configuration errors
	for _, j := range configured {
		config.Named = append(config.Named, j.ID)
	}
	d.node = jnserver.NewNode(config)
	d.syncer = syncer.New(syncerConfig(s, d.node, d.peers, fetchers, log))
	d.opener = newJournalOpener(d.node, configured, d.stopping.Load, log)
	d.selfWatch = monitor.NewSelfWatch(monitor.SelfWatchConfig{
		Node:      d.node,
		Opened:    d.opener.done,
		FS:        fsys,
		EditsDirs: monitoredEditsDirs(s, d.node),
		Scrub:     s.Scrub,
		Logger:    log,
	})
	d.peerWatch = peerwatch.New(peerwatch.Config{
		Node:      d.node,
		FS:        fsys,
		Peers:     d.peers,
		Fetcher:   fetchers.Fetcher,
		FullPoll:  d.peers.Poll,
		QuickPoll: d.peers.QuickPoll,
		Now:       time.Now,
		Tick:      time.Tick,
		Logger:    log,
	})
	d.reporter = &monitor.Reporter{
		Node:                  d.node,
		Startup:               d.opener,
		SelfWatch:             d.selfWatch,
		Peers:                 d.peerWatch,
		Syncer:                d.syncer,
		Access:                d.access,
		ServerTLS:             d.serverTLS,
		ClientTLS:             d.clientTLS,
		RPCStats:              func() hadooprpc.Stats { return d.rpc.Stats() },
		Stopping:              d.stopping.Load,
		Info:                  d.info,
		Release:               s.Release,
		StartTime:             d.startTime,
		Warnings:              o.configWarnings,
		HasConfiguredJournals: len(configured) > 0,
	}
	d.nodeMetrics = monitor.NewMetrics(o.Version, d.reporter.Metrics)
}

// initServers creates the HTTP and RPC servers and returns the configuration of the HTTP handler.
func (d *Daemon) initServers(
	s *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger,
) servlet.Config {
	handlerConf := d.handlerConfig(s, conf, log)
	handlerConf.Access = d.access.HTTP()
	if s.Monitoring.UsePropertiesFiles {
		d.means.SkipPrefix = "Rpc" // monitor.RPCMetrics already keeps separate RPC averages for each sink
		handlerConf.Beans = d.means.Reader(handlerConf.Beans)
		handlerConf.BeansFor = nil // It would bypass the reader.
	}
	d.http = newHTTPServer(s, handlerConf, log)
	d.rpcMetrics = newRPCMetrics(s, d.node, d.info.HostName, d.startTime)
	d.rpc = newRPCServer(s, d.node, d.rpcMetrics, log)
	d.rpc.Observer.CallSent = func(c hadooprpc.CallInfo) {
		d.rpcMetrics.CallSent(c)
		d.nodeMetrics.CallSent(c)
	}
	d.access.Secure(d.rpc)
	return handlerConf
}

// backgroundTasks returns the tasks that run alongside the servers. Canceling a task's context stops the task.
func (d *Daemon) backgroundTasks(s *hadoopconf.JournalNode, log *slog.Logger) []func(context.Context) {
	return []func(context.Context){
		d.peerWatch.Run,
		d.selfWatch.Run,
		func(ctx context.Context) {
			d.access.Run(ctx, append(d.peers.Hosts(), s.RPC.Address.Host), d.peers.ConfirmOwnHosts)
		},
		func(ctx context.Context) { WarnIfUnreachable(ctx, s, d.peers, log) },
		d.syncer.Run,
	}
}

// serve runs a server in a new goroutine. If the server returns an error other than errClosed, the error is sent to
// d.serverErrors.
func (d *Daemon) serve(name string, serve func() error, errClosed error) {
	d.running.Go(func() {
		if err := serve(); !errors.Is(err, errClosed) {
			d.serverErrors <- fmt.Errorf("%s server: %w", name, err)
		}
	})
}

// stop shuts down the node. It lets calls in progress finish during the grace period and then aborts the rest. It syncs
// open segments without finalizing them, and releases the directory locks.
//
// If a second signal arrives, or if shutdown times out because a disk hangs, stop returns early. The caller must then
// exit the process.
func (d *Daemon) stop(log *slog.Logger, signals <-chan os.Signal) {
	d.stopping.Store(true)
	d.cancelTasks()
	d.systemd.notifyStopping()
	ctx, cancel := context.WithTimeout(context.Background(), d.stopGrace)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		// Close the peer connections first, because calls in progress may be waiting for a peer.
		if err := d.peers.Close(); err != nil {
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
		log.Warn("stop: received a second signal: exiting immediately")
	case <-time.After(d.stopTimeout):
		log.Error("stop: a disk does not respond: exiting without waiting for it", "limit", d.stopTimeout)
	}
}

// closeJournals closes all journals concurrently, so that one hung disk does not prevent the other journals from
// syncing their edits.
func (d *Daemon) closeJournals() error {
	journals := d.node.Journals()
	errs := make([]error, len(journals))
	var closing sync.WaitGroup
	for i, j := range journals {
		closing.Go(func() { errs[i] = j.Close() })
	}
	closing.Wait()
	errs = append(errs, d.node.Close()) // also closes journals opened in the meantime
	return errors.Join(errs...)
}

func portOf(a net.Addr) string {
	_, port, err := net.SplitHostPort(a.String())
	if err != nil {
		return "0"
	}
	return port
}
