package migration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// A swapState is a state in which the node that created a journal (the maker) hands it to another node (the taker). The
// state's name is also the journal ID.
type swapState struct {
	name, why        string
	build            string // script that creates the state; see swapJournal.do
	edit             func(root string, j *swapJournal) error
	work             string // script that runs on the taker after the queries
	clusterID        string // overrides the default cluster ID
	load             bool   // whether a writer runs until the maker is killed
	nondeterministic bool   // nondeterministic; compare only runs that start from the same directory
	like             string // name of the state to compare with, if not this one
	newest           int64  // newest segment according to other nodes; if 0, use this node's response
	// lacksPromise is set if a Java JournalNode leaves no promise in this state, so that gojn treats the journal as
	// wiped and rejects newEpoch.
	lacksPromise bool
	// refused is set if the Java JournalNode refuses this state, whichever node created it. The value specifies what
	// gojn does.
	refused refusal
	// diffsAsTaker and diffsAsMaker list the expected differences from the all-Java run when gojn is the taker or the
	// maker. Each maps a query label or file name to a substring of the differing result.
	diffsAsTaker, diffsAsMaker map[string]string
}

// A refusal specifies what gojn does with a directory that the Java JournalNode refuses.
type refusal string

const (
	javaServes     refusal = ""
	bothRefuse     refusal = "refuses too"
	onlyGojnServes refusal = "serves"
)

// namespace returns the namespace information that a NameNode of the release would send.
func (s swapState) namespace(release hadoop.Release) wire.Namespace {
	ns := nodeset.Hadoop34Namespace
	if release.Layout == nodeset.Namespace.LayoutVersion {
		ns = nodeset.Namespace
	}
	ns.LayoutVersion = release.Layout
	if s.clusterID != "" {
		ns.ClusterID = s.clusterID
	}
	return ns
}

const (
	// recoverAndWrite completes a recovery, writes a finalized segment, and leaves another segment open.
	recoverAndWrite = "recover; start; write 3; finalize; start; write 2; commit"

	// swapSource is the journal that recoveries fetch from.
	swapSource = "source"

	twoSegmentsScript = "format; epoch; start; write 3; finalize; start; write 2; "
	swapUpgraded      = twoSegmentsScript + "preupgrade; upgrade 1600000000000; "
	upgradeAll        = "recover; preupgrade; upgrade 1600000000000; finalizeupgrade"
)

// swapStates returns all states to test on a release.
func swapStates(release hadoop.Release) []swapState {
	states := slices.Concat(
		swapSegments(release), swapRecoveries(), swapUpgrades(release), swapVersions(), swapLeftovers())
	// The nodes of these releases refuse to format over existing edits, and their protocol has no force flag.
	if release.Version == hadoop.Hadoop2102.Version || release.Version == hadoop.Hadoop314.Version {
		states = slices.DeleteFunc(states, func(s swapState) bool { return strings.HasPrefix(s.work, "reformat") })
	}
	for i := range states {
		if states[i].work == "" {
			states[i].work = recoverAndWrite
		}
	}
	return states
}

