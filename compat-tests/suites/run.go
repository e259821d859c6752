package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
)

const (
	dumpTime = 5 * time.Second // time allowed for a thread dump before a JVM is killed
	// javaBudget multiplies the time budget when testing the Java JournalNode. Some classes start hundreds of nodes,
	// each in a new JVM.
	javaBudget = 6
)

// A job runs all or some methods of one test class in a JVM.
type job struct {
	install    *installation
	class      testClass
	methods    []string // if empty, all methods run
	java       bool     // test the Java JournalNode instead of gojn
	node       string   // path of the gojn binary
	properties []string // additional system properties, as NAME=value
	dir        string   // directory for the job's configuration, logs, and results
	fault      *fault   // if not nil, the bug planted in the binary; the methods must fail
}

// check runs the job and returns its problems and a summary line. An error means that the JVM could not be run.
func (j job) check(ctx context.Context) (problems []string, line string, err error) {
	start := time.Now()
	label := j.install.release.Version + " " + j.class.simpleName()
	results, problem, err := j.run(ctx)
	if err != nil {
		return nil, label + ": " + err.Error(), fmt.Errorf("%s: %w", label, err)
	}
	if j.fault != nil {
		problems = j.fault.missed(results)
		return problems, fmt.Sprintf("%4.0fs %s with the fault %s: %d not found", time.Since(start).Seconds(), label, j.fault.name,
			len(problems)), nil
	}
	for _, r := range failures(results) {
		problems = append(problems, fmt.Sprintf("%s %s [%s]", j.install.release.Version, r, j.dir))
	}
	if nodes, _ := filepath.Glob(filepath.Join(j.dir, "nodes", "*")); len(nodes) == 0 && problem == "" {
		problem = "no JournalNode was started: it tests nothing"
	}
	if problem != "" {
		problems = append(problems, fmt.Sprintf("%s: %s [%s]", label, problem, j.dir))
	}
	return problems, fmt.Sprintf("%4.0fs %s: %d methods, %d problems", time.Since(start).Seconds(), label, len(results), len(problems)), nil
}

// run runs the JVM until it exits or exceeds its time budget. If the JVM did not exit normally, problem gives the
// reason, and results may be incomplete.
func (j job) run(ctx context.Context) (results []result, problem string, err error) {
	plan, err := j.prepare()
	if err != nil {
		return nil, "", err
	}
	runtime.LockOSThread() // Pdeathsig is sent when the thread that forked exits
	defer runtime.UnlockOSThread()
	log, err := os.Create(filepath.Join(j.dir, "jvm.log"))
	if err != nil {
		return nil, "", err
	}
	defer log.Close()
	cmd := exec.Command("/proc/self/exe", insideFlag, plan)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, namespaces()
	if err := cmd.Start(); err != nil {
		return nil, "", err
	}
	budget := j.class.budget
	if j.java {
		budget *= javaBudget
	}
	done, killed := make(chan struct{}), make(chan string, 1)
	go func() { killed <- killAfter(ctx, cmd.Process, done, budget) }()
	err = cmd.Wait()
	close(done)
	problem = <-killed
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) || ctx.Err() != nil {
		return nil, "", errors.Join(err, ctx.Err())
	}
	if err != nil && problem == "" {
		problem = "the JVM ended with " + err.Error()
	}
	text, err := os.ReadFile(filepath.Join(j.dir, "results.tsv"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, "", err
	}
	results, err = parseResults(string(text))
	return results, problem, err
}

// killAfter kills p, and with it every process in its namespace, when the budget expires or ctx is canceled. It returns
// the reason, or "" if done is closed first.
func killAfter(ctx context.Context, p *os.Process, done <-chan struct{}, budget time.Duration) string {
	select {
	case <-done:
		return ""
	case <-ctx.Done():
		_ = p.Kill()
		return "interrupted"
	case <-time.After(budget):
	}
	_ = p.Signal(syscall.SIGQUIT)
	select {
	case <-done:
	case <-time.After(dumpTime):
		_ = p.Kill()
	}
	return fmt.Sprintf("it took longer than its budget of %v", budget)
}

