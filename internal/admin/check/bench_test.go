package check

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"gojn/storage/vfs"
	"gojn/storage/vfs/memfs"
)

// measure runs the benchmark on a simulated disk on which only syncs take time, and checks that no file is left behind.
func measure(t *testing.T, ctx context.Context, free uint64, sync func(n int) (time.Duration, error)) ([]RunBench, error) {
	mem, now, syncs := memfs.New(), time.Time{}, 0
	mem.SetInfo(vfs.FSInfo{FreeBytes: free})
	disk := memfs.Inject(mem, func(op memfs.Op) error {
		if op.Kind != "syncdata" {
			return nil
		}
		syncs++
		took, err := sync(syncs)
		now = now.Add(took)
		return err
	})
	runs, err := Bench{disk, "/", 597 * time.Millisecond, func() time.Time { return now }, func(int, int) {}}.Measure(ctx)
	if left, _ := mem.ReadDir("/"); len(left) > 0 {
		t.Errorf("%s is left", left[0].Name())
	}
	return runs, err
}

func TestMeasure(t *testing.T) {
	const ms = time.Millisecond
	runs, err := measure(t, t.Context(), 1<<30, func(n int) (time.Duration, error) { return map[int]time.Duration{5: 9 * ms, 7: 41 * ms}[n] + ms, nil })
	if err != nil || runs[0] != (RunBench{1, 150, 150, ms, 10 * ms, 42 * ms, 750}) || runs[1] != (RunBench{32, 4800, 200, ms, ms, ms, 32000}) {
		t.Errorf("%v, %v", runs, err)
	}
}

func TestMeasureFails(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := measure(t, ctx, 1<<20, nil); err == nil {
		t.Error("it writes to a disk that is nearly full")
	}
	if _, err := measure(t, ctx, 1<<30, func(int) (time.Duration, error) { return 0, syscall.EIO }); !errors.Is(err, syscall.EIO) {
		t.Errorf("failed sync: %v", err)
	}
	if _, err := measure(t, ctx, 1<<30, func(int) (time.Duration, error) { cancel(); return 0, nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
}
