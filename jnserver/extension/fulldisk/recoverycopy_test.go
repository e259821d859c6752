package fulldisk_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver/jnservertest"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
)

// TestPaddingInsideACopy: padding omitted from a recovery's download on a full disk is written once data follows it. A
// failed write returns the number of bytes stored.
func TestPaddingInsideACopy(t *testing.T) {
	const name = st.CurrentDir + "/copy"
	mem := st.Formatted(t).Mem
	var next error = syscall.ENOSPC
	f, err := jnservertest.MustOpen(t, memfs.Inject(mem, func(op memfs.Op) (err error) {
		if op.Kind == "writeat" && op.Path == name {
			err, next = next, nil
		}
		return err
	})).Room.CreateCopy(name)
	st.Must(t, err)
	want := "data" + strings.Repeat("\xff", 96) + "more"
	_, first := f.WriteAt([]byte(want[:100]), 0)
	_, second := f.WriteAt([]byte(want[100:]), 100)
	st.Must(t, errors.Join(first, second))
	if got := st.ReadFrom(t, mem, name); got != want {
		t.Errorf("the copy has %q", got)
	}
	next = syscall.EIO
	if n, err := f.WriteAt([]byte("last"), 104); n != 0 || !errors.Is(err, syscall.EIO) {
		t.Errorf("%d bytes, %v", n, err)
	}
	st.Must(t, f.Close())
}
