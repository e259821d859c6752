package restore

import (
	"context"
	"fmt"
	"hash/maphash"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/editops"
)

// warnAboutDropped puts a warning first if the restore is unlikely to be what the operator wants: the first dropped operation has freed
// blocks, or has only moved a file to the trash. It also sets p.Confirm. The segments are those that follow the restore point.
func (p *Plan) warnAboutDropped(ctx context.Context, c catalog, segments []*backup.Entry) {
	var prelude prelude
	found := c.findOperation(ctx, segments, func(o backup.Operation) (matches, more bool) {
		matches = o.TxID > p.TxID && !prelude.includes(o)
		return matches, !matches
	})
	if found.name == "" {
		return
	}
	src, dst := string(found.decoded.Path()), string(found.decoded.Destination())
	if prelude.home != "" && !strings.HasPrefix(dst, prelude.home+"/.Trash/") { // That mkdir was an operation in its own right.
		return
	}
	if loss := describeFreedBlocks(found); loss != "" {
		p.Confirm = loss + " " + p.describeLaterFiles(ctx, c)
		p.Warnings = slices.Insert(p.Warnings, 0, p.Confirm)
	} else if isMoveToTrash(src, dst) {
		p.Warnings = slices.Insert(p.Warnings, 0, trashAdvice(src, dst))
	}
}

// A prelude recognizes the operations that a NameNode logs just before a truncate or a move to the trash.
type prelude struct {
	// home is the last mkdir that may have created the home directory for a trash.
	home string
}

var homeOrParent = regexp.MustCompile(`^/user(/[^/]+)?$`)

// includes reports whether o continues the prelude.
func (p *prelude) includes(o backup.Operation) bool {
	switch editops.Name(o.Op) {
	case "OP_SET_GENSTAMP_V2", "OP_ALLOCATE_BLOCK_ID":
		return true
	case "OP_MKDIR":
		dir := string(decode(o).Path())
		if homeOrParent.MatchString(dir) && strings.HasPrefix(dir, p.home+"/") {
			p.home = dir
			return true
		}
		return isInTrash(dir)
	}
	return false
}

func isInTrash(name string) bool { return strings.Contains(name+"/", "/.Trash/") }

// currentTrash matches a path in the trash of a user, or of an encryption zone or snapshottable directory.
var currentTrash = regexp.MustCompile(`/\.Trash/([^/]+/)?Current/`)

// isMoveToTrash reports whether a rename looks like one by TrashPolicyDefault.moveToTrash, which appends a timestamp to a name that is
// taken. Only the paths can tell, because Hadoop 2.7 has no TO_TRASH option.
func isMoveToTrash(src, dst string) bool {
	suffix, hasSameName := strings.CutPrefix(path.Base(dst), path.Base(src))
	return !isInTrash(src) && currentTrash.MatchString(dst) && hasSameName && strings.Trim(suffix, "0123456789") == ""
}

// plainPath matches a path that means the same to a shell and to "hdfs dfs", which expands globs even in a quoted argument.
var plainPath = regexp.MustCompile(`^/[\w./@+=-]{1,500}$`)

// trashAdvice returns the advice to move a file back from the trash. Any user of HDFS can choose the names, and the operator pastes the
// command, so it has placeholders unless both paths are plain.
func trashAdvice(src, dst string) string {
	const advice = "No restore is needed to undo a move to the trash, and none brings the data back once the trash has been emptied. " +
		"A checkpoint of the trash may have renamed Current to a time. "
	if plainPath.MatchString(src) && plainPath.MatchString(dst) {
		return advice + "Move it back: hdfs dfs -mv " + dst + " " + src
	}
	return advice + "The names are not safe to paste, so quote them for the shell, and escape glob characters for Hadoop. " +
		"Move it back: hdfs dfs -mv TRASH_PATH OLD_PATH"
}

