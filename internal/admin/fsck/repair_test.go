package fsck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/base/shell"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/storagetest/frame"
	"gojn/storage/vfs"
)

const version = "namespaceID=4711\nstorageType=JOURNAL_NODE\ncTime=0\nclusterID=CID-test\nlayoutVersion=-66\n"

var (
	segmentA, segmentB = storage.FinalizedName(1, 5), storage.FinalizedName(6, 10)
	segmentOpen        = storage.InProgressName(11)
)

func segment(first uint64, n int) string {
	return string(append(editlog.AppendHeader(nil, nodetest.LayoutVersion), nodetest.Frames(first, n, 10)...))
}

// remove is the placeholder content that makes journalWith omit a file.
const remove = "\x00remove"

// journalWith returns the files of a healthy current/ directory, with txids 1 to 15 written in epoch 3, after applying
// the given changes.
func journalWith(changes map[string]string) map[string]string {
	all := map[string]string{"VERSION": version, "last-promised-epoch": "4\n", "last-writer-epoch": "3\n",
		"committed-txid": "\x00\x00\x00\x00\x00\x00\x00\x0c", segmentA: segment(1, 5), segmentB: segment(6, 5), segmentOpen: segment(11, 5)}
	maps.Copy(all, changes)
	maps.DeleteFunc(all, func(_, content string) bool { return content == remove })
	return all
}

func newJournal(t *testing.T, changes map[string]string) string {
	t.Helper()
	root := filepath.Join(t.TempDir(), "ns1")
	nodetest.Must(t, os.MkdirAll(root+"/current/paxos", 0o755))
	for name, content := range journalWith(changes) {
		nodetest.Must(t, os.WriteFile(root+"/current/"+name, []byte(content), 0o644))
	}
	return root
}

func noProgress(int, int) {}

func check(t *testing.T, root string) Report {
	t.Helper()
	r, err := Directory(t.Context(), nil, root, noProgress)
	nodetest.Must(t, err)
	return r
}

func newRepair(t *testing.T, from ...string) Repair {
	t.Helper()
	o := Repair{Progress: noProgress, Show: func(Report) {}}
	for _, path := range from {
		source, err := OpenPath(path)
		nodetest.Must(t, err)
		o.From = append(o.From, source)
	}
	return o
}

// stateAfterStart describes what a node would report after starting on the directory.
func stateAfterStart(fsys vfs.FS, root string) string {
	d, err := storage.Open(storage.Options{FS: fsys, Root: root, Now: time.Now})
	if err != nil {
		return "refuses"
	}
	defer d.Close()
	promised, promisedErr := d.PromisedEpoch()
	writer, writerErr := d.WriterEpoch()
	committed, _, committedErr := d.Committed()
	if errors.Join(promisedErr, writerErr, committedErr) != nil || d.State() != storage.Normal {
		return "refuses"
	}
	return fmt.Sprintf("votes %t, promised %d, writer %d, committed %d, %d segments", !d.Vote().Withheld, promised, writer, committed, len(d.Segments()))
}

// TestRepair_MetadataFiles: a repair never lowers the promised epoch or guesses the writer epoch. A node that has lost
// either is marked as wiped, and keeps its segments.
func TestRepair_MetadataFiles(t *testing.T) {
	const wiped, kept = "votes false, promised %d, writer 0, committed 12, 3 segments", "votes true, promised 4, writer 3, committed %d, 3 segments"
	for name, c := range map[string]struct {
		changes map[string]string
		want    string
	}{
		"empty promise":      {map[string]string{"last-promised-epoch": ""}, fmt.Sprintf(wiped, 3)},
		"no promise":         {map[string]string{"last-promised-epoch": remove}, fmt.Sprintf(wiped, 3)},
		"damaged writer":     {map[string]string{"last-writer-epoch": "\x00\x00"}, fmt.Sprintf(wiped, 4)},
		"no writer":          {map[string]string{"last-writer-epoch": remove}, fmt.Sprintf(wiped, 4)},
		"writer too high":    {map[string]string{"last-writer-epoch": "9\n"}, fmt.Sprintf(wiped, 4)},
		"both empty":         {map[string]string{"last-promised-epoch": "", "last-writer-epoch": ""}, fmt.Sprintf(wiped, 1)},
		"both gone":          {map[string]string{"last-promised-epoch": remove, "last-writer-epoch": remove}, fmt.Sprintf(wiped, 1)},
		"record":             {map[string]string{"paxos/11": ""}, fmt.Sprintf(wiped, 4)},
		"record, finalized":  {map[string]string{"paxos/6": "x"}, fmt.Sprintf(kept, 12)},
		"damaged committed":  {map[string]string{"committed-txid": "12"}, fmt.Sprintf(kept, 10)},
		"all segments, gone": {map[string]string{segmentA: remove, segmentB: remove, segmentOpen: remove, "committed-txid": ""}, "votes false"},
	} {
		t.Run(name, func(t *testing.T) {
			root := newJournal(t, c.changes)
			found := check(t, root)
			if found.OK() || !strings.Contains(found.Findings[0].Next, "fsck --repair "+shell.Quote(root)) {
				t.Fatalf("found %+v", found)
			}
			r, err := newRepair(t).Directory(t.Context(), root)
			if got := stateAfterStart(vfs.OS(), root); err != nil || !r.OK() || !strings.HasPrefix(got, c.want) {
				t.Fatalf("%s, want %s; %v %+v", got, c.want, err, r)
			}
			for name, content := range c.changes {
				if old, _ := os.ReadFile(r.Kept + "/" + strings.ReplaceAll(name, "/", "-")); content != remove && string(old) != content {
					t.Errorf("of %s %q is kept", name, old)
				}
			}
			if again, err := newRepair(t).Directory(t.Context(), root); err != nil || len(again.Plan) > 0 {
				t.Errorf("again: %v %+v", err, again)
			}
		})
	}
}

