package editops

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// A Subtree is a path and all below it.
type Subtree struct {
	text string
	// forms are the bytes that operations may have for the path.
	forms [][]byte
	// decoys are the forms of a path that no file has, and that is the same up to the last character of a pattern.
	decoys [][]byte
}

var (
	uri = regexp.MustCompile(`^\w+:(?://[^/]*|/)/?(.*)`)
	// escaped is a character of Hadoop's patterns that stands for itself.
	escaped = regexp.MustCompile(`\\([*?[\]{}])`)
)

// special are the characters that begin a pattern unless they are escaped.
const special = "*?[{"

// ParseSubtree reads an absolute path in HDFS, in which each character stands for itself. A path that is escaped as for hdfs dfs,
// such as /a\[1\], also stands for the path without those backslashes.
func ParseSubtree(text string) (Subtree, error) {
	switch m := uri.FindStringSubmatch(text); {
	case m != nil:
		return Subtree{}, fmt.Errorf("%q is a URI: write only its path, %q, and choose the nameservice with --journal", text, "/"+m[1])
	case !path.IsAbs(text):
		return Subtree{}, fmt.Errorf("%q is not an absolute path, such as /user/ann", text)
	}
	s := Subtree{text: text, forms: formsOf(text)}
	if plain := escaped.ReplaceAllString(text, "$1"); plain != text {
		s.forms = append(s.forms, formsOf(plain)...)
	}
	if strings.ContainsAny(escaped.ReplaceAllString(text, ""), special) {
		last := strings.LastIndexAny(text, special)
		s.decoys = formsOf(text[:last] + ":") // HDFS allows no colon in a name
	}
	return s, nil
}

// formsOf returns a path without a final slash in its encodings. Protobuf has UTF-8, the other operations DeprecatedUTF8, which differs
// above U+FFFF.
func formsOf(text string) [][]byte {
	text = strings.TrimSuffix(path.Clean(text), "/")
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
		return [][]byte{deprecated}
	}
	return [][]byte{deprecated, []byte(text)}
}

// String returns the path as it was typed.
func (s Subtree) String() string { return s.text }

// LooksLikePattern reports whether hdfs dfs would take the path for a pattern.
func (s Subtree) LooksLikePattern() bool { return s.decoys != nil }

// Touches reports whether the operation names a path in the subtree, or deletes, moves or snapshots a directory above it.
func (o *Op) Touches(s Subtree) bool { return slices.ContainsFunc(s.forms, o.touches) }

// Confirms reports whether the operation touches the subtree, and shows that what looks like a pattern in its path is a name.
// Deleting /logs touches /logs/*, but does not confirm it.
func (o *Op) Confirms(s Subtree) bool {
	return o.Touches(s) && !slices.ContainsFunc(s.decoys, o.touches)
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
