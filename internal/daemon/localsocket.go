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

	"gojn/jnserver"
	"gojn/jnserver/journal"
	"gojn/storage"
)

// responseOK is the response to a command that succeeded. Any other response is an error message.
const responseOK = "ok"

// socketPrefix is the prefix of the control sockets' names. It must stay the same across releases.
//
// The commands reload, allow-vote, and allow-gap use sockets because a signal carries no arguments and gets no
// response. The sockets are in Linux's abstract namespace, so they need no directory, disappear with the process, and
// are unreachable from other machines.
const socketPrefix = "@gojn-"

// controlAddress returns the address of the socket on which process pid accepts command. The address includes the PID
// namespace, because nodes in two containers that share the host's network may both have PID 1.
func controlAddress(command string, pid int) *net.UnixAddr {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // without /proc, both client and server use an empty string
	return &net.UnixAddr{Net: "unix", Name: fmt.Sprintf(socketPrefix+"%s-%d-%s", command, pid, namespace)}
}

// peerCredentials returns the credentials of the process at the other end of c. Both ends must check them, because any
// user can connect to an abstract socket or bind its name.
func peerCredentials(c *net.UnixConn) (other *unix.Ucred, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	controlErr := raw.Control(func(fd uintptr) {
		other, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	return other, cmp.Or(controlErr, err)
}

// serveCommand serves the control socket for command in the background until stop is called. It handles one request at
// a time. Only root and the node's own user are authorized, as for sending a signal.
func serveCommand(command string, handle func(request io.Reader) error, log *slog.Logger) (stop func()) {
	l, err := net.ListenUnix("unix", controlAddress(command, os.Getpid()))
	if err != nil {
		log.Warn("a command cannot reach this node", "command", command, "error", err,
			"remedy", "allow AF_UNIX sockets; until then reload with SIGHUP, and stop the node for allow-vote")
		return func() {}
	}
	go func() {
		for {
			c, err := l.AcceptUnix()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil { // probably out of file descriptors
				time.Sleep(time.Second)
				continue
			}
			response := "only root and the JournalNode's user may run this command"
			client, err := peerCredentials(c)
			authorized := err == nil && (client.Uid == 0 || int(client.Uid) == os.Geteuid())
			if authorized {
				response = responseOK
				_ = c.SetReadDeadline(time.Now().Add(time.Second))
				if err := handle(io.LimitReader(c, 1<<20)); err != nil {
					response = err.Error()
				}
			}
			// Errors are ignored, since they mean that the client is no longer reading.
			_ = c.SetWriteDeadline(time.Now().Add(time.Second))
			_, _ = io.WriteString(c, response)
			_ = c.Close()
		}
	}()
	return func() { _ = l.Close() }
}

// CommandError is an error message that the node sent in response to a command. If Reload returns this error, some or all of
// the old configuration remains in effect.
type CommandError string

func (r CommandError) Error() string { return string(r) }

// ErrNoSocket indicates that a process has no control socket for a command, for example because it is still starting
// or is not a gojn node.
var ErrNoSocket = errors.New("no control socket for this command")

// Reload makes the node with the given process ID reload its configuration, as SIGHUP does, and waits for the result.
func Reload(ctx context.Context, pid int) error { return sendCommand(ctx, "reload", pid, nil) }

// An allowVoteRequest is the request of the allow-vote command. It identifies the journal by the directory that the
// command inspected.
type allowVoteRequest struct {
	Root string
	journal.Permission
}

// AllowVote tells the node with the given process ID to let the journal in the directory root take part in failovers
// again.
func AllowVote(ctx context.Context, pid int, root string, p journal.Permission) error {
	request, err := json.Marshal(allowVoteRequest{root, p})
	if err != nil {
		return err
	}
	return sendCommand(ctx, "allow-vote", pid, request)
}

func (d *Daemon) allowVote(request io.Reader) error {
	var r allowVoteRequest
	if err := json.NewDecoder(request).Decode(&r); err != nil {
		return err
	}
	j, err := d.journalByRoot(r.Root)
	if err != nil {
		return err
	}
	return j.AllowVote(r.Permission)
}

type allowGapRequest struct {
	Root  string
	First storage.TxID
}

// AllowGap tells the node with the given process ID to let a new writer start at txid first, even though that leaves a
// gap in the edit log. The root argument is the journal's directory.
func AllowGap(ctx context.Context, pid int, root string, first storage.TxID) error {
	request, err := json.Marshal(allowGapRequest{root, first})
	if err != nil {
		return err
	}
	return sendCommand(ctx, "allow-gap", pid, request)
}

func (d *Daemon) allowGap(request io.Reader, log *slog.Logger) error {
	var r allowGapRequest
	if err := json.NewDecoder(request).Decode(&r); err != nil {
		return err
	}
	j, err := d.journalByRoot(r.Root)
	if err != nil {
		return err
	}
	if err := j.AllowGap(r.First); err != nil {
		return err
	}
	log.Warn("an operator allows the next NameNode to leave a gap in the edit log", "jid", j.ID(), "first", r.First,
		"remedy", "when that NameNode is active, run 'journalnode status'")
	return nil
}

func (d *Daemon) journalByRoot(root string) (*jnserver.Journal, error) {
	for _, j := range d.node.Journals() {
		if filepath.Clean(j.Snapshot().Root) == root {
			return j, nil
		}
	}
	return nil, fmt.Errorf("the node has no journal open in %s", root)
}

func sendCommand(ctx context.Context, command string, pid int, request []byte) error {
	c, err := net.DialUnix("unix", nil, controlAddress(command, pid))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("process %d: %w", pid, ErrNoSocket)
	}
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	defer stop()
	server, err := peerCredentials(c)
	if err != nil {
		return err
	}
	if int(server.Pid) != pid {
		return fmt.Errorf("process %d: %w: the socket's address is in use by another process", pid, ErrNoSocket)
	}
	if len(request) > 0 {
		_, _ = c.Write(request) // may fail, because the node rejects unauthorized users without reading the request
	}
	b, err := io.ReadAll(io.LimitReader(c, 1<<20))
	response := strings.TrimSpace(string(b))
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case response == "":
		return cmp.Or(err, errors.New("the node closed the connection without responding"))
	case response != responseOK:
		return CommandError(response)
	}
	return nil
}
