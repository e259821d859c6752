package test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

var (
	repository, scratch string
	check               = nodetest.Must
)

func TestMain(m *testing.M) {
	var errRoot, errScratch error
	repository, errRoot = hadoop.RepositoryRoot()
	scratch, errScratch = os.MkdirTemp("", "gojn-helm")
	defer func() { _ = os.RemoveAll(scratch) }()
	path := fmt.Sprintf("%s/.cache/kubernetes/bin:%s:/usr/sbin:/sbin", repository, os.Getenv("PATH"))
	if err := errors.Join(errRoot, errScratch, os.Setenv("PATH", path)); err != nil {
		panic(err)
	}
	m.Run()
}

func requirePrograms(t *testing.T, programs ...string) {
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			skipOrFail(t, err)
		}
	}
}

func skipOrFail(t *testing.T, err error) {
	if hadoop.Required() {
		t.Fatal(err)
	}
	t.Skip(err)
}

func must[T any](value T, err error) func(testing.TB) T { return errtest.Value(value, err) }

// output runs a command and returns its standard output. If the command fails, the error includes all of its output.
func output(argv ...string) (string, error) {
	out, err := exec.Command(argv[0], argv[1:]...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s%s", argv[0], err, out, exit.Stderr)
	}
	return string(out), err
}

func shell(t *testing.T, format string, args ...any) string {
	t.Helper()
	return must(output("bash", "-ec", fmt.Sprintf(format, args...)))(t)
}

// manualBlocks returns the code blocks of docs/kubernetes.md, keyed by name.
func manualBlocks(t *testing.T) map[string]string {
	page := string(must(os.ReadFile(repository + "/docs/kubernetes.md"))(t))
	blocks := map[string]string{}
	for _, m := range regexp.MustCompile("(?s)<!-- run: (\\S+) -->\n```\\w+\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks[m[1]] = m[2]
	}
	if strings.Count(page, "```") != 2*len(blocks) {
		t.Fatal("docs/kubernetes.md has a block without a name of its own")
	}
	return blocks
}
