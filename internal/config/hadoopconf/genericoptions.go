package hadoopconf

import (
	"slices"
	"strings"
)

// genericOptions are the options of Hadoop's GenericOptionsParser. Each has a value.
var genericOptions = []string{"fs", "jt", "conf", "D", "libjars", "files", "archives", "tokenCacheFile"}

// GenericOption reports whether an argument is one of Hadoop's generic options, with one or two hyphens, and whether its value is
// the next argument: it is not for -Dkey=value and -conf=FILE.
func GenericOption(arg string) (is, wantsValue bool) {
	name, _, joined := splitOption(arg)
	return slices.Contains(genericOptions, name), !joined
}

func splitOption(arg string) (name, value string, joined bool) {
	option, ok := strings.CutPrefix(arg, "-")
	if !ok {
		return "", "", false
	}
	if value, ok := strings.CutPrefix(option, "D"); ok && value != "" {
		return "D", value, true
	}
	return strings.Cut(strings.TrimPrefix(option, "-"), "=")
}

// ParseGenericOptions reads Hadoop's generic options into Options. It ends at the first argument that is none, or lacks its value,
// and returns the rest.
func ParseGenericOptions(args []string) (o Options, rest []string, warnings []Warning) {
	for len(args) > 0 {
		is, wantsValue := GenericOption(args[0])
		if !is || wantsValue && len(args) == 1 {
			break
		}
		name, value, _ := splitOption(args[0])
		args = args[1:]
		if wantsValue {
			value, args = args[0], args[1:]
		}
		switch name {
		case "D":
			key, text, ok := strings.Cut(value, "=")
			if !ok {
				warnings = append(warnings, Warning{Text: "-D " + value + ": no '=', ignored"})
				continue
			}
			o.Defines = append(o.Defines, KV{Key: key, Value: text})
		case "conf":
			o.Files = append(o.Files, value)
		case "fs":
			o.Defines = append(o.Defines, KV{Key: "fs.defaultFS", Value: value, Source: "programmatically"})
		default:
			warnings = append(warnings, Warning{Text: "-" + name + " has no effect on a JournalNode, ignored"})
		}
	}
	return o, args, warnings
}
