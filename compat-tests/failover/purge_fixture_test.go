package failover

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/hacluster"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/poll"
)

// A purgeCluster is a cluster whose JournalNodes purge edits. It records the segments seen in their directories.
type purgeCluster struct {
	*hacluster.Pair
	seen []map[nodeset.SegmentRange]int64 // per node, the size of every finalized segment ever seen
	most []int                            // per node, the highest number of segments seen at one time
}

func newPurgeCluster(p *hacluster.Pair) *purgeCluster {
	u := &purgeCluster{Pair: p, seen: make([]map[nodeset.SegmentRange]int64, len(p.Journals)), most: make([]int, len(p.Journals))}
	for i := range u.seen {
		u.seen[i] = make(map[nodeset.SegmentRange]int64)
	}
	return u
}

// scanDirs lists all nodes' directories. It fails the test if a finalized segment has disappeared before an fsimage
// made it obsolete.
func (u *purgeCluster) scanDirs() []nodeset.DirListing {
	u.T.Helper()
	var all []nodeset.DirListing
	for i, j := range u.Journals {
		d := nodeset.ReadDirectory(u.T, j)
		for e, size := range d.Edits {
			if e.Last != 0 {
				u.seen[i][e] = size
			}
		}
		u.most[i] = max(u.most[i], len(d.Edits))
		all = append(all, d)
	}
	keep := max(u.purgePoint(u.NameNodes[0]), u.purgePoint(u.NameNodes[1])) // The standby's fsimages reach the active NameNode later.
	for i, j := range u.Journals {
		for e := range u.seen[i] {
			if _, there := all[i].Edits[e]; !there && e.Last >= keep {
				u.T.Fatalf("%s has purged %v, and all from %d on is needed", j.Name, e, keep)
			}
		}
	}
	return all
}

// awaitPurges waits until the oldest txid of every node has advanced n times.
func (u *purgeCluster) awaitPurges(n int) {
	u.T.Helper()
	last, times := make([]int64, len(u.Journals)), make([]int, len(u.Journals))
	for i, d := range u.scanDirs() {
		last[i] = d.First()
	}
	u.await(fmt.Sprintf("the oldest edits have gone %d times", n), func(all []nodeset.DirListing) bool {
		for i, d := range all {
			if first := d.First(); first > last[i] {
				last[i] = first
				times[i]++
			}
		}
		return slices.Min(times) >= n
	})
}

// awaitPurgedTo waits until no node has edits that begin at or below a txid.
func (u *purgeCluster) awaitPurgedTo(txid int64) {
	u.T.Helper()
	u.await(fmt.Sprintf("no edits begin at or below %d", txid), func(all []nodeset.DirListing) bool {
		return !slices.ContainsFunc(all, func(d nodeset.DirListing) bool { return d.First() <= txid })
	})
}

// await polls the directories until done returns true.
func (u *purgeCluster) await(what string, done func([]nodeset.DirListing) bool) {
	u.T.Helper()
	if !poll.Until(u.Ctx, 2*time.Minute, 50*time.Millisecond, func() bool { return done(u.scanDirs()) }) {
		u.T.Fatalf("waiting until %s, %d is the oldest txid", what, u.oldest())
	}
}

// purgePoint returns the first txid that n retains when it purges, which is the txid after its oldest fsimage.
func (u *purgeCluster) purgePoint(n *hadoop.NameNode) int64 {
	u.T.Helper()
	return must(n.Images())(u.T)[0] + 1
}

// awaitPurgeComplete waits until all nodes have purged the edits that the active NameNode's fsimages make obsolete, and
// returns the first txid to retain.
func (u *purgeCluster) awaitPurgeComplete() int64 {
	u.T.Helper()
	active := u.Active()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		before := u.purgePoint(active)
		superfluous := 0
		for _, d := range u.scanDirs() {
			superfluous += len(d.Below(before))
		}
		if superfluous == 0 && u.purgePoint(active) == before {
			return before
		}
		if time.Now().After(end) || u.Ctx.Err() != nil {
			u.T.Fatalf("%d files of edits below %d are still there", superfluous, before)
		}
	}
}

// unreachedTxID is higher than any txid in the scenario.
const unreachedTxID = 1_000_000_000

// leftovers maps files that may exist alongside the segments to whether they survive a purge above txid 2. The
// implementations differ on only one file.
func leftovers(kind hadoop.Kind) map[string]bool {
	return map[string]bool{
		fmt.Sprintf("edits_inprogress_%019d.empty", 1):                       false,
		fmt.Sprintf("edits_inprogress_%019d.corrupt", 1):                     false,
		fmt.Sprintf("edits_inprogress_%019d.stale", 1):                       false,
		fmt.Sprintf("edits_inprogress_%019d.trash", 1):                       false,
		fmt.Sprintf("edits_inprogress_%019d.epoch=1", 1):                     false,
		fmt.Sprintf("edits_inprogress_%019d.empty", unreachedTxID):           true,
		fmt.Sprintf("edits_%019d-%019d.trash", 1, 2):                         true,
		fmt.Sprintf("edits_%019d-%019d.trash", unreachedTxID, unreachedTxID): true,
		"paxos/1":                              false,
		"paxos/1.tmp":                          kind == hadoop.Java,
		fmt.Sprintf("paxos/%d", unreachedTxID): true,
		fmt.Sprintf("paxos/%d.tmp", unreachedTxID): true,
		"VERSION":             true,
		"committed-txid":      true,
		"last-promised-epoch": true,
		"last-writer-epoch":   true,
	}
}

