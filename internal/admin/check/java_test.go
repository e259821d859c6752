package check

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/internal/admin/javanode"
	"gojn/internal/daemon"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// These ports appear only in the fake /proc. The tests do not listen on them or connect to them.
const rpcPort, webPort = 8485, 8480

var loopback = binary.NativeEndian.Uint32([]byte{127, 0, 0, 1})

// A fakeMachine is a test fixture with site files, an edits directory and a fake /proc.
type fakeMachine struct {
	t           *testing.T
	proc        javanode.Proc
	conf, edits string
	sockets     string
}

func newFakeMachine(t *testing.T) *fakeMachine {
	m := &fakeMachine{t: t, proc: javanode.Proc(t.TempDir()), edits: t.TempDir()}
	m.conf = m.writeSiteFiles(m.edits)
	m.write("1/comm", "init\n")
	m.write("self/net/tcp", "")
	return m
}

// writeSiteFiles writes site files for the given edits directory, and returns their directory.
func (m *fakeMachine) writeSiteFiles(edits string) string {
	return nodetest.ConfDir(m.t, map[string]string{"dfs.journalnode.edits.dir": edits,
		"dfs.journalnode.rpc-address":  fmt.Sprint("127.0.0.1:", rpcPort),
		"dfs.journalnode.http-address": fmt.Sprint("127.0.0.1:", webPort)})
}

func (m *fakeMachine) path(name string) string {
	path := filepath.Join(string(m.proc), name)
	nodetest.Must(m.t, os.MkdirAll(filepath.Dir(path), 0o755))
	return path
}

func (m *fakeMachine) write(name, text string) { nodetest.WriteFile(m.t, m.path(name), text) }

func (m *fakeMachine) link(pid int, name, target string) {
	nodetest.Must(m.t, os.Symlink(target, m.path(fmt.Sprintf("%d/%s", pid, name))))
}

// listen adds a listening socket to the fake /proc. The port also serves as its inode number.
func (m *fakeMachine) listen(port int) {
	m.sockets += fmt.Sprintf("0: %08X:%04X 00000000:0000 0A 0:0 0:0 0 %d 0 %[2]d\n", loopback, port, os.Geteuid())
	m.write("self/net/tcp", m.sockets)
}

// addJavaNode adds a Java JournalNode process to the fake /proc. The words before "--" are JVM options, and the rest
// are arguments. The node runs Hadoop 3.4.2 unless the options set another class path.
func (m *fakeMachine) addJavaNode(pid int, conf string, ports []int, words ...string) {
	options, arguments, _ := strings.Cut(strings.Join(words, " "), "--")
	line := "java -cp " + conf + ":/lib/hadoop-hdfs-3.4.2.jar " + options +
		" org.apache.hadoop.hdfs.qjournal.server.JournalNode " + arguments
	for name, text := range map[string]string{"comm": "java\n", "cmdline": strings.Join(strings.Fields(line), "\x00") + "\x00",
		"environ": "", "status": fmt.Sprintf("Uid:\t%d\t%[1]d\n", os.Geteuid())} {
		m.write(fmt.Sprintf("%d/%s", pid, name), text)
	}
	m.link(pid, "root", "/")
	m.link(pid, "cwd", "/")
	m.link(pid, "fd/0", "/dev/null")
	for _, port := range ports {
		m.listen(port)
		m.link(pid, fmt.Sprint("fd/", port), fmt.Sprintf("socket:[%d]", port))
	}
}

func (m *fakeMachine) options() daemon.Options {
	o := daemon.Options{CheckFileSystem: func(vfs.FS, string, *slog.Logger) {}}
	o.Conf.ConfDir, o.OpenFileSystem = m.conf, func(*slog.Logger) (vfs.FS, error) { return vfs.OS(), nil }
	return o
}

