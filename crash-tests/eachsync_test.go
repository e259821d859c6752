package crashtests

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestEachSyncIsNeeded: if any one sync is skipped, some power cut violates a guarantee. The exceptions are listed in
// knownHarmless, with reasons.
func TestEachSyncIsNeeded(t *testing.T) {
	same := newCheckCache(nil)
	tr := traceSyncs(t, scenarios(), same)
	if t.Failed() {
		return
	}
	var all []*skippedSync
	for s, at := range tr.sites {
		if strings.HasPrefix(s.calls, "reserve.") {
			continue // the reserve promises nothing: it is read before it counts
		}
		if *crashSync == "" || *crashSync == s.String() || *crashSync == s.functions() {
			all = append(all, &skippedSync{site: s, at: at, reason: knownHarmless[s.functions()]})
		}
	}
	if len(all) == 0 {
		t.Fatalf("no sync is %q", *crashSync)
	}
	slices.SortFunc(all, func(a, b *skippedSync) int { return cmp.Compare(a.String(), b.String()) })
	forEachParallel(all, func(s *skippedSync) { s.violation, s.searchErr = findLoss(s.site, s.at, s.reason != "", same) })
	for _, s := range all {
		again := replayCommand(t, fmt.Sprintf("-crash.sync='%s'", s))
		switch {
		case s.searchErr != nil:
			t.Errorf("%s: %v\nreplay: %s", s, s.searchErr, again)
		case s.violation != nil:
			t.Logf("%s\n    without it: %s", s, firstLine(s.violation))
		case s.reason != "":
			t.Logf("%s\n    harmless: %s", s, s.reason)
		default:
			t.Errorf("no power cut shows that %s is needed\nreplay: %s", s, again)
		}
	}
	if *crashSync == "" {
		checkSyncCoverage(t, tr, all)
	}
}

// A skippedSync records the result of skipping the sync at one call site.
type skippedSync struct {
	site
	at                   siteScenarios
	reason               string // why skipping the sync is harmless, or "" if it is not in knownHarmless
	violation, searchErr error  // the violated guarantee, and any error that invalidates the search
}

// outsideModel lists the path prefixes of source files whose syncs the scenarios need not reach. Other tests cover
// those syncs.
var outsideModel = []string{intakeFiles, "formatcopy/", "offline/", "inspect/"}

// checkSyncCoverage checks that the scenarios reached every sync call, except in outsideModel, and that each entry of
// knownHarmless was reached and is indeed harmless.
func checkSyncCoverage(t *testing.T, tr trace, all []*skippedSync) {
	t.Helper()
	for _, line := range syncCalls() {
		if !tr.lines[line] && !slices.ContainsFunc(outsideModel, func(files string) bool { return strings.HasPrefix(line, files) }) {
			t.Errorf("no scenario runs the sync at %s", line)
		}
	}
	for name := range knownHarmless {
		same := slices.DeleteFunc(slices.Clone(all), func(s *skippedSync) bool { return s.functions() != name })
		if len(same) == 0 {
			t.Errorf("knownHarmless lists %q, which does not run", name)
		} else if !slices.ContainsFunc(same, func(s *skippedSync) bool { return s.violation == nil }) {
			t.Errorf("knownHarmless lists %q, without which a promise breaks: %v", name, same[0].violation)
		}
	}
}

func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// TestSkippedSyncMustRun: a sync that is never reached does not count as unnecessary.
func TestSkippedSyncMustRun(t *testing.T) {
	at := siteScenarios{steps: []*tracedScenario{{scenario: scenarios()[0]}}}
	if _, err := findLoss(site{"sync", "Nobody.Nothing:1"}, at, true, newCheckCache(nil)); !errors.Is(err, errNeverRan) {
		t.Error(err)
	}
}

// knownHarmless maps each sync that can be skipped without violating the model to the reason. The keys have the format
// of [site.functions]. TestEachSyncIsNeeded fails if a listed sync turns out to be needed or never runs.
var knownHarmless = func() map[string]string {
	const ours = "what a node of ours has finalized was durable before; for Java's, which was not, storage has " +
		"TestUnsyncedSegmentIsWrittenFirst"
	const copied = "syncdir Files.SyncCurrent < Dir.change < Dir.changeSynced < Dir.change < Dir.EndRewrite < Dir.rewrite < Dir.Scan < "
	const download = "sync writeDurably < Dir.rewriteInPlace < Dir.CompleteAccept < "
	const ofCopy = "it is for the copy that a format keeps, which the model does not have; formatcopy has TestPowerCutDuringExchange"
	const format = " < Dir.format < Dir.formatAs < Dir.FormatBy < Journal.Format"
	const oldContents = "a new file of the model never shows old disk contents; compat-tests/power has TestPowerCuts_FirstCommittedTxID"
	const create = "sync smallfile.writeSynced < smallfile.ReplaceUnsynced < smallfile.BestEffortLong.create < smallfile.BestEffortLong.Set < "
	const fastCommit = "only ext4 with fast_commit needs it; compat-tests/power has TestPowerCuts"
	return map[string]string{
		"syncdir MkdirForDrafts < preparedFile.write":      fastCommit,
		"syncdir MkdirForDrafts < Downloads.beginDownload": fastCommit,
		"syncdir MkdirDurable < Dir.makeEmpty" + format:    fastCommit,

		"sync preparedFile.write < preparedFile.prepare < Dir.PrepareCommitted < Journal.prepare": oldContents,
		create + "Dir.SetCommitted < Journal.begin":                                               oldContents,

		"sync smallfile.writeSynced < smallfile.ReplaceUnsynced < smallfile.Replace < Copies.prepareCopy < Copies.Keep" + format: ofCopy,
		"syncdir Copies.move < Copies.exchange < Copies.Keep" + format:                                                           ofCopy,
		"syncdir Copies.move < Copies.finishExchange < Copies.exchange < Copies.Keep" + format:                                   ofCopy,
		"syncdir Copies.move < Copies.finishExchange < Copies.Complete < Dir.reload < Dir.load":                                  ofCopy,

		copied + "Dir.supersede":            ours,
		download + "Dir.completeAccepts":    "a download of ours is durable before it has its name; for Java's, storage has TestFoundDownloadIsDurable",
		download + "Journal.recoveryAnswer": "the same",
		"syncdir smallfile.Replace < Dir.raisePromise < Dir.undoPreUpgrade < Dir.recover < Dir.reload < Dir.load": "doRollback " +
			"needs it; here the directory becomes current/, which the start syncs before it is over (Files.SyncVisible)",
		"syncdir smallfile.Replace < Guard.recordRefusal < Guard.reject < Guard.SetAside < Dir.supersedeFound < Dir.loadNormal < Dir.reload < Dir.load": "it is " +
			"for epochs that an operator puts in, which the model does not have",
	}
}()
