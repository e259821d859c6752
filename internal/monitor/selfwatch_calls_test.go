package monitor

import (
	"fmt"
	"testing"
	"time"
)

// TestSlowCallWarningSchedule: a running call is reported after one second, after ten seconds, and then every minute.
// The schedule restarts for the next call.
func TestSlowCallWarningSchedule(t *testing.T) {
	began := time.Unix(0, 0)
	var c runningCall
	var reports []time.Duration
	for passed := time.Duration(0); passed <= 3*time.Minute; passed += pauseCheckInterval {
		if c = c.observe("journal", 1, began.Add(passed)); c.warnNow {
			reports = append(reports, passed)
		}
	}
	if got := fmt.Sprint(reports); got != "[1s 10s 1m0s 2m0s 3m0s]" {
		t.Error(got)
	}
	if c = c.observe("journal", 3, began.Add(4*time.Minute)); c.warnNow || c.warned {
		t.Errorf("the next call: %+v", c)
	}
}
