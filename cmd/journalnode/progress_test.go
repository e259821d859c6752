package main

import (
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// TestEditsProgress: dump and stats show their progress only on a terminal, and erase it before they print anything else.
func TestEditsProgress(t *testing.T) {
	dir := t.TempDir()
	for txid := storage.TxID(1); txid <= 2; txid++ {
		const opStartLogSegment = 24
		segment := frame.Append(editlog.AppendHeader(nil, nodetest.LayoutVersion), opStartLogSegment, int(txid), nil)
		nodetest.WriteFile(t, filepath.Join(dir, storage.FinalizedName(txid, txid)), string(segment))
	}
	erasedProgress := regexp.MustCompile(`(?m)^(reading segment \d of 2\x1b\[K\r)+\x1b\[K`)
	for _, command := range []string{"dump", "stats"} {
		plain, err := exec.Command(executable, "edits", command, dir).CombinedOutput()
		nodetest.Must(t, err)

		master, tty := openTerminal(t)
		cmd := exec.Command(executable, "edits", command, dir)
		cmd.Stdout, cmd.Stderr = tty, tty
		nodetest.Must(t, cmd.Run())
		nodetest.Must(t, tty.Close())
		written, _ := io.ReadAll(master) // A closed terminal reports EIO at its end.
		screen := strings.ReplaceAll(string(written), "\r\n", "\n")
		if !strings.Contains(screen, "reading segment 2 of 2") || erasedProgress.ReplaceAllString(screen, "") != string(plain) {
			t.Errorf("%s prints %q on a terminal, and %q elsewhere", command, screen, plain)
		}
	}
}
