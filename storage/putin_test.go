package storage_test

import (
	"errors"
	"strings"
	"testing"

	"gojn/storage"
)

// TestNoticeEmptied: a formatted journal was emptied if both VERSION and the promise are gone. It is noticed once, and again when
// VERSION is back.
func TestNoticeEmptied(t *testing.T) {
	const versionFile = currentDir + "/VERSION"
	want := func(what string, d *storage.Dir, noticed bool, state storage.State) {
		t.Helper()
		if d.NoticeEmptied() != noticed || d.State() != state {
			t.Errorf("%s: want %t; the state is %v", what, noticed, d.State())
		}
	}
	mem := formatted(t).settled()
	version := []byte(readFrom(t, mem, versionFile))
	d, failing := failingAt(t, mem, "stat", "in_use.lock")
	must(t, mem.Remove(versionFile))
	want("only VERSION is gone", d, false, storage.Normal)
	must(t, mem.RemoveAll(currentDir))
	*failing = true
	want("emptied, and the lock cannot be checked", d, true, storage.NotFormatted)
	want("still empty", d, false, storage.NotFormatted)
	writeTo(t, mem, versionFile, version)
	want("VERSION is back", d, true, storage.NotFormatted)

	mem = formatted(t).settled()
	d = mustOpen(t, mem)
	must(t, mem.RemoveAll(rootDir))
	if want("the lock is gone too", d, true, storage.NotFormatted); !errors.Is(d.Problem(), storage.ErrLostLock) {
		t.Errorf("the problem is %v", d.Problem())
	}

	mem = newDisk(t).mkdir("current").settled()
	d = mustOpen(t, mem)
	want("never formatted", d, false, storage.NotFormatted)
	writeTo(t, mem, versionFile, version)
	want("never formatted, with a VERSION", d, false, storage.NotFormatted)
}

// TestOlderEpochs: a Dir records its writer's epoch only if a lower one was put into its own journal, and a start that finds that epoch
// back removes the record.
func TestOlderEpochs(t *testing.T) {
	const record, writer = currentDir + "/gojn.refused", currentDir + "/last-writer-epoch"
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	must(t, errors.Join(d.SetPromisedEpoch(30), d.SetWriterEpoch(30)))
	want := func(what string, recorded bool) {
		t.Helper()
		_ = d.CheckSmallFiles() // it reports each change
		if _, err := mem.Stat(record); (err == nil) != recorded {
			t.Errorf("%s: %v", what, err)
		}
	}
	want("its own epoch", false)
	must(t, mem.Remove(writer))
	want("no epoch, as while the directory is being removed", false)
	version := readFrom(t, mem, currentDir+"/VERSION")
	writeTo(t, mem, currentDir+"/VERSION", []byte(strings.Replace(version, "clusterID=", "clusterID=other", 1)))
	writeTo(t, mem, writer, []byte("1\n"))
	want("another journal's epoch", false)
	writeTo(t, mem, currentDir+"/VERSION", []byte(version))
	want("an older epoch", true)
	writeTo(t, mem, writer, []byte("30\n"))
	must(t, d.Close())
	d = mustOpen(t, mem)
	want("its own epoch is back", false)
}

// TestDamagedRecordIsFound: the record of the newest segment's recovery is checked before a recovery fails on it.
func TestDamagedRecordIsFound(t *testing.T) {
	mem := formatted(t).settled()
	d := mustOpen(t, mem)
	write(t, d, 901, 902)
	must(t, d.SetPaxos(storage.PaxosRecord{Start: 901, End: 902, InProgress: true}))
	must(t, d.CheckSmallFiles())
	writeTo(t, mem, currentDir+"/paxos/"+storage.PaxosName(901), []byte("?"))
	if err := d.CheckSmallFiles(); err == nil || !strings.Contains(err.Error(), "cannot be read") {
		t.Error(err)
	}
}
