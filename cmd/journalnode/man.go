package main

import (
	"github.com/cpuguy83/go-md2man/v2/md2man"
	"github.com/urfave/cli/v2"

	"gojn/internal/config/hadoopconf"
)

func manCommand() *cli.Command {
	return &cli.Command{
		Name:      "man",
		Usage:     "print the manual page, journalnode(8), with all commands and configuration keys",
		UsageText: "journalnode man | man -l -",
		Action: toolAction(0, func(t *tool) error {
			commands, err := t.App.ToMarkdown()
			if err != nil {
				return err
			}
			page := "% journalnode 8\n\n" + commands + "\n# CONFIGURATION KEYS\n" + hadoopconf.Reference()
			_, err = t.App.Writer.Write(md2man.Render([]byte(page)))
			return err
		}),
	}
}
