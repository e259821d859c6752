package admin

import (
	"testing"
)

// TestCounters: the epochs and the last txid come from the journal's bean.
func TestCounters(t *testing.T) {
	bean := object{"LastPromisedEpoch": 3, "LastWriterEpoch": 2, "LastWrittenTxId": 15}
	c, n := pollFake(t, &fakeNode{beans: map[string][]object{"Journal-ns1": {bean}}})
	want := Counters{LastPromisedEpoch: 3, LastWriterEpoch: 2, LastWrittenTxID: 15}
	if got, err := c.Counters(t.Context(), n, "ns1"); err != nil || got != want {
		t.Errorf("%+v, %v", got, err)
	}
}
