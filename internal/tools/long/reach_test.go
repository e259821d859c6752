package main

import "testing"

// TestIsStale_CompatTests: a change in the package compat-tests makes only those parts stale whose tests can reach it.
func TestIsStale_CompatTests(t *testing.T) {
	const source = `package compat_test

func TestMain(m *testing.M) { print("setup") }

// A tpyo.
func TestHA(t *testing.T)   { start(); print("failover") }
func TestTail(t *testing.T) { start(); print(&reader{}) }

func start() { print(timeout) }

const timeout = "minute"

type reader struct{}

func (*reader) String() string { return "standby" }
`
	p := newProject(t, "")
	p.write("scripts/long-compat.sh", `for test in "${@:2}"; do name=${test#Test}; echo "${name,,}"; done`)
	for word, want := range map[string]string{
		"tpyo":     "",
		"failover": "ha",
		"TestHA":   "ha",
		"standby":  "tail",
		"minute":   "ha tail",
		"setup":    "ha tail",
		"package":  "ha tail power", // The file no longer parses.
	} {
		if got := p.staleAfterChange("ha tail power go", "compat-tests/ha_test.go", source, word); got != want {
			t.Errorf("changing %q makes %q stale, want %q", word, got, want)
		}
	}
}

// TestIsStale_CompatSubpackages: a changed test in a subpackage of compat-tests makes the parts stale that run it.
func TestIsStale_CompatSubpackages(t *testing.T) {
	p := newProject(t, "")
	for dir, want := range map[string]string{"docker": "docker", "power": "power", "judge": "judge model", "earlier": "other"} {
		got := p.staleAfterChange("ha docker power judge model other", "compat-tests/"+dir+"/a_test.go", "tpyo", "tpyo")
		if got != want {
			t.Errorf("a change in %s makes %q stale, want %q", dir, got, want)
		}
	}
}
