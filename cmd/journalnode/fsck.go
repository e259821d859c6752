package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/edits"
	"gojn/internal/admin/fsck"
	"gojn/internal/admin/owner"
	"gojn/internal/base/shell"
	"gojn/internal/fault"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/vfs"
)

func fsckCommand() *cli.Command {
	return &cli.Command{
		Name:  "fsck",
		Usage: "check and repair the journal on all nodes, or in one node's directory",
		UsageText: `journalnode fsck [--repair] [--journal NAME]... [--json] [--config DIR]
journalnode fsck [--repair [--dry-run] [--from PATH]... [--went-back] [--zkfcs-stopped]
   [--accept-loss [--history-of NODE [--last-txid TXID]]]] [--journal NAME]... DIRECTORY

The command reads each finalized segment from each node, and checks ranges, checksums and epochs. It reports each faulty node and the
command to run next. With DIRECTORY, which is an edits directory or one journal's directory, it checks the files there instead. The node
may be running during a check.

Without DIRECTORY, --repair waits until the running gojn nodes have replaced their corrupt or missing segments. With DIRECTORY, the
command itself repairs the segments and all other files of a gojn or Java JournalNode. Stop that node first, and leave the other nodes
running. The command prints its plan and keeps the old files.

The exit code is 0 if nothing is wrong or everything was repaired, 1 if a fault remains, and 2 after an error.`,
		Args: true,
		Flags: clusterFlags(&cli.BoolFlag{Name: "repair", Usage: "repair the faults that the check finds"},
			&cli.BoolFlag{Name: "dry-run", Usage: "print the plan of the repair, and change nothing"},
			&cli.StringSliceFlag{Name: "from", KeepSpace: true,
				Usage: "also take segments from `PATH`: a NameNode's directory, a file in it, or a backup"},
			&cli.BoolFlag{Name: "went-back",
				Usage: "the directory was restored from a snapshot or a copy: keep the node out of failovers " +
					"until a NameNode writes to it again"},
			&cli.BoolFlag{Name: "accept-loss", Usage: "repair even if some edits are in no reachable copy: EDITS MAY BE LOST"},
			&cli.StringFlag{Name: "history-of",
				Usage: "if the nodes' edit logs have diverged, keep that of `NODE` and discard the conflicting edits"},
			&cli.Int64Flag{Name: "last-txid", DefaultText: "none",
				Usage: "the edit log of --history-of ends at `TXID`: discard later segments, first on that node itself"},
			zkfcsStoppedFlag(), targetConfigFlag(), preferBackupFlag(), maxWaitFlag(3*time.Minute)),
		Action: toolAction(1, withDefaultConf(runFsck)),
	}
}

func runFsck(t *tool) error {
	for _, flag := range []string{"dry-run", "from", "prefer-backup", "went-back", "zkfcs-stopped", "accept-loss", "history-of"} {
		if t.IsSet(flag) && (!t.Bool("repair") || len(t.positional) == 0) {
			return fmt.Errorf("--%s needs --repair and the directory of a stopped node", flag)
		}
	}
	if t.IsSet("history-of") && !t.Bool("accept-loss") {
		return errors.New("--history-of discards acknowledged edits, and requires --accept-loss")
	}
	if t.IsSet("last-txid") && (t.String("history-of") == "" || t.Int64("last-txid") < 1) {
		return errors.New("--last-txid needs --history-of and a positive txid")
	}
	check := checkNodes
	if len(t.positional) > 0 {
		check = checkDirectory
	}
	reports, err := check(t)
	if err != nil {
		return err
	}
	ok := !slices.ContainsFunc(reports, func(r fsck.Report) bool { return !r.OK() })
	return t.reportOutcome(ok, map[string]any{"ok": ok, "journals": reports}, func() { printFindings(t, reports) })
}

