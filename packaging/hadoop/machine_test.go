// Package hadoop_test runs the commands in docs/hadoop-scripts.md against the fake Hadoop scripts in testdata. Set
// GOJN_HADOOP2_HOME and GOJN_HADOOP3_HOME to unpacked releases to use the real scripts instead. The java and ssh
// commands are always fakes.
package hadoop_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/testing/nodetest"
)

var binary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "journalnode")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	binary = filepath.Join(dir, "journalnode")
	build := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", binary, "gojn/cmd/journalnode")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		panic(fmt.Sprintf("building the command: %v\n%s", err, out))
	}
	m.Run()
}

// A release describes the scripts of one major version of Hadoop.
type release struct {
	name    string
	suffix  string // the suffix of the names of this release's code blocks in the manual
	daemon  string // the command that starts and stops daemons
	options string // the environment variable for the JournalNode's JVM options
}

var (
	hadoop2 = release{"hadoop2", "-two", "hadoop-daemon.sh", "HADOOP_JOURNALNODE_OPTS"}
	hadoop3 = release{"hadoop3", "-three", "hdfs --daemon", "HDFS_JOURNALNODE_OPTS"}
)

// A machine is a temporary installation of Hadoop and gojn in dir. Commands run with HOME set to dir.
type machine struct {
	release
	t        *testing.T
	dir      string
	env      []string
	rpc, web string
}

func eachRelease(t *testing.T, test func(*testing.T, *machine)) {
	t.Parallel()
	for _, r := range []release{hadoop2, hadoop3} {
		t.Run(r.name, func(t *testing.T) { test(t, newMachine(t, r)) })
	}
}

func newMachine(t *testing.T, r release) *machine {
	t.Parallel()
	if _, err := exec.LookPath("pgrep"); err != nil {
		if os.Getenv("COMPAT") == "required" {
			t.Fatal(err)
		}
		t.Skipf("needs procps: %v", err)
	}
	dir, web := t.TempDir(), nodetest.FreePort(t)
	prefix := dir + "/any prefix"
	m := &machine{release: r, t: t, dir: dir, rpc: nodetest.FreePort(t), web: "http://" + web, env: []string{
		"HOME=" + dir, "USER=operator", "PREFIX=" + prefix, "HADOOP_HOME=" + dir + "/hadoop", "HADOOP_CONF_DIR=" + dir + "/conf",
		"PATH=" + strings.Join([]string{dir + "/fakes/bin", dir + "/hadoop/bin", dir + "/hadoop/sbin", prefix + "/bin", os.Getenv("PATH")}, ":"),
		"BINARY=" + binary, "SCRIPTS=" + cmp.Or(os.Getenv("GOJN_"+strings.ToUpper(r.name)+"_HOME"), "testdata/"+r.name),
	}}
	// Copy with cp, because running a script that this process wrote while another test forked can fail with ETXTBSY.
	m.run(`mkdir -p "$PREFIX"/{bin,share/gojn/hadoop} ~/{conf,logs,pids}
		mkdir -p ~/hadoop/{libexec/shellprofile.d,share/hadoop/{common,hdfs,yarn,mapreduce}}
		cp -r *.sh bin "$PREFIX/share/gojn/hadoop"
		ln "$BINARY" "$PREFIX/bin"
		cp -rL "$SCRIPTS"/{bin,sbin,libexec} ~/hadoop
		cp -r testdata/fakes ~
		touch ~/conf/log4j.properties
		echo localhost | tee ~/conf/{workers,slaves}`)
	nodetest.WriteFile(t, dir+"/conf/hdfs-site.xml", nodetest.SiteXML(nodetest.With(nodetest.Loopback(dir),
		"dfs.journalnode.rpc-address", m.rpc, "dfs.journalnode.http-address", web, "dfs.ha.namenodes.a", "from-site")))
	m.export(`JAVA_HOME=~/fakes HADOOP_LOG_DIR=~/logs HADOOP_PID_DIR=~/pids HADOOP_IDENT_STRING=hdfs HADOOP_NICENESS=$(nice)`)
	m.export(`HADOOP_OPTS="$HADOOP_OPTS -Djava.net.preferIPv4Stack=true" HDFS_{NAME,DATA,JOURNAL}NODE_USER=$USER`)
	t.Cleanup(func() {
		for _, daemon := range []string{"namenode", "datanode", "journalnode"} {
			if pid := m.pid(daemon); strings.Contains(proc(pid, "environ"), dir) {
				_ = syscall.Kill(pid, syscall.SIGKILL)
				m.awaitExit(pid)
			}
		}
		if t.Failed() {
			t.Logf(".out:\n%s\n.log:\n%s", m.log(".out"), m.log(".log"))
		}
	})
	return m
}

