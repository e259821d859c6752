package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gojn/compat-tests/hadoop"
)

// faultRelease is the release whose tests must find the planted faults.
const faultRelease = "3.4.2"

// A fault is a bug that is planted in gojn by building it from modified sources. It shows that Hadoop's tests can
// detect bugs in gojn.
type fault struct {
	name         string
	replacements []replacement
	fails        []failure
}

// A replacement is a change to the source of jnserver/journal. The old text must occur there exactly once.
type replacement struct{ old, new string }

// A failure names a test method that a fault must break. The failure message must contain text, since an unrelated
// failure would prove nothing.
type failure struct{ class, method, text string }

var faults = []fault{
	{
		name: "no-epoch-check", // requests with an epoch below the promised epoch are accepted
		replacements: []replacement{{
			old: "	if r.Epoch < f.promised {\n",
			new: "	if false {\n",
		}},
		fails: []failure{{"TestJournalNode", "testAcceptRecoveryBehavior", "prepare from earlier epoch not rejected"}},
	},
	{
		name: "no-paxos-record", // acceptRecovery writes no recovery record
		replacements: []replacement{{
			old: "		if err := j.recordAccept(plan, record); err != nil {\n",
			new: "		if err := error(nil); err != nil {\n",
		}},
		fails: []failure{
			{"TestJournalNode", "testAcceptRecoveryBehavior", "<0>"}, // the epoch of the accepted recovery
			{"TestQuorumJournalManager", "testRecoverAfterIncompleteRecovery", "finalized to wrong txid, expected 4"},
			{"TestQuorumJournalManager", "testNewerVersionOfSegmentWins", "/paxos"},
		},
	},
	{
		name: "paxos-record-not-sent", // prepareRecovery does not report what was accepted earlier
		replacements: []replacement{{
			old: "	if !accepted || state != nil && !state.InProgress {\n",
			new: "	if true {\n",
		}},
		fails: []failure{
			{"TestJournalNode", "testAcceptRecoveryBehavior", "<0>"},
			{"TestQuorumJournalManager", "testRecoverAfterIncompleteRecovery", "finalized to wrong txid, expected 4"},
		},
	},
}

// faultJobs builds a binary for each fault and returns the jobs that run the methods expected to fail.
func faultJobs(ctx context.Context, install *installation, classes []testClass, dir string) ([]job, error) {
	var jobs []job
	for _, f := range faults {
		dir := filepath.Join(dir, f.name)
		if err := os.RemoveAll(dir); err != nil {
			return nil, err
		}
		overlay, err := f.overlay(dir)
		if err != nil {
			return nil, err
		}
		node := filepath.Join(dir, "bin", "journalnode")
		if err := buildNode(ctx, node, overlay); err != nil {
			return nil, fmt.Errorf("fault %s: %w", f.name, err)
		}
		for _, c := range classes {
			one := f
			one.fails = slices.DeleteFunc(slices.Clone(f.fails), func(m failure) bool { return m.class != c.simpleName() })
			if len(one.fails) == 0 {
				continue
			}
			j := job{install: install, class: c, node: node, dir: filepath.Join(dir, c.simpleName()), fault: &one}
			for _, m := range one.fails {
				j.methods = append(j.methods, m.method)
			}
			jobs = append(jobs, j)
		}
	}
	return jobs, nil
}

// overlay writes the modified sources to dir, and returns the path of a file for "go build -overlay".
func (f fault) overlay(dir string) (string, error) {
	repo, err := hadoop.RepositoryRoot()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	replace := make(map[string]string)
	for i, r := range f.replacements {
		source, text, err := find(filepath.Join(repo, "jnserver", "journal"), r.old)
		if err != nil {
			return "", fmt.Errorf("fault %s: %w", f.name, err)
		}
		replace[source] = filepath.Join(dir, fmt.Sprintf("%d.go", i))
		if err := os.WriteFile(replace[source], []byte(strings.Replace(text, r.old, r.new, 1)), 0o644); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, text, 0o644)
}

// find returns the name and content of the source file below dir that contains old. It returns an error unless old
// occurs exactly once.
func find(dir, old string) (name, text string, err error) {
	n := 0
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		content, err := os.ReadFile(path)
		if found := strings.Count(string(content), old); found > 0 {
			n += found
			name, text = path, string(content)
		}
		return err
	})
	if err == nil && n != 1 {
		err = fmt.Errorf("%s has the text to replace %d times, not once: adapt the row in faults.go to the changed source\n%s", dir, n, old)
	}
	return name, text, err
}

// missed returns a message for each method that did not fail as expected.
func (f fault) missed(results []result) []string {
	var problems []string
	for _, m := range f.fails {
		found := slices.ContainsFunc(results, func(r result) bool {
			return r.class == m.class && r.methodName() == m.method && r.outcome == "fail" && strings.Contains(r.reason, m.text)
		})
		if !found {
			problems = append(problems, fmt.Sprintf("fault %s: %s#%s must fail with %q, results: %v", f.name, m.class, m.method, m.text, results))
		}
	}
	return problems
}
