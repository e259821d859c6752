// Package fault is the one list of what can be wrong with a journal on a node: the kind, what follows for the NameNodes, and what to do.
// /health, /in-quorum, the page, the metrics and the commands all show it from here.
package fault

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"gojn/internal/base/shell"
)

// Kind is a row of the table in kinds.go.
type Kind string

// Effect is what a fault means to the NameNodes. Each includes those before it.
type Effect int

const (
	// Minor stops no write, roll or failover.
	Minor Effect = iota
	// Doubtful means that the next roll or failover may fail on the node, so no other node may be stopped in its favour.
	Doubtful
	// Unfit means that the node is of no use in a failover. It is in the quorum only while the writer's segment is open there.
	Unfit
	// Out means that the next write or roll fails on the node.
	Out
)

// Remedy is a command for the node's machine. In the table {dir} is the journal's directory, {journal} its name, {edits} its
// parent, and {file} the path of Fault.File.
type Remedy struct {
	Command, Note string
	// Stopped is set if the node must be stopped before the command, and started after it.
	Stopped bool
}

type row struct {
	kind    Kind
	effect  Effect
	summary string
	remedy  Remedy
}

// row returns the kind's place in the table. A kind of a later version comes last, and is not counted on.
func (k Kind) row() (int, row) {
	if i := slices.IndexFunc(table, func(r row) bool { return r.kind == k }); i >= 0 {
		return i, table[i]
	}
	return len(table), row{k, Doubtful, string(k), check}
}

// Summary is the kind in a few words.
func (k Kind) Summary() string {
	_, r := k.row()
	return r.summary
}

// Fault is one thing that is wrong. As an error it keeps its kind on the way from where it is found.
type Fault struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text"`
	// File is the name in current/ that the remedy needs, if it needs one.
	File string `json:"file,omitempty"`

	cause error
}

func (f Fault) Error() string { return f.Text }

func (f Fault) Unwrap() error { return f.cause }

// Errorf returns a fault of that kind.
func (k Kind) Errorf(format string, args ...any) Fault {
	err := fmt.Errorf(format, args...)
	return Fault{Kind: k, Text: err.Error(), cause: err}
}

// Remedy returns the table's remedy for the journal in dir; it has no Command if the table has none.
func (f Fault) Remedy(dir string) Remedy {
	_, r := f.Kind.row()
	fill := strings.NewReplacer("{dir}", shell.Quote(dir), "{edits}", shell.Quote(path.Dir(dir)),
		"{journal}", shell.Quote(path.Base(dir)), "{file}", shell.Quote(path.Join(dir, "current", f.File)))
	return Remedy{fill.Replace(r.remedy.Command), fill.Replace(r.remedy.Note), r.remedy.Stopped}
}

// WithRemedy ends the text with the remedy for the journal in dir, for those who see only this node.
func (f Fault) WithRemedy(dir string) Fault {
	switch r := f.Remedy(dir); {
	case f.Kind == FileRejected || f.Kind == EpochPutIn: // These are released exception texts.
		f.Text += "; stop the node and run " + shell.Cite(r.Command) + " " + r.Note
	case r.Stopped:
		f.Text += strings.TrimSuffix("; "+StopSafely+" and run "+shell.Cite(r.Command)+" "+r.Note, " ")
	case r.Command == check.Command:
		f.Text += "; run " + shell.Cite(r.Command) + " " + r.Note
	default:
		f.Text += "; " + r.Note
	}
	return f
}

// Compare orders faults as an operator puts them right.
func Compare(a, b Fault) int {
	i, _ := a.Kind.row()
	j, _ := b.Kind.row()
	return cmp.Compare(i, j)
}

// List is the faults of a journal on one node, ordered by Compare.
type List []Fault

// With returns the list with an error, unless that is nil or empty or is there. An error that has a kind of its own keeps it.
func (l List) With(kind Kind, err error) List {
	if err == nil || err.Error() == "" || slices.ContainsFunc(l, func(f Fault) bool { return f.Text == err.Error() }) {
		return l
	}
	f, _ := errors.AsType[Fault](err)
	l = append(slices.Clip(l), Fault{Kind: cmp.Or(f.Kind, kind), Text: err.Error(), File: f.File})
	slices.SortStableFunc(l, Compare)
	return l
}

// First returns the first fault with at least that effect.
func (l List) First(least Effect) (Fault, bool) {
	for _, f := range l {
		if _, r := f.Kind.row(); r.effect >= least {
			return f, true
		}
	}
	return Fault{}, false
}

// Find returns the first fault of one of the kinds.
func (l List) Find(kinds ...Kind) (Fault, bool) {
	if i := slices.IndexFunc(l, func(f Fault) bool { return slices.Contains(kinds, f.Kind) }); i >= 0 {
		return l[i], true
	}
	return Fault{}, false
}

// Texts returns the text of each fault.
func (l List) Texts() []string {
	texts := []string{}
	for _, f := range l {
		texts = append(texts, f.Text)
	}
	return texts
}

// OfRead is the kind of an error with which a journal or one of its small files could not be read.
func OfRead(err error) Kind {
	_, ofPath := errors.AsType[*fs.PathError](err)
	switch {
	case errors.Is(err, syscall.EROFS), errors.Is(err, syscall.EIO):
		return DiskFails
	case errors.Is(err, fs.ErrPermission), ofPath && !errors.Is(err, fs.ErrNotExist):
		return NoAccess
	}
	return Unreadable
}

var (
	textOfAccess = regexp.MustCompile(`(?i)permission denied|already locked|not writable`)
	textOfDisk   = regexp.MustCompile(`(?i)read-only file system|input/output error|disk does not answer`)
)

// OfReadText is OfRead for Java's nodes and earlier versions of gojn, which send only a text.
func OfReadText(text string) Kind {
	switch {
	case textOfAccess.MatchString(text):
		return NoAccess
	case textOfDisk.MatchString(text):
		return DiskFails
	}
	return Unreadable
}
