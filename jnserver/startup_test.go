package jnserver_test

import (
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/jnserver/jnservertest"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs/memfs"
)

// startupDir is a journal directory that a test prepares before the node opens it. Each test case alters a copy of a
// Java JournalNode's directory.
type startupDir struct {
	t    *testing.T
	mem  *memfs.Mem
	root string
}

func (s *startupDir) path(name string) string { return s.root + "/" + name }

func (s *startupDir) put(name, content string) {
	jt.WriteFile(s.t, s.mem, s.path(name), []byte(content))
}
func (s *startupDir) remove(names ...string) {
	for _, name := range names {
		jt.Must(s.t, s.mem.RemoveAll(s.path(name)))
	}
}
func (s *startupDir) rename(from, to string) { jt.Must(s.t, s.mem.Rename(s.path(from), s.path(to))) }
func (s *startupDir) mkdir(name string)      { jt.Must(s.t, s.mem.MkdirAll(s.path(name), 0o755)) }
func (s *startupDir) copyCurrent(to string)  { s.copyRecovered(to, "3.4.2") }
func (s *startupDir) replaceInVersion(from, to string) {
	s.put("current/VERSION", strings.Replace(string(jt.ReadFile(s.t, s.mem, s.path("current/VERSION"))), from, to, 1))
}

// copyRecovered fills dir with the recorded directory of the given Hadoop release, as it is after recovery. Segments
// 1-3, 4-8, 9-15 and 16-19 are finalized, the promised epoch is 3, and the committed txid is 18.
func (s *startupDir) copyRecovered(dir, release string) {
	jnservertest.CopyFixture(s.t, s.mem, release, s.path(dir))
	s.rename(dir+"/edits_inprogress_0000000000000000016", dir+"/edits_0000000000000000016-0000000000000000019")
	s.remove(dir + "/paxos/16")
	s.put(dir+"/last-promised-epoch", "3\n")
	s.put(dir+"/last-writer-epoch", "3\n")
}

const inProgress99 = "current/edits_inprogress_0000000000000000099"

// startupStates maps each section of startup-states.txt to a function that prepares its directory.
var startupStates = map[string]func(s *startupDir){
	"s01": func(s *startupDir) { s.copyCurrent("previous.tmp") },
	"s02": func(s *startupDir) { s.rename("current", "previous.tmp"); s.mkdir("current") },
	"s03": func(s *startupDir) { s.copyCurrent("previous"); s.remove("current/VERSION") },
	"s04": func(s *startupDir) { s.copyCurrent("removed.tmp") },
	"s05": func(s *startupDir) { s.copyCurrent("previous"); s.rename("current", "removed.tmp") },
	"s06": func(s *startupDir) { s.copyCurrent("finalized.tmp") },
	"s07": func(s *startupDir) { s.remove("current") },
	"s08": func(s *startupDir) { s.remove("current/VERSION") },
	"s09": func(s *startupDir) { s.replaceInVersion("JOURNAL_NODE", "NAME_NODE") },
	"s10": func(s *startupDir) { s.replaceInVersion("clusterID", "clusterName") },
	"s11": func(s *startupDir) { s.put("current/committed-txid", "\x00\x00\x01") },
	"s12": func(s *startupDir) { s.put("current/last-promised-epoch", "abc\n") },
	"s13": func(s *startupDir) { s.put("current/last-promised-epoch", "") },
	"s14": func(s *startupDir) { s.put("current/last-promised-epoch", " 7\n") },
	"s15": func(s *startupDir) {
		s.put("in_use.lock", "1@other")
		f, err := s.mem.OpenFile(s.path("in_use.lock"), os.O_RDWR, 0)
		jt.Must(s.t, err)
		jt.Must(s.t, f.Lock())
		s.t.Cleanup(func() { _ = f.Close() })
	},
	"s16": func(s *startupDir) { s.copyCurrent("previous.tmp"); s.mkdir("removed.tmp") },
	"s17": func(s *startupDir) { s.put("current/last-promised-epoch", "7") },
	"s18": func(s *startupDir) {
		s.put("current/edits_inprogress_0000000000000000001", string(jt.SegmentFile(1, 3)))
	},
	"s19": func(s *startupDir) { s.put(inProgress99, "") },
	"s20": func(s *startupDir) { s.put(inProgress99, "\xff\xff\xff\xbd\x00\x00\x00") },
	"s21": func(s *startupDir) {
		s.replaceInVersion("layoutVersion=-67", "layoutVersion=-99")
		s.replaceInVersion("layoutVersion=-63", "layoutVersion=-99")
	},
	"s22": func(s *startupDir) { s.remove("current/paxos") },
	"s23": func(s *startupDir) {
		s.remove("current/last-promised-epoch", "current/last-writer-epoch", "current/committed-txid")
	},
	"s24": func(s *startupDir) { s.put("current/last-promised-epoch", "7\r\n8") },
	"s25": func(s *startupDir) {
		s.put("current/edits_0000000000000000001-0000000000000000009", string(jt.SegmentFile(1, 9)))
	},
	"s26": func(s *startupDir) {
		s.put("current/VERSION", "! odd\r\n  layoutVersion: -63\r\nclusterID = CID\\-x\\:y\n\nnamespaceID 5\n"+
			"cTime=15\\\n   00\nstorageType=JOURNAL_NODE")
	},
	"s27": func(s *startupDir) { s.put(inProgress99, string(jt.SegmentFile(1, 3))+strings.Repeat("\x00", 1000)) },
}

