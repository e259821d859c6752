package conffile

import (
	"errors"
	"io/fs"
	"regexp"
	"strings"
)

var (
	octalMode    = regexp.MustCompile(`^\s*([01]?)([0-7])([0-7])([0-7])\s*$`)
	symbolicMode = regexp.MustCompile(`^\s*([ugoa]*)([+=-]+)([rwxt]*)([,\s]*)\s*`)
)

// ParsePermission parses a file mode, like Java's FsPermission(String). It accepts three octal digits, optionally
// preceded by 0 or by 1 for the sticky bit. It also accepts symbolic clauses such as u=rwx,g=rx,o=, which are applied
// to an initial mode of 0.
func ParsePermission(s string) (fs.FileMode, error) {
	bad := errors.New("not a permission: expected octal like 700 or symbolic like u=rwx,g=rx,o=")
	if m := octalMode.FindStringSubmatch(s); m != nil {
		mode := fs.FileMode(m[2][0]-'0')<<6 | fs.FileMode(m[3][0]-'0')<<3 | fs.FileMode(m[4][0]-'0')
		if m[1] == "1" {
			mode |= fs.ModeSticky
		}
		return mode, nil
	}
	var mode fs.FileMode
	afterComma := true // the first clause needs no comma
	for rest := s; rest != ""; {
		m := symbolicMode.FindStringSubmatch(rest)
		if m == nil || !afterComma {
			return 0, bad
		}
		classes, operators, perms, separator := m[1], m[2], m[3], m[4]
		mode = applyClause(mode, classes, operators[len(operators)-1], perms)
		afterComma = strings.Contains(separator, ",")
		rest = rest[len(m[0]):]
	}
	if Trim(s) == "" {
		return 0, bad
	}
	return mode, nil
}

// applyClause returns mode with one symbolic clause, such as ug=rx, applied. As in Java, and unlike chmod, both '+' and
// '=' replace the permissions of the named classes, and '-' clears all permissions of those classes.
func applyClause(mode fs.FileMode, classes string, op byte, perms string) fs.FileMode {
	if strings.Trim(classes, "a") == "" {
		classes = "ugo"
	}
	var bits fs.FileMode
	for _, c := range perms {
		switch c {
		case 'r':
			bits |= 4
		case 'w':
			bits |= 2
		case 'x':
			bits |= 1
		}
	}
	if op == '-' {
		bits = 0
	}
	for class, shift := range map[rune]int{'u': 6, 'g': 3, 'o': 0} {
		if strings.ContainsRune(classes, class) {
			mode = mode&^(7<<shift) | bits<<shift
		}
	}
	if strings.ContainsRune(classes, 'o') {
		mode &^= fs.ModeSticky
		if op != '-' && strings.Contains(perms, "t") {
			mode |= fs.ModeSticky
		}
	}
	return mode
}
