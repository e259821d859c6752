package backup

import (
	"testing"

	"gojn/internal/admin"
	"gojn/jnserver/health"
)

func TestSameHistory(t *testing.T) {
	for name, tt := range map[string]struct {
		image            int64
		log, want, spans string
	}{
		"same":    {8, ".1. .2. .. .. .3.", "ok", "[3-13]"},
		"shorter": {3, ".1. .2", "refused: the journal ends before txid 10", "[3-10]"},
		"other boundaries": {3, ".1. .2 .. .. .. ..",
			"refused: jn0 has segment 10-11, but the backup has segment 9-10", "[3-10]"},
		"other transactions":           {3, ".1. .2. .. .x .3.", "refused: jn0 has transactions in segment 9-10", "[3-10]"},
		"other ones before idle ones":  {3, ".1. .7. .. .. .3.", "refused: jn0 has transactions in segment 4-6", "[3-10]"},
		"only an image of the other":   {10, ".1. .7. .. ..", "refused", "[3-10]"},
		"purged, but the image proves": {8, "________ .. .3.", "ok", "[3-13]"},
		"nothing proves":               {12, "________ .. .3.", "gap: cannot verify", "[3-10 12-13]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			w.setCluster(3, ".1. .2.").wantSave("ok")
			w.setCluster(8, ".1. .2. .. ..").wantSave("ok")
			w.setCluster(tt.image, tt.log).wantSave(tt.want)
			w.wantSpans(tt.spans)
		})
	}
}

// TestUnlistedSegmentIsNotDivergence: if one node omits a damaged segment from its list and another node lags, the
// backup does not conclude that the cluster was restored.
func TestUnlistedSegmentIsNotDivergence(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1 .2")
	w.wantSave("ok")
	w.setCluster(0, ".1").Nodes[2].Down = true
	from := w.source()
	from.Poll = func() (admin.Quorum, error) {
		q, err := w.Poll()
		q.Nodes[1].Health = &health.Journal{DamagedSegments: []health.DamagedSegment{{Name: txids(3, 4).Segment().Name}}}
		return q, err
	}
	w.Unlock()
	defer w.Lock()
	if saved, err := w.Save(w.Context(), from, noProgress); err != nil || len(saved.Problems) == 0 {
		t.Errorf("problems %q, error %v", saved.Problems, err)
	}
}
