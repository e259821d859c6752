package main

import (
	"fmt"
	"io"
	"os"
	"time"

	"gojn/internal/admin/edits"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"
)

// progress returns a function that draws a progress bar on standard error, if that is a terminal. The bar disappears
// when done reaches total, and a later call starts a new bar. The function is not safe for concurrent use.
func (t *tool) progress(what string) func(done, total int) {
	out := t.App.ErrWriter
	if !isTerminal(out) {
		return func(int, int) {}
	}
	var bar *progressbar.ProgressBar
	return func(done, total int) {
		if bar == nil && done < total {
			bar = progressbar.NewOptions(total, progressbar.OptionSetWriter(out), progressbar.OptionSetDescription(what),
				progressbar.OptionShowCount(), progressbar.OptionSetWidth(20), progressbar.OptionSetRenderBlankState(true),
				progressbar.OptionThrottle(100*time.Millisecond), progressbar.OptionClearOnFinish())
		}
		switch {
		case done < total:
			_ = bar.Set(done)
		case bar != nil:
			_ = bar.Finish()
			bar = nil
		}
	}
}

func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// A readProgress shows on a terminal which segment a command is reading. The command writes its output through it, so that
// the line is erased first. A progress bar would start again after each such interruption.
type readProgress struct {
	output, terminal io.Writer
	// outputIsFile is set if the output cannot appear on the terminal, as it can through a pipe.
	outputIsFile bool
	shown        bool
}

// showReadProgress makes s report its progress, if standard error is a terminal. The caller must call erase at the end.
func (t *tool) showReadProgress(s *edits.Selection) *readProgress {
	p := &readProgress{output: t.App.Writer, terminal: t.App.ErrWriter}
	if file, ok := p.output.(*os.File); ok {
		info, err := file.Stat()
		p.outputIsFile = err == nil && info.Mode().IsRegular()
	}
	if isTerminal(p.terminal) && !t.Bool("follow") {
		s.OnSegment = p.show
	}
	return p
}

// eraseLine is the control sequence that erases from the cursor to the end of its line.
const eraseLine = "\x1b[K"

// show leaves the cursor at the start of the line, so that the output of a later command in a pipeline overwrites the text.
func (p *readProgress) show(number, total int) {
	fmt.Fprintf(p.terminal, "reading segment %d of %d%s\r", number, total, eraseLine)
	p.shown = true
}

func (p *readProgress) erase() {
	if p.shown {
		fmt.Fprint(p.terminal, eraseLine)
		p.shown = false
	}
}

func (p *readProgress) Write(b []byte) (int, error) {
	if !p.outputIsFile {
		p.erase()
	}
	return p.output.Write(b)
}
