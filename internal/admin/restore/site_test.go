package restore

import (
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

// A scriptedSite runs the script of a restore against the stand-ins in testdata/fakes.sh. Each host is a directory. The hosts a and b have a
// NameNode of that name and a JournalNode, a has the backup, and d has a DataNode. All daemons are running.
type scriptedSite struct {
	*testing.T
	root   string
	script script
	fakes  string
	keys   map[string]string // further keys in the site files
}

func newScriptedSite(t *testing.T, use JournalUse) *scriptedSite {
	t.Parallel()
	s := &scriptedSite{T: t, root: filepath.Join(t.TempDir(), `it's $x %s "!`), keys: map[string]string{}}
	s.fakes = string(errtest.Value(os.ReadFile("testdata/fakes.sh"))(t))
	p := errtest.Value(twoImages(t).plan("8"))(t)
	p.Dir = s.root + "/restored"
	p.Use = use
	p.script.restoredDir = p.Dir
	p.script.use = use
	p.script.confirmation = ""
	p.script.first = firstNameNode{"a", "a (m1 $(touch ran))"}
	p.UseSystemd([]Daemon{"journalnode", "namenode", "zkfc"})
	nodetest.Must(t, p.Write(t.Context(), noProgress))
	s.script = p.script
	for _, host := range []string{"a", "b"} {
		for _, file := range []string{"name/current/VERSION", "name 2/current/VERSION", "journal/ns1/current/VERSION", "journal/ns1/previous/VERSION",
			"runs-namenode", "runs-zkfc", "runs-journalnode"} {
			s.put(host+"/"+file, "old")
		}
	}
	for _, file := range []string{"d/data/VERSION", "d/runs-datanode", "a/runs-gojn-backup"} {
		s.put(file, "old")
	}
	s.put("a/gojn-backup", "BACKUP_TARGET=/backup")
	return s
}

func (s *scriptedSite) put(name, text string) {
	nodetest.Must(s.T, os.MkdirAll(filepath.Dir(filepath.Join(s.root, name)), 0o755))
	nodetest.WriteFile(s.T, filepath.Join(s.root, name), text+"\n")
}

func (s *scriptedSite) configure(host string) {
	dir := filepath.Join(s.root, host)
	keys := map[string]string{
		"dfs.ha.namenodes.ns1":                  "a, b",
		"dfs.namenode.rpc-address.ns1.a":        "192.0.2.200:8020",
		"dfs.namenode.rpc-address.ns1.b":        "192.0.2.200:8020",
		"dfs.namenode.name.dir.ns1." + host:     dir + "/name/, " + (&url.URL{Scheme: "file", Path: dir + "/name 2"}).String(),
		"dfs.namenode.http-address":             "0.0.0.0:9870",
		"dfs.ha.automatic-failover.enabled.ns1": "true",
		"dfs.journalnode.edits.dir":             dir + "/journal",
		"dfs.datanode.data.dir":                 "[SSD]" + dir + "/missing,[DISK]" + dir + "/data",
	}
	keys["dfs.namenode.rpc-address.ns1."+host] = "127.0.0.1:8020"
	maps.Copy(keys, s.keys)
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		lines = append(lines, key+" "+keys[key])
	}
	s.put(host+"/conf/hdfs-site.xml", strings.Join(lines, "\n"))
}

// run runs a command line on a host, where the function script calls the script. It returns the output, the exit code, and the commands
// that have changed something.
func (s *scriptedSite) run(host, line string) string {
	s.configure(host)
	s.put(host+"/script", strings.Replace(s.script.text(), "\nmain \"$@\"", s.fakes+"\nmain \"$@\"", 1))
	bash := exec.CommandContext(s.Context(), "bash", "-c",
		`script() { bash script "$@"; }; `+line+`; echo exit $?; cat ../ran 2>/dev/null; rm -f ../ran`)
	bash.Dir = filepath.Join(s.root, host)
	bash.Env = append(os.Environ(), "ROOT="+s.root, "HOST="+bash.Dir, "HADOOP_CONF_DIR=conf", "HADOOP_USER_NAME=root", "TMPDIR="+s.root)
	out, _ := bash.CombinedOutput()
	return string(out)
}

// want runs the step with the given action after a prefix such as a variable's assignment, and matches the end of the result of run.
func (s *scriptedSite) want(host, prefix, action, pattern string) {
	s.Helper()
	s.wantLine(host, prefix+" script "+s.step(action).Name, pattern)
}

func (s *scriptedSite) wantLine(host, line, pattern string) {
	s.Helper()
	if out := s.run(host, line); !regexp.MustCompile("(?s)" + pattern + "\n$").MatchString(out) {
		s.Fatalf("on %s: %s:\n%s\nwant %s", host, line, out, pattern)
	}
}

func (s *scriptedSite) step(action string) Step {
	all := slices.Concat(s.script.steps(), s.script.undoSteps())
	return all[slices.IndexFunc(all, func(step Step) bool { return step.action == action })]
}

// follow runs the steps before the one with the given action, or all of them, on their hosts. It returns what they have changed.
func (s *scriptedSite) follow(steps []Step, before string) (changes string) {
	s.Helper()
	hosts := map[Role]string{FirstNameNode: "a", OtherNameNodes: "b", NameNodes: "ab", JournalNodes: "ab", DataNodes: "d", BackupHost: "a"}
	for _, step := range steps {
		if step.action == before {
			break
		}
		for host := range strings.SplitSeq(hosts[step.Role], "") {
			prefix := ""
			if step.action == "finish" {
				prefix = "LIVE=d:today "
			}
			out := s.run(host, prefix+"script "+step.Name)
			_, ran, ok := strings.Cut(out, "exit 0\n")
			if !ok {
				s.Fatalf("on %s:\n%s", host, out)
			}
			for line := range strings.Lines(ran) {
				changes += fmt.Sprintf("%s: %s", host, line)
			}
		}
	}
	return changes
}

// followUntil runs the restore's steps before the one with the given action.
func (s *scriptedSite) followUntil(action string) { s.Helper(); s.follow(s.script.steps(), action) }

// state lists the daemons that run, and the files of their directories with the first word of each, without what a restore has set aside.
func (s *scriptedSite) state() (list []string) {
	inUse := regexp.MustCompile(`^./(runs-.*|.*/(current|previous)/VERSION|.*/gojn\.vote)$`)
	nodetest.Must(s.T, fs.WalkDir(os.DirFS(s.root), ".", func(name string, _ fs.DirEntry, err error) error {
		if text, _ := os.ReadFile(filepath.Join(s.root, name)); strings.Contains(name, "/runs-") {
			list = append(list, name)
		} else if inUse.MatchString(name) {
			list = append(list, name+" "+strings.Fields(string(text))[0])
		}
		return err
	}))
	return list
}
