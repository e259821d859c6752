package migration

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// leftoverNames lists the auxiliary files that may be left in a journal's directory, mostly by gojn. Some are
// permanent; others are temporary and remain only after a kill. A name that ends in a slash is a directory, which the
// test fills with a few files.
var leftoverNames = []string{
	"gojn.reserve",                                   // permanent; reserves space for promises on a full disk
	"gojn.vote",                                      // marks a wiped node; ignored once there is a writer epoch
	"gojn.uncompared",                                // what is still to be compared with the peers
	"gojn.next/",                                     // files for the next segment
	"edits.sync/",                                    // downloads from peers; Java 3.x uses it too
	"formatted.tmp/",                                 // replaces current/ during a format
	"gojn.replaced.1/",                               // partly created or deleted copy that a format keeps
	"gojn.replaced.2/current/",                       // contents of such a copy
	"current.tmp/",                                   // the directory that a format replaced; Java 3.x uses it too
	"finalized.tmp.tmp/",                             // created only by Java 3.x; gojn removes it
	"current/VERSION.tmp",                            // Java writes VERSION in place
	"current/last-promised-epoch.tmp",                // as in Java
	"current/last-writer-epoch.tmp",                  // as in Java
	"current/paxos/4.tmp",                            // as in Java
	"current/paxos/7.tmp",                            // has no corresponding recovery record
	"current/" + inProgress4 + ".renewed",            // copy of a segment, as named by gojn up to 1.0.0
	"current/gojn.renewed",                           // the current name of that copy
	"current/" + inProgress4 + ".epoch=1.part",       // download in progress
	"current/" + inProgress4 + ".epoch=1",            // download without a recovery record, as in Java
	"current/" + inProgress1 + ".renewed",            // copy of a segment that has since been finalized
	"current/" + inProgress4 + ".torn",               // a segment as it was before a repair truncated it
	"edits.sync/" + finalized1 + ".repair0",          // the new file of a repair
	"edits.sync/" + finalized1 + ".repair0.0",        // another node's copy for that repair
	"edits.sync/" + finalized1 + ".repair0.previous", // a link to the new file, on its way to previous/
	"edits.sync/" + inProgress4 + ".repair0",
	"edits.sync/" + inProgress4 + ".repair0.0",
	"edits.sync/" + inProgress4 + ".repair0.previous",
}

const (
	finalized1  = "edits_0000000000000000001-0000000000000000003"
	inProgress1 = "edits_inprogress_0000000000000000001"
	inProgress4 = "edits_inprogress_0000000000000000004"
)

// isLeftover reports whether a path in a journal's tree is a leftover, even if an upgrade has moved it out of current/.
// The Java JournalNode ignores such files, whereas gojn removes most of them.
func isLeftover(name string) bool {
	for _, l := range leftoverNames {
		if strings.HasSuffix(l, "/") && strings.HasPrefix(name, l) {
			return true
		}
	}
	switch base := filepath.Base(name); {
	case base == "gojn.reserve", base == "gojn.vote", strings.HasSuffix(base, ".tmp") && !strings.HasSuffix(name, "/"):
		return true
	case strings.HasSuffix(base, ".renewed"), strings.HasSuffix(base, ".part"), strings.HasSuffix(base, ".torn"),
		strings.Contains(base, ".epoch="):
		return true
	}
	return false
}

// hasLeftovers reports whether current.tmp/ or finalized.tmp.tmp/ is still the one that addLeftovers has put there.
func hasLeftovers(root string) bool {
	for _, dir := range []string{"current.tmp", "finalized.tmp.tmp"} {
		if text, err := os.ReadFile(filepath.Join(root, dir, "VERSION")); err == nil && string(text) == leftoverText {
			return true
		}
	}
	return false
}

const leftoverText = "garbage\n"

// addLeftovers creates all of leftoverNames in a journal's directory.
func addLeftovers(root string, _ *swapJournal) error {
	var errs []error
	for _, name := range leftoverNames {
		path := filepath.Join(root, name)
		if !strings.HasSuffix(name, "/") {
			err := os.WriteFile(path, []byte(leftoverText), 0o644)
			if errors.Is(err, os.ErrNotExist) && strings.HasPrefix(name, "current/paxos/") {
				err = nil // between doPreUpgrade and doUpgrade there is no such directory
			}
			errs = append(errs, err)
			continue
		}
		errs = append(errs, os.MkdirAll(path+"/paxos", 0o755))
		for _, file := range []string{"VERSION", "last-promised-epoch", inProgress4} {
			errs = append(errs, os.WriteFile(filepath.Join(path, file), []byte(leftoverText), 0o644))
		}
	}
	// A short reserve would signal a full disk, on which gojn trims padding, and the two runs would differ.
	errs = append(errs, os.Truncate(filepath.Join(root, "gojn.reserve"), 5<<19))
	return errors.Join(errs...)
}

// interruptFormat simulates a gojn format that was interrupted between its two renames.
func interruptFormat(root string, j *swapJournal) error {
	version, err := os.ReadFile(root + "/current/VERSION")
	j.last, j.next = 0, 1
	return errors.Join(err,
		os.Rename(root+"/current", root+"/current.tmp"),
		os.WriteFile(root+"/current.tmp/VERSION", []byte(leftoverText), 0o644),
		os.MkdirAll(root+"/formatted.tmp/paxos", 0o755), os.WriteFile(root+"/formatted.tmp/VERSION", version, 0o644),
		os.WriteFile(root+"/formatted.tmp/last-promised-epoch", []byte("0\n"), 0o644))
}

// swapLeftovers returns states that cover a journal's life cycle, each with and without the files that gojn may leave
// behind. Those files must make no difference to the Java JournalNode.
func swapLeftovers() []swapState {
	states := []swapState{{
		name: "format-cut", why: "our format, cut off in the instant in which neither state is in its place",
		build: twoSegmentsScript, edit: interruptFormat, refused: onlyGojnServes, // Java considers the journal unformatted.
	}}
	for _, without := range []swapState{
		{name: "start", build: twoSegmentsScript},
		{name: "format", build: twoSegmentsScript, work: "reformat; epoch; start; write 3; finalize; start; write 2; commit"},
		{name: "purge", build: twoSegmentsScript, work: "recover; start; write 3; finalize; start; write 2; purge 6"},
		{name: "discard", build: twoSegmentsScript, work: "recover; discard 4; epoch; start; write 3; finalize; start; write 2"},
		{name: "pre-upgrade", build: twoSegmentsScript + "preupgrade"},
		{name: "upgrade", build: twoSegmentsScript, work: recoverAndWrite + "; preupgrade; upgrade 1600000000000"},
		{name: "finalize", build: twoSegmentsScript, work: recoverAndWrite + "; preupgrade; upgrade 1600000000000; finalizeupgrade"},
		{name: "rollback", build: twoSegmentsScript, work: "recover; preupgrade; upgrade 1600000000000; rollback"},
		{name: "finalize-cut", build: swapUpgraded, edit: func(root string, _ *swapJournal) error {
			return os.Rename(root+"/previous", root+"/finalized.tmp")
		}},
	} {
		with, edit := without, without.edit
		without.name, without.why = "life-"+without.name, "to compare"
		with.name, with.why, with.like = "leftovers-"+with.name, "with all that our node may leave", without.name
		with.edit = func(root string, j *swapJournal) error {
			if edit != nil {
				if err := edit(root, j); err != nil {
					return err
				}
			}
			return addLeftovers(root, j)
		}
		states = append(states, without, with)
	}
	return states
}
