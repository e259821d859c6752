package jnserver

import (
	"gojn/internal/core/storage"
	"gojn/jnserver/journal"
)

// writerProblem is a refusal of a writer whose cause an operator has to remove. Of path, unformatted and foreign one is set.
type writerProblem struct {
	text string
	// path is the error of a file or of the lock. It ends when a segment is started or written, or with a trial of Inspect.
	path error
	// unformatted ends when the journal is formatted.
	unformatted bool
	// foreign ends when a NameNode of the journal's own cluster is promised an epoch, or the journal gets another namespace.
	foreign *foreignWriter
}

// foreignWriter is a NameNode that was refused an epoch because it belongs to another cluster than the journal. Only newEpoch says
// which: if the other nodes elect it, this one takes its segments, and can still never vote.
type foreignWriter struct {
	host  string
	epoch storage.Epoch
	own   storage.StorageInfo // of the journal
	// written: a segment was started or written since, by whomever.
	written bool
}

// lasts reports whether the cause is still there, as far as a journal's state shows whose last writer is at that host.
func (p *writerProblem) lasts(s *journal.Snapshot, writer string) bool {
	switch {
	case p == nil:
		return false
	case p.unformatted:
		return !s.Formatted()
	case p.foreign != nil:
		f := p.foreign
		strayed := f.written && (s.Writer < f.epoch || writer != f.host) // it is the NameNode that is in the wrong place
		return !strayed && s.Info.Namespace() == f.own.Namespace()
	}
	return true
}

// written records a segment that was started or written.
func (s *writerState) written() {
	s.problem = nil
	if s.foreign != nil {
		s.foreign.foreign.written = true
	}
}
