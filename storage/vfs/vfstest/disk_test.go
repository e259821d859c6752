package vfstest

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// TestPowerCutWithCopiedMount: a power cut takes effect even if another mount namespace has a copy of the mount.
func TestPowerCutWithCopiedMount(t *testing.T) {
	for _, fs := range FileSystems() {
		if fs.Kind != "ext4" && fs.Kind != "xfs" {
			continue
		}
		t.Run(fs.Name, func(t *testing.T) {
			d := NewDisk(t, fs)
			before := d.Image()
			d.must(os.WriteFile(d.Dir+"/later", nil, 0o600))
			other := exec.CommandContext(t.Context(), "sleep", "60")
			other.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
			d.must(other.Start())
			t.Cleanup(func() { _ = other.Wait() })

			d.PowerCut(before)
			if _, err := os.Stat(d.Dir + "/later"); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("a file that was created after the image has survived the power cut: %v", err)
			}
		})
	}
}
