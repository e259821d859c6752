package storage

import (
	"errors"
	"strings"
	"testing"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestFormatVersion: VERSION is written as java.util.Properties.store does.
func TestFormatVersion(t *testing.T) {
	tests := []struct{ id, want string }{
		{"CID-1", "CID-1"},
		{"a:b=c#d!e\\f", `a\:b\=c\#d\!e\\f`},
		{"  a b ", `\  a b `},
		{"\t\n\r\f\x00\x7f", `\t\n\r\f\u0000\u007F`},
		{"\u00e9\u20ac\U0001F600", `\u00E9\u20AC\uD83D\uDE00`},
		{"", ""},
	}
	zone := time.FixedZone("CEST", 2*3600)
	now := time.Date(2026, 2, 3, 4, 5, 6, 7, zone)
	for _, tt := range tests {
		got := string(FormatVersion(StorageInfo{LayoutVersion: -67, NamespaceID: -5, ClusterID: tt.id, CTime: -1}, now))
		want := "#Tue Feb 03 04:05:06 CEST 2026\nnamespaceID=-5\nstorageType=JOURNAL_NODE\ncTime=-1\nclusterID=" +
			tt.want + "\nlayoutVersion=-67\n"
		if got != want {
			t.Errorf("%q:\n%s\nwant\n%s", tt.id, got, want)
		}
	}
}

func fsWithVersion(data string) vfs.FS {
	mem := memfs.New()
	_ = mem.MkdirAll("/r/current", 0o755)
	_, _ = smallfile.Replace(mem, "/r/current/VERSION", []byte(data))
	return mem
}

// TestReadVersionErrors: a bad VERSION is refused as by Java's StorageInfo.setFieldsFromProperties.
func TestReadVersionErrors(t *testing.T) {
	const good = "layoutVersion=-67\nnamespaceID=5\ncTime=0\nclusterID=c\nstorageType=JOURNAL_NODE\n"
	const root = "Directory /r is in an inconsistent state: "
	tests := []struct {
		name, from, to string
		class          javaerr.Class
		words          string
	}{
		{"no layoutVersion", "layoutVersion=-67\nnamespaceID=5", "", javaerr.InconsistentFSState,
			root + "file VERSION has layoutVersion missing."},
		{"no namespaceID", "namespaceID=5\ncTime=0", "", javaerr.InconsistentFSState, root + "file VERSION has namespaceID missing."},
		{"no cTime", "cTime=0\nclusterID=c", "", javaerr.InconsistentFSState, root + "file VERSION has cTime missing."},
		{"no clusterID", "clusterID=c\nstorageType=JOURNAL_NODE", "", javaerr.InconsistentFSState,
			root + "file VERSION has clusterID missing."},
		{"no storageType", "storageType=JOURNAL_NODE", "", javaerr.InconsistentFSState, root + "file VERSION has storageType missing."},
		{"layoutVersion a word", "-67", "x", "java.lang.NumberFormatException", `For input string: "x"`},
		{"layoutVersion too small", "-67", "-2147483649", "java.lang.NumberFormatException", `For input string: "-2147483649"`},
		{"namespaceID with a blank", "=5", "=5 ", "java.lang.NumberFormatException", `For input string: "5 "`},
		{"cTime empty", "cTime=0", "cTime=", "java.lang.NumberFormatException", `For input string: ""`},
		{"bad escape", "clusterID=c", `clusterID=\u00`, javaerr.IllegalArgument, `Malformed \uxxxx encoding.`},
	}
	for _, tt := range tests {
		_, err := readVersion(fsWithVersion(strings.Replace(good, tt.from, tt.to, 1)), "/r", "/r/current")
		if err == nil || javaerr.ClassOf(err) != tt.class || !strings.HasPrefix(err.Error(), tt.words) {
			t.Errorf("%s: %s %v, want %s %s", tt.name, javaerr.ClassOf(err), err, tt.class, tt.words)
		}
	}
	if info, err := readVersion(fsWithVersion(good), "/r", "/r/current"); err != nil || info.NamespaceID != 5 {
		t.Errorf("reading a valid VERSION: %v, %v", info, err)
	}
	// Fields after a long comment are still read. A file over the size limit is rejected rather than partly parsed.
	for size, served := range map[int]bool{versionLimit - len(good) - 2: true, versionLimit - len(good) - 1: false} {
		long := "#" + strings.Repeat("x", size) + "\n" + good
		info, err := readVersion(fsWithVersion(long), "/r", "/r/current")
		if served != (err == nil && info.ClusterID == "c") || !served && javaerr.ClassOf(err) != javaerr.IOException {
			t.Errorf("%d bytes: %v %v", len(long), info, err)
		}
	}
}

// FuzzVersion: any VERSION that parses yields the same values after being written and parsed again.
func FuzzVersion(f *testing.F) {
	f.Add([]byte("#Sat Nov 21 22:30:51 UTC 2026\nnamespaceID=1073741825\nstorageType=JOURNAL_NODE\ncTime=1500000000000\n" +
		"clusterID=CID-11111111-2222-3333-4444-555555555555\nlayoutVersion=-67\n"))
	f.Add([]byte("layoutVersion: -63\nclusterID = CID\\-x\\:y \\u20ac\nnamespaceID 5\ncTime=\\\n 7\rstorageType=JOURNAL_NODE"))
	f.Add([]byte("layoutVersion=-1\nclusterID=\\ud83d x\\\\\\\n#y\nnamespaceID=5\ncTime=7\nstorageType=JOURNAL_NODE"))
	f.Fuzz(func(t *testing.T, data []byte) {
		info, err := readVersion(fsWithVersion(string(data)), "/r", "/r/current")
		if err != nil {
			return
		}
		again, err := readVersion(fsWithVersion(string(FormatVersion(info, time.Unix(0, 0)))), "/r", "/r/current")
		if err != nil || again != info {
			t.Fatalf("a round trip changed %+v to %+v, %v", info, again, err)
		}
	})
}

// TestVersionFileDeterminesNodeType: a directory with a JournalNode's VERSION is a journal, even if it contains a NameNode's seen_txid and
// no last-promised-epoch.
func TestVersionFileDeterminesNodeType(t *testing.T) {
	fsys := fsWithVersion("storageType=JOURNAL_NODE\n")
	if err := errors.Join(fsys.Link("/r/current/VERSION", "/r/current/seen_txid"), CheckNodeType(fsys, "/r")); err != nil {
		t.Error(err)
	}
}
