package owner

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"gojn/internal/testing/errtest"
	"gojn/storage/vfs"
)

// An ownedFS reports that every file belongs to one user.
type ownedFS struct {
	vfs.FS
	uid int
}

func (o ownedFS) Stat(name string) (fs.FileInfo, error) {
	return fstest.MapFS{name: {Sys: &syscall.Stat_t{Uid: uint32(o.uid)}}}.Stat(name)
}

// TestCheck: only the owner of a directory may change the journal in it.
func TestCheck(t *testing.T) {
	for uid, want := range map[int]string{os.Geteuid(): "<nil>", os.Geteuid() + 1: "run the command as that user"} {
		if err := Check(ownedFS{uid: uid}, "edits"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("user %d: %v", uid, err)
		}
	}
}

// TestOwnerOfAll: only root's symbolic links may lead to another user's directory, and two users are never mixed.
func TestOwnerOfAll(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create another user's files")
	}
	t.Chdir(t.TempDir())
	const setup = `mkdir root a a/ns1 b; chown -R 11 a; chown 22 b
		link() { ln -s "$3" "$2"; chown -h "$1" "$2"; }
		link 0 root-to-a "$PWD/a"; link 11 a/own ns1; link 11 a/to-root ../root; link 11 a/to-b ../b; link 22 b/to-a ../a
		link 0 indirect a/to-root; link 0 loop loop`
	errtest.Must(t, exec.Command("sh", "-ec", setup).Run())
	for dirs, want := range map[string]string{
		"root": "0 <nil>", "missing": "no such file", "root a root": "11 <nil>", "root-to-a/ns1": "11 <nil>", "a/own": "11 <nil>",
		"a b": "correct the owners", "loop": "too many levels",
		"a/to-root": "symbolic link", "a/to-b": "symbolic link", "b/to-a/ns1": "symbolic link", "indirect": "symbolic link",
	} {
		if o, err := ownerOfAll(strings.Fields(dirs)); !strings.Contains(fmt.Sprint(o.uid, err), want) {
			t.Errorf("%s: user %d, %v; want %s", dirs, o.uid, err, want)
		}
	}
}
