package faultfs

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"

	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// KillBefore wraps fsys so that kill is called just before a chosen operation. If kill returns, the operation proceeds.
//
// A test arms the fault by writing "<kind> <path suffix>" to file, for example "rename /previous". Renames and links
// match on the new path. The file may list several operations separated by ";", which must occur in that order; kill is
// called before the last. Nothing happens while the file is absent, and matching restarts whenever its content changes.
// The file is read directly, not through fsys.
func KillBefore(fsys vfs.FS, file string, kill func()) vfs.FS {
	p := &plan{file: file}
	return memfs.Inject(fsys, func(op memfs.Op) error {
		if p.advance(op) {
			kill()
		}
		return nil
	})
}

// A plan tracks progress through the operations listed in the file given to KillBefore.
type plan struct {
	file string

	mu        sync.Mutex
	text      string
	remaining []string
}

// advance advances the plan if op matches its next step, and reports whether that was the last step.
func (p *plan) advance(op memfs.Op) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	text, err := os.ReadFile(p.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return true // kill now, so that an unreadable plan cannot let the test pass
	}
	if string(text) != p.text {
		p.text = string(text)
		p.remaining = strings.Split(p.text, ";")
	}
	if len(text) == 0 || len(p.remaining) == 0 {
		return false
	}
	kind, end, _ := strings.Cut(strings.TrimSpace(p.remaining[0]), " ")
	name := op.Path
	if op.To != "" {
		name = op.To
	}
	if op.Kind != kind || !strings.HasSuffix(name, end) {
		return false
	}
	p.remaining = p.remaining[1:]
	return len(p.remaining) == 0
}
