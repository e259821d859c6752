package oracle

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Tree maps each relative path in a journal's directory to a summary of the file's content. The path of a
// subdirectory ends in "/" and maps to its permissions.
type Tree map[string]string

// Names of the metadata files in current/ and previous/.
const (
	promisedName  = "last-promised-epoch"
	writerName    = "last-writer-epoch"
	committedName = "committed-txid"
)

// reserveName is the file next to current/ in which gojn reserves space in case the disk fills up.
const reserveName = "gojn.reserve"

// uncomparedName is the file in which gojn notes what it has yet to compare with its peers.
const uncomparedName = "gojn.uncompared"

// preparedName is the directory in which gojn prepares the next segment.
const preparedName = "gojn.next"

// replacedPrefix is the prefix of the directories in which gojn preserves a journal replaced by a format.
const replacedPrefix = "gojn.replaced."

// ReadTree reads the directory <edits dir>/<journal>. It returns an error if a finalized segment cannot be parsed. So
// that trees can be compared, it omits:
//
//   - the process ID in in_use.lock, the date on the first line of VERSION, and the order of its keys, which depends on the JDK;
//   - gojn's own files and its extra copies of files;
//   - the modes of the directories with edits, which Java leaves open to everyone after an upgrade and in Hadoop 2;
//   - an empty committed-txid, which the Java JournalNode creates when it tries to read the file;
//   - the padding of segments. The Java JournalNode's threads share one buffer for padding, so a file occasionally gets
//     none or twice as much.
func ReadTree(root string) (Tree, error) {
	tree := make(Tree)
	err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, name)
		if err != nil || rel == "." {
			return err
		}
		if entry.Name() == "gojn.renewed" { // gojn's copy of the last segment, just after a start, discard, or rollback
			return nil
		}
		info, err := entry.Info()
		switch {
		case err != nil:
			return err
		case entry.IsDir() && strings.HasPrefix(rel, replacedPrefix), rel == preparedName:
			return fs.SkipDir
		case entry.IsDir() && !strings.Contains(rel, "/"):
			tree[rel+"/"] = "directory"
		case entry.IsDir():
			tree[rel+"/"] = info.Mode().Perm().String()
		case !info.Mode().IsRegular():
			tree[rel] = info.Mode().String()
		case entry.Name() == committedName && info.Size() == 0, rel == reserveName, strings.HasPrefix(rel, uncomparedName):
		default:
			tree[rel], err = readTreeFile(name)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the tree: %w", err)
	}
	return tree, nil
}

var asideName = regexp.MustCompile(`^edits_.*\.(empty|corrupt|stale|trash)$`)

// readTreeFile returns a file's value in a Tree: the content of a small file, or a summary of a segment.
func readTreeFile(name string) (string, error) {
	base := filepath.Base(name)
	if finalizedName.MatchString(base) || inProgressName.MatchString(base) {
		return readTreeSegment(name, inProgressName.MatchString(base))
	}
	data, err := os.ReadFile(name)
	switch {
	case err != nil:
		return "", err
	case base == "in_use.lock":
		return "", nil
	case base == "VERSION":
		properties := string(data)
		if strings.HasPrefix(properties, "#") {
			_, properties, _ = strings.Cut(properties, "\n")
		}
		return strings.Join(slices.Sorted(strings.Lines(properties)), ""), nil
	case base == committedName && len(data) == 8:
		return strconv.FormatInt(int64(binary.BigEndian.Uint64(data)), 10), nil
	case asideName.MatchString(base):
		return fmt.Sprintf("%d bytes", len(bytes.TrimRight(data, "\xff"))), nil
	}
	return string(data), nil
}

// readTreeSegment summarizes a segment as its header followed by the txid and checksum of each transaction.
func readTreeSegment(name string, inProgress bool) (string, error) {
	s := Segment{Name: filepath.Base(name), InProgress: inProgress}
	if err := parseSegment(name, &s); err != nil {
		return "", err
	}
	text := fmt.Sprintf("header %x", s.Header)
	for _, f := range s.Frames {
		text += fmt.Sprintf(" %d:%x", f.TxID, f.Bytes[len(f.Bytes)-4:])
	}
	return text, nil
}

// Names returns the tree's paths in sorted order.
func (t Tree) Names() []string { return slices.Sorted(maps.Keys(t)) }

// CompareTrees compares a node's directory with a reference directory, model. The paths and contents must be equal,
// with these exceptions:
//
//   - gojn writes a promised epoch of 0 when it is formatted, and the Java JournalNode does not.
//   - The node's promised epoch and writer epoch may be higher, because the model forgets its promise in a rollback.
//     These differences are returned in kept.
//   - committed-txid may differ, provided that both values cover everything before the last two segments. It is only a
//     hint. The slowest node may get a newer value from the same call, and the difference lasts until the next writer's
//     second batch.
func CompareTrees(node, model Tree) (kept, problems []string) {
	for _, name := range model.Names() {
		content, ok := node[name]
		if !ok {
			problems = append(problems, name+" is missing")
			continue
		}
		want := model[name]
		if content == want {
			continue
		}
		mine, theirs, numbers := twoNumbers(content, want)
		switch base := path.Base(name); {
		case numbers && (base == promisedName || base == writerName) && mine > theirs:
			kept = append(kept, fmt.Sprintf("%s is %d, not %d", name, mine, theirs))
		case numbers && base == committedName && min(mine, theirs) >= model.recentSegmentsStart(path.Dir(name))-1:
		default:
			problems = append(problems, fmt.Sprintf("%s is %q, not %q", name, content, want))
		}
	}
	for _, name := range node.Names() {
		if _, ok := model[name]; !ok && (path.Base(name) != promisedName || node[name] != "0\n") {
			problems = append(problems, name+" is too much")
		}
	}
	return kept, problems
}

func twoNumbers(a, b string) (x, y int64, ok bool) {
	x, errX := strconv.ParseInt(strings.TrimSuffix(a, "\n"), 10, 64)
	y, errY := strconv.ParseInt(strings.TrimSuffix(b, "\n"), 10, 64)
	return x, y, errX == nil && errY == nil
}

// recentSegmentsStart returns the first txid of the second-to-last segment in dir, or of its only segment.
func (t Tree) recentSegmentsStart(dir string) int64 {
	var firsts []int64
	for name := range t {
		in, base := path.Split(name)
		if in != dir+"/" {
			continue
		}
		for _, form := range []*regexp.Regexp{finalizedName, inProgressName} {
			if m := form.FindStringSubmatch(base); m != nil {
				firsts = append(firsts, number(m[1]))
			}
		}
	}
	slices.Sort(firsts)
	if len(firsts) == 0 {
		return math.MaxInt64 // nothing may differ
	}
	return firsts[max(0, len(firsts)-2)]
}
