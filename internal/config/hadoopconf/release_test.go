package hadoopconf_test

import (
	"crypto/tls"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

// checkBothReleases reads the settings with gojn.compat.release set to 2.7 and to 3.4, and compares the value that look
// extracts with want27 and want34, respectively.
func checkBothReleases(t *testing.T, files map[string]string, want27, want34 any, look func(*hadoopconf.JournalNode) any) {
	t.Helper()
	for value, want := range map[string]any{"2.7": want27, "3.4": want34} {
		o := hadoopconf.Options{Defines: defines("gojn.compat.release", value)}
		if files != nil {
			o.ConfDir = confDir(t, files)
		}
		j, _, err := hadoopconf.ReadJournalNode(mustLoad(t, o))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, look(j)); diff != "" {
			t.Errorf("release %s: -want +got\n%s", value, diff)
		}
	}
}

// TestCompat_TransferThrottle: by default, downloads are throttled for 3.4 but not for 2.7.
func TestCompat_TransferThrottle(t *testing.T) {
	checkBothReleases(t, nil, int64(0), int64(52428800), func(j *hadoopconf.JournalNode) any { return j.ImageTransferBandwidth })
}

// TestCompat_EnableSync: by default, JournalNode sync is enabled for 3.4 and disabled for 2.7.
func TestCompat_EnableSync(t *testing.T) {
	checkBothReleases(t, nil, false, true, func(j *hadoopconf.JournalNode) any { return j.Sync.Enabled })
}

// TestCompat_DownloadTLS: for Hadoop 2.7, downloads are limited to TLS 1.2.
func TestCompat_DownloadTLS(t *testing.T) {
	checkBothReleases(t, nil, uint16(tls.VersionTLS12), uint16(tls.VersionTLS13), func(j *hadoopconf.JournalNode) any { return j.HTTPSClient.MaxVersion })
}

// TestCompat_KeyInCoreSite: an edits directory set in core-site.xml applies for 2.7. For 3.4, hdfs-default.xml
// overrides it, as in Hadoop, and gojn warns.
func TestCompat_KeyInCoreSite(t *testing.T) {
	files := map[string]string{"core-site.xml": site("dfs.journalnode.edits.dir", "/core")}
	checkBothReleases(t, files, "/core", "/tmp/hadoop/dfs/journalnode/", func(j *hadoopconf.JournalNode) any { return j.EditsDir })
	c := mustLoad(t, hadoopconf.Options{ConfDir: confDir(t, files)})
	if w := warningsFor(c.Warnings(), "dfs.journalnode.edits.dir"); len(w) != 1 {
		t.Errorf("warnings %v", w)
	}
}

// TestCompat_VersionDefaults: a default that changed within a release line depends on the exact version. A vendor build
// is treated as the last release of its line, because it includes later patches.
func TestCompat_VersionDefaults(t *testing.T) {
	const mechanism, bandwidth = "hadoop.security.auth_to_local.mechanism", "dfs.image.transfer.bandwidthPerSec"
	for key, wants := range map[string]map[string]string{
		mechanism: {"2.7.5": "hadoop", "2.7.3.2.6.5.0-292": "", "2.7": "", "2.x": "", "2.9.2": "", "2.10": "hadoop", "3.0.3": "mit",
			"3.1.1": "mit", "3.1.1.3.1.5.0-152": "hadoop", "3.0.0-cdh6.3.2": "hadoop", "3.1.2": "hadoop", "3": "hadoop"},
		bandwidth: {"2.10.2": "0", "3.0": "0", "3.1.1.3.1.5.0-152": "0", "3.3.0": "0", "3.3.1": "52428800", "3.3": "52428800", "3.x": "52428800"},
	} {
		for version, want := range wants {
			if got, _, _ := mustLoad(t, hadoopconf.Options{Defines: defines("gojn.compat.release", version)}).Get(key); got != want {
				t.Errorf("%s with %s: %q, want %q", key, version, got, want)
			}
		}
	}
	if j := read(t, r34, "gojn.compat.release", "3.2.4", bandwidth, "7"); j.ImageTransferBandwidth != 7 {
		t.Errorf("the operator's value has become %d", j.ImageTransferBandwidth)
	}
}

// TestKey_CompatRelease: gojn.compat.release accepts the common ways of writing a Hadoop version. Any other value
// prevents startup.
func TestKey_CompatRelease(t *testing.T) {
	for value, want := range map[string]compat.Release{" 2.7 ": r27, "3.4": r34, "3.5": r34, "2.10.2": r27, "2.6.0-cdh5.16.2": r27,
		"3.3": r34, "3": r34, "3.x": r34, "3.10": r34, "Hadoop 3.3.6": r34, "3.4.1-SNAPSHOT": r34,
		"3.0.0-cdh6.3.2": compat.Hadoop31, "3.1.1.3.1.5.0-152": compat.Hadoop31, "3.2": compat.Hadoop31} {
		if got := read(t, r34, "gojn.compat.release", value).Release; got != want {
			t.Errorf("%s: %v", value, got)
		}
	}
	for _, value := range []string{"latest", "1.2.1", "7.1.9", "3,3"} {
		_, err := hadoopconf.Load(hadoopconf.Options{Defines: defines("gojn.compat.release", value)})
		wantKeyError(t, err, "gojn.compat.release", value, "unknown release", false)
	}
}
