package fault

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// TestTable: each kind appears once in the table and is documented in the manual, and the minor faults come last.
func TestTable(t *testing.T) {
	page, err := os.ReadFile("../../docs/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range kindTable {
		if at, _ := r.kind.lookup(); at != i || i > 0 && kindTable[i-1].effect == Minor && r.effect != Minor {
			t.Errorf("%s is in the wrong place", r.kind)
		}
		if !strings.Contains(string(page), "`"+string(r.kind)+"`") {
			t.Errorf("docs/monitoring.md lacks %s", r.kind)
		}
	}
}

func TestList(t *testing.T) {
	waits := fmt.Errorf("no vote: %w", FileWaits.Errorf("a file waits"))
	list := List{}.With(Damaged, errors.New("a bit")).With(Wiped, waits).With(Wiped, waits).With(DiskFull, nil).With("later", errors.New("new"))
	if !slices.Equal(list, List{{Kind: FileWaits, Text: waits.Error()}, {Kind: Damaged, Text: "a bit"}, {Kind: "later", Text: "new"}}) {
		t.Errorf("%+v", list)
	}
	_, out := list.First(Out)
	if f, _ := list[1:].First(Doubtful); out || f.Kind != "later" {
		t.Errorf("out: %t, doubtful: %v", out, f)
	}
}

func TestRemedy(t *testing.T) {
	const dir = "/disk 1/ns"
	if got := (Fault{Kind: HalfUndone}).Remedy("/disk 1/$(x)").Command; got != "journalnode undo-format --journal '$(x)'" {
		t.Error(got)
	}
	if got := Unreadable.Errorf("it is empty").WithRemedy(dir).Text; got != "it is empty; "+StopSafely+` and run "journalnode fsck --repair '/disk 1/ns'"` {
		t.Error(got)
	}
}

// TestOfRead: classifying an error by its value and by its text gives the same kind.
func TestOfRead(t *testing.T) {
	for errno, want := range map[error]Kind{syscall.EROFS: DiskFails, syscall.EIO: DiskFails, syscall.EACCES: NoAccess, syscall.ENOENT: Unreadable} {
		err := &fs.PathError{Op: "open", Path: "VERSION", Err: errno}
		if KindOfReadError(err) != want || KindOfReadErrorText(err.Error()) != want {
			t.Errorf("%v: %s, %s", err, KindOfReadError(err), KindOfReadErrorText(err.Error()))
		}
	}
}
