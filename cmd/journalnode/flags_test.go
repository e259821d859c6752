package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// TestCommandLineForms: the node accepts gojn's own command line, that of the hdfs script, and that of the JVM it
// replaces.
func TestCommandLineForms(t *testing.T) {
	conf := func(t *testing.T, more ...string) string {
		return nodetest.ConfDir(t, nodetest.With(nodetest.Loopback(t.TempDir()), more...))
	}
	file := func(t *testing.T, more ...string) string {
		name := filepath.Join(t.TempDir(), "more.xml")
		nodetest.WriteFile(t, name, nodetest.SiteXML(nodetest.With(nil, more...)))
		return name
	}
	for _, c := range []struct {
		name  string
		args  func(t *testing.T) (env, args []string)
		want  map[string]string // expected values in /conf
		warns []string          // a substring of each expected warning, in order
	}{
		{"no sub-command", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t, "dfs.ha.namenodes.a", "1")}
		}, map[string]string{"dfs.ha.namenodes.a": "1"}, nil},
		{"run", func(t *testing.T) ([]string, []string) {
			return nil, []string{"run", "--config", conf(t, "dfs.ha.namenodes.a", "2")}
		}, map[string]string{"dfs.ha.namenodes.a": "2"}, nil},
		{"--config=DIR", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config=" + conf(t, "dfs.ha.namenodes.a", "3")}
		}, map[string]string{"dfs.ha.namenodes.a": "3"}, nil},
		{"HADOOP_CONF_DIR", func(t *testing.T) ([]string, []string) {
			return []string{"HADOOP_CONF_DIR=" + conf(t, "dfs.ha.namenodes.a", "4")}, nil
		}, map[string]string{"dfs.ha.namenodes.a": "4"}, nil},
		{"--config goes before HADOOP_CONF_DIR", func(t *testing.T) ([]string, []string) {
			return []string{"HADOOP_CONF_DIR=" + conf(t, "dfs.ha.namenodes.a", "4")}, []string{"--config", conf(t, "dfs.ha.namenodes.a", "5")}
		}, map[string]string{"dfs.ha.namenodes.a": "5"}, nil},
		{"HADOOP_CONF_DIR that is not there", func(t *testing.T) ([]string, []string) {
			return []string{"HADOOP_CONF_DIR=/not/there"}, nodetest.Defines(nodetest.Loopback(t.TempDir()))
		}, nil, []string{"/not/there does not exist"}},
		{"-D and -D of one word", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t, "dfs.ha.namenodes.b", "old"), "-D", "dfs.ha.namenodes.a=x=y", "-Ddfs.ha.namenodes.b=new", "-Ddfs.ha.namenodes.c="}
		}, map[string]string{"dfs.ha.namenodes.a": "x=y", "dfs.ha.namenodes.b": "new", "dfs.ha.namenodes.c": ""}, nil},
		{"-D with commas, blanks and the last one wins", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t), "-D", "dfs.ha.namenodes.a=1,2,,3", "-Ddfs.ha.namenodes.b=p q", "-Ddfs.ha.namenodes.b=r, s"}
		}, map[string]string{"dfs.ha.namenodes.a": "1,2,,3", "dfs.ha.namenodes.b": "r, s"}, nil},
		{"-D before --config", func(t *testing.T) ([]string, []string) {
			return nil, []string{"-D", "dfs.ha.namenodes.a=1", "--config", conf(t, "dfs.ha.namenodes.a", "2")}
		}, map[string]string{"dfs.ha.namenodes.a": "1"}, nil},
		{"-D wins over final", func(t *testing.T) ([]string, []string) {
			dir := t.TempDir()
			text := strings.Replace(nodetest.SiteXML(nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.ha.namenodes.a", "1")),
				"<value>1</value>", "<value>1</value><final>true</final>", 1)
			nodetest.WriteFile(t, filepath.Join(dir, "hdfs-site.xml"), text)
			return nil, []string{"--config", dir, "-Ddfs.ha.namenodes.a=2"}
		}, map[string]string{"dfs.ha.namenodes.a": "2"}, nil},
		{"-conf after the site files, each in turn", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t, "dfs.ha.namenodes.a", "1", "dfs.ha.namenodes.b", "1", "dfs.ha.namenodes.c", "1"),
				"-conf", file(t, "dfs.ha.namenodes.a", "2", "dfs.ha.namenodes.b", "2"), "-conf=" + file(t, "dfs.ha.namenodes.b", "3"), "-Ddfs.ha.namenodes.d=4"}
		}, map[string]string{"dfs.ha.namenodes.a": "2", "dfs.ha.namenodes.b": "3", "dfs.ha.namenodes.c": "1", "dfs.ha.namenodes.d": "4"}, nil},
		{"-conf that is not there", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t, "dfs.ha.namenodes.a", "1"), "-conf", "/not/there.xml"}
		}, map[string]string{"dfs.ha.namenodes.a": "1"}, []string{"/not/there.xml: no such file, ignored"}},
		{"as java in the hdfs script of 3.x", func(t *testing.T) ([]string, []string) {
			return nil, slices.Concat(strings.Fields(`-Dproc_journalnode -Djava.net.preferIPv4Stack=true -Dcom.sun.management.jmxremote
				-Xmx1g -XX:+UseG1GC -Xlog:gc*:file=/var/log/gc.log -javaagent:/opt/jmx.jar=17108:/etc/jmx.yaml
				--add-opens=java.base/java.lang=ALL-UNNAMED --add-exports java.base/sun.net=ALL-UNNAMED
				-verbosegc -noverify -enableassertions:org.apache... --module-path /opt/fips --sun-misc-unsafe-memory-access=allow
				-Dyarn.log.dir=/var/log/hadoop -Dhadoop.log.dir=/var/log/hadoop -Dhadoop.log.file=jn.log -Dhadoop.home.dir=/opt/hadoop
				-Dhadoop.id.str=hdfs -Dhadoop.root.logger=INFO,console -Dhadoop.policy.file=hadoop-policy.xml
				-Dhadoop.security.logger=INFO,NullAppender org.apache.hadoop.hdfs.qjournal.server.JournalNode`),
				nodetest.Defines(nodetest.With(nodetest.Loopback(t.TempDir()), "dfs.ha.namenodes.a", "1")), []string{"-conf", file(t, "dfs.ha.namenodes.b", "2")})
		}, map[string]string{"dfs.ha.namenodes.a": "1", "dfs.ha.namenodes.b": "2", "hadoop.id.str": "hdfs"}, []string{"-javaagent:/opt/jmx.jar has no effect"}},
		{"as java in the hdfs script of 2.7", func(t *testing.T) ([]string, []string) {
			return []string{"HADOOP_CONF_DIR=" + conf(t, "dfs.ha.namenodes.a", "1")}, strings.Fields(`-Dproc_journalnode -Xmx1000m -server
				-verbose:gc -agentlib:jdwp=transport=dt_socket -cp /etc/hadoop:/opt/hadoop/* -classpath /opt/more
				-Dhadoop.log.dir=/var/log/hadoop org.apache.hadoop.hdfs.qjournal.server.JournalNode`)
		}, map[string]string{"dfs.ha.namenodes.a": "1", "hadoop.log.dir": "/var/log/hadoop"}, []string{"-agentlib:jdwp has no effect"}},
		{"as hdfs journalnode, and an empty variable", func(t *testing.T) ([]string, []string) {
			return nil, []string{"journalnode", "--config", conf(t, "dfs.ha.namenodes.a", "1"), "", "-Ddfs.ha.namenodes.a=2"}
		}, map[string]string{"dfs.ha.namenodes.a": "2"}, nil},
		{"as hdfs --config DIR journalnode", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t, "dfs.ha.namenodes.a", "1"), "journalnode", "-D", "dfs.ha.namenodes.b=2", "--"}
		}, map[string]string{"dfs.ha.namenodes.a": "1", "dfs.ha.namenodes.b": "2"}, nil},
		{"hdfs journalnode start, as in a Helm chart", func(t *testing.T) ([]string, []string) {
			return []string{"HADOOP_CONF_DIR=" + conf(t, "dfs.ha.namenodes.a", "1")}, []string{"hdfs", "journalnode", "start"}
		}, map[string]string{"dfs.ha.namenodes.a": "1"}, []string{"start has no effect"}},
		{"start after the class name, as Hadoop's scripts pass it", func(t *testing.T) ([]string, []string) {
			return []string{"HADOOP_CONF_DIR=" + conf(t)}, strings.Fields(
				"-Dproc_journalnode -Xmx1g org.apache.hadoop.hdfs.qjournal.server.JournalNode start -Ddfs.ha.namenodes.a=1")
		}, map[string]string{"dfs.ha.namenodes.a": "1"}, []string{"start has no effect"}},
		{"-format with a NameNode's options", func(t *testing.T) ([]string, []string) {
			return nil, []string{"-format", "-clusterId", "CID-1", "-force", "-nonInteractive", "--config", conf(t, "dfs.ha.namenodes.a", "1")}
		}, map[string]string{"dfs.ha.namenodes.a": "1"}, []string{"-format has no effect", "-clusterId has no effect", "-force has no effect",
			"-nonInteractive has no effect"}},
		{"-fs and what means nothing here", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t), "-fs", "hdfs://x", "-jt", "y:1", "-files", "run", "-libjars=a.jar",
				"-archives", "z.zip", "-Ddfs.ha.namenodes.a=1"}
		}, map[string]string{"fs.defaultFS": "hdfs://x", "dfs.ha.namenodes.a": "1"}, []string{"-jt has no effect", "-files has no effect",
			"-libjars has no effect", "-archives has no effect"}},
		{"a warning of the files comes once", func(t *testing.T) ([]string, []string) {
			return nil, []string{"--config", conf(t, "rpc.metrics.quantile.enable", "true", "dfs.journalnode.no.such.key", "1")}
		}, nil, []string{"dfs.journalnode.no.such.key = '<redacted>'", "rpc.metrics.quantile.enable = 'true'"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			env, args := c.args(t)
			p := launch(t, env, args...).awaitReady()
			got := effectiveConfig(t, p.web)
			for key, want := range c.want {
				if value, there := got[key]; value != want || !there {
					t.Errorf("%s = %q (set: %t), want %q", key, value, there, want)
				}
			}
			lines := slices.DeleteFunc(p.log.Matching("level=WARN"), isHostSpecificWarning)
			if len(lines) != len(c.warns) {
				t.Errorf("%d warnings, want %d:\n%s", len(lines), len(c.warns), strings.Join(lines, "\n"))
				return
			}
			for i, part := range c.warns {
				if !strings.Contains(lines[i], part) {
					t.Errorf("warning %q, want one with %q", lines[i], part)
				}
			}
		})
	}
}

