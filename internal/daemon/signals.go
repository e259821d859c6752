package daemon

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// signals has the channels of the signals that the process handles:
//
//	SIGTERM, SIGINT  stop the node
//	SIGHUP           reads the configuration again; from a terminal that is closed it stops the node
//	SIGQUIT          writes the stacks of all goroutines to standard error, unless a tool such as jstack has sent it
//	SIGPIPE          does nothing, as in a JVM: the node goes on if what reads its log has ended
//
// SIGABRT is the Go runtime's: it writes the stacks and ends the process.
type signals struct {
	stop, reload, quit chan os.Signal
	pipe               chan os.Signal // nobody reads it
}

// catchSignals begins to handle signals. SIGHUP and the others that were ignored when the process began, as under nohup, stay
// ignored as in a JVM.
func catchSignals(stacks io.Writer, version string) *signals {
	s := &signals{stop: make(chan os.Signal, 2), reload: make(chan os.Signal, 1), quit: make(chan os.Signal, 1),
		pipe: make(chan os.Signal, 1)}
	hangup := s.reload
	if hasTerminal() {
		hangup = s.stop
	}
	for sig, c := range map[os.Signal]chan os.Signal{
		syscall.SIGTERM: s.stop, syscall.SIGINT: s.stop, syscall.SIGHUP: hangup,
	} {
		if !signal.Ignored(sig) {
			signal.Notify(c, sig)
		}
	}
	signal.Notify(s.pipe, syscall.SIGPIPE)
	signal.Notify(s.quit, syscall.SIGQUIT) // a JVM handles it even if it was ignored
	go func() {
		for range s.quit {
			if !toolAttaches() {
				dumpStacks(stacks, version)
			}
		}
	}()
	return s
}

// close ends the goroutines that range over the channels.
func (s *signals) close() {
	for _, c := range []chan os.Signal{s.stop, s.reload, s.quit, s.pipe} {
		signal.Stop(c)
	}
	close(s.reload)
	close(s.quit)
}

// hasTerminal reports whether a standard stream is the controlling terminal. Having one is not enough: 'hdfs --daemon start'
// redirects all three, but leaves the node in the session of the operator's terminal.
func hasTerminal() bool {
	return slices.ContainsFunc([]int{unix.Stdin, unix.Stdout, unix.Stderr}, func(fd int) bool {
		_, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP)
		return err == nil
	})
}

// toolAttaches reports whether a tool of the JDK is trying to attach. It makes a file, and then sends SIGQUIT again and again for some
// seconds, at which a JVM writes nothing. An older file is that of a tool that was killed.
func toolAttaches() bool {
	found := make(chan bool, 1)
	go func() { found <- slices.ContainsFunc([]string{".", "/tmp"}, hasAttachFile) }()
	select {
	case is := <-found:
		return is
	case <-time.After(time.Second): // the stacks are most needed when a disk hangs
		return false
	}
}

func hasAttachFile(dir string) bool {
	var file unix.Stat_t
	return unix.Lstat(fmt.Sprintf("%s/.attach_pid%d", dir, os.Getpid()), &file) == nil &&
		(file.Uid == 0 || int(file.Uid) == os.Geteuid()) && time.Since(time.Unix(file.Mtim.Unix())).Abs() < time.Minute
}

// dumpStacks writes the stacks of all goroutines after the first lines of a JVM's thread dump.
func dumpStacks(w io.Writer, version string) {
	var text bytes.Buffer // one write: log lines must not come in between
	fmt.Fprintf(&text, "%s\nFull thread dump gojn journalnode %s (%s, %d goroutines):\n\n", time.Now().Format(time.DateTime), version,
		runtime.Version(), runtime.NumGoroutine())
	_ = pprof.Lookup("goroutine").WriteTo(&text, 2) // as after a panic
	_, _ = w.Write(append(text.Bytes(), '\n'))
}
