package edits

import (
	"os"
	"path/filepath"
	"slices"

	"gojn/internal/core/storage"
	"gojn/storage/vfs"
)

// BelongsToNode reports whether dir is an edits directory, the directory of a journal or a NameNode, or the current/ of such.
func BelongsToNode(dir string) bool {
	return isCurrent(dir) || isCurrent(filepath.Join(dir, "current")) || IsEditsDir(dir)
}

// IsEditsDir reports whether dir has a journal's directory in it. A NameNode's does not count: one may be restored next to its backup.
func IsEditsDir(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		root := filepath.Join(dir, e.Name())
		return isCurrent(filepath.Join(root, "current")) && storage.CheckNodeType(vfs.OS(), root) == nil
	})
}

// isCurrent reports whether dir has two of the three marks of a node's current/: that name, segments and VERSION. A node may lack one,
// and a backup may have one: it may be named so, and Cut may have written into it.
func isCurrent(dir string) bool {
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
