package backup

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"gojn/internal/admin/backup/filestore"
)

// These values apply to a continuous backup.
const (
	readBackInterval = 24 * time.Hour
	// recheckInterval applies to a file that was found corrupt and could not be saved again. Its DataNode may only have been down.
	recheckInterval = 10 * time.Minute
	readBackRate    = 32 << 20 // uncompressed bytes per second
)

// A readBack tracks the reading of the files that a restore of the latest transaction needs. Its cost depends on the newest image and the
// edits after it, and not on the length of the backup.
type readBack struct {
	checked  map[string]fileCheck // by the entry's hash
	finished time.Time            // when all needed files had last been read
	err      error                // why the last attempt could not read a file

	// running is nil unless a goroutine is reading. It receives that goroutine's result.
	running       chan readResult
	cancel        func()
	completesPass bool // set if that goroutine reads all the needed files that remain
}

type fileCheck struct {
	at         time.Time
	corruption error
}

type readResult struct {
	checked map[string]fileCheck
	err     error
}

// neededEntries returns the entries that a restore of the latest transaction reads.
func (s *saver) neededEntries() []*Entry {
	if s.lastImage == nil {
		return nil
	}
	needed := []*Entry{s.lastImage}
	for _, e := range s.segments {
		if e.Last > s.lastImage.Last {
			needed = append(needed, e)
		}
	}
	if s.tailValid {
		needed = append(needed, s.tail)
	}
	return needed
}

// readBackNeededFiles reads the needed files in a one-time backup, and reports whether one of them is corrupt. In a continuous backup it
// only starts the reading, if that is due.
func (s *saver) readBackNeededFiles(ctx context.Context, progress func(done, total int)) (foundCorruption bool, err error) {
	r := &s.readBack
	if !s.isOneTime() {
		if r.err != nil {
			s.problemf("the backup cannot be read back: %v", r.err)
			s.result.UpTo = time.Time{}
		}
		if due := r.due(s.neededEntries(), s.damaged, time.Now()); len(due) > 0 {
			r.start(ctx, s.OpenTarget, s.Journal.ID, due)
		} else if r.running == nil {
			r.err = nil // The file is no longer needed.
		}
		return false, nil
	}
	result := readFiles(ctx, s.chain, r.unchecked(s.neededEntries()), io.Discard, progress)
	r.record(result)
	for _, check := range result.checked {
		foundCorruption = foundCorruption || check.corruption != nil
	}
	if result.err != nil {
		s.result.UpTo = time.Time{}
		return false, result.err
	}
	return foundCorruption, nil
}

func (r *readBack) unchecked(entries []*Entry) []*Entry {
	return slices.DeleteFunc(entries, func(e *Entry) bool { return !r.checked[e.hash].at.IsZero() })
}

// due returns the entries that a continuous backup should start to read now.
func (r *readBack) due(needed, damaged []*Entry, now time.Time) (due []*Entry) {
	if r.running != nil {
		return nil
	}
	if len(needed) > 0 && now.Sub(r.finished) >= readBackInterval {
		maps.DeleteFunc(r.checked, func(_ string, c fileCheck) bool { return !c.at.After(r.finished) })
		due = r.unchecked(needed)
		r.completesPass = true
	}
	for _, e := range damaged {
		if c := r.checked[e.hash]; c.corruption != nil && now.Sub(c.at) >= recheckInterval {
			due = append(due, e)
		}
	}
	return due
}

// start reads the entries in the background, at a limited rate.
func (r *readBack) start(ctx context.Context, open func(context.Context) (*Target, error), journal string, entries []*Entry) {
	ctx, r.cancel = context.WithCancel(ctx)
	done := make(chan readResult, 1)
	r.running = done
	go func() {
		target, err := open(ctx)
		if err != nil {
			done <- readResult{err: err}
			return
		}
		defer target.Close()
		c, err := target.openChain(journal)
		if err != nil {
			done <- readResult{err: err}
			return
		}
		done <- readFiles(ctx, c, entries, throttle{ctx, rate.NewLimiter(readBackRate, readBackRate/8)}, func(int, int) {})
	}()
}

// collect records the result of the reading in the background, if that has ended.
func (r *readBack) collect() {
	select {
	case result := <-r.running:
		r.cancel()
		r.running = nil
		r.record(result)
		if r.completesPass && result.err == nil {
			r.finished = time.Now()
		}
		r.completesPass = false
	default:
	}
}

func (r *readBack) record(result readResult) {
	if r.checked == nil {
		r.checked = make(map[string]fileCheck)
	}
	maps.Copy(r.checked, result.checked)
	r.err = result.err
}

func (r *readBack) stop() {
	if r.running != nil {
		r.cancel()
		<-r.running
		r.running = nil
	}
}

// readFiles verifies the entries' files, and writes their content to w. It stops at a file that cannot be accessed.
func readFiles(ctx context.Context, c *chain, entries []*Entry, w io.Writer, progress func(done, total int)) readResult {
	defer progress(len(entries), len(entries))
	result := readResult{checked: make(map[string]fileCheck)}
	for i, e := range entries {
		progress(i, len(entries))
		err := c.unpack(ctx, e, w)
		badSector := false
		if errors.Is(err, syscall.EIO) { // A bad sector fails each time, while the rest of the target works.
			err = c.unpack(ctx, e, w)
			_, listErr := c.store.List(c.dir)
			badSector = errors.Is(err, syscall.EIO) && listErr == nil
		}
		switch {
		case ctx.Err() != nil:
			result.err = context.Cause(ctx)
			return result
		case errors.Is(err, errPruned):
		case err == nil || filestore.IsDamage(err) || badSector:
			result.checked[e.hash] = fileCheck{time.Now(), err}
		default:
			result.err = err
			return result
		}
	}
	return result
}

// A throttle discards what is written to it, at a limited rate.
type throttle struct {
	ctx     context.Context
	limiter *rate.Limiter
}

func (t throttle) Write(p []byte) (int, error) {
	for part := range slices.Chunk(p, t.limiter.Burst()) {
		if err := t.limiter.WaitN(t.ctx, len(part)); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}
