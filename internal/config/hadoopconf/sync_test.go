package hadoopconf_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

const (
	tailEdits     = "dfs.ha.tail-edits.in-progress"
	cacheBytes    = "dfs.journalnode.edit-cache-size.bytes"
	cacheFraction = "dfs.journalnode.edit-cache-size.fraction"
	sharedEdits   = "dfs.namenode.shared.edits.dir"
)

// TestKey_TailEditsInProgress: the edits cache keys are read only if the cache is enabled, as in Java.
func TestKey_TailEditsInProgress(t *testing.T) {
	for _, release := range []compat.Release{r27, r34} {
		if c := read(t, release).Cache; c != (hadoopconf.EditsCache{}) {
			t.Errorf("%v: default %+v", release, c)
		}
		if c := read(t, release, tailEdits, "true").Cache; c != (hadoopconf.EditsCache{Enabled: true, Fraction: 0.5}) {
			t.Errorf("%v: %+v", release, c)
		}
	}
	// Who does not switch the cache on is not asked for its size, as in Java.
	if c := read(t, r34, cacheBytes, "junk", cacheFraction, "7").Cache; c != (hadoopconf.EditsCache{}) {
		t.Errorf("%+v", c)
	}
}

// TestKey_EditCacheSizeBytes: the size of the edits cache must be a positive number of bytes. If it is invalid, the
// fraction key determines the size.
func TestKey_EditCacheSizeBytes(t *testing.T) {
	for value, want := range map[string]int64{"1048576": 1 << 20, "0x100": 256, " 5000000000 ": 5_000_000_000, "7": 7} {
		j, warnings, err := tryRead(t, r34, tailEdits, "true", cacheBytes, value)
		if err != nil || j.Cache.Bytes != want || j.Cache.MaxBytes(1000) != want {
			t.Errorf("%q: %+v, %v", value, j, err)
		}
		if len(warnings) > 0 {
			t.Errorf("%q: warnings %v", value, warnings)
		}
	}
	for value, reason := range map[string]string{"1g": "not a whole number", "0": "must be at least 1"} {
		j, warnings, err := tryRead(t, r34, tailEdits, "true", cacheBytes, value)
		wantWarning(t, warnings, err, cacheBytes, value, reason+": the value is ignored")
		if got := j.Cache.MaxBytes(1000); got != 500 {
			t.Errorf("%s: %d, want what the fraction gives", value, got)
		}
	}
}

// TestKey_EditCacheSizeFraction: the cache's share of memory must lie strictly between 0 and 1. An invalid value
// selects the default.
func TestKey_EditCacheSizeFraction(t *testing.T) {
	for value, want := range map[string]float64{"0.25": 0.25, "0.75f": 0.75, " .5 ": 0.5} {
		c := read(t, r34, tailEdits, "true", cacheFraction, value).Cache
		if c.Fraction != want || c.MaxBytes(1000) != int64(1000*want) {
			t.Errorf("%q: %+v", value, c)
		}
	}
	for _, value := range []string{"0", "1", "-0.1", "1.5", "NaN", "Infinity"} {
		j, warnings, err := tryRead(t, r34, tailEdits, "true", cacheFraction, value)
		wantWarning(t, warnings, err, cacheFraction, value, "it should be a positive float value, less than 1.0")
		if j.Cache.Fraction != 0.5 {
			t.Errorf("%q: %v", value, j.Cache)
		}
	}
	_, warnings, err := tryRead(t, r34, tailEdits, "true", cacheFraction, "half")
	wantWarning(t, warnings, err, cacheFraction, "half", "not a number: the default 0.5f applies")
	if n := (hadoopconf.EditsCache{Fraction: 0.99}).MaxBytes(math.MaxInt64); n <= 0 {
		t.Errorf("of all memory: %d", n)
	}
}