func checkNodes(t *tool) ([]fsck.Report, error) {
	cluster, err := t.cluster()
	if err != nil {
		return nil, err
	}
	var wait time.Duration
	if t.Bool("repair") {
		wait = t.Duration("max-wait")
	}
	reports := make([]fsck.Report, len(cluster.Journals))
	for i, j := range cluster.Journals {
		if reports[i], err = fsck.Nodes(t.ctx, cluster, j, wait, t.progress(j.ID+": segments")); err != nil {
			return nil, err
		}
	}
	return reports, nil
}

func checkDirectory(t *tool) ([]fsck.Report, error) {
	roots, err := fsck.AllRoots(t.positional[0], t.StringSlice("journal"))
	if err != nil {
		return nil, err
	}
	if len(roots) > 1 && (t.Bool("accept-loss") || t.Bool("went-back") || t.IsSet("from")) {
		return nil, fmt.Errorf("%s has %d journals: select one with --journal", t.positional[0], len(roots))
	}
	if err := checkConfiguredRoots(t, roots); err != nil {
		return nil, err
	}
	cluster, err := t.cluster()
	if err != nil { // checks and many repairs work without the other nodes
		cluster = nil
		if t.Bool("repair") {
			t.notef("The other nodes are not queried: %v", err)
		}
	}
	repair := fsck.Repair{
		Cluster:      cluster,
		DryRun:       t.Bool("dry-run"),
		AcceptLoss:   t.Bool("accept-loss"),
		WentBack:     t.Bool("went-back"),
		ZKFCsStopped: t.Bool("zkfcs-stopped"),
		HistoryOf:    t.String("history-of"),
		LastTxID:     storage.TxID(t.Int64("last-txid")),
		Progress:     t.progress("segments"),
		Show:         func(r fsck.Report) { printPlan(t, r) },
		Warn:         func(text string) { t.notef("warning: %s", text) },
	}
	for _, path := range t.StringSlice("from") {
		source, err := openRepairSource(t, path, roots[0])
		if err != nil {
			return nil, fmt.Errorf("--from: %w", err)
		}
		repair.From = append(repair.From, source)
	}
	if t.Bool("repair") && !repair.DryRun {
		if roots, err = skipRootOwned(t, cluster, roots); err != nil {
			return nil, err
		}
		if repair.FS, err = becomeOwnerOfAll(roots); err != nil {
			return nil, err
		}
	}
	reports := make([]fsck.Report, len(roots))
	for i, root := range roots {
		if t.Bool("repair") {
			reports[i], err = repair.Directory(t.ctx, root)
		} else {
			reports[i], err = fsck.Directory(t.ctx, cluster, root, repair.Progress)
		}
		if err != nil {
			return nil, err
		}
	}
	return reports, nil
}

// skipRootOwned leaves out the directories that root owns, such as a copy ns1.bak, if the others belong to the node's user.
// One process cannot repair both, because it must give up root's rights. It fails if such a directory is a journal in use.
func skipRootOwned(t *tool, cluster *admin.Cluster, roots []string) ([]string, error) {
	own := slices.DeleteFunc(slices.Clone(roots), owner.BelongsToRoot)
	if len(own) == 0 {
		return roots, nil
	}
	for _, root := range roots {
		isThis := func(j peers.Journal) bool { return j.ID == filepath.Base(root) }
		switch {
		case slices.Contains(own, root):
		case cluster != nil && slices.ContainsFunc(cluster.Journals, isThis):
			return nil, errors.New(cmp.Or(owner.RootWarning(filepath.Dir(root), root), root+" belongs to root") +
				"; or repair one journal at a time, with --journal")
		default:
			t.notef("note: %s is skipped, because root owns it. To repair it, run %s as root",
				root, shell.Cite("journalnode fsck --repair "+shell.Quote(root)))
		}
	}
	return own, nil
}

