package hadoopconf

import (
	"slices"
	"strings"
)

// genericOptions lists the options of Hadoop's GenericOptionsParser. Each of them takes a value.
var genericOptions = []string{"fs", "jt", "conf", "D", "libjars", "files", "archives", "tokenCacheFile"}

// GenericOption reports whether arg is one of Hadoop's generic options, written with one or two hyphens. The wantsValue
// result reports whether the value follows as the next argument, rather than being attached as in -Dkey=value or
// -conf=FILE.
func GenericOption(arg string) (isGeneric, wantsValue bool) {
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

// ParseGenericOptions parses Hadoop's generic options at the start of args. It stops at the first argument that is not
// a generic option or lacks its value, and returns the remaining arguments in rest.
func ParseGenericOptions(args []string) (o Options, rest []string, warnings []Warning) {
	for len(args) > 0 {
		isGeneric, wantsValue := GenericOption(args[0])
		valueMissing := wantsValue && len(args) == 1
		if !isGeneric || valueMissing {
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
				warnings = append(warnings, Warning{Text: "-D " + value + " is ignored: expected KEY=VALUE"})
				continue
			}
			o.Defines = append(o.Defines, KV{Key: key, Value: text})
		case "conf":
			o.Files = append(o.Files, value)
		case "fs":
			o.Defines = append(o.Defines, KV{Key: "fs.defaultFS", Value: value, Source: "programmatically"})
		default:
			warnings = append(warnings, Warning{Text: "-" + name + " has no effect on a JournalNode, and is ignored"})
		}
	}
	return o, args, warnings
}
