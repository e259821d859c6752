package restore

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/shell"
	"gojn/internal/config/hadoopconf"
	"gojn/storage"
)

//go:embed script/*.sh
var scriptFiles embed.FS

// A script holds what the script of a restore needs to know. It has no directory of a daemon, because each step reads those from its own
// host's site files.
type script struct {
	journal, nameservice string
	first                firstNameNode
	release              compat.Version
	restoredDir          string
	txid                 storage.TxID
	use                  JournalUse
	confirmation         string   // if not empty, the first step shows it and needs a confirmation
	systemd              []Daemon // Hadoop's scripts start and stop the other daemons
	now                  time.Time
	written              written
}

// A Daemon is the name of an HDFS daemon in Hadoop's scripts and in its systemd unit.
type Daemon string

// ParseDaemons parses "all" or a comma-separated list of daemons, which may be empty.
func ParseDaemons(text string) ([]Daemon, error) {
	all := []Daemon{"journalnode", "namenode", "zkfc", "datanode"}
	if strings.EqualFold(text, "all") {
		return all, nil
	}
	var list []Daemon
	for name := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		daemon := Daemon(strings.ToLower(name))
		if !slices.Contains(all, daemon) {
			return nil, fmt.Errorf("%q is not a daemon: specify all, or some of journalnode,namenode,zkfc,datanode", name)
		}
		list = append(list, daemon)
	}
	return list, nil
}

// UseSystemd makes the script start and stop the given daemons with systemctl, instead of Hadoop's scripts.
func (p *Plan) UseSystemd(daemons []Daemon) { p.script.systemd = daemons }

func (s script) timestamp() string { return s.now.UTC().Format("20060102-150405") }

// path contains the time, so that nobody runs the script of an earlier restore by mistake.
func (s script) path() string { return s.restoredDir + "-" + s.timestamp() + ".sh" }

// variables returns the names and values of the script's plain variables.
func (s script) variables(steps []Step) [][2]any {
	leaveSafeMode := "forceExit" // "leave" is refused if there are blocks newer than the restore point
	if !compat.SafeModeForceExit.In(s.release) {
		leaveSafeMode = "leave"
	}
	description, _ := json.Marshal(map[string]any{"dir": s.restoredDir, "steps": steps}) // It has only strings.
	return [][2]any{
		{"restored", s.restoredDir},
		{"digest", s.written.digest},
		{"timestamp", s.timestamp()},
		{"journal", s.journal},
		{"journal_use", s.use},
		{"nameservice", s.nameservice},
		{"first_id", s.first.id},
		{"restored_txid", s.txid},
		{"written_txid", s.written.last},
		{"generation_stamp", s.written.counter},
		{"confirmation", s.confirmation},
		{"systemd", strings.Trim(fmt.Sprint(s.systemd), "[]")},
		{"has_daemon_option", compat.DaemonOption.In(s.release)},
		{"default_edits_dir", hadoopconf.DefaultEditsDir()},
		{"leave_safe_mode", leaveSafeMode},
		{"description", string(description)},
	}
}

// text returns the script. All that it takes from the backup is quoted, and it contains no name of a file in HDFS.
func (s script) text() string {
	var b strings.Builder
	b.WriteString("#!/bin/bash\n# The steps of a restore, written by journalnode restore. Run this script without arguments to list them.\n\n")
	steps := slices.Concat(s.steps(), s.undoSteps())
	for _, v := range s.variables(steps) {
		fmt.Fprintf(&b, "%s=%s\n", v[0], shell.Quote(fmt.Sprint(v[1])))
	}
	b.WriteString("\nsteps=()\ndeclare -A role phase action where what\n")
	for _, step := range steps {
		fmt.Fprintf(&b, "steps+=(%[1]s) role[%[1]s]=%[2]s phase[%[1]s]=%[3]s action[%[1]s]=%[4]s where[%[1]s]=%[5]s\nwhat[%[1]s]=%[6]s\n",
			step.Name, step.Role, step.Phase, step.action, shell.Quote(step.Where), shell.Quote(step.What))
	}
	names, _ := fs.Glob(scriptFiles, "script/*.sh") // The pattern is valid.
	for _, name := range names {
		text, _ := scriptFiles.ReadFile(name) // The file is embedded.
		fmt.Fprintf(&b, "\n%s", text)
	}
	return b.String() + "\nmain \"$@\"\n"
}

// write writes the script. A script that is cut short does nothing, because its last line calls main.
func (s script) write() error {
	_ = os.Remove(s.path()) // It can only be left from a restore into the same directory in the same second.
	f, err := os.OpenFile(s.path(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(s.text())
	return errors.Join(err, f.Sync(), f.Close())
}
