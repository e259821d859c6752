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
	"gojn/internal/base/logging"
)

const (
	// statusInterval is how often the status line is recomputed. The line is sent only if it has changed.
	statusInterval = 5 * time.Second
	// pingsPerWatchdogTimeout is the number of liveness checks per watchdog timeout.
	pingsPerWatchdogTimeout = 4
)

// A systemd sends readiness, watchdog, status, and shutdown notifications to the service manager (Type=notify). A
// failed notification never stops the node.
type systemd struct {
	manager    *Systemd // nil unless a service manager started the process
	log        *slog.Logger
	failureLog *logging.Limited

	openTimeout, interval time.Duration // openTimeout and statusInterval, except in tests

	mu         sync.Mutex // held while sending, so that no message follows the shutdown notification
	ctx        context.Context
	cancel     context.CancelFunc // called when shutdown begins
	lastStatus SystemdState       // the last status that sendStatus sent
}

func newSystemd(log *slog.Logger) *systemd {
	manager, err := SystemdFromEnvironment()
	if err != nil {
		log.Warn("the environment names no usable service manager", "error", err, "remedy", "correct NOTIFY_SOCKET or WATCHDOG_USEC")
	}
	s := &systemd{
		manager:     manager,
		log:         log,
		failureLog:  logging.NewLimited(log, time.Hour, 1, time.Now),
		openTimeout: openTimeout,
		interval:    statusInterval,
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// startReporting reports d's state in the background until d stops. It reports readiness once the node has tried to
// open its journals, or after openTimeout at the latest, so that systemd does not kill a node because one of its disks
// hangs.
func (s *systemd) startReporting(d *Daemon) {
	if s.manager == nil {
		return
	}
	d.systemd = s
	s.send(SystemdStatus("opening journals; " + d.addressSummary()))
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
	// The unit's ExecStartPost follows, and may take 30 seconds. With a shorter TimeoutSec in a drop-in, systemd would kill the node.
	readyStates := []SystemdState{ExtendTimeout(35 * time.Second), Ready}
	ready := s.sendStatus(d, readyStates...)
	status := time.NewTicker(s.interval)
	defer status.Stop()
	var pings <-chan time.Time
	pingInterval := s.manager.Watchdog() / pingsPerWatchdogTimeout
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
				ready = s.sendStatus(d, readyStates...)
			}
		case <-pings:
			s.ping(d, pingInterval)
		case <-s.ctx.Done():
			return
		}
	}
}

// ping notifies the watchdog if the node responds on its own RPC port. The check deliberately avoids disk I/O, because
// a restart would not fix a hung disk and the node can still serve its other journals.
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
		s.log.Error("the node does not answer a call to its own RPC port: if this continues, systemd will restart the node",
			"error", err, "remedy", "report this as a bug, with the thread dump")
	default:
		s.sendStatus(d, Alive)
	}
}

// localAddresses returns the addresses at which a local client may reach a server that listens on addr. For the IPv6
// wildcard it returns both loopback addresses, since the host may support only IPv4 or only IPv6 (see net.Listen).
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

// sendStatus sends states, along with the status line if that has changed. It returns false if a message was due but
// could not be sent.
func (s *systemd) sendStatus(d *Daemon, states ...SystemdState) bool {
	status := SystemdStatus(d.reporter.StatusLine() + "; " + d.addressSummary())
	if status != s.lastStatus {
		states = append(states, status)
	}
	if len(states) == 0 {
		return true
	}
	sent := s.send(states...)
	if sent {
		s.lastStatus = status
	}
	return sent
}

// send sends states and reports whether it succeeded. It sends nothing once shutdown has begun.
func (s *systemd) send(states ...SystemdState) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return false
	}
	const key = "send"
	if err := s.manager.Send(states...); err != nil {
		s.failureLog.LogCause(slog.LevelWarn, key, err.Error(), "cannot report to the service manager",
			"states", states, "error", err, "remedy", "check NOTIFY_SOCKET, and that systemd responds")
		return false
	}
	s.failureLog.Forget(key)
	return true
}

// notifyStopping notifies the service manager of the shutdown and cancels the background reporting. It does nothing if
// s is nil.
func (s *systemd) notifyStopping() {
	if s == nil {
		return
	}
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.manager.Send(Stopping, SystemdStatus("stopping"))
}

// ReportStartFailure tells the service manager about a startup error that occurred before Run was called.
func ReportStartFailure(err error) { newSystemd(slog.New(slog.DiscardHandler)).notifyStartFailure(err) }

// notifyStartFailure sets the service's status line to the startup error.
func (s *systemd) notifyStartFailure(err error) {
	s.send(SystemdStatus("failed to start: " + err.Error()))
}

func (d *Daemon) addressSummary() string {
	return fmt.Sprintf("RPC %s, HTTP %s", d.info.HostAndPort, strings.TrimPrefix(d.webURL, "http://"))
}
