package restore

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/backuptest"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// A deniedFS returns err when a file that matches names is opened, and counts those attempts.
type deniedFS struct {
	vfs.FS
	names *regexp.Regexp
	err   error
	tries *int
}

func (f deniedFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if f.names.MatchString(name) {
		*f.tries++
		return nil, f.err
	}
	return f.FS.OpenFile(name, flag, perm)
}

// TestRestoreSkipsWhatCannotBeRead: a restore skips an inaccessible file if the other files are known to reach the
// restore point. Otherwise it fails, rather than restoring less or reporting the backup as corrupt.
func TestRestoreSkipsWhatCannotBeRead(t *testing.T) {
	w := twoImages(t)
	w.setCluster(7, ".1. .2. .3. .4. .5+").wantSave("ok") // entry 6 contains txids 10-12, and the tail contains 13-14
	for _, c := range []struct{ names, to, want string }{
		{"01/entry.json", "latest", "14 from 7"},
		{"fsimage_0*7", "latest", "14 from 0"},
		{"fsimage_0*0.zst", "latest", "14 from 7"},
		{"fsimage_0*7", "8", "8 from 0"},
		{"fsimage_0*7", "1970-01-01T00:00:04Z", "11 from 0"},
		{"06/entry.json", "9", "9 from 7"},
		{"tail/.*json", "12", "12 from 7"},
		{"tail/.*zst", "12", "12 from 7"},
		{"fsimage", "latest", "fails"},
		{"06/entry.json", "latest", "fails, so use --to TXID: the backup can restore txids 0-9"},
		{"06/edits", "latest", "fails, so use --to TXID: the backup can restore txids 0-9"},
		{"06/entry.json", "1970-01-01T00:00:04Z", "fails"},
		{"tail/.*json", "latest", "fails, so use --to TXID: the backup can restore txids 0-12"},
		{"tail/.*zst", "latest", "fails, so use --to TXID: the backup can restore txids 0-12"},
		{"entry.json", "5", "fails"},
	} {
		for _, errno := range []error{syscall.EACCES, syscall.EIO} {
			tries := 0
			w.Target = memTarget(deniedFS{w.mem, regexp.MustCompile(c.names), errno, &tries})
			p, err := w.plan(c.to)
			if hint, fails := strings.CutPrefix(c.want, "fails"); fails {
				if err == nil || filestore.Refused(err) || filestore.IsDamage(err) || !strings.HasSuffix(err.Error(), hint) {
					t.Errorf("%v: %v", c, err)
				}
				continue
			}
			if err != nil {
				t.Errorf("%v: %v", c, err)
				continue
			}
			warnings := strings.Join(p.Warnings, "\n")
			if got := fmt.Sprint(p.TxID, " from ", p.Image); got != c.want || strings.Contains(warnings, "corrupt") ||
				strings.Contains(warnings+p.FirstDropped, errno.Error()) != (tries > 0) {
				t.Errorf("%v: %s; %s", c, got, warnings)
			}
			nodetest.Must(t, p.Write(t.Context(), noProgress))
		}
	}
}

// TestRestoreToTimeRefusesSkippedSegment: a restore to a time does not settle for an image saved before that time if
// the segment with the following txids is unreadable.
func TestRestoreToTimeRefusesSkippedSegment(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".1.").wantSave("ok")
	w.setCluster(3, ".1. .2.").wantSave("ok")
	w.setCluster(3, ".1. .2. .9.").wantSave("ok")
	w.Target = memTarget(deniedFS{w.mem, regexp.MustCompile("03/entry.json"), syscall.EIO, new(int)})
	c, err := w.Catalog(t.Context(), "ns1")
	nodetest.Must(t, err)
	at, _ := ParseTime("1970-01-01T00:00:05Z")
	c.Runs[1][0].Saved = at
	if txid, _, err := (catalog{c}).txidAt(t.Context(), at); err == nil {
		t.Errorf("txid %d", txid)
	}
}

func TestRestoreGivesUpOnUnreachableTarget(t *testing.T) {
	const maxTargetErrors = 20
	w := newFixture(t)
	w.setCluster(0, strings.Repeat(".1. ", 2*maxTargetErrors)).wantSave("ok")
	tries := 0
	w.Target = memTarget(deniedFS{w.mem, regexp.MustCompile(""), syscall.ETIMEDOUT, &tries})
	if _, err := w.plan("latest"); err == nil || filestore.IsDamage(err) || tries != maxTargetErrors+1 {
		t.Errorf("%v after %d tries", err, tries)
	}
}

// TestReadErrorIsNotCorruption: a restore does not report an intact backup as corrupt, whichever read fails, once or permanently.
func TestReadErrorIsNotCorruption(t *testing.T) {
	w := newFixture(t).setCluster(0, ".1. .2. .3+")
	w.wantSave("ok")
	aboutNeededFile := func(warning string) bool { return !strings.Contains(warning, "does not need") }
	for _, lasting := range []bool{false, true} {
		for at, reads := 1, 1; at <= reads+1; at++ {
			reads = 0
			fails := func() bool { reads++; return reads == at || lasting && reads > at }
			w.Target = memTarget(backuptest.FailingFS{FS: w.mem, Fails: fails})
			if p, err := w.plan("latest"); filestore.IsDamage(err) || err == nil && slices.ContainsFunc(p.Warnings, aboutNeededFile) {
				t.Errorf("read %d: %+v, %v", at, p, err)
			}
		}
	}
}
