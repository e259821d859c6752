package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/peers"
)

func backupCommand() *cli.Command {
	return &cli.Command{
		Name:  "backup",
		Usage: "back up the edit log and the NameNodes' fsimages",
		UsageText: `journalnode backup [--every DURATION] [--keep PERIOD] [--name-dir DIR]... [--journal NAME]...
   [--json] [--config DIR] TARGET
journalnode backup --list [--journal NAME]... [--json] TARGET

TARGET is a directory, or hdfs://NAMESERVICE/PATH in another cluster. Backups are incremental. The exit code is 0 if every edit that was
acknowledged before the run can be restored, 1 if not or if the command refuses, and 2 after an error. With --every the command keeps
running after errors, and exits only if it refuses.`,
		Args: true,
		Flags: clusterFlags(append(backupMaintenanceFlags(), targetConfigFlag(),
			&cli.DurationFlag{Name: "every", DefaultText: "once", Usage: "keep running, and save the new edits every `DURATION`"},
			&cli.StringSliceFlag{Name: "name-dir", KeepSpace: true, DefaultText: "dfs.namenode.name.dir",
				Usage: "in the first backup, also save the older fsimages in the NameNode directory `DIR`"})...),
		Action: toolAction(1, runBackup),
	}
}

func targetConfigFlag() cli.Flag {
	return &cli.StringFlag{Name: "target-config",
		Usage: "read the site files for an hdfs:// target in `DIR`, not in the directory of --config"}
}

// targetConf checks that the TARGET argument is present, and returns the Hadoop configuration with which to access it.
// That configuration comes from --target-config if the flag is set.
func targetConf(t *tool) (hadoopconf.Options, error) {
	if len(t.positional) == 0 || t.positional[0] == "" {
		return t.conf, errors.New("specify the TARGET: a directory or hdfs://NAMESERVICE/PATH")
	}
	dir := t.String("target-config")
	if dir == "" {
		return t.conf, nil
	}
	if checkConfDir(dir) != nil {
		return t.conf, fmt.Errorf("--target-config %s is not a directory", dir)
	}
	// Ignore settings from environment variables, which are not meant for the target's cluster.
	return hadoopconf.Options{ConfDir: dir, Environ: []string{}}, nil
}

// A backupResult is the result of one backup round for one journal.
type backupResult struct {
	backup.Saved
	Error   string `json:"error,omitempty"`
	Refused bool   `json:"refused,omitempty"`
}

func runBackup(t *tool) error {
	conf, err := targetConf(t)
	if err != nil {
		return err
	}
	if t.Bool("list") {
		return listBackup(t, conf)
	}
	b := &backupRun{tool: t, interval: t.Duration("every"), journals: make(map[peers.Journal]*journalBackup)}
	if t.IsSet("every") && b.interval <= 0 {
		return errors.New("--every must be above 0, such as 10s")
	}
	if b.maintainer, err = newBackupMaintainer(t, conf); err != nil {
		return err
	}
	if b.source, err = t.cluster(); err != nil {
		return err
	}
	defer b.close()
	prevOK := false
	prevNotes := ""
	for {
		next := time.Now().Add(b.interval)
		results := b.runRound()
		if t.ctx.Err() != nil {
			return t.ctx.Err()
		}
		ok := true
		added := 0
		notes := ""
		for _, r := range results {
			if r.Error != "" || len(r.Problems) > 0 {
				ok = false
			}
			added += r.Segments + r.Images
			notes += fmt.Sprint(r.Notes)
		}
		uneventful := prevOK && ok && added == 0 && notes == prevNotes
		if !uneventful {
			result := map[string]any{"ok": ok, "journals": results}
			if err := t.report(result, func() { printBackupResults(t, results) }); err != nil {
				return err
			}
		}
		prevOK = ok
		prevNotes = notes
		switch {
		case slices.ContainsFunc(results, func(r backupResult) bool { return r.Refused }):
			return errNotOK
		case b.interval == 0 && slices.ContainsFunc(results, func(r backupResult) bool { return r.Error != "" }):
			return errors.New("the backup is incomplete")
		case b.interval == 0:
			return errUnlessOK(ok)
		}
		if err := admin.Sleep(t.ctx, time.Until(next)); err != nil {
			return err
		}
		b.followSiteFiles()
	}
}

// A backupRun holds the state of a running backup command.
type backupRun struct {
	*tool
	maintainer *backupMaintainer
	source     *admin.Cluster
	interval   time.Duration // interval between rounds, or 0 for a single round
	journals   map[peers.Journal]*journalBackup
	confError  string // the last error that followSiteFiles has reported
}

// A journalBackup holds the state of one journal's backup that is carried over from round to round.
type journalBackup struct {
	session            backup.Session
	pendingMaintenance []chan backupResult // results of backupMaintainer.afterRound that are yet to be reported
}

func (b *backupRun) close() {
	for _, j := range b.journals {
		j.session.Close()
	}
}

