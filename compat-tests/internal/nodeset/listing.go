package nodeset

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"gojn/compat-tests/hadoop"
)

// A SegmentRange is the txid range in the name of an edits file.
type SegmentRange struct{ First, Last int64 } // Last is 0 for an in-progress segment

var (
	finalizedEdits  = regexp.MustCompile(`^edits_(\d{19})-(\d{19})$`)
	inProgressEdits = regexp.MustCompile(`^edits_inprogress_(\d{19})$`)
)

func parseSegmentName(name string) (e SegmentRange, ok bool) {
	m := finalizedEdits.FindStringSubmatch(name)
	if m == nil {
		m = inProgressEdits.FindStringSubmatch(name)
	}
	if m == nil {
		return SegmentRange{}, false
	}
	numbers := []int64{0, 0}
	for i, digits := range m[1:] {
		numbers[i], _ = strconv.ParseInt(digits, 10, 64) // Hadoop printed these digits from a long.
	}
	return SegmentRange{numbers[0], numbers[1]}, true
}

// A DirListing describes a JournalNode's current/ directory: the segments with their sizes, and the other files,
// including those in paxos/.
type DirListing struct {
	Edits  map[SegmentRange]int64
	Others []string
}

// ReadDirectory lists the node's journal directory.
func ReadDirectory(t *testing.T, j *hadoop.JournalNode) DirListing {
	t.Helper()
	d := DirListing{Edits: make(map[SegmentRange]int64)}
	current := j.Current(hadoop.JournalID)
	for _, entry := range must(os.ReadDir(current))(t) {
		if e, ok := parseSegmentName(entry.Name()); ok {
			info, err := entry.Info()
			if err != nil {
				continue // The file was purged or finalized after the listing.
			}
			d.Edits[e] = info.Size()
		} else if !entry.IsDir() {
			d.Others = append(d.Others, entry.Name())
		}
	}
	for _, entry := range must(os.ReadDir(filepath.Join(current, "paxos")))(t) {
		d.Others = append(d.Others, "paxos/"+entry.Name())
	}
	slices.Sort(d.Others)
	return d
}

// Below returns the segments whose names contain only txids below keep.
func (d DirListing) Below(keep int64) []SegmentRange {
	var all []SegmentRange
	for e := range d.Edits {
		if e.First < keep && e.Last < keep {
			all = append(all, e)
		}
	}
	return all
}

// First returns the lowest txid at which a segment starts.
func (d DirListing) First() int64 {
	lowest := int64(1)<<62 - 1
	for e := range d.Edits {
		lowest = min(lowest, e.First)
	}
	return lowest
}
