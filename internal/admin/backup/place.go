package backup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/config/hadoopconf"
	"gojn/storage/vfs"
)

// A TargetOpener opens the same target repeatedly. It remembers the last entry of each journal's backup, in order to detect
// that the target was unmounted, removed or replaced. It is safe for concurrent use.
type TargetOpener struct {
	name  string
	conf  hadoopconf.Options
	heads knownHeads
}

// NewTargetOpener returns an opener for a local directory or an hdfs:// or viewfs:// URL. The directory need not exist. The
// Hadoop configuration is loaded only for a URL.
func NewTargetOpener(name string, conf hadoopconf.Options) *TargetOpener {
	return &TargetOpener{name: name, conf: conf}
}

// Open opens the named target. Use [NewTargetOpener] to open the same target repeatedly.
func Open(ctx context.Context, name string, conf hadoopconf.Options) (*Target, error) {
	return NewTargetOpener(name, conf).Open(ctx)
}

// Open opens the target. It does not create any directory.
func (p *TargetOpener) Open(ctx context.Context) (*Target, error) {
	if InHDFS(p.name) {
		t, err := openHDFS(ctx, p.name, p.conf)
		if err != nil {
			return nil, err
		}
		t.heads = &p.heads
		return t, nil
	}
	if err := checkDirName(p.name); err != nil {
		return nil, err
	}
	root, err := filepath.Abs(p.name)
	return &Target{
		store:         filestore.Local{FS: ownerPreservingFS{vfs.OS(), root, os.Geteuid()}},
		root:          root,
		heads:         &p.heads,
		checkLocation: func(from Source) error { return checkOutsideStorageDirs(root, from) },
	}, err
}

// NewTargetInFS returns a target for the directory dir in fsys. Tests use it with simulated file systems.
func NewTargetInFS(fsys vfs.FS, dir string) *Target {
	return &Target{store: filestore.Local{FS: fsys}, root: dir}
}

var (
	schemePrefix      = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]*://`)
	nameWithTimestamp = regexp.MustCompile(`^[^:@]*\d{4}-?\d\d-?\d\d[T_ -]\d\d:\d\d`) // as printed by date -Is
	// commandWords lists subcommands of other backup tools, which a user might type in place of the target.
	commandWords = strings.Fields(`backup cat check create delete diff dump expire forget fsck full help incremental
		info init list ls now once prune purge remove replicate restore rm run save show snapshot snapshots
		start stats status stop sync test validate verify version`)
)

// checkDirName rejects a name that is valid for a local directory but was probably meant as something else, such as a
// remote path. Accepting it would put the backup where the user does not expect it.
func checkDirName(name string) error {
	const accepted = "specify a directory or hdfs://NAMESERVICE/PATH"
	var why string
	switch first, _, _ := strings.Cut(name, "/"); {
	case schemePrefix.MatchString(name):
		return filestore.Refusef("%s is not supported: %s", schemePrefix.FindString(name), accepted)
	case strings.Contains(first, ":") && !nameWithTimestamp.MatchString(first), strings.HasPrefix(name, `\\`):
		why = "looks like a remote path, which is not supported: mount it, and " + accepted
	case strings.HasPrefix(name, "~"), strings.HasPrefix(name, "$"):
		why = "was not expanded by a shell: use the full path"
	case name == "-":
		why = "is not a valid target, because a backup cannot be streamed: " + accepted
	case slices.Contains(commandWords, strings.ToLower(name)) && !containsBackup(name):
		why = "is not a subcommand: journalnode backup TARGET saves, backup --list TARGET lists, restore --dry-run TARGET verifies"
	default:
		return nil
	}
	return filestore.Refusef("%s %s; if you mean a directory with that name, specify ./%[1]s", name, why)
}

func containsBackup(dir string) bool {
	found, _ := filepath.Glob(filepath.Join(dir, "*", "*", entryFile))
	return len(found) > 0
}

// A knownHeads maps the directory of each chain to the last entry seen there. A nil pointer is valid and remembers
// nothing.
type knownHeads struct{ byDir sync.Map }

func (known *knownHeads) remember(dir string, e *Entry) {
	if known != nil {
		known.byDir.Store(dir, Entry{Number: e.Number, hash: e.hash})
	}
}

func (known *knownHeads) forget(dir string) {
	if known != nil {
		known.byDir.Delete(dir)
	}
}

func (known *knownHeads) lookup(dir string) (e Entry) {
	if known != nil {
		value, _ := known.byDir.Load(dir)
		e, _ = value.(Entry)
	}
	return e
}

// checkKnownHead returns an error if end, the last entry seen earlier, has disappeared from the chain other than by
// pruning. The error is not a refusal, because the disk may be mounted again.
func (c *chain) checkKnownHead(end Entry) error {
	if end.Number < c.start.number {
		return nil
	}
	if slices.Contains(c.numbers, end.Number) {
		e, err := c.readEntry(end.Number)
		if filestore.IsDamage(err) {
			return nil // The caller finds the damage, and may repair it.
		}
		if err != nil || e.hash == end.hash {
			return err
		}
	}
	return filestore.AccessError{Err: fmt.Errorf("%s no longer has the entry %d that was saved there: "+
		"the target was unmounted, removed or replaced. Make the original target available again, "+
		"or rerun the command to start a new backup", c.dir, end.Number)}
}
