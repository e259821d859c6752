package logging

import (
	"io"
	"sync"
	"time"
)

const (
	// maxWaiting is how many bytes of lines wait for a disk that is slow, hangs or is full.
	maxWaiting = 4 << 20
	// retryInterval is how long the queue waits after an error.
	retryInterval = time.Second
	// closeTimeout is how long the last lines may take: a stop of the node has taken up to 4.5 s of its five by then.
	closeTimeout = 500 * time.Millisecond
)

// queue writes lines in the background, so that no caller of Write waits for w. Once too many wait it drops lines until w has taken
// those, and adds a line with their number.
type queue struct {
	w       io.Writer
	failed  func(error)            // called when writing begins to fail
	dropped func(lines int) []byte // makes the line about those that were dropped

	mu      sync.Mutex
	waiting []byte
	lost    int

	more chan struct{} // has an element if lines wait
	end  chan struct{} // closed by close
	done chan struct{} // closed after the last line
}

func newQueue(w io.Writer, failed func(error), dropped func(lines int) []byte) *queue {
	q := &queue{w: w, failed: failed, dropped: dropped, more: make(chan struct{}, 1), end: make(chan struct{}), done: make(chan struct{})}
	go q.run()
	return q
}

// Write takes a whole line, or several. It never fails.
func (q *queue) Write(lines []byte) (int, error) {
	q.mu.Lock()
	if q.lost > 0 || len(q.waiting) > 0 && len(q.waiting)+len(lines) > maxWaiting {
		q.lost++
	} else {
		q.waiting = append(q.waiting, lines...)
	}
	q.mu.Unlock()
	select {
	case q.more <- struct{}{}:
	default:
	}
	return len(lines), nil
}

// take returns the lines that wait.
func (q *queue) take() []byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines := q.waiting
	if q.lost > 0 {
		lines = append(lines, q.dropped(q.lost)...)
	}
	q.waiting, q.lost = nil, 0
	return lines
}

func (q *queue) run() {
	defer close(q.done)
	if file, ok := q.w.(*fileWriter); ok {
		_, _ = file.prepare() // as in log4j the file exists before its first line, which reports any error
		defer file.close()
	}
	for ended := false; !ended; {
		select {
		case <-q.more:
		case <-q.end:
			ended = true
		}
		q.writeAll(q.take())
	}
}

// writeAll tries until everything is written. After the end it tries once more.
func (q *queue) writeAll(lines []byte) {
	failing := false
	for ended := false; len(lines) > 0; {
		n, err := q.w.Write(lines)
		lines = lines[n:]
		if err != nil && !failing {
			failing = true
			q.failed(err)
		}
		if err == nil || ended {
			return
		}
		select {
		case <-time.After(retryInterval):
		case <-q.end:
			ended = true
		}
	}
}

// close returns when all lines are written, or cannot be.
func (q *queue) close() {
	close(q.end)
	select {
	case <-q.done:
	case <-time.After(closeTimeout):
	}
}
