package restore

import (
	"encoding/binary"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/editops"
	"gojn/internal/testing/errtest"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
)

// encodeOperation encodes an operation for layout -63 from a text such as "rename_old:/a:/b". HDFS allows no colon in a name.
func encodeOperation(text string) (opcode byte, body []byte) {
	words := strings.Split(text, ":")
	opcode, _ = editops.Opcode(words[0])
	str := func(s string) string { return string(binary.BigEndian.AppendUint16(nil, uint16(len(s)))) + s }
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	const permissions = "\x01u\x01g\x01\xed"
	rpcIDs := zeros(6)
	switch words[0] {
	case "add":
		overwrite := string([]byte{byte(len(words) - 2)})
		text = zeros(8) + str(words[1]) + zeros(30) + permissions + zeros(9) + overwrite + zeros(1) + rpcIDs
	case "close":
		text = zeros(8) + str(words[1]) + zeros(30) + permissions
	case "append":
		text = str(words[1]) + zeros(5) + rpcIDs
	case "add_block":
		text = str(words[1]) + zeros(1) + rpcIDs
	case "mkdir":
		text = zeros(8) + str(words[1]) + zeros(16) + permissions + zeros(5)
	case "delete":
		text = str(words[1]) + zeros(8) + rpcIDs
	case "rename_old":
		text = str(words[1]) + str(words[2]) + zeros(8) + rpcIDs
	case "rename":
		option := map[string]string{"none": "\x00", "overwrite": "\x01", "to_trash": "\x02"}[words[3]]
		text = str(words[1]) + str(words[2]) + zeros(8) + "\x00\x00\x00\x01" + option + rpcIDs
	case "truncate":
		text = str(words[1]) + zeros(21)
	case "set_genstamp_v2":
		text = zeros(8)
	default:
		text = ""
	}
	return opcode, []byte(text)
}

// saveOperations saves an image at txid 0 and one segment for each list of operations, which are separated by spaces.
func saveOperations(t *testing.T, segments ...string) *fixture {
	w := newFixture(t).setCluster(0, "")
	var r storage.Range
	for _, operations := range segments {
		r.First = r.Last + 1
		data := editlog.AppendHeader(nil, -63)
		for text := range strings.SplitSeq("start_log_segment "+operations+" end_log_segment", " ") {
			opcode, body := encodeOperation(text)
			nodetest.Must(t, new(editops.Op).Decode(-63, opcode, body))
			r.Last++
			data = frame.Append(data, opcode, r.Last, body)
		}
		w.addSegment(r, data)
	}
	w.wantSave("ok")
	return w
}

func (w *fixture) addSegment(r storage.Range, data []byte) {
	for i := range w.Nodes {
		w.Nodes[i].Segments[r] = data
	}
}

// wantFirstWarning checks the first warning of a restore, and that exactly a warning about lost data needs a confirmation.
func (w *fixture) wantFirstWarning(to, pattern string) *Plan {
	w.Helper()
	p, err := w.plan(to)
	nodetest.Must(w.T, err)
	confirm := ""
	if strings.Contains(pattern, "gone") {
		confirm = p.Warnings[0]
	}
	if !regexp.MustCompile(pattern).MatchString(p.Warnings[0]) || p.Confirm != confirm || strings.Contains(p.Confirm, "/") {
		w.Errorf("--to %s: %s\nconfirm %q\nwant %s", to, p.Warnings[0], p.Confirm, pattern)
	}
	return p
}

// TestDroppedOperation: the first warning says if the first dropped operation has freed blocks, or has only moved a file to the trash.
func TestDroppedOperation(t *testing.T) {
	const usual, trash = "^Blocks that were already deleted", "/user/ann/.Trash/Current"
	const moveBack = "^No restore is needed.*: hdfs dfs -mv " + trash + "/d/f /d/f$"
	for _, c := range [][2]string{
		{"delete:/d", "a delete at txid 2.* gone unless the DataNodes were stopped at once.* shows no file"},
		{"set_genstamp_v2 truncate:/f", "a truncate at txid 3.* gone"},
		{"rename:/a:/b:overwrite", "a rename at txid 2.* If it overwrote a file, .* gone"},
		{"add:/f:overwrite", "a create at txid 2.* If it overwrote a file, .* gone.* At least 1 file that was "},
		{"rename:/f:" + trash + "/f:overwrite", "If it overwrote a file, .* gone"},
		{"add:/f delete:/d", usual},
		{"rename:/a:/b:none", usual},
		{"rename_old:/a:/b", usual},
		{"mkdir:/x delete:/d", usual},
		{"mkdir:/user/bob delete:/d", usual},

		{"rename_old:/d/f:" + trash + "/d/f", moveBack},
		{"mkdir:/user/ann/.Trash mkdir:" + trash + " mkdir:" + trash + "/d rename:/d/f:" + trash + "/d/f:to_trash", moveBack},
		{"mkdir:/user mkdir:/user/ann mkdir:/user/ann/.Trash rename_old:/d/f:" + trash + "/d/f", moveBack},
		{"rename_old:/d=1:" + trash + "/d=11772373900000", "-mv " + trash + "/d=11772373900000 /d=1$"},
		{"rename_old:/zone/f:/zone/.Trash/ann/Current/zone/f", "-mv /zone/.Trash/ann/Current/zone/f /zone/f$"},
		{"mkdir:/user/bob rename_old:/d/f:" + trash + "/d/f", usual},
		{"mkdir:/user/bob mkdir:/user/ann rename_old:/d/f:" + trash + "/d/f", usual},
		{"rename_old:" + trash + ":/user/ann/.Trash/260301140500", usual}, // a checkpoint of the trash
		{"rename_old:/d/f:" + trash + "/d", usual},                        // The destination may be the new parent.
		{"rename_old:/f:/my.Trash/Current/f", usual},

		// Each file counts once, however often it is written.
		{"delete:/d add:/a add_block:/a close:/a rename_old:/a:/b append:/b close:/b add:/a", "gone.* At least 2 files that were "},
		{"delete:/d rename_old:/open:/moved close:/moved", "gone.* At least 1 file "},
		{"delete:/d add_block:/open close:/open append:/old add_block:/old close:/closed mkdir:/m", "gone.* At least 3 files "},
	} {
		t.Run(c[0], func(t *testing.T) { saveOperations(t, c[0]).wantFirstWarning("1", c[1]) })
	}
}

