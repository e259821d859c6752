package crashtests

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// A site identifies a sync in gojn by its kind and call stack. It is the same in every run of one build.
type site struct {
	kind string // sync, syncdata, syncdir, or dsync: an open with ODSync
	// calls lists function:line entries, innermost first, joined by " < ". It ends at the caller of the first exported
	// function, so that two users of smallfile.Replace or DeletePaxos are distinct sites. It also ends at Dir.load,
	// Dir.settle and Journal.beginRewrite, whose syncs serve the same purpose for every caller.
	calls string
}

func (s site) String() string { return s.kind + " " + s.calls }

// functions is like String but omits the line numbers, so the result stays valid when the source is edited.
func (s site) functions() string {
	calls := strings.Split(s.calls, " < ")
	for i, c := range calls {
		calls[i], _, _ = strings.Cut(c, ":")
	}
	return s.kind + " " + strings.Join(calls, " < ")
}

// A caller describes the origin of a sync.
type caller struct {
	site
	line string // file:line of the sync call itself
	rpc  string // the outermost gojn function, such as Journal.Format
}

// callSite inspects the stack to find the gojn code that is calling the file system.
func callSite(kind string) caller {
	var pcs [96]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])])
	c := caller{}
	var calls []string
	full := false
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		name, ok := productFunction(f)
		if !ok {
			if c.rpc != "" {
				break // This frame called into the code under test.
			}
			continue
		}
		if c.rpc == "" {
			c.line = lineOf(f.File, f.Line)
		}
		last := c.rpc
		c.rpc = name
		if !full && name != last { // Consecutive frames of one function count once.
			calls = append(calls, fmt.Sprintf("%s:%d", name, f.Line))
			full = isEntryPoint(last) || name == "Dir.load" || name == "Dir.settle" || name == "Journal.beginRewrite"
		}
	}
	c.site = site{kind, strings.Join(calls, " < ")}
	return c
}

// productFunction returns the name of the function containing f's line, such as "Dir.load", if the line is in
// productLines. The runtime's own function names are unsuitable because they vary with inlining.
func productFunction(f runtime.Frame) (name string, ok bool) {
	name, ok = productLines()[lineOf(f.File, f.Line)]
	return name, ok
}

// lineOf formats a source position with the last two elements of its path, as in "storage/dir.go:12".
func lineOf(file string, line int) string {
	parts := strings.Split(file, "/")
	return fmt.Sprintf("%s:%d", path.Join(parts[max(len(parts)-2, 0):]...), line)
}

// productLines returns a map from each source line visited by eachProductFile to the name of the enclosing function.
var productLines = sync.OnceValue(func() map[string]string {
	lines := map[string]string{}
	eachProductFile(func(where string, fset *token.FileSet, file *ast.File) {
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			name := f.Name.Name
			if f.Recv != nil {
				name = strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") + "." + name
			}
			if helper := helperOf(where); helper != "" {
				name = helper + "." + name
			}
			for line := fset.Position(f.Pos()).Line; line <= fset.Position(f.End()).Line; line++ {
				lines[lineOf(where, line)] = name
			}
		}
	})
	return lines
})

// eachProductFile parses each non-test file of the core, its helpers and the extensions, and calls do with the
// file's path in the module. It panics on a syntax error, which the compiler would already have rejected.
func eachProductFile(do func(where string, fset *token.FileSet, file *ast.File)) {
	for _, pkg := range []string{"storage", "storage/smallfile", "jnserver/journal", "jnserver/extension/*"} {
		names, err := filepath.Glob("../" + pkg + "/*.go")
		if err != nil {
			panic(err)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			fset := token.NewFileSet()
			file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
			if err != nil {
				panic(err)
			}
			do(strings.TrimPrefix(name, "../"), fset, file)
		}
	}
}

// helpers maps the utilities of package storage to the prefixes of their files' paths. The purpose of their syncs depends on the
// caller.
var helpers = map[string]string{"smallfile": "storage/smallfile/", "reserve": "jnserver/extension/fulldisk/reserve"}

// helperOf returns the name of the helper that a file belongs to, or "".
func helperOf(file string) string {
	for name, prefix := range helpers {
		if strings.HasPrefix(file, prefix) {
			return name
		}
	}
	return ""
}

// internalExports lists the types and functions that are exported only so that the core and the extensions can call
// each other.
var internalExports = []string{"Access", "Copies", "Draft", "Files", "Guard", "MkdirDurable", "Room"}

func isEntryPoint(name string) bool {
	of, _, _ := strings.Cut(name, ".")
	if of == "Rewrite" || name == "Dir.EndRewrite" { // These are steps of Dir.Scan, whose caller determines their purpose.
		return false
	}
	return name != "" && helpers[of] == "" && !slices.Contains(internalExports, of) &&
		unicode.IsUpper(rune(name[strings.LastIndexByte(name, '.')+1]))
}
