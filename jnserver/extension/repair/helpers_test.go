package repair_test

import (
	"testing"

	jt "gojn/jnserver/journal/journaltest"
)

// skipUnderRace skips a slow, single-goroutine test if the race detector is enabled.
func skipUnderRace(t *testing.T) {
	t.Helper()
	if jt.Race {
		t.Skip("it has one goroutine: nothing for the race detector")
	}
}
