package faultfs

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"

	"gojn/storage/vfs"
)

// KillBefore wraps fsys so that kill is called before an operation that a file names. A test writes that file when the time has
// come: "<kind> <end of the path>", for example "rename /previous"; of a rename and a link the new path counts. Of several,
// separated by ";", each must follow the one before, and kill is called before the last. Without the file nothing happens; a file
// with another text starts from the beginning. If kill returns, the operation is done. The file is read outside fsys.
func KillBefore(fsys vfs.FS, file string, kill func()) vfs.FS {
	p := &plan{file: file}
	return vfs.Inject(fsys, func(op vfs.Op) error {
		if p.reached(op) {
			kill()
		}
		return nil
	})
}

// plan is how far the operations have come through the text of the file.
type plan struct {
	file string

	mu   sync.Mutex
	text string
	left []string
}

// reached reports whether op is the last operation of the plan.
func (p *plan) reached(op vfs.Op) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	text, err := os.ReadFile(p.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return true // the test must not pass because its plan could not be read
	}
	if string(text) != p.text {
		p.text, p.left = string(text), strings.Split(string(text), ";")
	}
	if len(text) == 0 || len(p.left) == 0 {
		return false
	}
	kind, end, _ := strings.Cut(strings.TrimSpace(p.left[0]), " ")
	name := op.Path
	if op.To != "" {
		name = op.To
	}
	if op.Kind != kind || !strings.HasSuffix(name, end) {
		return false
	}
	p.left = p.left[1:]
	return len(p.left) == 0
}
