package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

type outcome string

const (
	notRun   outcome = ""
	pending  outcome = "pending"
	invalid  outcome = "does not compile"
	killed   outcome = "killed"
	survived outcome = "survived"
)

// mutant is a file in which one token is replaced.
type mutant struct {
	// name has the file, the function and the text around the token, and so stays the same when lines move.
	name     string
	part     part
	file     *source
	fn       *ast.FuncDecl // nil outside of functions
	node     ast.Node      // the innermost one that has the token
	line     int
	at       token.Pos
	from, to string
	listed   bool
	outcome  outcome
	killer   string // the test
}

// replacements has what gremlins puts in a token's place, for each type in its report. The report itself does not say that.
var replacements = map[string]map[string]string{
	"ARITHMETIC_BASE":         {"+": "-", "-": "+", "*": "/", "/": "*", "%": "*"},
	"CONDITIONALS_BOUNDARY":   {"<": "<=", "<=": "<", ">": ">=", ">=": ">"},
	"CONDITIONALS_NEGATION":   {"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"},
	"INCREMENT_DECREMENT":     {"++": "--", "--": "++"},
	"INVERT_ASSIGNMENTS":      {"+=": "-=", "-=": "+=", "*=": "/=", "/=": "*="},
	"INVERT_LOGICAL":          {"&&": "||", "||": "&&"},
	"INVERT_LOOPCTRL":         {"break": "continue", "continue": "break"},
	"REMOVE_SELF_ASSIGNMENTS": {"+=": "=", "-=": "=", "*=": "=", "/=": "=", "|=": "=", "&=": "="},
}

// mutation is an entry of gremlins' report.
type mutation struct {
	Type         string
	Line, Column int
}

// find asks gremlins for the mutants of a part. Its operators on bits are left out: here they make sizes and flags, not rules. Its
// inverted negatives would repeat arithmetic mutants.
func find(p part, tmp string) ([]*mutant, error) {
	output := filepath.Join(tmp, "gremlins.json")
	cmd := exec.Command("go", "run", *gremlins, "unleash", "--dry-run", "--output", output, "--exclude-files", "/", "--invert-negatives=false",
		"--invert-logical", "--invert-loopctrl", "--invert-assignments", "--remove-self-assignments", "./"+p.dir)
	cmd.Env = append(os.Environ(), "GOFLAGS=-trimpath -vet=off -run=^$") // even a dry run starts go test, for a coverage that is not needed
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("gremlins in %s: %w\n%s", p.dir, err, out)
	}
	data, err := os.ReadFile(output)
	if err != nil {
		return nil, err
	}
	var found struct {
		Files []struct {
			Name      string `json:"file_name"`
			Mutations []mutation
		}
	}
	if err := json.Unmarshal(data, &found); err != nil {
		return nil, err
	}
	byFile := map[string][]mutation{}
	files := slices.Clone(p.files)
	for _, f := range found.Files {
		name := strings.TrimSuffix(f.Name, ".go")
		if byFile[name] = f.Mutations; p.files == nil {
			files = append(files, name)
		}
	}
	slices.Sort(files)
	var all []*mutant
	for _, name := range files {
		path := p.dir + "/" + name + ".go"
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		mutants, err := mutantsOf(p, path, string(text), byFile[name])
		if err != nil {
			return nil, err
		}
		all = append(all, mutants...)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("gremlins has found no mutant in %s", p.dir)
	}
	return all, nil
}

// source is a parsed file.
type source struct {
	path, text string
	syntax     *ast.File
}

func (s *source) between(from, to token.Pos) string {
	return s.text[from-s.syntax.FileStart : to-s.syntax.FileStart]
}

func (s *source) of(n ast.Node) string { return s.between(n.Pos(), n.End()) }

// function names a function among those of all parts.
func (s *source) function(fn *ast.FuncDecl) string {
	switch {
	case fn == nil:
		return s.path
	case fn.Recv == nil:
		return s.path + " " + fn.Name.Name
	}
	return s.path + " " + strings.TrimPrefix(s.of(fn.Recv.List[0].Type), "*") + "." + fn.Name.Name
}

func mutantsOf(p part, path, text string, mutations []mutation) ([]*mutant, error) {
	set := token.NewFileSet()
	syntax, err := parser.ParseFile(set, path, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	file, lines := &source{path, text, syntax}, set.File(syntax.Pos())
	slices.SortFunc(mutations, func(a, b mutation) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column, cmp.Compare(a.Type, b.Type)) })
	var mutants []*mutant
	seen := map[string]int{}
	for _, mu := range mutations {
		m := &mutant{part: p, file: file, line: mu.Line, at: lines.LineStart(mu.Line) + token.Pos(mu.Column-1)}
		ast.Inspect(syntax, func(n ast.Node) bool {
			if n == nil || m.at < n.Pos() || m.at >= n.End() {
				return false
			}
			if fn, ok := n.(*ast.FuncDecl); ok {
				m.fn = fn
			}
			m.node = n
			return true
		})
		rest := file.between(m.at, m.node.End())
		for from, to := range replacements[mu.Type] {
			if strings.HasPrefix(rest, from) && len(from) > len(m.from) {
				m.from, m.to = from, to
			}
		}
		if m.from == "" {
			return nil, fmt.Errorf("%s:%d:%d: no replacement is known for %s", path, mu.Line, mu.Column, mu.Type)
		}
		const words = 3 // on each side
		before, after := strings.Fields(file.between(m.node.Pos(), m.at)), strings.Fields(rest[len(m.from):])
		around := slices.Concat(before[max(0, len(before)-words):], []string{"{" + m.from + " to " + m.to + "}"}, after[:min(words, len(after))])
		m.name = file.function(m.fn) + ": " + strings.Join(around, " ")
		if seen[m.name]++; seen[m.name] > 1 {
			m.name += fmt.Sprintf(" (%d)", seen[m.name])
		}
		mutants = append(mutants, m)
	}
	return mutants, nil
}
