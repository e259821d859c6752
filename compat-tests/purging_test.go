package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
)

// A segmentRange is the txid range in the name of an edits file.
type segmentRange struct{ first, last int64 } // last is 0 for an in-progress segment

var (
	finalizedEdits  = regexp.MustCompile(`^edits_(\d{19})-(\d{19})$`)
	inProgressEdits = regexp.MustCompile(`^edits_inprogress_(\d{19})$`)
)

func parseSegmentName(name string) (e segmentRange, ok bool) {
	m := finalizedEdits.FindStringSubmatch(name)
	if m == nil {
		m = inProgressEdits.FindStringSubmatch(name)
	}
	if m == nil {
		return segmentRange{}, false
	}
	numbers := []int64{0, 0}
	for i, digits := range m[1:] {
		numbers[i], _ = strconv.ParseInt(digits, 10, 64) // Hadoop printed these digits from a long.
	}
	return segmentRange{numbers[0], numbers[1]}, true
}

// A dirListing describes a JournalNode's current/ directory: the segments with their sizes, and the other files,
// including those in paxos/.
type dirListing struct {
	edits  map[segmentRange]int64
	others []string
}

func readDirectory(t *testing.T, j *hadoop.JournalNode) dirListing {
	t.Helper()
	d := dirListing{edits: make(map[segmentRange]int64)}
	current := j.Current(hadoop.JournalID)
	for _, entry := range must(os.ReadDir(current))(t) {
		if e, ok := parseSegmentName(entry.Name()); ok {
			info, err := entry.Info()
			if err != nil {
				continue // The file was purged or finalized after the listing.
			}
			d.edits[e] = info.Size()
		} else if !entry.IsDir() {
			d.others = append(d.others, entry.Name())
		}
	}
	for _, entry := range must(os.ReadDir(filepath.Join(current, "paxos")))(t) {
		d.others = append(d.others, "paxos/"+entry.Name())
	}
	slices.Sort(d.others)
	return d
}

// below returns the segments whose names contain only txids below keep.
func (d dirListing) below(keep int64) []segmentRange {
	var all []segmentRange
	for e := range d.edits {
		if e.first < keep && e.last < keep {
			all = append(all, e)
		}
	}
	return all
}

// first returns the lowest txid at which a segment starts.
func (d dirListing) first() int64 {
	lowest := int64(1)<<62 - 1
	for e := range d.edits {
		lowest = min(lowest, e.first)
	}
	return lowest
}

// A purgeCluster is a cluster whose JournalNodes purge edits. It records the segments seen in their directories.
type purgeCluster struct {
	*pair
	seen []map[segmentRange]int64 // per node, the size of every finalized segment ever seen
	most []int                    // per node, the highest number of segments seen at one time
}

func newPurgeCluster(p *pair) *purgeCluster {
	u := &purgeCluster{pair: p, seen: make([]map[segmentRange]int64, len(p.Journals)), most: make([]int, len(p.Journals))}
	for i := range u.seen {
		u.seen[i] = make(map[segmentRange]int64)
	}
	return u
}

// scanDirs lists all nodes' directories. It fails the test if a finalized segment has disappeared before an fsimage
// made it obsolete.
func (u *purgeCluster) scanDirs() []dirListing {
	u.t.Helper()
	var all []dirListing
	for i, j := range u.Journals {
		d := readDirectory(u.t, j)
		for e, size := range d.edits {
			if e.last != 0 {
				u.seen[i][e] = size
			}
		}
		u.most[i] = max(u.most[i], len(d.edits))
		all = append(all, d)
	}
	keep := max(u.purgePoint(u.NameNodes[0]), u.purgePoint(u.NameNodes[1])) // The standby's fsimages reach the active NameNode later.
	for i, j := range u.Journals {
		for e := range u.seen[i] {
			if _, there := all[i].edits[e]; !there && e.last >= keep {
				u.t.Fatalf("%s has purged %v, and all from %d on is needed", j.Name, e, keep)
			}
		}
	}
	return all
}

// awaitPurges waits until the oldest txid of every node has advanced n times.
func (u *purgeCluster) awaitPurges(n int) {
	u.t.Helper()
	last, times := make([]int64, len(u.Journals)), make([]int, len(u.Journals))
	for i, d := range u.scanDirs() {
		last[i] = d.first()
	}
	u.await(fmt.Sprintf("the oldest edits have gone %d times", n), func(all []dirListing) bool {
		for i, d := range all {
			if first := d.first(); first > last[i] {
				last[i] = first
				times[i]++
			}
		}
		return slices.Min(times) >= n
	})
}

// awaitPurgedTo waits until no node has edits that begin at or below a txid.
func (u *purgeCluster) awaitPurgedTo(txid int64) {
	u.t.Helper()
	u.await(fmt.Sprintf("no edits begin at or below %d", txid), func(all []dirListing) bool {
		return !slices.ContainsFunc(all, func(d dirListing) bool { return d.first() <= txid })
	})
}

// await polls the directories until done returns true.
func (u *purgeCluster) await(what string, done func([]dirListing) bool) {
	u.t.Helper()
	if !poll.Until(u.ctx, 2*time.Minute, 50*time.Millisecond, func() bool { return done(u.scanDirs()) }) {
		u.t.Fatalf("waiting until %s, %d is the oldest txid", what, u.oldest())
	}
}

