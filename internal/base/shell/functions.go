package shell

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
)

// Functions is the source of the bash functions that printed commands call. Blank lines separate the functions, and each
// may call only earlier ones. Comments may appear only above a function, because Standalone joins its lines.
type Functions string

//go:embed owner.sh
var ownerFile string

// OwnerFunctions returns "as_user USER COMMAND..." and "as_owner PATH COMMAND...", with which root runs a command as a
// daemon's user. Any other user runs the command unchanged.
func OwnerFunctions() Functions { return Functions(ownerFile) }

var (
	functionName = regexp.MustCompile(`(?m)^(\w+)\(\)`)
	// needsNoSemicolon matches a line that the next line continues.
	needsNoSemicolon = regexp.MustCompile(`(\{|\bdo|\bthen|&&|\|)$`)
)

// NeededBy returns the definitions of the functions that the commands call, directly or not.
func (f Functions) NeededBy(commands string) string {
	needed := ""
	for _, definition := range slices.Backward(strings.Split(strings.TrimSpace(string(f)), "\n\n")) {
		name := functionName.FindStringSubmatch(definition)
		if name != nil && regexp.MustCompile(`\b`+name[1]+`\b`).MatchString(needed+commands) {
			needed = definition + "\n" + needed
		}
	}
	return needed
}

// Standalone returns a command and the functions that it calls as a single line, which a script can run in a new shell.
func (f Functions) Standalone(command string) string {
	var parts []string
	for line := range strings.Lines(f.NeededBy(command) + command) {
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
