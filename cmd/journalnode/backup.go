package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/hadoopconf"
	"gojn/internal/peers"
)

func backupCommand() *cli.Command {
	return &cli.Command{
		Name:  "backup",
		Usage: "save the finalized segments and the NameNodes' images",
		UsageText: `journalnode backup [--every DURATION] [--journal NAME]... [--json] [--config DIR] TARGET

TARGET is a directory or hdfs://NAMESERVICE/PATH of another cluster. Each run adds what it lacks. The exit code is 0 if all is saved,
1 for a gap, a missing image or a refusal, and 2 for a failure. With --every only a refusal ends the command.`,
		Args:   true,
		Flags:  clusterFlags(&cli.DurationFlag{Name: "every", DefaultText: "once", Usage: "keep running, with pauses of `DURATION`"}, targetConfigFlag()),
		Action: toolAction(1, saveJournals),
	}
}

func targetConfigFlag() cli.Flag {
	return &cli.StringFlag{Name: "target-config", Usage: "`DIR` with the site files for an hdfs:// target, if not those of --config"}
}

// targetConf checks the arguments that name a backup's place.
func targetConf(t *tool) (hadoopconf.Options, error) {
	if len(t.words) == 0 || t.words[0] == "" {
		return t.conf, errors.New("name the TARGET: a directory or hdfs://NAMESERVICE/PATH")
	}
	dir := t.String("target-config")
	if dir == "" {
		return t.conf, nil
	}
	if checkConfDir(dir) != nil {
		return t.conf, fmt.Errorf("--target-config %s is not a directory", dir)
	}
	return hadoopconf.Options{ConfDir: dir, Environ: []string{}}, nil // the keys in the environment are not that cluster's
}

// savedJournal is the result for one journal.
type savedJournal struct {
	backup.Saved
	Error   string `json:"error,omitempty"`
	Refused bool   `json:"refused,omitempty"`
}

func saveJournals(t *tool) error {
	conf, err := targetConf(t)
	if err != nil {
		return err
	}
	every := t.Duration("every")
	if t.IsSet("every") && every <= 0 {
		return errors.New("--every must be above 0, such as 1m")
	}
	cluster, err := t.cluster()
	if err != nil {
		return err
	}
	for first := true; ; first = false {
		var results []savedJournal
		ok, added := true, 0
		for _, j := range cluster.Journals {
			saved, err := saveJournal(t, cluster, j, conf)
			if t.ctx.Err() != nil {
				return t.ctx.Err()
			}
			r := savedJournal{Saved: saved, Refused: backup.Refused(err)}
			if err != nil {
				r.Journal, r.Error = j.ID, err.Error()
			}
			results, ok, added = append(results, r), ok && err == nil && len(r.Problems) == 0, added+r.Segments+r.Images
		}
		if first || !ok || added > 0 {
			if err := t.report(map[string]any{"ok": ok, "journals": results}, func() { printSaved(t, results) }); err != nil {
				return err
			}
		}
		switch {
		case slices.ContainsFunc(results, func(r savedJournal) bool { return r.Refused }):
			return errNo
		case every == 0 && slices.ContainsFunc(results, func(r savedJournal) bool { return r.Error != "" }):
			return errors.New("not all is saved")
		case every == 0:
			return answer(ok)
		}
		if err := admin.Sleep(t.ctx, every); err != nil {
			return err
		}
		cluster.FindJournals(t.ctx)
	}
}

// saveJournal opens the target each time: a connection to HDFS outlasts neither an error nor its ticket.
func saveJournal(t *tool, cluster *admin.Cluster, j peers.Journal, conf hadoopconf.Options) (backup.Saved, error) {
	target, err := backup.Open(t.ctx, t.words[0], conf)
	if err != nil {
		return backup.Saved{}, err
	}
	defer target.Close()
	look := func() (admin.Quorum, error) { return cluster.Look(t.ctx, j) }
	return target.Save(t.ctx, backup.Source{Cluster: cluster, Journal: j, Look: look, Timeout: t.Duration("timeout")}, t.progress(j.ID))
}

func printSaved(t *tool, results []savedJournal) {
	rows := [][]any{{"JOURNAL", "NEW SEGMENTS", "NEW IMAGES", "SIZE", "IMAGE", "LAST TXID", "HASH", "TIME"}}
	for _, r := range results {
		for _, line := range slices.Concat([]string{r.Error}, r.Problems, r.Notes) {
			if line != "" {
				t.linef("%s: %s", r.Journal, line)
			}
		}
		image := ""
		if r.Image != nil {
			image = r.Image.String()
		}
		rows = append(rows, []any{r.Journal, r.Segments, r.Images, humanize.IBytes(uint64(r.Bytes)), image, r.Last,
			fmt.Sprintf("%.16s", r.Hash), backupTime(time.Now())})
	}
	t.table(rows)
}

func backupTime(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return at.UTC().Format(time.RFC3339)
}
