package main

import "github.com/urfave/cli/v2"

// commands returns all commands, in the order in which the help lists them.
func commands() []*cli.Command {
	return []*cli.Command{
		runCommand(),
		checkCommand(),
		reloadCommand(),
		healthCommand(),
		statusCommand(),
		safeToRestartCommand(),
		joinCommand(),
		changeNodesCommand(),
		fsckCommand(),
		backupCommand(),
		restoreCommand(),
		undoFormatCommand(),
		benchCommand(),
		editsCommand(),
		allowVoteCommand(),
		allowGapCommand(),
		retireCommand(),
		completionCommand(),
		manCommand(),
		{Name: "version", Usage: "print the version", UsageText: "journalnode version", Action: printVersion},
	}
}
