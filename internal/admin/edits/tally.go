package edits

import (
	"cmp"
	"slices"
)

const (
	// maxKeys and maxKeyLen bound the memory of a tally, which is much faster while it fits the CPU's cache. Longer keys are cut.
	maxKeys   = 1 << 12
	maxKeyLen = 512
)

// A Count is the operations that have something in common.
type Count struct {
	Name       string `json:"name"`
	Operations int64  `json:"operations"`
	Bytes      int64  `json:"bytes"`
	// Missed is how many more operations there may be, from before the name was kept.
	Missed int64 `json:"mayHaveMissed,omitempty"`
	// Creator is owner@address of a file that a client has created.
	Creator string `json:"creator,omitempty"`
}

// A Ranking is the largest counts of a kind.
type Ranking struct {
	Top []Count `json:"top"`
	// Operations is the number of all that have such a name.
	Operations int64 `json:"operations"`
	// Error is 0 if the figures are exact. Otherwise no name has more than this many operations that are not counted for it.
	Error int64 `json:"maxError"`
}

// A tally finds the most frequent keys in bounded memory. When it is full it forgets the rarer half, and a key that comes
// afterwards may have had as many operations as the most frequent of those: at most 2/maxKeys of all.
type tally struct {
	index  map[string]int
	counts []Count
	total  int64
	floor  int64
}

// add returns the key's count, which is valid until the next call.
func (t *tally) add(key []byte, bytes int) *Count {
	key = key[:min(len(key), maxKeyLen)]
	i, ok := t.index[string(key)]
	if !ok {
		if t.index == nil {
			t.index = map[string]int{}
		} else if len(t.counts) == maxKeys {
			t.forget()
		}
		i, t.counts = len(t.counts), append(t.counts, Count{Name: string(key), Missed: t.floor})
		t.index[t.counts[i].Name] = i
	}
	c := &t.counts[i]
	t.total, c.Operations, c.Bytes = t.total+1, c.Operations+1, c.Bytes+int64(bytes)
	return c
}

func (t *tally) forget() {
	most := make([]int64, len(t.counts))
	for i, c := range t.counts {
		most[i] = c.Operations + c.Missed
	}
	slices.Sort(most)
	t.floor = most[len(most)/2]
	t.counts = slices.DeleteFunc(t.counts, func(c Count) bool { return c.Operations+c.Missed <= t.floor })
	clear(t.index)
	for i, c := range t.counts {
		t.index[c.Name] = i
	}
}

// ranking ends the tally. name makes a key readable.
func (t *tally) ranking(top int, name func([]byte) string) Ranking {
	sortCounts(t.counts)
	r := Ranking{Top: append([]Count{}, t.counts[:min(top, len(t.counts))]...), Operations: t.total, Error: t.floor}
	for i := range r.Top {
		r.Top[i].Name = name([]byte(r.Top[i].Name))
	}
	return r
}

func sortCounts(counts []Count) {
	slices.SortFunc(counts, func(a, b Count) int {
		return cmp.Or(cmp.Compare(b.Operations, a.Operations), cmp.Compare(a.Name, b.Name))
	})
}