// TestRepair_DuringUpgrade: after a repair, startup does not restore the writer epoch from previous/. Nor does a
// rollback restore a corrupt segment, even one that was in progress during the upgrade.
func TestRepair_DuringUpgrade(t *testing.T) {
	root := newJournal(t, map[string]string{segmentA: segment(1, 4), segmentB: segment(6, 4)})
	nodetest.Must(t, os.Mkdir(root+"/previous", 0o755))
	for _, name := range []string{"VERSION", "last-promised-epoch", "last-writer-epoch", segmentA} {
		nodetest.Must(t, os.Link(root+"/current/"+name, root+"/previous/"+name))
	}
	nodetest.Must(t, os.Link(root+"/current/"+segmentB, root+"/previous/"+storage.InProgressName(6)))
	o := newRepair(t, newJournal(t, nil))
	o.WentBack = true
	_, err := o.Directory(t.Context(), root)
	if got := stateAfterStart(vfs.OS(), root); err != nil || !strings.HasPrefix(got, "votes false, promised 4, writer 0") {
		t.Errorf("%s: %v", got, err)
	}
	for name, want := range map[string]string{segmentA: segment(1, 5), storage.InProgressName(6): segment(6, 5)} {
		if second, _ := os.ReadFile(root + "/previous/" + name); string(second) != want {
			t.Errorf("previous/%s has %d bytes, want %d", name, len(second), len(want))
		}
	}
}

// TestRepair_FromNameNode: like a file copied in manually, a NameNode's segment is used only if its end is certain.
func TestRepair_FromNameNode(t *testing.T) {
	short, ended := storage.FinalizedName(11, 12), storage.FinalizedName(11, 13)
	end := frame.Encode(23, 13, nil)
	for _, c := range []struct {
		name, content, committed string
		taken                    bool
	}{
		{short, segment(11, 2), "\x0c", false},
		{ended, segment(11, 2) + string(end), "\x0c", false},
		{ended, segment(11, 2) + string(end), "\x0d", true},
	} {
		root := newJournal(t, map[string]string{segmentOpen: remove, "committed-txid": "\x00\x00\x00\x00\x00\x00\x00" + c.committed})
		r, err := newRepair(t, newJournal(t, map[string]string{segmentOpen: remove, c.name: c.content})).Directory(t.Context(), root)
		if err != nil || isAbsent(vfs.OS(), root+"/current/"+c.name) == c.taken || !c.taken && !strings.Contains(fmt.Sprint(r), c.name+" is not copied") {
			t.Errorf("%s, committed %d: %v %+v", c.name, c.committed[0], err, r)
		}
	}
}

// TestDirectory_UnreadableFiles: a file that cannot be read is neither reported as healthy nor replaced by a repair.
func TestDirectory_UnreadableFiles(t *testing.T) {
	for name, target := range map[string]string{segmentA: "nowhere", segmentOpen: "nowhere", "last-promised-epoch": "paxos", "VERSION": "paxos"} {
		root := newJournal(t, map[string]string{name: remove})
		nodetest.Must(t, os.Symlink(target, root+"/current/"+name))
		r, err := newRepair(t).Directory(t.Context(), root)
		if err != nil || r.OK() || r.Findings[0].Problem != Unchecked || len(r.Plan) > 0 {
			t.Errorf("%s: %v %+v", name, err, r)
		}
	}
	root := newJournal(t, nil)
	emptied := filepath.Dir(root) + "/ns2"
	nodetest.Must(t, errors.Join(os.Mkdir(emptied, 0o755), os.WriteFile(emptied+"/in_use.lock", nil, 0o644)))
	if roots, err := AllRoots(filepath.Dir(root), nil); err != nil || len(roots) != 2 || !check(t, root).OK() || check(t, emptied).OK() {
		t.Errorf("beside an emptied journal: %v %v", roots, err)
	}
}

