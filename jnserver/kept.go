package jnserver

import (
	"path"
	"slices"

	"gojn/jnserver/journal"
)

// freeKept makes room in an edits directory at the cost of the prepared files and the formats' copies of any of its journals.
func (n *Node) freeKept(dir string) bool {
	return slices.ContainsFunc(n.allJournals(), func(j *journal.Journal) bool {
		return path.Dir(j.Snapshot().Root) == path.Clean(dir) && j.FreeKept()
	})
}
