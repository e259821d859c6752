package backup

import (
	_ "embed"
	"strings"

	"gojn/internal/base/shell"
)

//go:embed functions.sh
var functionsFile string

// functions are the bash functions that the steps of a restore may call.
var functions = shell.OwnerFunctions() + "\n" + shell.Functions(functionsFile)

// Functions returns the definitions of the bash functions that the Text of the plan's steps calls.
func (p *Plan) Functions() string {
	var commands strings.Builder
	for _, step := range p.Steps {
		commands.WriteString(step.Text + "\n")
	}
	return functions.NeededBy(commands.String())
}
