// Package packaging_test tests the functions of gojn-switch, the version script and the manual's shell commands. The
// tests that need a running systemd are scripts/systemd-test.sh, scripts/switch-test.sh and scripts/package-test.sh.
package packaging_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	st "gojn/storage/storagetest"
)

// callSwitchFunc calls a function of gojn-switch, and returns what it prints.
func callSwitchFunc(t *testing.T, function string, args ...string) string {
	t.Helper()
	functions, _, ok := strings.Cut(read(t, "systemd/gojn-switch"), "\ncase ${1:-} in\n")
	if !ok {
		t.Fatal("the end of the functions in gojn-switch was not found")
	}
	out, err := exec.Command("sh", append([]string{"-c", functions + "\n\"$@\"", "sh", function}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", function, err, out)
	}
	return string(out)
}

// files maps file names to contents.
type files map[string]string

func (f files) write(t *testing.T, dir string) {
	t.Helper()
	for name, text := range f {
		name = filepath.Join(dir, name)
		st.Must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		st.Must(t, os.WriteFile(name, []byte(text), 0o644))
	}
}

// TestUnitHeader: gojn-switch recognizes the unit.
func TestUnitHeader(t *testing.T) {
	callSwitchFunc(t, "is_gojn_unit", "systemd/hadoop-hdfs-journalnode.service")
}

// TestSwitchAsksAboutTheVote: the Java JournalNode may start only if the binary confirms the votes. Without systemd, the binary
// gets the settings in /etc/default.
func TestSwitchAsksAboutTheVote(t *testing.T) {
	for binary, want := range map[string]string{
		`[ "$*" = 'check --votes --config /conf -D a=*' ]`: `^may vote\n$`,
		"echo ns1 does not vote; exit 1":                   `(?s)^ns1 does not vote\n.*can lose acknowledged edits\nrefused\n$`,
		"kill -KILL $$":                                    `(?s)can lose acknowledged edits\nrefused\n$`,
		"":                                                 `(?s)No such file.*can lose acknowledged edits\nrefused\n$`,
	} {
		top := t.TempDir()
		files{"default": "HADOOP_CONF_DIR=/conf\nJOURNALNODE_ARGS=\"-D a=*\"\n", "a=file": ""}.write(t, top)
		if binary != "" {
			files{"bin/journalnode": binary}.write(t, top)
		}
		got := callSwitchFunc(t, "eval", "cd '"+top+`'; chmod -Rf +x bin || true; prefix=. name=../..$PWD/default
			systemd_is_running() { false; }
			java_may_vote && echo may vote || echo refused`)
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%q: %q", binary, got)
		}
	}
}

// TestSwitchRefusesIfNeeded: gojn-switch switches only if safe-to-restart says yes. Otherwise it prints the reason and a way on.
func TestSwitchRefusesIfNeeded(t *testing.T) {
	for answer, want := range map[string]string{
		"echo yes: a":                                `^continued\n$`,
		"echo no: a: jn2 is out; false":              `(?s)jn2 is out.*nothing was changed.*refused\n$`,
		"echo no: a: a ticket is needed: 403; false": `(?s)403.*as an HDFS superuser.*refused\n$`,
		"false": `(?s)could not run.*--accept-outage.*refused\n$`,
	} {
		got := callSwitchFunc(t, "eval", "accept_outage=false; service_is_running() { true; }; "+
			"ask_journalnode() { "+answer+
			"; }; (refuse_if_needed) && echo continued || echo refused")
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: %q", answer, got)
		}
	}
}

// TestSwitchStopsWithoutShadowDropIn: gojn-switch exits if it cannot hide a drop-in of the Java service.
func TestSwitchStopsWithoutShadowDropIn(t *testing.T) {
	top := t.TempDir()
	files{"lib/jn.d/java.conf": "", "units/jn.d": "a file in place of the directory"}.write(t, top)
	out := callSwitchFunc(t, "eval", "cd '"+top+`'
		unit=jn etc=etc other_unit_dirs=lib saved_drop_ins=saved saved_java=saved
		choose_unit_dir() { echo units; }
		install_unit() { :; }
		reload_systemd() { :; }
		trap 'echo "exit code $?"; exit 0' EXIT
		install_gojn_service`)
	if !strings.Contains(out, "units/jn.d") || !strings.HasSuffix(out, "exit code 1\n") {
		t.Errorf("got %q, want an error about the directory and exit code 1", out)
	}
}

// TestUninstallFailsIfJavaStaysEnabled: uninstall fails if the Java JournalNode must not start but cannot be disabled.
func TestUninstallFailsIfJavaStaysEnabled(t *testing.T) {
	script := "switch_marker=" + filepath.Join(t.TempDir(), "missing") + "\n"
	for name := range strings.FieldsSeq(`effective_unit runs_this_binary stop_service list_enable_links has_java_service
		service_uses_gojn save_unit_if_edited remove_units reload_systemd`) {
		script += name + "() { true; }\n"
	}
	for _, name := range []string{"was_switched_from_java", "java_may_vote", "disable_java"} {
		script += name + "() { false; }\n"
	}
	got := callSwitchFunc(t, "eval", script+"(uninstall) || echo exit code $?")
	if !strings.Contains(got, "cannot be disabled") || !strings.Contains(got, "exit code 1") {
		t.Errorf("uninstall prints %q", got)
	}
}
