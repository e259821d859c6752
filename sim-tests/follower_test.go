package simtests

import "gojn/sim-tests/history"

// followers is what the commands that read the open segment have taken.
type followers struct{}

// backUp is the step Backup.
func (w *world) backUp(history.Step) string { return skipped }

// follow is the step Follow.
func (w *world) follow(history.Step) string { return skipped }

// checkFollowers is called when the faults have stopped and a NameNode has written.
func (w *world) checkFollowers() {}