// TestUnknownArguments: with an unknown argument, the command prints a suggestion and exits before it writes anything.
func TestUnknownArguments(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"stop", `"stop": SIGTERM stops the running node`},
		{"journalnode stop", `"stop": SIGTERM stops the running node`},
		{"restart", `"restart": SIGTERM stops the running node`},
		{"start stop", `"stop": SIGTERM stops the running node`},
		{"start helth", `"helth": did you mean "health"?`},
		{"sttart", `unknown argument "sttart"`},
		{"--daemon stop", `"--daemon": the node runs in the foreground`},
		{"--daemon start journalnode", `"--daemon": the node runs in the foreground`},
		{"helth", `"helth": did you mean "health"?`},
		{"allowvote", `did you mean "allow-vote"?`},
		{"--confg DIR", `"--confg": did you mean "--config"?`},
		{"--confg=DIR", `"--confg=DIR": did you mean "--config"?`},
		{"-config DIR", `did you mean "--config"?`},
		{"run --config DIR health", `"health": it must come first, as in 'journalnode health'`},
		{"run help", `"help": it must come first`},
		{"run --version", `"--version": it must come first`},
		{"--url http://127.0.0.1:1", `"--url": it is an option of 'journalnode health'`},
		{"-format stop", `"stop": SIGTERM stops the running node`},
		{"-format -clusterId", `unknown argument "-clusterId"`},
		{"-xyz", `unknown argument "-xyz". See 'journalnode run --help'`},
		{"DIR", "unknown argument"},
		{"-database /data", `unknown argument "-database"`}, // must not be mistaken for the JVM option -da
		{"-Xmx1g stop", `"stop"`},
		{"-conf", "-conf needs a value"},
		{"-Da.key=1 -conf -Db.key=2", "-conf needs a value"},
		{"-D --config DIR", "-D needs a value"},
		{"-D a.key", "-Da.key: no '='; write -D key=value"},
		{"-Ddfs.journalnode.edits.dir", "no '='"},
		{"-fs -x=1 -Da.key=2", "-fs needs a value"},
		{"help helth", "No help topic for 'helth'"},
	} {
		t.Run(c.args, func(t *testing.T) {
			dir := t.TempDir()
			args := strings.Fields(strings.ReplaceAll(c.args, "DIR", dir))
			p := launch(t, []string{"HADOOP_CONF_DIR=" + nodetest.ConfDir(t, nodetest.Loopback(dir))}, args...)
			code := p.awaitExit()
			if lines := p.log.Lines(); code != 255 || len(lines) != 1 || !strings.HasPrefix(lines[0], "journalnode: ") ||
				!strings.Contains(lines[0], strings.ReplaceAll(c.want, "DIR", dir)) || strings.Contains(lines[0], "Failed") {
				t.Errorf("code %d, want 255 and %q:\n%s", code, c.want, p.log.Text())
			}
			if made, err := os.ReadDir(dir); err != nil || len(made) > 0 {
				t.Errorf("left behind: %v, %v", made, err)
			}
		})
	}
}

