package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"gojn/internal/admin/backup/filestore"
)

const (
	metricName   = "gojn_backup_complete_timestamp_seconds"
	metricHeader = "# HELP " + metricName +
		" Time before which every acknowledged edit can be restored, or 0 if unknown.\n" +
		"# TYPE " + metricName + " gauge\n"
)

// A MetricsFile records how recent a backup is, in Prometheus's text format. Unlike an HTTP endpoint, a file also works
// for one-time backups, and still reveals a stale backup after the process has exited. A MetricsFile is safe for
// concurrent use.
type MetricsFile struct {
	name, targetLabel string

	mu     sync.Mutex
	values map[string]string // keyed by metric name and labels
}

// OpenMetricsFile returns a MetricsFile that writes to the named file. It loads the file's existing values for target,
// so that a restart neither resets nor advances them.
func OpenMetricsFile(name, target string) (m *MetricsFile, err error) {
	if !strings.HasSuffix(name, ".prom") {
		return nil, fmt.Errorf("%q does not end in .prom, so node_exporter would not read it", name)
	}
	if !InHDFS(target) {
		if target, err = filepath.Abs(target); err != nil {
			return nil, err
		}
	}
	m = &MetricsFile{name: name, targetLabel: ",target=" + quoteLabel(target) + "}", values: make(map[string]string)}
	text, err := os.ReadFile(name)
	if err != nil && !isNotExist(err) {
		return nil, err
	}
	if len(text) > 0 && !strings.HasPrefix(string(text), "# HELP "+metricName) {
		return nil, fmt.Errorf("%s was not written by journalnode backup: use a separate file", name)
	}
	for line := range strings.Lines(string(text)) {
		if series, value, found := strings.Cut(line, m.targetLabel+" "); found {
			m.values[series+m.targetLabel] = strings.TrimSpace(value)
		}
	}
	return m, nil
}

func quoteLabel(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(strings.ToValidUTF8(value, "?")) + `"`
}

// Set records the result of a backup, and rewrites the file atomically. If the result has no time, the journal keeps its previous value.
// It gets 0 if it had none, or if the backup is unsafe.
func (m *MetricsFile) Set(saved Saved) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	series := metricName + "{journal=" + quoteLabel(saved.Journal) + m.targetLabel
	m.values[series] = cmp.Or(m.values[series], "0")
	if saved.Unsafe {
		m.values[series] = "0"
	} else if !saved.UpTo.IsZero() {
		m.values[series] = fmt.Sprint(saved.UpTo.Unix())
	}
	text := metricHeader
	for _, series := range slices.Sorted(maps.Keys(m.values)) {
		text += series + " " + m.values[series] + "\n"
	}
	f, err := os.CreateTemp(filepath.Dir(m.name), filepath.Base(m.name)+filestore.PartialMarker)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	err = errors.Join(err, f.Chmod(0o644), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), m.name)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}
