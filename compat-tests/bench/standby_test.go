package main

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/compat-tests/internal/wire"
)

// TestStandby_QueryMajority: the standby takes the lower count of the first two successful responses and does not wait
// for the third.
func TestStandby_QueryMajority(t *testing.T) {
	const hangs, refuses, lags = -1, -2, -3
	refused := errors.New("refused")
	for _, c := range []struct {
		nodes []int64
		want  int64
		err   error
	}{
		{[]int64{5, 3, hangs}, 3, nil},
		{[]int64{hangs, 0, 7}, 0, nil},
		{[]int64{refuses, 4, 6}, 4, nil},
		{[]int64{refuses, 4, refuses}, 0, refused},
		{[]int64{lags, 4, 6}, 4, nil},
		{[]int64{lags, 4, lags}, 0, nil},
	} {
		s := standby{busy: make([]sync.Mutex, 3), count: func(node int, _ int64) (int64, error) {
			if c.nodes[node] == hangs {
				<-t.Context().Done()
			}
			if c.nodes[node] == lags {
				return 0, &wire.RemoteError{Class: "org.apache.hadoop.hdfs.qjournal.server.NewerTxnIdException"}
			}
			if c.nodes[node] < 0 {
				return 0, refused
			}
			return c.nodes[node], nil
		}}
		if got, err := s.queryMajority(1); got != c.want || !errors.Is(err, c.err) {
			t.Errorf("%v: %d, %v", c.nodes, got, err)
		}
	}
}

// TestWithStandby: a batch that the standby receives before its acknowledgement has zero lag, but still has a delay
// since it was sent.
func TestWithStandby(t *testing.T) {
	const us = time.Microsecond
	at := time.Now().Add
	written := timing{Wall: 2000 * us, Calls: []time.Duration{500 * us, 500 * us}, Ends: []time.Time{at(500 * us), at(1500 * us)}}
	got := written.withStandby([]time.Time{at(400 * us), at(1600 * us)})
	want := values{p50: 500, perCall: 1000, lagP50: 50, lagP99: 99, readP50: 500, readP99: 598}
	if diff := cmp.Diff(want, got, near); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}