// becomeOwnerOfAll makes root act as the owner of the journals, and returns the file system in which to repair them. It
// fails unless the process then owns all of them.
func becomeOwnerOfAll(roots []string) (vfs.FS, error) {
	fsys, err := owner.BecomeWithin(roots...)
	for i := 0; err == nil && i < len(roots); i++ {
		err = owner.Check(fsys, roots[i])
	}
	if err != nil && len(roots) > 1 {
		err = fmt.Errorf("%w; repair one journal at a time, with --journal", err)
	}
	return fsys, err
}

// checkConfiguredRoots calls checkEditsDirs for the journals in roots that are in one of the node's configured edits
// directories. Other directories, such as one that another Hadoop release uses, are assumed to be a deliberate choice.
func checkConfiguredRoots(t *tool, roots []string) error {
	s, err := readLocalSettings(t.conf)
	if err != nil || len(s.OtherDirs) == 0 {
		return nil //nolint:nilerr // a directory can be checked without the site files
	}
	var ids []string
	for _, root := range roots {
		root, err := filepath.Abs(root)
		if err != nil {
			return err
		}
		if slices.Contains(s.UsedDirs(), filepath.Dir(root)) {
			ids = append(ids, filepath.Base(root))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return checkEditsDirs(t.App.ErrWriter, s, ids...)
}

// openRepairSource opens path, a value of --from, as a source of segments for repairing the journal at root.
func openRepairSource(t *tool, path, root string) (fsck.Source, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	node := path
	if journal := filepath.Join(path, filepath.Base(root)); edits.IsEditsDir(path) && edits.BelongsToNode(journal) {
		node = journal
	}
	// If path holds both a backup and the journal being repaired, always read the backup. Reading the journal itself
	// would recover nothing, and --accept-loss would then give up edits that the backup contains.
	isRepairTarget := sameDir(node, root) || sameDir(node, filepath.Join(root, "current"))
	if isRepairTarget && isBackup(path) {
		t.notef("note: %s holds the journal that is being repaired and also a backup; the repair uses the backup", path)
	} else if !shouldReadBackup(t, path) {
		return fsck.OpenPath(node)
	}
	saved, err := openBackupEdits(t, path, []string{filepath.Base(root)})
	if err != nil {
		return nil, err
	}
	for _, problem := range saved[0].Problems() {
		t.notef("%s: %s", saved[0].location, problem)
	}
	saved[0].KeepReadable()
	return fsck.NewBackupSource(saved[0].location, saved[0]), nil
}

func sameDir(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

func printPlan(t *tool, r fsck.Report) {
	if t.Bool("json") || len(r.Plan) == 0 {
		return
	}
	t.linef("The plan for %s:", r.Journal)
	for i, step := range r.Plan {
		t.linef("  %d. %s", i+1, step)
	}
	t.linef("")
}

func printFindings(t *tool, reports []fsck.Report) {
	rows := [][]any{{"JOURNAL", "WHERE", "PROBLEM", "TXIDS"}}
	for _, r := range reports {
		for _, f := range r.Findings {
			problem := string(f.Problem)
			if f.Repaired {
				problem = "repaired"
			}
			row := []any{r.Journal, f.Where, problem, cellIf(f.Range != storage.Range{}, f.Range), rowNote(f.Reason)}
			if f.Next != "" {
				row = append(row, rowNote("Next: "+f.Next))
			}
			rows = append(rows, row)
		}
	}
	if len(rows) > 1 {
		t.printTable(rows)
		if len(t.positional) > 0 && !t.Bool("repair") {
			t.linef("Before a repair, %s.", fault.StopSafely)
		}
		t.linef("")
	}
	for _, r := range reports {
		verdict := "in order"
		if !r.OK() {
			verdict = "faults found"
		}
		t.linef("%s: %s; %s, %s", r.Journal, verdict,
			english.Plural(r.Copies, "intact segment file", ""), humanize.IBytes(uint64(r.Bytes)))
		if r.Kept != "" {
			t.linef("The old files are in %s.", r.Kept)
		}
		for _, next := range r.Next {
			t.linef("Next: %s.", next)
		}
	}
	if t.Bool("dry-run") {
		t.linef("Nothing was changed.")
	}
}
