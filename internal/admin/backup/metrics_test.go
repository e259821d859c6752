package backup

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
)

// TestMetricsFile: a failed backup leaves the timestamp unchanged, even across a restart. A different target starts at
// 0.
func TestMetricsFile(t *testing.T) {
	name := t.TempDir() + "/backup.prom"
	for _, c := range []struct {
		target string
		upTo   time.Time
		want   string
	}{
		{"/a", time.Time{}, `"/a"} 0`}, {"/a", time.Unix(7, 0), `"/a"} 7`}, {"/a/", time.Time{}, `"/a"} 7`}, {"/\"\n", time.Time{}, `"/\"\n"} 0`},
		{"hdfs://ns/a", time.Time{}, `"hdfs://ns/a"} 0`}, {"viewfs://table/a", time.Time{}, `"viewfs://table/a"} 0`},
	} {
		m, err := OpenMetricsFile(name, c.target)
		nodetest.Must(t, err)
		nodetest.Must(t, m.Set(Saved{Journal: "ns1", UpTo: c.upTo}))
		if text, err := os.ReadFile(name); string(text) != metricHeader+`gojn_backup_complete_timestamp_seconds{journal="ns1",target=`+c.want+"\n" {
			t.Errorf("%+v: %s, %v", c, text, err)
		}
	}
	m, err := OpenMetricsFile(name, "/a")
	nodetest.Must(t, errors.Join(err, m.Set(Saved{UpTo: time.Unix(7, 0)}), m.Set(Saved{UpTo: time.Unix(8, 0), Unsafe: true})))
	if text, err := os.ReadFile(name); !strings.HasSuffix(string(text), "} 0\n") {
		t.Errorf("an unsafe backup: %s, %v", text, err)
	}
	nodetest.WriteFile(t, name, "other_metric 1\n")
	for _, name := range []string{name, name + ".txt"} {
		if _, err := OpenMetricsFile(name, "/a"); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
