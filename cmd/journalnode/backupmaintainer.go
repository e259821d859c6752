package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/backup"
	"gojn/internal/config/hadoopconf"
)

func backupMaintenanceFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "list", Usage: "save nothing; show what can be restored, without reading the data"},
		&cli.StringFlag{Name: "keep", DefaultText: "all",
			Usage: "retain enough to restore any point in the last `PERIOD` (such as 30d or " +
				"12h), and remove the rest"},
		&cli.StringFlag{Name: "metrics-file", Usage: "write the backup's age to `FILE`, for the textfile collector of node_exporter"},
	}
}

// A backupMaintainer updates the metrics file and prunes old data after each round of a backup. It may be used
// concurrently for different journals.
type backupMaintainer struct {
	ctx          context.Context
	targetOpener *backup.TargetOpener
	retention    time.Duration // retention period, or 0 to retain everything
	lastPrune    sync.Map      // journal name -> time.Time of the last attempt to prune
	metrics      *backup.MetricsFile
}

func newBackupMaintainer(t *tool, conf hadoopconf.Options) (m *backupMaintainer, err error) {
	m = &backupMaintainer{ctx: t.ctx, targetOpener: backup.NewTargetOpener(t.positional[0], conf)}
	if t.IsSet("keep") {
		if m.retention, err = parsePeriod(t.String("keep")); err != nil {
			return nil, fmt.Errorf("--keep: %w", err)
		}
	}
	if t.IsSet("metrics-file") {
		if m.metrics, err = backup.OpenMetricsFile(t.String("metrics-file"), t.positional[0]); err != nil {
			return nil, fmt.Errorf("--metrics-file: %w", err)
		}
	}
	return m, nil
}

// periodPattern matches a value of --keep. The unit "m" is not accepted, because an operator who meant months would get
// minutes.
var periodPattern = regexp.MustCompile(`^([1-9]\d{0,3})(s|min|h|d|w)$`)

func parsePeriod(text string) (time.Duration, error) {
	m := periodPattern.FindStringSubmatch(text)
	if m == nil {
		return 0, fmt.Errorf("%q is not a number from 1 to 9999 with one of the units w, d, h, min and s, such as 30d", text)
	}
	const day = 24 * time.Hour
	n, _ := strconv.Atoi(m[1])
	units := map[string]time.Duration{"s": time.Second, "min": time.Minute, "h": time.Hour, "d": day, "w": 7 * day}
	return time.Duration(n) * units[m[2]], nil
}

// afterRound updates the journal's metric after a backup round, and prunes the backup if that is due. Nothing is
// pruned unless the round has saved everything.
func (m *backupMaintainer) afterRound(saved backup.Saved) (notes []string, err error) {
	journal := saved.Journal
	if m.metrics != nil {
		if err = m.metrics.Set(saved); err != nil {
			err = fmt.Errorf("--metrics-file: %w", err)
		}
	}
	last, tried := m.lastPrune.Load(journal)
	triedRecently := tried && time.Since(last.(time.Time)) < min(m.retention/10, time.Hour)
	if m.retention == 0 || saved.UpTo.IsZero() || triedRecently {
		return nil, err
	}
	m.lastPrune.Store(journal, time.Now())
	notes, failed := m.prune(journal)
	if failed != nil {
		err = errors.Join(err, fmt.Errorf("--keep: %w", failed))
	}
	return notes, err
}

func (m *backupMaintainer) prune(journal string) (notes []string, err error) {
	target, err := m.targetOpener.Open(m.ctx)
	if err != nil {
		return nil, err
	}
	defer target.Close()
	pruned, err := target.Prune(m.ctx, journal, m.retention, time.Now())
	for _, problem := range pruned.Problems {
		notes = append(notes, "--keep has found corruption in the backup: "+problem)
	}
	if pruned.Entries > 0 {
		notes = append(notes, fmt.Sprintf("--keep removed %d old backup entries; the backup now begins at txid %d",
			pruned.Entries, pruned.Image))
	}
	return notes, err
}
