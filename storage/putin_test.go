package storage_test

import (
	"errors"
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
