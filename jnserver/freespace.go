package jnserver

import "path"

// freeExpendableFiles tries to free space in the edits directory dir, and reports whether it deleted anything. It may
// delete expendable files of any journal there: a file preallocated for the next segment, or part of the backup copy
// that gojn keeps when a journal is reformatted.
func (n *Node) freeExpendableFiles(dir string) bool {
	for _, j := range n.allJournals(AllJournals) {
		if path.Dir(j.Snapshot().Root) != path.Clean(dir) {
			continue
		}
		freed := j.FreeKept()
		if freed {
			return true
		}
	}
	return false
}
