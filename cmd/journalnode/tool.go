package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/owner"
	"gojn/internal/base/javaerr"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/storage/vfs"
)

// Nonzero exit codes of the administrative commands. The health and allow-vote commands exit with 1 for any failure
// instead.
const (
	exitNotOK       = 1 // the command found a problem, answered no, or refused to act
	exitFailed      = 2 // the command could not do its work
	exitInterrupted = 130
)

// errNotOK makes a command exit with exitNotOK and no further message. The command must already have printed the
// reason.
var errNotOK = errors.New("no")

// A tool is one invocation of an administrative command, such as status or fsck. Ctrl-C or SIGTERM cancels its ctx, and
// a second signal terminates the process.
type tool struct {
	*cli.Context
	arguments
	ctx context.Context
}

// toolAction returns the action of an administrative command. The action parses the command line, calls do, and
// converts its error to an exit code. It accepts up to maxArgs positional arguments, or any number if maxArgs is -1.
func toolAction(maxArgs int, do func(*tool) error) cli.ActionFunc {
	return newAction(parseStrictly, maxArgs, do)
}

// lenientAction is like toolAction, but does not treat warnings about arguments as errors. It is for commands that
// accept the same arguments as run and report the warnings themselves.
func lenientAction(maxArgs int, do func(*tool) error) cli.ActionFunc {
	return newAction(parseArguments, maxArgs, do)
}

func newAction(parse func(*cli.Context) (arguments, error), maxArgs int, do func(*tool) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		if slices.ContainsFunc(c.Args().Slice(), isHelp) {
			cli.HelpPrinter(c.App.Writer, cli.CommandHelpTemplate, c.Command)
			return nil
		}
		ctx, stop := signal.NotifyContext(c.Context, os.Interrupt, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop)
		args, err := parse(c)
		if err == nil && maxArgs >= 0 && len(args.positional) > maxArgs {
			err = fmt.Errorf("too many arguments: %q", args.positional[maxArgs])
		}
		if err == nil {
			err = do(&tool{c, args, ctx})
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return reportFailure(c, "interrupted", exitInterrupted)
		case errors.Is(err, errNotOK):
			return cli.Exit("", exitNotOK)
		}
		return reportFailure(c, err.Error(), exitFailed)
	}
}

func reportFailure(c *cli.Context, text string, code int) error {
	fmt.Fprintf(c.App.ErrWriter, "%s: %s\n", c.Command.HelpName, printable(javaerr.Plain(text)))
	return cli.Exit("", code)
}

// needsSubcommand is the action for a command that was invoked without a valid subcommand. It lists the subcommands and
// fails.
func needsSubcommand(c *cli.Context) error {
	var names []string
	for _, sub := range c.Command.Subcommands {
		names = append(names, sub.Name)
	}
	return reportFailure(c, "specify a subcommand: "+strings.Join(names, ", "), exitFailed)
}

// subcommandsHelp is the help template for commands with subcommands, which the default template would not list.
const subcommandsHelp = "NAME:\n   {{.HelpName}} - {{.Usage}}\n\nUSAGE:\n   {{wrap .UsageText 3}}\n\nCOMMANDS:\n" +
	"{{range .Subcommands}}{{if ne .Name `help`}}   {{.Name}}\t{{.Usage}}\n{{end}}{{end}}"

// errUnlessOK returns nil if ok is true, and errNotOK otherwise. Commands use it to set the exit code after printing a
// result.
func errUnlessOK(ok bool) error {
	if ok {
		return nil
	}
	return errNotOK
}

func jsonFlag() cli.Flag { return &cli.BoolFlag{Name: "json", Usage: "print the result as JSON"} }

func journalFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "journal", Usage: "work only on the journal `NAME`, not on all journals"}
}

// clusterFlags returns a command's own flags, followed by --json and the flags that tool.cluster reads.
func clusterFlags(own ...cli.Flag) []cli.Flag {
	return slices.Concat(own, []cli.Flag{journalFlag(), jsonFlag()}, connectionFlags())
}

// connectionFlags returns the flags that tool.clusterFor reads.
func connectionFlags() []cli.Flag {
	return slices.Concat([]cli.Flag{
		&cli.DurationFlag{Name: "timeout", Value: 10 * time.Second, Usage: "wait at most `DURATION` for a node's answer"},
		&cli.StringSliceFlag{Name: "url",
			Usage: "on a secure cluster, use `URL` for a node that does not listen on the configured HTTP port"},
	}, configFlags())
}

// cluster returns a client for the JournalNodes that the configuration and the flags specify.
func (t *tool) cluster() (*admin.Cluster, error) { return t.clusterFor(t.StringSlice("journal")) }

// clusterFor is like cluster, but selects the given journals, or all journals if there are none.
func (t *tool) clusterFor(journals []string) (*admin.Cluster, error) {
	conf, _ := owner.AsNodeUser(t.conf) // Only localCluster depends on the edits directory.
	o := admin.Options{Conf: conf, Journals: journals, Timeout: t.Duration("timeout"), Unnamed: true,
		OnlyLocal: t.Bool("after-start"), StopsNodes: t.Command.Name == "safe-to-restart" && !t.Bool("after-start"),
		Note: func(text string) { t.notef("%s", text) }}
	if o.Timeout <= 0 {
		return nil, errors.New("--timeout must be above 0, such as 5s")
	}
	for _, text := range t.StringSlice("url") {
		base, err := parseNodeURL(text)
		if err != nil {
			return nil, fmt.Errorf("--url %s: %w", text, err)
		}
		o.URLs = append(o.URLs, base)
	}
	return admin.Open(t.ctx, o)
}