// TestTrashAdviceOmitsUnusualNames: a name that a shell or Hadoop could interpret never appears in the advice.
func TestTrashAdviceOmitsUnusualNames(t *testing.T) {
	names := []string{"$(id)", "`id`", "a;id", "a\nid", "a\tb", "a'b", "*", "a?", "[a]", "{a,b}", `a\b`, "a%41", "é", "\xff", "!!"}
	for _, name := range append(names, strings.Repeat("n", 600)) {
		for _, paths := range []string{"/" + name + ":/user/ann/.Trash/Current/" + name, "/f:/user/" + name + "/.Trash/Current/f"} {
			w := saveOperations(t, "rename_old:"+paths)
			w.wantFirstWarning("1", `^No restore is needed[\w .,:-]*: hdfs dfs -mv TRASH_PATH OLD_PATH$`)
		}
	}
}

// TestDroppedOperationInRecordings: the operations that real NameNodes have logged are recognized.
func TestDroppedOperationInRecordings(t *testing.T) {
	patterns := []string{"a create .* gone", "a delete .* gone.* At least", "a snapshot .* gone", "a truncate .* gone", "^Blocks"}
	for file, txids := range map[string][5]int{"layout-63": {9, 14, 33, 85, 25}, "layout-67": {9, 14, 41, 93, 33}} {
		data, err := os.ReadFile("../editops/testdata/" + file)
		nodetest.Must(t, err)
		r := storage.Range{First: 1}
		for rest := data[editlog.HeaderLen:]; len(rest) > 0; r.Last++ {
			f, err := editlog.ParseFrame(rest)
			nodetest.Must(t, err)
			rest = rest[f.Length:]
		}
		w := newFixture(t).setCluster(0, "")
		w.addSegment(r, data)
		w.wantSave("ok")
		for i, want := range patterns {
			w.wantFirstWarning(fmt.Sprint(txids[i]-1), want)
		}
	}
}

// TestLaterFilesInAllSegments: the count covers all later segments that can be read, and no earlier operation.
func TestLaterFilesInAllSegments(t *testing.T) {
	w := saveOperations(t, "add:/kept delete:/d add:/a", "add:/b add:/c", "add:/e")
	w.wantFirstWarning("2", "gone.* At least 4 files .* after txid 2 ")
	w.Target = memTarget(deniedFS{w.mem, regexp.MustCompile("edits_0*6-"), syscall.EIO, new(int)})
	w.wantFirstWarning("2", "gone.* At least 2 files ")

	// The count gives up after five later segments that cannot be read. Each segment has three txids.
	w = saveOperations(t, strings.Fields("add:/a add:/b add:/c add:/d add:/e add:/f add:/g")...)
	for _, c := range []struct {
		txid   storage.TxID
		denied string
		want   int
	}{{0, "none", 7}, {0, "1|4|7|10|13", 0}, {3, "1|4|7|10|13", 2}} {
		w.Target = memTarget(deniedFS{w.mem, regexp.MustCompile("edits_0*(" + c.denied + ")-"), syscall.EIO, new(int)})
		saved := catalog{errtest.Value(w.Catalog(t.Context(), "ns1"))(t)}
		wantEqual(t, c.want, (&Plan{TxID: c.txid}).countLaterFiles(t.Context(), saved))
	}
}

func TestKeptJournalNeedsNoConfirmation(t *testing.T) {
	w := newFixture(t)
	w.setCluster(0, ".c.").wantSave("ok")
	p, err := w.setCluster(0, ".c. .1.").plan("latest")
	nodetest.Must(t, err)
	if p.Use != JournalKept || p.Confirm != "" {
		t.Errorf("%s, %q", p.Use, p.Confirm)
	}
}

// TestFileCounterIsBounded: a counter that can remember no more paths still counts each create, and counts no file twice.
func TestFileCounterIsBounded(t *testing.T) {
	files := newFileCounter(2)
	for text := range strings.FieldsSeq("add:/a append:/b add:/c close:/c rename_old:/a:/d close:/d append:/e add:/f") {
		opcode, body := encodeOperation(text)
		data := frame.Append(nil, opcode, 1, body)
		f, err := editlog.ParseFrame(data)
		nodetest.Must(t, err)
		files.add(backup.Operation{Frame: f, Layout: -63, Bytes: data})
	}
	if files.count != 4 || len(files.seen) != 2 {
		t.Errorf("%d files, %d paths", files.count, len(files.seen))
	}
}
