// Package fault lists the problems that a journal can have on a node, together with their effects on the NameNodes and
// their remedies. The /health and /in-quorum endpoints, the web UI, the metrics and the commands all use this list.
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

// A Kind identifies a type of fault. The table in kinds.go gives the effect and remedy of each kind.
type Kind string

// An Effect is the severity of a fault for the NameNodes. Each effect implies the lower ones.
type Effect int

const (
	// Minor means that the fault does not prevent any write, roll or failover.
	Minor Effect = iota
	// Doubtful means that the next roll or failover may fail on the node, so it must not be relied on when another node
	// is to be stopped.
	Doubtful
	// Unfit means that the node cannot take part in a failover. It is in the quorum only while it has the writer's
	// segment open.
	Unfit
	// Out means that the next write or roll fails on the node.
	Out
)

// A Remedy is a command to run on the node's machine, with a note for the operator. In the table of kinds, {dir} stands
// for the journal's directory, {edits} for its parent, and {journal} for the journal's name.
type Remedy struct {
	Command, Note string
	// Stopped is set if the node must be stopped before the command, and started after it.
	Stopped bool
}

type kindInfo struct {
	kind    Kind
	effect  Effect
	summary string
	remedy  Remedy
}

// lookup returns the index and the entry of k in the table. An unknown kind, such as one from a newer release, sorts
// last and has the effect Doubtful.
func (k Kind) lookup() (int, kindInfo) {
	if i := slices.IndexFunc(kindTable, func(r kindInfo) bool { return r.kind == k }); i >= 0 {
		return i, kindTable[i]
	}
	return len(kindTable), kindInfo{k, Doubtful, string(k), runCheck}
}

// Summary describes the kind in a few words.
func (k Kind) Summary() string {
	_, r := k.lookup()
	return r.summary
}

// A Fault is a problem with a journal on a node. It implements error, so that its kind can be recovered after it has
// been returned or wrapped.
type Fault struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text"`

	cause error
}

func (f Fault) Error() string { return f.Text }

func (f Fault) Unwrap() error { return f.cause }

// Errorf returns a fault of kind k whose text is formatted as by fmt.Errorf.
func (k Kind) Errorf(format string, args ...any) Fault {
	err := fmt.Errorf(format, args...)
	return Fault{Kind: k, Text: err.Error(), cause: err}
}

// Remedy returns the remedy for f, with its placeholders filled in for the journal in dir. For some kinds the Command
// is empty.
func (f Fault) Remedy(dir string) Remedy {
	_, r := f.Kind.lookup()
	fill := strings.NewReplacer("{dir}", shell.Quote(dir), "{edits}", shell.Quote(path.Dir(dir)),
		"{journal}", shell.Quote(path.Base(dir)))
	return Remedy{fill.Replace(r.remedy.Command), fill.Replace(r.remedy.Note), r.remedy.Stopped}
}

// WithRemedy returns a copy of f with the remedy for the journal in dir appended to its text. The remedy ignores the
// state of the other nodes, so use it where that state is unknown, such as in an exception sent to a client.
func (f Fault) WithRemedy(dir string) Fault {
	switch r := f.Remedy(dir); {
	case r.Stopped:
		f.Text += strings.TrimSuffix("; "+StopSafely+" and run "+shell.Cite(r.Command)+" "+r.Note, " ")
	case r.Command == runCheck.Command:
		f.Text += "; run " + shell.Cite(r.Command) + " " + r.Note
	default:
		f.Text += "; " + r.Note
	}
	return f
}

// Compare compares faults by the order in which an operator should fix them.
func Compare(a, b Fault) int {
	i, _ := a.Kind.lookup()
	j, _ := b.Kind.lookup()
	return cmp.Compare(i, j)
}

// A List holds the faults of a journal on one node, sorted by [Compare].
type List []Fault

// With returns l with err added as a fault of the given kind. If err wraps a Fault, that fault's kind takes precedence.
// With returns l unchanged if err is nil, or if its text is empty or already listed.
func (l List) With(kind Kind, err error) List {
	if err == nil || err.Error() == "" || slices.ContainsFunc(l, func(f Fault) bool { return f.Text == err.Error() }) {
		return l
	}
	f, _ := errors.AsType[Fault](err)
	l = append(slices.Clip(l), Fault{Kind: cmp.Or(f.Kind, kind), Text: err.Error()})
	slices.SortStableFunc(l, Compare)
	return l
}

// First returns the first fault whose effect is at least as severe as the given one.
func (l List) First(least Effect) (Fault, bool) {
	for _, f := range l {
		if _, r := f.Kind.lookup(); r.effect >= least {
			return f, true
		}
	}
	return Fault{}, false
}

// Find returns the first fault that has one of the given kinds.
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

// KindOfReadError classifies an error from reading a journal or one of its metadata files.
func KindOfReadError(err error) Kind {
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
	accessErrorPattern = regexp.MustCompile(`(?i)permission denied|already locked|not writable`)
	diskErrorPattern   = regexp.MustCompile(`(?i)read-only file system|input/output error|disk does not answer`)
)

// KindOfReadErrorText is like KindOfReadError, but classifies the text of an error, which is all that a Java JournalNode sends.
func KindOfReadErrorText(text string) Kind {
	switch {
	case accessErrorPattern.MatchString(text):
		return NoAccess
	case diskErrorPattern.MatchString(text):
		return DiskFails
	}
	return Unreadable
}
