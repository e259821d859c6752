package storage_test

import (
	"syscall"
	"testing"

	st "gojn/internal/core/storage/storagetest"
	"gojn/storage/vfs"
)

// TestInspect_Unreadable: a file that cannot be read is damaged; one that cannot be opened says nothing.
func TestInspect_Unreadable(t *testing.T) {
	mem := st.Formatted(t).Settled()
	fail := ""
	d := st.MustOpen(t, vfs.Inject(mem, func(op vfs.Op) error {
		if op.Kind == fail {
			return syscall.EIO
		}
		return nil
	}))
	seg, _, err := d.Find(4)
	st.Must(t, err)
	for kind, want := range map[string]bool{"": false, "open": false, "readat": true} {
		fail = kind
		if found := d.Inspect(seg); (found != nil) != want {
			t.Errorf("%s fails: %+v", kind, found)
		}
	}
}
