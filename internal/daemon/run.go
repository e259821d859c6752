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
	"gojn/internal/daemon/listen"
	"gojn/internal/daemon/sdnotify"
	"gojn/internal/security/outgoing"
	"gojn/storage/reserve"
	"gojn/storage/vfs"
)

// Options are what the command line decides.
type Options struct {
	// Conf is where the configuration is. It is read again on SIGHUP, and when its files change.
	Conf     hadoopconf.Options
	Warnings []string // about the command line, to be logged
	Agents   []string // the options of a JVM that load one, such as -javaagent:...

	// OpenFileSystem returns the file system that the journals are on.
	OpenFileSystem func(*slog.Logger) (vfs.FS, error)
	// CheckFileSystem logs a warning if the file system of an edits directory may lose acknowledged edits.
	CheckFileSystem func(fsys vfs.FS, dir string, log *slog.Logger)
	// Listen and Dial are the network; nil: this machine's.
	Listen listen.Network
	Dial   outgoing.Dial
	// Padding and Reserve are those of storage.Options; zero: what a node in production has.
	Padding int
	Reserve reserve.Size
	// GrowAhead is passed to journal.Env. If it is nil, the node's place in the list decides, which may be left to chance.
	GrowAhead func(jid string) float64

	Version string // such as 1.2
	Build   string // the same with details, for the log
	// Started, if not nil, is called once the node serves.
	Started func(rpc net.Addr, webURL string)

	configWarnings []string // for the page at /
}

// ExitStartFailed is the exit code of Java's node for a start that failed (terminate(-1)).
const ExitStartFailed = 255

// Run runs a node until a signal ends it, or a server fails, and returns the exit code of the process. An error is why it did not
// start, for an operator to read: the log has it, too. On SIGQUIT the stacks of all goroutines go to stderr, and so does the log unless
// the configuration names a file.
func Run(o Options, stderr io.Writer) (exitCode int, err error) {
	signals := catchSignals(stderr, o.Version)
	defer signals.close()
	conf, err := hadoopconf.Load(o.Conf)
	to := logConfig(conf, o.Conf)
	log := logging.Start(to, stderr)
	defer log.Close()
	for _, w := range o.Warnings {
		log.Logger().Warn(w)
	}
	manager := newSystemd(log.Logger())
	if err == nil {
		exitCode, err = o.run(conf, manager, signals, log.Logger())
	}
	if err != nil {
		manager.startFailed(err)
		if !logStartFailure(log, to, err) {
			return ExitStartFailed, nil
		}
	}
	return exitCode, err
}

func (o Options) run(conf *hadoopconf.Configuration, manager *systemd, signals *signals, log *slog.Logger) (exitCode int, err error) {
	settings, warnings, err := hadoopconf.ReadJournalNode(conf) // its warnings include those of Load
	for _, w := range warnings {
		log.Warn(w.String())
		o.configWarnings = append(o.configWarnings, w.String())
	}
	if err != nil {
		return 0, err
	}
	files := newSiteFiles(o.Conf) // they may change while the start waits
	ended, end := context.WithCancel(context.Background())
	defer end()
	start := func() (*Daemon, error) {
		fsys, err := o.OpenFileSystem(log)
		if err != nil {
			return nil, err
		}
		return untilDNSAnswers(ended, manager, log, func() (*Daemon, error) { return o.start(settings, conf, fsys, log) })
	}
	started := func(d *Daemon) {
		manager.follow(d)
		go d.reloadOn(signals.reload, time.Tick(siteFilesInterval), files, log)
		if o.Started != nil {
			o.Started(d.rpcAddr, d.webURL)
		}
	}
	return runUntilSignal(start, started, signals.stop, log)
}

// dnsRetryInterval is the pause between two starts that fail for DNS.
const dnsRetryInterval = 5 * time.Second

// untilDNSAnswers repeats a start that fails because DNS does not answer. After a power cut the JournalNodes may well be up before the DNS
// servers, and neither systemd nor Hadoop's scripts repeat a failed start.
func untilDNSAnswers(ctx context.Context, manager *systemd, log *slog.Logger, start func() (*Daemon, error)) (*Daemon, error) {
	for {
		d, err := start()
		if !dns.Failed(err) {
			return d, err
		}
		log.Error("startup is waiting for DNS", "error", err)
		manager.send(sdnotify.Status("waiting for DNS: " + err.Error()))
		select {
		case <-time.After(dnsRetryInterval):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// Start starts a node inside another program, without signals, service manager and reloads: o.Conf is not read. stop is what SIGTERM does.
func Start(o Options, settings *hadoopconf.JournalNode, conf *hadoopconf.Configuration, log *slog.Logger) (stop func(), err error) {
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

// runUntilSignal starts the node, calls started, waits for a signal or the failure of a server, and stops the node. A signal also
// ends a start that waits for a disk or a name server.
func runUntilSignal(start func() (*Daemon, error), started func(*Daemon), signals <-chan os.Signal, log *slog.Logger) (exitCode int, err error) {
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
			log.Error("stop: the start waits for a disk or a name server: the process ends without waiting for it")
		}
		return exitCode, nil
	}
	started(d)
	select {
	case err := <-d.failed:
		log.Error("a server has failed: the node stops", "error", err)
		d.stop(log, signals)
		return 1, nil
	case s := <-signals:
		exitCode = logSignal(s, log)
		d.stop(log, signals)
		log.Info(shutdownMessage)
		return exitCode, nil
	}
}

// logSignal logs a signal as Java's SignalLogger does, and returns the exit code of a JVM that it ends.
func logSignal(s os.Signal, log *slog.Logger) (exitCode int) {
	n, _ := s.(syscall.Signal)
	name := map[syscall.Signal]string{syscall.SIGTERM: "TERM", syscall.SIGINT: "INT", syscall.SIGHUP: "HUP"}[n]
	log.Error(fmt.Sprintf("RECEIVED SIGNAL %d: SIG%s", int(n), name))
	return 128 + int(n)
}

// ReadSettings reads the configuration of a node. Its warnings are left to the node.
func ReadSettings(o hadoopconf.Options) (*hadoopconf.JournalNode, error) {
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	settings, _, err := hadoopconf.ReadJournalNode(conf)
	return settings, err
}
