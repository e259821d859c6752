package quorum_test

import (
	"fmt"
	"testing"

	"gojn/jnserver/quorum"
	"gojn/storage"
)

// A file is a fake segment with txids 1 to last, followed by a region that is corrupt or looks unwritten.
type file struct {
	last    storage.TxID
	garbled bool
}

func (f file) Has(id storage.TxID) bool        { return id <= f.last }
func (f file) TornAfter(storage.TxID) bool     { return !f.garbled }
func (f file) TornAt(storage.TxID, int64) bool { return false }

// A damagedBefore is a file whose unreadable region begins with a corrupt txid 4 and looks unwritten from offset 100
// on.
type damagedBefore struct{ file }

func (damagedBefore) TornAt(id storage.TxID, off int64) bool { return id == 4 && off == 100 }

// copyFromWriter returns a copy with txids 1 to 4 from the given writer, on a gojn node that has promised epoch 9. The
// options modify the copy.
func copyFromWriter(writer storage.Epoch, options ...func(*quorum.Copy)) quorum.Copy {
	c := quorum.Copy{Votes: true, Promised: 9, Origin: &quorum.Origin{Writer: writer}, Content: file{last: 4}, Complete: true}
	for _, change := range options {
		change(&c)
	}
	return c
}

func ofJava(c *quorum.Copy)  { c.Origin = nil }
func emptied(c *quorum.Copy) { c.Votes, c.Content = false, file{} }
func movedOn(c *quorum.Copy) { c.MovedOn = true }

func finalizedAt(last storage.TxID) func(*quorum.Copy) {
	return func(c *quorum.Copy) { c.Finalized, c.Last = true, last }
}

func acceptedIn(epoch storage.Epoch, end storage.TxID) func(*quorum.Copy) {
	return func(c *quorum.Copy) { c.Origin.AcceptedIn, c.Origin.AcceptedEnd = epoch, end }
}

func copies(nodes int, like quorum.Likeness, all ...quorum.Copy) quorum.Copies {
	return quorum.Copies{First: 1, Nodes: nodes, All: all, Compare: func(int, int) quorum.Likeness { return like }}
}

