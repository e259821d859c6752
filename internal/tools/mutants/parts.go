package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A part describes a package to mutate.
type part struct {
	dir string
	// testedIn lists the packages whose tests are run against the mutants.
	testedIn []string
	// statements enables mutants that remove a statement.
	statements bool
	// keepsCalls exempts plain and deferred calls from removal. It suits packages in which most such calls only log or
	// release resources.
	keepsCalls bool
}

const (
	quorum, copyset      = "jnserver/quorum", "jnserver/extension/repair"
	fsck, backup         = "internal/admin/fsck", "internal/admin/backup"
	admin, status        = "internal/admin", "internal/admin/status"
	diagnose, remedy     = "internal/admin/diagnose", "internal/admin/remedy"
	change               = "internal/admin/change"
	journal, storage     = "jnserver/journal", "storage"
	fetch, adopt         = "jnserver/extension/fetch", "jnserver/extension/adopt"
	formatcopy, fulldisk = "jnserver/extension/formatcopy", "jnserver/extension/fulldisk"
	offline, repair      = "jnserver/extension/offline", "jnserver/extension/repair"
	authorize, access    = "internal/security/authorize", "internal/security"
	ldapgroups           = "internal/security/ldapgroups"
	// These two packages test a storage directory and a journal, respectively, with all extensions enabled.
	extensions, whole = "jnserver", "jnserver"
)

// roots lists the directories to mutate. Every non-test Go file under them is mutated unless exempt.txt lists it, so
// that a new file or package cannot be overlooked.
var roots = []string{"internal/core", extensions, quorum, copyset, fsck, backup, diagnose, remedy, change, authorize, access, ldapgroups}

var parts = []part{
	{dir: journal, testedIn: []string{journal, adopt, repair, whole}, statements: true},
	{dir: storage, testedIn: []string{storage, journal, fetch, adopt, formatcopy, fulldisk, offline, extensions, repair, whole}, statements: true},
	{dir: fetch, testedIn: []string{fetch, adopt, offline, extensions, repair, whole}},
	{dir: formatcopy, testedIn: []string{formatcopy, extensions, repair, whole}},
	{dir: fulldisk, testedIn: []string{fulldisk, repair, whole}},
	{dir: adopt, testedIn: []string{adopt, extensions, repair, whole, fsck}},
	{dir: repair, testedIn: []string{repair, whole}},
	{dir: offline, testedIn: []string{offline, formatcopy, fsck}},
	{dir: quorum, testedIn: []string{quorum}},
	{dir: copyset, testedIn: []string{repair, whole}},
	{dir: fsck, testedIn: []string{fsck}},
	{dir: admin, testedIn: []string{admin, status, diagnose, remedy}},
	{dir: diagnose, testedIn: []string{diagnose, remedy}},
	{dir: remedy, testedIn: []string{remedy}},
	{dir: change, testedIn: []string{change}},
	{dir: backup, testedIn: []string{backup}},
	{dir: authorize, testedIn: []string{authorize, access}, statements: true, keepsCalls: true},
	{dir: access, testedIn: []string{access, "internal/daemon"}, statements: true, keepsCalls: true},
	{dir: ldapgroups, testedIn: []string{ldapgroups, access}, statements: true, keepsCalls: true},
}

// findAll returns all mutants, and the set of names in equivalent.txt.
func findAll() (all []*mutant, listed map[string]bool, err error) {
	if listed, err = readList(listFile); err != nil {
		return nil, nil, err
	}
	files, err := filesToMutate()
	if err != nil {
		return nil, nil, err
	}
	for _, file := range files {
		i := slices.IndexFunc(parts, func(p part) bool { return p.dir == path.Dir(file) })
		if i < 0 {
			return nil, nil, fmt.Errorf("the package of %s is neither in the table of parts nor in %s", file, exemptFile)
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, nil, err
		}
		mutants, err := mutantsOf(parts[i], file, string(text))
		if err != nil {
			return nil, nil, err
		}
		all = append(all, mutants...)
	}
	for _, m := range all {
		m.listed = listed[m.name]
	}
	return all, listed, nil
}

func filesToMutate() (files []string, err error) {
	exempt, err := readList(exemptFile)
	if err != nil {
		return nil, err
	}
	adminFiles, err := filepath.Glob(admin + "/*.go") // Only some of its subdirectories are roots.
	if err != nil {
		return nil, err
	}
	for _, root := range slices.Concat(roots, adminFiles) {
		err := filepath.WalkDir(root, func(name string, e fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case exempt[name] || e.Name() == "testdata":
				if delete(exempt, name); e.IsDir() {
					return fs.SkipDir
				}
			case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
				files = append(files, name)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	if len(exempt) > 0 {
		return nil, fmt.Errorf("%s names what is not there: %v", exemptFile, slices.Sorted(maps.Keys(exempt)))
	}
	return files, nil
}