// TestKey_EnableSync: the JournalNode sync keys are read only if sync is enabled (JournalNode.getOrCreateJournal).
func TestKey_EnableSync(t *testing.T) {
	on := hadoopconf.Sync{Enabled: true, Interval: 2 * time.Minute, Timeout: 30 * time.Second}
	if got := read(t, r34).Sync; got != on {
		t.Errorf("default %+v", got)
	}
	off := []string{"dfs.journalnode.enable.sync", "false", "dfs.journalnode.sync.interval", "junk"}
	if got := read(t, r34, off...).Sync; got != (hadoopconf.Sync{}) {
		t.Errorf("off: %+v", got)
	}
	if got := read(t, r27, "dfs.journalnode.enable.sync", "TRUE").Sync; got != on {
		t.Errorf("2.7, switched on: %+v", got)
	}
}

// TestKey_EnableSyncFormat: formatting a journal from another node requires JournalNode sync to be enabled.
func TestKey_EnableSyncFormat(t *testing.T) {
	if !read(t, r34, "dfs.journalnode.enable.sync.format", "true").Sync.Format {
		t.Error("not set")
	}
	if read(t, r34, "dfs.journalnode.enable.sync.format", "true", "dfs.journalnode.enable.sync", "false").Sync.Format {
		t.Error("set without sync")
	}
}

// TestKey_SyncInterval: the sync interval must be a positive number of milliseconds. An invalid value selects the
// default.
func TestKey_SyncInterval(t *testing.T) {
	for value, want := range map[string]time.Duration{"20000": 20 * time.Second, "0": 2 * time.Minute, "-1": 2 * time.Minute,
		"9223372036854775807": math.MaxInt64} {
		j, warnings, err := tryRead(t, r34, "dfs.journalnode.sync.interval", value)
		if err != nil || j.Sync.Interval != want {
			t.Errorf("%s: %+v, %v", value, j, err)
		}
		if said := strings.Contains(joinWarnings(warnings), "must be at least 1"); said != (want == 2*time.Minute) {
			t.Errorf("%s: warnings %v", value, warnings)
		}
	}
	_, warnings, err := tryRead(t, r34, "dfs.journalnode.sync.interval", "2m")
	wantWarning(t, warnings, err, "dfs.journalnode.sync.interval", "2m", "not a whole number: the default 120000 applies")
}

// TestKey_EditLogTransferTimeout: 0 or less means no timeout.
func TestKey_EditLogTransferTimeout(t *testing.T) {
	for value, want := range map[string]time.Duration{"5": 5 * time.Millisecond, "0": 0, "-1": 0} {
		if got := read(t, r34, "dfs.edit.log.transfer.timeout", value).Sync.Timeout; got != want {
			t.Errorf("%s: %v", value, got)
		}
	}
	_, warnings, err := tryRead(t, r34, "dfs.edit.log.transfer.timeout", "9223372036854775808")
	wantWarning(t, warnings, err, "dfs.edit.log.transfer.timeout", "9223372036854775808", "out of range")
}

// TestKey_EditLogTransferBandwidth: a bandwidth may have a suffix such as m; 0 or less means no limit.
func TestKey_EditLogTransferBandwidth(t *testing.T) {
	for value, want := range map[string]int64{"1000": 1000, "1m": 1 << 20, "0": 0, "-1": 0} {
		if got := read(t, r34, "dfs.edit.log.transfer.bandwidthPerSec", value).Sync.Bandwidth; got != want {
			t.Errorf("%s: %d", value, got)
		}
	}
	_, warnings, err := tryRead(t, r34, "dfs.edit.log.transfer.bandwidthPerSec", "fast")
	wantWarning(t, warnings, err, "dfs.edit.log.transfer.bandwidthPerSec", "fast", "not a whole number")
}