// purgePoint returns the first txid that n retains when it purges, which is the txid after its oldest fsimage.
func (u *purgeCluster) purgePoint(n *hadoop.NameNode) int64 {
	u.t.Helper()
	return must(n.Images())(u.t)[0] + 1
}

// awaitPurgeComplete waits until all nodes have purged the edits that the active NameNode's fsimages make obsolete, and
// returns the first txid to retain.
func (u *purgeCluster) awaitPurgeComplete() int64 {
	u.t.Helper()
	active := u.active()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		before := u.purgePoint(active)
		superfluous := 0
		for _, d := range u.scanDirs() {
			superfluous += len(d.below(before))
		}
		if superfluous == 0 && u.purgePoint(active) == before {
			return before
		}
		if time.Now().After(end) || u.ctx.Err() != nil {
			u.t.Fatalf("%d files of edits below %d are still there", superfluous, before)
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
	u.t.Helper()
	for name := range leftovers(j.Kind) {
		path := filepath.Join(j.Current(hadoop.JournalID), name)
		file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
		if os.IsExist(err) {
			continue
		}
		check(u.t, err)
		check(u.t, file.Close())
	}
}

// requireClean checks that, apart from segments, j has exactly the files that should survive a purge.
func (u *purgeCluster) requireClean(j *hadoop.JournalNode) {
	u.t.Helper()
	var want []string
	for name, stays := range leftovers(j.Kind) {
		if stays {
			want = append(want, name)
		}
	}
	slices.Sort(want)
	// A node that missed the end of a segment renames it to .stale and keeps it until a later purge.
	got := slices.DeleteFunc(readDirectory(u.t, j).others, func(name string) bool {
		var first int64
		_, err := fmt.Sscanf(name, "edits_inprogress_%d.stale", &first)
		return err == nil && first >= u.purged && !slices.Contains(want, name)
	})
	if !slices.Equal(got, want) {
		u.t.Errorf("beside its edits %s has\n%v\nwant\n%v", j.Name, got, want)
	}
}

// requireShrunk checks that each node's journal has shrunk, and that exactly the segments ending below keep are gone.
func (u *purgeCluster) requireShrunk(keep int64) {
	u.t.Helper()
	for i, d := range u.scanDirs() {
		var now, ever int64
		for e, size := range d.edits {
			if e.last != 0 {
				now += size
			}
		}
		for _, size := range u.seen[i] {
			ever += size
		}
		u.t.Logf("%s: %d files of edits (%d at most), %d bytes in finalized ones; it has had %d of %d bytes; purged below %d",
			u.Journals[i].Name, len(d.edits), u.most[i], now, len(u.seen[i]), ever, keep)
		if now >= ever || len(d.edits) >= len(u.seen[i]) {
			u.t.Errorf("%s: its edits did not shrink", u.Journals[i].Name)
		}
		for e := range u.seen[i] {
			if _, there := d.edits[e]; there != (e.last >= keep) {
				u.t.Errorf("%s: %v lies there: %v, purged below %d", u.Journals[i].Name, e, there, keep)
			}
		}
	}
}

var purgedLine = regexp.MustCompile(`msg=purged jid=\S+ keep_from=(\d+) deleted=\d+ set_aside=\d+ failed=(\d+)`)

// requirePurgesLogged checks that a gojn node has logged at least n purges since it started, each successful and
// audited, and that the last one retained the edits from keep on. It skips Java JournalNodes, which do not log these
// lines.
func (u *purgeCluster) requirePurgesLogged(j *hadoop.JournalNode, n int, keep int64) {
	u.t.Helper()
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
			u.t.Fatalf("%s tells of %d purges and audits %d, want at least %d", j.Name, len(lines), audited, n)
		}
	}
	for _, line := range lines {
		if line[2] != "0" {
			u.t.Errorf("%s: %s", j.Name, line[0])
		}
	}
	if last := lines[len(lines)-1]; last[1] != strconv.FormatInt(keep, 10) {
		u.t.Errorf("%s: the last purge is %s, want one from %d on", j.Name, last[0], keep)
	}
	u.t.Logf("%s: %d purges since its start", j.Name, len(lines))
}

// requireReplayed checks that edits have been purged and that n started from an fsimage that covers them. The argument
// gone is the lowest txid left on any node.
func (u *purgeCluster) requireReplayed(n *hadoop.NameNode, gone int64) {
	u.t.Helper()
	image := must(n.LoadedImage())(u.t)
	u.t.Logf("%s has loaded the image of txid %d; the nodes had nothing below %d", n.ID, image, gone)
	if gone <= 1 || image < gone-1 {
		u.t.Errorf("%s started from the image of txid %d, and the nodes had nothing below %d", n.ID, image, gone)
	}
}

// oldest returns the lowest txid on any node.
func (u *purgeCluster) oldest() int64 {
	u.t.Helper()
	lowest := int64(unreachedTxID)
	for _, d := range u.scanDirs() {
		lowest = min(lowest, d.first())
	}
	return lowest
}
