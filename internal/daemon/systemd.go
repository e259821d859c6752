package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/loglimit"
	"gojn/internal/daemon/sdnotify"
)

const (
	// statusInterval is how often the status is checked. It is sent when it has changed.
	statusInterval = 5 * time.Second
	// watchdogTries is how often the node reports within the time that the watchdog allows.
	watchdogTries = 4
)

// systemd reports to the service manager (Type=notify) that the node is ready, alive or stopping, and its status. Failures are
// only logged. A nil systemd reports nothing.
type systemd struct {
	manager  *sdnotify.Manager // nil: none has started this process
	log      *slog.Logger
	failures *loglimit.Logger

	openTimeout, interval time.Duration // openTimeout and statusInterval

	mu     sync.Mutex // held while a message is sent, so that nothing follows that of the stop
	ctx    context.Context
	cancel context.CancelFunc // when the stop begins
	status sdnotify.State     // the last one that was sent
}

func newSystemd(log *slog.Logger) *systemd {
	manager, err := sdnotify.FromEnvironment()
	if err != nil {
		log.Warn("the environment names no usable service manager", "error", err)
	}
	s := &systemd{manager: manager, log: log, failures: loglimit.New(log, time.Hour, 1, time.Now),
		openTimeout: openTimeout, interval: statusInterval}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// follow reports about a node until it stops. It is ready once it has tried to open its journals, or after openTimeout: systemd
// must not kill a node because one of its disks hangs.
func (s *systemd) follow(d *Daemon) {
	if s.manager == nil {
		return
	}
	d.systemd = s
	s.send(sdnotify.Status("opening journals; " + d.addresses()))
	d.running.Go(func() {
		timeout := time.NewTimer(s.openTimeout)
		defer timeout.Stop()
		select {
		case <-d.opener.done:
		case <-timeout.C:
		case <-s.ctx.Done():
			return
		}
		s.run(d)
	})
}

func (s *systemd) run(d *Daemon) {
	ready := s.sendStatus(d, sdnotify.Ready)
	status := time.NewTicker(s.interval)
	defer status.Stop()
	var pings <-chan time.Time
	pingInterval := s.manager.Watchdog() / watchdogTries
	if pingInterval > 0 {
		watchdog := time.NewTicker(pingInterval)
		defer watchdog.Stop()
		pings = watchdog.C
		s.ping(d, pingInterval)
	}
	for {
		select {
		case <-status.C:
			if ready {
				s.sendStatus(d)
			} else {
				ready = s.sendStatus(d, sdnotify.Ready)
			}
		case <-pings:
			s.ping(d, pingInterval)
		case <-s.ctx.Done():
			return
		}
	}
}

// ping reports that the node is alive if it answers a call to its own RPC port. The call needs no disk: a restart does not help a
// node whose disk hangs, and the node still serves its other journals.
func (s *systemd) ping(d *Daemon, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	var err error
	for _, addr := range localAddresses(d.rpcAddr) {
		if err = hadooprpc.Ping(ctx, addr); err == nil {
			break
		}
	}
	switch {
	case s.ctx.Err() != nil:
	case err != nil:
		s.log.Error("the node does not answer a call to its own RPC port: the service manager will restart it if that lasts", "error", err)
	default:
		s.sendStatus(d, sdnotify.Alive)
	}
}

// localAddresses are where a server that listens on addr may be reached from its own machine. If that is all addresses of IPv6,
// it is 127.0.0.1 where there is IPv4 (see net.Listen), and else ::1.
func localAddresses(addr net.Addr) []string {
	tcp, ok := addr.(*net.TCPAddr)
	if !ok || !tcp.IP.IsUnspecified() {
		return []string{addr.String()}
	}
	port := strconv.Itoa(tcp.Port)
	list := []string{net.JoinHostPort("127.0.0.1", port)}
	if tcp.IP.To4() == nil {
		list = append(list, net.JoinHostPort("::1", port))
	}
	return list
}

// sendStatus sends states and, if it has changed, the status. It reports whether the service manager has received them.
func (s *systemd) sendStatus(d *Daemon, states ...sdnotify.State) bool {
	status := sdnotify.Status(d.report.StatusLine() + "; " + d.addresses())
	if status != s.status {
		states = append(states, status)
	}
	if len(states) > 0 && !s.send(states...) {
		return false
	}
	s.status = status
	return true
}

// send sends states, unless the stop has begun.
func (s *systemd) send(states ...sdnotify.State) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return false
	}
	const key = "send"
	if err := s.manager.Send(states...); err != nil {
		s.failures.LogCause(slog.LevelWarn, key, err.Error(), "cannot report to the service manager", "states", states, "error", err)
		return false
	}
	s.failures.Solved(key)
	return true
}

// stopping reports the stop, and ends what follow has started.
func (s *systemd) stopping() {
	if s == nil {
		return
	}
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.manager.Send(sdnotify.Stopping, sdnotify.Status("stopping"))
}

// ReportStartFailure reports to the service manager why the node did not start, if that is known before Run.
func ReportStartFailure(err error) { newSystemd(slog.New(slog.DiscardHandler)).startFailed(err) }

// startFailed reports why the node did not start.
func (s *systemd) startFailed(err error) { s.send(sdnotify.Status("failed to start: " + err.Error())) }

func (d *Daemon) addresses() string {
	return fmt.Sprintf("RPC %s, HTTP %s", d.info.HostAndPort, strings.TrimPrefix(d.webURL, "http://"))
}
