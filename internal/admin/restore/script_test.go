package restore

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gojn/internal/testing/nodetest"
)

// A scriptedSite runs the script of a restore against a fake hdfs command.
type scriptedSite struct {
	*testing.T
	root   string
	script restoreScript
}

// newScriptedSite has the NameNodes a and b. The variable HERE names the one whose address is local.
func newScriptedSite(t *testing.T, otherCommands string) *scriptedSite {
	root := t.TempDir()
	for _, dir := range []string{"bin", "it's new/current", "jn", "a", "b"} {
		nodetest.Must(t, os.MkdirAll(filepath.Join(root, dir), 0o755))
	}
	nodetest.WriteFile(t, root+"/it's new/current/VERSION", "new")
	nodetest.WriteFile(t, root+"/it's new/current/seen_txid", "7\n")
	nodetest.Must(t, os.WriteFile(root+"/bin/sync", []byte("#!/bin/sh\n"), 0o755))
	nodetest.Must(t, os.WriteFile(root+"/bin/hdfs", []byte("#!/bin/bash\nROOT="+root+`
		case "$*" in
		"getconf -confKey dfs.ha.namenodes.ns1") echo a,b ;;
		"getconf -confKey dfs.namenode.rpc-address.ns1.$HERE") echo 127.0.0.1:8020 ;;
		"getconf -confKey dfs.namenode.rpc-address."*) echo 192.0.2.200:8020 ;;
		"getconf -confKey dfs.namenode."*.dir.ns1.$HERE) echo "$ROOT/$HERE" ;;
		"getconf -confKey dfs.namenode."*.dir | *datanode.data.dir) echo /nowhere ;;
		getconf*) false ;;
		`+otherCommands+`
		*) echo "$*" >>"$ROOT/ran" ;;
		esac`), 0o755))
	return &scriptedSite{t, root, restoreScript{Nameservice: "ns1", ID: "a", Host: "m1 $(touch ran)", Release: "3.4.2",
		journal: "ns1", editsDir: root + "/jn", restoredDir: root + "/it's new", use: JournalReplaced}}
}

// want runs the script on the given host, and matches the output, the exit code and the commands that have changed something.
func (s *scriptedSite) want(host, args, pattern string) {
	s.Helper()
	nodetest.WriteFile(s.T, s.root+"/on-"+host, s.script.text())
	bash := exec.CommandContext(s.Context(), "bash", "-c", "bash on-"+host+" "+args+"; echo exit $?; cat ran 2>/dev/null; rm -f ran")
	bash.Dir = s.root
	bash.Env = append(os.Environ(), "HERE="+host, "PATH="+s.root+"/bin:"+os.Getenv("PATH"), "HADOOP_USER_NAME=root", "TMPDIR="+s.root,
		"KRB5CCNAME=secret", "HADOOP_CONF_DIR=/nowhere")
	if out, _ := bash.CombinedOutput(); !regexp.MustCompile("(?s)" + pattern + "\n$").Match(out) {
		s.Errorf("on %s: %s:\n%s\nwant %s", host, args, out, pattern)
	}
}

func (s *scriptedSite) step(what string) string {
	return fmt.Sprint(1 + slices.IndexFunc(s.script.steps(), func(step Step) bool { return strings.Contains(step.What, what) }))
}

// TestScript: a step says what it does, refuses on the wrong host, and is safe to repeat, even after later steps.
func TestScript(t *testing.T) {
	s := newScriptedSite(t, `*"start namenode") test ! -e "$ROOT/up" || { echo namenode is running as process 7; exit 1; }; echo started >>"$ROOT/ran" ;;`)
	install, bootstrap, stop := s.step("install the restored"), s.step("bootstrap"), "3"
	s.want("a", "", `\n1\. On a \(m1 \$\(touch ran\)\): check .*rehearse.*exit 0`)
	s.want("a", "99", "Usage.*exit 1")
	s.want("b", install, "this is the host of b\n.* has changed nothing.*exit 1")
	s.want("a", bootstrap, "this is the host of a.*exit 1")
	s.want("c", stop, "no NameNode of ns1 on this host.*exit 1")
	s.want("a", s.step("start the DataNode"), "there is no /nowhere.*exit 1")
	s.want("a", stop, "is done on this host.\nexit 0\n--daemon stop namenode")
	s.want("a", install, "exit 0\nnamenode -initializeSharedEdits -nonInteractive\nstarted\nhaadmin.*")
	s.want("b", bootstrap, "exit 0\n--daemon stop namenode\nnamenode -bootstrapStandby -force\nstarted")

	nodetest.WriteFile(t, s.root+"/up", "")
	s.want("a", install, "exit 0\nhaadmin[^\n]*")
	s.want("b", bootstrap, "exit 0")
	s.want("a", stop, "step "+install+" has already succeeded.*exit 0")
	s.want("b", stop, "step "+bootstrap+" has already succeeded.*exit 1")

	nodetest.Must(t, os.Remove(s.root+"/jn"))
	s.want("c", s.step("move the journal"), "there is no .*/jn\\. .*exit 1")
}

// TestScript_Failure: a step fails if any of its commands does, and says why.
func TestScript_Failure(t *testing.T) {
	s := newScriptedSite(t, `*"stop namenode") echo no such user; false ;;`)
	s.want("a", "3", "cannot stop the namenode: no such user\nStep 3 has FAILED.*exit 1")
}

// TestScript_Managed: the operator starts and stops the daemons, and must confirm that.
func TestScript_Managed(t *testing.T) {
	s := newScriptedSite(t, "")
	s.want("a", "--managed 3 </dev/null", "Now stop the namenode .*not confirmed.*exit 1")
	s.want("a", "--managed 3 <<<''", "Now stop the namenode .*exit 0")
}

// TestRehearsal_Isolation: the scratch NameNode gets nothing of the host's network, environment and configuration, cannot change the
// service user's files, and leaves nothing behind.
func TestRehearsal_Isolation(t *testing.T) {
	if err := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--fork", "--mount-proc", "true").Run(); err != nil {
		t.Skip("cannot create namespaces: ", err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	nodetest.Must(t, err)
	defer listener.Close()
	s := newScriptedSite(t, fmt.Sprintf(`"--config $HOME/conf namenode") . "$2/hadoop-env.sh"
		{
			(exec 3<>/dev/tcp/127.0.0.1/%d) 2>/dev/null && echo connected
			touch "$ROOT/a/file" 2>/dev/null && echo wrote
			env | grep -e KRB5 -e HADOOP_CONF_DIR
			stat -c %%a "$HOME" "$HOME/name"
			echo "${HADOOP_PID_DIR#"$HOME"} ${HADOOP_LOG_DIR#"$HOME"} $HADOOP_HEAPSIZE"
		} >"$ROOT/ran"
		echo 'no image: /a $(touch ran)'; false ;;`, listener.Addr().(*net.TCPAddr).Port))
	nodetest.Must(t, os.Chown(s.root+"/a", 4711, 4711))
	s.want("a", "rehearse 100", `\n# no image: /a \?\?touch ran\?\n.*FAILED.\nexit 1\n700\n700\n/tmp /tmp 100`)
	s.want("a", "rehearse 999999999", "^the rehearsal needs \\d+ MiB of free memory.*exit 1")
	if left, _ := filepath.Glob(s.root + "/gojn-rehearsal*"); len(left) > 0 {
		t.Error(left)
	}
}
