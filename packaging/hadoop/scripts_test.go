package hadoop_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestSwitchToGojnAndBack: the manual's steps switch from the Java JournalNode to gojn and back, using the same pid file.
func TestSwitchToGojnAndBack(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.export("HADOOP_HEAPSIZE=700")
		m.run(m.daemon + " start journalnode")
		java := m.awaitJava("journalnode")

		m.runManualBlock("before")
		m.runManualBlock("enable" + m.suffix)
		m.runManualBlock("restart" + m.suffix)
		m.awaitExit(java)
		gojn := m.awaitGojn(1)
		m.runManualBlock("check")
		m.wantMemoryLimit(700 << 20)
		nodetest.Dial(t, m.rpc, "ns1").Write(3, 10)
		m.wantExitCode(1, m.daemon+" start journalnode")
		nodetest.Must(t, syscall.Kill(gojn, syscall.SIGQUIT))
		nodetest.Poll(t, "the .out file has the stacks", func() bool { return strings.Contains(m.log(".out"), "gojn/hadooprpc") })

		m.runManualBlock("disable" + m.suffix)
		m.runManualBlock("restart" + m.suffix)
		m.awaitExit(gojn)
		m.mustContain(m.log(".log"), "SHUTDOWN_MSG")
		m.awaitJava("journalnode")
	})
}

// TestListedForJps: a node started by Hadoop's scripts creates the hsperfdata file that jps reads, and removes it when
// stopped.
func TestListedForJps(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.runManualBlock("enable" + m.suffix)
		m.run(m.daemon + " start journalnode")
		pid := m.awaitGojn(1)
		file := fmt.Sprintf("/tmp/hsperfdata_%s/%d", strings.TrimSpace(m.run("id -un")), pid)
		nodetest.Poll(t, "the file names the class", func() bool { return strings.Contains(read(file), ".server.JournalNode\x00") })
		m.run(m.daemon + " stop journalnode")
		m.awaitExit(pid)
		if read(file) != "" {
			t.Errorf("%s is left", file)
		}
	})
}

// TestStatus: hdfs --daemon status distinguishes running, stopped and crashed nodes, and a crashed node can be
// restarted.
func TestStatus(t *testing.T) {
	const status = "hdfs --daemon status journalnode"
	m := newMachine(t, hadoop3)
	m.runManualBlock("enable-three")
	m.run("hdfs --daemon start journalnode")
	pid := m.awaitGojn(1)
	m.wantExitCode(0, status)
	nodetest.Must(t, syscall.Kill(pid, syscall.SIGKILL))
	m.awaitExit(pid)
	m.wantExitCode(1, status)
	m.run("hdfs --daemon start journalnode")
	m.awaitGojn(2)
	m.run("hdfs --daemon stop journalnode")
	m.wantExitCode(3, status)
}

// TestStartDFS: start-dfs.sh and stop-dfs.sh manage gojn as the JournalNode. All other daemons and commands still use
// Java.
func TestStartDFS(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		if _, err := os.Stat("/usr/bin/pdsh"); err == nil && read(m.dir+"/hadoop/libexec/hadoop-functions.sh") != "" {
			t.Skip("Hadoop would use pdsh, not the stand-in for ssh")
		}
		m.runManualBlock("enable" + m.suffix)
		m.run("start-dfs.sh")
		pids := []int{m.awaitGojn(1), m.awaitJava("namenode"), m.awaitJava("datanode")}
		m.mustContain(m.run("hdfs getconf -namenodes"), "localhost")
		m.mustContain(m.run("hdfs dfsadmin -rollEdits"), "jvm -Dproc_dfsadmin")
		m.mustContain(m.run("hdfs dfs -ls journalnode"), "jvm -Dproc_dfs")
		m.run("stop-dfs.sh")
		for _, pid := range pids {
			m.awaitExit(pid)
		}
	})
}

// TestOptions: gojn applies -D and -Xmx, and accepts other common JVM options without a warning. HADOOP_NICENESS
// applies to all threads.
func TestOptions(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.export("HADOOP_HEAPSIZE=700 HADOOP_NICENESS=19 " + m.options + `="-server -Xms512m -Xmx512m -XX:+UseConcMarkSweepGC
			-XX:ErrorFile=/opt/hs_err_pid%p.log -XX:OnOutOfMemoryError=/opt/killparent.sh -verbose:gc -Xloggc:/opt/gc.log
			-Xlog:gc*:/opt/gc.log:uptime,level:filecount=10 -javaagent:/opt/exporter.jar=30006:/opt/journalnode.yaml
			-Dcom.sun.management.jmxremote -Dcom.sun.management.jmxremote.ssl=false -Dhdp.version= -Djava.security.krb5.conf=
			-Dhadoop.security.logger=INFO,DRFAS --add-opens java.base/java.net=ALL-UNNAMED -Ddfs.ha.namenodes.a=from-options"`)
		m.runManualBlock("enable" + m.suffix)
		m.run(m.daemon + " start journalnode")
		pid := m.awaitGojn(1)
		m.wantMemoryLimit(512 << 20)
		_, conf := nodetest.Get(t, m.web+"/conf?name=dfs.ha.namenodes.a")
		m.mustContain(conf, "from-options")
		if strings.Contains(m.log(".log")+m.log(".out"), "ignored") {
			t.Error("an option drew a warning")
		}
		if got := strings.TrimSpace(m.run(fmt.Sprintf("ps -L -o ni= -p %d | sort -u", pid))); got != "19" {
			t.Errorf("the threads' niceness is %q", got)
		}
	})
}

