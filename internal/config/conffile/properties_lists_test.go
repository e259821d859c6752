package conffile_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"gojn/internal/config/conffile"
)

func readLists(t *testing.T, first, second string) (conffile.Lists, error) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"first": first, "second": second} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	lookup := func(name string) (string, bool) { return "home", name == "env:HOME" }
	lists, _, err := conffile.ReadLists(filepath.Join(dir, "first"), nil, lookup)
	return lists, err
}

// TestReadLists: lists, escapes, variables, and includes follow the rules of commons-configuration.
func TestReadLists(t *testing.T) {
	got, err := readLists(t, "a=1, 2\\,3\nInclude=second\nincludeOptional=none\nb=\\d\\\\d\\\n  \\u00e4\nc=${unset}${a}${env:HOME}${d}\ne\nf=$${f}", "a=4\nd=${a}")
	want := conffile.Lists{"a": {"1", "2,3", "4"}, "b": {`\d\dä`}, "c": {"${unset}1home1"}, "d": {"1"}, "e": {""}, "f": {"${f}"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, second := range []string{"include=first", "include=none", "include=.", "a=${a}", `a=\unknown`} {
		if _, err := readLists(t, "include=second", second); err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", second, err)
		}
	}
}
