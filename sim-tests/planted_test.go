package simtests

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gojn/sim-tests/history"
)

// edit changes a source file of the product, which must have the old text once.
type edit struct{ file, old, new string }

// plantedFaults are faults that the seeds must find.
var plantedFaults = map[string][]edit{
	"a wrong bit ends a segment in progress": {
		{"jnserver/journal/trust.go", "scan.Covers(seg.First); {\n\tcase why != nil:", "scan.Covers(seg.First); {\n\tcase why != nil && false:"}},
	"a segment that could not be repaired counts in a recovery": {
		{"jnserver/journal/recovery.go", "if !isBad {\n\t\treturn state, err", "if !isBad || state != nil {\n\t\treturn state, err"}},
	"a damaged finalized segment is hidden until a writer says that it is committed": {
		{"jnserver/journal/trust.go", "bad.offered = trust != Missing &&", "bad.offered = trust == Unverified &&"},
		{"jnserver/journal/repair.go", "if err != nil || !isBad ||", "if err != nil || !isBad || here && !seg.InProgress && j.fence.committedTxID() < seg.Last ||"}},
	"a segment in progress is not repaired": {
		{"jnserver/journal/repair.go", "if err != nil || !isBad ||", "if err != nil || !isBad || seg.InProgress ||"}},
	"a batch that is torn on all nodes is not cut": {
		{"internal/cluster/quorum/cut.go", "return Cut{Verdict: Yes, Torn: true,", "return Cut{Verdict: No, Torn: true,"}},
	"a wiped node accepts a fenced writer": {
		{"jnserver/journal/vote.go", "if !j.dir.Vote().Withheld || j.env.Peers == nil {\n\t\treturn nil", "if j.env.Peers != nil {\n\t\treturn nil"}},
	"a wiped node votes": {
		{"jnserver/journal/vote.go", "if !j.dir.Vote().Withheld {\n\t\treturn nil", "if j.env.Peers != nil {\n\t\treturn nil"}},
	"a batch is not synced": {
		{"jnserver/journal/write.go", "return b.last() > committed }", "return b.last() < committed }"}},
	"a fenced writer is not refused": {
		{"jnserver/journal/epochs.go", "if r.Epoch < f.promised {", "if r.Epoch < 0 {"}},
	"an epoch is promised twice": {
		{"jnserver/journal/epochs.go", "if proposed <= promised {", "if proposed < promised {"}},
	"a recovery does not hear what was accepted": {
		{"jnserver/journal/recovery.go", "if !accepted || state != nil && !state.InProgress {", "if !accepted || state != nil {"}},
	"a recovery keeps a longer copy": {
		{"jnserver/journal/recovery.go", "if current.End == accept.End &&", "if current.End >= accept.End &&"},
		{"jnserver/journal/segments.go", "if got := scanEnd(scan); got != end {", "if got := scanEnd(scan); got < end {"}},
	"a node that lags refuses the next segment": {
		{"jnserver/journal/segments.go", "case !r.HasCommitted && first <= committed", "case first <= committed"}},
	"a standby reads a stale batch": {
		{"jnserver/journal/edits.go", "ok && seg.InProgress {", "ok && seg.InProgress && false {"}},
	"a removed segment is not fetched again": {
		{"jnserver/journal/peerfetch.go", "if s.State != storage.Normal || j.closed.Load() {", "if s.State == storage.Normal || j.closed.Load() {"}},
	"the scrub finds nothing": {
		{"jnserver/journal/read.go", "pace); damage != nil {", "pace); damage != nil && false {"}},
	"an open segment is enough for /in-quorum": {
		{"internal/cluster/quorum/writer.go", "case n.Last < w.Last:", "case n.Last < 0:"}},
	"safe-to-restart counts the node that stops": {
		{"internal/cluster/quorum/writer.go", "|| in >= Majority(nodes)", "|| in+1 >= Majority(nodes)"}},
}

// TestFaultsCanBePlanted: each planted fault fits the source as it is now.
func TestFaultsCanBePlanted(t *testing.T) {
	for _, edits := range plantedFaults {
		plant(t, edits)
	}
}

// TestPlantedFaults: the seeds find each planted fault within two minutes.
func TestPlantedFaults(t *testing.T) {
	if os.Getenv("SIM_FAULTS") != "1" {
		t.Skip("it takes five minutes: make sim-faults")
	}
	for _, name := range slices.Sorted(maps.Keys(plantedFaults)) {
		t.Run(name, func(t *testing.T) {
			overlay := plant(t, plantedFaults[name])
			binary := filepath.Join(t.TempDir(), "sim")
			if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary).CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			began, tried, found := time.Now(), 0, finding{}
			runSeeds(ctx, binary, *firstSeed, 1<<30, func(f finding) bool {
				tried, found = tried+1, f
				return f.Rule == ""
			})
			if found.Rule == "" {
				t.Fatalf("%d histories have not found it", tried)
			}
			t.Logf("found after %d histories and %v, by seed %d: %s: %.200s", tried, time.Since(began).Round(time.Second), found.Seed, found.Rule, found.Why)
			if r := run(t, history.Generate(found.Seed), nil); r.Rule != "" {
				t.Errorf("that seed also fails without the fault: %s", r.Why)
			}
		})
	}
}

// plant writes the changed sources, and returns the file that names them for go build -overlay.
func plant(t *testing.T, edits []edit) string {
	t.Helper()
	dir, replace := t.TempDir(), map[string]string{}
	for i, e := range edits {
		source, err := filepath.Abs(filepath.Join("..", e.file))
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(source)
		if n := strings.Count(string(text), e.old); err != nil || n != 1 {
			t.Fatalf("%s has this text %d times (%v): fit the fault to the changed source\n%s", e.file, n, err, e.old)
		}
		replace[source] = filepath.Join(dir, fmt.Sprint(i, ".go"))
		write(t, replace[source], []byte(strings.Replace(string(text), e.old, e.new, 1)))
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace}) // of strings
	write(t, filepath.Join(dir, "overlay.json"), overlay)
	return filepath.Join(dir, "overlay.json")
}

func write(t *testing.T, name string, content []byte) {
	t.Helper()
	if err := os.WriteFile(name, content, 0o644); err != nil {
		t.Fatal(err)
	}
}
