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
	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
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
		Flags: clusterFlags(append(keeperFlags(), targetConfigFlag(),
			&cli.DurationFlag{Name: "every", DefaultText: "once", Usage: "keep running, and save the new edits every `DURATION`"},
			&cli.StringSliceFlag{Name: "name-dir", KeepSpace: true, DefaultText: "dfs.namenode.name.dir",
				Usage: "in the first backup, also save the older fsimages in the NameNode directory `DIR`"})...),
		Action: toolAction(1, saveJournals),
	}
}

func targetConfigFlag() cli.Flag {
	return &cli.StringFlag{Name: "target-config", Usage: "read the site files for an hdfs:// target in `DIR`, not in the directory of --config"}
}

// targetConf checks the arguments that name a backup's place.
func targetConf(t *tool) (hadoopconf.Options, error) {
	if len(t.words) == 0 || t.words[0] == "" {
		return t.conf, errors.New("specify the TARGET: a directory or hdfs://NAMESERVICE/PATH")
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
	if t.Bool("list") {
		return listBackup(t, conf)
	}
	b := &backupRun{tool: t, every: t.Duration("every"), journals: make(map[peers.Journal]*journalBackup)}
	if t.IsSet("every") && b.every <= 0 {
		return errors.New("--every must be above 0, such as 10s")
	}
	if b.keeper, err = newKeeper(t, conf); err != nil {
		return err
	}
	if b.nodes, err = t.cluster(); err != nil {
		return err
	}
	defer b.close()
	for wasOK, notes := false, ""; ; {
		next := time.Now().Add(b.every)
		results := b.round()
		if t.ctx.Err() != nil {
			return t.ctx.Err()
		}
		ok, added, noted := true, 0, ""
		for _, r := range results {
			ok, added, noted = ok && r.Error == "" && len(r.Problems) == 0, added+r.Segments+r.Images, noted+fmt.Sprint(r.Notes)
		}
		if !wasOK || !ok || added > 0 || noted != notes {
			if err := t.report(map[string]any{"ok": ok, "journals": results}, func() { printSaved(t, results) }); err != nil {
				return err
			}
		}
		switch wasOK, notes = ok, noted; {
		case slices.ContainsFunc(results, func(r savedJournal) bool { return r.Refused }):
			return errNo
		case b.every == 0 && slices.ContainsFunc(results, func(r savedJournal) bool { return r.Error != "" }):
			return errors.New("the backup is incomplete")
		case b.every == 0:
			return answer(ok)
		}
		if err := admin.Sleep(t.ctx, time.Until(next)); err != nil {
			return err
		}
	}
}

// backupRun is the command while it runs.
type backupRun struct {
	*tool
	keeper   *keeper
	nodes    *admin.Cluster
	every    time.Duration // 0: once
	journals map[peers.Journal]*journalBackup
}

// journalBackup is what goes on between the rounds of a journal.
type journalBackup struct {
	session backup.Session
	keeping []chan savedJournal // the notes and errors of keeper.after
}

func (b *backupRun) close() {
	for _, j := range b.journals {
		j.session.Close()
	}
}

// round saves each journal. With --every none waits for another, and none for more than a quarter of it for an image or for --keep.
func (b *backupRun) round() []savedJournal {
	journals := slices.Clone(b.nodes.Journals)
	results := make([]savedJournal, len(journals))
	var saving sync.WaitGroup
	if len(b.journals) > 0 { // for the next round; a node that hangs delays this too
		saving.Go(func() { b.nodes.FindJournals(b.ctx) })
	}
	for i, j := range journals {
		state, found := b.journals[j]
		if !found {
			state = new(journalBackup)
			if b.journals[j] = state; b.every > 0 {
				state.session.Open, state.session.Wait = b.keeper.place.Open, b.every/4
			}
		}
		saving.Go(func() {
			saved, err := b.save(j, &state.session, b.every == 0 || len(journals) == 1)
			r := savedJournal{Saved: saved, Refused: backup.Refused(err), Error: errorText(err)}
			r.Journal = j.ID
			b.keep(state, &r)
			results[i] = r
		})
		if b.every == 0 {
			saving.Wait()
		}
	}
	saving.Wait()
	return results
}

// save opens the target each time: a connection to HDFS outlasts neither an error nor its ticket.
func (b *backupRun) save(j peers.Journal, session *backup.Session, alone bool) (backup.Saved, error) {
	target, err := b.keeper.place.Open(b.ctx)
	if err != nil {
		return backup.Saved{}, err
	}
	defer target.Close()
	if b.every == 0 {
		defer session.Close() // while the target is open
	}
	progress := b.progress(j.ID)
	if !alone {
		progress = func(int, int) {}
	}
	look := func() (admin.Quorum, error) { return b.nodes.Look(b.ctx, j) }
	return target.Save(b.ctx, backup.Source{Cluster: b.nodes, Journal: j, Look: look, Timeout: b.Duration("timeout"),
		NameDirs: b.StringSlice("name-dir"), Session: session}, progress)
}

// keep adds to r what the keeper has done by now. It reads an image before it removes older ones.
func (b *backupRun) keep(state *journalBackup, r *savedJournal) {
	done, journal, upTo := make(chan savedJournal, 1), r.Journal, r.UpTo
	go func() {
		notes, err := b.keeper.after(journal, upTo)
		done <- savedJournal{Saved: backup.Saved{Notes: notes}, Error: errorText(err)}
	}()
	var late <-chan time.Time
	if b.every > 0 {
		late = time.After(b.every / 4)
	}
	select {
	case kept := <-done:
		done <- kept
	case <-late:
	}
	state.keeping = slices.DeleteFunc(append(state.keeping, done), func(done chan savedJournal) bool {
		if len(done) == 0 {
			return false
		}
		kept := <-done
		r.Notes, r.Error = append(r.Notes, kept.Notes...), cmp.Or(r.Error, kept.Error)
		return true
	})
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func printSaved(t *tool, results []savedJournal) {
	rows := [][]any{{"JOURNAL", "NEW SEGMENTS", "NEW FSIMAGES", "SIZE", "FSIMAGE", "LAST TXID", "HASH", "TIME"}}
	for _, r := range results {
		for _, line := range slices.Concat([]string{r.Error}, r.Problems, r.Notes) {
			if line != "" {
				t.linef("%s: %s", r.Journal, line)
			}
		}
		if r.Refused || r.Hash == "" { // or there is no backup yet
			continue
		}
		image := ""
		if r.Image != nil {
			image = r.Image.String()
		}
		rows = append(rows, []any{r.Journal, r.Segments, r.Images, humanize.IBytes(uint64(r.Bytes)), image, max(r.Last, r.Open),
			fmt.Sprintf("%.16s", r.Hash), backupTime(time.Now())})
	}
	if len(rows) > 1 {
		t.table(rows)
	}
}

func backupTime(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return at.UTC().Format(time.RFC3339)
}
