package ssl

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// reloading is a value that is loaded from files, and again after one of them has changed (Java FileMonitoringTimerTask). get
// checks the files, at most once in each interval. If they cannot be loaded the value stays, with a log line, and each check tries
// again: the reason may be a directory's permissions or a lack of descriptors.
type reloading[T any] struct {
	Surroundings
	files    []string
	interval time.Duration // 0: the files are never checked
	load     func() (T, error)
	keys     func(T) []tls.Certificate // the node's own, which are in the first of files; nil: there are none
	value    atomic.Pointer[T]

	mu      sync.Mutex // held during a check; others do not wait for it, since a disk may hang
	checked time.Time
	seen    []fs.FileInfo // nil for a file that does not exist
	changed string        // the file that has changed last
	failed  string        // why the current files cannot be used; "" if they are
	warned  time.Time     // when the expiry of keys was checked
}

func newReloading[T any](
	s Surroundings, interval time.Duration, stores []Store, load func() (T, error), keys func(T) []tls.Certificate,
) (*reloading[T], error) {
	r := &reloading[T]{Surroundings: s.withDefaults(), interval: interval, load: load, keys: keys}
	for _, store := range stores {
		r.files = append(r.files, store.files()...)
	}
	r.checked, r.seen = r.Now(), r.stat() // before the files are read, so that later changes are noticed
	value, err := load()
	if err != nil {
		return nil, err
	}
	r.store(value, r.checked)
	return r, nil
}

func (r *reloading[T]) get() *T {
	if len(r.files) > 0 && r.mu.TryLock() {
		defer r.mu.Unlock()
		now := r.Now()
		if r.interval > 0 && now.Sub(r.checked) >= r.interval {
			r.check(now)
		}
		if now.Sub(r.warned) >= warnEvery {
			r.warn(*r.value.Load(), now)
		}
	}
	return r.value.Load()
}

func (r *reloading[T]) check(now time.Time) {
	r.checked = now
	changed := false
	seen := r.stat()
	for i, info := range seen {
		if !unchanged(info, r.seen[i]) {
			changed, r.changed = true, r.files[i]
		}
	}
	r.seen = seen
	if changed || r.failed != "" {
		r.reload(now, changed)
	}
}

// reload logs a failure once for each change and each new reason.
func (r *reloading[T]) reload(now time.Time, changed bool) {
	value, err := r.load()
	if err != nil {
		if changed || err.Error() != r.failed {
			file := r.changed
			if bad := (*StoreError)(nil); errors.As(err, &bad) {
				file = bad.Location // of several stores another one may have changed
			}
			r.Logger.Error("a key store has changed and cannot be used: what it held before stays in use",
				"file", file, "error", err)
		}
		r.failed = err.Error()
		return
	}
	r.failed = ""
	fields := []any{"file", r.changed}
	for _, key := range r.keysOf(value) {
		fields = append(fields, "not_after", key.Leaf.NotAfter)
	}
	r.Logger.Info("a key store has changed and was read again", fields...)
	r.store(value, now)
}

func (r *reloading[T]) store(value T, now time.Time) {
	r.value.Store(&value)
	r.warn(value, now)
	if keys := r.keysOf(value); r.KeysRead != nil && len(keys) > 0 {
		first := slices.MinFunc(keys, func(a, b tls.Certificate) int { return a.Leaf.NotAfter.Compare(b.Leaf.NotAfter) })
		r.KeysRead(first.Leaf.NotAfter)
	}
}

func (r *reloading[T]) warn(value T, now time.Time) {
	r.warned = now
	for _, key := range r.keysOf(value) {
		r.warnOfExpiry(r.files[0], key.Leaf, now)
		r.warnOfWeakSignature(r.files[0], key)
	}
}

func (r *reloading[T]) keysOf(value T) []tls.Certificate {
	if r.keys == nil {
		return nil
	}
	return r.keys(value)
}

// unchanged reports whether it is the same file with the same content, even if another one has the same size and time.
func unchanged(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && os.SameFile(a, b)
}

func (r *reloading[T]) stat() []fs.FileInfo {
	list := make([]fs.FileInfo, len(r.files))
	for i, name := range r.files {
		if info, err := os.Stat(name); err == nil {
			list[i] = info
		}
	}
	return list
}