// swapSegments returns the states that differ in their segments, epochs, and committed txid.
func swapSegments(release hadoop.Release) []swapState {
	var lengthCounts map[string]string // 2.7 accepts any transaction of the declared length, even if it ends in padding.
	if release.Version == hadoop.Hadoop277.Version {
		lengthCounts = map[string]string{"taken manifest": "startTxId:4 endTxId:5", "taken prepare": "endTxId:5"}
	}
	return []swapState{
		{name: "formatted", why: "nothing but a format", build: "format", lacksPromise: true},
		{name: "promised", why: "a promise and no segment", build: "format; epoch; epoch"},
		{name: "finalized", why: "no open segment", build: "format; epoch; start; write 3; finalize"},
		{name: "in-progress", why: "an open segment", build: twoSegmentsScript},
		{name: "committed", why: "an open segment, all of it known as committed", build: twoSegmentsScript + "commit"},
		{name: "empty-segment", why: "an open segment without a transaction",
			build: "format; epoch; start; write 3; finalize; start"},
		{name: "one-transaction", why: "a segment that may be started over", build: "format; epoch; start; write 1",
			work: "restart; write 3; finalize; start; write 2"},
		{name: "two-open", why: "a segment that its writer left, and the next one",
			build: "format; epoch; start; write 3; epoch; start; write 2",
			// Java's getEditLogManifest fails. gojn lists the finalized segments and the newest open one.
			diffsAsTaker: map[string]string{"taken manifest": "startTxId:4 endTxId:5", "taken body 4": "inprogress"},
			diffsAsMaker: map[string]string{"back manifest": "startTxId:9 endTxId:10", "back body 4": "5: ", "back body 6": "8: ",
				"back body 9": "inprogress"}},
		{name: "purged", why: "segments were purged", build: twoSegmentsScript + "finalize; start; write 4; purge 4"},
		{name: "discarded", why: "segments were discarded, and written again", build: twoSegmentsScript +
			"finalize; start; write 4; discard 4; epoch; start; write 1"},
		{name: "new-promise", why: "a writer's promise without its segment", build: twoSegmentsScript + "epoch"},
		{name: "large", why: "batches and padding beyond a MiB",
			build: "format; epoch; start; write 1; write 12000; write 3000; finalize; start; write 1; write 14000"},
		{name: "under-load", why: "kill -9 between and in the calls of a busy writer",
			build: "format; epoch; start; write 1", load: true, nondeterministic: true},
		{name: "torn", why: "the first half of a transaction at the end, and padding", build: twoSegmentsScript,
			work: "accept 10 source; finalize; start; write 3; finalize; start; write 2; commit",
			edit: func(root string, _ *swapJournal) error {
				return overwrite(root+"/current/"+inProgressName(4), nodeset.Mkdirs(4, 2), nodeset.Mkdirs(6, 1)[:40])
			}, diffsAsTaker: lengthCounts},
	}
}

// swapRecoveries returns the states of unfinished recoveries. The segment that starts at txid 4 has two transactions in
// these journals and seven in the journal "source".
func swapRecoveries() []swapState {
	halfDone := twoSegmentsScript + "keep; accept 10 source"
	// Java completes interrupted recoveries only in prepareRecovery. gojn also does so when it opens the journal.
	completed := map[string]string{"taken manifest": "startTxId:4 endTxId:10", "taken body 4": "inprogress"}
	completedAlone := map[string]string{
		"taken manifest": "startTxId:4 endTxId:10", "taken body 4": "inprogress", "taken new epoch": "lastSegmentTxId:4",
	}
	download := func(root string) string { return root + "/current/" + inProgressName(4) + ".epoch=2" }
	return []swapState{
		{name: swapSource, why: "the source of recoveries", build: "format; epoch; start; write 3; finalize; start; write 7",
			work: ";"},
		{name: "accepted", why: "a recovery record of what is here", build: twoSegmentsScript + "accept 5 source"},
		{name: "downloaded", why: "a recovery record of what was fetched", build: twoSegmentsScript + "accept 10 source"},
		{name: "half-done", why: "a recovery record, and the fetched segment not renamed", build: halfDone,
			edit: func(root string, j *swapJournal) error {
				open := root + "/current/" + inProgressName(4)
				return errors.Join(os.Rename(open, download(root)), os.WriteFile(open, j.kept, 0o644))
			}, diffsAsTaker: completed},
		{name: "half-done-alone", why: "the same, and nothing was here before", build: halfDone, newest: 4,
			edit: func(root string, _ *swapJournal) error {
				return os.Rename(root+"/current/"+inProgressName(4), download(root))
			}, diffsAsTaker: completedAlone},
		{name: "cut-download", why: "a fetched segment, cut, without a record", build: twoSegmentsScript + "epoch",
			edit: func(root string, _ *swapJournal) error {
				return os.WriteFile(download(root), []byte("\xff\xff\xff\xc1\x00\x00\x00\x00\x03\x00"), 0o644)
			}},
		{name: "temporaries", why: "what writes that were cut off have left beside their files",
			build: twoSegmentsScript + "accept 5 source",
			edit: func(root string, _ *swapJournal) error {
				var errs []error
				for _, name := range []string{"last-promised-epoch.tmp", "last-writer-epoch.tmp", "paxos/4.tmp", "paxos/9.tmp"} {
					errs = append(errs, os.WriteFile(root+"/current/"+name, []byte("9"), 0o644))
				}
				return errors.Join(errs...)
			}},
	}
}

