package main

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin/check"
	"gojn/storage/vfs"
)

func benchCommand() *cli.Command {
	return &cli.Command{
		Name:      "bench",
		Usage:     "measure whether a disk is good enough for edits",
		UsageText: "journalnode bench disk [DIR]",
		Action:    needsSubcommand,

		CustomHelpTemplate: subcommandsHelp,
		Subcommands: []*cli.Command{{
			Name:  "disk",
			Usage: "measure how long the disk takes to write and sync a small batch of edits",
			UsageText: `journalnode bench disk [--duration DURATION] [--json] [--config DIR] [DIR]

The command writes a file of up to 64 MiB in DIR, by default dfs.journalnode.edits.dir, and then removes the file. A node that uses the
same disk is slower meanwhile. The exit code is 0 if the disk is good or usable, 1 if it is too slow or unsafe, and 2 after an error.`,
			Args: true,
			Flags: append([]cli.Flag{
				&cli.DurationFlag{Name: "duration", Value: 15 * time.Second, Usage: "measure for up to `DURATION`"},
				jsonFlag(),
			}, configFlags()...),
			Action: toolAction(1, benchDisk),
		}},
	}
}

func benchDir(t *tool) (string, error) {
	if len(t.positional) > 0 {
		return filepath.Abs(t.positional[0])
	}
	if !t.hasConf() {
		return "", errors.New("specify a directory on the disk, or the configuration directory with --config")
	}
	s, err := readLocalSettings(t.conf)
	if err != nil {
		return "", err
	}
	dir, ok := s.StartupDir()
	if !ok && len(s.EditsDirByNameservice) > 0 {
		return "", errors.New("each nameservice has its own edits directory: specify the directory to measure")
	}
	return filepath.Abs(cmp.Or(dir, s.EditsDir))
}

func benchDisk(t *tool) error {
	dir, err := benchDir(t)
	if err != nil {
		return err
	}
	b := check.Bench{FS: vfs.OS(), Dir: dir, Duration: t.Duration("duration"), Now: time.Now, Progress: t.progress("measuring")}
	if b.Duration <= 0 {
		return errors.New("--duration must be above 0, such as 15s")
	}
	info, err := b.FS.Statfs(dir)
	if err != nil {
		return err
	}
	runs, err := b.Measure(t.ctx)
	if err != nil {
		return err
	}
	v := check.JudgeBench(runs, check.FileSystemRisk(info.Kind))
	result := map[string]any{"ok": v.OK, "verdict": v.Rating, "reason": v.Reason, "dir": dir, "filesystem": info.Kind, "runs": runs}
	return t.reportOutcome(v.OK, result, func() {
		ms := func(d time.Duration) string { return fmt.Sprintf("%.3f ms", d.Seconds()*1000) }
		t.linef("%s (%s): %s: %s", dir, info.Kind, v.Rating, v.Reason)
		rows := [][]any{{"CLIENTS", "BATCH", "SYNCS", "P50", "P99", "MAX", "CHANGES/S"}}
		for _, r := range runs {
			rows = append(rows,
				[]any{r.Clients, humanize.IBytes(uint64(r.Bytes)), r.Syncs, ms(r.P50), ms(r.P99), ms(r.Max), r.ChangesPerSecond})
		}
		t.printTable(rows)
		t.linef("With such disks a NameNode needs at least %s for a mkdir, rename or delete, "+
			"and a single client can do at most %d per second.", ms(runs[0].P50), runs[0].ChangesPerSecond)
		t.linef("Edits from concurrent clients are batched into one sync. CHANGES/S is the disk's limit; " +
			"the network and the NameNode add their own time.")
	})
}
