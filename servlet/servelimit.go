package servlet

import (
	"context"
	"slices"
	"sync"
)

// downloadLimit bounds the downloads in progress, in total and of each journal: a disk that hangs under one journal must leave
// room for the others. Further downloads wait in the order of their arrival, because a NameNode that is refused in a failover aborts. The
// map holds only journals with a download, so that requests for made-up journals do not make it grow.
type downloadLimit struct {
	mu            sync.Mutex
	total         int
	perJournal    map[string]int
	waiting       []*waitingDownload
	maxTotal      int
	maxPerJournal int
}

type waitingDownload struct {
	jid      string
	admitted chan struct{}
}

func newDownloadLimit(maxTotal, maxPerJournal int) *downloadLimit {
	return &downloadLimit{perJournal: make(map[string]int), maxTotal: maxTotal, maxPerJournal: maxPerJournal}
}

// begin waits until another download of a journal may begin, and calls waits first if that is not at once. It returns false if ctx ends
// before. Each true needs a call of end.
func (l *downloadLimit) begin(ctx context.Context, jid string, waits func()) bool {
	l.mu.Lock()
	if l.take(jid) {
		l.mu.Unlock()
		return true
	}
	w := &waitingDownload{jid, make(chan struct{})}
	l.waiting = append(l.waiting, w)
	l.mu.Unlock()
	waits()
	select {
	case <-w.admitted:
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.Index(l.waiting, w)
	if i >= 0 {
		l.waiting = slices.Delete(l.waiting, i, i+1)
	}
	return i < 0
}

// take counts a download if there is room for it. mu is held.
func (l *downloadLimit) take(jid string) bool {
	if l.total >= l.maxTotal || l.perJournal[jid] >= l.maxPerJournal {
		return false
	}
	l.total++
	l.perJournal[jid]++
	return true
}

func (l *downloadLimit) end(jid string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.total--
	l.perJournal[jid]--
	if l.perJournal[jid] == 0 {
		delete(l.perJournal, jid)
	}
	for i, w := range l.waiting {
		if l.take(w.jid) {
			l.waiting = slices.Delete(l.waiting, i, i+1)
			close(w.admitted)
			return
		}
	}
}

// bufferSize is the size of the buffer for a download that begins now. A large one is faster, and only the first few get it.
func (l *downloadLimit) bufferSize() int64 {
	const few, small = 16, 32 << 10
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.total > few {
		return small
	}
	return chunkSize
}
