package hadoopconf_test

import (
	"errors"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
)

// TestAllErrorsAtOnce: all invalid values are reported together, one per line.
func TestAllErrorsAtOnce(t *testing.T) {
	_, _, err := tryRead(t, r34, "dfs.http.policy", "HTTPS", "dfs.journalnode.edits.dir", "x",
		"ipc.maximum.data.length", "many")
	if n := len(strings.Split(err.Error(), "\n")); n != 3 {
		t.Errorf("%d lines: %v", n, err)
	}
	if _, ok := errors.AsType[*hadoopconf.KeyError](err); !ok {
		t.Errorf("no *KeyError in %v", err)
	}
}

// TestKey_UnsupportedKeysWarn: an unsupported key causes one warning with its name, value, and the reason, unless its
// value is empty or the default.
func TestKey_UnsupportedKeysWarn(t *testing.T) {
	n := 0
	for _, k := range hadoopconf.Keys() {
		if k.Status != hadoopconf.Warned || strings.Contains(k.Name, "<") {
			continue
		}
		n++
		_, warnings, err := tryRead(t, r34, k.Name, "other")
		if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].String(), k.Name+" = 'other' (from command line): ignored: "+strings.TrimSuffix(k.Doc, ".")) {
			t.Errorf("%s: warnings %v, error %v", k.Name, warnings, err)
		}
		for _, quiet := range []string{k.Default, ""} {
			if _, warnings, err := tryRead(t, r34, k.Name, quiet); err != nil || len(warnings) != 0 {
				t.Errorf("%s = %q: warnings %v, error %v", k.Name, quiet, warnings, err)
			}
		}
	}
	if n < 20 {
		t.Errorf("only %d keys", n)
	}
}

// TestUnusedKeysAreQuiet: keys with the status Unused cause no warning, including keys that are declared as patterns.
func TestUnusedKeysAreQuiet(t *testing.T) {
	for _, k := range hadoopconf.Keys() {
		if k.Status != hadoopconf.Unused {
			continue
		}
		name := strings.NewReplacer("<protocol>", "client", "*", "x").Replace(k.Name)
		if _, warnings, err := tryRead(t, r34, name, "v"); err != nil || len(warnings) != 0 {
			t.Errorf("%s: warnings %v, error %v", name, warnings, err)
		}
	}
}

// TestKey_PortCallQueue: call queue keys cause a warning for this node's RPC port, but not for another port, such as a
// NameNode's.
func TestKey_PortCallQueue(t *testing.T) {
	_, warnings, err := tryRead(t, r34, "ipc.8020.callqueue.impl", "x", "dfs.journalnode.rpc-address", "h:9999")
	if err != nil || len(warnings) != 0 {
		t.Errorf("another port: %v, %v", warnings, err)
	}
	_, warnings, err = tryRead(t, r34, "ipc.9999.callqueue.impl", "x", "ipc.9999.backoff.enable", "true",
		"dfs.journalnode.rpc-address", "h:9999")
	if err != nil || len(warnings) != 2 {
		t.Errorf("this port: %v, %v", warnings, err)
	}
}

// TestMisspeltKey: an unknown dfs.journalnode.* or gojn.* key causes a warning.
func TestMisspeltKey(t *testing.T) {
	_, warnings, err := tryRead(t, r34, "dfs.journalnode.edit.dir", "/x", "gojn.compat.releas", "2.7", "dfs.other", "x")
	if err != nil || len(warnings) != 2 || !strings.Contains(warnings[0].String(), "no such key") {
		t.Errorf("%v, %v", warnings, err)
	}
}
