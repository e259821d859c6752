package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/edits"
	"gojn/internal/hadoopconf"
	"gojn/storage"
	"gojn/storage/editlog"
)

func editsCommand() *cli.Command {
	return &cli.Command{
		Name:        "edits",
		Usage:       "list, check, print, compare or copy the transactions in segments",
		UsageText:   "journalnode edits ls|verify|dump|diff|cut [PATH]..." + editsPathHelp,
		Subcommands: []*cli.Command{editsLsCommand(), editsVerifyCommand(), editsDumpCommand(), editsDiffCommand(), editsCutCommand()},
		Action:      needsSubcommand,

		CustomHelpTemplate: subcommandsHelp,
	}
}

const editsPathHelp = `

PATH is a segment, a directory with segments, a journal's or NameNode's directory, or a directory with journals; by default
dfs.journalnode.edits.dir. It is only read, and its node may be running.`

func editsFlags(own ...cli.Flag) []cli.Flag {
	return slices.Concat(own, []cli.Flag{journalFlag(), jsonFlag()}, configFlags())
}

// txidFlags are strings: the library would read a txid that is pasted from a file name, with its zeros, as octal.
func txidFlags(more ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		&cli.StringFlag{Name: "from", Usage: "begin with the transaction `TXID`"},
		&cli.StringFlag{Name: "to", Usage: "end with the transaction `TXID`"},
	}, more...)
}

func layoutFlag() cli.Flag {
	return &cli.IntFlag{Name: "layout", DefaultText: "none", Usage: "the layout `VERSION` of a segment whose header is damaged, such as -67"}
}

func txidRange(t *tool) (admin.Range, error) {
	within := edits.All
	for name, id := range map[string]*storage.TxID{"from": &within.First, "to": &within.Last} {
		if !t.IsSet(name) {
			continue
		}
		n, err := strconv.ParseInt(t.String(name), 10, 64)
		if err != nil || n < 1 {
			return within, fmt.Errorf("--%s %s: a txid is a number from 1 on", name, t.String(name))
		}
		*id = storage.TxID(n)
	}
	if within.First > within.Last {
		return within, fmt.Errorf("--from %d is above --to %d", within.First, within.Last)
	}
	return within, nil
}

// findLogs returns the logs that --journal chooses at the paths, or in the configured directories: at least one.
func findLogs(t *tool, paths ...string) (logs []edits.Log, err error) {
	named := len(paths) > 0
	if !named {
		if paths, err = configuredEditsDirs(t); err != nil {
			return nil, err
		}
	}
	for _, path := range paths {
		found, err := edits.Find(path)
		switch {
		case err != nil && (named || !errors.Is(err, fs.ErrNotExist)): // a nameservice may have its nodes elsewhere
			return nil, err
		case named && len(found) == 0:
			return nil, fmt.Errorf("%s has neither segments nor journals", path)
		}
		logs = append(logs, found...)
	}
	if len(logs) == 0 {
		return nil, fmt.Errorf("no journal in %s (dfs.journalnode.edits.dir); name a path, or the site files with --config",
			strings.Join(paths, ", "))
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
	conf, err := hadoopconf.Load(t.conf)
	if err != nil {
		return nil, err
	}
	s, err := hadoopconf.ReadClient(conf)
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
		if names[i] = l.Journal; l.Journal == "" {
			names[i] = l.Place
		}
	}
	return strings.Join(names, ", ")
}

// selectEdits returns the transactions of one log that the arguments name.
func selectEdits(t *tool) (s edits.Selection, err error) {
	s.Layout = int32(t.Int("layout"))
	if t.IsSet("layout") && !editlog.HasLengths(s.Layout) {
		return s, fmt.Errorf("--layout %d: Hadoop 2.7 to 3.5 write -63 to -67", t.Int("layout"))
	}
	if s.Within, err = txidRange(t); err != nil {
		return s, err
	}
	logs, err := findLogs(t, t.words...)
	if err != nil {
		return s, err
	}
	if len(logs) > 1 {
		return s, fmt.Errorf("there are several journals; choose one with --journal: %s", logNames(logs))
	}
	s.Log = logs[0]
	return s, nil
}

func printEditsProblems(f edits.Findings, prefix string, linef func(string, ...any)) {
	for _, p := range f.Problems {
		linef("%s%s", prefix, p)
	}
	if f.Unlisted > 0 {
		linef("%sand %d more problems", prefix, f.Unlisted)
	}
}

// editsRefusal prints a refusal and returns errNo for it. It returns other errors as they are.
func editsRefusal(t *tool, err error) error {
	if !errors.Is(err, edits.ErrRefused) {
		return err
	}
	t.notef("%s: %v", t.Command.HelpName, err)
	return errNo
}
