package nodetest

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Patience is how long a test waits for what must come; it is no expectation of speed.
const Patience = 60 * time.Second

// Log keeps log lines and lets a test wait for one. It is an io.Writer that takes whole lines and parts of them.
type Log struct {
	mu      sync.Mutex
	part    []byte
	lines   []string
	changed chan struct{} // closed and replaced with each line
}

// NewLog makes an empty log.
func NewLog() *Log { return &Log{changed: make(chan struct{})} }

// Write takes whole lines and parts of them.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.part = append(l.part, p...)
	for {
		i := bytes.IndexByte(l.part, '\n')
		if i < 0 {
			return len(p), nil
		}
		l.lines = append(l.lines, string(l.part[:i]))
		l.part = l.part[i+1:]
		close(l.changed)
		l.changed = make(chan struct{})
	}
}

// Lines are the lines so far.
func (l *Log) Lines() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}

// Text is all lines.
func (l *Log) Text() string { return strings.Join(l.Lines(), "\n") }

// Matching are the lines so far that contain all parts. Those of another process may still be on their way; see Await.
func (l *Log) Matching(parts ...string) []string {
	var found []string
	for _, line := range l.Lines() {
		if !slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(line, p) }) {
			found = append(found, line)
		}
	}
	return found
}

// Await waits until n lines contain all parts, and returns them; nil if stop is closed before.
func (l *Log) Await(t *testing.T, stop <-chan struct{}, n int, parts ...string) []string {
	t.Helper()
	late := time.After(Patience)
	for {
		l.mu.Lock()
		changed := l.changed
		l.mu.Unlock()
		if found := l.Matching(parts...); len(found) >= n {
			return found
		}
		select {
		case <-changed:
		case <-stop:
			if found := l.Matching(parts...); len(found) >= n {
				return found
			}
			return nil
		case <-late:
			t.Fatalf("no %d lines with %q in:\n%s", n, parts, l.Text())
		}
	}
}