// followSiteFiles switches to the cluster that the site files now describe, if they have changed. It keeps the old cluster
// while the files are invalid, as they may be in the middle of a change.
func (b *backupRun) followSiteFiles() {
	source := b.source
	changed, err := source.ConfHasChanged()
	if changed {
		source, err = b.cluster()
	}
	if err != nil && err.Error() != b.confError {
		b.notef("warning: the backup keeps its configuration, because the site files cannot be used: %v", err)
	}
	b.confError = errorText(err)
	if !changed || err != nil {
		return
	}
	b.notef("note: the site files have changed, and the backup now uses them")
	b.source = source
	for j, state := range b.journals {
		if !slices.Contains(source.Journals, j) {
			state.session.Close()
			delete(b.journals, j)
		}
	}
}

// runRound backs up each journal once. With --every, the journals are saved concurrently, and each waits at most a
// quarter of the interval for an fsimage download and another quarter for pruning. Slower work continues in the
// background.
func (b *backupRun) runRound() []backupResult {
	journals := slices.Clone(b.source.Journals)
	results := make([]backupResult, len(journals))
	var saving sync.WaitGroup
	if len(b.journals) > 0 {
		// Discover new journals for the next round. This runs concurrently because an unresponsive node delays it.
		saving.Go(func() { b.source.FindJournals(b.ctx) })
	}
	for i, j := range journals {
		state, found := b.journals[j]
		if !found {
			state = new(journalBackup)
			b.journals[j] = state
			if b.interval > 0 {
				state.session.OpenTarget = b.maintainer.targetOpener.Open
				state.session.ImageWait = b.interval / 4
			}
		}
		saving.Go(func() {
			showProgress := b.interval == 0 || len(journals) == 1
			saved, err := b.save(j, &state.session, showProgress)
			r := backupResult{Saved: saved, Refused: filestore.Refused(err), Error: errorText(err)}
			r.Journal = j.ID
			b.maintain(state, &r)
			results[i] = r
		})
		if b.interval == 0 {
			saving.Wait()
		}
	}
	saving.Wait()
	return results
}

// save backs up journal j. It reopens the target on every call, because a connection to HDFS is unusable after an error
// or after its Kerberos ticket expires.
func (b *backupRun) save(j peers.Journal, session *backup.Session, showProgress bool) (backup.Saved, error) {
	target, err := b.maintainer.targetOpener.Open(b.ctx)
	if err != nil {
		return backup.Saved{}, err
	}
	defer target.Close()
	if b.interval == 0 {
		defer session.Close() // must run before the target is closed
	}
	progress := b.progress(j.ID)
	if !showProgress {
		progress = func(int, int) {}
	}
	source := b.source // An fsimage download may outlast the round.
	look := func() (admin.Quorum, error) { return source.PollForReading(b.ctx, j) }
	return target.Save(b.ctx, backup.Source{Cluster: source, Journal: j, Poll: look, Timeout: b.Duration("timeout"),
		NameDirs: b.StringSlice("name-dir"), Session: session}, progress)
}

// maintain starts the maintenance that follows a round (see backupMaintainer) and waits for it. It adds to r the notes
// and the first error of all finished maintenance that has not been reported yet. Pruning can be slow, because it reads
// an fsimage before removing older ones. With --every, maintain waits at most a quarter of the interval, and leaves a
// late result for a later round to report.
func (b *backupRun) maintain(state *journalBackup, r *backupResult) {
	done := make(chan backupResult, 1)
	saved := r.Saved
	go func() {
		notes, err := b.maintainer.afterRound(saved)
		done <- backupResult{Notes: notes, Error: errorText(err)}
	}()
	var timeout <-chan time.Time
	if b.interval > 0 {
		timeout = time.After(b.interval / 4)
	}
	select {
	case result := <-done:
		done <- result // put the result back, to be collected below
	case <-timeout:
	}
	state.pendingMaintenance = append(state.pendingMaintenance, done)
	var unfinished []chan backupResult
	for _, pending := range state.pendingMaintenance {
		select {
		case result := <-pending:
			r.Notes = append(r.Notes, result.Notes...)
			r.Error = cmp.Or(r.Error, result.Error)
		default:
			unfinished = append(unfinished, pending)
		}
	}
	state.pendingMaintenance = unfinished
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func printBackupResults(t *tool, results []backupResult) {
	rows := [][]any{{"JOURNAL", "NEW SEGMENTS", "NEW FSIMAGES", "SIZE", "FSIMAGE", "LAST TXID", "HASH", "TIME"}}
	for _, r := range results {
		for _, line := range slices.Concat([]string{r.Error}, r.Problems, r.Notes) {
			if line != "" {
				t.linef("%s: %s", r.Journal, line)
			}
		}
		if r.Refused || r.Hash == "" { // an empty hash means that there is no backup yet
			continue
		}
		image := ""
		if r.Image != nil {
			image = r.Image.String()
		}
		rows = append(rows, []any{r.Journal, r.Segments, r.Images, humanize.IBytes(uint64(r.Bytes)), image, max(r.Last, r.LastInProgress),
			fmt.Sprintf("%.16s", r.Hash), formatBackupTime(time.Now())})
	}
	if len(rows) > 1 {
		t.printTable(rows)
	}
}

func formatBackupTime(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return at.UTC().Format(time.RFC3339)
}
