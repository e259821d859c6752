package main

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/urfave/cli/v2"

	"gojn/internal/admin"
	"gojn/internal/admin/edits"
)

func editsLsCommand() *cli.Command {
	return &cli.Command{
		Name:  "ls",
		Usage: "list segments, and the gaps between them",
		UsageText: `journalnode edits ls [--journal NAME]... [--json] [SOURCE]...

The command takes the txids of a finalized segment from its file name; "edits verify" reads the contents. The exit code is 1 if something
is wrong.` + editsSourceHelp,
		Args:   true,
		Flags:  editsFlags(),
		Action: editsAction(-1, withDefaultConf(func(t *tool) error { return listEdits(t, edits.List, printEditsTable) })),
	}
}

func editsVerifyCommand() *cli.Command {
	return &cli.Command{
		Name:  "verify",
		Usage: "check the checksum and the order of every transaction",
		UsageText: `journalnode edits verify [--journal NAME]... [--json] [SOURCE]...

The command reports each corrupt region, and the transactions that can be salvaged. The exit code is 1 if something is
wrong.` + editsSourceHelp,
		Args:   true,
		Flags:  editsFlags(),
		Action: editsAction(-1, withDefaultConf(func(t *tool) error { return listEdits(t, edits.Verify, printEditsVerdict) })),
	}
}

// A listFunc examines the segments of an edit log. It is either edits.List or edits.Verify.
type listFunc func(ctx context.Context, log edits.Log, progress func(done, total int)) (edits.Listing, error)

func listEdits(t *tool, list listFunc, show func(*tool, edits.Listing)) error {
	logs, err := findLogs(t, t.positional...)
	if err != nil {
		return err
	}
	var bad, good []edits.Listing
	for _, l := range logs {
		listing, err := list(t.ctx, l, t.progress("segments"))
		switch {
		case err != nil:
			return err
		case listing.OK:
			good = append(good, listing)
		default:
			bad = append(bad, listing)
		}
	}
	all := slices.Concat(bad, good)
	ok := len(bad) == 0
	return t.reportOutcome(ok, map[string]any{"ok": ok, "journals": all}, func() {
		for _, l := range all {
			show(t, l)
		}
	})
}

func printEditsTable(t *tool, l edits.Listing) {
	t.linef("%s:", l.Place)
	printEditsProblems(l.Findings, "  ", t.linef)
	rows := [][]any{{"FILE", "TXIDS", "COUNT", "SIZE", "LAYOUT", "MODIFIED"}}
	for _, s := range l.Segments {
		rows = append(rows, []any{s.File, admin.FormatRanges(s.Ranges), s.Txns,
			cellIf(s.Size > 0 || !s.Modified.IsZero(), humanize.IBytes(uint64(s.Size))),
			cellIf(s.Layout != 0, s.Layout), cellIf(!s.Modified.IsZero(), s.Modified.Format(time.RFC3339))})
	}
	t.printTable(rows)
}

func printEditsVerdict(t *tool, l edits.Listing) {
	var txns, size int64
	for _, s := range l.Segments {
		txns += s.Txns
		size += s.Size
	}
	verdict := "ok"
	if !l.OK {
		verdict = "NOT OK"
	}
	t.linef("%s: %s; segments: %d, good transactions: %d, size: %s", l.Place, verdict, len(l.Segments), txns, humanize.IBytes(uint64(size)))
	printEditsProblems(l.Findings, "  ", t.linef)
	for _, s := range l.Segments {
		corruptsSegment := func(p edits.Problem) bool { return p.File == s.File && p.Offset != nil && !p.Harmless }
		if slices.ContainsFunc(l.Problems, corruptsSegment) {
			t.linef("  %s: can be salvaged: %s", s.File, cmp.Or(admin.FormatRanges(s.Ranges), "nothing"))
		}
	}
}
