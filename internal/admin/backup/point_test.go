package backup

import (
	"testing"

	"gojn/storage"
)

func TestPoints(t *testing.T) {
	w := newWorld(t)
	w.set(0, ".1. ... .2x42 .5.").wantSave("ok")
	w.set(17, "_________________ .7.8.").wantSave("gap")
	const refused = -1
	for to, want := range map[string]storage.TxID{
		"0": 0, "14": 14, "15": refused, "17": 17, "23": refused, "latest": 22,
		"1970-01-01T00:00Z":         refused,
		"1970-01-01T00:00:01.999Z":  2,
		"1970-01-01 01:00:02+01:00": 8, // without the x, and without what follows a later operation
		"1970-01-01T00:00:04Z":      11,
		"1970-01-01T00:00:06Z":      refused,
		"1970-01-01T00:00:07Z":      19,
		"1970-01-01T00:00:09Z":      refused,
	} {
		if p, err := w.plan(to); Refused(err) != (want == refused) || want != refused && (err != nil || p.TxID != want) {
			t.Errorf("--to %s: %+v, %v; want %d", to, p, err, want)
		}
	}
}