// swapUpgrades returns the states after each step of an upgrade, rollback, or finalization, whether completed or
// interrupted.
func swapUpgrades(release hadoop.Release) []swapState {
	const promisedFile, writerFile = "current/last-promised-epoch", "current/last-writer-epoch"
	// A Java node forgets the promises that it had not carried over yet, and begins again with epoch 1.
	promiseFound := map[string]string{
		"taken state": "Epoch:1", "taken prepare": "lastWriterEpoch:1 lastCommittedTxId:3", "back state": "Epoch:2",
		"back prepare": "lastWriterEpoch:2", promisedFile: "is 3, not 2", writerFile: "is 3, not 2",
	}
	move := func(root string, pairs ...string) error {
		for i := 0; i < len(pairs); i += 2 {
			if err := os.Rename(filepath.Join(root, pairs[i]), filepath.Join(root, pairs[i+1])); err != nil {
				return err
			}
		}
		return nil
	}
	remove := func(root string, names ...string) error {
		for _, name := range names {
			if err := os.RemoveAll(filepath.Join(root, "current", name)); err != nil {
				return err
			}
		}
		return nil
	}
	var noPaxosDir refusal // 2.7 does not create a missing paxos/ directory.
	if release.Version == hadoop.Hadoop277.Version {
		noPaxosDir = onlyGojnServes
	}
	return []swapState{
		{name: "pre-upgraded", why: "doPreUpgrade was done", build: twoSegmentsScript + "preupgrade"},
		{name: "pre-upgrade-cut", why: "of doPreUpgrade, only the first rename was done", build: twoSegmentsScript + "preupgrade",
			edit: func(root string, _ *swapJournal) error { return os.RemoveAll(root + "/current") }},
		{name: "upgraded", why: "doUpgrade was done", build: swapUpgraded},
		{name: "upgraded-then-finalized", why: "doUpgrade was done, the taker ends it", build: swapUpgraded,
			work: recoverAndWrite + "; finalizeupgrade"},
		{name: "upgraded-then-rolled-back", why: "doUpgrade was done, the taker rolls back",
			build: swapUpgraded, work: "rollback",
			diffsAsTaker: map[string]string{"back state": "Epoch:2", promisedFile: "is 3, not 2", writerFile: "is 3, not 2"}},
		{name: "upgrade-cut", why: "of our doUpgrade, the rename was not done", build: swapUpgraded,
			edit: func(root string, _ *swapJournal) error { return move(root, "previous", "previous.tmp") }},
		{name: "upgrade-cut-as-java", why: "of Java's doUpgrade, only VERSION was written", build: swapUpgraded,
			edit: func(root string, _ *swapJournal) error {
				return errors.Join(move(root, "previous", "previous.tmp"),
					remove(root, "last-promised-epoch", "last-writer-epoch", "committed-txid", "paxos"))
			}, diffsAsTaker: promiseFound, refused: noPaxosDir},
		{name: "upgrade-cut-before-epochs", why: "of Java's doUpgrade, all but the epochs was done", build: swapUpgraded,
			edit: func(root string, _ *swapJournal) error {
				return remove(root, "last-promised-epoch", "last-writer-epoch", "committed-txid")
			}, diffsAsTaker: promiseFound},
		{name: "upgrade-finalized", why: "doFinalize was done", build: swapUpgraded + "finalizeupgrade"},
		{name: "finalize-cut", why: "of doFinalize, the deletion was not done", build: swapUpgraded,
			edit: func(root string, _ *swapJournal) error { return move(root, "previous", "finalized.tmp") }},
		{name: "rolled-back", why: "doRollback was done", build: swapUpgraded + "epoch; start; write 2; finalize; rollback",
			diffsAsMaker: map[string]string{"taken state": "Epoch:2", "back state": "Epoch:3", "back prepare": "lastWriterEpoch:3",
				promisedFile: "is 4, not 3", writerFile: "is 4, not 3"}},
		{name: "rollback-cut-early", why: "of doRollback, the first rename was done", build: swapUpgraded,
			edit: func(root string, _ *swapJournal) error { return move(root, "current", "removed.tmp") }},
		{name: "rollback-cut-late", why: "of doRollback, the deletion was not done", build: swapUpgraded,
			edit: func(root string, j *swapJournal) error {
				j.ns.CTime = nodeset.Namespace.CTime
				return move(root, "current", "removed.tmp", "previous", "current")
			}},
	}
}

// overwrite finds the first occurrence of behind in the named file and overwrites the following bytes with more.
func overwrite(name string, behind, more []byte) error {
	data, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	at := strings.Index(string(data), string(behind))
	if at < 0 {
		return fmt.Errorf("%s has other transactions", name)
	}
	copy(data[at+len(behind):], more)
	return os.WriteFile(name, data, 0o644)
}
