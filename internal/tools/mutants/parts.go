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
	quorum, syncer       = "jnserver/quorum", "jnserver/syncer"
	fsck, backup         = "internal/admin/fsck", "internal/admin/backup"
	restore              = "internal/admin/restore"
	admin, status        = "internal/admin", "internal/admin/status"
	diagnose, remedy     = "internal/admin/diagnose", "internal/admin/remedy"
	change, restart      = "internal/admin/change", "internal/admin/restart"
	journal, storage     = "jnserver/journal", "storage"
	prealloc             = "storage/prealloc"
	fetch, adopt         = "jnserver/extension/fetch", "jnserver/extension/adopt"
	formatcopy, fulldisk = "jnserver/extension/formatcopy", "jnserver/extension/fulldisk"
	offline, repair      = "jnserver/extension/offline", "jnserver/extension/repair"
	authorize, security  = "internal/security/authorize", "internal/security"
	ldapgroups, kerberos = "internal/security/ldapgroups", "internal/security/kerberos"
	rpc, servlet         = "hadooprpc", "servlet"
	daemon               = "internal/daemon"
	// whole tests a directory and a journal with all extensions.
	whole = "jnserver"
)

// Every non-test Go file in these directories is mutated unless exempt.txt lists it, so that a new file or package cannot be
// overlooked. That includes the subdirectories of trees, but not those of flatDirs.
var (
	trees = []string{journal, prealloc, "jnserver/extension", quorum, syncer, fsck, backup, restore, diagnose, remedy, change, restart,
		authorize, ldapgroups}
	flatDirs = []string{storage, admin, security}
	// singleFiles decide about votes or access, in packages that mostly do something else.
	singleFiles = []string{whole + "/history.go", whole + "/peerpromises.go",
		rpc + "/permit.go", rpc + "/handshake.go", rpc + "/sasl.go", servlet + "/getjournal.go", servlet + "/handler.go",
		kerberos + "/acceptor.go", kerberos + "/negotiate.go", kerberos + "/sasl.go"}
)

var parts = []part{
	{dir: journal, testedIn: []string{journal, adopt, repair, whole}, statements: true},
	{dir: storage, testedIn: []string{storage, journal, fetch, adopt, formatcopy, fulldisk, offline, repair, whole}, statements: true},
	{dir: prealloc, testedIn: []string{storage, fulldisk}, statements: true},
	{dir: fetch, testedIn: []string{fetch, adopt, offline, repair, whole}},
	{dir: formatcopy, testedIn: []string{formatcopy, repair, whole}},
	{dir: fulldisk, testedIn: []string{fulldisk, repair, whole}},
	{dir: adopt, testedIn: []string{adopt, repair, whole, fsck}},
	{dir: repair, testedIn: []string{repair, whole}},
	{dir: offline, testedIn: []string{offline, formatcopy, fsck}},
	{dir: quorum, testedIn: []string{quorum}},
	{dir: syncer, testedIn: []string{syncer}},
	{dir: fsck, testedIn: []string{fsck}},
	{dir: admin, testedIn: []string{admin, status, diagnose, remedy}},
	{dir: diagnose, testedIn: []string{diagnose, remedy, restart}},
	{dir: restart, testedIn: []string{restart, diagnose, remedy}},
	{dir: remedy, testedIn: []string{remedy}},
	{dir: change, testedIn: []string{change}},
	{dir: backup, testedIn: []string{backup, restore}},
	{dir: restore, testedIn: []string{restore}},
	{dir: authorize, testedIn: []string{authorize, security}, statements: true, keepsCalls: true},
	{dir: security, testedIn: []string{security, daemon}, statements: true, keepsCalls: true},
	{dir: ldapgroups, testedIn: []string{ldapgroups, security}, statements: true, keepsCalls: true},
	{dir: kerberos, testedIn: []string{kerberos, security}},
	{dir: whole, testedIn: []string{whole, syncer}},
	{dir: rpc, testedIn: []string{rpc, daemon}},
	{dir: servlet, testedIn: []string{servlet, security, daemon}},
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
	roots := slices.Concat(trees, singleFiles)
	for _, dir := range flatDirs {
		own, err := filepath.Glob(dir + "/*.go")
		if err != nil {
			return nil, err
		}
		roots = append(roots, own...)
	}
	for _, root := range roots {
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