// TestSameHistory: two copies hold the same version of a segment if both are finalized, if both were accepted in one
// recovery, if one writer started both and no majority can have finalized them, or if they share an operation and
// nothing contradicts it.
func TestSameHistory(t *testing.T) {
	for name, c := range map[string]struct {
		quorum.Copies
		same bool
	}{
		"finalized":                 {copies(3, quorum.Unrelated, copyFromWriter(1, finalizedAt(4)), copyFromWriter(2, finalizedAt(4))), true},
		"finalized with other ends": {copies(3, quorum.Alike, copyFromWriter(1, finalizedAt(4)), copyFromWriter(1, finalizedAt(5))), false},
		"finalized, and different":  {copies(3, quorum.Different, copyFromWriter(1, finalizedAt(4)), copyFromWriter(1, finalizedAt(4))), false},
		"one finalized":             {copies(3, quorum.Unrelated, copyFromWriter(1, finalizedAt(4)), copyFromWriter(1)), false},
		"one finalized, alike":      {copies(3, quorum.Alike, copyFromWriter(1, finalizedAt(4)), copyFromWriter(1)), true},
		"one recovery":              {copies(0, quorum.Unrelated, copyFromWriter(1, acceptedIn(5, 4)), copyFromWriter(2, acceptedIn(5, 4))), true},
		"two recoveries":            {copies(3, quorum.Unrelated, copyFromWriter(1, acceptedIn(5, 4)), copyFromWriter(1, acceptedIn(6, 4))), false},
		"one writer":                {copies(3, quorum.Unrelated, copyFromWriter(1), copyFromWriter(1)), true},
		"of no majority":            {copies(5, quorum.Unrelated, copyFromWriter(1), copyFromWriter(1)), false},
		"or only with a wiped node": {copies(5, quorum.Unrelated, copyFromWriter(1), copyFromWriter(1), copyFromWriter(0, emptied)), false},
		"of an unknown number":      {copies(0, quorum.Unrelated, copyFromWriter(1), copyFromWriter(1)), false},
		"that has moved on":         {copies(3, quorum.Unrelated, copyFromWriter(1), copyFromWriter(1), copyFromWriter(1, movedOn)), false},
		"two writers, alike":        {copies(3, quorum.Alike, copyFromWriter(1), copyFromWriter(2)), false},
		"Java's":                    {copies(3, quorum.Unrelated, copyFromWriter(1), copyFromWriter(1, ofJava)), false},
		"Java's, alike":             {copies(0, quorum.Alike, copyFromWriter(1), copyFromWriter(1, ofJava)), true},
		"Java's after ours, alike":  {copies(3, quorum.Alike, copyFromWriter(1), copyFromWriter(1, ofJava)), true},
		"ours after Java's, alike":  {copies(3, quorum.Alike, copyFromWriter(1, ofJava), copyFromWriter(1)), true},
	} {
		if got := c.SameHistory(0); (len(got) > 0 && got[0] == 1) != c.same {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestReplacementCandidates: a copy that is finalized or was accepted in a later recovery may replace the local
// in-progress copy, provided that it has been downloaded and does not contradict the local copy.
func TestReplacementCandidates(t *testing.T) {
	all := copies(5, quorum.Unrelated, copyFromWriter(5), copyFromWriter(1, finalizedAt(3)), copyFromWriter(1, acceptedIn(6, 3)), copyFromWriter(1, acceptedIn(4, 3)), copyFromWriter(7))
	check := func(recovering bool, want string) {
		t.Helper()
		if got := fmt.Sprint(all.ReplacementCandidates(recovering)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	check(true, "[1 2]")
	check(false, "[]")
	all.Committed = 3
	check(false, "[1]")
	all.All[0] = copyFromWriter(5, acceptedIn(5, 4))
	check(true, "[1]")
	all.All[0] = copyFromWriter(5, acceptedIn(5, 3))
	check(true, "[1 2]")
	all.All[0] = copyFromWriter(0) // it may be of any epoch
	check(true, "[1]")
	all.All[0] = copyFromWriter(5, finalizedAt(3))
	check(true, "[]")
	all = copies(3, quorum.Different, copyFromWriter(5), copyFromWriter(1, finalizedAt(3)))
	check(true, "[]")
	all = copies(3, quorum.Unrelated, copyFromWriter(5), copyFromWriter(1, finalizedAt(3), func(c *quorum.Copy) { c.Content = nil }))
	check(true, "[]")
}

// TestMayTruncate: a partly written batch is truncated only if every node has promised the recovery's epoch, has not
// been wiped, and shows that it never stored the complete batch.
func TestMayTruncate(t *testing.T) {
	with := func(change func(*quorum.Copy)) quorum.Copies {
		return copies(3, quorum.Alike, copyFromWriter(1), copyFromWriter(1), copyFromWriter(1, change))
	}
	own := func(change func(*quorum.Copy)) quorum.Copies {
		return copies(3, quorum.Alike, copyFromWriter(1, change), copyFromWriter(1), copyFromWriter(1))
	}
	tornAfterDamage := func(c *quorum.Copy) { c.Content = damagedBefore{file{3, true}} }
	fromFour, otherHistory := with(tornAfterDamage), with(tornAfterDamage)
	fromFour.First, otherHistory.Compare = 4, func(int, int) quorum.Likeness { return quorum.Different }
	otherHistory.All[2].Node = "jn3"
	for name, c := range map[string]struct {
		quorum.Copies
		want quorum.Verdict
		soon bool
	}{
		"torn on all":              {Copies: with(ofJava), want: quorum.Yes},
		"committed up to it":       {Copies: with(func(c *quorum.Copy) { c.Had = 4 }), want: quorum.Yes},
		"committed":                {Copies: with(func(c *quorum.Copy) { c.Had = 5 }), want: quorum.No},
		"readable":                 {Copies: with(func(c *quorum.Copy) { c.Content = file{last: 5} }), want: quorum.No},
		"garbled":                  {Copies: with(func(c *quorum.Copy) { c.Content = file{4, true} }), want: quorum.No},
		"damaged before it":        {Copies: with(tornAfterDamage), want: quorum.Yes},
		"in the first operation":   {Copies: fromFour, want: quorum.Yes},
		"in another history":       {Copies: otherHistory, want: quorum.No},
		"and garbled":              {Copies: with(func(c *quorum.Copy) { c.Content = file{3, true} }), want: quorum.No},
		"garbled after a good one": {Copies: with(func(c *quorum.Copy) { c.Content = damagedBefore{file{4, true}} }), want: quorum.No},
		"committed here":           {Copies: own(func(c *quorum.Copy) { c.Had = 5 }), want: quorum.No},
		"not promised here":        {Copies: own(func(c *quorum.Copy) { c.Promised = 8 }), want: quorum.Unknown, soon: true},
		"of no known writer":       {Copies: own(func(c *quorum.Copy) { c.Origin.Writer, c.Had = 0, 5 }), want: quorum.No},
		"accepted":                 {Copies: with(acceptedIn(1, 5)), want: quorum.No},
		"finalized":                {Copies: with(finalizedAt(5)), want: quorum.No},
		"a later segment":          {Copies: with(movedOn), want: quorum.No},
		"a later recovery":         {Copies: with(func(c *quorum.Copy) { c.Promised = 10 }), want: quorum.No},
		"not promised yet":         {Copies: with(func(c *quorum.Copy) { c.Promised = 8 }), want: quorum.Unknown, soon: true},
		"wiped":                    {Copies: with(emptied), want: quorum.Unknown},
		"perhaps wiped":            {Copies: with(func(c *quorum.Copy) { c.Origin, c.Content = nil, file{} }), want: quorum.Unknown},
		"a part of the file":       {Copies: with(func(c *quorum.Copy) { c.Complete = false }), want: quorum.Unknown},
		"silent":                   {Copies: copies(3, quorum.Alike, copyFromWriter(1), copyFromWriter(1)), want: quorum.Unknown},
		"an unknown number":        {Copies: copies(0, quorum.Alike, copyFromWriter(1)), want: quorum.Unknown},
		"started again elsewhere":  {Copies: copies(3, quorum.Unrelated, copyFromWriter(1), copyFromWriter(2)), want: quorum.Yes},
	} {
		if got := c.MayTruncate(4, 100, 9); got.Verdict != c.want || got.AwaitsPromises != c.soon {
			t.Errorf("%s: %+v", name, got)
		}
		if got := c.MayTruncate(4, 100, 0); got.Verdict != quorum.No {
			t.Errorf("%s, without a recovery: %+v", name, got)
		}
	}
}

// TestFinalizedWithout: a writer no longer needs this node's response to finalizeLogSegment once a majority has
// finalized the segment or any node has a later one.
func TestFinalizedWithout(t *testing.T) {
	done := quorum.Holder{Finalized: true}
	for _, c := range []struct {
		others []quorum.Holder
		nodes  int
		want   bool
	}{
		{nil, 1, false},
		{[]quorum.Holder{done, {}}, 3, false},
		{[]quorum.Holder{done, done}, 3, true},
		{[]quorum.Holder{done, done}, 5, false},
		{[]quorum.Holder{{MovedOn: true}}, 5, true},
	} {
		if got := quorum.FinalizedWithout(c.others, c.nodes); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
