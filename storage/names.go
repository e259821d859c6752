package storage

import (
	"fmt"
	"strconv"
	"strings"
)

// This file builds and parses the file names that gojn shares with Java's node (NNStorage.getInProgressEditsFileName,
// getFinalizedEditsFileName, FileJournalManager). They must not change, or Java's node could not take over the directory.

// Names in a journal's directory, besides those of the segments.
const (
	CurrentName       = "current"
	VersionName       = "VERSION"
	PaxosDirName      = "paxos"
	PromisedName      = "last-promised-epoch"
	WriterName        = "last-writer-epoch"
	CommittedName     = "committed-txid"
	CurrentTmpName    = "current.tmp"   // a current/ on its way to deletion
	FormattedTmpName  = "formatted.tmp" // the new current/ while Format builds it; Java does not know the name
	PreviousName      = "previous"
	PreviousTmpName   = "previous.tmp"
	RemovedTmpName    = "removed.tmp"
	finalizedTmpName  = "finalized.tmp"
	finalizedTmp2Name = "finalized.tmp.tmp" // a finalized.tmp on its way to deletion by Java 3.x
	checkpointTmpName = "lastcheckpoint.tmp"
)

// Suffixes of segment files that were set aside. A file with such a suffix is no longer treated as a segment.
const (
	SuffixEmpty   = ".empty"   // a segment in progress without any transaction
	SuffixTrash   = ".trash"   // cut off by discardSegments
	SuffixStale   = ".stale"   // left open by a writer that has moved on, or replaced by another copy of the segment
	SuffixTorn    = ".torn"    // the file as it was before a recovery cut off a batch that a power cut had torn
	SuffixCorrupt = ".corrupt" // written by NameNodes only; ignored and purged here
	// SuffixRejected marks a file that an operator has put into current/ and that must not be used.
	SuffixRejected = ".rejected"
)

const (
	finalizedPrefix  = "edits_"
	inProgressPrefix = "edits_inprogress_"
	downloadInfix    = ".epoch="
	txidWidth        = 19 // digits of the largest int64
)

// FinalizedName is the name of a finalized segment: edits_<first>-<last>, both with 19 digits.
func FinalizedName(first, last TxID) string {
	return fmt.Sprintf("%s%0*d-%0*d", finalizedPrefix, txidWidth, int64(first), txidWidth, int64(last))
}

// InProgressName is the name of an open or unrecovered segment: edits_inprogress_<first> with 19 digits.
func InProgressName(first TxID) string {
	return fmt.Sprintf("%s%0*d", inProgressPrefix, txidWidth, int64(first))
}

// DownloadName is the name under which acceptRecovery of epoch e stores a segment until its paxos record is durable.
func DownloadName(first TxID, e Epoch) string {
	return InProgressName(first) + downloadInfix + e.String()
}

// PaxosName is the name of a segment's recovery record in paxos/: the first txid without leading zeros.
func PaxosName(first TxID) string { return strconv.FormatInt(int64(first), 10) }

// ParseSegmentName returns the finalized or in-progress segment that has this file name, or false if it is not a segment's name. As in
// FileJournalManager.matchEditLogs, the txids need no leading zeros, but they must fit into an int64.
func ParseSegmentName(name string) (Segment, bool) {
	if digits, ok := strings.CutPrefix(name, inProgressPrefix); ok {
		first, ok := parseTxID(digits)
		return Segment{First: first, Last: InvalidTxID, InProgress: true, Name: name}, ok
	}
	digits, ok := strings.CutPrefix(name, finalizedPrefix)
	if !ok {
		return Segment{}, false
	}
	a, b, _ := strings.Cut(digits, "-")
	first, okFirst := parseTxID(a)
	last, okLast := parseTxID(b)
	return Segment{First: first, Last: last, Name: name}, okFirst && okLast
}

// ParseDownloadName is the inverse of DownloadName.
func ParseDownloadName(name string) (first TxID, e Epoch, ok bool) {
	rest, ok := strings.CutPrefix(name, inProgressPrefix)
	if !ok {
		return 0, 0, false
	}
	a, b, _ := strings.Cut(rest, downloadInfix)
	first, okFirst := parseTxID(a)
	n, okEpoch := parseTxID(b)
	return first, Epoch(n), okFirst && okEpoch
}

// ParseAsideName parses a name of the form edits_inprogress_<first><suffix>, which belongs to a segment that was set aside or to a download
// of acceptRecovery. It accepts the names that Java 3.x purges (FileJournalManager.EDITS_INPROGRESS_STALE_REGEX): the suffix may be any
// text that has no line break and does not end in white space.
func ParseAsideName(name string) (first TxID, suffix string, ok bool) {
	rest, ok := strings.CutPrefix(name, inProgressPrefix)
	if !ok {
		return 0, "", false
	}
	digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
	first, ok = parseTxID(rest[:digits])
	suffix = rest[digits:]
	if !ok || suffix == "" || strings.ContainsAny(suffix, "\r\n") || strings.ContainsAny(suffix[len(suffix)-1:], " \t\v\f") {
		return 0, "", false
	}
	return first, suffix, true
}

// ParsePaxosName is the inverse of PaxosName. It also accepts leading zeros, as Java's purge of paxos/ does.
func ParsePaxosName(name string) (first TxID, ok bool) { return parseTxID(name) }

// parseTxID reads Java's (\d+) followed by Long.parseLong: ASCII digits only, no sign.
func parseTxID(digits string) (TxID, bool) {
	if digits == "" || strings.Trim(digits, "0123456789") != "" {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return 0, false
	}
	return TxID(n), true
}
