package quorum

import (
	"testing"

	"gojn/storage"
)

// TestSettled: no recovery can drop a transaction that a majority of voting nodes has synced for one writer, if none of
// them had promised a later epoch by the time its copy was read. The committed txid is ignored.
func TestSettled(t *testing.T) {
	of := func(writer storage.Epoch, last storage.TxID, changes ...func(*InProgressCopy)) InProgressCopy {
		n := Node{VotingState: VotesWithEdits, Promised: writer, Writer: writer, Last: last, Committed: 99}
		h := InProgressCopy{n, n, last}
		for _, change := range changes {
			change(&h)
		}
		return h
	}
	fenced := func(h *InProgressCopy) { h.Before.Promised, h.After.Promised = 3, 3 }
	for name, tt := range map[string]struct {
		held []InProgressCopy
		want storage.TxID
	}{
		"idle":                    {[]InProgressCopy{of(1, 9), of(1, 9), of(1, 9)}, 9},
		"a batch is on its way":   {[]InProgressCopy{of(1, 12), of(1, 9), of(1, 7)}, 9},
		"one is down":             {[]InProgressCopy{of(1, 12), of(1, 9), {}}, 9},
		"two are down":            {[]InProgressCopy{of(1, 12), {}, {}}, 0},
		"one node":                {[]InProgressCopy{of(1, 12)}, 12},
		"two of four":             {[]InProgressCopy{of(1, 12), of(1, 12), of(1, 9), {}}, 9},
		"three of five":           {[]InProgressCopy{of(1, 12), of(1, 11), of(1, 10), of(1, 9), of(1, 8)}, 10},
		"started twice":           {[]InProgressCopy{of(1, 1), of(2, 9), {}}, 0},
		"one missed the election": {[]InProgressCopy{of(1, 12), of(2, 9), of(2, 7)}, 7},
		"the last batch arrives after a recovery has chosen": {[]InProgressCopy{of(1, 12), of(1, 9, fenced), of(1, 9, fenced)}, 0},
		// The third has accepted the short copy in epoch 2, which wins if the second is down.
		"a recovery has spread the last batch": {[]InProgressCopy{of(1, 12, fenced), of(1, 12, fenced), of(1, 9, fenced)}, 0},
		"fenced while it was read":             {[]InProgressCopy{of(1, 12), of(1, 12, func(h *InProgressCopy) { h.After.Promised = 2 }), of(1, 9)}, 9},
		"a new writer while it was read":       {[]InProgressCopy{of(1, 12), of(1, 12, func(h *InProgressCopy) { h.After = of(2, 12).After }), of(1, 9)}, 9},
		"silent afterwards":                    {[]InProgressCopy{of(1, 12), of(1, 12, func(h *InProgressCopy) { h.After = Node{} }), of(1, 9)}, 9},
		"its writer's epoch is late":           {[]InProgressCopy{of(2, 12), of(2, 12, func(h *InProgressCopy) { h.Before.Writer = 1 }), of(2, 9)}, 9},
		"written, not synced":                  {[]InProgressCopy{of(1, 12), of(1, 12, func(h *InProgressCopy) { h.After.Last = 10 }), of(1, 9)}, 10},
		"a short copy":                         {[]InProgressCopy{of(1, 12), of(1, 12, func(h *InProgressCopy) { h.Last = 10 }), of(1, 9)}, 10},
		"no vote":                              {[]InProgressCopy{of(1, 12), of(1, 12, func(h *InProgressCopy) { h.Before.VotingState = Abstains }), of(1, 9)}, 9},
		"no writer's epoch":                    {[]InProgressCopy{of(0, 9), of(0, 9), of(0, 9)}, 0},
	} {
		if got, writer := Settled(tt.held); got != tt.want || (writer == 0) != (got == 0) {
			t.Errorf("%s: %d of epoch %d, want %d", name, got, writer, tt.want)
		}
	}
}

// TestMayBeAcknowledged: a txid that only a minority can have stored was not acknowledged. An unresponsive or
// non-voting node may have stored any txid.
func TestMayBeAcknowledged(t *testing.T) {
	at := func(last storage.TxID) Node { return Node{VotingState: VotesWithEdits, Last: last} }
	for _, tt := range []struct {
		nodes []Node
		want  storage.TxID
		known bool
	}{
		{[]Node{at(12), at(9), at(7)}, 9, true},
		{[]Node{at(12), at(9), {}}, 12, true},
		{[]Node{at(12), at(9), {VotingState: Abstains}}, 12, true},
		{[]Node{at(12), {}, {}}, 0, false},
		{[]Node{at(12), at(9), {}, {}}, 12, true},
		{[]Node{at(12)}, 12, true},
	} {
		if got, known := MayBeAcknowledged(tt.nodes); got != tt.want || known != tt.known {
			t.Errorf("%v: %d, %v", tt.nodes, got, known)
		}
	}
}
