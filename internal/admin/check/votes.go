package check

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gojn/internal/admin/fsck"
	"gojn/internal/admin/owner"
	"gojn/internal/config/hadoopconf"
	"gojn/jnserver/extension/adopt"
	"gojn/storage"
	"gojn/storage/vfs"
)

// Votes checks whether a restarted node would let each journal on this machine take part in failovers. Only then may the Java
// JournalNode start on them, because it always takes part. A vote that cannot be determined is a failure too.
//
// Votes only reads, so a node may be running. It needs no settings other than the edits directories.
func Votes(o hadoopconf.Options) []Finding {
	dirs, err := editsDirs(o)
	if err != nil {
		return []Finding{unknownVote("configuration", err)}
	}
	var findings []Finding
	for _, dir := range dirs {
		findings = append(findings, votesIn(dir)...)
	}
	return findings
}

func editsDirs(o hadoopconf.Options) ([]string, error) {
	o, err := owner.AsNodeUser(o)
	if err != nil {
		return nil, err
	}
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	return hadoopconf.ReadEditsDirs(conf)
}

// votesIn returns a finding for each journal in an edits directory, or one for the directory if it has none.
func votesIn(dir string) (findings []Finding) {
	subject := "directory " + dir
	if !filepath.IsAbs(dir) || strings.Contains(dir, "${") {
		return []Finding{unknownVote(subject, errors.New("the path is relative, or has an undefined variable"))}
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return []Finding{unknownVote(subject, err)}
	}
	for _, e := range entries {
		root := filepath.Join(dir, e.Name())
		if !fsck.MayBeJournal(root) {
			continue
		}
		switch withheld, err := withholdsVote(storage.ViewOf(vfs.OS(), root)); {
		case err != nil:
			findings = append(findings, unknownVote("journal "+e.Name(), err))
		case withheld:
			findings = append(findings, Finding{Subject: "journal " + e.Name(), Verdict: Failed, Text: root + " does not vote"})
		default:
			findings = append(findings, Finding{Subject: "journal " + e.Name(), Verdict: OK, Text: root + " is not kept out of failovers"})
		}
	}
	if len(findings) == 0 {
		return []Finding{{Subject: subject, Verdict: OK, Text: "it has no journals"}}
	}
	return findings
}

// withholdsVote reports whether the journal is formatted, and would not vote after a start.
func withholdsVote(view storage.View) (bool, error) {
	current, err := view.CurrentAfterStart()
	if err != nil || current == "" {
		return false, err
	}
	vote, err := view.ReadVote(current)
	if err != nil || vote.Withheld {
		return vote.Withheld, err
	}
	return adopt.ObjectsAfterStart(view.FS(), current)
}

func unknownVote(subject string, err error) Finding {
	return Finding{Subject: subject, Verdict: Failed, Text: fmt.Sprintf("cannot tell whether the journal votes: %s", strings.ReplaceAll(err.Error(), "\n", "; "))}
}
