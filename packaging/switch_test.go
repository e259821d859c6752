// Package packaging_test tests the functions of gojn-switch, the version script and the manual's shell commands. The
// tests that need a running systemd are scripts/systemd-test.sh, scripts/switch-test.sh and scripts/package-test.sh.
package packaging_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	st "gojn/storage/storagetest"
	"gojn/storage/vfs/memfs"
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

// vary returns the given states, plus a copy of each state for each of the possible contents of the named file.
func vary(states []files, name string, contents ...string) []files {
	all := slices.Clone(states)
	for _, state := range states {
		for _, text := range contents {
			with := maps.Clone(state)
			with[name] = text
			all = append(all, with)
		}
	}
	return all
}

const version = "namespaceID=4711\nclusterID=CID-test\ncTime=0\nstorageType=JOURNAL_NODE\nlayoutVersion=-66\n"

func voteStates() []files {
	states := []files{{"current/VERSION": version}}
	states = vary(states, "current/last-promised-epoch", "10\n")
	states = vary(states, "current/last-writer-epoch", "0\n", "9\n", "+10\r\n")
	states = vary(states, "gojn.vote", "withheld\n", "withheld by fsck, at epoch 3\n", "granted lost disks\n", "granted\n", "")
	states = vary(states, "current/gojn.refused", "0\n", "9\n", "10\n", "x")
	states = vary(states, st.Finalized(1, 3)+".rejected", "")
	for _, dir := range []string{"previous.tmp", "removed.tmp"} { // an interrupted upgrade, and an interrupted rollback
		state := files{dir + "/VERSION": version}
		if dir == "removed.tmp" {
			state["previous/VERSION"] = version
		}
		states = append(states, vary(vary([]files{state}, dir+"/last-promised-epoch", "10\n"), "gojn.vote", "withheld\n")...)
	}
	return append(states, files{"gojn.vote": "withheld\n"}, // not formatted
		files{"current/VERSION": version, "current/last-promised-epoch": "1\n", "current/last-writer-epoch": "", "gojn.vote": "withheld\n"})
}

// nodeWithholds reports whether a node started on these files would refuse to take part in a failover.
func nodeWithholds(t *testing.T, state files) bool {
	t.Helper()
	disk := st.DiskOn(t, memfs.NewMem())
	for name, text := range state {
		disk.Mkdir(filepath.Dir(name)).Put(name, text)
	}
	d, err := jnserver.OpenDir(st.Options(disk.Mem), fulldisk.ReserveSize{}, nil)
	if err != nil {
		t.Fatalf("%q: %v", state, err)
	}
	defer d.Close()
	return d.Vote().Withheld || d.PutIn() != nil
}

// TestSwitchReadsTheVote: gojn-switch reports exactly those journals that a restarted gojn node would keep out of
// failovers.
func TestSwitchReadsTheVote(t *testing.T) {
	top, states := t.TempDir(), voteStates()
	dirs := []string{filepath.Join(top, "edits"), filepath.Join(top, "other edits"), filepath.Join(top, "missing")}
	journal := func(i int) string { return filepath.Join(dirs[i%2], fmt.Sprint("ns", i)) }
	for i, state := range states {
		state.write(t, journal(i))
	}
	files{"a file": "", "name/current/VERSION": strings.Replace(version, "JOURNAL_NODE", "NAME_NODE", 1)}.write(t, dirs[0])
	said, withheld := callSwitchFunc(t, "list_vote_problems", strings.Join(dirs, "/\n")), 0
	for i, state := range states {
		want := nodeWithholds(t, state)
		if got := strings.Contains(said, journal(i)+" does not vote"); got != want {
			t.Errorf("the script objects: %t; the node withholds its vote: %t; the files: %q", got, want, state)
		}
		if want {
			withheld++
		}
	}
	if lines := strings.Count(said, "\n"); lines != withheld || withheld == 0 || withheld == len(states) {
		t.Errorf("the script prints %d lines, and %d of %d journals do not vote", lines, withheld, len(states))
	}
}

