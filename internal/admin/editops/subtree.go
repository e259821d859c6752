package editops

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// A Subtree is a path and all below it.
type Subtree struct {
	// forms have no final slash. Protobuf has UTF-8, the other operations DeprecatedUTF8, which differs above U+FFFF.
	forms [][]byte
}

var (
	uri = regexp.MustCompile(`^\w+:(?://[^/]*|/)/?(.*)`)
	// escaped is a character of Hadoop's patterns that stands for itself.
	escaped = regexp.MustCompile(`\\([*?[\]{}])`)
)

// ParseSubtree reads an absolute path in HDFS. It refuses what hdfs dfs would take for a pattern, which would choose nothing here.
func ParseSubtree(text string) (Subtree, error) {
	switch m := uri.FindStringSubmatch(text); {
	case m != nil:
		return Subtree{}, fmt.Errorf("%q is a URI: write only its path, %q, and choose the nameservice with --journal", text, "/"+m[1])
	case !path.IsAbs(text):
		return Subtree{}, fmt.Errorf("%q is not an absolute path, such as /user/ann", text)
	case strings.ContainsAny(escaped.ReplaceAllString(text, ""), "*?[{"):
		return Subtree{}, fmt.Errorf("%q is a pattern: name a directory, which chooses all below it, or put a backslash before "+
			"each *, ?, [ and { that is part of a name", text)
	}
	text = strings.TrimSuffix(path.Clean(escaped.ReplaceAllString(text, "$1")), "/")
	var deprecated []byte
	for _, r := range text {
		if r <= 0xFFFF {
			deprecated = utf8.AppendRune(deprecated, r)
			continue
		}
		for _, half := range utf16.AppendRune(nil, r) {
			deprecated = append(deprecated, 0xED, 0x80|byte(half>>6&0x3F), 0x80|byte(half&0x3F))
		}
	}
	if string(deprecated) == text {
		return Subtree{[][]byte{deprecated}}, nil
	}
	return Subtree{[][]byte{deprecated, []byte(text)}}, nil
}

// Touches reports whether the operation names a path in the subtree, or deletes, moves or snapshots a directory above it.
func (o *Op) Touches(s Subtree) bool {
	for _, root := range s.forms {
		if o.touches(root) {
			return true
		}
	}
	return false
}

func (o *Op) touches(root []byte) bool {
	if len(o.path) == 0 || inside(o.path, root) {
		return len(o.path) > 0
	}
	related := func(p []byte) bool { return inside(p, root) || inside(root, p) }
	switch o.opcode {
	case opDelete:
		return related(o.path)
	case opRename, opRenameOld:
		return related(o.path) || related(o.value("DST"))
	case opConcatDelete:
		return anyInside(o.fields, root)
	case opCreateSnapshot, opDeleteSnapshot, opRenameSnapshot:
		if !bytes.Contains(root, []byte("/.snapshot/")) {
			return related(o.path)
		}
		for _, f := range o.fields[1:] { // the names follow the directory
			if f.kind == kindString && related(fmt.Appendf(nil, "%s/.snapshot/%s", bytes.TrimSuffix(o.path, []byte("/")), f.bytes)) {
				return true
			}
		}
	}
	return false
}

func anyInside(fields []field, root []byte) (found bool) {
	for i := range fields {
		if f := &fields[i]; f.kind == kindLong {
			f.pieces(func(piece []field) { found = found || anyInside(piece, root) })
		} else if f.kind == kindString && inside(f.bytes, root) {
			return true
		}
	}
	return found
}

// inside reports whether p is dir or below it. The root is "" or "/".
func inside(p, dir []byte) bool {
	rest, ok := bytes.CutPrefix(p, bytes.TrimSuffix(dir, []byte("/")))
	return ok && len(p) > 0 && (len(rest) == 0 || rest[0] == '/')
}