// TestCompareWithJava: the check compares only the Java JournalNode that gojn would replace, reports each difference
// without revealing secrets, and never reports "ok" for something that it could not examine.
func TestCompareWithJava(t *testing.T) {
	own := []int{rpcPort}
	for name, c := range map[string]struct {
		prepare func(*fakeMachine)
		lines   []string // patterns of the expected lines; a leading ! means that no line may match
	}{
		"none":        {func(*fakeMachine) {}, []string{"warning java: no Java JournalNode is running here", "warning monitoring: .*not examined", "!ok monitoring"}},
		"hidden proc": {func(m *fakeMachine) { m.write("1/comm", "") }, []string{"warning java: .*/proc does not show all", "!ok java"}},
		"no sockets": {func(m *fakeMachine) { nodetest.Must(m.t, os.Remove(m.path("self/net/tcp"))) },
			[]string{"warning java: the search .* has failed", "warning addresses: .*port 8485 is free", "!ok addresses"}},
		"unknown program": {func(m *fakeMachine) { m.listen(rpcPort) },
			[]string{"warning java: a program listens on 127.0.0.1:8485", "warning addresses: cannot determine which", "!ok addresses"}},
		"no pages": {func(m *fakeMachine) { m.addJavaNode(100, m.conf, own) }, []string{"warning java: the HTTP endpoints .* cannot be read", "!ok java", "!failed"}},
		"hidden process": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, own, "-Dcom.sun.management.jmxremote.port=8004")
			nodetest.Must(m.t, os.Remove(m.path("100/environ")))
		}, []string{"warning java: the environment", "warning monitoring: .*port 8004", "warning monitoring: the other ports", "!failed"}},
		"another site's": {func(m *fakeMachine) {
			m.addJavaNode(100, m.writeSiteFiles(m.t.TempDir()), []int{9485}, "-agentlib:jdwp")
		},
			[]string{"warning java: .*pid 100 .*was not compared", "!.*jdwp", "!failed"}},
		"beside another": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, []int{9485}, "-agentlib:jdwp -- -D dfs.journalnode.edits.dir=/other")
			m.addJavaNode(101, m.conf, own, "-Duser.timezone=UTC")
		}, []string{"warning java: .*-Duser.timezone", "!.*jdwp", "!failed"}},
		"release": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, own, "-cp", m.conf+":/hadoop-hdfs-2.6.0-cdh5.16.2.jar")
		},
			[]string{"warning java: .*set gojn.compat.release=2.6.0-cdh5.16.2$"}},
		"directory": {func(m *fakeMachine) { m.addJavaNode(100, m.conf, own, "-- -D dfs.journalnode.edits.dir=/other") },
			[]string{"failed java: .*set dfs.journalnode.edits.dir to /other$"}},
		"open journal": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, own)
			m.link(100, "fd/3", "/before/ns1/in_use.lock")
		}, []string{"failed java: .*journal /before/ns1 open"}},
		"port": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, []int{9485}, "-- -D dfs.journalnode.rpc-address=127.0.0.1:9485")
		},
			[]string{"failed java: gojn would serve RPC on 127.0.0.1:8485, and the Java JournalNode listens on 127.0.0.1:9485"}},
		"wildcard": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, own)
			m.write("self/net/tcp", strings.Replace(m.sockets, fmt.Sprintf("%08X:", loopback), "00000000:", 1))
		}, []string{"warning java: .*set dfs.journalnode.rpc-bind-host to 0.0.0.0$", "!failed"}},
		"port taken": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, own)
			m.listen(webPort)
		}, []string{"failed addresses: a program .* 127.0.0.1:8480"}},
		"guard": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, own, "-- -D hadoop.security.authorization=true -D dfs.cluster.administrators=SECRET")
		},
			[]string{"failed java: .*hadoop.security.authorization", "warning java: .*different values .* dfs.cluster.administrators"}},
		"options": {func(m *fakeMachine) {
			m.addJavaNode(100, m.conf, []int{rpcPort, 9404, 5005}, "-javaagent:/apm.jar=key=SECRET -javaagent:/jmx_prometheus_javaagent-1.0.1.jar=9404:/r.yaml",
				"-Djavax.net.ssl.keyStorePassword=SECRET -Ddfs.journalnode.edits.dir=/SECRET -Dhadoop.root.logger=INFO,RFA -Dhadoop.log.dir=/log")
			m.write("100/environ", "HADOOP_CREDSTORE_PASSWORD=SECRET\x00JAVA_TOOL_OPTIONS=-Dcom.sun.management.jmxremote.port=8004\x00")
		}, []string{"warning monitoring: -javaagent:/apm.jar has", "warning monitoring: .*gojn.jmx.exporter=9404:/r.yaml",
			"warning monitoring: .*port 8004", "warning monitoring: .*also listens on 127.0.0.1:5005,", "warning monitoring: .*appender RFA",
			"warning java: .*HADOOP_CREDSTORE_PASSWORD", "warning java: .*-Ddfs.journalnode.edits.dir and", "!.*java: .*hadoop.log.dir", "!failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			m, out := newFakeMachine(t), ""
			c.prepare(m)
			for _, f := range runWithProc(t.Context(), m.options(), m.proc) {
				out += fmt.Sprintf("%s %s: %s\n", f.Verdict, f.Subject, f.Text)
			}
			for _, line := range append(c.lines, "!.*SECRET") {
				if pattern, missing := strings.CutPrefix(line, "!"); regexp.MustCompile("(?m)^"+pattern).MatchString(out) == missing {
					t.Errorf("want %q:\n%s", line, out)
				}
			}
		})
	}
}