// isHostSpecificWarning reports whether a warning depends on where the test runs.
func isHostSpecificWarning(line string) bool {
	return strings.Contains(line, "limit of open files") || strings.Contains(line, "is on a file system") ||
		strings.Contains(line, "edits below /tmp") || strings.Contains(line, "no spare threads")
}

// effectiveConfig fetches the configuration of a running node from /conf.
func effectiveConfig(t *testing.T, web string) map[string]string {
	t.Helper()
	_, body := nodetest.Get(t, web+"/conf", "Accept", "application/json")
	var answer struct{ Properties []struct{ Key, Value string } }
	if err := json.Unmarshal([]byte(body), &answer); err != nil {
		t.Fatalf("%v in %.200s", err, body)
	}
	m := map[string]string{}
	for _, p := range answer.Properties {
		m[p.Key] = p.Value
	}
	return m
}

// TestHelpAndVersion: help and version print to stdout and start nothing.
func TestHelpAndVersion(t *testing.T) {
	for _, c := range []struct {
		args []string
		want []string
	}{
		{[]string{"--help"}, []string{"USAGE:", "--config DIR", "version"}},
		{[]string{"-h"}, []string{"USAGE:", "--config DIR", "version"}},
		{[]string{"-help"}, []string{"USAGE:", "--config DIR", "version"}},
		{[]string{"--config", "/not/there", "--help"}, []string{"HADOOP_CONF_DIR", "-D key=value"}},
		{[]string{"journalnode", "version"}, []string{"gojn journalnode under-test, revision ", "go1."}},
		{[]string{"help"}, []string{"USAGE:", "--config DIR", "version"}},
		{[]string{"help", "run"}, []string{"HADOOP_CONF_DIR", "-D key=value"}},
		{[]string{"run", "--help"}, []string{"HADOOP_CONF_DIR", "-D key=value", "--print-client-config"}},
		{[]string{"version"}, []string{"gojn journalnode under-test, revision ", "go1."}},
		{[]string{"--version"}, []string{"gojn journalnode under-test, revision ", "go1."}},
		{[]string{"version", "-x"}, []string{"gojn journalnode under-test, revision ", "go1."}},
	} {
		t.Run(strings.Join(c.args, " "), func(t *testing.T) {
			p := launch(t, nil, c.args...)
			if code := p.awaitExit(); code != 0 || len(p.log.Lines()) != 0 {
				t.Errorf("code %d, stderr:\n%s", code, p.log.Text())
			}
			for _, part := range c.want {
				if !strings.Contains(p.stdout.Text(), part) {
					t.Errorf("no %q in:\n%s", part, p.stdout.Text())
				}
			}
		})
	}
}