// TestSwitchFindsTheDirectories: gojn-switch reads the edits directories from the output of check and from the site
// files. If check names none and the site files do not list them all literally, it reports "unknown" instead of
// guessing.
func TestSwitchFindsTheDirectories(t *testing.T) {
	const key = "dfs.journalnode.edits.dir"
	property := func(name, value string) string {
		return "<property>\r\n\t<name>" + name + "</name>\n<value>\n " + value + " </value></property>\n"
	}
	plain := property(key, "/a")
	for name, tc := range map[string]struct{ checked, args, site, want string }{
		"nameservices":    {site: plain + property(key+".ns2", "/b c") + property(key+".perm", "700"), want: "/a,/b c"},
		"comments":        {site: "<!--" + property(key, "/old") + "-->" + plain + "<!-- x -->", want: "/a"},
		"the value first": {site: "<property><value>/a</value><name>" + key + "</name></property>", want: "/a"},
		"other keys": {site: plain + property("x", "${"+key+"}/x") +
			"<property><name>y</name><value>/y</value><description>see " + key + "</description></property>", want: "/a"},
		"options":         {args: "-D " + key + "=/b -D" + key + ".ns2=/c -D" + key + ".perm=700", site: plain, want: "/b,/c,/a"},
		"another file":    {args: "-conf more.xml", site: plain, want: "unknown,/a"},
		"a variable":      {site: plain + property(key+".ns2", "/${disk}/b"), want: "/a,unknown"},
		"an include":      {site: `<xi:include href="more.xml"/>` + plain, want: "unknown,/a"},
		"attributes":      {site: plain + `<property name="` + key + `.ns2" value="/b"/>`, want: "/a,unknown"},
		"no key":          {want: "unknown"},
		"the check fails": {checked: "failed   configuration: directory /x: bad\n", site: property(key, "${disk}"), want: "unknown"},
		"the check knows": {checked: "ok       directory /b: ext4\nfailed   directory /c d: full: make room\n",
			site: plain + property(key+".ns2", "${disk}"), want: "/b,/c d,/a"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			files{"lines": tc.checked, "settings": fmt.Sprintf("HADOOP_CONF_DIR=%s\nJOURNALNODE_ARGS=%q\n", dir, tc.args),
				"hdfs-site.xml": "<configuration>" + tc.site + "</configuration>"}.write(t, dir)
			dirs := strings.TrimSpace(callSwitchFunc(t, "edits_dirs", dir+"/lines", dir+"/settings"))
			if got := strings.ReplaceAll(dirs, "\n", ","); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

// TestSwitchReportsUnknownVote: gojn-switch reports an unknown vote if it cannot determine an edits directory, or cannot
// read the directory or one of its journals.
func TestSwitchReportsUnknownVote(t *testing.T) {
	dir := t.TempDir()
	loop := filepath.Join(dir, "loop") // not even root can read it
	st.Must(t, os.Symlink(loop, loop))
	for _, edits := range []string{"unknown", "", "relative", loop, dir} {
		if said := callSwitchFunc(t, "list_vote_problems", edits); !strings.Contains(said, "the vote is unknown") {
			t.Errorf("the objection to %q is %q", edits, said)
		}
	}
}

// TestSwitchRefusesIfNeeded: gojn-switch refuses to switch if safe-to-restart reports that a NameNode needs the node.
// After any other failure it prints the reason and continues.
func TestSwitchRefusesIfNeeded(t *testing.T) {
	for answer, want := range map[string]string{
		"echo yes: a": `^continued\n$`,
		"echo no: a: jn2 is out; echo needed: a; false": `(?s)jn2 is out.*nothing was changed.*refused\n$`,
		"echo no: a: a ticket is needed: 403; false":    `(?s)403.*cannot tell.*continued\n$`,
		"false": `(?s)could not run.*cannot tell.*continued\n$`,
	} {
		got := callSwitchFunc(t, "eval", "accept_outage=false; service_is_running() { true; }; run_in_check_unit() { false; }; "+
			"ask_safe_to_restart() { "+answer+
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
	for _, name := range strings.Fields(`effective_unit runs_this_binary stop_service list_enable_links has_java_service
		service_edits_dirs service_uses_gojn save_unit_if_edited remove_units reload_systemd`) {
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
