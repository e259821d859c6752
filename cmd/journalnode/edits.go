package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/editops"
	"gojn/internal/admin/edits"
	"gojn/internal/admin/restore"
	"gojn/storage"
	"gojn/storage/editlog"
)

func editsCommand() *cli.Command {
	return &cli.Command{
		Name:      "edits",
		Usage:     "list, verify, print, count, compare or copy the transactions in edit logs",
		UsageText: "journalnode edits ls|verify|dump|stats|diff|cut [SOURCE]..." + editsSourceHelp,
		Subcommands: []*cli.Command{editsLsCommand(), editsVerifyCommand(), editsDumpCommand(), editsStatsCommand(),
			editsDiffCommand(), editsCutCommand()},
		Action: needsSubcommand,

		CustomHelpTemplate: subcommandsHelp,
	}
}

const editsSourceHelp = `

SOURCE is a segment file, which may be compressed with zstd; "-" for standard input; a directory with segments or journals; a NameNode's
directory; a backup, also at hdfs://; or the word "quorum" for the running nodes. The default is dfs.journalnode.edits.dir. The command
only reads the source, so its node may be running.`

// editsAction is like toolAction, but for commands whose I/O on a pipe, a terminal or a hung disk may block and cannot
// be canceled. After Ctrl-C, the action waits briefly for do to clean up, and then returns even if do is still running.
func editsAction(maxArgs int, do func(*tool) error) cli.ActionFunc {
	return toolAction(maxArgs, func(t *tool) error {
		done := make(chan error, 1)
		go func() { done <- do(t) }()
		select {
		case err := <-done:
			return err
		case <-t.ctx.Done():
		}
		select {
		case err := <-done:
			return err
		case <-time.After(300 * time.Millisecond):
			return t.ctx.Err()
		}
	})
}

func editsFlags(own ...cli.Flag) []cli.Flag {
	return clusterFlags(append(own, targetConfigFlag(), preferBackupFlag())...)
}

// txidFlags returns the --from and --to flags, followed by the flags in more. --from and --to are string flags because
// package cli would parse a zero-padded txid, pasted from a file name, as octal.
func txidFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "from", Usage: "begin with the transaction `TXID`"},
		&cli.StringFlag{Name: "to", Usage: "end with the transaction `TXID`"},
	}, more...)
}

// filterFlags returns the flags that select operations by txid, time, opcode or path, followed by the flags in more.
func filterFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "from", Usage: "begin at `TXID|TIME`; a time must include its zone, as in 2026-03-01T14:05Z"},
		&cli.StringFlag{Name: "to", Usage: "end at `TXID|TIME`"},
		&cli.StringSliceFlag{Name: "op", Usage: "select only the operation `NAME`, such as OP_DELETE or delete,rename,rename_old"},
		&cli.StringSliceFlag{Name: "path", KeepSpace: true,
			Usage: "select only operations on `SUBTREE`, and deletes, renames and snapshots of directories above it"},
	}, more...)
}

func layoutFlag() cli.Flag {
	return &cli.IntFlag{Name: "layout", DefaultText: "none",
		Usage: "assume the layout `VERSION`, such as -67, for a segment whose header is corrupt"}
}

