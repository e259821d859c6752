// Package copyset compares the files that several nodes have of one segment, and fills the holes of one from the others. A running node
// and fsck both repair by it. Package quorum decides which copies are of one history.
package copyset

import (
	"errors"
	"io"
	"slices"

	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// Set is the copies of one segment. It is used by one goroutine at a time.
type Set struct {
	quorum.Copies
	// Contents are the files of All; nil for one that was not read.
	Contents []*editlog.Copy

	differ   func(a, b string, why error)
	likeness map[[2]int]quorum.Likeness
}

// New returns an empty set for the segment at first. differ is told once of each two copies that contradict each other, with an error that
// wraps editlog.ErrDiffers, or that cannot be compared.
func New(first storage.TxID, differ func(a, b string, why error)) *Set {
	s := &Set{differ: differ, likeness: make(map[[2]int]quorum.Likeness)}
	s.Copies = quorum.Copies{First: first, Compare: s.compare}
	return s
}

// Add adds a node's answer, with all of its file if content is not nil, and returns its index.
func (s *Set) Add(h quorum.Holder, content *editlog.Copy) int {
	s.All, s.Contents = append(s.All, quorum.Copy{Holder: h}), append(s.Contents, content)
	i := len(s.All) - 1
	if content != nil {
		s.All[i].Content, s.All[i].Complete = content, true
	}
	return i
}

func (s *Set) compare(i, j int) quorum.Likeness {
	pair := [2]int{min(i, j), max(i, j)}
	if like, known := s.likeness[pair]; known {
		return like
	}
	like := quorum.Unrelated
	switch common, err := s.Contents[pair[0]].Compare(s.Contents[pair[1]], s.First); {
	case err != nil: // also what cannot be compared is not used
		like = quorum.Different
		s.differ(s.All[pair[0]].Node, s.All[pair[1]].Node, err)
	case common.Telling:
		like = quorum.Alike
	}
	s.likeness[pair] = like
	return like
}

// Merge is how the copy base would be filled up to last or, with InvalidTxID, to its own end, and what would come of it.
func (s *Set) Merge(base int, last storage.TxID) (editlog.Merge, editlog.Merged, error) {
	m, same := editlog.Merge{Base: s.Contents[base], First: s.First, Last: last}, s.SameHistory(base)
	for i, content := range s.Contents {
		switch {
		case slices.Contains(same, i):
			m.Same = append(m.Same, content)
		case i != base && content != nil && s.compare(base, i) != quorum.Different:
			m.Others = append(m.Others, content)
		}
	}
	merged, err := m.To(io.Discard)
	if errors.Is(err, editlog.ErrNoHeader) {
		return m, editlog.Merged{Last: s.First - 1}, nil
	}
	return m, merged, err
}
