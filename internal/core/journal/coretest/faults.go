package coretest

import (
	"context"
	"sync/atomic"
	"syscall"

	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// Gate lets a test hold one operation: the operation closes Arrived and waits until Open is closed.
type Gate struct {
	Armed   atomic.Bool
	Arrived chan struct{}
	Open    chan struct{}
}

// NewGate returns a gate that lets everything pass until it is armed.
func NewGate() *Gate { return &Gate{Arrived: make(chan struct{}), Open: make(chan struct{})} }

// Pass holds the first caller after arming.
func (g *Gate) Pass() {
	if g.Armed.CompareAndSwap(true, false) {
		close(g.Arrived)
		<-g.Open
	}
}

// Fault fails the operations that match once armed.
type Fault struct {
	Armed bool
	Match func(op vfs.Op) bool
}

// Hook is for vfs.Inject.
func (f *Fault) Hook(op vfs.Op) error {
	if f.Armed && f.Match(op) {
		return syscall.EIO
	}
	return nil
}

// Peers are the other nodes.
type Peers struct {
	Promised error // what NothingPromised answers
	Unheard  error // what HighestPromise answers
	Highest  storage.Epoch
	Asked    int
	URLs     []string
	Meantime func() // happens while they are asked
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
