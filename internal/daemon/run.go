package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"syscall"
	"time"

	"gojn/internal/base/dns"
	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security"
	"gojn/jnserver/extension/fulldisk"
	"gojn/storage/vfs"
)

// Options holds the settings of a node that come from the command line or the calling program.
type Options struct {
	// Conf locates the configuration, which is reread on SIGHUP and whenever its files change.
	Conf     hadoopconf.Options
	Warnings []string // warnings about the command line, which Run logs
	Agents   []string // JVM options that load an agent, such as -javaagent:...

	// OpenFileSystem returns the file system that stores the journals.
	OpenFileSystem func(*slog.Logger) (vfs.FS, error)
	// CheckFileSystem logs a warning if the file system of an edits directory may lose acknowledged edits.
	CheckFileSystem func(fsys vfs.FS, dir string, log *slog.Logger)
	// Listen and Dial replace the network, for example in simulations. If they are nil, the host's network is used.
	Listen Network
	Dial   security.Dial
	// Padding and Reserve set the journal.Env fields of the same names. Zero selects the production defaults.
	Padding int
	Reserve fulldisk.ReserveSize
	// GrowAhead sets journal.Env.GrowAhead. If it is nil, the value is derived from the node's position in the qjournal
	// URI, and is random while that position is unknown.
	GrowAhead func(jid string) float64

	Version string // such as 1.2
	Build   string // the version with build details, for the log
	// Started, if not nil, is called by Run once the node is serving requests.
	Started func(rpc net.Addr, webURL string)

	configWarnings []string // shown in the web UI
}

// ExitStartFailed is the exit code for a failed start. It matches the Java JournalNode's terminate(-1).
const ExitStartFailed = 255

// Run runs a node until a signal stops it or a server fails, and returns the exit code for the process.
//
// If the node fails to start, Run logs the error and returns it for the caller to print; the exit code is then
// meaningless. If the log goes to stderr in a machine-readable format, which a printed line would break, Run returns
// ExitStartFailed and a nil error instead.
//
// By default the log goes to stderr. On SIGQUIT, Run writes the stacks of all goroutines to stderr.
func Run(o Options, stderr io.Writer) (exitCode int, err error) {
	signals := catchSignals(stderr, o.Version)
	defer signals.close()
	conf, err := hadoopconf.Load(o.Conf)
	logConf := logConfig(conf, o.Conf)
	log := logging.Start(logConf, stderr)
	defer log.Close()
	for _, w := range o.Warnings {
		log.Logger().Warn(w)
	}
	manager := newSystemd(log.Logger())
	if err == nil {
		exitCode, err = o.run(conf, manager, signals, log.Logger())
	}
	if err != nil {
		manager.notifyStartFailure(err)
		shouldPrint := logStartFailure(log, logConf, err)
		if !shouldPrint {
			return ExitStartFailed, nil
		}
	}
	return exitCode, err
}

func (o Options) run(
	conf *hadoopconf.Configuration, manager *systemd, signals *signals, log *slog.Logger,
) (exitCode int, err error) {
	settings, warnings, err := hadoopconf.ReadJournalNode(conf) // includes the warnings from hadoopconf.Load
	for _, w := range warnings {
		log.Warn(w.String())
		o.configWarnings = append(o.configWarnings, w.String())
	}
	if err != nil {
		return 0, err
	}
	files := newSiteFiles(o.Conf) // record the files now, since they may change during a slow startup
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	start := func() (*Daemon, error) {
		fsys, err := o.OpenFileSystem(log)
		if err != nil {
			return nil, err
		}
		return retryOnDNSFailure(ctx, manager, log, func() (*Daemon, error) { return o.start(settings, conf, fsys, log) })
	}
	started := func(d *Daemon) {
		manager.startReporting(d)
		go d.reloadLoop(signals.reload, time.Tick(siteFilesPollInterval), files, log)
		if o.Started != nil {
			o.Started(d.rpcAddr, d.webURL)
		}
	}
	return runUntilSignal(start, started, signals.stop, log)
}

// dnsRetryInterval is the delay before startup is retried after a DNS failure.
const dnsRetryInterval = 5 * time.Second

// retryOnDNSFailure calls start, and retries while it fails because DNS is unavailable. After a power failure the
// JournalNodes may boot before the DNS servers, and neither the systemd unit nor Hadoop's scripts retry a failed start.
func retryOnDNSFailure(
	ctx context.Context, manager *systemd, log *slog.Logger, start func() (*Daemon, error),
) (*Daemon, error) {
	for {
		d, err := start()
		if !dns.Failed(err) {
			return d, err
		}
		log.Error("startup is waiting for DNS", "error", err)
		manager.send(SystemdStatus("waiting for DNS: " + err.Error()))
		select {
		case <-time.After(dnsRetryInterval):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// Start starts a node embedded in another program. Unlike Run, it does not handle signals, notify a service manager, or
// load or reload the site files. The returned function shuts down the node as SIGTERM would.
func Start(
	o Options, settings *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger,
) (stop func(), err error) {
	fsys, err := o.OpenFileSystem(log)
	if err != nil {
		return nil, err
	}
	d, err := o.start(settings, conf, fsys, log)
	if err != nil {
		return nil, err
	}
	return func() { d.stop(log, nil) }, nil
}

// runUntilSignal starts the node, calls started, waits for a signal or a server failure, and stops the node. A signal
// makes it return even if startup is blocked on a disk or on DNS.
func runUntilSignal(
	start func() (*Daemon, error), started func(*Daemon), signals <-chan os.Signal, log *slog.Logger,
) (exitCode int, err error) {
	const shutdownMessage = "SHUTDOWN_MSG: Shutting down JournalNode"
	type result struct {
		d   *Daemon
		err error
	}
	results := make(chan result, 1)
	go func() {
		d, err := start()
		results <- result{d, err}
	}()
	var d *Daemon
	select {
	case r := <-results:
		if r.err != nil {
			return 0, r.err
		}
		d = r.d
	case s := <-signals:
		exitCode = logSignal(s, log)
		select {
		case r := <-results:
			if r.d != nil {
				r.d.stop(log, signals)
				log.Info(shutdownMessage)
			}
		case <-signals:
		case <-time.After(stopGrace):
			log.Error("stop: startup is blocked on a disk or a DNS server: exiting without waiting for it")
		}
		return exitCode, nil
	}
	started(d)
	select {
	case err := <-d.serverErrors:
		log.Error("the RPC or HTTP server has failed: shutting down", "error", err)
		d.stop(log, signals)
		return 1, nil
	case s := <-signals:
		exitCode = logSignal(s, log)
		d.stop(log, signals)
		log.Info(shutdownMessage)
		return exitCode, nil
	}
}

// logSignal logs a signal in the format of Hadoop's SignalLogger, and returns the exit code of a JVM terminated by that
// signal.
func logSignal(s os.Signal, log *slog.Logger) (exitCode int) {
	n, _ := s.(syscall.Signal)
	name := map[syscall.Signal]string{syscall.SIGTERM: "TERM", syscall.SIGINT: "INT", syscall.SIGHUP: "HUP"}[n]
	log.Error(fmt.Sprintf("RECEIVED SIGNAL %d: SIG%s", int(n), name))
	return 128 + int(n)
}

// ReadSettings loads and parses a node's configuration. It discards the warnings, which the node logs at startup.
func ReadSettings(o hadoopconf.Options) (*hadoopconf.JournalNode, error) {
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	return settings, err
}
