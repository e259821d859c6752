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
	ensureMinProcs(os.LookupEnv)
	args, err := translateHDFSArgs(os.Args, os.Getenv)
	if err != nil {
		fmt.Fprintln(os.Stderr, "journalnode:", err)
		os.Exit(exitStartFailed)
	}
	if normalizeArgs(newApp(io.Discard, io.Discard), args)[0] == "run" {
		restartWithTimerSlack()
	}
	runtime.UnlockOSThread()
	os.Exit(execute(args, os.Stdout, os.Stderr))
}

// execute runs a command and returns the exit code of the process.
func execute(args []string, stdout, stderr io.Writer) int {
	app := newApp(stdout, stderr)
	err := app.Run(append([]string{app.Name}, normalizeArgs(app, args)...))
	var exit cli.ExitCoder
	switch {
	case err == nil:
		return 0
	case !errors.As(err, &exit):
		fmt.Fprintf(stderr, "journalnode: Failed to start journalnode: %s\n", strings.ReplaceAll(err.Error(), "\n", " "))
	case exit.Error() == "":
		return exit.ExitCode()
	default: // a usage error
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
		DisableSliceFlagSeparator: true, // values may contain commas
		Writer:                    stdout,
		ErrWriter:                 stderr,
		ExitErrHandler:            func(*cli.Context, error) {}, // execute prints errors
	}
	for _, c := range withSubcommands(app.Commands) {
		c.UsageText = rewrapHelp(c.UsageText)
		c.SkipFlagParsing = true // parseArguments parses the flags
		c.HideHelp = true        // normalizeArgs handles --help; "help" after a command is an ordinary argument
	}
	app.Setup()
	return app
}

func withSubcommands(list []*cli.Command) []*cli.Command {
	var all []*cli.Command
	for _, c := range list {
		all = append(all, c)
		all = append(all, c.Subcommands...)
	}
	return all
}

// completionFlag is the flag that a shell completion script appends to make package cli print completions.
const completionFlag = "--generate-bash-completion"

// normalizeArgs rewrites args so that the command comes first, as package cli requires, and normalizes requests for
// help. The default command is run, so `journalnode --config DIR` starts the node. A leading "journalnode", left over
// from scripts that ran `hdfs journalnode`, is dropped.
func normalizeArgs(app *cli.App, args []string) []string {
	args = moveCommandToFront(app, args, func(word string) bool { return word == "journalnode" })
	if len(args) > 0 && args[0] == "journalnode" {
		args = args[1:]
	}
	args = moveCommandToFront(app, args, func(word string) bool { return word != "help" && app.Command(word) != nil })
	name := "run"
	if len(args) > 0 {
		switch first := args[0]; {
		case first == completionFlag:
			return args
		case first == "--version":
			return []string{"version"}
		case isHelp(first):
			name = "help"
			args = args[1:]
		case app.Command(first) != nil:
			name = first
			args = moveCommandToFront(app, args[1:], func(word string) bool { return hasSubcommand(app, first, word) })
		}
	}
	if len(args) > 0 && args[0] == "help" && len(app.Command(name).Subcommands) > 0 {
		args = append([]string{name}, args[1:]...)
		name = "help"
	}
	switch {
	case len(args) > 0 && args[len(args)-1] == completionFlag:
		// Package cli offers no completions after "--", but here it is the start of a flag that is being typed.
		args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--" })
	case name == "help" && len(args) > 1 && hasSubcommand(app, args[0], args[1]):
		return []string{args[0], args[1], "--help"} // the help command of package cli ignores subcommands
	case len(args) > 0 && hasSubcommand(app, name, args[0]): // a subcommand prints its own help
	case name != "help" && slices.ContainsFunc(args, isHelp):
		return []string{"help", name}
	}
	return append([]string{name}, args...)
}

// hasSubcommand reports whether the named command exists and has the subcommand sub.
func hasSubcommand(app *cli.App, name, sub string) bool {
	c := app.Command(name)
	return c != nil && c.Command(sub) != nil
}

// moveCommandToFront moves the first positional argument to the front of args if wanted returns true for it. This
// supports the convention of Hadoop's scripts, in which options precede the command.
func moveCommandToFront(app *cli.App, args []string, wanted func(string) bool) []string {
	for rest := args; len(rest) > 0; {
		at := len(args) - len(rest)
		arg := rest[0]
		rest = rest[1:]
		if !strings.HasPrefix(arg, "-") {
			if wanted(arg) {
				return slices.Concat([]string{arg}, args[:at], rest)
			}
			break
		}
		if after, ok := skipJVMOption(arg, rest); ok {
			rest = after
		} else if optionTakesValue(app, arg) {
			rest = rest[min(1, len(rest)):]
		}
	}
	return args
}

// optionTakesValue reports whether arg is a Hadoop generic option, or a flag of any command, whose value is the next
// argument.
func optionTakesValue(app *cli.App, arg string) bool {
	if isGeneric, wantsValue := hadoopconf.GenericOption(arg); isGeneric && wantsValue {
		return true
	}
	return slices.ContainsFunc(withSubcommands(app.Commands), func(c *cli.Command) bool {
		flag := findFlag(c, arg)
		return flag != nil && flag.TakesValue()
	})
}

func isHelp(arg string) bool { return arg == "--help" || arg == "-h" || arg == "-help" }

// The linker sets version and revision; see the Makefile. The revision in the build info is only a fallback, because
// the go command records none when it builds from a source archive or a Git worktree.
var (
	version  = "devel"
	revision = ""
)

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
