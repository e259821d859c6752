package restore

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
)

func wantEqual(t *testing.T, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

// TestSteps: the steps use the directories in each host's own site files and no others, and ask each key once on a host. Afterwards they
// refuse to stop or undo anything.
func TestSteps(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	file := "hdfs://ns1/.gojn-restore-" + s.script.timestamp()
	wantEqual(t, `a: stop gojn-backup
d: stop datanode
a: stop zkfc
a: stop namenode
b: stop zkfc
b: stop namenode
a: stop journalnode
b: stop journalnode
a: start journalnode
b: start journalnode
a: initialize
a: start namenode
b: stop zkfc
b: stop namenode
b: bootstrap
b: start namenode
a: start zkfc
b: start zkfc
a: dfs -ls hdfs://ns1/
d: start datanode
a: dfsadmin -fs hdfs://ns1 -safemode forceExit
a: dfs -put -f - `+file+`
a: dfs -rm -skipTrash `+file+`
a: fsck hdfs://ns1/
a: restart gojn-backup
`, s.follow(s.script.steps(), ""))
	wantEqual(t, []string{
		"a/journal/ns1/current/VERSION restored", "a/journal/ns1/gojn.vote restored", "a/name/current/VERSION storageType=NAME_NODE",
		"a/name 2/current/VERSION storageType=NAME_NODE", "a/runs-gojn-backup", "a/runs-journalnode", "a/runs-namenode", "a/runs-zkfc",
		"b/journal/ns1/current/VERSION restored", "b/journal/ns1/gojn.vote restored", "b/name/current/VERSION restored",
		"b/name 2/current/VERSION restored", "b/runs-journalnode", "b/runs-namenode", "b/runs-zkfc", "d/runs-datanode",
	}, s.state())
	for _, host := range []string{"a", "b", "d"} {
		s.wantLine(host, "sort asked | uniq -d", "^exit 0")
	}
	s.want("a", "rm -r script.done;", "check", "This restore has finished.*exit 1")
	s.want("d", "", "undo_check", "A DataNode has been started.*exit 1")
	s.want("a", "", "undo_stop_master", "A DataNode has been started.*exit 1")
}

// TestSteps_KeptJournal: the steps leave the JournalNodes, the DataNodes and the backup alone, and accept later edits.
func TestSteps_KeptJournal(t *testing.T) {
	s := newScriptedSite(t, JournalKept)
	s.keys["dfs.ha.automatic-failover.enabled.ns1"] = "false"
	s.followUntil("install")
	s.want("a", "LOADED=7", "install", "has loaded txid 7, and not txid 8 or later.*exit 1\nstart namenode\nstop namenode")
	s.want("a", "LOADED=99", "install", "has loaded txid 99.*exit 0\nstart namenode")
	s.follow(s.script.steps()[3:], "")
	s.wantLine("a", "ls .. | grep active; cat journal/ns1/current/VERSION; script undo", "^active-a\nold\n.* has no undo.\nexit 1")
}

// TestSteps_UnknownJournal: if the JournalNodes could not be queried, the steps go on only if they have no journal.
func TestSteps_UnknownJournal(t *testing.T) {
	s := newScriptedSite(t, JournalUnknown)
	s.want("a", "", "check_empty", "ns1 has a journal.*exit 1")
	s.wantLine("a", "rm -r journal/ns1 name ../b/journal/ns1", "exit 0")
	s.followUntil("start_datanode")
}

// TestSteps_WrongHost: a step refuses on a host without its role, without site files, and before the step that it needs.
func TestSteps_WrongHost(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.wantLine("a", "script", `\n8\. On each other NameNode.*\nundo: .*\nrehearse.*exit 0`)
	s.wantLine("a", "script 99", "Usage.*exit 1")
	s.wantLine("a", "script --role && cd ../b && cp ../a/script . && script 1", "^first\n.*export HADOOP_CONF_DIR.*exit 1")
	s.want("b", "", "install", `on a \(m1 \$\(touch ran\)\).*this is the host of b\n.* has changed nothing.*exit 1`)
	s.want("a", "", "bootstrap", "this is the host of a.*exit 1")
	s.want("d", "", "stop_master", "no NameNode of ns1 on this host.*exit 1")
	s.want("a", "", "start_datanode", "there is no .*/missing.*exit 1")
	s.want("d", "", "move_journal", "there is no .*/journal.*exit 1")
	s.want("a", "", "stop_master", "step 1 has not succeeded.*exit 1")
	s.want("a", "", "activate", "step 7 has not succeeded.*exit 1")
	s.want("a", "rm -r script.done; UNREADABLE=dfs.namenode.name.dir.ns1.a", "check", "cannot read dfs.namenode.name.dir.ns1.a: OutOfMem.*exit 1")

	s.script.first = unknownFirstNameNode("ns1")
	s.keys["dfs.ha.namenodes.ns1"] = "b,a"
	s.wantLine("a", "script --role", "^other\nexit 0")
	s.wantLine("b", "script --role", "^first\nexit 0")
}

// TestSteps_AddressOnLoopback: a NameNode's address may be on the loopback interface, which hostname -I omits.
func TestSteps_AddressOnLoopback(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.keys["dfs.namenode.rpc-address.ns1.a"] = "192.0.2.7:8020"
	s.fakes += `ip() { echo '1: lo    inet 192.0.2.7/32 scope global lo\       valid_lft forever'; }`
	s.want("a", "", "check", "exit 0")
}

// TestSteps_Check: the first step refuses what would fail only after HDFS was stopped, and has a loss of data confirmed.
func TestSteps_Check(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.script.confirmation = "The data is gone."
	s.want("b", "mkdir name/previous;", "check", "name/previous shows an HDFS upgrade that is not finalized.*exit 1")
	s.want("b", "rmdir name/previous; touch name/current/fsimage_rollback_1;", "check", "not finalized.*exit 1")
	s.want("b", "rm name/current/fsimage_rollback_1;", "check", "exit 0")
	s.want("a", "", "check", "The data is gone.\n.*Type yes.\nthat was not confirmed.*exit 1")
	s.want("a", "", "stop_master", "exit 1")
	s.want("a", `printf 'yes\r\n' |`, "check", "exit 0")
	s.want("a", "", "check", "exit 0")
	s.want("a", "truncate -s -1 ../restored/current/edits_*8;", "check", "is not what was written with this script.*exit 1")
	s.want("a", "rm -r ../restored;", "check", "copy it to this host.*exit 1")
}

// TestSteps_CheckTheNameNodes: no NameNode becomes active unless it has loaded exactly the restored edits from the prepared directories.
func TestSteps_CheckTheNameNodes(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.followUntil("install")
	s.wantLine("b", "ls -d name*/current 2>/dev/null", "^exit 2") // A reboot cannot start it with the old fsimage.
	s.fakes += `sh() { test -z "${BAD_DISK-}" || [[ $* != *cat*edits_* ]] || { echo 0 >"$3"; return; }; command sh "$@"; }`
	s.want("a", "BAD_DISK=yes", "install", "name/current differs from .*exit 1")
	s.put("a/journal.log", "INFO loading\nERROR Gap in transactions: /a $(touch ran)\n\tat org.apache")
	s.want("a", "CRASHES=namenode", "install", `\n# ERROR Gap in transactions: /a \?\?touch ran\?\nNameNode a has exited.*exit 1\ninitialize\nstart namenode`)
	const stopped = ".*exit 1\nstart namenode\nstop namenode"
	s.want("a", "LOADED=8", "install", "must not become active: it has loaded txid 8, and not txid 13"+stopped)
	s.want("a", "LOADED=14", "install", "has loaded txid 14"+stopped)
	s.want("a", "ALSO_USES=/old", "install", "it uses /old, but the site files"+stopped)
	s.want("a", "NO_JMX=yes", "install", "Has it loaded txid 13, .*not confirmed.*exit 1\nstart namenode")
	s.want("a", "", "activate", "exit 1")
	s.want("a", "echo yes | NO_JMX=yes", "install", "exit 0\nstart namenode")

	s.want("b", "ALSO_USES=/old", "bootstrap", "it uses /old.*exit 1\n.*start namenode\nstop namenode")
	s.want("b", "", "activate", "exit 1")
	s.want("b", "touch ../active-a; LOADED=20", "bootstrap", "has loaded txid 20.*exit 0\n.*start namenode")
	s.want("b", "", "bootstrap", "exit 0\nstart namenode")
	s.want("b", "", "stop_master", "step 5 has already succeeded.*exit 0")
}

// TestSteps_NameNodeWithoutSystemd: the wait ends when the NameNode's lock is gone, or was never taken.
func TestSteps_NameNodeWithoutSystemd(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.script.systemd = nil
	s.followUntil("install")
	s.want("a", "CRASHES=namenode", "install", "has not locked .* within two minutes.*exit 1\n.*")
	s.fakes += `sleep() { rm -f "$HOST/runs-namenode"; }`
	s.want("a", "LOADING=yes", "install", "NameNode a has exited.*exit 1\n.*")
}

// TestSteps_WrongManager: nothing is moved beside a daemon that has survived its stop.
func TestSteps_WrongManager(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.followUntil("stop_master")
	before := s.state()
	s.wantLine("a", "script --managed 4 </dev/null", "Now stop the zkfc .*not confirmed.*a ZKFC still listens.*exit 1")
	s.wantLine("a", "script --managed 5 <<<''", "Now stop the journalnode .*a running daemon has locked.*exit 1")
	wantEqual(t, before, s.state())
	s.wantLine("a", "rm runs-zkfc; yes '' | script --managed 4", "Now stop the namenode .*a running daemon has locked.*exit 1")
}

// TestSteps_Finish: the steps leave safe mode only when the known DataNodes have reported, and check the stamp of a new block.
func TestSteps_Finish(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.want("a", "LIVE='dn1:today dn2:today'", "check", "exit 0")
	s.followUntil("finish")
	s.want("a", "LIVE='dn1:today dn2:Never' DEAD=dn3", "finish", "in time: dn2 dn3\\..*WITHOUT_DATANODES=yes\n.*exit 1")
	s.want("a", "LIVE=dn1:today WITHOUT_DATANODES=yes STAMP=1001", "finish", "lost the raised generation stamp.*exit 1\n.*forceExit.*")
	s.want("a", "WITHOUT_DATANODES=yes", "finish", "no block was written.*exit 0\n.*forceExit\nfsck hdfs://ns1/")
}

// TestUndo: the undo brings back the directories and the daemons that ran, also after a step that has failed halfway, and retires the
// script. The DataNode stays stopped.
func TestUndo(t *testing.T) {
	for _, before := range []string{"move_journal", "bootstrap", "start_datanode"} {
		t.Run(before, func(t *testing.T) {
			s := newScriptedSite(t, JournalReplaced)
			nodetest.Must(t, os.Remove(s.root+"/b/runs-zkfc"))
			want := slices.DeleteFunc(s.state(), func(name string) bool { return name == "d/runs-datanode" })
			s.followUntil(before)
			switch before {
			case "move_journal":
				s.want("a", "", "move_journal", "exit 0\n.*")
			case "bootstrap":
				for range 2 {
					s.want("b", "BOOTSTRAP_FAILS=yes", "bootstrap", "exit 1\n.*")
				}
			default:
				s.want("a", "LIVE=d:today", "undo_stop_master", "a DataNode has reported.*exit 1")
			}
			s.wantLine("a", "script undo", "undo-7 .*Starting them completes the delete.*exit 0")
			s.follow(s.script.undoSteps(), "")
			wantEqual(t, want, s.state())
			s.want("a", "rm -r script.done;", "check", "has been undone.*exit 1")
			s.want("b", "rm ../restored/undone;", "move_journal", "has been undone.*exit 1")
			s.want("d", "", "stop_datanode", "has been undone.*exit 1")
		})
	}
}

// TestUndo_ManualFailover: only the NameNode that was active becomes active again.
func TestUndo_ManualFailover(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.keys["dfs.ha.automatic-failover.enabled.ns1"] = "false"
	s.put("active-b", "")
	s.followUntil("move_journal")
	nodetest.Must(t, os.Remove(s.root+"/active-b"))
	if changes := s.follow(s.script.undoSteps(), ""); strings.Count(changes, "activate") != 1 || !strings.Contains(changes, "b: activate b") {
		t.Error(changes)
	}
}

// TestUndo_EachInterruption: whichever rename fails while a directory is moved aside and while it is moved back, a repetition brings back
// all that it had, and nothing else.
func TestUndo_EachInterruption(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	s.fakes += `mv() { test $((left--)) != 0 && command mv "$@"; }
		main() {
			user=root
			for aside_fails in 0 1 2 9; do for back_fails in 0 1 2 3 4 5 9; do
				mkdir -p "$aside_fails$back_fails"/{current,previous} && cd "$aside_fails$back_fails" || return
				echo old | tee current/f previous/f >gojn.vote
				left=$aside_fails; move_aside . && mkdir current && echo new | tee current/f gojn.vote >gojn.uncompared
				left=$back_fails; move_back .; left=99; move_back . && move_back . || return
				test "$(cat current/f previous/f gojn.* | xargs) $(ls | grep -c ^before)" = 'old old old 0' || { pwd; ls -R; }
				cd ..
			done; done
		}`
	s.wantLine("a", "script", "^exit 0")
}

func TestChangeBackupTarget(t *testing.T) {
	s := newScriptedSite(t, JournalReplaced)
	for old, want := range map[string]string{
		"=/backup/hdfs":                   "=/backup/hdfs/after-restore-TIME",
		" = /x":                           " = /x/after-restore-TIME",
		`="hdfs://far/a b/" `:             `="hdfs://far/a b/after-restore-TIME"`,
		"=/backup/hdfs/after-restore-1-1": "=/backup/hdfs/after-restore-TIME",
	} {
		s.put("a/gojn-backup", "BACKUP_TARGET"+old+"\nBACKUP_ARGS=--keep 30d")
		s.want("a", "", "change_backup_target", "exit 0\nrestart gojn-backup")
		got := errtest.Value(os.ReadFile(filepath.Join(s.root, "a/gojn-backup")))(t)
		wantEqual(t, "BACKUP_TARGET"+strings.Replace(want, "TIME", s.script.timestamp(), 1)+"\nBACKUP_ARGS=--keep 30d\n", string(got))
	}
}
