// Command journalnode is a JournalNode for HDFS: it takes the place of `hdfs journalnode`.
//
// Each command has a file of its own, with its flags and help text. To add one, write such a file and a line in commands.go.
// tool.go has what the commands for operators share.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
)

const exitStartFailed = daemon.ExitStartFailed

func main() {
	tuneGo(os.LookupEnv)
	args, err := ownArguments(os.Args, os.Getenv)
	if err != nil {
		fmt.Fprintln(os.Stderr, "journalnode:", err)
		os.Exit(exitStartFailed)
	}
	os.Exit(execute(args, os.Stdout, os.Stderr))
}

// execute runs a command and returns the exit code of the process.
func execute(args []string, stdout, stderr io.Writer) int {
	app := newApp(stdout, stderr)
	err := app.Run(append([]string{app.Name}, withCommand(app, args)...))
	var exit cli.ExitCoder
	switch {
	case err == nil:
		return 0
	case !errors.As(err, &exit):
		fmt.Fprintf(stderr, "journalnode: Failed to start journalnode: %s\n", strings.ReplaceAll(err.Error(), "\n", " "))
	case exit.Error() == "":
		return exit.ExitCode()
	default: // a mistake in the command line
		fmt.Fprintf(stderr, "journalnode: %s\n", exit)
	}
	return exitStartFailed
}

func newApp(stdout, stderr io.Writer) *cli.App {
	app := &cli.App{
		Name:                      "journalnode",
		Usage:                     "a JournalNode for HDFS high availability with the Quorum Journal Manager (QJM)",
		UsageText:                 "journalnode [run] [--config DIR] [-D key=value]... [-conf FILE]...",
		Commands:                  commands(),
		EnableBashCompletion:      true,
		DisableSliceFlagSeparator: true, // a value may have commas
		Writer:                    stdout,
		ErrWriter:                 stderr,
		ExitErrHandler:            func(*cli.Context, error) {}, // execute prints errors
	}
	for _, c := range withSubcommands(app.Commands) {
		c.UsageText = fillHelp(c.UsageText)
		c.SkipFlagParsing = true // parseArguments does it
		c.HideHelp = true        // withCommand finds --help; "help" after a command is an argument
	}
	app.Setup()
	return app
}

func withSubcommands(list []*cli.Command) []*cli.Command {
	var all []*cli.Command
	for _, c := range list {
		all = append(append(all, c), c.Subcommands...)
	}
	return all
}

// completionFlag is what the library's scripts for shells add to a command line to get its completions.
const completionFlag = "--generate-bash-completion"

// withCommand puts the command first, which is run if none is given: `journalnode --config DIR` starts the node, and so does
// `journalnode journalnode`, as scripts have it from `hdfs journalnode`.
func withCommand(app *cli.App, args []string) []string {
	if args = wordFirst(app, args, func(word string) bool { return word == "journalnode" }); len(args) > 0 && args[0] == "journalnode" {
		args = args[1:]
	}
	args = wordFirst(app, args, func(word string) bool { return word != "help" && app.Command(word) != nil })
	name := "run"
	if len(args) > 0 {
		switch first := args[0]; {
		case first == completionFlag:
			return args
		case first == "--version":
			return []string{"version"}
		case isHelp(first):
			name, args = "help", args[1:]
		case app.Command(first) != nil:
			name, args = first, wordFirst(app, args[1:], func(word string) bool { return app.Command(first).Command(word) != nil })
		}
	}
	if len(args) > 0 && args[0] == "help" && len(app.Command(name).Subcommands) > 0 {
		name, args = "help", append([]string{name}, args[1:]...)
	}
	switch {
	case len(args) > 0 && args[len(args)-1] == completionFlag:
		// The library completes nothing after "--", which is also the beginning of a flag.
		args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--" })
	case name == "help" && len(args) > 1 && app.Command(args[0]) != nil && app.Command(args[0]).Command(args[1]) != nil:
		return []string{args[0], args[1], "--help"} // the library's help looks only at the first word
	case len(args) > 0 && app.Command(name).Command(args[0]) != nil: // a subcommand prints its own help
	case name != "help" && slices.ContainsFunc(args, isHelp):
		return []string{"help", name}
	}
	return append([]string{name}, args...)
}

// wordFirst moves the first argument that is neither a flag nor a flag's value to the front, if it is wanted there: Hadoop's scripts
// have their options before the command.
func wordFirst(app *cli.App, args []string, wanted func(string) bool) []string {
	for rest := args; len(rest) > 0; {
		at, arg := len(args)-len(rest), rest[0]
		if rest = rest[1:]; !strings.HasPrefix(arg, "-") {
			if wanted(arg) {
				return slices.Concat([]string{arg}, args[:at], rest)
			}
			break
		}
		isGeneric, wantsValue := hadoopconf.GenericOption(arg)
		if after, ok := skipJVMOption(arg, rest); ok {
			rest = after
		} else if isGeneric && wantsValue || slices.ContainsFunc(withSubcommands(app.Commands), func(c *cli.Command) bool {
			flag := findFlag(c, arg)
			return flag != nil && flag.TakesValue()
		}) {
			rest = rest[min(1, len(rest)):]
		}
	}
	return args
}

func isHelp(arg string) bool { return arg == "--help" || arg == "-h" || arg == "-help" }

// These are set by the linker; see the Makefile. Go itself knows no revision in an archive or a worktree.
var version, revision = "devel", ""

func printVersion(c *cli.Context) error {
	_, err := fmt.Fprintln(c.App.Writer, versionText())
	return err
}

func versionText() string {
	commit := cmp.Or(revision, "unknown")
	if info, ok := debug.ReadBuildInfo(); ok && revision == "" {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				commit = s.Value
			}
		}
	}
	return fmt.Sprintf("gojn journalnode %s, revision %s, %s %s/%s%s", version, commit, runtime.Version(), runtime.GOOS,
		runtime.GOARCH, buildNote)
}
