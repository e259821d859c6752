package power

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/slowdisk"
	"gojn/internal/testing/nodetest"
)

type fileSystem struct {
	slowdisk.Layout
	name string
	fsck bool // run e2fsck -p before mounting, as at boot
}

// checkPrerequisite fails the test on err. If err indicates a missing prerequisite, it skips the test instead, unless
// COMPAT=required is set.
func checkPrerequisite(t *testing.T, err error) {
	t.Helper()
	if !hadoop.Required() && (errors.Is(err, slowdisk.ErrUnsupported) || errors.Is(err, exec.ErrNotFound) || errors.Is(err, hadoop.ErrNoRuntime)) {
		t.Skip(err)
	}
	nodetest.Must(t, err)
}

// onDisks starts the nodes on new disks, calls use, and kills the nodes. It returns the disks' layouts, which name the
// recordings of their writes.
func (c *cluster) onDisks(fs fileSystem, use func()) (layouts []slowdisk.Layout) {
	for _, node := range c.all {
		fs.Recording = filepath.Join(c.t.TempDir(), "recording")
		disk, err := fs.Mount(c.mountPoint(node))
		checkPrerequisite(c.t, err)
		defer func() { nodetest.Must(c.t, disk.Close()) }()
		layouts = append(layouts, fs.Layout)
	}
	defer c.kill(c.all...)
	nodetest.Must(c.t, c.start(c.all...))
	use()
	return layouts
}

// An outcome summarizes the power cuts simulated for one scenario.
type outcome struct {
	cuts, faulty int
	byKind       map[string]int
	examples     []string
}

// runPowerCuts runs a scenario and checks a random sample of its possible power cuts, up to the given number. There are
// two possible cuts at each flush of any disk, and two at the end: one loses all unflushed writes, and the other keeps
// a random subset.
func runPowerCuts(t *testing.T, p program, fs fileSystem, play scenario, most int) outcome {
	c := newCluster(t, p, play.nodes)
	h := &history{cluster: c, reach: c.all, kept: 1, edits: make([][]byte, 1)}
	for range c.all {
		h.acked = append(h.acked, ackedState{segments: map[int64]segment{}})
	}
	var moments []slowdisk.Moment
	var disks []*slowdisk.Recording
	for _, layout := range c.onDisks(fs, func() {
		play.play(h)
		moments = append(moments, slowdisk.Now())
		h.beginPhase("")
	}) {
		disk, err := slowdisk.ReadRecording(layout)
		nodetest.Must(t, err)
		disks, moments = append(disks, disk), append(moments, disk.Flushes()...)
	}
	stateAt := func(at slowdisk.Moment) (s state) {
		if i := sort.Search(len(h.past), func(i int) bool { return h.past[i].from > at }); i > 0 {
			s = h.past[i-1]
		}
		return s
	}
	moments = slices.DeleteFunc(moments, func(at slowdisk.Moment) bool { return stateAt(at).phase == "" })

	result, during := outcome{byKind: map[string]int{}}, map[string]int{}
	for _, cut := range rand.Perm(2 * len(moments))[:min(most, 2*len(moments))] {
		at, part := moments[cut/2], float64(cut%2)*rand.Float64()
		s := stateAt(at)
		found := c.checkPowerCut(fs, disks, at, part, s)
		result.cuts, result.faulty = result.cuts+1, result.faulty+min(len(found), 1)
		during[s.phase]++
		for kind, err := range found {
			result.byKind[kind]++
			if result.byKind[kind] <= 2 {
				result.examples = append(result.examples,
					fmt.Sprintf("during %s, with %.0f%% of the last writes: %s: %v\n%s", s.phase, 100*part,
						kind, err, c.nodes[len(c.nodes)-1].Tail(8)))
			}
		}
	}
	t.Logf("%d of %d cuts have a fault %v; the cuts were during %v", result.faulty, result.cuts, result.byKind, during)
	return result
}

func (c *cluster) checkPowerCut(fs fileSystem, disks []*slowdisk.Recording, at slowdisk.Moment, part float64, s state) faults {
	dir, err := os.MkdirTemp("/dev/shm", "gojn-power-") // on a disk, the first sync would write the whole image
	nodetest.Must(c.t, err)
	defer func() { nodetest.Must(c.t, os.RemoveAll(dir)) }()
	for node, disk := range disks {
		image := filepath.Join(dir, fmt.Sprint(node))
		nodetest.Must(c.t, disk.Cut(at, func() bool { return rand.Float64() < part }, image))
		if fs.fsck {
			_, err = run("sh", "-c", `e2fsck -p "$0" || [ $? = 1 ]`, image) // 1 means that errors were corrected
		}
		if err == nil {
			_, err = run("mount", "-o", "loop,"+fs.MountOptions, image, c.mountPoint(node))
		}
		if err != nil {
			return faults{"file system": err}
		}
		defer func() {
			_, err := run("umount", c.mountPoint(node))
			nodetest.Must(c.t, err)
		}()
	}
	return c.checkNodes(s)
}

func (o outcome) wantNoFault(t *testing.T) {
	t.Helper()
	if o.faulty > 0 || o.cuts < 10 {
		t.Errorf("%d of %d cuts have a fault:\n%s", o.faulty, o.cuts, strings.Join(o.examples, "\n"))
	}
}