// createLeftovers creates each of the leftover files that does not yet exist in the directory of j.
func (u *purgeCluster) createLeftovers(j *hadoop.JournalNode) {
	u.T.Helper()
	for name := range leftovers(j.Kind) {
		path := filepath.Join(j.Current(hadoop.JournalID), name)
		file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
		if os.IsExist(err) {
			continue
		}
		check(u.T, err)
		check(u.T, file.Close())
	}
}

// requireClean checks that, apart from segments, j has exactly the files that should survive a purge.
func (u *purgeCluster) requireClean(j *hadoop.JournalNode) {
	u.T.Helper()
	var want []string
	for name, stays := range leftovers(j.Kind) {
		if stays {
			want = append(want, name)
		}
	}
	slices.Sort(want)
	// A node that missed the end of a segment renames it to .stale and keeps it until a later purge.
	got := slices.DeleteFunc(nodeset.ReadDirectory(u.T, j).Others, func(name string) bool {
		var first int64
		_, err := fmt.Sscanf(name, "edits_inprogress_%d.stale", &first)
		return err == nil && first >= u.Purged && !slices.Contains(want, name)
	})
	if !slices.Equal(got, want) {
		u.T.Errorf("beside its edits %s has\n%v\nwant\n%v", j.Name, got, want)
	}
}

// requireShrunk checks that each node's journal has shrunk, and that exactly the segments ending below keep are gone.
func (u *purgeCluster) requireShrunk(keep int64) {
	u.T.Helper()
	for i, d := range u.scanDirs() {
		var now, ever int64
		for e, size := range d.Edits {
			if e.Last != 0 {
				now += size
			}
		}
		for _, size := range u.seen[i] {
			ever += size
		}
		u.T.Logf("%s: %d files of edits (%d at most), %d bytes in finalized ones; it has had %d of %d bytes; purged below %d",
			u.Journals[i].Name, len(d.Edits), u.most[i], now, len(u.seen[i]), ever, keep)
		if now >= ever || len(d.Edits) >= len(u.seen[i]) {
			u.T.Errorf("%s: its edits did not shrink", u.Journals[i].Name)
		}
		for e := range u.seen[i] {
			if _, there := d.Edits[e]; there != (e.Last >= keep) {
				u.T.Errorf("%s: %v lies there: %v, purged below %d", u.Journals[i].Name, e, there, keep)
			}
		}
	}
}

var purgedLine = regexp.MustCompile(`msg=purged jid=\S+ keep_from=(\d+) deleted=\d+ set_aside=\d+ failed=(\d+)`)

// requirePurgesLogged checks that a gojn node has logged at least n purges since it started, each successful and
// audited, and that the last one retained the edits from keep on. It skips Java JournalNodes, which do not log these
// lines.
func (u *purgeCluster) requirePurgesLogged(j *hadoop.JournalNode, n int, keep int64) {
	u.T.Helper()
	if j.Kind != hadoop.Ours {
		return
	}
	var lines [][]string
	for end := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) { // a purge is audited before its files are removed
		log := j.FullLog()
		lines = purgedLine.FindAllStringSubmatch(log, -1)
		audited := len(regexp.MustCompile(`msg=audit op=purge .*result=done`).FindAllString(log, -1))
		if len(lines) >= n && audited == len(lines) {
			break
		}
		if time.Now().After(end) {
			u.T.Fatalf("%s tells of %d purges and audits %d, want at least %d", j.Name, len(lines), audited, n)
		}
	}
	for _, line := range lines {
		if line[2] != "0" {
			u.T.Errorf("%s: %s", j.Name, line[0])
		}
	}
	if last := lines[len(lines)-1]; last[1] != strconv.FormatInt(keep, 10) {
		u.T.Errorf("%s: the last purge is %s, want one from %d on", j.Name, last[0], keep)
	}
	u.T.Logf("%s: %d purges since its start", j.Name, len(lines))
}

// requireReplayed checks that edits have been purged and that n started from an fsimage that covers them. The argument
// gone is the lowest txid left on any node.
func (u *purgeCluster) requireReplayed(n *hadoop.NameNode, gone int64) {
	u.T.Helper()
	image := must(n.LoadedImage())(u.T)
	u.T.Logf("%s has loaded the image of txid %d; the nodes had nothing below %d", n.ID, image, gone)
	if gone <= 1 || image < gone-1 {
		u.T.Errorf("%s started from the image of txid %d, and the nodes had nothing below %d", n.ID, image, gone)
	}
}

// oldest returns the lowest txid on any node.
func (u *purgeCluster) oldest() int64 {
	u.T.Helper()
	lowest := int64(unreachedTxID)
	for _, d := range u.scanDirs() {
		lowest = min(lowest, d.First())
	}
	return lowest
}