// localCluster is like cluster, but also calls checkEditsDirs for the cluster's journals. It is for commands that
// modify the local edits directories.
func (t *tool) localCluster() (*admin.Cluster, error) {
	if _, err := owner.AsNodeUser(t.conf); err != nil {
		return nil, err
	}
	c, err := t.cluster()
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, j := range c.Journals {
		ids = append(ids, j.ID)
	}
	return c, checkEditsDirs(t.App.ErrWriter, c.Settings, ids...)
}

// becomeOwner makes root act as the owner of the local journals. For a journal that does not exist yet, that is the owner
// of its edits directory.
func (t *tool) becomeOwner(c *admin.Cluster) error {
	dirs, err := c.LocalDirs(t.ctx)
	if err != nil {
		return err
	}
	var existing []string // The command itself refuses a missing edits directory.
	for _, dir := range dirs {
		if _, err := os.Stat(dir); err == nil {
			existing = append(existing, dir)
		} else if _, err := os.Stat(filepath.Dir(dir)); err == nil {
			existing = append(existing, filepath.Dir(dir))
		}
	}
	return owner.Become(existing...)
}

// checkEditsDirs returns an error if one of the given journals appears to be stored where a different Hadoop release
// would put it, rather than in its configured directory. It prints the warnings that the node would log at startup.
func checkEditsDirs(stderr io.Writer, s *hadoopconf.JournalNode, ids ...string) error {
	warnings, err := daemon.CheckEditsDirs(s, vfs.OS(), ids...)
	for _, w := range warnings {
		fmt.Fprintln(stderr, "warning:", printable(w))
	}
	return err
}

// report prints result as JSON if --json is set, and otherwise calls printText.
func (t *tool) report(result any, printText func()) error {
	if !t.Bool("json") {
		printText()
		return nil
	}
	out := json.NewEncoder(t.App.Writer)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(result)
}

// reportOutcome is like report, but returns errNotOK after printing if ok is false.
func (t *tool) reportOutcome(ok bool, result any, printText func()) error {
	if err := t.report(result, printText); err != nil {
		return err
	}
	return errUnlessOK(ok)
}

// linef prints one line of the command's result to standard output.
func (t *tool) linef(format string, args ...any) {
	fmt.Fprintln(t.App.Writer, printable(javaerr.Plain(fmt.Sprintf(format, args...))))
}

// notef prints a progress message or warning to standard error, to keep it separate from the result.
func (t *tool) notef(format string, args ...any) {
	fmt.Fprintln(t.App.ErrWriter, printable(javaerr.Plain(fmt.Sprintf(format, args...))))
}

// A rowNote is an element of a table row that is printed on its own line below the row, rather than as a cell.
type rowNote string

// maxCellBytes is the maximum length of a table cell in bytes. Longer text is printed below the row.
const maxCellBytes = 120

// printTable prints rows in aligned columns. The first row is the header. An empty cell is shown as "-".
func (t *tool) printTable(rows [][]any) {
	var aligned strings.Builder
	out := tabwriter.NewWriter(&aligned, 0, 0, 2, ' ', 0)
	notes := make([][]string, len(rows))
	for i, row := range rows {
		var cells []string
		for _, cell := range row {
			text := printable(fmt.Sprint(cell))
			if _, isLine := cell.(rowNote); isLine {
				notes[i] = append(notes[i], text)
			} else if len(text) > maxCellBytes {
				cells = append(cells, "(below)")
				notes[i] = append(notes[i], text)
			} else {
				cells = append(cells, cmp.Or(text, "-"))
			}
		}
		fmt.Fprintln(out, strings.Join(cells, "\t"))
	}
	_ = out.Flush()
	for i, line := range strings.Split(aligned.String(), "\n")[:len(rows)] {
		t.linef("%s", line)
		for _, text := range notes[i] {
			t.linef("  %s", text)
		}
	}
}

// warningLogger returns a logger that writes warnings and errors to standard error, for code that commands share with
// the daemon.
func (t *tool) warningLogger() *slog.Logger {
	return slog.New(slog.NewTextHandler(t.App.ErrWriter, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// readClientSettings reads the site files. Unlike daemon.ReadSettings, it tolerates problems with the settings and
// files that only a running node needs, such as ssl-server.xml.
func readClientSettings(o hadoopconf.Options) (*hadoopconf.JournalNode, error) {
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	return hadoopconf.ReadClient(conf)
}

// readLocalSettings is like readClientSettings, for a command that uses the local node's edits directories.
func readLocalSettings(o hadoopconf.Options) (*hadoopconf.JournalNode, error) {
	o, err := owner.AsNodeUser(o)
	if err != nil {
		return nil, err
	}
	return readClientSettings(o)
}
