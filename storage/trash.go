package storage

import (
	"slices"
	"strings"
	"time"

	"gojn/storage/editlog"
)

// Discarded is a run of txids that discardSegments has dropped, as the .trash files show it. The log may have other edits there by now.
type Discarded struct {
	Range
	// Written is when the last of these files was written.
	Written time.Time `json:"written,omitzero"`
}

// DiscardOf returns the run of all that has the txid.
func DiscardOf(all []Discarded, txid TxID) (Discarded, bool) {
	i := slices.IndexFunc(all, func(d Discarded) bool { return d.First <= txid && txid <= d.Last })
	if i < 0 {
		return Discarded{}, false
	}
	return all[i], true
}

// ReadDiscarded returns the runs of current/ in ascending order. A file that was in progress counts as far as it can be read.
func (v View) ReadDiscarded() (runs []Discarded, err error) {
	entries, err := v.readCurrent()
	var files []Discarded
	for _, e := range entries {
		name, trash := strings.CutSuffix(e.Name(), SuffixTrash)
		if !trash {
			continue
		}
		s, ok := ParseSegmentName(name)
		if ok && s.InProgress {
			s.Last = v.readableEnd(e.Name())
		}
		if info, err := e.Info(); ok && err == nil && s.Last >= s.First {
			files = append(files, Discarded{Range{s.First, s.Last}, info.ModTime().UTC()})
		}
	}
	slices.SortFunc(files, func(a, b Discarded) int { return CompareRanges(a.Range, b.Range) })
	for _, file := range files {
		if len(runs) == 0 || runs[len(runs)-1].Last < file.First-1 {
			runs = append(runs, file)
		}
		run := &runs[len(runs)-1]
		run.Last = max(run.Last, file.Last)
		if file.Written.After(run.Written) {
			run.Written = file.Written
		}
	}
	return runs, err
}

// readableEnd is the last txid that can be read in a file of current/, InvalidTxID if there is none.
func (v View) readableEnd(name string) TxID {
	f, info, err := v.OpenToRead(v.SegmentPath(name))
	if err != nil {
		return InvalidTxID
	}
	defer func() { _ = f.Close() }()
	if scan, _ := editlog.ScanSegment(f, info.Size()); scan.HasTxns() {
		return scan.End
	}
	return InvalidTxID
}
