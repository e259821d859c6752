package backup

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
)

//go:embed functions.sh
var functionsFile string

var (
	functionName = regexp.MustCompile(`(?m)^(\w+)\(\)`)
	// needsNoSemicolon matches a line that the next line continues.
	needsNoSemicolon = regexp.MustCompile(`(\{|\bdo|\bthen|&&|\|\|)$`)
)

// functionsFor returns the definitions of the bash functions that the commands call, directly or not.
func functionsFor(commands string) string {
	needed := ""
	definitions := strings.Split(strings.TrimSpace(functionsFile), "\n\n")[1:]
	for _, definition := range slices.Backward(definitions) {
		name := functionName.FindStringSubmatch(definition)[1]
		if regexp.MustCompile(`\b` + name + `\b`).MatchString(needed + commands) {
			needed = definition + "\n" + needed
		}
	}
	return needed
}

// standalone returns a command and the functions that it calls as a single line, which a script can run in a new shell.
func standalone(command string) string {
	var parts []string
	for line := range strings.Lines(functionsFor(command) + command) {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "#"):
		case needsNoSemicolon.MatchString(line):
			parts = append(parts, line)
		default:
			parts = append(parts, line+";")
		}
	}
	return strings.TrimSuffix(strings.Join(parts, " "), ";")
}

// Functions returns the definitions of the bash functions that the Text of the plan's steps calls.
func (p *Plan) Functions() string {
	var commands strings.Builder
	for _, step := range p.Steps {
		commands.WriteString(step.Text + "\n")
	}
	return functionsFor(commands.String())
}
