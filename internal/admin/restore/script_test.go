package restore

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gojn/internal/base/compat"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

// TestCommandsCallTheScript: the commands for programs have no logic of their own.
func TestCommandsCallTheScript(t *testing.T) {
	p := errtest.Value(twoImages(t).plan("8"))(t)
	wantEqual(t, []string{"bash " + p.Script + " 3"}, p.Steps[2].Commands)
	wantEqual(t, []string{"bash " + p.Script + " undo-1"}, p.UndoSteps[0].Commands)
}

// TestScriptAsksAboutFreedBlocks: the first step gets the warning about a dropped delete.
func TestScriptAsksAboutFreedBlocks(t *testing.T) {
	p := errtest.Value(twoImages(t).plan("4"))(t)
	if !strings.Contains(p.script.text(), "\nconfirmation='The restore undoes a delete at txid 5") {
		t.Error(p.script.text()[:1000])
	}
}

// TestScript_Hadoop2: Hadoop 2.7 has other commands.
func TestScript_Hadoop2(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.script.release = compat.VersionOf("2.7.7")
	s.fakes += `hadoop-daemon.sh() { ran "${*/$HOST/}"; rm "$HOST/runs-datanode"; }`
	s.want("d", "", "stop_datanode", "exit 0\n--config /conf stop datanode")
	s.wantLine("d", "grep ^leave script", "=leave\nexit 0")
}

// TestScript_JournalNodeWithoutHadoop: on a host without hdfs, gojn reads that host's site files.
func TestScript_JournalNodeWithoutHadoop(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.fakes += `unset -f hdfs; journalnode() { printf '      "subject": "directory %s",\n' /other "$HOST/journal" "$HOST/journal"; }`
	s.want("a", "PATH=/usr/bin:/bin", "move_journal", "exit 0\nstop journalnode")
	s.wantLine("a", "cat journal/ns1/before-restore-*[0-9]/VERSION", "^old\nexit 0")
}

// TestScript_AsRoot: the functions choose the daemon's user, leave no file to root, and notice a real lock.
func TestScript_AsRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as another user")
	}
	s := newScriptedSite(t, JournalReplaced)
	const setup = `PATH=$PWD:$PATH:/usr/sbin; HADOOP_USER_NAME=daemon; HADOOP_CONF_DIR=.; conf_cache=cache; systemd=; timestamp=T; aside=old
		chmod 755 .. .; mkdir -p {owned,roots}/current new cache; touch {owned,roots}/current/VERSION; chown -R nobody owned
		cp -a "$restored" restored; restored=$PWD/restored; sync() { :; }; echo : >sync
		echo 'case $5 in *.dir) echo "[SSD]file://$PWD/missing, [DISK]$PWD/owned" ;; who) id -un ;; *) echo 0.0.0.0:$port ;; esac' >hdfs
		chmod 755 hdfs sync; export port
	`
	for commands, want := range map[string]string{
		"use_list missing,owned; as_user $user id -un": "nobody",
		"use_list roots; as_user $user id -un":         "root",
		"use_list new; as_user $user id -un":           "daemon",
		"port=9866; on_datanode; as_user $user id -un": "nobody",
		"port=1004; on_datanode; as_user $user id -un": "root",
		"conf who": "daemon",

		"use_list 'owned, ./owned/,qjournal://a/b'; echo ${dirs[*]}":                               "owned",
		"use_list owned; install_restored && find owned -user root && echo owned/*/VERSION":        "owned/current/VERSION owned/old/VERSION",
		"use_list restored; install_restored && stat -c %U restored/current/VERSION":               "daemon",
		"unset HADOOP_USER_NAME; use_list /data/hadoop-root/x || echo failed":                      ".*user.name.*\nfailed",
		"use_list new; install_restored":                                                           "mkdir: .*Permission denied",
		"use_list owned; exec 3>owned/in_use.lock; require_stopped && echo stale":                  "stale",
		"use_list owned; exec 3< <(flock owned/in_use.lock yes 2>&-); read -u 3; install_restored": "a running daemon .*",
	} {
		bash := exec.CommandContext(t.Context(), "bash", "-c", strings.TrimSuffix(s.script.text(), "main \"$@\"\n")+setup+commands)
		bash.Dir = t.TempDir()
		if out, _ := bash.CombinedOutput(); !regexp.MustCompile("^" + want + "\n$").Match(out) {
			t.Errorf("%s: %s", commands, out)
		}
	}
}

// rehearsingSite returns a site on which the rehearsal runs the given commands in place of a NameNode.
func rehearsingSite(t *testing.T, nameNode string) *scriptedSite {
	if err := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--fork", "--mount-proc", "true").Run(); err != nil {
		nodetest.Missing(t, "cannot create namespaces: "+err.Error())
	}
	s := newScriptedSite(t, JournalReplaced)
	s.put("a/hdfs", "#!/bin/bash\nROOT=${0%/*}/..; . \"$2/hadoop-env.sh\"\n{\n"+nameNode+"\n} >\"$ROOT/ran\"\necho 'no image: /a $(touch ran)'; false")
	nodetest.Must(t, os.Chmod(s.root+"/a/hdfs", 0o755))
	return s
}

// TestRehearsal_Isolation: the scratch NameNode gets nothing of the host's network, environment and configuration, cannot change the
// service user's files, and leaves nothing behind.
func TestRehearsal_Isolation(t *testing.T) {
	listener := errtest.Value(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer listener.Close()
	s := rehearsingSite(t, fmt.Sprintf(`(exec 3<>/dev/tcp/127.0.0.1/%d) 2>/dev/null && echo connected
		touch "$ROOT/b/file" 2>/dev/null && echo wrote
		env | grep -e KRB5 -e HADOOP_CONF_DIR
		stat -c %%a "$HOME" "$HOME/name"
		echo "${HADOOP_PID_DIR#"$HOME"} ${HADOOP_LOG_DIR#"$HOME"} $HADOOP_HEAPSIZE"`, listener.Addr().(*net.TCPAddr).Port))
	nodetest.Must(t, os.Chown(s.root+"/b", 4711, 4711))
	s.wantLine("a", `PATH=$PWD:$PATH KRB5CCNAME=secret script rehearse 100`,
		`\n# no image: /a \?\?touch ran\?\n.*FAILED.\nexit 1\n700\n700\n/tmp /tmp 100`)
	s.wantLine("a", "script rehearse 999999999", "^the rehearsal needs \\d+ MiB of free memory.*exit 1")
	if left, _ := filepath.Glob(s.root + "/gojn-rehearsal*"); len(left) > 0 {
		t.Error(left)
	}
}

// TestRehearsal_Installation: the scratch NameNode finds Hadoop and Java as the real one does, and gets the edits that restore has announced.
func TestRehearsal_Installation(t *testing.T) {
	s := rehearsingSite(t, `echo "${JAVA_HOME-none} $HADOOP_HOME"; ls name/current | grep -c edits_tail`)
	s.wantLine("a", `unset JAVA_HOME; PATH=$PWD:$PATH HADOOP_HOME=/hadoop script rehearse`, "\nnone /hadoop\n0")
	s.put("a/conf/hadoop-env.sh", "JAVA_HOME=/jdk8; export HADOOP_HOME=/opt")
	s.put("restored/"+rehearsalDir+"/edits_tail", "")
	s.wantLine("a", `PATH=$PWD:$PATH JAVA_HOME=/jdk25 script rehearse`, "\n/jdk8 /opt\n1")
}
