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

	"gojn/internal/config/hadoopconf"
	"gojn/storage/vfs"
)

// Place is a target that is opened again and again. It remembers how each chain ended, and so notices a target that was unmounted,
// removed or replaced. Several goroutines may use it at once.
type Place struct {
	name string
	conf hadoopconf.Options
	ends ends
}

// NewPlace returns the place at a directory or an hdfs:// URL, which need not exist. conf is read only for the latter.
func NewPlace(name string, conf hadoopconf.Options) *Place { return &Place{name: name, conf: conf} }

// Open opens a place once.
func Open(ctx context.Context, name string, conf hadoopconf.Options) (*Target, error) {
	return NewPlace(name, conf).Open(ctx)
}

// Open returns the target. It creates nothing.
func (p *Place) Open(ctx context.Context) (*Target, error) {
	if InHDFS(p.name) {
		t, err := openHDFS(ctx, p.name, p.conf)
		if err == nil {
			t.ends = &p.ends
		}
		return t, err
	}
	if err := checkDirName(p.name); err != nil {
		return nil, err
	}
	root, err := filepath.Abs(p.name)
	return &Target{store: localStore{ownedFS{vfs.OS(), root, os.Geteuid()}}, root: root, ends: &p.ends,
		misplaced: func(from Source) error { return amongNodeFiles(root, from) }}, err
}

// In returns the target in a directory of another file system than the machine's.
func In(fsys vfs.FS, dir string) *Target { return &Target{store: localStore{fsys}, root: dir} }

var (
	scheme = regexp.MustCompile(`^[a-zA-Z][a-zA-Z0-9+.-]*://`)
	dated  = regexp.MustCompile(`^[^:@]*\d{4}-?\d\d-?\d\d[T_ -]\d\d:\d\d`) // as from $(date -Is)
	// commandWords are what other tools for backups take in that position.
	commandWords = strings.Fields(`backup cat check create delete diff dump expire forget fsck full help incremental info init list ls now once
		prune purge remove replicate restore rm run save show snapshot snapshots start stats status stop sync test validate verify version`)
)

// checkDirName refuses what is a valid name of a directory but hardly meant as one: its user would believe in a backup elsewhere.
func checkDirName(name string) error {
	const accepted = "specify a directory or hdfs://NAMESERVICE/PATH"
	var why string
	switch first, _, _ := strings.Cut(name, "/"); {
	case scheme.MatchString(name):
		return refusef("%s is not supported: %s", scheme.FindString(name), accepted)
	case strings.Contains(first, ":") && !dated.MatchString(first), strings.HasPrefix(name, `\\`):
		why = "looks like a remote path, which is not supported: mount it, and " + accepted
	case strings.HasPrefix(name, "~"), strings.HasPrefix(name, "$"):
		why = "was not expanded by a shell: use the full path"
	case name == "-":
		why = "is not a valid target, because a backup cannot be streamed: " + accepted
	case slices.Contains(commandWords, strings.ToLower(name)) && !holdsBackup(name):
		why = "is not a subcommand: journalnode backup TARGET saves, backup --list TARGET lists, restore --dry-run TARGET verifies"
	default:
		return nil
	}
	return refusef("%s %s; for a directory of that name write ./%[1]s", name, why)
}

func holdsBackup(dir string) bool {
	found, _ := filepath.Glob(filepath.Join(dir, "*", "*", entryFile))
	return len(found) > 0
}

// ends has the last entry that was seen in each chain's directory.
type ends struct{ byDir sync.Map }

func (known *ends) note(dir string, e *entry) {
	if known != nil {
		known.byDir.Store(dir, entry{Number: e.Number, hash: e.hash})
	}
}

func (known *ends) of(dir string) (e entry) {
	if known != nil {
		value, _ := known.byDir.Load(dir)
		e, _ = value.(entry)
	}
	return e
}

// checkEnd fails if the chain has lost the entry that it once ended with. That is no refusal: the disk may be mounted again.
func (c *chain) checkEnd(end entry) error {
	if end.Number < c.start.number {
		return nil
	}
	if slices.Contains(c.numbers, end.Number) {
		if e, err := c.entry(end.Number); err != nil || e.hash == end.hash {
			return err
		}
	}
	return unreadable{fmt.Errorf("%s no longer has the entry %d that was saved there: it was unmounted, removed or replaced. Restore it, "+
		"or start the command again for a new backup", c.dir, end.Number)}
}
