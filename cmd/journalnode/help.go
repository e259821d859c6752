package main

import (
	"io"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"
)

// The help fits 100 columns, and a flag's text begins below its name. The library has only global settings for that.
func init() {
	cli.HelpPrinter = func(w io.Writer, template string, data any) {
		cli.HelpPrinterCustom(w, template, data, map[string]any{"wrapAt": func() int { return 100 }})
	}
	inOneLine := cli.FlagStringer
	cli.FlagStringer = func(f cli.Flag) string { return strings.Replace(inOneLine(f), "\t", "\n", 1) }
}

// The library indents a helpLine by three columns.
var breakInParagraph, helpLine = regexp.MustCompile(`(.)\n(.)`), regexp.MustCompile(`(.{1,97})(?:\s|$)`)

// fillHelp breaks the paragraphs after a command's synopsis into new lines: the library would keep the breaks of the source too.
func fillHelp(text string) string {
	synopsis, prose, _ := strings.Cut(text, "\n\n")
	return strings.TrimSpace(synopsis + "\n\n" + helpLine.ReplaceAllString(breakInParagraph.ReplaceAllString(prose, "$1 $2"), "$1\n"))
}
