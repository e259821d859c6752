package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// switchFile is added to a package with mutants. MUTANT is the name of the one that is active. With MUTANT_CALLS, each function
// writes its name into that file at its first call.
const switchFile = `package %s

import (
	"os"
	"sync"
)

var (
	activeMutant, mutantCalls = os.Getenv("MUTANT"), os.Getenv("MUTANT_CALLS")
	mutantCalled              sync.Map
)

func mutantIn(function string) string {
	if mutantCalls == "" {
		return activeMutant
	}
	if _, called := mutantCalled.Load(function); !called {
		mutantCalled.Store(function, true)
		f, err := os.OpenFile(mutantCalls, os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			panic(err)
		}
		defer f.Close()
		if _, err := f.WriteString(function + "\n"); err != nil {
			panic(err)
		}
	}
	return ""
}
`

// mutated returns a piece of the mutant's file that has its token. Gremlins changes the syntax tree, so a new operator has the
// operands of the old one, whatever its precedence.
func (m *mutant) mutated(from, to token.Pos) string {
	s := m.file
	if e, ok := m.node.(*ast.BinaryExpr); ok {
		return s.between(from, e.Pos()) + "((" + s.of(e.X) + ")" + m.to + "(" + s.of(e.Y) + "))" + s.between(e.End(), to)
	}
	return s.between(from, m.at) + m.to + s.between(m.at+token.Pos(len(m.from)), to)
}

// withMutants returns a file with a copy of a function for each of its mutants. The function begins by calling the copy that is
// active. The compiler names a copy by its index in mutants.
func (s *source) withMutants(mutants []*mutant) string {
	var text, copies strings.Builder
	done := s.syntax.FileStart
	for _, decl := range s.syntax.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok {
			continue
		}
		fmt.Fprintf(&text, "%s switch mutantIn(%q) {", s.between(done, fn.Body.Lbrace+1), s.function(fn))
		for i, m := range mutants {
			if m.fn == fn {
				name := fmt.Sprint("mutant", i)
				fmt.Fprintf(&text, "case %q: %s;", m.name, s.forward(fn, name))
				fmt.Fprintf(&copies, "//line %s:1\n%s%s%s\n", name, s.between(fn.Pos(), fn.Name.Pos()), name, m.mutated(fn.Name.End(), fn.End()))
			}
		}
		text.WriteString("};")
		done = fn.Body.Lbrace + 1
	}
	return text.String() + s.between(done, s.syntax.FileEnd) + copies.String()
}

// forward returns the statements with which a function leaves its work to a copy.
func (s *source) forward(fn *ast.FuncDecl, name string) string {
	arguments := func(list *ast.FieldList) string {
		var all []string
		for _, field := range list.List {
			for i := range max(1, len(field.Names)) {
				if field.Names == nil || field.Names[i].Name == "_" {
					all = append(all, "(*new("+s.of(field.Type)+"))")
				} else if _, variadic := field.Type.(*ast.Ellipsis); variadic {
					all = append(all, field.Names[i].Name+"...")
				} else {
					all = append(all, field.Names[i].Name)
				}
			}
		}
		return strings.Join(all, ", ")
	}
	if fn.Recv != nil {
		name = arguments(fn.Recv) + "." + name
	}
	if fn.Type.TypeParams != nil {
		name += "[" + arguments(fn.Type.TypeParams) + "]"
	}
	call := name + "(" + arguments(fn.Type.Params) + ")"
	if fn.Type.Results == nil {
		return call + "; return"
	}
	return "return " + call
}

var errorInCopy = regexp.MustCompile(`(?m)^\S*\bmutant(\d+):\d+`)

// buildAll compiles the tests of a part into dir, with those mutants of todo that are in functions. It marks those that do not compile.
// The files of all parts report their calls, so that one measurement of a slow test serves each part.
func buildAll(p part, all, todo []*mutant, dir string) error {
	for {
		todo = slices.DeleteFunc(slices.Clone(todo), func(m *mutant) bool { return m.outcome == invalid })
		files := map[string]string{}
		for _, m := range all {
			if files[m.file.path] == "" {
				files[m.file.path] = m.file.withMutants(todo)
				files[m.part.dir+"/mutantswitch.go"] = fmt.Sprintf(switchFile, m.file.syntax.Name.Name)
			}
		}
		out, err := build(p, files, dir)
		if err == nil {
			return nil
		}
		refused := errorInCopy.FindAllStringSubmatch(out, -1)
		if refused == nil {
			return fmt.Errorf("building the tests of %s: %w\n%s", p.dir, err, out)
		}
		for _, match := range refused {
			i, _ := strconv.Atoi(match[1])
			todo[i].outcome = invalid
		}
	}
}

// build compiles the tests of a part into dir, with other texts for some files, and returns the compiler's messages.
func build(p part, files map[string]string, dir string) (string, error) {
	replace := map[string]string{}
	for path, text := range files {
		replace[path] = filepath.Join(dir, strings.ReplaceAll(path, "/", "-"))
		if err := os.WriteFile(replace[path], []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	overlay := filepath.Join(dir, "overlay.json")
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err == nil {
		err = os.WriteFile(overlay, data, 0o644)
	}
	if err != nil {
		return "", err
	}
	for _, tested := range p.testedIn { // one at a time, as some have the same name
		out, err := exec.Command("go", "test", "-c", "-trimpath", "-vet=off", "-overlay", overlay, "-gcflags", "./"+p.dir+"=-e", "-ldflags=-s -w",
			"-o", testBinary(dir, tested), "./"+tested).CombinedOutput()
		if err != nil {
			return string(out), err
		}
	}
	return "", nil
}
