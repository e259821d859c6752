package nodetest

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gojn/internal/testing/ports"
)

// Loopback is the configuration of a node on free ports of the loopback that writes below dir.
func Loopback(dir string) map[string]string {
	return map[string]string{
		"dfs.journalnode.rpc-address":  "127.0.0.1:0",
		"dfs.journalnode.http-address": "127.0.0.1:0",
		"dfs.journalnode.edits.dir":    filepath.Join(dir, "edits"),
	}
}

// Defines are the -D arguments for keys, sorted.
func Defines(keys map[string]string) []string {
	var args []string
	for k, v := range keys {
		args = append(args, "-D"+k+"="+v)
	}
	slices.Sort(args)
	return args
}

// With is a copy of keys with more: name, value, name, value.
func With(keys map[string]string, more ...string) map[string]string {
	out := map[string]string{}
	for k, v := range keys {
		out[k] = v
	}
	for i := 0; i+1 < len(more); i += 2 {
		out[more[i]] = more[i+1]
	}
	return out
}

// SiteXML is the text of a configuration file.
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

// ConfDir makes a configuration directory with hdfs-site.xml.
func ConfDir(t *testing.T, keys map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	WriteFile(t, filepath.Join(dir, "hdfs-site.xml"), SiteXML(keys))
	return dir
}

// WriteFile writes a file.
func WriteFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// FreePort is an address of the loopback that no other test uses.
func FreePort(t *testing.T) string {
	t.Helper()
	p := ports.New()
	t.Cleanup(p.Close)
	port, err := p.Next()
	Must(t, err)
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
}

// Listen listens on a free port of the loopback until the test ends.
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

// Must fails the test if there is an error.
func Must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
