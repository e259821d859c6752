package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// A signal has no answer and no arguments. So `journalnode reload`, `allow-vote` and `allow-gap` connect to sockets in Linux's abstract name
// space, which need no directory, vanish with the process, and cannot be reached from another machine. The answer is done, or why not.
const done = "ok"

// SocketPrefix begins the sockets' names in every release that has any.
const SocketPrefix = "@gojn-"

// localAddress has the PID namespace in it: the nodes of two containers on the host's network are both process 1.
func localAddress(command string, pid int) *net.UnixAddr {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // without /proc both sides go without
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprintf(SocketPrefix+"%s-%d-%s", command, pid, namespace)}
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

// answerLocally does a command for those who may also send a signal, one at a time, until stop is called.
func answerLocally(command string, do func(request io.Reader) error, log *slog.Logger) (stop func()) {
	l, err := net.ListenUnix("unix", localAddress(command, os.Getpid()))
	if err != nil {
		log.Warn("a command cannot reach this node", "command", command, "error", err)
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
			answer := "only root and the node's own user may do that"
			if other, err := otherSide(c); err == nil && (other.Uid == 0 || int(other.Uid) == os.Geteuid()) {
				answer, _ = done, c.SetReadDeadline(time.Now().Add(time.Second))
				if err := do(io.LimitReader(c, 1<<20)); err != nil {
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

// Refused is the error that the node has answered. After a Reload all or a part of its configuration stays as it was.
type Refused string

func (r Refused) Error() string { return string(r) }

// ErrNoSocket is the error for a process that is no node of this version.
var ErrNoSocket = errors.New("it takes no such requests")

// Reload makes the node with that process id do what it does for SIGHUP, and waits for the result.
func Reload(ctx context.Context, pid int) error { return askLocally(ctx, "reload", pid, nil) }

// voteRequest names the journal by its directory, as the command has found that.
type voteRequest struct {
	Root string
	journal.Permission
}

// AllowVote makes the node with that process id let its journal in root vote.
func AllowVote(ctx context.Context, pid int, root string, p journal.Permission) error {
	request, err := json.Marshal(voteRequest{root, p})
	if err != nil {
		return err
	}
	return askLocally(ctx, "allow-vote", pid, request)
}

func (d *Daemon) allowVote(request io.Reader) error {
	var r voteRequest
	if err := json.NewDecoder(request).Decode(&r); err != nil {
		return err
	}
	j, err := d.journalIn(r.Root)
	if err != nil {
		return err
	}
	return j.AllowVote(r.Permission)
}

type gapRequest struct {
	Root  string
	First storage.TxID
}

// AllowGap makes the node with that process id let a new writer of its journal in root begin at first.
func AllowGap(ctx context.Context, pid int, root string, first storage.TxID) error {
	request, err := json.Marshal(gapRequest{root, first})
	if err != nil {
		return err
	}
	return askLocally(ctx, "allow-gap", pid, request)
}

func (d *Daemon) allowGap(request io.Reader, log *slog.Logger) error {
	var r gapRequest
	if err := json.NewDecoder(request).Decode(&r); err != nil {
		return err
	}
	j, err := d.journalIn(r.Root)
	if err != nil {
		return err
	}
	if err := j.AllowGap(r.First); err != nil {
		return err
	}
	log.Warn("an operator allows the next NameNode to leave a gap in the edit log", "jid", j.ID(), "first", r.First)
	return nil
}

func (d *Daemon) journalIn(root string) (*journal.Journal, error) {
	for _, j := range d.node.Journals() {
		if filepath.Clean(j.Snapshot().Root) == root {
			return j, nil
		}
	}
	return nil, fmt.Errorf("the node has no journal open in %s", root)
}

func askLocally(ctx context.Context, command string, pid int, request []byte) error {
	c, err := net.DialUnix("unix", nil, localAddress(command, pid))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("process %d: %w", pid, ErrNoSocket)
	} else if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	if other, err := otherSide(c); err != nil || int(other.Pid) != pid {
		return cmp.Or(err, fmt.Errorf("process %d: %w: another one has taken its socket", pid, ErrNoSocket))
	}
	if len(request) > 0 {
		_, _ = c.Write(request) // a node that refuses the user has answered without it
	}
	b, err := io.ReadAll(io.LimitReader(c, 1<<20))
	switch answer := strings.TrimSpace(string(b)); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case answer == "":
		return cmp.Or(err, errors.New("the node has ended without an answer"))
	case answer != done:
		return Refused(answer)
	}
	return nil
}
