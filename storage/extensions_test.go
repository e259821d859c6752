package storage_test

import (
	"syscall"
	"testing"

	st "gojn/storage/storagetest"
)

// TestExtensionsRefuse: an error from an extension stops SetWriterEpoch or Format before the journal changes.
func TestExtensionsRefuse(t *testing.T) {
	d := openSpied(t, st.Formatted(t))
	d.added.keepErr, d.added.putIn.writerErr = syscall.EIO, syscall.EIO
	d.wantEIO(d.SetWriterEpoch(5))
	d.wantEIO(d.Format(st.FixtureInfo, true))
	d.wantIndex(1, 4, 7)
	if got := d.disk.Read("current/last-writer-epoch"); got != "4\n" {
		t.Errorf("the writer's epoch is %q", got)
	}
}
