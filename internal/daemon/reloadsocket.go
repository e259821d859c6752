package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A signal has no answer. So `journalnode reload` connects to a socket in Linux's abstract name space, which needs no directory
// and vanishes with the process. The connection is the request, and the answer is reloaded or why not.
const reloaded = "ok"

// reloadAddress has the PID namespace in it: the nodes of two containers on the host's network are both process 1.
func reloadAddress(pid int) *net.UnixAddr {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // without /proc both sides go without
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprintf("@gojn-reload-%d-%s", pid, namespace)}
}

// otherSide returns the process at the other end. Everybody can connect to such a socket, and can take its name.
func otherSide(c *net.UnixConn) (other *unix.Ucred, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	failed := raw.Control(func(fd uintptr) { other, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return other, cmp.Or(failed, err)
}

// answerReloads calls reload for those who may also send a signal, one at a time, until stop is called.
func answerReloads(reload func() error, log *slog.Logger) (stop func()) {
	l, err := net.ListenUnix("unix", reloadAddress(os.Getpid()))
	if err != nil {
		log.Warn("journalnode reload cannot reach this node: send SIGHUP instead", "error", err)
		return func() {}
	}
	go func() {
		for {
			c, err := l.AcceptUnix()
			if errors.Is(err, net.ErrClosed) {
				return
			} else if err != nil { // no descriptor is left
				time.Sleep(time.Second)
				continue
			}
			answer := "only root and the node's own user may reload it"
			if other, err := otherSide(c); err == nil && (other.Uid == 0 || int(other.Uid) == os.Geteuid()) {
				answer = reloaded
				if err := reload(); err != nil {
					answer = err.Error()
				}
			}
			_ = c.SetWriteDeadline(time.Now().Add(time.Second)) // fails only if the write does, and then nobody waits for it
			_, _ = io.WriteString(c, answer)
			_ = c.Close()
		}
	}()
	return func() { _ = l.Close() }
}

// Refused is the error of a Reload that the node has answered: all or a part of its configuration stays as it was.
type Refused string

func (r Refused) Error() string { return string(r) }

// ErrNoReloadSocket is the error of a Reload for a process that is no node of this version.
var ErrNoReloadSocket = errors.New("it takes no requests to reload")

// Reload makes the node with that process id do what it does for SIGHUP, and waits for the result.
func Reload(ctx context.Context, pid int) error {
	c, err := net.DialUnix("unix", nil, reloadAddress(pid))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("process %d: %w", pid, ErrNoReloadSocket)
	} else if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	if other, err := otherSide(c); err != nil || int(other.Pid) != pid {
		return cmp.Or(err, fmt.Errorf("process %d: %w: another one has taken its socket", pid, ErrNoReloadSocket))
	}
	b, err := io.ReadAll(io.LimitReader(c, 1<<20))
	switch answer := strings.TrimSpace(string(b)); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil || answer == "":
		return cmp.Or(err, errors.New("the node has ended without an answer"))
	case answer != reloaded:
		return Refused(answer)
	}
	return nil
}
