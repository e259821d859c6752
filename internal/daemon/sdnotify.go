package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// This file implements systemd's notification protocol, sd_notify(3), in which a service sends datagrams to the socket
// named by NOTIFY_SOCKET.
//
// go-systemd's daemon.SdNotify is not used because it blocks forever if the service manager stops reading. It also reads
// NOTIFY_SOCKET for every message, so the variable could not be unset to hide it from child processes.

// A SystemdState is one line of a notification, in the form NAME=value.
type SystemdState string

// These states report that the service has finished starting, is beginning to shut down, or is still alive.
const (
	Ready    SystemdState = "READY=1"
	Stopping SystemdState = "STOPPING=1"
	Alive    SystemdState = "WATCHDOG=1"
)

// ExtendTimeout returns a State that gives the service's current phase at least d more time. systemd before 236 ignores it.
func ExtendTimeout(d time.Duration) SystemdState {
	return SystemdState(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", d.Microseconds()))
}

// maxStatus is the maximum length of a status in bytes. The service manager drops any message that exceeds its 4 KiB
// buffer.
const maxStatus = 1024

// SystemdStatus returns a State that sets the text shown by "systemctl status". Long text is truncated. Control characters
// become spaces, because the text may contain a name chosen by a client, and a newline would start another assignment.
func SystemdStatus(text string) SystemdState {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, "?"))
	if len(text) > maxStatus {
		end := maxStatus - len("…")
		for !utf8.RuneStart(text[end]) {
			end--
		}
		text = text[:end] + "…"
	}
	return SystemdState("STATUS=" + text)
}

// sendTimeout is how long Send waits for the service manager to accept a message. It is short because it can delay
// shutdown.
const sendTimeout = 200 * time.Millisecond

// A Systemd represents the service manager that started this process. A nil Manager discards all messages. A Manager is
// safe for concurrent use.
type Systemd struct {
	socket   net.UnixAddr
	watchdog time.Duration
}

// envVars lists the environment variables that the protocol uses.
var envVars = []string{"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}

// SystemdFromEnvironment returns the service manager specified by the environment, or nil if there is none. It unsets the
// protocol's variables so that child processes do not inherit them. If WATCHDOG_USEC is invalid, it returns both an
// error and a usable Manager without a watchdog.
func SystemdFromEnvironment() (*Systemd, error) {
	m, err := fromVariables(os.Getenv, os.Getpid())
	for _, name := range envVars {
		err = errors.Join(err, os.Unsetenv(name))
	}
	return m, err
}

// fromVariables builds the Manager for process pid from the variables that getenv returns.
func fromVariables(getenv func(string) string, pid int) (*Systemd, error) {
	socket := getenv("NOTIFY_SOCKET")
	switch {
	case socket == "":
		return nil, nil
	case socket[0] != '/' && socket[0] != '@': // package net also uses '@' for Linux's abstract namespace
		return nil, fmt.Errorf("NOTIFY_SOCKET=%q: neither a path nor an abstract socket", socket)
	}
	m := &Systemd{socket: net.UnixAddr{Net: "unixgram", Name: socket}}
	if watched := getenv("WATCHDOG_PID"); watched != "" && watched != strconv.Itoa(pid) {
		return m, nil // the watchdog applies to another process
	}
	text := cmp.Or(getenv("WATCHDOG_USEC"), "0")
	usec, err := strconv.ParseInt(text, 10, 64)
	const maxUsec = int64(math.MaxInt64 / time.Microsecond)
	if err != nil || usec < 0 || usec > maxUsec {
		return m, fmt.Errorf("WATCHDOG_USEC=%q: not a number of microseconds", text)
	}
	m.watchdog = time.Duration(usec) * time.Microsecond
	return m, nil
}

// Watchdog returns the maximum time allowed between Alive messages, or 0 if the watchdog is disabled.
func (m *Systemd) Watchdog() time.Duration {
	if m == nil {
		return 0
	}
	return m.watchdog
}

// Send sends the states in a single message. It fails after 200 ms if the service manager's queue stays full.
func (m *Systemd) Send(states ...SystemdState) error {
	if m == nil {
		return nil
	}
	lines := make([]string, len(states))
	for i, s := range states {
		lines[i] = string(s)
	}
	conn, err := net.DialUnix("unixgram", nil, &m.socket)
	if err != nil {
		return fmt.Errorf("cannot notify the service manager: %w", err)
	}
	err = conn.SetWriteDeadline(time.Now().Add(sendTimeout))
	if err == nil {
		_, err = conn.Write([]byte(strings.Join(lines, "\n")))
	}
	err = errors.Join(err, conn.Close())
	if err != nil {
		return fmt.Errorf("cannot notify the service manager: %w", err)
	}
	return nil
}