// TestKey_SharedEditsDir: the shared edits URIs are trimmed and expanded, but not validated until they are used.
func TestKey_SharedEditsDir(t *testing.T) {
	got := read(t, r34, sharedEdits, " qjournal://${h}:1/a\n", "h", "jn", sharedEdits+".ns1", "file:///x", sharedEdits+".ns2.nn1", "u",
		sharedEdits+".ns3", " ", "dfs.ha.namenodes.ns2", " nn1,\nnn2 ,nn1", "dfs.ha.namenodes.ns4", "", "dfs.nameservices", "ns1,ns2").SharedEdits
	want := hadoopconf.SharedEdits{
		Base: "qjournal://jn:1/a", BySuffix: map[string]string{"ns1": "file:///x", "ns2.nn1": "u"},
		NameNodes:    map[string][]string{"ns2": {"nn1", "nn2"}, "ns4": nil},
		Nameservices: []string{"ns1", "ns2"}, Resolver: hadoopconf.DNSResolver,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

// TestKey_QJournalsResolution: a custom resolver class causes a warning only if name resolution is enabled.
func TestKey_QJournalsResolution(t *testing.T) {
	const on, impl = "dfs.namenode.edits.qjournals.resolution-enabled", "dfs.namenode.edits.qjournals.resolver.impl"
	for _, c := range []struct {
		keys     []string
		enabled  bool
		resolver string
		warned   bool
	}{
		{nil, false, hadoopconf.DNSResolver, false},
		{[]string{on, "true"}, true, hadoopconf.DNSResolver, false},
		{[]string{on, "true", impl, " "}, true, hadoopconf.DNSResolver, false},
		{[]string{on, "true", impl, hadoopconf.DNSResolver + " "}, true, hadoopconf.DNSResolver, false},
		{[]string{impl, "com.acme.Resolver"}, false, "com.acme.Resolver", false},
		{[]string{on, "true", impl, "com.acme.Resolver"}, true, "com.acme.Resolver", true},
	} {
		j, warnings, err := tryRead(t, r34, c.keys...)
		if err != nil || j.SharedEdits.ResolveNames != c.enabled || j.SharedEdits.Resolver != c.resolver ||
			strings.Contains(joinWarnings(warnings), "'com.acme.Resolver'") != c.warned || len(warnings) > 1 {
			t.Errorf("%q: %+v, warnings %v, %v", c.keys, j.SharedEdits, warnings, err)
		}
	}
}

func joinWarnings(warnings []hadoopconf.Warning) string {
	var b strings.Builder
	for _, w := range warnings {
		b.WriteString(w.String() + "\n")
	}
	return b.String()
}

// TestKey_TransferBandwidth: the bandwidth may be a size with a suffix or, as in 2.7, a plain number. An invalid value
// selects the default.
func TestKey_TransferBandwidth(t *testing.T) {
	for value, want := range map[string]int64{"1m": 1 << 20, "0x100": 256, "0": 0, "-1": 0, "7": 7} {
		if n := read(t, r34, "dfs.image.transfer.bandwidthPerSec", value).ImageTransferBandwidth; n != want {
			t.Errorf("%s: %d, want %d", value, n, want)
		}
	}
	for release, want := range map[compat.Release]int64{r27: 0, r34: 52428800} {
		j, warnings, err := tryRead(t, release, "dfs.image.transfer.bandwidthPerSec", "50MB")
		wantWarning(t, warnings, err, "dfs.image.transfer.bandwidthPerSec", "50MB", fmt.Sprintf("the default %d applies", want))
		if j.ImageTransferBandwidth != want {
			t.Errorf("50MB: %d, want %d", j.ImageTransferBandwidth, want)
		}
	}
}

// TestKey_TransferTimeout: a value of 0 or less disables the timeout, and a non-numeric value selects the default.
func TestKey_TransferTimeout(t *testing.T) {
	for value, want := range map[string]time.Duration{"1500": 1500 * time.Millisecond, "0": 0, "-5": 0} {
		if d := read(t, r34, "dfs.image.transfer.timeout", value).ImageTransferTimeout; d != want {
			t.Errorf("%s: %v", value, d)
		}
	}
	for _, value := range []string{"", " ", "60s"} {
		j, warnings, err := tryRead(t, r34, "dfs.image.transfer.timeout", value)
		wantWarning(t, warnings, err, "dfs.image.transfer.timeout", value, "not a whole number: the default 60000 applies")
		if j.ImageTransferTimeout != time.Minute {
			t.Errorf("%q: %v", value, j.ImageTransferTimeout)
		}
	}
}
