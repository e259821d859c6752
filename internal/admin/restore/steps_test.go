package restore

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"gojn/internal/testing/nodetest"
)

func TestSteps(t *testing.T) {
	for _, tt := range []struct {
		script    restoreScript
		want, not string
	}{
		{restoreScript{Release: "2.7.7"}, "hadoop-daemon.sh start namenode", "forceExit"},
		{restoreScript{Release: "3.5.0", AutomaticFailover: true}, "start zkfc", "transitionToActive"},
		{restoreScript{Dirs: []string{"/new/"}, restoredDir: "/new"}, "-initializeSharedEdits", "/new/current"},
		{restoreScript{use: JournalKept}, "-bootstrapStandby", "Journal"},
		{restoreScript{use: JournalKept}, "start namenode", "-initializeSharedEdits"},
		{restoreScript{systemd: []Daemon{nameNodeDaemon}}, "systemctl start hadoop-hdfs-namenode", "stop namenode"},
		{restoreScript{use: JournalUnknown}, "has a journal", "$dir/previous"},
	} {
		if got := fmt.Sprint(tt.script.steps()); !strings.Contains(got, tt.want) || strings.Contains(got, tt.not) {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

// fakeHadoopScript defines a fake hdfs command for bash. Like the real one, it refuses to initialize an existing
// journal, and erases the name directories for -bootstrapStandby.
const fakeHadoopScript = `sync() { :; }; sleep() { :; }; timeout() { "${@:2}"; }; unset HADOOP_USER_NAME
hdfs() {
	case "$*" in
	"getconf -confKey dfs.ha.namenodes.ns1") echo a,b ;;
	"getconf -confKey dfs.namenode.name.dir.ns1.b") echo "$B_URI, $ROOT/b2" ;;
	"getconf -confKey dfs.namenode."*.dir | *datanode.data.dir) echo file:///nowhere ;;
	getconf*) false ;;
	*"-report -dead") ;;
	*-report*) echo "Hostname: dn1" ;;
	*-initializeSharedEdits*) test ! -e "$ROOT/jn/ns1/current" && mkdir "$ROOT/jn/ns1/current" && echo filled >"$ROOT/jn/ns1/current/VERSION" ;;
	*-bootstrapStandby*) for d in "$ROOT"/b{,2}; do rm -rf "$d/current"; mkdir -p "$d/current"; echo copied >"$d/current/VERSION"; done ;;
	esac
}
`

// TestSteps_DestroyNothing: the steps preserve every existing file and reach the expected state, even when run twice,
// with unusual path names, or on empty disks.
func TestSteps_DestroyNothing(t *testing.T) {
	for _, tt := range []struct {
		name    string
		use     JournalUse
		old     []string
		journal string
	}{
		{"it's $x %s \"!", JournalReplaced, []string{"a/current", "b/current", "b2/current", "jn/ns1/current", "jn/ns1/previous"}, "filled"},
		{"tab\t\u00a0'\\", JournalReplaced, nil, "filled"},
		{"kept", JournalKept, []string{"jn/ns1/current"}, "old"},
		{"empty", JournalUnknown, nil, "filled"},
		{"not empty", JournalUnknown, []string{"a/current", "jn/ns1/current"}, "old"},
	} {
		root := filepath.Join(t.TempDir(), tt.name)
		put := func(dir, text string) {
			nodetest.Must(t, os.MkdirAll(filepath.Join(root, dir), 0o700))
			nodetest.Must(t, os.WriteFile(filepath.Join(root, dir, "VERSION"), []byte(text+"\n"), 0o600))
		}
		put("restored/current", "new")
		for _, dir := range tt.old {
			put(dir, "old")
		}
		text := fakeHadoopScript
		for _, step := range (restoreScript{Nameservice: "ns1", ID: "a", Dirs: []string{root + "/a"}, journal: "ns1",
			editsDir: root + "/jn", restoredDir: root + "/restored", use: tt.use}).steps() {
			if strings.HasPrefix(step.What, "wait for the DataNodes") {
				break // TestSteps_End covers the rest.
			}
			text += strings.Join(step.Commands, "\n") + "\n"
		}
		if tt.use == JournalUnknown {
			nodetest.Must(t, os.MkdirAll(root+"/jn/ns1", 0o700))
		}
		shell := exec.CommandContext(t.Context(), "bash", "-c", text+text)
		shell.Env = append(os.Environ(), "ROOT="+root, "B_URI="+(&url.URL{Scheme: "file", Path: root + "/b"}).String())
		out, err := shell.CombinedOutput()
		if err != nil || len(out) > 0 != (tt.use == JournalUnknown) || strings.ContainsAny(text[len(fakeHadoopScript):], "\t\u00a0") {
			t.Errorf("%q: %v: %s\n%s", tt.name, err, out, text)
		}
		has := func(dir string) string {
			data, _ := os.ReadFile(filepath.Join(root, dir, "VERSION"))
			return strings.TrimSpace(string(data))
		}
		old := 0
		nodetest.Must(t, fs.WalkDir(os.DirFS(root), ".", func(dir string, _ fs.DirEntry, err error) error {
			if has(dir) == "old" {
				old++
			}
			return err
		}))
		if old != len(tt.old) || has("jn/ns1/current") != tt.journal || has("a/current") != "new" || has("b/current") != "copied" {
			t.Errorf("%q: %d of %d old files are left; the journal is %q", tt.name, old, len(tt.old), has("jn/ns1/current"))
		}
	}
}

// TestSteps_Lines: each command for a program is one line.
func TestSteps_Lines(t *testing.T) {
	for _, step := range (restoreScript{use: JournalReplaced}).steps() {
		if strings.ContainsFunc(strings.Join(step.Commands, ""), unicode.IsControl) {
			t.Errorf("several lines: %q", step.Commands)
		}
	}
}

// TestFunctions_AsRoot: the functions choose the daemon's user, leave no file to root, and say why they fail.
func TestFunctions_AsRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	const setup = `PATH=$PATH:/usr/sbin; HADOOP_USER_NAME=daemon; sync() { :; }
		chmod 755 ..; mkdir -p {owned,roots,restored}/current new; touch {owned,roots,restored}/current/VERSION
		chown -R nobody owned; chmod 700 restored
		echo 'case $3 in *.dir) echo "[SSD]file://$PWD/missing, [DISK]$PWD/owned" ;; who) id -un ;; *) echo 0.0.0.0:$port ;; esac' >hdfs
		chmod 755 . hdfs; PATH=$PWD:$PATH; export port
	`
	for commands, want := range map[string]string{
		"use_dirs missing owned; as_user $user id -un":  "nobody",
		"use_dirs roots; as_user $user id -un":          "root",
		"use_dirs new; as_user $user id -un":            "daemon",
		"port=9866; use_datanode; as_user $user id -un": "nobody",
		"port=1004; use_datanode; as_user $user id -un": "root",

		"use_dirs owned; install_once restored old && find owned -user root && echo owned/*/*": "owned/current/VERSION owned/old/VERSION",
		"use_dirs restored; install_once restored old && stat -c %U restored/current/VERSION":  "daemon",
		"unset HADOOP_USER_NAME; use_dirs /tmp/hadoop-root/x || echo failed":                   ".*user.name.*\nfailed",
		"conf who": "daemon",

		"use_dirs owned; install_once elsewhere old || ls owned": "cannot read elsewhere: .*\ncurrent",
		"use_dirs new; install_once restored old":                "mkdir: .*Permission denied",

		"use_dirs owned; exec 3>owned/in_use.lock; require_stopped && echo stale":                                       "stale",
		"use_dirs owned; exec 3< <(flock owned/in_use.lock yes 2>&-); read -u 3; install_once restored old || ls owned": "a running daemon .*\ncurrent\nin_use.lock",
	} {
		bash := exec.CommandContext(t.Context(), "bash", "-c", setup+functions.Standalone(commands))
		bash.Dir = t.TempDir()
		if out, _ := bash.CombinedOutput(); !regexp.MustCompile("^" + want + "\n$").Match(out) {
			t.Errorf("%s: %s", commands, out)
		}
	}
}

// TestSteps_End: the steps leave safe mode only when the known DataNodes have reported. Afterwards they refuse to stop anything.
func TestSteps_End(t *testing.T) {
	dir := t.TempDir()
	steps := restoreScript{Nameservice: "ns1", restoredDir: dir}.steps()
	first, last := steps[0], steps[len(steps)-2]
	run := func(step Step, variables, want string) {
		t.Helper()
		const fakes = `sleep() { :; }; timeout() { "${@:2}"; }
			hdfs() {
				case "$*" in
				*"-report -dead") for host in $DEAD; do echo "Hostname: $host"; done ;;
				*-report*) for host in $LIVE; do printf 'Hostname: %s\nLast Block Report: %s\n\n' ${host/:/ }; done ;;
				getconf*) echo /nowhere ;;
				*) echo "ran $*" ;;
				esac
			}
		`
		out, err := exec.CommandContext(t.Context(), "bash", "-c", variables+"\n"+fakes+step.Commands[0]).CombinedOutput()
		if got := fmt.Sprint(string(out), err); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s with %s:\n%s", step.What, variables, got[max(len(got)-500, 0):])
		}
	}
	run(first, "", "cannot read .*: copy it to this host.*\nexit status 1")
	nodetest.Must(t, os.Mkdir(dir+"/current", 0o700))
	nodetest.WriteFile(t, dir+"/current/VERSION", "")
	run(first, "", "^<nil>")
	run(last, "", "in time: all.*\n.*WITHOUT_DATANODES=yes\nexit status 1")
	run(first, "LIVE='dn1:today dn2:today'", "^<nil>")
	run(first, "LIVE=dn1:today", "^<nil>")
	run(last, "LIVE=dn1:today DEAD=dn3", "in time: dn2 dn3\\.")
	run(last, "LIVE='dn1:today dn2:Never'", "in time: dn2\\.")
	run(last, "WITHOUT_DATANODES=yes", "^ran dfsadmin .*forceExit\n<nil>")
	nodetest.Must(t, os.Remove(dir+"/finished"))
	run(last, "LIVE='dn1:today dn2:today'", "\nran dfsadmin .*forceExit\n<nil>")
	for i, step := range steps {
		if i == 0 || strings.Contains(step.body, " stop ") || strings.Contains(step.body, "install_once") {
			run(step, "", "^this restore has finished.*\nexit status 1")
		}
	}
}

func TestChangeBackupTarget(t *testing.T) {
	for old, want := range map[string]string{
		"=/backup/hdfs":                   "=/backup/hdfs/after-restore-2",
		" = /x":                           " = /x/after-restore-2",
		`="hdfs://far/a b/" `:             `="hdfs://far/a b/after-restore-2"`,
		"=/backup/hdfs/after-restore-1-1": "=/backup/hdfs/after-restore-2",
	} {
		file := filepath.Join(t.TempDir(), "gojn-backup")
		nodetest.WriteFile(t, file, "BACKUP_TARGET"+old+"\nBACKUP_ARGS=--keep 30d\n")
		command := `systemctl() { echo "$@"; }; ` + functions.Standalone(call("change_backup_target", file, "after-restore-2")+` && cat "$0"`)
		out, err := exec.CommandContext(t.Context(), "bash", "-c", command, file).CombinedOutput()
		if !strings.HasSuffix(string(out), "restart gojn-backup\nBACKUP_TARGET"+want+"\nBACKUP_ARGS=--keep 30d\n") {
			t.Errorf("%s: %v: %s", old, err, out)
		}
	}
}
