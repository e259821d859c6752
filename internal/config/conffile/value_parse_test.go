package conffile_test

import (
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"gojn/internal/config/conffile"
)

// TestParsersMatchJavaGetters: the parsers return the same values as the getters of Hadoop 3.4.2
// (testdata/getters/README.md).
func TestParsersMatchJavaGetters(t *testing.T) {
	data, err := os.ReadFile("testdata/getters/3.4.2.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		f := strings.SplitN(strings.TrimSuffix(line, "\n"), "\t", 3)
		if slices.Contains([]string{"bool", "float", "time"}, f[0]) || f[1] == "٣" {
			continue // gojn reads fewer forms
		}
		got := strings.ReplaceAll(runGetter(t, f[0], strings.ReplaceAll(f[1], `\n`, "\n")), "\n", `\n`)
		if want := shortIPv6(f[2]); got != want {
			t.Errorf("%s %q: gojn %q, Java %q", f[0], f[1], got, want)
		}
	}
}

// shortIPv6 compresses the IPv6 address in a "host port" string, which Java prints with all its zeros.
func shortIPv6(s string) string {
	host, port, ok := strings.Cut(s, " ")
	if a, err := netip.ParseAddr(host); ok && err == nil {
		return a.String() + " " + port
	}
	return s
}

// runGetter parses text with the equivalent of the named Java getter and formats the result as GetterDump.java does.
func runGetter(t *testing.T, getter, text string) string {
	t.Helper()
	var v any
	var err error
	switch getter {
	case "int":
		v, err = conffile.ParseInt(text)
	case "long":
		v, err = conffile.ParseLong(text)
	case "bytes":
		v, err = conffile.ParseLongBytes(text)
	case "strings":
		v = "[" + strings.Join(conffile.ParseStrings(text), ", ") + "]"
	case "set":
		v = "[" + strings.Join(conffile.ParseStringSet(text), ", ") + "]"
	case "address", "addressNoPort":
		port := map[string]int{"address": 99, "addressNoPort": conffile.NoDefaultPort}[getter]
		var a conffile.SocketAddress
		a, err = conffile.ParseSocketAddress(text, port)
		v = fmt.Sprintf("%s %d", a.Host, a.Port)
	case "perm":
		var m fs.FileMode
		m, err = conffile.ParsePermission(text)
		bits := m.Perm()
		if m&fs.ModeSticky != 0 {
			bits |= 0o1000
		}
		v = fmt.Sprintf("%o", bits)
	default:
		t.Fatalf("unknown getter %s", getter)
	}
	if err != nil {
		return "ERROR"
	}
	return fmt.Sprint(v)
}
