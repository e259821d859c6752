package journaltest

import (
	"context"
	"sync/atomic"
	"syscall"

	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// A Gate lets a test pause one operation. The operation calls Pass, which closes Arrived and blocks until Open is
// closed.
type Gate struct {
	Armed   atomic.Bool
	Arrived chan struct{}
	Open    chan struct{}
}

// NewGate returns a gate that lets everything pass until it is armed.
func NewGate() *Gate { return &Gate{Arrived: make(chan struct{}), Open: make(chan struct{})} }

// Pass blocks the first caller after the gate is armed, until Open is closed. Other callers return immediately.
func (g *Gate) Pass() {
	if g.Armed.CompareAndSwap(true, false) {
		close(g.Arrived)
		<-g.Open
	}
}

// A Fault fails the file operations selected by Match while Armed is set.
type Fault struct {
	Armed bool
	Match func(op memfs.Op) bool
}

// Hook returns EIO if op should fail. Pass it to memfs.Inject.
func (f *Fault) Hook(op memfs.Op) error {
	if f.Armed && f.Match(op) {
		return syscall.EIO
	}
	return nil
}

// Peers is a fake journal.Peers with fixed responses.
type Peers struct {
	Promised error // the error that NothingPromised returns
	Unheard  error // the error that HighestPromise returns
	Highest  storage.Epoch
	Asked    int
	URLs     []string
	Meantime func() // if not nil, called during NothingPromised and HighestPromise
}

// NothingPromised returns Highest and Promised.
func (p *Peers) NothingPromised(context.Context, string) (storage.Epoch, error) {
	p.Asked++
	if p.Meantime != nil {
		p.Meantime()
	}
	return p.Highest, p.Promised
}

// HighestPromise returns Highest and Unheard.
func (p *Peers) HighestPromise(ctx context.Context, jid string) (storage.Epoch, error) {
	highest, _ := p.NothingPromised(ctx, jid)
	return highest, p.Unheard
}

// Sources returns URLs.
func (p *Peers) Sources(context.Context, string, storage.StorageInfo, storage.TxID, storage.TxID) []string {
	return p.URLs
}
