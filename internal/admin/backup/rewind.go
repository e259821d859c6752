package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/internal/admin/backup/filestore"
)

const (
	// setAsideMarker follows the number in the name of an entry that rewind has removed from the chain.
	setAsideMarker = ".damaged-"
	// rebuiltPrefix begins the name of the directory in which entries wait to replace those of the chain. Both names end with the same
	// number.
	rebuiltPrefix = "rebuilt-"
)

var rebuiltName = regexp.MustCompile("^" + rebuiltPrefix + `\d+$`)

// A postponedRewind records why rewind has left a damaged entry in place, so that a continuous backup does not read the same files in
// every round.
type postponedRewind struct {
	number int
	at     time.Time
	why    error
}

// rewind replaces the entries from s.damagedFrom on, and reports whether it has done so. An entry.json cannot be repaired alone, because
// the next entry contains its hash. HDFS loses the newest ones if its DataNodes lose power.
//
// The damage may only be a DataNode that is down. So rewind renames the entries instead of deleting them, and does nothing unless the
// target can be written, and the cluster belongs to the backup and still has all their edits. It only writes the replacements. The
// next call of loadLatestEntries installs them, which needs no cluster, and so completes the work of a process that was killed too.
func (s *saver) rewind(ctx context.Context, t *Target) (bool, error) {
	c := s.chain
	const notRepaired = "the backup's entry %d is corrupt, and is not repaired: %v"
	if p := s.postponed; p.number == s.damagedFrom && time.Since(p.at) < recheckInterval {
		s.problemf(notRepaired, p.number, p.why)
		return false, nil
	}
	r := &rebuild{chain: c, live: NewLiveCluster(s.Source, s.live.identity), newestSegment: s.lastSegment}
	if err := r.findStart(s.damagedFrom); err != nil {
		return false, err
	}
	if r.keptSegment == nil && c.start.number > 1 {
		return false, nil // A chain that was pruned cannot begin again.
	}
	if r.kept != nil {
		r.live.identity = r.kept.Identity
	}
	if _, err := r.live.poll(ctx, func(*nameNode) bool { return true }); err != nil {
		return false, err
	}
	if r.live.hasNameNodeAt(t.nameNodes) && r.kept == nil {
		return false, nil // A new backup would be refused.
	}
	if err := r.listOldEntries(); err != nil {
		return false, err
	}
	numbers := c.numbersFrom(r.from)
	if len(numbers) == 0 || len(r.live.nameNodes) == 0 || !r.clusterHasSegments(ctx) {
		return false, nil
	}
	if err := probe(c.store, c.dir); err != nil {
		return false, err
	}
	generation := c.nextGeneration()
	err := r.run(ctx, path.Join(c.dir, rebuiltPrefix+generation))
	if errors.As(err, new(lossError)) {
		s.postponed = postponedRewind{s.damagedFrom, time.Now(), err}
		s.problemf(notRepaired, s.damagedFrom, err)
		return false, nil
	} else if err != nil {
		return false, err
	}
	if r.head == r.kept { // nothing was rebuilt
		if err := c.moveAside(numbers, generation); err != nil {
			return false, err
		}
	}
	s.notef("the backup's entry %d is corrupt, so the entries from %d on are saved again; the old ones were renamed to %s",
		s.damagedFrom, r.from, path.Join(c.dir, "*"+setAsideMarker+generation))
	return true, nil
}

// nextGeneration returns a number that the name of no entry that was set aside ends with.
func (c *chain) nextGeneration() string {
	highest := 0
	for _, name := range c.setAside {
		_, digits, _ := strings.Cut(name, setAsideMarker)
		n, _ := strconv.Atoi(digits)
		highest = max(highest, n)
	}
	return strconv.Itoa(highest + 1)
}

func (c *chain) numbersFrom(first int) []int {
	at, _ := slices.BinarySearch(c.numbers, first)
	return c.numbers[at:]
}

// moveAside removes the entries from the chain, the last one first. If a second process does the same, its rename fails, because the name
// exists.
func (c *chain) moveAside(numbers []int, generation string) error {
	c.heads.forget(c.dir)
	for _, number := range slices.Backward(numbers) {
		if err := c.store.RenameDir(c.entryDir(number), c.entryDir(number)+setAsideMarker+generation); err != nil {
			return err
		}
	}
	return nil
}

// finishRewind installs the entries that rewind has written, if there are any, and removes what an interrupted rewind has left behind.
func (c *chain) finishRewind() error {
	for _, name := range c.partialRebuilds {
		_ = c.discard(path.Join(c.dir, name)) // best effort: the next backup tries again
	}
	if c.rebuilt == "" {
		return nil
	}
	if err := c.installRebuilt(); err != nil {
		return filestore.AccessError{Err: fmt.Errorf("cannot move the repaired entries from %s into the backup: %w",
			path.Join(c.dir, c.rebuilt), err)}
	}
	return c.scanDir()
}

// installRebuilt moves the entries of the directory c.rebuilt into the chain, and the entries that they replace aside. It can be
// interrupted and repeated, because the chain's entries from the lowest number in that directory on are always the old ones.
func (c *chain) installRebuilt() error {
	rebuilt := &chain{store: c.store, dir: path.Join(c.dir, c.rebuilt)}
	if err := rebuilt.scanDir(); err != nil {
		return err
	}
	generation := strings.TrimPrefix(c.rebuilt, rebuiltPrefix)
	isReplaced := func(number int) bool {
		return slices.Contains(c.setAside, path.Base(c.entryDir(number))+setAsideMarker+generation)
	}
	if len(rebuilt.numbers) > 0 && slices.ContainsFunc(c.numbersFrom(rebuilt.numbers[0]), isReplaced) {
		return c.discard(rebuilt.dir) // Another process has repaired the chain first.
	}
	for i, number := range rebuilt.numbers {
		old := c.numbersFrom(number)
		if isLast := i == len(rebuilt.numbers)-1; !isLast {
			old = old[:len(old)-len(c.numbersFrom(number+1))]
		}
		if err := c.moveAside(old, generation); err != nil {
			return err
		}
		if err := c.store.RenameDir(rebuilt.entryDir(number), c.entryDir(number)); err != nil {
			return err
		}
	}
	// The tail retains its data file, and only gets the hash of its new predecessor.
	last, _, err := rebuilt.listTails()
	if last > 0 {
		err = c.store.RenameDir(path.Join(rebuilt.tailDir(last), entryFile), path.Join(c.tailDir(last), entryFile))
	}
	if err != nil && !isNotExist(err) {
		return err
	}
	return c.discard(rebuilt.dir)
}