// conf holds the configuration files of the tests' JVM. The originals from Hadoop's test sources are not in the jars.
var conf = map[string]string{
	"hdfs-site.xml": `<configuration>
  <property><name>hadoop.security.authentication</name><value>simple</value></property>
  <property><name>dfs.namenode.fs-limits.min-block-size</name><value>0</value></property>
</configuration>
`,
	"log4j.properties": `log4j.rootLogger=INFO, console
log4j.appender.console=org.apache.log4j.ConsoleAppender
log4j.appender.console.target=System.out
log4j.appender.console.layout=org.apache.log4j.PatternLayout
log4j.appender.console.layout.ConversionPattern=%d{ISO8601} [%t] %-5p %c{2} - %m%n
# A line for each operation of a NameNode; a benchmark among the tests does two million.
log4j.logger.org.apache.hadoop.hdfs.server.namenode.FSNamesystem.audit=WARN
`,
}

// prepare writes the job's files and returns the path of the file that [mainInside] reads.
func (j job) prepare() (string, error) {
	if err := os.RemoveAll(j.dir); err != nil { // left by an earlier run
		return "", err
	}
	for _, dir := range []string{"conf", "nodes"} {
		if err := os.MkdirAll(filepath.Join(j.dir, dir), 0o755); err != nil {
			return "", err
		}
	}
	var skip strings.Builder
	for method := range j.class.skip {
		skip.WriteString(j.class.simpleName() + "#" + method + "\n")
	}
	plan, err := json.Marshal(isolatedCommand{
		Keep:    []string{filepath.Dir(j.install.jars.Dir()), j.dir, filepath.Dir(j.node)},
		Classes: j.install.tests,
		Argv:    j.argv(),
	})
	if err != nil {
		return "", err
	}
	files := map[string]string{"skip": skip.String(), "java.args": strings.Join(j.install.javaNode(), "\n") + "\n", "inside.json": string(plan)}
	for name, text := range conf {
		files["conf/"+name] = text
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(j.dir, name), []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	return filepath.Join(j.dir, "inside.json"), nil
}

// lightJVM holds flags that make short-lived JVMs start faster.
var lightJVM = []string{"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xshare:auto",
	"-Djava.net.preferIPv4Stack=true"}

// javaNode returns the command line of the Java JournalNode, without the main class.
func (i *installation) javaNode() []string {
	argv := append([]string{i.jars.Tool("java"), "-Xmx256m"}, lightJVM...)
	argv = append(argv, i.release.jvm()...)
	// Name log4j.properties explicitly, because some jars contain their own.
	return append(argv, "-Dlog4j.configuration=file:"+filepath.Join(i.jars.Dir(), "log4j.properties"), "-cp", i.jars.ClassPath(i.javaMain))
}

// argv returns the command line of the tests' JVM.
func (j job) argv() []string {
	argv := append([]string{j.install.jars.Tool("java"), "-Xmx1024m", "-XX:+HeapDumpOnOutOfMemoryError", "-XX:HeapDumpPath=" + j.dir}, lightJVM...)
	argv = append(argv, j.install.release.jvm()...)
	side, stop := "ours", "term"
	if j.java {
		side = "java"
	}
	if j.class.kill {
		stop = "kill"
	}
	work := filepath.Join(root, "work")
	properties := []string{
		"java.io.tmpdir=/tmp",
		"test.build.dir=" + work,
		"test.build.data=" + filepath.Join(work, "data"),
		"hadoop.tmp.dir=" + filepath.Join(work, "tmp"),
		"hadoop.log.dir=" + filepath.Join(work, "log"),
		"test.cache.data=" + filepath.Join(root, "classes"),
		"gojn.suites.side=" + side,
		"gojn.suites.stop=" + stop,
		"gojn.suites.node=" + j.node,
		"gojn.suites.java.args=" + filepath.Join(j.dir, "java.args"),
		"gojn.suites.dir=" + filepath.Join(j.dir, "nodes"),
		"gojn.suites.skip=" + filepath.Join(j.dir, "skip"),
		"gojn.suites.results=" + filepath.Join(j.dir, "results.tsv"),
	}
	for _, property := range append(properties, j.properties...) { // later values take precedence
		argv = append(argv, "-D"+property)
	}
	classPath := j.install.jars.ClassPath(j.install.shim, filepath.Join(j.dir, "conf"), filepath.Join(root, "classes"))
	argv = append(argv, "-cp", classPath, "gojn.suites.Main")
	if len(j.methods) == 0 {
		return append(argv, j.class.name)
	}
	for _, method := range j.methods {
		argv = append(argv, j.class.name+"#"+method)
	}
	return argv
}
