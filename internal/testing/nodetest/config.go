package nodetest

import (
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gojn/internal/testing/errtest"
	"gojn/internal/testing/ports"
)

// Loopback returns the configuration of a node that listens on free loopback ports and stores its edits under dir.
func Loopback(dir string) map[string]string {
	return map[string]string{
		"dfs.journalnode.rpc-address":  "127.0.0.1:0",
		"dfs.journalnode.http-address": "127.0.0.1:0",
		"dfs.journalnode.edits.dir":    filepath.Join(dir, "edits"),
	}
}

// Defines returns keys as sorted -Dname=value arguments.
func Defines(keys map[string]string) []string {
	var args []string
	for k, v := range keys {
		args = append(args, "-D"+k+"="+v)
	}
	slices.Sort(args)
	return args
}

// With returns a copy of keys with additional settings, given as alternating names and values.
func With(keys map[string]string, more ...string) map[string]string {
	out := map[string]string{}
	maps.Copy(out, keys)
	for i := 0; i+1 < len(more); i += 2 {
		out[more[i]] = more[i+1]
	}
	return out
}

// SiteXML formats keys as a Hadoop XML configuration file.
func SiteXML(keys map[string]string) string {
	var b strings.Builder
	b.WriteString("<configuration>\n")
	for _, arg := range Defines(keys) {
		k, v, _ := strings.Cut(strings.TrimPrefix(arg, "-D"), "=")
		b.WriteString("<property><name>" + k + "</name><value>" + v + "</value></property>\n")
	}
	b.WriteString("</configuration>\n")
	return b.String()
}

// ConfDir returns a temporary directory containing an hdfs-site.xml with the given keys.
func ConfDir(t *testing.T, keys map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	WriteFile(t, filepath.Join(dir, "hdfs-site.xml"), SiteXML(keys))
	return dir
}

// WriteFile writes text to the named file and fails the test on error.
func WriteFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// FreePort returns a loopback host:port address that is reserved until the test ends.
func FreePort(t *testing.T) string {
	t.Helper()
	p := ports.New()
	t.Cleanup(p.Close)
	port, err := p.Next()
	Must(t, err)
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
}

// Listen listens on a free loopback port until the test ends.
func Listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			t.Error(err)
		}
	})
	return l
}

// Must ends the test if its error is not nil.
var Must = errtest.Must
