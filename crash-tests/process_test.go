package crashtests

import (
	"encoding/binary"
	"io/fs"
	"os"
	"strings"
	"sync"
	"syscall"

	"gojn/storage"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
)

// A process wraps a file system and tracks open files, so that a simulated exit can close them and release their locks.
type process struct {
	vfs.FS
	mu             sync.Mutex
	open           map[*processFile]bool
	failingCreates int // number of upcoming creations of .tmp files that fail with ENOSPC
}

type processFile struct {
	vfs.File
	p *process
}

func newProcess(fsys vfs.FS) *process { return &process{FS: fsys, open: map[*processFile]bool{}} }

func (p *process) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if p.failingCreates > 0 && flag&os.O_CREATE != 0 && strings.HasSuffix(name, ".tmp") {
		p.failingCreates--
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.ENOSPC}
	}
	f, err := p.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	pf := &processFile{File: f, p: p}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open[pf] = true
	return pf, nil
}

func (f *processFile) Close() error {
	f.p.mu.Lock()
	delete(f.p.open, f)
	f.p.mu.Unlock()
	return f.File.Close()
}

// die closes all files of the process.
func (p *process) die() {
	p.mu.Lock()
	files := p.open
	p.open = map[*processFile]bool{}
	p.mu.Unlock()
	for f := range files {
		_ = f.File.Close() // A killed process sees no errors.
	}
}

// frames returns valid encoded transactions from first to last, each with a body of size bytes. Each body is derived
// from the txid and size.
func frames(first, last storage.TxID, size int) []byte {
	out := make([]byte, 0, int(last-first+1)*(frameHead+size+4))
	body := make([]byte, size)
	for tx := first; tx <= last; tx++ {
		for i := range body {
			body[i] = byte(int(tx)*31+size*7+i*13) | 1
		}
		out = frame.Append(out, 3, tx, body)
	}
	return out
}

const (
	frameHead = 1 + 4 + 8 // opcode, length, txid
	headerLen = 8
)

// header returns the eight-byte header of a segment file.
func header(layoutVersion int32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(layoutVersion)), 0)
}

// segmentBytes returns the contents of a segment file without padding.
func segmentBytes(first, last storage.TxID, size int) []byte {
	return append(header(layout), frames(first, last, size)...)
}
