package admin

import (
	"fmt"
	"testing"
)

func TestParseJournalStatus(t *testing.T) {
	for status, want := range map[string]string{
		`[{"manager":"QJM to [10.0.0.2:8485, 10.0.0.1:8485]","stream":"open for read"}]`: "[10.0.0.1:8485 10.0.0.2:8485]",
		`QJM to [2001:db8::1:8485]`:                     "[[2001:db8::1]:8485]",
		`QJM to [10.0.0.1:8485] QJM to [10.0.0.2:8485]`: "[]",
		`QJM to [10.0.0.1:8485, jn2:8485]`:              "[]",
		`QJM to [10.0.0.1:84850]`:                       "[]",
		`QJM to []`:                                     "[]",
		`FileJournalManager(root=/name)`:                "[]",
	} {
		if got := fmt.Sprint(parseJournalStatus(status)); got != want {
			t.Errorf("%s: %s, want %s", status, got, want)
		}
	}
}