// parseBounds parses --from and --to. It returns bounds that are txids as a range, and bounds that are times as a
// filter. Times are accepted only if allowTimes is set.
func parseBounds(t *tool, allowTimes bool) (within storage.Range, f edits.Filter, err error) {
	within = edits.All
	limits := []struct {
		name string
		id   *storage.TxID
		time *time.Time
	}{
		{"from", &within.First, &f.From},
		{"to", &within.Last, &f.To},
	}
	for _, limit := range limits {
		if !t.IsSet(limit.name) {
			continue
		}
		text := t.String(limit.name)
		n, err := strconv.ParseInt(text, 10, 64)
		at, isTime := restore.ParseTime(text)
		switch {
		case err == nil && n >= 1:
			*limit.id = storage.TxID(n)
		case !allowTimes:
			return within, f, fmt.Errorf("--%s %s: a txid must be a positive number", limit.name, text)
		case isTime && at.Unix() > 0:
			*limit.time = at
		default:
			return within, f, fmt.Errorf("--%s %s: a txid must be a positive number, and a time must include its zone, as in "+
				"2026-03-01T14:05:00Z or 2026-03-01T15:05+01:00", limit.name, text)
		}
	}
	if within.First > within.Last {
		return within, f, fmt.Errorf("--from %d is above --to %d", within.First, within.Last)
	}
	if !f.To.IsZero() && f.From.After(f.To) {
		return within, f, fmt.Errorf("--from %s is after --to %s", t.String("from"), t.String("to"))
	}
	return within, f, nil
}

// addFilters adds the values of --op and --path to f.
func addFilters(t *tool, f *edits.Filter) error {
	for _, list := range t.StringSlice("op") {
		for name := range strings.SplitSeq(list, ",") {
			opcode, ok := editops.Opcode(strings.TrimSpace(name))
			if !ok {
				return unknownOperationError(strings.TrimSpace(name))
			}
			f.Opcodes = append(f.Opcodes, opcode)
		}
	}
	for _, path := range t.StringSlice("path") {
		subtree, err := editops.ParseSubtree(path)
		if err != nil {
			return fmt.Errorf("--path: %w", err)
		}
		f.Paths = append(f.Paths, subtree)
	}
	return nil
}

// noteUnmatched prints a note for each of paths, the values of --path that matched no operation.
func noteUnmatched(t *tool, paths []editops.Subtree) {
	for _, p := range paths {
		if p.LooksLikePattern() {
			t.notef("note: --path %s: no operation matched this path; %s", p, noGlobsHint)
		} else {
			t.notef("note: --path %s: no operation matched this path", p)
		}
	}
}

const noGlobsHint = "the path is matched literally and not as a glob, and a directory matches everything under it"

// operationSuggestions maps command names from "hdfs dfs" and the audit log to the edit log operations to suggest
// instead. It lists the names that are too different for a spelling suggestion.
var operationSuggestions = map[string]string{
	"rm":            "delete",
	"mv":            "rename,rename_old",
	"create":        "add",
	"put":           "add",
	"chmod":         "set_permissions",
	"chown":         "set_owner",
	"settimes":      "times",
	"createsymlink": "symlink",
}

func unknownOperationError(name string) error {
	var names []string
	for opcode := range byte(255) {
		if known := strings.ToLower(editops.Name(opcode)); !strings.Contains(known, "unknown") {
			names = append(names, strings.TrimPrefix(known, "op_"))
		}
	}
	typed := strings.TrimPrefix(strings.ToLower(name), "op_")
	if meant := cmp.Or(operationSuggestions[typed], mostSimilar(typed, names)); meant != "" {
		return fmt.Errorf("--op %s: no such operation; did you mean %q?", name, meant)
	}
	return fmt.Errorf("--op %s: no such operation; \"edits stats\" lists the operations in a log", name)
}

