// Package crashtests runs journals on a simulated disk that loses unsynced data, fails or hangs, and checks that
// everything the journal has acknowledged survives. The package contains only tests.
//
// `make crash` runs the tests in full. `make test` runs them with -short, which still covers every sync and every power
// cut during a call, but samples the kills, faults, hangs and histories, and uses less padding in segments.
//
// A batch is called lagging if its transactions are already committed on other nodes. A node may acknowledge such a
// batch without syncing it (HDFS-3885).
//
// The harness consists of these files:
//
//   - scenarios_test.go lists short sequences of RPCs, and world_test.go runs them against a journal.
//   - model_test.go, state_test.go and effects_test.go derive the journal's permitted states from the requests and
//     responses.
//   - check_test.go reopens a journal after a power cut, and observe_test.go compares its contents with the model.
//
// The tests are in these files:
//
//   - powercut_test.go, fault_test.go and hang_test.go inject a power cut, an error or a hang at each disk operation.
//   - history_test.go runs random sequences of calls and crashes.
//   - eachsync_test.go skips each sync in turn to show that it is needed.
//   - removals_test.go tries every subset of the unsynced changes of a purge, a discard and a rollback.
//   - addedsegments_test.go covers segment files that an operator adds manually.
//   - javasyncs_test.go shows that the simulation detects what the Java JournalNode can lose.
package crashtests
