package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
	"github.com/xrash/smetrics"

	"gojn/internal/base/unsupported"
)

// usageError returns an error that reports a mistake in the command line.
func usageError(text string) error { return cli.Exit(text, exitStartFailed) }

// seeHelp refers to the help that lists a command's flags.
func seeHelp(command *cli.Command) string { return "See '" + command.HelpName + " --help'" }

// argumentAdvice maps unsupported arguments that operators are likely to try, mostly from other daemons and Hadoop's
// scripts, to advice on what to do instead. Remove an entry if a command of that name is added.
var argumentAdvice = map[string]string{
	"stop":                  "SIGTERM stops the running node; under systemd use 'systemctl stop'",
	"restart":               "SIGTERM stops the running node; under systemd use 'systemctl restart'",
	"--daemon":              "the node runs in the foreground; a service manager such as systemd starts and stops it",
	"--print-client-config": "it is an option of 'journalnode run'",
}

// minSimilarity is the minimum Jaro-Winkler similarity, from 0 to 1, at which a word is suggested.
const minSimilarity = 0.8

// unknownArgument returns a usage error for an unknown argument, with advice or a spelling suggestion if possible. It
// does not use the suggestions of package cli, which have no similarity threshold.
func unknownArgument(command *cli.Command, arg string) error {
	name, _, _ := strings.Cut(arg, "=")
	text := unsupported.Argument.Sprintf("unknown argument %q", arg)
	if advice := argumentAdvice[name]; advice != "" {
		return usageError(text + ": " + advice)
	}
	commandNames := []string{"help", "--version"}
	flagNames := []string{"--help", "-D", "-conf", "-fs", "-jt", "-files", "-libjars", "-archives", "-tokenCacheFile"}
	for _, f := range command.Flags {
		flagNames = append(flagNames, hyphenatedName(f))
	}
	for _, c := range commands() {
		commandNames = append(commandNames, c.Name)
		for _, sub := range withSubcommands([]*cli.Command{c}) {
			if findFlag(sub, name) != nil {
				words := slices.Compact([]string{c.Name, sub.Name})
				return usageError(fmt.Sprintf("%s: it is an option of 'journalnode %s'. %s", text, strings.Join(words, " "), seeHelp(command)))
			}
		}
	}
	if slices.Contains(commandNames, name) {
		return usageError(fmt.Sprintf("%s: it must come first, as in 'journalnode %s'", text, name))
	}
	if nearest := mostSimilar(name, slices.Concat(commandNames, flagNames)); nearest != "" {
		return usageError(fmt.Sprintf("%s: did you mean %q? %s", text, nearest, seeHelp(command)))
	}
	return usageError(text + ". " + seeHelp(command))
}

// mostSimilar returns the word that is most similar to typed, or "" if none reaches minSimilarity.
func mostSimilar(typed string, words []string) (nearest string) {
	best := minSimilarity
	for _, word := range words {
		if s := smetrics.JaroWinkler(typed, word, 0.7, 4); s >= best {
			nearest, best = word, s
		}
	}
	return nearest
}
