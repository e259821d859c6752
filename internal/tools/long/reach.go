package main

import (
	"archive/tar"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"os/exec"
	"strings"
)

// declarations holds a package's top-level declarations by name. Methods are listed under the name of their type,
// because they can be called through an interface without being named.
type declarations map[string][]declaration

type declaration struct {
	source string
	uses   []string // every identifier in the source
}

// sameCompatTests reports whether the part's tests in the package compat-tests, and all declarations of that package
// that they can reach, are the same in commit and HEAD. It does not compare imports, and returns false after an error.
func (repo repository) sameCompatTests(part, commit string) bool {
	before, errBefore := repo.compatSources(part, commit)
	after, errAfter := repo.compatSources(part, "HEAD")
	return errBefore == nil && errAfter == nil && maps.Equal(before, after)
}

// compatSources returns the set of the sources of all declarations that the part's tests can reach at commit.
func (repo repository) compatSources(part, commit string) (map[string]bool, error) {
	all, err := repo.compatDeclarations(commit)
	if err != nil {
		return nil, err
	}
	var tests, roots []string
	for name := range all {
		if strings.HasPrefix(name, "Test") {
			tests = append(tests, name)
		}
	}
	parts, err := exec.Command("bash", append([]string{repo.path("scripts/long-compat.sh"), "--part-of"}, tests...)...).Output()
	if err != nil {
		return nil, err
	}
	for i, partOfTest := range strings.Fields(string(parts)) {
		if partOfTest == part {
			roots = append(roots, tests[i], "TestMain", "init")
		}
	}
	sources := map[string]bool{}
	all.addReachable(sources, roots)
	return sources, nil
}

func (repo repository) compatDeclarations(commit string) (declarations, error) {
	archive, err := repo.git("archive", commit, ":(glob)compat-tests/*_test.go")
	if err != nil {
		return nil, err
	}
	all := declarations{}
	for files := tar.NewReader(strings.NewReader(archive)); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err == nil && header.Typeflag == tar.TypeReg {
			err = all.addFile(files)
		}
		if err != nil {
			return nil, err
		}
	}
}

func (all declarations) addFile(r io.Reader) error {
	source, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, decl := range file.Decls {
		text := string(source[decl.Pos()-file.FileStart : decl.End()-file.FileStart])
		for _, name := range declaredNames(decl) {
			all[name] = append(all[name], declaration{source: text, uses: identifiers(decl)})
		}
	}
	return nil
}

// addReachable adds to sources the declarations of names and of everything that those use. It ignores scopes, so a local
// variable can make it add too much.
func (all declarations) addReachable(sources map[string]bool, names []string) {
	for _, name := range names {
		for _, decl := range all[name] {
			if !sources[decl.source] {
				sources[decl.source] = true
				all.addReachable(sources, decl.uses)
			}
		}
	}
}

func declaredNames(decl ast.Decl) (names []string) {
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		if decl.Recv != nil {
			return identifiers(decl.Recv.List[0].Type)
		}
		return []string{decl.Name.Name}
	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				names = append(names, spec.Name.Name)
			case *ast.ValueSpec:
				for _, name := range spec.Names {
					names = append(names, name.Name)
				}
			}
		}
	}
	return names
}

func identifiers(root ast.Node) (names []string) {
	for node := range ast.Preorder(root) {
		if ident, ok := node.(*ast.Ident); ok {
			names = append(names, ident.Name)
		}
	}
	return names
}
