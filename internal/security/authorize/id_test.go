package authorize_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/security/authorize"
)

// TestSystemGroups: root has the groups that the id command prints, and an unknown user has none.
func TestSystemGroups(t *testing.T) {
	look, byFiles := authorize.SystemGroups()
	if byFiles {
		t.Skip("there is no command id")
	}
	out, err := exec.Command("id", "-Gn", "root").Output()
	if err != nil {
		t.Skipf("id knows no root: %v", err)
	}
	if got, err := look(t.Context(), "root"); err != nil || !slices.Equal(got, strings.Fields(string(out))) {
		t.Errorf("root: %q, %v; id says %q", got, err, out)
	}
	for _, name := range []string{"no-such-user", "0", "+0", "", "--help", "-u", "a b", "$(id)", "a\x00b", "a\nb", "a:b"} {
		if got, err := look(t.Context(), name); err != nil || len(got) > 0 {
			t.Errorf("%q: %q, %v", name, got, err)
		}
	}
}

// TestIDCommandVariants: the lookup handles id commands that lack -z, cannot name a group, fail, or are missing.
func TestIDCommandVariants(t *testing.T) {
	if _, err := os.Stat("/bin/sh"); err != nil {
		t.Skip("there is no /bin/sh")
	}
	for name, c := range map[string]struct {
		script string
		want   []string
		err    string
	}{
		"whole": {`case $1 in -Gnz) printf 'staff\000domain users\000';; esac`, []string{"staff", "domain users"}, ""},
		"old":   {`case $1 in -Gn) echo staff users;; *) echo usage >&2; exit 1;; esac`, []string{"staff", "users"}, ""},
		"nameless": {`case $1 in -Gnz) printf 'staff\0004711\00012\000'; exit 1;; -Gz) printf '50\0004711\00013\000';; esac`,
			[]string{"staff", "12"}, ""},
		"unknown":              {`exit 1`, nil, ""},
		"no such user":         {`echo "id: 'ann': no such user" >&2; exit 1`, nil, ""},
		"directory down":       {`echo "id: 'ann': no such user: Connection refused" >&2; exit 1`, nil, "Connection refused"},
		"only the first group": {`printf 'staff\000'; echo "id: failed to get groups for user 'ann'" >&2; exit 1`, nil, "failed to get groups"},
		"environment":          {`printf '%s\000' "$NSS_WRAPPER_GROUP"`, []string{"/groups"}, ""},
		"torn":                 {`case $1 in -Gnz) printf 'staff\000'; exit 1;; -Gz) exit 1;; esac`, nil, "1 group names but 0 group IDs"},
		"locale":               {`printf '%s\000' "$LC_ALL"`, []string{"C"}, ""},
		"no numbers":           {`case $1 in -Gnz) printf 'staff\000'; exit 1;; *) exit 2;; esac`, nil, "exit status 2"},
		"killed":               {`kill -9 $$`, nil, "signal: killed"},
		"half":                 {`printf 'staff\000'; kill -9 $$`, nil, "signal: killed"},
		"failing":              {`exit 2`, nil, "exit status 2"},
		"later":                {`case $1 in -Gnz) exit 1;; *) kill -9 $$;; esac`, nil, "signal: killed"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "id"), []byte("#!/bin/sh\n"+c.script+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", dir)
			t.Setenv("LC_ALL", "POSIX")
			t.Setenv("NSS_WRAPPER_GROUP", "/groups")
			look, byFiles := authorize.SystemGroups()
			got, err := look(t.Context(), "ann")
			if byFiles || !slices.Equal(got, c.want) || (err != nil) != (c.err != "") {
				t.Errorf("got %q, %v, by files %t", got, err, byFiles)
			}
			if err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("%v, want %q", err, c.err)
			}
		})
	}
	t.Setenv("PATH", t.TempDir())
	t.Setenv("NSS_WRAPPER_GROUP", "/groups")
	look, byFiles := authorize.SystemGroups()
	if _, err := look(t.Context(), "no-such-user"); err == nil || !byFiles {
		t.Errorf("without id, where files do not have all groups: by files %t, %v", byFiles, err)
	}
}
