package repair

import (
	"errors"
	"io"
	"slices"

	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A CopySet holds the copies of one segment. It is not safe for concurrent use.
type CopySet struct {
	quorum.Copies
	// Contents[i] is the file of All[i], or nil if that file has not been read.
	Contents []*editlog.Copy

	onConflict func(a, b string, why error)
	likeness   map[[2]int]quorum.Likeness
}

// NewCopySet returns an empty set for the segment that begins at first. The set calls onConflict once for each pair of copies
// that it cannot compare or finds to contradict each other. For a contradiction, the error wraps editlog.ErrDiffers.
func NewCopySet(first storage.TxID, onConflict func(a, b string, why error)) *CopySet {
	s := &CopySet{onConflict: onConflict, likeness: make(map[[2]int]quorum.Likeness)}
	s.Copies = quorum.Copies{First: first, Compare: s.compare}
	return s
}

// Add adds a node's copy to the set and returns its index. If content is not nil, it must be the node's entire file.
func (s *CopySet) Add(h quorum.Holder, content *editlog.Copy) int {
	s.All = append(s.All, quorum.Copy{Holder: h})
	s.Contents = append(s.Contents, content)
	i := len(s.All) - 1
	if content != nil {
		s.All[i].Content = content
		s.All[i].Complete = true
	}
	return i
}

func (s *CopySet) compare(i, j int) quorum.Likeness {
	pair := [2]int{min(i, j), max(i, j)}
	if like, known := s.likeness[pair]; known {
		return like
	}
	like := quorum.Unrelated
	common, err := s.Contents[pair[0]].Compare(s.Contents[pair[1]], s.First)
	switch {
	case err != nil: // copies that cannot be compared are treated as contradictory too
		like = quorum.Different
		s.onConflict(s.All[pair[0]].Node, s.All[pair[1]].Node, err)
	case common.Telling:
		like = quorum.Alike
	}
	s.likeness[pair] = like
	return like
}

// Merge plans how to fill the copy at index base from the other copies, up to txid last or, if last is
// storage.InvalidTxID, up to the copy's own end. It returns the plan and the result of a dry run.
func (s *CopySet) Merge(base int, last storage.TxID) (editlog.Merge, editlog.Merged, error) {
	m := editlog.Merge{Base: s.Contents[base], First: s.First, Last: last}
	same := s.SameHistory(base)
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
