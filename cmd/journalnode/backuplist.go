package main

import (
	"fmt"

	"github.com/dustin/go-humanize"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
)

// listBackup implements "backup --list", which prints the txid range that can be restored from each saved fsimage.
func listBackup(t *tool, conf hadoopconf.Options) error {
	for _, flag := range []string{"every", "keep", "metrics-file", "name-dir"} {
		if t.IsSet(flag) {
			return fmt.Errorf("--list is read-only, and cannot be combined with --%s", flag)
		}
	}
	target, err := backup.Open(t.ctx, t.positional[0], conf)
	if filestore.Refused(err) {
		result := map[string]any{"ok": false, "error": err.Error()}
		return t.reportOutcome(false, result, func() { t.linef("refused: %v", err) })
	}
	if err != nil {
		return err
	}
	defer target.Close()
	journals, err := target.Journals(t.StringSlice("journal"))
	if err != nil {
		return err
	}
	var all []backup.Listing
	ok := true
	for _, journal := range journals {
		l, err := target.List(t.ctx, journal)
		if err != nil {
			return err
		}
		all = append(all, l)
		ok = ok && len(l.Problems) == 0
	}
	return t.reportOutcome(ok, map[string]any{"ok": ok, "journals": all}, func() {
		rows := [][]any{{"JOURNAL", "FROM TXID", "TO TXID", "FSIMAGE", "FSIMAGE SAVED", "LATEST OPERATION"}}
		for _, l := range all {
			for _, problem := range l.Problems {
				t.linef("%s: %s", l.Journal, problem)
			}
			for _, image := range l.Images {
				rows = append(rows, []any{l.Journal, image.TxID, image.Last, humanize.IBytes(uint64(image.Size)),
					formatBackupTime(image.Saved), formatBackupTime(image.Latest)})
			}
		}
		if len(rows) > 1 {
			t.printTable(rows)
		}
	})
}
