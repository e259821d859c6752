package monitor

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"gojn/hadooprpc"
)

// TestReader: the function from Reader returns the same values as Beans, and calling it does not affect the results of
// Beans.
func TestReader(t *testing.T) {
	conf := RPCMetricsConfig{Methods: []string{"journal"}, Started: time.Unix(0, 0)}
	shared, often, seldom := NewRPCMetrics(conf), NewRPCMetrics(conf), NewRPCMetrics(conf)
	read, now := shared.Reader(), conf.Started
	for _, took := range []time.Duration{time.Millisecond, time.Second} {
		for _, m := range []*RPCMetrics{shared, often, seldom} {
			o := m.Observer()
			for _, err := range []error{nil, errors.New("refused"), hadooprpc.ErrTooBusy} {
				for range 100 {
					o.CallDone(hadooprpc.CallInfo{Method: "journal", Queue: took, Processing: took, Err: err, ErrorClass: "a.Refusal"})
				}
				o.Authenticated("", nil, err)
				o.Authorized("", nil, err)
			}
			o.CallSent(hadooprpc.CallInfo{Answer: took})
			o.Received(1)
			o.Sent(2)
			m.SlowCall()
		}
		now = now.Add(2 * minInterval)
		if got, want := read(RPCGauges{}, now), often.Beans(RPCGauges{}, now); !reflect.DeepEqual(got, want) {
			t.Errorf("the reader has\n%v, want\n%v", got, want)
		}
	}
	if got, want := shared.Beans(RPCGauges{}, now), seldom.Beans(RPCGauges{}, now); !reflect.DeepEqual(got, want) {
		t.Errorf("Beans has\n%v, want\n%v", got, want)
	}
}