// TestCompletion: a shell completion request prints the matching commands or flags, and never starts the node.
func TestCompletion(t *testing.T) {
	var names []string
	for _, c := range commands() {
		names = append(names, c.Name)
	}
	conf := nodetest.ConfDir(t, nodetest.Loopback(t.TempDir()))
	for _, c := range []struct {
		args []string
		want []string // lines of output
	}{
		{nil, append(names, "help", "h")},
		{[]string{"--"}, []string{"--config", "--conf", "--print-client-config"}},
		{[]string{"--p"}, []string{"--print-client-config"}},
		{[]string{"--config", conf}, nil},
		{[]string{"run", "--config", conf, "--"}, []string{"--conf", "--print-client-config"}},
		{[]string{"allow-vote", "--config", conf, "ns1", "--a"}, []string{"--accept-loss"}},
	} {
		p := launch(t, nil, append(c.args, completionFlag)...)
		if code := p.awaitExit(); code != 0 || !slices.Equal(p.stdout.Lines(), c.want) || len(p.log.Lines()) > 0 {
			t.Errorf("%q: code %d, %q, want %q; stderr:\n%s", c.args, code, p.stdout.Lines(), c.want, p.log.Text())
		}
	}
}

func TestWrongFlagPointsToOwnHelp(t *testing.T) {
	for _, command := range []string{"status", "health", "allow-vote", "edits dump", "bench disk"} {
		for _, flag := range []string{"--xyz", "--confg", "--no-wait", "-D"} {
			out, _ := exec.Command(executable, append(strings.Fields(command), flag)...).CombinedOutput()
			if !strings.Contains(string(out), "See 'journalnode "+command+" --help'") {
				t.Errorf("%s %s: %s", command, flag, out)
			}
		}
	}
}