// describeFreedBlocks returns a warning if the operation may have freed blocks, and otherwise "".
func describeFreedBlocks(o foundOperation) string {
	const overwritten = "If it overwrote a file, that file's data"
	var what, data string
	switch {
	case o.name == "OP_DELETE":
		what, data = "a delete", "The deleted data"
	case o.name == "OP_TRUNCATE":
		what, data = "a truncate", "The truncated data"
	case o.name == "OP_DELETE_SNAPSHOT":
		what, data = "the deletion of a snapshot", "The data that only this snapshot had"
	case o.name == "OP_RENAME" && o.decoded.MayOverwrite():
		what, data = "a rename", overwritten
	case o.name == "OP_ADD" && o.decoded.MayOverwrite():
		what, data = "a create", overwritten
	default:
		return ""
	}
	return fmt.Sprintf("The restore undoes %s at txid %d, but brings back only names. "+
		"%s is gone unless the DataNodes were stopped at once, because they erase blocks within seconds.", what, o.txid, data)
}

// describeLaterFiles says how many files the restore discards. The number is a lower bound, because the cluster may have edits that the
// backup has not saved.
func (p *Plan) describeLaterFiles(ctx context.Context, c catalog) string {
	count := p.countLaterFiles(ctx, c)
	if count == 0 {
		return fmt.Sprintf("Any file that was created or written after txid %d would be lost too. "+
			"The backup shows no file of that kind, but may not have everything.", p.TxID)
	}
	return fmt.Sprintf("At least %s created or written after txid %d would be lost too.",
		english.Plural(count, "file that was", "files that were"), p.TxID)
}

// maxUnreadSegments ends the count on a target that has failed, where each attempt can take a full timeout.
const maxUnreadSegments = 5

// countLaterFiles counts the files that the saved edits after the restore point create or write, also beyond a gap. It skips the
// segments that it cannot read.
func (p *Plan) countLaterFiles(ctx context.Context, c catalog) int {
	files := newFileCounter(maxRememberedPaths)
	counted := p.TxID
	unread := 0
	for _, e := range slices.Concat(c.Runs...) {
		if e.IsImage() || e.Last <= counted {
			continue
		}
		err := c.WalkSegment(ctx, e, func(o backup.Operation) bool {
			if o.TxID > counted {
				counted = o.TxID
				files.add(o)
			}
			return true
		})
		if err != nil {
			unread++
		}
		if unread == maxUnreadSegments || ctx.Err() != nil {
			break
		}
	}
	return files.count
}

// maxRememberedPaths limits a fileCounter to some tens of megabytes.
const maxRememberedPaths = 1 << 20

// A fileCounter counts the files that operations create or write. Only a create has an inode ID, so the counter recognizes a file by its
// path. A file that is written both before and after the rename of a directory above it therefore counts twice.
type fileCounter struct {
	count int
	// seen contains the hashes of the counted files' paths. Once it has reached the limit, only creates are counted.
	seen  map[uint64]struct{}
	limit int
	seed  maphash.Seed
	op    editops.Op
}

func newFileCounter(limit int) *fileCounter {
	return &fileCounter{seen: map[uint64]struct{}{}, limit: limit, seed: maphash.MakeSeed()}
}

func (f *fileCounter) add(o backup.Operation) {
	if f.op.Decode(o.Layout, o.Op, o.Body(o.Bytes)) != nil {
		return
	}
	key := maphash.Bytes(f.seed, f.op.Path())
	_, isCounted := f.seen[key]
	hasRoom := len(f.seen) < f.limit
	switch editops.Name(o.Op) {
	case "OP_ADD":
		f.count++
		if hasRoom {
			f.seen[key] = struct{}{}
		}
	case "OP_APPEND", "OP_ADD_BLOCK", "OP_UPDATE_BLOCKS", "OP_CLOSE":
		if !isCounted && hasRoom {
			f.count++
			f.seen[key] = struct{}{}
		}
	case "OP_RENAME", "OP_RENAME_OLD":
		if isCounted && hasRoom {
			delete(f.seen, key)
			f.seen[maphash.Bytes(f.seed, f.op.Destination())] = struct{}{}
		}
	}
}
