package restore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
)

func TestRestorePoints(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".1. ... .2c42 .5.").wantSave("ok")
	w.setCluster(17, "_________________ .7.8.").wantSave("gap")
	const refused = -1
	for to, want := range map[string]storage.TxID{
		"0": 0, "14": 14, "15": refused, "17": 17, "23": refused, "latest": 22,
		"1970-01-01T00:00Z":         refused,
		"1970-01-01T00:00:01.999Z":  2,
		"1970-01-01 01:00:02+01:00": 8, // excludes the chmod, and everything from the first later operation on
		"1970-01-01T00:00:04Z":      11,
		"1970-01-01T00:00:06Z":      refused,
		"1970-01-01T00:00:07Z":      19,
		"1970-01-01T00:00:09Z":      refused,
	} {
		if p, err := w.plan(to); filestore.Refused(err) != (want == refused) || want != refused && (err != nil || p.TxID != want) {
			t.Errorf("--to %s: %+v, %v; want %d", to, p, err, want)
		}
	}
}

// describePlan plans a restore and returns a summary: either the refusal, or the txid, the JournalUse and the warnings.
func (w *fixture) describePlan(to string) string {
	w.Helper()
	p, err := w.plan(to)
	if filestore.Refused(err) {
		return "refused: " + err.Error()
	}
	nodetest.Must(w.T, err)
	return fmt.Sprint(p.TxID, " ", p.Use, " ", p.Warnings)
}

func (w *fixture) wantPlan(to, prefix, part string) {
	w.Helper()
	if got := w.describePlan(to); !strings.HasPrefix(got, prefix) || !strings.Contains(got, part) || to != "latest" && strings.Contains(got, "latest") {
		w.Errorf("--to %s: %s\nwant %s ... %s", to, got, prefix, part)
	}
}

// TestRestorePoints_OperationsWithoutTimestamp: if the timestamps do not determine a txid, the message lists the txids
// to choose from, and never suggests "latest".
func TestRestorePoints_OperationsWithoutTimestamp(t *testing.T) {
	for _, tt := range []struct{ log, prefix, part string }{
		{".1. .c. ..", "refused", "5 OP_SET_PERMISSIONS; specify the last txid to keep: between --to 4 (keeps none of them) and --to 5"},
		{".c. .c.", "refused", "between --to 1 (keeps none of them) and --to 5"},
		{".1cccccccccccc.", "refused", "12 OP_SET_PERMISSIONS and 2 more up to txid 14"},
		{".1. ..", "refused", "run another backup, or use --to 5"},
		{".1c. .5.", "2 replaced", "left out: 3 OP_SET_PERMISSIONS. To restore some of them, use --to with a txid up to 5"},
		{".1x5.", "refused", "3 OP_UNKNOWN_200"},
		{".1. .x. .5.", "refused", "between --to 4 (keeps none of them) and --to 5"},
		{".x1. .5x.", "3 replaced", ""},
		{".5.", "refused: 1970-01-01T00:00:03Z is before the backup begins", "--name-dir"},
		{"..", "refused", "has no operation after"},
		{".1. .5. .2.", "2 replaced", ""}, // The NameNode's clock went back.
	} {
		w := newFixture(t)
		w.setCluster(0, tt.log).wantSave("ok")
		w.wantPlan("1970-01-01T00:00:03Z", tt.prefix, tt.part)
	}
}

// TestRestorePoints_TimeAfterImage: an fsimage that was saved before the time has only earlier operations, with a timestamp or without.
func TestRestorePoints_TimeAfterImage(t *testing.T) {
	for image, log := range map[int64]string{0: "..", 2: ".c."} {
		w := newFixture(t)
		w.setCluster(image, log).wantSave("ok")
		w.setCluster(image, log+" .5.").wantSave("ok")
		c := catalog{errtest.Value(w.Catalog(t.Context(), "ns1"))(t)}
		c.EntriesToRestore(storage.TxID(image))[0].Saved = time.Unix(1, 0)
		if txid, warnings, err := c.txidAt(t.Context(), time.Unix(3, 0)); txid != storage.TxID(image) || warnings != nil || err != nil {
			t.Errorf("%s: %d, %q, %v", log, txid, warnings, err)
		}
	}
}

func TestParseTime(t *testing.T) {
	for text, want := range map[string]bool{"1970-01-01T00:00:03Z": true, "7": false, "soon": false} {
		if at, ok := ParseTime(text); ok != want || ok && at.Unix() != 3 {
			t.Errorf("%s: %v, %t", text, at, ok)
		}
	}
}

func TestRestorePoints_BeforeFirstImage(t *testing.T) {
	w := newFixture(t)
	w.setCluster(6, ".1. .2. .5.").wantSave("ok")
	w.wantPlan("5", "refused: txid 5 is before the backup's first fsimage", "--name-dir")
	w.wantPlan("1970-01-01T00:00:01Z", "refused: txid 2 is before the backup's first fsimage", "--name-dir")
	w.wantPlan("10", "refused: the backup has no fsimage at or below txid 10", "")

	w = newFixture(t)
	w.setCluster(3, ".c. .c.").wantSave("ok")
	w.wantPlan("1970-01-01T00:00:01Z", "refused: these operations", "3-6; "+nameDirAdvice)
}

// TestRestorePoints_LatestWithUnreadableEntry: a restore to "latest" is refused if an unreadable entry may contain
// later transactions.
func TestRestorePoints_LatestWithUnreadableEntry(t *testing.T) {
	for _, tt := range []struct{ files, prefix, part string }{
		{"5/entry.json", "refused", "use --to 9"},
		{"4/entry.json 5/entry.json", "refused", "use --to 6"},
		{"4/entry.json", "refused", "use --to 6"}, // the next entry is an image with a lower txid
		{"4/" + txids(7, 9).Segment().Name + ".zst", "refused", "use --to 6"},
		{"1/entry.json 2/entry.json 3/entry.json 4/entry.json 5/entry.json", "refused", "the backup can restore nothing"},
	} {
		w := newFixture(t)
		w.setCluster(0, ".1.").wantSave("ok")
		w.setCluster(0, ".1. .2.").wantSave("ok")
		w.setCluster(6, ".1. .2. .3.").wantSave("ok")
		for file := range strings.FieldsSeq(tt.files) {
			nodetest.Must(t, w.mem.Remove("/saved/ns1/000000000"+file))
		}
		w.wantPlan("latest", tt.prefix, tt.part)
	}
}

func TestRestorePoints_LatestWithUnusableTail(t *testing.T) {
	const tail = "tail/0000000000000000009"
	for gone, want := range map[string]string{
		tail + "/entry.json":                             "use --to 6",
		tail + "/" + txids(7, 9).Segment().Name + ".zst": "use --to 6",
		"0000000003": "use --to 3",
	} {
		w := newFixture(t)
		w.setCluster(0, ".1.").wantSave("ok")
		w.setCluster(0, ".1. .2. .34+").wantSave("ok")
		nodetest.Must(t, w.mem.RemoveAll("/saved/ns1/"+gone))
		w.wantPlan("latest", "refused", want)
	}
}
