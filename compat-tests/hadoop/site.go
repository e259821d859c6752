package hadoop

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gojn/internal/testing/ports"
)

const (
	// pollInterval is the delay between two checks in waitFor.
	pollInterval = 50 * time.Millisecond
	// startTimeout bounds the start of one process on a busy machine.
	startTimeout = 90 * time.Second
	// nameNodeTimeout bounds the start of a NameNode, which must also replay all edits. The slower a scenario runs, the
	// more edits its clients write.
	nameNodeTimeout = 5 * time.Minute
	// commandTimeout bounds one admin command.
	commandTimeout = 120 * time.Second
)

// A Site holds the resources of one test: a directory, loopback ports, and every process that the test starts.
type Site struct {
	Dir     string
	Install *Installation
	// Journals, if not nil, selects the kinds of JournalNodes that test helpers use for this site's clusters.
	Journals []Kind
	// Realm is set by Secure.
	Realm *SecureRealm

	daemonUser string              // set by RunDaemonsAs
	credential *syscall.Credential // that user's IDs, or nil
	ports      *ports.Ports
	launcher   *launcher
	http       *http.Client
}

// NewSite creates a site in dir, which must be private to the test. The caller must close the site.
func NewSite(dir string, install *Installation) (*Site, error) {
	if err := os.MkdirAll(filepath.Join(dir, "tmp"), 0o755); err != nil {
		return nil, fmt.Errorf("new site: %w", err)
	}
	return &Site{
		Dir: dir, Install: install, ports: ports.New(), launcher: newLauncher(),
		http: &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}},
	}, nil
}

// Close kills the remaining processes, waits for them to exit, and releases the ports.
func (s *Site) Close() {
	s.launcher.close()
	s.ports.Close()
}

// OnParentThread runs f on the thread that starts the site's processes. The processes inherit any thread attributes
// that f sets, such as a seccomp filter.
func (s *Site) OnParentThread(f func()) {
	done := make(chan struct{})
	s.launcher.requests <- func() {
		defer close(done)
		f()
	}
	<-done
}

// Logs returns the last lines of every log, oldest process first.
func (s *Site) Logs(lines int) []string {
	s.launcher.mu.Lock()
	defer s.launcher.mu.Unlock()
	var logs []string
	for _, p := range s.launcher.processes {
		logs = append(logs, p.Tail(lines))
	}
	return logs
}

// address returns a new loopback address.
func (s *Site) address() (string, error) {
	port, err := s.ports.Next()
	if err != nil {
		return "", err
	}
	if s.Realm != nil && !s.Realm.ByAddress {
		return fmt.Sprintf("localhost:%d", port), nil
	}
	return fmt.Sprintf("127.0.0.1:%d", port), nil
}