// findLogs returns the edit logs at paths, or in the configured edits directories if there are no paths, filtered by
// --journal. It returns an error if it finds no log.
func findLogs(t *tool, paths ...string) (logs []edits.Log, err error) {
	explicit := len(paths) > 0
	if !explicit {
		if t.Bool("prefer-backup") {
			return nil, errors.New("--prefer-backup needs a SOURCE: specify the directory that holds the backup")
		}
		if paths, err = configuredEditsDirs(t); err != nil {
			return nil, err
		}
	}
	for _, path := range paths {
		var found []edits.Log
		if explicit || (isBackup(path) && edits.BelongsToNode(path)) {
			found, err = logsAt(t, path)
		} else {
			found, err = edits.Find(path)
		}
		// A configured directory may be missing because its nameservice has its JournalNodes on other hosts.
		ignorable := !explicit && errors.Is(err, fs.ErrNotExist)
		switch {
		case err != nil && !ignorable:
			return nil, err
		case explicit && len(found) == 0:
			return nil, fmt.Errorf("%s has neither segments nor journals", path)
		}
		logs = append(logs, found...)
	}
	if len(logs) == 0 {
		return nil, fmt.Errorf("%w in %s (dfs.journalnode.edits.dir); specify a path, %s for the running nodes, or the site "+
			"files with --config", errNoLocalJournal, strings.Join(paths, ", "), quorumSource)
	}
	wanted := t.StringSlice("journal")
	for _, jid := range wanted {
		if !slices.ContainsFunc(logs, func(l edits.Log) bool { return l.Journal == jid || l.Journal == "" }) {
			return nil, fmt.Errorf("no journal %s in %s, only %s", jid, strings.Join(paths, ", "), logNames(logs))
		}
	}
	return slices.DeleteFunc(logs, func(l edits.Log) bool {
		return len(wanted) > 0 && l.Journal != "" && !slices.Contains(wanted, l.Journal)
	}), nil
}

func configuredEditsDirs(t *tool) ([]string, error) {
	s, err := readLocalSettings(t.conf)
	if err != nil {
		return nil, err
	}
	dirs := []string{filepath.Clean(s.EditsDir)}
	for _, dir := range s.EditsDirByNameservice {
		dirs = append(dirs, filepath.Clean(dir))
	}
	slices.Sort(dirs)
	return slices.Compact(dirs), nil
}

func logNames(logs []edits.Log) string {
	names := make([]string, len(logs))
	for i, l := range logs {
		names[i] = cmp.Or(l.Journal, l.Place)
	}
	return strings.Join(names, ", ")
}

// selectEdits returns the edit log and the transactions that the command line selects. Several sources are joined into
// one log. The allowTimes argument specifies whether --from and --to accept times as well as txids.
func selectEdits(t *tool, allowTimes bool) (s edits.Selection, err error) {
	s.Layout = int32(t.Int("layout"))
	if t.IsSet("layout") && !editlog.HasLengths(s.Layout) {
		return s, fmt.Errorf("--layout %d: Hadoop 2.7 to 3.5 write layout versions -63 to -67", t.Int("layout"))
	}
	if s.Within, s.Filter, err = parseBounds(t, allowTimes); err != nil {
		return s, err
	}
	if err := addFilters(t, &s.Filter); err != nil {
		return s, err
	}
	if t.Bool("follow") {
		s.Log, err = openLogToFollow(t)
		return s, err
	}
	logs, err := findLogs(t, t.positional...)
	if err != nil {
		return s, err
	}
	journals := slices.DeleteFunc(slices.Clone(logs), func(l edits.Log) bool { return l.Journal == "" })
	severalConfigured := len(t.positional) == 0 && len(logs) > 1
	journalsDiffer := slices.ContainsFunc(journals, func(l edits.Log) bool { return l.Journal != journals[0].Journal })
	if severalConfigured || journalsDiffer {
		return s, ambiguousJournalError(logNames(journals))
	}
	s.Log, err = edits.Join(t.ctx, logs)
	return s, err
}

func ambiguousJournalError(names string) error {
	return fmt.Errorf("there are several journals; choose one with --journal: %s", names)
}

func printEditsProblems(f edits.Findings, prefix string, linef func(string, ...any)) {
	for _, p := range f.Problems {
		linef("%s%s", prefix, p)
	}
	if f.Unlisted > 0 {
		linef("%sand %d more problems", prefix, f.Unlisted)
	}
}

// reportEditsRefusal prints err and returns errNotOK if err wraps edits.ErrRefused. Otherwise it returns err unchanged.
func reportEditsRefusal(t *tool, err error) error {
	if !errors.Is(err, edits.ErrRefused) {
		return err
	}
	t.notef("%s: %v", t.Command.HelpName, err)
	return errNotOK
}
