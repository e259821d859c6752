package hadoopconf

import (
	"fmt"
	"regexp"
	"strings"
)

// maxSubstitutions corresponds to Configuration.MAX_SUBST. A value that needs this many substitutions is an error.
const maxSubstitutions = 20

// variablePattern matches ${name}, where name contains no '$' or space, like Configuration.VAR_PATTERN.
var variablePattern = regexp.MustCompile(`\$\{([^}$ ]+)\}`)

// substitute expands the variables in text from left to right, like Configuration.substituteVars. A variable names a
// system property, an environment variable (${env.X}), or another key. Expansion stops at the first unknown name. If a
// variable's value refers to the variable itself, text is returned unchanged.
func substitute(text string, lookup func(name string) (value string, known bool)) (string, error) {
	result := text
	for range maxSubstitutions {
		at := variablePattern.FindStringSubmatchIndex(result)
		if at == nil {
			return result, nil
		}
		value, known := lookup(result[at[2]:at[3]])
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

func (c *Configuration) lookupVariable(name string) (value string, known bool) {
	if rest, ok := strings.CutPrefix(name, "env."); ok {
		if value, known := c.lookupEnv(rest); known {
			return value, true
		}
	} else if value, known := c.system[name]; known {
		return value, true
	}
	p, known := c.props[currentName(name)]
	return p.Value, known
}

// lookupEnv evaluates a reference to an environment variable. Besides a plain NAME, it accepts NAME-default, which
// yields the default if the variable is unset, and NAME:-default, which also does so if the variable is empty.
func (c *Configuration) lookupEnv(text string) (value string, known bool) {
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