// addresses returns n new loopback addresses.
func (s *Site) addresses(n int) ([]string, error) {
	all := make([]string, n)
	for i := range all {
		var err error
		if all[i], err = s.address(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// startJava starts a long-running JVM.
func (s *Site) startJava(name string, c javaCommand) (*Process, error) {
	return s.launcher.start(name, s.Dir, s.Install.argv(c, filepath.Join(s.Dir, "tmp")), s.asDaemon)
}

// StartClass starts a main class of the release, with the site files in the directory conf.
func (s *Site) StartClass(name, conf, class string, args ...string) (*Process, error) {
	return s.startJava(name, javaCommand{conf: conf, heap: "320m", class: class, args: args})
}

// A CommandError reports that a command exited with a nonzero code.
type CommandError struct {
	Name   string
	Code   int
	Output string
}

func (e *CommandError) Error() string {
	return fmt.Sprintf("%s: exit code %d\n%s", e.Name, e.Code, tail(e.Output, 40))
}

// run runs a JVM to completion and returns its output, even if the exit code is not zero.
func (s *Site) run(ctx context.Context, name string, c javaCommand, more ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	p, err := s.launcher.start(name, s.Dir, s.Install.argv(c, filepath.Join(s.Dir, "tmp"), more...), nil)
	if err != nil {
		return "", err
	}
	return outputOf(ctx, p)
}

// outputOf waits for p to exit and returns its output. It kills p if ctx is done first.
func outputOf(ctx context.Context, p *Process) (string, error) {
	code, err := p.ExitCode(ctx)
	if err != nil {
		p.Kill()
		return "", fmt.Errorf("%w\n%s", err, p.Tail(40))
	}
	output, err := os.ReadFile(p.Log)
	if err != nil {
		return "", fmt.Errorf("run %s: %w", p.Name, err)
	}
	if code != 0 {
		return string(output), &CommandError{Name: p.Name, Code: code, Output: string(output)}
	}
	return string(output), nil
}

// Interactive is a running Java driver that reads one command per line and responds to each with one line.
type Interactive struct {
	*Process
	in  io.WriteCloser
	out *lineReader
}

// startDriver starts one of this package's driver classes with pipes on its standard input and output.
func (s *Site) startDriver(ctx context.Context, name, class, conf string, args ...string) (*Interactive, error) {
	drivers, err := s.Install.drivers(ctx)
	if err != nil {
		return nil, err
	}
	return s.startInteractive(name, javaCommand{conf: conf, heap: "160m", class: class, args: args}, drivers)
}

// startInteractive starts a JVM with pipes on its standard input and output. The entries in more are added to its class
// path.
func (s *Site) startInteractive(name string, c javaCommand, more ...string) (*Interactive, error) {
	var in io.WriteCloser
	var out io.ReadCloser
	var pipes error
	argv := s.Install.argv(c, filepath.Join(s.Dir, "tmp"), more...)
	p, err := s.launcher.start(name, s.Dir, argv, func(cmd *exec.Cmd) {
		cmd.Stdout = nil
		if s.Realm != nil { // drivers authenticate as a NameNode
			cmd.Env = append(cmd.Env, "KRB5CCNAME=FILE:"+s.Realm.nameNodeCache)
		}
		var inErr, outErr error
		in, inErr = cmd.StdinPipe()
		out, outErr = cmd.StdoutPipe()
		pipes = errors.Join(inErr, outErr)
	})
	if err := errors.Join(err, pipes); err != nil {
		return nil, err
	}
	return &Interactive{Process: p, in: in, out: newLineReader(out)}, nil
}

// waitFor polls until ready returns nil, a watched process exits, or the timeout expires. Its errors include the end of
// the relevant logs and, after a timeout, the last error from ready.
func waitFor(ctx context.Context, what string, timeout time.Duration, ready func() error, watched ...*Process) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		err := ready()
		if err == nil {
			return nil
		}
		for _, p := range watched {
			if !p.Running() {
				return fmt.Errorf("%s: %s: %w\n%s", what, p.Name, errors.Join(errExitedEarly, p.err), p.Tail(40))
			}
		}
		select {
		case <-ctx.Done():
			err = fmt.Errorf("%s: %w: %w", what, ctx.Err(), err)
			for _, p := range watched {
				err = fmt.Errorf("%w\n%s", err, p.Tail(40))
			}
			return err
		case <-time.After(pollInterval):
		}
	}
}

// dial returns nil if address accepts TCP connections.
func dial(address string) error {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return err
	}
	return conn.Close()
}

// UseTLS sets the TLS configuration for querying daemons whose HTTP address begins with https://.
func (s *Site) UseTLS(config *tls.Config) {
	s.http.Transport.(*http.Transport).TLSClientConfig = config
}

// errUnauthorized indicates that the server requires Kerberos authentication.
var errUnauthorized = errors.New("a ticket is wanted")

// jmx reads the named bean from a daemon's /jmx into bean. If address has no scheme, http is used.
func (s *Site) jmx(address, name string, bean any) error {
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	resp, err := s.http.Get(address + "/jmx?qry=" + url.QueryEscape(name))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		err := fmt.Errorf("jmx %s: %s", name, resp.Status)
		if resp.StatusCode == http.StatusUnauthorized {
			err = fmt.Errorf("%w: %w", errUnauthorized, err)
		}
		return err
	}
	var answer struct {
		Beans []json.RawMessage `json:"beans"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil {
		return fmt.Errorf("jmx %s: %w", name, err)
	}
	if len(answer.Beans) != 1 {
		return fmt.Errorf("jmx %s: %d beans", name, len(answer.Beans))
	}
	return json.Unmarshal(answer.Beans[0], bean)
}
