package power

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/slowdisk"
	"gojn/internal/testing/nodetest"
)

var maxCuts = flag.Int("power.cuts", 100, "judge at most this many cuts of a scenario on one file system")

func TestMain(m *testing.M) {
	slowdisk.ServeIfAsked()
	os.Exit(m.Run())
}

const diskSize = 320 << 20 // XFS needs 300 MiB

var (
	ext4        = fileSystem{Size: diskSize, Mkfs: slowdisk.Ext4(), name: "ext4"}
	fileSystems = []fileSystem{
		ext4,
		{Layout: ext4.Layout, name: "ext4 after e2fsck", fsck: true},
		{Size: diskSize, Mkfs: slowdisk.Ext4("-O", "inline_data"), name: "ext4 with inline_data"},
		{Size: diskSize, Mkfs: slowdisk.Ext4("-O", "fast_commit"), name: "ext4 with fast_commit"},
		{Size: diskSize, Mkfs: []string{"mkfs.xfs", "-q", "-f", "-K"}, name: "XFS"},
		{Size: diskSize, Mkfs: []string{"mkfs.btrfs", "-q", "-f", "-K"}, name: "btrfs"},
	}
)

func requireLong(t *testing.T) {
	t.Helper()
	if os.Getenv("COMPAT_LONG") == "" {
		t.Skip("only with COMPAT_LONG=1, as in make power-cuts")
	}
	t.Parallel()
}

// build compiles gojn with additional environment variables. If there are none and GOJN_JOURNALNODE is set, it uses
// that binary instead.
func build(t *testing.T, variables ...string) program {
	if given := os.Getenv("GOJN_JOURNALNODE"); given != "" && len(variables) == 0 {
		return program{binary: given}
	}
	p := program{binary: filepath.Join(t.TempDir(), "journalnode")}
	cmd := exec.Command("go", "build", "-trimpath", "-o", p.binary, "gojn/cmd/journalnode")
	cmd.Env = append(append(os.Environ(), "CGO_ENABLED=0"), variables...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return p
}

func inParallel(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t)
	})
}

// TestPowerCuts: on ext4, XFS and btrfs with default options, and on ext4 with the features that change what a sync
// waits for, a power cut loses nothing that a node has acknowledged, and the nodes keep working afterwards.
func TestPowerCuts(t *testing.T) {
	requireLong(t)
	ours := build(t)
	for _, fs := range fileSystems {
		for _, s := range scenarios {
			inParallel(t, fs.name+"/"+s.name, func(t *testing.T) { runPowerCuts(t, ours, fs, s, *maxCuts).wantNoFault(t) })
		}
	}
	if harness.IsSoakRun() {
		inParallel(t, "arm64", cutOnARM64)
		inParallel(t, "Java", cutJava)
		inParallel(t, "without one sync", cutWithoutOneSync)
	}
}

// cutOnARM64 checks that the arm64 binary loses nothing in a small sample of power cuts from each scenario.
func cutOnARM64(t *testing.T) {
	qemu, err := exec.LookPath("qemu-aarch64-static")
	checkPrerequisite(t, err)
	ours := build(t, "GOARCH=arm64")
	ours.under = []string{qemu}
	for _, s := range scenarios {
		inParallel(t, s.name, func(t *testing.T) { runPowerCuts(t, ours, ext4, s, 10).wantNoFault(t) })
	}
}

// cutJava is a control. In a power cut the Java JournalNode can lose promises, finalizations and accepted recoveries, but
// loses no batch.
func cutJava(t *testing.T) {
	java, err := hadoop.Provision(t.Context(), hadoop.Hadoop342)
	checkPrerequisite(t, err)
	java, err = java.WithArchive(t.Context())
	nodetest.Must(t, err)
	got := runPowerCuts(t, program{java: java}, ext4, writing, math.MaxInt)
	if lost := got.byKind; lost[lostPromise] == 0 || lost[lostFinalize] == 0 || lost[lostAccept] == 0 || lost[lostBatch] > 0 {
		t.Errorf("the README says otherwise:\n%s", strings.Join(got.examples, "\n"))
	}
}

// cutWithoutOneSync is a control. The power cuts expose a build that does not sync the directory after renaming a small file.
func cutWithoutOneSync(t *testing.T) {
	source, err := filepath.Abs("../../storage/smallfile/replace.go")
	nodetest.Must(t, err)
	text, err := os.ReadFile(source)
	nodetest.Must(t, err)
	changed, overlay := filepath.Join(t.TempDir(), "replace.go"), filepath.Join(t.TempDir(), "overlay.json")
	nodetest.WriteFile(t, changed, strings.Replace(string(text), "err = fsys.SyncDir(", "_ = (", 1))
	nodetest.WriteFile(t, overlay, fmt.Sprintf(`{"Replace": {%q: %q}}`, source, changed))
	if got := runPowerCuts(t, build(t, "GOFLAGS=-overlay="+overlay),
		ext4, writing, math.MaxInt); got.byKind[lostPromise]+got.byKind[lostAccept] == 0 {
		t.Error("no promise and no accepted recovery was lost")
	}
}

// TestPowerCuts_FirstCommittedTxID: committed-txid never shows old disk contents, even where a file's length may be
// written before its data.
func TestPowerCuts_FirstCommittedTxID(t *testing.T) {
	requireLong(t)
	fs := ext4
	fs.Size, fs.MountOptions = usedDiskSize, "data=writeback,nodelalloc"
	runPowerCuts(t, build(t), fs, scenario{nodes: 1, play: firstEditsOnUsedDisk}, math.MaxInt).wantNoFault(t)
}

// TestPowerCuts_FastCommitProbe: ext4 with fast_commit mounts after each power cut that follows the start, at which the node syncs a file
// to detect that feature.
func TestPowerCuts_FastCommitProbe(t *testing.T) {
	requireLong(t)
	fs := ext4
	fs.Mkfs = slowdisk.Ext4("-O", "fast_commit")
	runPowerCuts(t, build(t), fs, scenario{nodes: 1, play: (*history).format}, math.MaxInt).wantNoFault(t)
}

// TestRiskyOptions: check and startup warn about exactly those ext4 options that are unsafe in a power cut, even right
// after the mount.
func TestRiskyOptions(t *testing.T) {
	requireLong(t)
	ours := build(t)
	for _, c := range []struct{ feature, options, warning string }{
		{"fast_commit", "", "fast_commit"},
		{"has_journal", "barrier=0", "nobarrier"},
		{"has_journal", "data=writeback,nodioread_nolock", "data=writeback"},
		{"has_journal", "data=writeback,nodelalloc", "data=writeback"},
		{"has_journal", "data=writeback,dioread_nolock", ""},
		{"has_journal", "", ""},
	} {
		fs, nodes := ext4, newCluster(t, ours, 1)
		fs.Mkfs, fs.MountOptions = slowdisk.Ext4("-O", c.feature), c.options
		warning := regexp.MustCompile("(?i)warn.*may lose acknowledged edits.*" + c.warning)
		nodes.onDisks(fs, func() {
			nodetest.Poll(t, "the node warns of "+c.warning, func() bool { return c.warning == "" || warning.MatchString(nodes.nodes[0].FullLog()) })
		})
		disk, err := fs.Mount(nodes.mountPoint(0))
		nodetest.Must(t, err)
		out, err := nodes.command(0, "check")
		if err := errors.Join(err, disk.Close()); err != nil || warning.MatchString(out) != (c.warning != "") {
			t.Errorf("%+v: %v\n%s", c, err, out)
		}
	}
}
