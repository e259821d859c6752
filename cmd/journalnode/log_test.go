package main

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestStartFailure_Log: a startup failure is logged in the configured format, even if the site files are unreadable. It
// is also printed as plain text on standard error, unless that carries a log in the JSON or Hadoop format.
func TestStartFailure_Log(t *testing.T) {
	const bad = "ipc.maximum.data.length"
	broken := t.TempDir()
	nodetest.WriteFile(t, filepath.Join(broken, "hdfs-site.xml"), "<configuration>")
	for _, c := range []struct {
		name, keys, more string
		log              string // pattern of the last line
		plain            int    // expected number of plain-text lines on stderr
	}{
		{"text", bad + "=lots", "", `^time=\S+ level=FATAL msg="Failed to start journalnode: ` + bad, 1},
		{"JSON", bad + "=lots gojn.log.format=json", "", `^{"time":"[^"]+","level":"FATAL","msg":"Failed to start journalnode: ` + bad, 0},
		{"Hadoop", bad + "=lots gojn.log.format=hadoop", "", `^20\S+ [0-9:,]+ FATAL \S+\.JournalNode: Failed to start journalnode: ` + bad, 0},
		{"file", bad + "=lots hadoop.root.logger=INFO,RFA", "", `^20\S+ [0-9:,]+ FATAL \S+\.JournalNode: Failed to start journalnode: ` + bad, 1},
		{"file, no XML", "hadoop.root.logger=INFO,DRFA", broken, ` FATAL \S+\.JournalNode: Failed to start journalnode: .*hdfs-site.xml`, 1},
	} {
		dir := t.TempDir()
		args := []string{"-Dhadoop.log.dir=" + dir, "-Dhadoop.log.file=jn.log"}
		for key := range strings.FieldsSeq(c.keys) {
			args = append(args, "-D"+key)
		}
		if c.more != "" {
			args = append(args, "--config", c.more)
		}
		p := launch(t, nil, append(args, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)...)
		if code := p.awaitExit(); code != 255 {
			t.Errorf("%s: exit code %d", c.name, code)
		}
		var log, plain []string
		for _, line := range p.log.Lines() {
			if strings.HasPrefix(line, "journalnode: Failed to start journalnode: ") {
				plain = append(plain, line)
			} else {
				log = append(log, line)
			}
		}
		if text, err := os.ReadFile(filepath.Join(dir, "jn.log")); err == nil {
			log = append(log, strings.Split(strings.TrimSpace(string(text)), "\n")...)
		}
		if len(plain) != c.plain || len(log) == 0 || !regexp.MustCompile(c.log).MatchString(log[len(log)-1]) {
			t.Errorf("%s: for people %q, log\n%s", c.name, plain, strings.Join(log, "\n"))
		}
	}
}

// TestLogFile: with the options that Hadoop's scripts pass, the entire log goes to the file that the scripts expect.
func TestLogFile(t *testing.T) {
	dir := t.TempDir()
	host, err := os.Hostname()
	nodetest.Must(t, err)
	p := launch(t, []string{"HADOOP_IDENT_STRING=hdfs"}, append([]string{"-Dproc_journalnode", "-Dhadoop.log.dir=" + dir, "-Dhadoop.root.logger=INFO,RFA"},
		nodetest.Defines(nodetest.Loopback(t.TempDir()))...)...)
	file := filepath.Join(dir, "hadoop-hdfs-journalnode-"+host+".log")
	text := func() string {
		text, _ := os.ReadFile(file)
		return string(text)
	}
	nodetest.Poll(t, "the node is up", func() bool { return strings.Contains(text(), "JournalNode is up") })
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	if code := p.awaitExit(); code != 143 || !strings.HasSuffix(text(), "SHUTDOWN_MSG: Shutting down JournalNode\n") || len(p.log.Lines()) > 0 {
		t.Errorf("exit code %d, stderr %q, log:\n%s", code, p.log.Lines(), text())
	}
}

// TestSurvivesClosedLogPipe: after the reader of its log pipe closes it, a node keeps serving and stops with the usual
// exit code.
func TestSurvivesClosedLogPipe(t *testing.T) {
	log, stderr, err := os.Pipe()
	nodetest.Must(t, err)
	cmd := exec.Command(executable, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)
	cmd.Env, cmd.Dir, cmd.Stderr = []string{}, t.TempDir(), stderr
	nodetest.Must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	nodetest.Must(t, stderr.Close())
	var up []string
	for lines := bufio.NewScanner(log); up == nil && lines.Scan(); {
		up = listenAddrsPattern.FindStringSubmatch(lines.Text())
	}
	nodetest.Must(t, log.Close())
	if up == nil {
		t.Fatal("it did not come up")
	}
	nodetest.Dial(t, up[1], "ns1").Write(3, 10) // makes the node write to its log
	if got, _ := nodetest.Get(t, up[2]+"://"+up[3]+"/livez"); got.StatusCode != 200 {
		t.Errorf("/livez: %s", got.Status)
	}
	nodetest.Must(t, cmd.Process.Signal(syscall.SIGTERM))
	if _ = cmd.Wait(); cmd.ProcessState.ExitCode() != 143 {
		t.Errorf("it ended with %s", cmd.ProcessState)
	}
}

// TestLogDiskHangs: if opening the log file blocks, the node still starts, serves RPCs and stops.
func TestLogDiskHangs(t *testing.T) {
	dir := t.TempDir()
	nodetest.Must(t, syscall.Mkfifo(filepath.Join(dir, "jn.log"), 0o600)) // opening a FIFO blocks, which simulates a hung disk
	p := launch(t, nil, append([]string{"--print-client-config", "-Dhadoop.log.dir=" + dir, "-Dhadoop.log.file=jn.log",
		"-Dhadoop.root.logger=DEBUG,RFA"}, nodetest.Defines(nodetest.Loopback(t.TempDir()))...)...)
	lines := p.stdout.Await(t, p.done, 1, "<value>qjournal://")
	if lines == nil {
		t.Fatalf("it ended:\n%s", p.log.Text())
	}
	address := strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(lines[0]), "<value>qjournal://"), "/mycluster</value>")
	nodetest.Dial(t, address, "ns1").Write(100, 10)
	nodetest.Must(t, p.cmd.Process.Signal(syscall.SIGTERM))
	if code := p.awaitExit(); code != 143 {
		t.Errorf("exit code %d", code)
	}
}

// TestLogFileThatCannotBeWritten: if the only appender in log4j.properties is an unwritable file, the node logs to the
// console.
func TestLogFileThatCannotBeWritten(t *testing.T) {
	conf := nodetest.ConfDir(t, nodetest.With(nodetest.Loopback(t.TempDir()), "gojn.compat.monitoring", "true", "gojn.log.format", "text"))
	nodetest.WriteFile(t, conf+"/log4j.properties", "log4j.rootLogger=INFO,F\nlog4j.appender.F=org.apache.log4j.FileAppender\nlog4j.appender.F.File="+conf)
	launch(t, nil, "--config", conf).awaitReady()
}