const (
	finalizedLogs = "logs {   startTxId: 1   endTxId: 3   isInProgress: false } logs {   startTxId: 4   endTxId: 8   isInProgress: false } " +
		"logs {   startTxId: 9   endTxId: 15   isInProgress: false } logs {   startTxId: 16   endTxId: 19   isInProgress: false }"
	servedManifest = "OK " + finalizedLogs + " committedTxnId: 18"
	notFormatted   = "FAIL org.apache.hadoop.hdfs.qjournal.protocol.JournalNotFormattedException "
	inconsistent   = "FAIL org.apache.hadoop.hdfs.server.common.InconsistentFSStateException "
)

// startupDifferences returns the deliberate differences from the Java JournalNode, keyed by "<state> <label>".
func startupDifferences(release string) map[string]difference {
	list := make(map[string]difference)
	const atOnce = "what an interrupted upgrade or rollback left is served without a second restart"
	for _, s := range []string{"s01", "s02", "s04", "s05", "s06"} {
		list[s+" isFormatted"] = difference{"OK true", atOnce}
		list[s+" getJournalState"] = difference{"OK 3", atOnce}
		list[s+" manifest"] = difference{servedManifest, atOnce}
		list[s+" purge e9"] = difference{"OK null", atOnce}
	}
	for _, s := range []string{"s07", "s08"} {
		list[s+" heartbeat e9"] = difference{notFormatted + "..", "no epoch files on an unformatted journal"}
	}
	for s, reason := range map[string]string{
		"s03": "version file in current directory is missing.",
		"s09": "Incompatible node types: storageType=JOURNAL_NODE but StorageDirectory type=NAME_NODE",
		"s10": "file VERSION has clusterID missing.",
		"s16": "too many temporary directories.",
	} {
		for _, label := range []string{"getJournalState", "manifest", "heartbeat e9", "purge e9"} {
			list[s+" "+label] = difference{inconsistent + "Directory /data/jn/" + s + " is in an inconsistent state: " + reason,
				"the lock is released and each call gets the reason"}
		}
	}
	list["s18 manifest"] = difference{servedManifest, "an in-progress segment that a finalized one covers is left out"}
	list["s27 manifest"] = difference{servedManifest, "Java lists 99 to 3"}
	for s, text := range map[string]string{
		"s12": `For input string: "abc"`, "s13": "Cannot parse null string", "s14": `For input string: " 7"`,
	} {
		for _, label := range []string{"getJournalState", "heartbeat e9", "purge e9"} {
			list[s+" "+label] = difference{"FAIL java.io.IOException java.lang.NumberFormatException: " + text +
				" in /data/jn/" + s + "/current/last-promised-epoch" + map[string]string{"s13": ", which is empty"}[s], "Java's words, with the file; class of 3.x"}
		}
	}
	if release != "2.7.7" {
		return list
	}
	list["s11 manifest"] = difference{"FAIL java.io.IOException File /data/jn/s11/current/committed-txid had invalid length: 3",
		"as 3.x, whose manifest has the value"}
	list["s22 purge e9"] = difference{"OK null", "paxos/ is made on demand"}
	return list
}

// TestStartupStates: a node that starts on a corrupt or partly modified directory responds like the Java JournalNode,
// except for the listed differences.
func TestStartupStates(t *testing.T) {
	for _, release := range []string{"2.7.7", "3.4.2"} {
		t.Run(release, func(t *testing.T) {
			mem := memfs.New()
			client := newClient(t, newNode(t, newConfig(mem, jt.NoFetch)))
			differences := startupDifferences(release)
			var c *rpcClient
			var name string
			seen := 0
			for _, w := range readCapture(t, "testdata/hadoop-"+release+"/startup-states.txt") {
				if section, ok := strings.CutPrefix(w.label, "## "); ok {
					name = section
					s := &startupDir{t: t, mem: mem, root: jt.EditsDir + "/" + name}
					s.copyRecovered("current", release)
					startupStates[name](s)
					c = &rpcClient{t: t, client: client, jid: name, serial: 1}
					seen++
					continue
				}
				got := normalizeForRelease(release, startupCall(t, c, w.label))
				key := name + " " + w.label
				d, deliberate := differences[key]
				delete(differences, key)
				switch {
				case !deliberate && got != w.answer:
					t.Errorf("%s\n ours %s\n Java %s", key, got, w.answer)
				case deliberate && got == w.answer:
					t.Errorf("%s: listed as a difference (%s), but the answer is Java's", key, d.why)
				case deliberate && !matches(got, normalizeForRelease(release, d.ours)):
					t.Errorf("%s (%s)\n got  %s\n want %s", key, d.why, got, d.ours)
				}
			}
			if seen != len(startupStates) {
				t.Errorf("%d states in the capture, %d here", seen, len(startupStates))
			}
			for key := range differences {
				t.Errorf("difference %q was never met", key)
			}
		})
	}
}

// startupCall makes the call with the given label and formats the response as in startup-states.txt, which shows only
// the epoch of getJournalState and only the manifest field of getEditLogManifest.
func startupCall(t *testing.T, c *rpcClient, label string) string {
	t.Helper()
	switch label {
	case "isFormatted":
		return c.isFormatted()
	case "getJournalState":
		answer, _, _ := strings.Cut(c.journalState(), " httpPort")
		return strings.Replace(answer, "lastPromisedEpoch: ", "", 1)
	case "manifest":
		resp := &pb.GetEditLogManifestResponseProto{}
		answer := c.call("getEditLogManifest", &pb.GetEditLogManifestRequestProto{
			Jid: c.id(), SinceTxId: proto.Uint64(1), InProgressOk: new(true),
		}, resp)
		if strings.HasPrefix(answer, "FAIL") {
			return answer
		}
		return strings.TrimSpace("OK " + javaText(resp.GetManifest().ProtoReflect(), ""))
	case "heartbeat e9":
		return c.heartbeat(c.info(9, 30))
	case "purge e9":
		return c.purge(9, 1)
	}
	t.Fatalf("unknown call %q", label)
	return ""
}
