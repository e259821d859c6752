package history

import "slices"

// Shrink minimizes a failing history. It removes steps, mishaps and options as long as fails still returns true.
func Shrink(h History, fails func(History) bool) History {
	try := func(change func(*History)) bool {
		smaller := h
		smaller.Steps = slices.Clone(h.Steps)
		change(&smaller)
		if !fails(smaller) {
			return false
		}
		h = smaller
		return true
	}
	for shrunk := true; shrunk; {
		shrunk = false
		for size := max(len(h.Steps)/2, 1); size > 0; size /= 2 {
			for end := len(h.Steps); end >= size; end -= size {
				shrunk = try(func(h *History) { h.Steps = slices.Delete(h.Steps, end-size, end) }) || shrunk
			}
		}
		for i := range h.Steps {
			for m := range slices.Backward(h.Steps[i].Mishaps) {
				shrunk = try(func(h *History) { h.Steps[i].Mishaps = slices.Delete(slices.Clone(h.Steps[i].Mishaps), m, m+1) }) || shrunk
			}
		}
	}
	for _, plain := range []func(*Site){
		func(s *Site) { s.FullSize = false }, func(s *Site) { s.StaysDown = -1 }, func(s *Site) { s.PeerDelay = 0 },
		func(s *Site) { s.CatchUpInProgress = false }, func(s *Site) { s.Tailing, s.CatchUpInProgress = false, false },
		func(s *Site) { s.SyncedWrites = false }, func(s *Site) { s.SyncFormat = false },
		func(s *Site) { s.SyncEvery, s.SyncFormat = 0, false },
		func(s *Site) { s.BusyJournal = false },
	} {
		try(func(h *History) { plain(&h.Site) })
	}
	return h
}
