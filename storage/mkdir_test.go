package storage_test

import (
	"errors"
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// TestCheckBaseDir: the errors are those of Java's JournalNode.validateAndCreateJournalDir and DiskChecker.checkDir.
func TestCheckBaseDir(t *testing.T) {
	deny := func(kinds ...string) func(memfs.Op) error {
		return func(op memfs.Op) error {
			for _, kind := range kinds {
				if op.Kind == kind && (kind != "stat" || op.Path == "/data/jn/.") {
					return errors.New("permission denied")
				}
			}
			return nil
		}
	}
	tests := []struct {
		name  string
		dir   string
		hook  func(memfs.Op) error
		class javaerr.Class
		words string
	}{
		{"there", "/data/jn", nil, "", ""},
		{"created", "/data/jn/a/b/", nil, "", ""},
		{"not absolute", "data/jn", nil, javaerr.IllegalArgument, "Journal dir 'data/jn' should be an absolute path"},
		{"empty", "", nil, javaerr.IllegalArgument, "Journal dir '' should be an absolute path"},
		{"a file", "/data/file", nil, javaerr.DiskError, "Not a directory: /data/file"},
		{"below a file", "/data/file/x", nil, javaerr.DiskError, "Cannot create directory: /data/file/x"},
		{"cannot be made", "/data/new", deny("mkdir"), javaerr.DiskError, "Cannot create directory: /data/new"},
		{"not listable", "/data/jn", deny("access", "readdir"), javaerr.DiskError, "Directory is not readable: /data/jn"},
		{"not writable", "/data/jn", deny("access"), javaerr.DiskError, "Directory is not writable: /data/jn"},
		{"not searchable", "/data/jn", deny("access", "stat"), javaerr.DiskError, "Directory is not executable: /data/jn"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			mem := memfs.New()
			st.Must(t, mem.MkdirAll("/data/jn", 0o755))
			st.WriteTo(t, mem, "/data/file", nil)
			mem = st.DurableCopy(mem)
			var fsys vfs.FS = mem
			if tt.hook != nil {
				fsys = memfs.Inject(mem, tt.hook)
			}
			err := storage.CheckBaseDir(fsys, tt.dir)
			if tt.class != "" {
				st.WantError(t, err, tt.class, tt.words)
				return
			}
			st.Must(t, err)
			if !st.Exists(t, mem.CrashClone(nil), tt.dir) {
				t.Error("the new directory did not survive a power cut")
			}
		})
	}
}
