package jnserver

import (
	"path"
	"slices"

	"gojn/jnserver/journal"
)

// freeKept makes room in an edits directory at the cost of what a format has kept of any of its journals.
func (n *Node) freeKept(dir string) bool {
	return slices.ContainsFunc(n.Journals(), func(j *journal.Journal) bool {
		return path.Dir(j.Snapshot().Root) == path.Clean(dir) && j.FreeKept()
	})
}