// export appends variables to hadoop-env.sh. It omits the final newline, as some editors do.
func (m *machine) export(variables string) {
	name := m.dir + "/conf/hadoop-env.sh"
	nodetest.WriteFile(m.t, name, read(name)+"\nexport "+variables)
}

func (m *machine) command(script string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Minute)
	m.t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "bash", "-ec", script)
	cmd.Env, cmd.WaitDelay = m.env, nodetest.Timeout
	return cmd
}

// run runs a script that must succeed, and returns its output.
func (m *machine) run(script string) string {
	m.t.Helper()
	return m.wantExitCode(0, script)
}

func (m *machine) wantExitCode(code int, script string) string {
	m.t.Helper()
	cmd := m.command(script)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		m.t.Fatalf("%s: %v, want exit code %d:\n%s", script, err, code, out)
	}
	return string(out)
}

// runManualBlock runs the named code block of the manual, with the manual's variables pointing to m's directories.
func (m *machine) runManualBlock(name string) {
	m.t.Helper()
	block := func(name string) string {
		found := regexp.MustCompile("(?s)<!-- run: " + name + " -->\n```sh\n(.*?)```").FindStringSubmatch(read("../../docs/hadoop-scripts.md"))
		if found == nil {
			m.t.Fatalf("the manual has no block %s", name)
		}
		return found[1]
	}
	variables := strings.NewReplacer("=/etc/hadoop", "=$HOME", "=/usr", "=$PREFIX").Replace(block("variables"))
	if strings.Contains(variables, "=/") {
		m.t.Fatalf("a directory outside the test's:\n%s", variables)
	}
	m.run(variables + block(name))
}

// read returns the contents of the named file, or "" if it cannot be read.
func read(name string) string {
	text, _ := os.ReadFile(name)
	return string(text)
}

func proc(pid int, file string) string { return read(fmt.Sprintf("/proc/%d/%s", pid, file)) }

// pid returns the process ID in the daemon's pid file, or 0 if there is no such file.
func (m *machine) pid(daemon string) int {
	pid, _ := strconv.Atoi(strings.TrimSpace(read(m.dir + "/pids/hadoop-hdfs-" + daemon + ".pid")))
	return pid
}

func (m *machine) log(extension string) string {
	host, _ := os.Hostname()
	return read(m.dir + "/logs/hadoop-hdfs-journalnode-" + host + extension)
}

// awaitGojn waits until the .log file shows the given number of startups. It returns the process ID in the pid file,
// after checking that the process is gojn.
func (m *machine) awaitGojn(starts int) int {
	m.t.Helper()
	nodetest.Poll(m.t, "gojn is up", func() bool { return strings.Count(m.log(".log"), "JournalNode is up") == starts })
	pid := m.pid("journalnode")
	m.mustContain(strings.ReplaceAll(proc(pid, "cmdline"), "\x00", " "), "any prefix/bin/journalnode -Dproc_journalnode ")
	return pid
}

func (m *machine) awaitJava(daemon string) int {
	m.t.Helper()
	nodetest.Poll(m.t, "Java runs the "+daemon, func() bool { return strings.HasPrefix(proc(m.pid(daemon), "cmdline"), "jvm ") })
	return m.pid(daemon)
}

func (m *machine) awaitExit(pid int) {
	m.t.Helper()
	nodetest.Poll(m.t, "the process ends", func() bool {
		status := proc(pid, "status")
		return status == "" || strings.Contains(status, "(zombie)") && strings.Contains(status, "Threads:\t1\n")
	})
}

func (m *machine) mustContain(text, part string) {
	m.t.Helper()
	if !strings.Contains(text, part) {
		m.t.Fatalf("no %q in:\n%s", part, text)
	}
}

func (m *machine) wantMemoryLimit(bytes float64) {
	m.t.Helper()
	if got := nodetest.Bean(m.t, m.web, "java.lang:type=Memory")["HeapMemoryUsage"].(map[string]any)["max"]; got != bytes {
		m.t.Errorf("the memory limit is %v, want %v", got, bytes)
	}
}
