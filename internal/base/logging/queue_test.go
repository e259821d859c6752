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

// disk is a writer that hangs until it is let go, and then fails as often as it is told to.
type disk struct {
	bytes.Buffer
	open     chan struct{}
	failures int
}

func (d *disk) Write(p []byte) (int, error) {
	<-d.open
	if d.failures > 0 {
		d.failures--
		n, _ := d.Buffer.Write(p[:len(p)/2])
		return n, errors.New("no space left on device")
	}
	return d.Buffer.Write(p)
}

func letGo(failures int) *disk {
	d := &disk{open: make(chan struct{}), failures: failures}
	close(d.open)
	return d
}

func lost(lines int) []byte { return fmt.Appendf(nil, "lost %d\n", lines) }

// TestQueue_Hangs: a disk that hangs holds up nobody who logs. What did not fit in memory is counted, in its place.
func TestQueue_Hangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &disk{open: make(chan struct{})}
		q := newQueue(d, func(error) {}, lost)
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

// TestQueue_Fails: a full disk gets every line once it has room again, whole and once, and the first error is reported.
func TestQueue_Fails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := letGo(3)
		reported := 0
		q := newQueue(d, func(error) { reported++ }, lost)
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

// TestQueue_Close: the end waits for the last lines, but not for a disk that hangs or stays full.
func TestQueue_Close(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := letGo(0)
		q := newQueue(d, func(error) {}, lost)
		_, _ = q.Write([]byte("last\n"))
		q.close()
		if d.String() != "last\n" {
			t.Errorf("%q", d.String())
		}
		full := newQueue(letGo(1<<30), func(error) {}, lost)
		_, _ = full.Write([]byte("last\n"))
		full.close()
		hangs := &disk{open: make(chan struct{})}
		q = newQueue(hangs, func(error) {}, lost)
		_, _ = q.Write([]byte("last\n"))
		q.close()
		close(hangs.open)
	})
}

// TestStart_NoFile: without a file that can be written, stderr has the reason and the node goes on.
func TestStart_NoFile(t *testing.T) {
	notDir := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(notDir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	synctest.Test(t, func(*testing.T) { // where closeTimeout does not pass while the queue works
		l := Start(Config{Appender: Appender{File: File{Path: filepath.Join(notDir, "a.log"), MaxSize: 1 << 20}}}, &stderr)
		l.Logger().Info("a line")
		l.Close()
	})
	if !strings.Contains(stderr.String(), "the log file cannot be written") || !strings.Contains(stderr.String(), "not a directory") {
		t.Errorf("stderr: %s", stderr.String())
	}
}
