package jnserver

import (
	"fmt"
)

// An AuditRecord describes a call that can remove or replace edits or the promised epoch: a format, discard, purge,
// upgrade step, rollback, or acceptRecovery.
type AuditRecord struct {
	Op        string
	User      string // the client's user name (unverified without Kerberos), or LockOwner() for this process
	Client    string // the client's address and port, or "" for this process
	JournalID string
	Detail    string // the arguments of the request
	Before    string // the journal's state before the call
	After     string // the journal's state after the call
	Err       error  // nil if the call succeeded
}

// audit calls run and returns its error. It passes a record to Config.Audit whether or not run succeeds.
func (n *Node) audit(c call, op, detail string, run func() error) error {
	record := AuditRecord{Op: op, JournalID: c.journal.ID(), Detail: detail, Before: describeJournal(c.journal)}
	if c.Call == nil {
		record.User = LockOwner()
	} else {
		record.User = c.User()
		record.Client = c.RemoteAddr().String()
	}
	record.Err = run()
	if n.cfg.Audit != nil {
		record.After = describeJournal(c.journal)
		n.cfg.Audit(record)
	}
	return record.Err
}

func describeJournal(j *Journal) string {
	s := j.Snapshot()
	if !s.Formatted() {
		return "not formatted"
	}
	segments := "no segments"
	if n := len(s.Segments); n > 0 {
		segments = fmt.Sprintf("%d segments %s..%s", n, s.Segments[0].Name, s.Segments[n-1].Name)
		if n == 1 {
			segments = "1 segment " + s.Segments[0].Name
		}
	}
	return fmt.Sprintf("%s, promised %d, writer %d, committed %s, highest %d, %s",
		s.Info, s.Promised, s.Writer, s.CommittedTxID(), s.Highest, segments)
}
