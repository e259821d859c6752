package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"gojn/internal/admin/edits"
	"gojn/internal/editops"
)

func editsDumpCommand() *cli.Command {
	return &cli.Command{
		Name:  "dump",
		Usage: "print each operation as text, JSON, or the XML of hdfs oev",
		UsageText: `journalnode edits dump [--format text|json|xml] [--from TXID] [--to TXID] [--journal NAME] [PATH]

Text has a line for each operation: txid, time, opcode, path and the other fields. Damaged places are skipped and named on
standard error, and the exit code is then 1.` + editsPathHelp,
		Args: true,
		Flags: editsFlags(txidFlags(
			&cli.StringFlag{Name: "format", Value: "text", Usage: "print `FORMAT`: text, json or xml"},
			&cli.StringFlag{Name: "oev", Usage: "print the XML of Hadoop `MAJOR`, 2 or 3; by default of the one that writes the segment's layout"},
			layoutFlag())...),
		Action: toolAction(1, dumpEdits),
	}
}

func dumpEdits(t *tool) error {
	format, err := dumpFormat(t)
	if err != nil {
		return err
	}
	s, err := selectEdits(t)
	if err != nil {
		return err
	}
	found, err := edits.Dump(t.ctx, t.App.Writer, s, format)
	printEditsProblems(found, "", t.notef)
	return cmp.Or(editsRefusal(t, err), answer(found.OK))
}

func dumpFormat(t *tool) (editops.Format, error) {
	switch name, oev := t.String("format"), t.String("oev"); {
	case t.Bool("json") && t.IsSet("format") && name != "json":
		return 0, fmt.Errorf("--json contradicts --format %s", name)
	case name == "xml" && oev == "2":
		return editops.XML2, nil
	case name == "xml" && oev == "3":
		return editops.XML3, nil
	case oev != "":
		return 0, errors.New("--oev is 2 or 3, and needs --format xml")
	case name == "xml":
		return edits.XML, nil
	case name == "json" || t.Bool("json"):
		return editops.JSON, nil
	case name == "text":
		return editops.Text, nil
	default:
		return 0, fmt.Errorf("--format %s: the formats are text, json and xml", name)
	}
}
