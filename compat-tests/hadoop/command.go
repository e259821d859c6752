package hadoop

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// hdfsCommands maps the bin/hdfs subcommands that [Site.WriteHDFS] supports to their main classes.
var hdfsCommands = map[string]string{
	"dfsadmin": "org.apache.hadoop.hdfs.tools.DFSAdmin",
	"haadmin":  "org.apache.hadoop.hdfs.tools.DFSHAAdmin",
	"getconf":  "org.apache.hadoop.hdfs.tools.GetConf",
	"namenode": nameNodeClass,
	"fsck":     "org.apache.hadoop.hdfs.tools.DFSck",
	"ec":       "org.apache.hadoop.hdfs.tools.ECAdmin",
	"fetchdt":  "org.apache.hadoop.hdfs.tools.DelegationTokenFetcher",
	"dfs":      "org.apache.hadoop.fs.FsShell",
}

// WriteHDFS writes dir/hdfs, a substitute for Hadoop's bin/hdfs script, which is not included in the jars. Like the
// original, it reads its configuration from HADOOP_CONF_DIR.
func (s *Site) WriteHDFS(dir string) error {
	const conf = "$HADOOP_CONF_DIR"
	text := "#!/bin/sh\n# Stands in for Hadoop's bin/hdfs, which is not among the jars.\n" +
		"[ \"$1\" != --config ] || { HADOOP_CONF_DIR=$2 && shift 2; }\n" +
		"[ ! -e \"$HADOOP_CONF_DIR/hadoop-env.sh\" ] || . \"$HADOOP_CONF_DIR/hadoop-env.sh\"\ncommand=$1\nshift\ncase $command in\n"
	for _, name := range slices.Sorted(maps.Keys(hdfsCommands)) {
		argv := s.Install.argv(javaCommand{conf: conf, heap: "128m", class: hdfsCommands[name]}, filepath.Join(s.Dir, "tmp"))
		for i, arg := range argv {
			argv[i] = `"` + arg + `"` // site and cache paths need no further escaping
		}
		argv = slices.Insert(argv, slices.Index(argv, `"-cp"`), "$HADOOP_OPTS")
		text += fmt.Sprintf("%s) exec %s \"$@\" ;;\n", name, strings.Join(argv, " "))
	}
	text += "*) echo \"no such command: $command\" >&2; exit 2 ;;\nesac\n"
	return os.WriteFile(filepath.Join(dir, "hdfs"), []byte(text), 0o755)
}

// Shell starts a bash script in dir, with additional environment variables.
func (s *Site) Shell(name, dir, script string, environment ...string) (*Process, error) {
	return s.shell(nil, name, dir, script, environment)
}

// DaemonShell is like Shell, but runs the script as the daemons' user.
func (s *Site) DaemonShell(name, dir, script string, environment ...string) (*Process, error) {
	return s.shell(s.credential, name, dir, script, environment)
}

func (s *Site) shell(as *syscall.Credential, name, dir, script string, environment []string) (*Process, error) {
	return s.launcher.start(name, s.Dir, []string{"bash", "-euxo", "pipefail", "-c", script}, func(cmd *exec.Cmd) {
		cmd.Dir = dir
		cmd.SysProcAttr.Credential = as
		cmd.Env = append(cmd.Environ(), environment...)
	})
}
