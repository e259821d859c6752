package crashtests

// rewriteScenarios returns scenarios in which a writer continues during or just after a restarted node's rewrite of its
// last segment.
func rewriteScenarios() []scenario {
	finalized := steps(oneFinal(), []step{finalize(4, 6)})
	lagging := steps(oneFinal(), []step{setCommitted(9), write(4, 7, 9, small)})
	return []scenario{
		{"a recovery after the rewrite", lagging, []step{kill(), prepare(4)}},
		{"a roll during the rewrite", oneFinal(), []step{slowStart(start(8), write(8, 8, 9, small)), finalize(8, 9)}},
		{"an empty segment during the rewrite", lagging, []step{slowStart(start(10)), newEpoch(2), prepare(4), finalize(4, 9)}},
		{"two rolls during the rewrite of a finalized one", finalized,
			[]step{slowStart(start(7), write(7, 7, 8, small), finalize(7, 8), start(9)), write(9, 9, 9, small)}},
		{"a takeover during the rewrite", oneFinal(),
			[]step{slowStart(start(8), write(8, 8, 9, small), newEpoch(2), prepare(8), accept(8, 10, true, 30)), finalize(8, 10)}},
	}
}

// slowStart is like kill, but delays the new process's rewrite of its last segment until the given steps have run.
// Those steps must not wait for the rewrite. They are omitted when the step is retried after a fault.
func slowStart(meanwhile ...step) step {
	return step{kill().name, func(w *world) error {
		if w.startedSlowly {
			return w.kill()
		}
		w.rewritePending, w.startedSlowly = true, true
		rewrite, err := w.collectTasks(w.kill)
		if err == nil {
			err = w.run(meanwhile)
		}
		rewrite()
		w.rewritePending = false
		return err
	}}
}
