package restore

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"strings"

	"gojn/internal/base/shell"
)

var (
	//go:embed functions.sh
	functionsFile string
	//go:embed script.sh
	scriptFile string
	//go:embed rehearse.sh
	rehearseFile string
)

// functions are the bash functions that the steps of a restore may call.
var functions = shell.OwnerFunctions() + "\n" + shell.Functions(functionsFile)

// scriptName returns the path of the script. It contains the time, so that nobody runs the script of an earlier restore by mistake.
func (s restoreScript) scriptName() string { return s.restoredDir + "-" + s.timestamp() + ".sh" }

// text returns the script. All that it takes from the backup is quoted, and it contains no name of a file in HDFS.
func (s restoreScript) text() string {
	s.inScript = true
	var b strings.Builder
	b.WriteString("#!/bin/bash\n# The steps of a restore, written by journalnode restore. Run this script without arguments to list them.\n\n")
	for _, v := range [][2]string{{"restored", s.restoredDir}, {"nameservice", s.Nameservice}, {"first_id", s.ID},
		{"journal", s.journal}, {"edits_dir", s.editsDir}} {
		fmt.Fprintf(&b, "%s=%s\n", v[0], shell.Quote(v[1]))
	}
	for i, step := range s.steps() {
		fmt.Fprintf(&b, "\nwhere[%[1]d]=%[2]s\nwhat[%[1]d]=%[3]s\nhosts[%[1]d]=%[4]s\nstep_%[1]d() {\n  %[5]s\n}\n", i+1,
			shell.Quote(step.Where), shell.Quote(step.What), step.hostCheck, strings.ReplaceAll(step.body, "\n", "\n  "))
	}
	for _, file := range []string{string(functions), rehearseFile, scriptFile} {
		b.WriteString("\n" + file)
	}
	return b.String() + "\nmain \"$@\"\n"
}

// writeScript writes the script. A script that is cut short does nothing, because its last line calls main.
func (p *Plan) writeScript() error {
	_ = os.Remove(p.Script) // It can only be left from a restore into the same directory in the same second.
	f, err := os.OpenFile(p.Script, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(p.script.text())
	return errors.Join(err, f.Sync(), f.Close())
}
