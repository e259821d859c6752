package simtests

import "gojn/sim-tests/history"

// repair is the step Repair.
func (w *world) repair(history.Step) string { return skipped }
