package fsck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"gojn/internal/admin"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/testing/nodetest"
	"gojn/storage"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

const memRoot = "/edits/ns1"

// newMemJournal is like newJournal, but uses an in-memory file system that can simulate power failures.
func newMemJournal(t *testing.T, changes map[string]string) *memfs.Mem {
	mem := memfs.New()
	nodetest.Must(t, mem.MkdirAll(memRoot+"/current/paxos", 0o755))
	for name, content := range journalWith(changes) {
		_, err := smallfile.Replace(mem, memRoot+"/current/"+name, []byte(content))
		nodetest.Must(t, err)
	}
	return cloneWithAllWrites(mem)
}

func cloneWithAllWrites(mem *memfs.Mem) *memfs.Mem {
	return mem.CrashClone(func() bool { return true })
}

// filesIn returns the contents of all files below dir, keyed by path.
func filesIn(fsys vfs.FS, dir string) map[string]string {
	all := map[string]string{}
	entries, _ := fsys.ReadDir(dir) // the directory may not exist
	for _, e := range entries {
		if name := path.Join(dir, e.Name()); e.IsDir() {
			maps.Copy(all, filesIn(fsys, name))
		} else if f, size, err := openFile(fsys, name); err == nil {
			content, _ := io.ReadAll(io.NewSectionReader(f, 0, size))
			all[name], _ = string(content), f.Close()
		}
	}
	return all
}

// outcome describes the state and the segments of a node started on a clone of mem.
func outcome(mem *memfs.Mem) string {
	mem = cloneWithAllWrites(mem)
	text, files := stateAfterStart(mem, memRoot), filesIn(mem, memRoot+"/current")
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if s, ok := storage.ParseSegmentName(path.Base(name)); ok {
			text += fmt.Sprintf("; %s whole: %t", s.Name, files[name] == segment(uint64(s.First), 5))
		}
	}
	return text
}

// singleNodeCluster returns a cluster that consists of only the node under repair, so that the repair must restore its
// vote.
func singleNodeCluster(t *testing.T) *admin.Cluster {
	conf := hadoopconf.Options{Environ: []string{}, Env: func(string) (string, bool) { return "", false },
		ReadFile: func(string) ([]byte, error) { return nil, os.ErrNotExist },
		Defines:  []hadoopconf.KV{{Key: "dfs.namenode.shared.edits.dir", Value: "qjournal://127.0.0.1:8485/ns1"}}}
	stopped := func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
	c, err := admin.Open(t.Context(), admin.Options{Conf: conf, Timeout: time.Minute, Dial: stopped})
	nodetest.Must(t, err)
	return c
}

// TestRepair_PowerCut: after a power failure or a kill at any point of a repair, the node votes only in its original
// state or in the fully repaired state. The next run completes the repair, even if the node was started in between. A
// completed repair is durable, and no old file is lost.
func TestRepair_PowerCut(t *testing.T) {
	flipped := []byte(segment(11, 5))
	flipped[70] ^= 1
	finalized := storage.FinalizedName(11, 15)
	whole := "; " + segmentA + " whole: true; " + segmentB + " whole: true; "
	source, err := OpenPath(newJournal(t, nil))
	nodetest.Must(t, err)
	cluster := singleNodeCluster(t)
	for name, c := range map[string]struct {
		changes map[string]string
		Repair
		want string
	}{
		"all is hit": {map[string]string{"last-promised-epoch": "", "committed-txid": "1", "paxos/11": "", "VERSION": "", segmentA: segment(1, 4),
			segmentB: remove}, Repair{}, "votes false, promised 3, writer 0, committed 10, 3 segments" + whole + segmentOpen + " whole: true"},
		"it goes on voting": {map[string]string{"committed-txid": "1", "paxos/1": "", segmentB: remove, segmentOpen: string(flipped)},
			Repair{}, "votes true, promised 4, writer 3, committed 10, 3 segments" + whole + segmentOpen + " whole: true"},
		"the vote comes back": {map[string]string{"last-writer-epoch": "?", segmentB: remove, segmentOpen: string(flipped)},
			Repair{Cluster: cluster, ZKFCsStopped: true}, "votes true, promised 5, writer 0, committed 12, 3 segments" + whole + finalized + " whole: true"},
		"it went back": {nil,
			Repair{Cluster: cluster, ZKFCsStopped: true, WentBack: true}, "votes true, promised 5, writer 0, committed 12, 3 segments" + whole + finalized + " whole: true"},
		"a segment is cut short": {map[string]string{segmentB: remove, storage.FinalizedName(6, 9): segment(6, 4)},
			Repair{}, "votes true, promised 4, writer 3, committed 12, 3 segments" + whole + segmentOpen + " whole: true"},
		"it is moved aside": {map[string]string{"VERSION": "", segmentA: remove, segmentB: remove}, Repair{AcceptLoss: true}, "refuses"},
	} {
		t.Run(name, func(t *testing.T) {
			repair := func(fsys vfs.FS) error {
				o := c.Repair
				o.FS, o.From, o.Progress, o.Show = fsys, []Source{source}, noProgress, func(Report) {}
				r, err := o.Directory(t.Context(), memRoot)
				if err == nil && !r.OK() && !c.AcceptLoss {
					err = fmt.Errorf("%+v", r.Findings)
				}
				return err
			}
			// Each run that restores the vote raises the promised epoch.
			done := func(mem *memfs.Mem) bool {
				return strings.Replace(outcome(mem), "promised 6", "promised 5", 1) == c.want
			}
			mem, random := newMemJournal(t, c.changes), rand.New(rand.NewPCG(1, 2))
			before, old, wiped := outcome(mem), filesIn(mem, memRoot), !strings.Contains(c.want, "writer 3")
			var cuts []*memfs.Mem
			nodetest.Must(t, repair(memfs.Inject(mem, func(op memfs.Op) error {
				if slices.Contains([]string{"writeat", "sync", "syncdir", "mkdir", "link", "rename", "remove", "removeall"}, op.Kind) {
					cuts = append(cuts, mem.CrashClone(nil), cloneWithAllWrites(mem), mem.CrashReordered(func() bool { return random.IntN(2) == 0 }))
				}
				return nil
			})))
			if last := mem.CrashClone(nil); outcome(last) != c.want {
				t.Fatalf("after the repair and a power cut: %s\nwant %s", outcome(last), c.want)
			}
			for i, cut := range append(cuts, mem.CrashClone(nil)) {
				got := outcome(cut)
				if wiped && strings.HasPrefix(got, "votes true") && got != before && got != c.want {
					t.Fatalf("cut %d: %s", i, got)
				}
				started := cloneWithAllWrites(cut)
				stateAfterStart(started, memRoot)
				for _, disk := range []*memfs.Mem{cut, started} {
					if err := repair(disk); err != nil || !done(disk) {
						t.Fatalf("cut %d, at %s; then %s: %v", i, got, outcome(disk), err)
					}
					nodetest.Must(t, checkKept(old, filesIn(disk, memRoot)))
				}
			}
		})
	}
}

// checkKept returns an error for each file in old whose contents are not preserved by any file in now.
func checkKept(old, now map[string]string) (err error) {
	for name, content := range old {
		if !slices.Contains(slices.Collect(maps.Values(now)), content) {
			err = errors.Join(err, fmt.Errorf("%s is lost", name))
		}
	}
	return err
}
