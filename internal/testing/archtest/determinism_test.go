package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// deterministic lists the packages that must use an injected clock and file system and must start no goroutines. The
// simulations rely on this.
var deterministic = []string{"gojn/storage", "gojn/jnserver/journal", "gojn/storage/editlog", "gojn/storage/smallfile", "gojn/jnserver",
	"gojn/storage/prealloc", "gojn/jnserver/health", "gojn/jnserver/quorum"}

// nondeterministic lists the packages that deterministic code must not import at all, because they bypass the injected
// dependencies.
var nondeterministic = []string{"crypto/rand", "golang.org/x/sync/errgroup", "golang.org/x/sys/unix", "io/ioutil", "math/rand",
	"math/rand/v2", "os/exec", "os/signal", "path/filepath", "runtime", "syscall"}

// deterministicNames lists the identifiers that deterministic code may use from time, os, net and context. None of them
// reads a clock, touches a disk or socket, or starts a goroutine. An allowlist also rejects whatever future Go releases
// add.
var deterministicNames = map[string][]string{
	"time": {"Time", "Duration", "Nanosecond", "Microsecond", "Millisecond", "Second", "Minute", "Hour", "UTC", "Unix",
		"UnixMilli", "DateTime", "RFC3339", "RFC3339Nano"},
	"os": {"O_RDONLY", "O_WRONLY", "O_RDWR", "O_APPEND", "O_CREATE", "O_EXCL", "O_SYNC", "O_TRUNC", "File", "FileInfo",
		"FileMode", "ModePerm", "ModeSticky", "ErrClosed", "ErrExist", "ErrNotExist", "ErrPermission", "ErrDeadlineExceeded",
		"IsExist", "IsNotExist", "IsPermission", "PathError", "LinkError", "SyscallError", "Getpid", "Hostname"},
	"net": {"Addr", "JoinHostPort", "SplitHostPort", "ParseIP", "IP", "TCPAddr"},
	"context": {"Background", "Canceled", "CancelCauseFunc", "CancelFunc", "Cause", "Context", "DeadlineExceeded", "WithCancel",
		"WithCancelCause", "WithValue", "WithoutCancel"},
}

func TestDeterministicPackages(t *testing.T) {
	seen := make(map[string]bool)
	walk(t, func(pkg string, fset *token.FileSet, file *ast.File, name string) {
		if !slices.Contains(deterministic, governingPackage(pkg)) {
			return
		}
		seen[pkg] = true
		for _, problem := range findNondeterminism(fset, file) {
			t.Errorf("%s: %s", name, problem)
		}
	})
	for _, pkg := range deterministic {
		if !seen[pkg] {
			t.Errorf("%s has no code", pkg)
		}
	}
}

// findNondeterminism describes each construct in file that deterministic code must avoid: go statements, methods named
// Go (sync.WaitGroup, errgroup.Group), and identifiers from time, os, net and context that are not on the allowlist,
// under any import name.
func findNondeterminism(fset *token.FileSet, file *ast.File) []string {
	var problems []string
	found := func(n ast.Node, what string) {
		problems = append(problems, fmt.Sprintf("line %d: %s", fset.Position(n.Pos()).Line, what))
	}
	paths := imports(file)
	for name, path := range paths {
		if strings.HasPrefix(name, ".") && deterministicNames[path] != nil {
			found(file, "imports all of "+path)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			found(n, "starts a goroutine")
		case *ast.SelectorExpr:
			if n.Sel.Name == "Go" {
				found(n, "uses a method Go, which starts a goroutine")
			}
			x, ok := n.X.(*ast.Ident)
			if !ok {
				return true
			}
			if path := paths[x.Name]; deterministicNames[path] != nil && !slices.Contains(deterministicNames[path], n.Sel.Name) {
				found(n, "uses "+path+"."+n.Sel.Name)
			}
		}
		return true
	})
	return problems
}

func TestFindNondeterminism(t *testing.T) {
	const head = `import ("context"; "net"; "os"; "sync"; "time"); `
	for _, c := range []struct{ source, want string }{
		{head + `func f() { go g() }`, "starts a goroutine"},
		{head + `func f() { x := 1; go func() {}() }`, "starts a goroutine"},
		{head + `func f() { if true { for { defer func() { go g() }() } } }`, "starts a goroutine"},
		{head + `func f(wg sync.WaitGroup) { wg.Go(g) }`, "uses a method Go"},
		{head + `func f(wg sync.WaitGroup) { start := wg.Go; start(g) }`, "uses a method Go"},
		{`import "golang.org/x/sync/errgroup"; func f() { new(errgroup.Group).Go(g) }`, "uses a method Go"},
		{head + `var now = time.Now`, "uses time.Now"},
		{head + `func f(s struct { now func() int }) { s.now(time.Now().Unix()) }`, "uses time.Now"},
		{`import clock "time"; func f() { clock.Sleep(1) }`, "uses time.Sleep"},
		{`import . "time"; func f() { Sleep(1) }`, "imports all of time"},
		{head + `func f(ctx context.Context) { context.WithTimeout(ctx, time.Second) }`, "uses context.WithTimeout"},
		{head + `func f() { net.Dial("tcp", "") }`, "uses net.Dial"},
		{head + `var t *time.Timer`, "uses time.Timer"},
	} {
		fset, file := parse(t, c.source)
		if got := findNondeterminism(fset, file); len(got) != 1 || !strings.Contains(got[0], c.want) {
			t.Errorf("%s: %q, want one: %s", c.source, got, c.want)
		}
	}
	for pkg, names := range map[string][]string{
		"time": {"After", "AfterFunc", "NewTicker", "NewTimer", "Now", "Since", "Sleep", "Tick", "Until"},
		"os": {"Chmod", "Chown", "Chtimes", "Create", "CreateTemp", "DirFS", "Exit", "Getenv", "Link", "Lstat", "Mkdir", "MkdirAll",
			"MkdirTemp", "Open", "OpenFile", "OpenRoot", "ReadDir", "ReadFile", "Readlink", "Remove", "RemoveAll", "Rename", "Stat",
			"Stderr", "Symlink", "Truncate", "WriteFile"},
	} {
		for _, name := range names {
			fset, file := parse(t, head+`func f() { x := `+pkg+`.`+name+` }`)
			if got := findNondeterminism(fset, file); len(got) != 1 {
				t.Errorf("%s.%s: %q", pkg, name, got)
			}
		}
	}
	fset, file := parse(t, head+`
// go on: time.Now and os.Open are for others
const text = "; go f(); time.Now() os.Open"
type s struct { at time.Time; wait time.Duration; f *os.File; a net.Addr }
func f(ctx context.Context, x s) bool {
	x.f.Sync()
	return x.at.After(x.clock.Now()) && x.fs.Open("a", os.O_RDONLY) != os.ErrNotExist && x.now.Sub(x.at) > 3*time.Second
}`)
	if got := findNondeterminism(fset, file); len(got) != 0 {
		t.Errorf("allowed, but: %q", got)
	}
}
