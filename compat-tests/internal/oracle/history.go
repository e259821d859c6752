// Package oracle checks from the outside that a cluster has retained everything it acknowledged. It has its own edit
// log parser and shares no code with the JournalNode.
package oracle

import (
	"os"
	"slices"
	"sync"
)

// A State is one possible state of an Object: either it exists with a path and a mode, or it is gone.
type State struct {
	Path string
	Mode os.FileMode // permission bits
	Gone bool
	// Torn is set if the file's creation was not acknowledged, so that it may hold any prefix of the content.
	Torn bool
}

// An Object is a file or directory created by a client. It has one state if every operation on it was acknowledged, and
// two if the outcome of the last operation is unknown. In that case the client does not touch it again.
type Object struct {
	Dir     bool
	Content []byte // files only
	States  []State
}

// Certain returns the object's state and reports whether it is known.
func (o *Object) Certain() (State, bool) {
	if len(o.States) != 1 {
		return State{}, false
	}
	return o.States[0], true
}

// An Ack is an operation that a NameNode acknowledged, in the terms of Hadoop's edits viewer.
type Ack struct {
	OpCode string // for example "OP_MKDIR"
	Path   string
	Target string // destination of a rename, or decimal mode of a chmod
}

// A History records the clients' operations. It is safe for concurrent use, but each Object belongs to the client that
// added it until all clients have stopped.
type History struct {
	mu      sync.Mutex
	objects []*Object
	acks    []Ack
	began   []int // for each ack, len(acks) when its operation began
	unknown []int // for each operation with an unknown outcome, len(acks) when it began
}

// Add records a new object.
func (l *History) Add(o *Object) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.objects = append(l.objects, o)
}

// Begin returns a mark for the start of an operation, to be passed to [History.AcknowledgeSince] or [History.Unknown].
// The mark is the number of operations acknowledged so far.
func (l *History) Begin() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acks)
}

// AcknowledgeSince records acknowledged operations that began at mark. All operations acknowledged before the mark have
// lower txids.
func (l *History) AcknowledgeSince(mark int, acks ...Ack) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, ack := range acks {
		l.acks, l.began = append(l.acks, ack), append(l.began, mark)
	}
}

// Acknowledge records acknowledged operations whose start time is unknown.
func (l *History) Acknowledge(acks ...Ack) { l.AcknowledgeSince(0, acks...) }

// Unknown records an operation that began at mark and whose outcome the client does not know.
func (l *History) Unknown(mark int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unknown = append(l.unknown, mark)
}

// UnknownSince returns the number of operations with an unknown outcome that began at or after the given mark.
func (l *History) UnknownSince(acknowledged int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for _, mark := range l.unknown {
		if mark >= acknowledged {
			n++
		}
	}
	return n
}

// Counts returns how many operations were acknowledged and how many have an unknown outcome.
func (l *History) Counts() (acknowledged, unknown int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acks), len(l.unknown)
}

// Objects returns a copy of the list of objects.
func (l *History) Objects() []*Object {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.objects)
}

// Acks returns a copy of the list of acknowledged operations.
func (l *History) Acks() []Ack {
	acks, _ := l.acksAndMarks()
	return acks
}

// acksAndMarks returns copies of the acknowledged operations and of their start marks.
func (l *History) acksAndMarks() (acks []Ack, began []int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.acks), slices.Clone(l.began)
}
