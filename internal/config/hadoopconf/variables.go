package hadoopconf

import (
	"fmt"
	"regexp"
	"strings"
)

// maxSubstitutions is Configuration.MAX_SUBST: a value that still holds a variable after as many replacements is an error.
const maxSubstitutions = 20

// variable is ${name}; a name has neither '$' nor a blank (Configuration.VAR_PATTERN).
var variable = regexp.MustCompile(`\$\{([^}$ ]+)\}`)

// substitute replaces ${name} by a system property, an environment variable (${env.X}) or another key's value, one after the other
// from the left. It ends at an unknown name. If the value of a variable contains the variable, the text remains as written
// (Configuration.substituteVars).
func (c *Configuration) substitute(text string) (string, error) {
	result := text
	for range maxSubstitutions {
		at := variable.FindStringSubmatchIndex(result)
		if at == nil {
			return result, nil
		}
		value, known := c.lookup(result[at[2]:at[3]])
		if !known {
			return result, nil
		}
		if strings.Contains(value, result[at[0]:at[1]]) {
			return text, nil
		}
		result = result[:at[0]] + value + result[at[1]:]
	}
	return "", fmt.Errorf("Variable substitution depth too large: %d %s", maxSubstitutions, text) //nolint:staticcheck // Hadoop's words
}

func (c *Configuration) lookup(name string) (value string, known bool) {
	if rest, ok := strings.CutPrefix(name, "env."); ok {
		if value, known := c.environment(rest); known {
			return value, true
		}
	} else if value, known := c.system[name]; known {
		return value, true
	}
	p, known := c.props[currentName(name)]
	return p.Value, known
}

// environment evaluates NAME, NAME-default (if it is not set) and NAME:-default (if it is not set or empty).
func (c *Configuration) environment(text string) (value string, known bool) {
	name, def, hasDefault := strings.Cut(text, "-")
	if !hasDefault {
		return c.env(name)
	}
	name, orEmpty := strings.CutSuffix(name, ":")
	if value, set := c.env(name); set && (value != "" || !orEmpty) {
		return value, true
	}
	return def, true
}
