package logging

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A fakeDisk is a writer that blocks until open is closed. It then fails the given number of writes halfway through.
type fakeDisk struct {
	bytes.Buffer
	open     chan struct{}
	failures int
}

func (d *fakeDisk) Write(p []byte) (int, error) {
	<-d.open
	if d.failures > 0 {
		d.failures--
		n, _ := d.Buffer.Write(p[:len(p)/2])
		return n, errors.New("no space left on device")
	}
	return d.Buffer.Write(p)
}

func newUnblockedDisk(failures int) *fakeDisk {
	d := &fakeDisk{open: make(chan struct{}), failures: failures}
	close(d.open)
	return d
}

func dropNotice(lines int) []byte { return fmt.Appendf(nil, "lost %d\n", lines) }

// TestQueueDoesNotBlockOnHungDisk: a hung disk does not block logging. Lines that do not fit in the buffer are replaced
// by their count.
func TestQueueDoesNotBlockOnHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &fakeDisk{open: make(chan struct{})}
		q := newQueue(d, func(error) {}, dropNotice)
		_, _ = q.Write([]byte("first\n"))
		synctest.Wait() // it hangs in this line
		line := []byte(strings.Repeat("x", 1<<20-1) + "\n")
		for range 7 {
			_, _ = q.Write(line)
		}
		close(d.open)
		synctest.Wait()
		_, _ = q.Write([]byte("last\n"))
		q.close()
		if want := "first\n" + strings.Repeat(string(line), 4) + "lost 3\nlast\n"; d.String() != want {
			t.Errorf("%d bytes, want %d: ...%q", d.Len(), len(want), d.String()[max(0, d.Len()-30):])
		}
	})
}

// TestQueueRetriesFailedWrites: once a full disk has space again, every line is written intact and exactly once. Only
// the first error is reported.
func TestQueueRetriesFailedWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newUnblockedDisk(3)
		reported := 0
		q := newQueue(d, func(error) { reported++ }, dropNotice)
		_, _ = q.Write([]byte("one line that is written in parts\n"))
		synctest.Wait()
		_, _ = q.Write([]byte("two\n"))
		time.Sleep(4 * retryInterval)
		q.close()
		if d.String() != "one line that is written in parts\ntwo\n" || reported != 1 {
			t.Errorf("%q, %d reports", d.String(), reported)
		}
	})
}

// TestQueueFlushesOnClose: close flushes the remaining lines, but gives up if the disk hangs or stays full.
func TestQueueFlushesOnClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newUnblockedDisk(0)
		q := newQueue(d, func(error) {}, dropNotice)
		_, _ = q.Write([]byte("last\n"))
		q.close()
		if d.String() != "last\n" {
			t.Errorf("%q", d.String())
		}
		full := newQueue(newUnblockedDisk(1<<30), func(error) {}, dropNotice)
		_, _ = full.Write([]byte("last\n"))
		full.close()
		hangs := &fakeDisk{open: make(chan struct{})}
		q = newQueue(hangs, func(error) {}, dropNotice)
		_, _ = q.Write([]byte("last\n"))
		q.close()
		close(hangs.open)
	})
}

// TestStartReportsUnwritableFile: an unwritable log file is reported on stderr and is not fatal.
func TestStartReportsUnwritableFile(t *testing.T) {
	notDir := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(notDir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	synctest.Test(t, func(*testing.T) { // where closeTimeout does not pass while the queue works
		l := Start(Config{File: File{Path: filepath.Join(notDir, "a.log"), MaxSize: 1 << 20}}, &stderr)
		l.Logger().Info("a line")
		l.Close()
	})
	if !strings.Contains(stderr.String(), "the log file cannot be written") || !strings.Contains(stderr.String(), "not a directory") {
		t.Errorf("stderr: %s", stderr.String())
	}
}
