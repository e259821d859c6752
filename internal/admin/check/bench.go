package check

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

const (
	editSize        = 150       // approximate size in bytes of a mkdir or rename edit
	preallocateSize = 256 << 10 // bytes preallocated at a time; a segment's smallest growth step
	maxFileSize     = 64 << 20
)

// A RunBench summarizes the latency of writing and syncing batches that contain one edit from each client.
type RunBench struct {
	Clients int           `json:"clients"`
	Bytes   int           `json:"bytes"`
	Syncs   int           `json:"syncs"`
	P50     time.Duration `json:"p50Nanos"`
	P99     time.Duration `json:"p99Nanos"`
	Max     time.Duration `json:"maxNanos"`
	// ChangesPerSecond is the maximum number of edits per second that the disk allows if each client waits for its edit to be
	// synced.
	ChangesPerSecond int `json:"changesPerSecond"`
}

// A Bench holds the parameters of a disk benchmark.
type Bench struct {
	FS       vfs.FS
	Dir      string
	Duration time.Duration // total for all runs; a run ends early if its file reaches 64 MiB
	Now      func() time.Time
	Progress func(done, total int)
}

// Measure writes and syncs temporary files the way a JournalNode writes a segment. It returns one Run for each of
// several client counts, starting with a single client.
func (b Bench) Measure(ctx context.Context) (runs []RunBench, err error) {
	info, err := b.FS.Statfs(b.Dir)
	if err != nil {
		return nil, err
	}
	if info.FreeBytes < 2*maxFileSize {
		return nil, fmt.Errorf("%s has less than %d MiB free: the benchmark could use up space that a running node needs",
			b.Dir, 2*maxFileSize>>20)
	}
	clients := []int{1, 32, 512}
	defer b.Progress(len(clients), len(clients))
	for i, n := range clients {
		b.Progress(i, len(clients))
		took, err := b.timeSyncs(ctx, n*editSize, b.Duration/time.Duration(len(clients)))
		if err != nil {
			return nil, err
		}
		runs = append(runs, summarize(n, took))
	}
	return runs, nil
}

// timeSyncs appends batches of size bytes to a temporary file, and returns the time taken to write and sync each batch.
func (b Bench) timeSyncs(ctx context.Context, size int, duration time.Duration) (took []time.Duration, err error) {
	// Remove the file only at the end, because a file system need not sync an unlinked file.
	name := path.Join(b.Dir, "journalnode-bench-"+rand.Text()[:8])
	f, err := b.FS.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, f.Close(), b.FS.Remove(name)) }()
	batch := make([]byte, size)
	padding := bytes.Repeat([]byte{editlog.OpInvalid}, preallocateSize)
	rand.Read(batch)
	began := b.Now()
	last := began
	padded := 0
	for offset := 0; offset+size <= maxFileSize && last.Sub(began) <= duration; offset += size {
		if offset+size > padded {
			if _, err := vfs.Preallocate(f, padding, int64(padded)); err != nil {
				return nil, err
			}
			padded += preallocateSize
		}
		_, err := f.WriteAt(batch, int64(offset))
		if err := cmp.Or(err, f.SyncData(), context.Cause(ctx)); err != nil {
			return nil, err
		}
		now := b.Now()
		took = append(took, now.Sub(last))
		last = now
	}
	return took, nil
}

func summarize(clients int, took []time.Duration) RunBench {
	slices.Sort(took)
	var total time.Duration
	for _, d := range took {
		total += d
	}
	n := len(took)
	return RunBench{
		Clients:          clients,
		Bytes:            clients * editSize,
		Syncs:            n,
		P50:              took[n/2],
		P99:              took[n*99/100],
		Max:              took[n-1],
		ChangesPerSecond: int(float64(clients*n) / max(total, 1).Seconds()),
	}
}
