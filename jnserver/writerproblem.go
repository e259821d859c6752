package jnserver

import (
	"gojn/jnserver/journal"
	"gojn/storage"
)

// A writerProblem records that a NameNode's attempt to write was refused for a reason that an operator must fix.
// Exactly one of the fields after text is set.
type writerProblem struct {
	text string
	// fileErr is a file or lock error. The problem is resolved when a segment is started or written, or when a test
	// write by Inspect succeeds.
	fileErr error
	// unformatted is set if the journal was not formatted. Formatting it resolves the problem.
	unformatted bool
	// foreign is set if the NameNode belongs to another cluster. The problem is resolved when a NameNode of the
	// journal's own cluster obtains an epoch or writes, or when the journal's namespace changes.
	foreign *foreignWriter
}

// A foreignWriter is a NameNode whose newEpoch call was refused because it belongs to a different cluster than the
// journal. The other nodes may still let it become active. This node then accepts its segments, because only newEpoch
// checks the cluster, but cannot take part in that cluster's failovers.
type foreignWriter struct {
	host      string
	epoch     storage.Epoch
	localInfo storage.StorageInfo // the journal's storage info at the time of the refusal
	// writtenSince is set once any NameNode has started or written a segment after the refusal.
	writtenSince bool
}

// persists reports whether the problem is still unresolved, given the journal's state and the host of its most recent
// writer. It returns false if p is nil.
func (p *writerProblem) persists(s *journal.Snapshot, writer string) bool {
	switch {
	case p == nil:
		return false
	case p.unformatted:
		return !s.Formatted()
	case p.foreign != nil:
		f := p.foreign
		// If a different NameNode has written since, the refused NameNode is misconfigured, not this node.
		otherWriterActive := f.writtenSince && (s.Writer < f.epoch || writer != f.host)
		return !otherWriterActive && s.Info.Namespace() == f.localInfo.Namespace()
	}
	return true
}

// recordWrite records that a segment was started or written, which resolves any problem except a cluster mismatch.
func (s *writerState) recordWrite() {
	s.problem = nil
	if s.clusterMismatch != nil {
		s.clusterMismatch.foreign.writtenSince = true
	}
}
