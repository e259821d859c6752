package judge_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

// A build identifies the implementation and version that a node runs.
type build string

const (
	javaBuild    build = "Java"
	currentBuild build = "gojn"
	// lastRelease is built from the repository's history.
	lastRelease build = "the last release"
)

// A mix holds the build of each node on one side.
type mix [nodeCount]build

var allJava, allOurs = mix{javaBuild, javaBuild, javaBuild}, mix{currentBuild, currentBuild, currentBuild}

// releases lists the Hadoop releases used for the client and the Java JournalNodes.
var releases = []hadoop.Release{hadoop.Hadoop342, hadoop.Hadoop2102, hadoop.Hadoop277}

// setupForSeed returns the Hadoop release and the mix for a seed. One, two, and three gojn nodes are equally likely,
// and at least one runs the current build.
func setupForSeed(seed uint64) (hadoop.Release, mix) {
	r, m := rand.New(rand.NewPCG(seed, 0x6d6978)), allJava
	release := releases[[]int{0, 0, 1, 2}[r.IntN(4)]]
	for i, node := range r.Perm(nodeCount)[:1+r.IntN(nodeCount)] {
		if m[node] = currentBuild; i > 0 && r.IntN(4) == 0 {
			m[node] = lastRelease
		}
	}
	return release, m
}

func (m mix) has(b build) bool { return slices.Contains(m[:], b) }

// upgraded returns m with the last release replaced by the current build.
func (m mix) upgraded() mix {
	for i := range m {
		if m[i] == lastRelease {
			m[i] = currentBuild
		}
	}
	return m
}

func (m mix) String() string { return fmt.Sprintf("A is %s, B %s, C %s", m[0], m[1], m[2]) }

// binaries maps each build to a function that compiles it on first use and returns its path. GOJN_JOURNALNODE overrides
// the current build.
type binaries map[build]func() (string, error)

func newBinaries(t *testing.T) binaries {
	dir := t.TempDir()
	return binaries{
		javaBuild: func() (string, error) { return "", nil },
		currentBuild: sync.OnceValues(func() (string, error) {
			if given := os.Getenv("GOJN_JOURNALNODE"); given != "" {
				return filepath.Abs(given)
			}
			path := filepath.Join(dir, "journalnode")
			return path, hadoop.BuildJournalNode(t.Context(), path)
		}),
		lastRelease: sync.OnceValues(func() (string, error) {
			released, err := hadoop.ReleasedCommits(t.Context())
			if err != nil {
				return "", err
			}
			path := filepath.Join(dir, released[0])
			return path, hadoop.BuildEarlier(t.Context(), released[0], path)
		}),
	}
}

// A clusterPair holds the two clusters on which the histories for one Hadoop release run.
type clusterPair struct{ java, ours *quorum }

// newClusterPair sets up both clusters. It keeps their files in /dev/shm if there is room.
func newClusterPair(t *testing.T, release hadoop.Release, bin binaries) clusterPair {
	install, err := hadoop.Provision(t.Context(), release)
	if errors.Is(err, hadoop.ErrNoRuntime) && !hadoop.Required() {
		t.Skip(err)
	}
	nodetest.Must(t, err)
	install, err = install.WithArchive(t.Context())
	nodetest.Must(t, err)

	keep := os.Getenv("COMPAT_KEEP")
	parent := keep
	var memory unix.Statfs_t
	if keep == "" && unix.Statfs("/dev/shm", &memory) == nil && unix.Access("/dev/shm", unix.W_OK) == nil &&
		memory.Bavail*uint64(memory.Bsize) > 2<<30 {
		parent = "/dev/shm"
	}
	dir, err := os.MkdirTemp(parent, "gojn-judge-")
	nodetest.Must(t, err)
	dir, err = filepath.EvalSymlinks(dir) // to match the paths in /proc/PID/fd
	nodetest.Must(t, err)
	if keep == "" {
		t.Cleanup(func() { nodetest.Must(t, os.RemoveAll(dir)) })
	}
	site, err := hadoop.NewSite(dir, install)
	nodetest.Must(t, err)
	t.Cleanup(func() {
		if site.Close(); t.Failed() {
			t.Log(hadoop.KeepLogs(t.Name(), dir))
		}
	})
	disks, err := watchDisks(site)
	if err != nil && long() {
		t.Fatal(err)
	} else if err != nil {
		t.Logf("no disk can hang or be full here, so those steps are skipped: %v", err)
	}
	return clusterPair{newQuorum(t, site, "java", bin, disks), newQuorum(t, site, "ours", bin, disks)}
}