// foreground starts a command. It returns the command's standard error and a function that stops it with SIGTERM, as a
// supervisor would.
func (m *machine) foreground(command string) (stderr *nodetest.Log, stop func()) {
	cmd := m.command("exec " + command)
	stderr = nodetest.NewLog()
	cmd.Stderr = stderr
	nodetest.Must(m.t, cmd.Start())
	return stderr, func() {
		nodetest.Must(m.t, cmd.Process.Signal(syscall.SIGTERM))
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 143 {
			m.t.Errorf("%v, want exit code 143:\n%s", err, stderr.Text())
		}
	}
}

// TestForeground: hdfs journalnode runs gojn in the foreground, logging to standard error at the level set by
// --loglevel, even if the script is named hdfs.distro as in HDP.
func TestForeground(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.runManualBlock("enable" + m.suffix)
		m.run("mv ~/hadoop/bin/hdfs{,.distro}")
		stderr, stop := m.foreground("hdfs.distro --loglevel WARN journalnode --print-client-config >&2")
		stderr.Await(t, nil, 1, "qjournal://"+m.rpc)
		stop()
		if len(stderr.Matching("level=INFO")) > 0 || len(stderr.Matching("level=ERROR", "SIGTERM")) != 1 {
			t.Error(stderr.Text())
		}
	})
}

// TestArgumentsWithoutEffect: given arguments that the Java JournalNode ignores, gojn logs a warning and starts.
func TestArgumentsWithoutEffect(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.runManualBlock("enable" + m.suffix)
		stderr, stop := m.foreground("hdfs journalnode start -format")
		stderr.Await(t, nil, 1, "JournalNode is up")
		stop()
		if len(stderr.Matching("level=WARN", "start has no effect")) != 1 || len(stderr.Matching("level=WARN", "-format has no effect")) != 1 {
			t.Error(stderr.Text())
		}
	})
}

// TestFailedStart: the .out file explains why the node did not start.
func TestFailedStart(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.runManualBlock("enable" + m.suffix)
		for _, c := range []struct{ mistake, want string }{
			{"touch ~/edits", "Failed to start journalnode"},
			{"export " + m.options + "=@options", `unknown argument "@options"`},
			{`rm "$PREFIX/bin/journalnode"`, "any prefix/bin/journalnode: gojn must be installed"},
		} {
			m.run(c.mistake + "; rm -f ~/pids/*; " + m.daemon + " start journalnode || true") // the exit code depends on timing
			m.awaitExit(m.pid("journalnode"))
			m.mustContain(m.log(".out"), c.want)
		}
	})
}

// TestCopiedProfile: a shell profile that was copied instead of linked refuses to start a node and explains why. It can
// still stop a node.
func TestCopiedProfile(t *testing.T) {
	m := newMachine(t, hadoop3)
	m.run("hdfs --daemon start journalnode")
	pid := m.awaitJava("journalnode")
	m.run("mkdir ~/conf/shellprofile.d; cp hadoop3-profile.sh ~/conf/shellprofile.d")
	m.run("hdfs --daemon status journalnode; hdfs --daemon stop journalnode")
	m.awaitExit(pid)
	m.mustContain(m.wantExitCode(1, "hdfs --daemon start journalnode"), "must be a link")
}

// TestWithoutGojn: if the configuration enables gojn but gojn is not installed, the scripts silently start the Java
// JournalNode.
func TestWithoutGojn(t *testing.T) {
	eachRelease(t, func(t *testing.T, m *machine) {
		m.runManualBlock("enable" + m.suffix)
		if out := m.run(`rm -r "$PREFIX"; ` + m.daemon + " start journalnode"); strings.Contains(out, "gojn") {
			t.Error(out)
		}
		m.awaitJava("journalnode")
	})
}

// TestAmbari: the commands of Ambari's agent start, find and stop gojn.
func TestAmbari(t *testing.T) {
	eachRelease(t, func(_ *testing.T, m *machine) {
		m.env = append(m.env, "HADOOP_LIBEXEC_DIR="+m.dir+"/hadoop/libexec", "HADOOP_PID_DIR="+m.dir+"/pids")
		m.runManualBlock("enable" + m.suffix)
		m.runManualBlock("ambari")
		pid := m.awaitGojn(1)
		m.run("hadoop-daemon.sh --config ~/conf stop journalnode")
		m.awaitExit(pid)
	})
}

// TestCloudera: with the shell profile installed next to Hadoop's own profiles, gojn runs in the foreground with a
// per-process configuration directory, and logs to the file named in the environment.
func TestCloudera(t *testing.T) {
	m := newMachine(t, hadoop3)
	m.runManualBlock("cloudera")
	m.run("cp -r ~/conf ~/process; echo '<' > ~/conf/hdfs-site.xml")
	m.env = append(m.env, "HADOOP_ROOT_LOGGER=INFO,RFA", "HADOOP_LOGFILE=JOURNALNODE.log.out", "HADOOP_JOURNALNODE_OPTS=-Xmx536870912")
	_, stop := m.foreground("hdfs --config ~/process journalnode")
	nodetest.Poll(t, "gojn is up", func() bool { return strings.Contains(read(m.dir+"/logs/JOURNALNODE.log.out"), "JournalNode is up") })
	m.wantMemoryLimit(512 << 20)
	stop()
}
