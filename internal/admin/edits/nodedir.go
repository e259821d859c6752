package edits

import (
	"os"
	"path/filepath"
	"slices"

	"gojn/storage"
	"gojn/storage/vfs"
)

// BelongsToNode reports whether dir is an edits directory, the storage directory of a journal or a NameNode, or the
// current/ subdirectory of a storage directory.
func BelongsToNode(dir string) bool {
	return isCurrentDir(dir) || isCurrentDir(filepath.Join(dir, "current")) || IsEditsDir(dir)
}

// IsEditsDir reports whether dir contains a journal's directory. It ignores NameNode directories, because an operator
// may have restored one next to its backup.
func IsEditsDir(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		root := filepath.Join(dir, e.Name())
		return isCurrentDir(filepath.Join(root, "current")) && storage.CheckNodeType(vfs.OS(), root) == nil
	})
}

// isCurrentDir reports whether dir looks like a node's current/ directory. At least two of three signs must be present:
// the name "current", segment files, and a VERSION file. A node's directory may lack one sign. A backup may show one,
// if it happens to be named "current" or Cut has written a segment into it.
func isCurrentDir(dir string) bool {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return false
	}
	l, _ := readDir(dir)
	named, hasSegments := l.Journal != "", len(l.segments) > 0
	if named == hasSegments {
		return named
	}
	_, err := storage.ReadNameNodeVersion(vfs.OS(), dir)
	return err == nil
}