// TestExpectedFinalizedEnd: a node is expected to have all transactions before an in-progress segment, even if no node
// lists them.
func TestExpectedFinalizedEnd(t *testing.T) {
	n := admin.Node{Votes: true, Segments: []storage.Range{{First: 1, Last: 5}}, Segment: 11}
	if got := expectedFinalizedEnd(admin.Quorum{Nodes: []admin.Node{n, n, n}}, n); got != 10 {
		t.Errorf("due up to %d", got)
	}
}

// TestRepair_DryRun: a dry run computes the plan but executes none of its steps.
func TestRepair_DryRun(t *testing.T) {
	root, o := newJournal(t, map[string]string{"committed-txid": "12"}), newRepair(t)
	o.DryRun = true
	if r, err := o.Directory(t.Context(), root); err != nil || len(r.Plan) == 0 || check(t, root).OK() {
		t.Errorf("%+v, %v", r, err)
	}
}

// TestRepair_Advice: a report does not advise what was just tried or refused, and names a rejected file only if it
// would have helped.
func TestRepair_Advice(t *testing.T) {
	some := storage.Range{First: 6, Last: 10}
	damaged, loss := Finding{Problem: Damaged, Range: some}, Repair{AcceptLoss: true}
	about := func(first, last storage.TxID) Report {
		return Report{Findings: []Finding{{Range: storage.Range{First: first, Last: last}}}}
	}
	const same, onEach = "as before", "start this node, and run the same repair on each of the other nodes"
	noCopy := adviceNoCopy
	for name, c := range map[string]struct {
		p     plan
		found Finding
		next  string
		added int
	}{
		"a dry run":             {plan{DryRun: true}, damaged, same, 0},
		"unchecked":             {plan{refused: about(6, 10)}, Finding{Problem: Unchecked, Range: some}, same, 1},
		"refused":               {plan{refused: about(6, 10)}, damaged, "", 1},
		"another is refused":    {plan{refused: about(1, 5)}, damaged, noCopy, 1},
		"all is refused":        {plan{refused: about(0, 0), canceled: true}, damaged, "", 1},
		"a damaged end":         {plan{}, Finding{Problem: Damaged}, same, 0},
		"the end is given up":   {plan{Repair: loss}, Finding{Problem: Damaged}, onEach, 0},
		"more than the end":     {plan{Repair: loss}, damaged, noCopy, 0},
		"a file with its first": {plan{rejected: about(1, 6)}, damaged, noCopy, 1},
		"a file with its last":  {plan{rejected: about(10, 12)}, damaged, noCopy, 1},
		"an earlier file":       {plan{rejected: about(1, 5)}, damaged, noCopy, 0},
		"repaired without it":   {plan{rejected: about(6, 10)}, Finding{Range: some, Repaired: true}, same, 0},
	} {
		c.p.dir, c.found.Next = &directory{root: "/j"}, same
		if got := c.p.finish(Report{Findings: []Finding{c.found}}).Findings; got[0].Next != c.next || len(got) != 1+c.added {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestUnrepairedFindingKeepsItsReason: if no source has the edits, the report still explains what is wrong with them.
func TestUnrepairedFindingKeepsItsReason(t *testing.T) {
	found := Finding{Problem: Damaged, Range: storage.Range{First: 6, Last: 10}, Reason: "bad checksum"}
	got := new(plan).finish(Report{Findings: []Finding{found}}).Findings[0]
	if got.Reason != "bad checksum; no reachable node or --from path has an intact copy" {
		t.Errorf("%+v", got)
	}
}

// fullDiskBackup is a backup whose segments do not fit into the temporary directory.
type fullDiskBackup struct{ Source }

func (fullDiskBackup) Unpack(context.Context, storage.Segment, io.Writer) error {
	return syscall.ENOSPC
}

// TestRepair_NoRoomForCopies: a repair that cannot store another copy of a segment stops. It does not conclude that no such copy exists.
func TestRepair_NoRoomForCopies(t *testing.T) {
	root := newJournal(t, map[string]string{segmentB: segment(6, 3)})
	o := newRepair(t, newJournal(t, nil))
	o.From[0] = NewBackupSource("the backup", fullDiskBackup{o.From[0]})
	o.AcceptLoss = true
	if r, err := o.Directory(t.Context(), root); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("%v, %+v", err, r)
	}
}
