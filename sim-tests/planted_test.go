package simtests

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"gojn/sim-tests/history"
)

var fromFirstSeed = flag.Bool("sim.search", false,
	"look for each planted fault from the first seed on, not first in the one that has found it before")

// seedsPerFault is the number of seeds within which a planted fault must be detected.
const seedsPerFault = 3000

// A plantedFault is a deliberate bug that is patched into the product to verify that the tests detect it.
type plantedFault struct {
	name string
	by   finder
	// edits holds pairs of a source file and a patch. The parts of a patch between « and » are inserted into the file,
	// and the remaining text must occur in the file exactly once. Within an insertion, FAULT is true while this fault
	// is enabled.
	edits []string
}

// A finder specifies the test that detects a planted fault: either a world and starting row of package smallworlds, or
// a seed that has detected the fault before.
type finder struct {
	world, row string
	seed       uint64
}

func inWorld(world, row string) finder { return finder{world: world, row: row} }
func bySeed(seed uint64) finder        { return finder{seed: seed} }
func byOutage(number uint64) finder    { return finder{seed: firstOutageSeed + number} }
func byChange(number uint64) finder    { return finder{seed: firstChangeSeed + number} }

// faultVariable is the environment variable that enables one fault in a binary built with all planted faults.
const faultVariable = "GOJN_PLANTED_FAULT"

// TestFaultsCanBePlanted: the patches of every planted fault apply to the current source.
func TestFaultsCanBePlanted(t *testing.T) { plant(t) }

// TestPlantedFaults: each planted fault is found, by a small world or by one of the first 3,000 seeds.
func TestPlantedFaults(t *testing.T) {
	if os.Getenv("SIM_FAULTS") != "1" {
		t.Skip("it takes minutes: make sim-faults")
	}
	overlay, dir := plant(t), t.TempDir()
	build := func(name, pkg string) func() (string, error) {
		return sync.OnceValues(func() (string, error) {
			binary := filepath.Join(dir, name)
			if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o",
				binary, pkg).CombinedOutput(); err != nil {
				return "", fmt.Errorf("%w\n%s", err, out)
			}
			return binary, nil
		})
	}
	worlds, seeds := build("worlds", "./smallworlds"), build("seeds", ".")
	for _, f := range plantedFaults {
		built, find, group := seeds, findBySeeds, "seeds/"
		if f.by.world != "" {
			built, find, group = worlds, findInWorld, "worlds/"
		}
		t.Run(group+f.name, func(t *testing.T) {
			binary, err := built()
			if err != nil {
				t.Fatal(err)
			}
			t.Setenv(faultVariable, f.name)
			find(t, binary, f.by)
		})
	}
}

var brokenRule = regexp.MustCompile(`a rule is broken: (.*)`)

// findInWorld checks that the given small world detects the enabled fault. It leaves it to TestSmallWorlds to check
// that the row passes without the fault.
func findInWorld(t *testing.T, binary string, by finder) {
	out, _ := exec.CommandContext(t.Context(), binary, "-test.run=^TestSmallWorlds$/^"+by.world+"$",
		"-worlds.from="+by.row).CombinedOutput()
	rule := brokenRule.FindSubmatch(out)
	if rule == nil {
		t.Fatalf("the world %s has not found it from %q:\n%.2000s", by.world, by.row, out)
	}
	t.Logf("found by the world %s from %q: %s", by.world, by.row, rule[1])
}

// findBySeeds checks that some seed fails with the enabled fault and passes without it. It first tries the seed that
// detected the fault before, which saves time until the generator changes.
func findBySeeds(t *testing.T, binary string, by finder) {
	var found seedResult
	first := by.seed - by.seed%firstOutageSeed + 1 // Histories, outages and changes each have their own range of seeds.
	goOn := func(f seedResult) bool {
		if f.Rule != "" && f.Seed < first+seedsPerFault && run(t, history.Generate(f.Seed), nil).Rule == "" {
			found = f
		}
		return found.Rule == ""
	}
	if by.seed > 0 && !*fromFirstSeed {
		runSeeds(t.Context(), binary, by.seed, 1, goOn)
	}
	if found.Rule == "" {
		runSeeds(t.Context(), binary, first, seedsPerFault, goOn)
	}
	if found.Rule == "" {
		t.Fatalf("%d histories have not found it", seedsPerFault)
	}
	t.Logf("found by seed %d: %s: %.200s", found.Seed, found.Rule, found.Why)
}

var inserted = regexp.MustCompile(`(?s)«(.*?)»`)

// plant writes copies of the source files with all faults patched in, and returns the path of a file for go build
// -overlay.
func plant(t *testing.T) string {
	t.Helper()
	type insertion struct {
		at   int
		text string
	}
	sources, insertions := map[string]string{}, map[string][]insertion{}
	for _, f := range plantedFaults {
		for edit := range slices.Chunk(f.edits, 2) {
			file, err := filepath.Abs(filepath.Join("..", edit[0]))
			if err != nil {
				t.Fatal(err)
			}
			source, err := os.ReadFile(file)
			sources[file] = string(source)
			old := inserted.ReplaceAllString(edit[1], "")
			if n := strings.Count(sources[file], old); err != nil || n != 1 {
				t.Errorf("%s has this text %d times (%v): fit the fault %q to the changed source\n%s", edit[0], n, err, f.name, old)
				continue
			}
			at := strings.Index(sources[file], old)
			for _, m := range inserted.FindAllStringSubmatchIndex(edit[1], -1) {
				text := strings.ReplaceAll(edit[1][m[2]:m[3]], "FAULT", "(plantedFault == "+strconv.Quote(f.name)+")")
				insertions[file] = append(insertions[file], insertion{at + m[0], text})
				at -= m[1] - m[0]
			}
		}
	}
	if t.Failed() {
		t.FailNow()
	}
	dir, replace := t.TempDir(), map[string]string{}
	put := func(file, content string) {
		replace[file] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		write(t, replace[file], []byte(content))
	}
	for _, file := range slices.Sorted(maps.Keys(sources)) {
		source := sources[file]
		slices.SortStableFunc(insertions[file], func(a, b insertion) int { return cmp.Compare(b.at, a.at) })
		for _, i := range insertions[file] {
			source = source[:i.at] + i.text + source[i.at:]
		}
		put(file, source)
		if switches := filepath.Join(filepath.Dir(file), "planted.go"); replace[switches] == "" {
			put(switches, fmt.Sprintf("package %s\n\nimport \"os\"\n\nvar plantedFault = os.Getenv(%q)\n",
				filepath.Base(filepath.Dir(file)), faultVariable))
		}
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace}) // Marshaling strings cannot fail.
	write(t, filepath.Join(dir, "overlay.json"), overlay)
	return filepath.Join(dir, "overlay.json")
}

func write(t *testing.T, name string, content []byte) {
	t.Helper()
	if err := os.WriteFile(name, content, 0o644); err != nil {
		t.Fatal(err)
	}
}
