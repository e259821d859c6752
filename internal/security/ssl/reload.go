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

// A reloader holds a value loaded from files, and reloads it when a file changes (Java FileMonitoringTimerTask). The
// get method checks the files at most once per interval. If a reload fails, the error is logged and the old value stays
// in use. Every later check then retries, because the cause may lie outside the files, such as directory permissions or
// a lack of file descriptors.
type reloader[T any] struct {
	Environment
	files    []string
	interval time.Duration // zero disables reloading
	load     func() (T, error)
	keys     func(T) []tls.Certificate // if not nil, returns the node's certificates, which come from files[0]
	value    atomic.Pointer[T]

	mu            sync.Mutex // held during a check; other callers skip their check, since the disk may hang
	lastCheck     time.Time
	fileInfos     []fs.FileInfo // parallel to files; an entry is nil if Stat failed
	changedFile   string        // most recently changed file
	lastError     string        // error of the last reload; empty after a success
	lastWarnCheck time.Time     // when the certificates were last checked for warnings
}

func newReloader[T any](
	s Environment, interval time.Duration, stores []Store, load func() (T, error), keys func(T) []tls.Certificate,
) (*reloader[T], error) {
	r := &reloader[T]{Environment: s.withDefaults(), interval: interval, load: load, keys: keys}
	for _, store := range stores {
		r.files = append(r.files, store.files()...)
	}
	r.lastCheck = r.Now()
	r.fileInfos = r.stat() // stat before loading, so that no change is missed
	value, err := load()
	if err != nil {
		return nil, err
	}
	r.store(value, r.lastCheck)
	return r, nil
}

func (r *reloader[T]) get() *T {
	if len(r.files) > 0 && r.mu.TryLock() {
		defer r.mu.Unlock()
		now := r.Now()
		if r.interval > 0 && now.Sub(r.lastCheck) >= r.interval {
			r.check(now)
		}
		if now.Sub(r.lastWarnCheck) >= warnInterval {
			r.warn(*r.value.Load(), now)
		}
	}
	return r.value.Load()
}

func (r *reloader[T]) check(now time.Time) {
	r.lastCheck = now
	changed := false
	seen := r.stat()
	for i, info := range seen {
		if !unchanged(info, r.fileInfos[i]) {
			changed = true
			r.changedFile = r.files[i]
		}
	}
	r.fileInfos = seen
	if changed || r.lastError != "" {
		r.reload(now, changed)
	}
}

// reload loads the value again. It logs a failure only if a file has changed or the error is new.
func (r *reloader[T]) reload(now time.Time, changed bool) {
	value, err := r.load()
	if err != nil {
		if changed || err.Error() != r.lastError {
			file := r.changedFile
			if bad, ok := errors.AsType[*StoreError](err); ok {
				file = bad.Location // the failing store may not be the store that changed
			}
			r.Logger.Error("a key store has changed and cannot be used: its previous keys and certificates stay in use",
				"file", file, "error", err, "remedy", "correct the file before the next restart")
		}
		r.lastError = err.Error()
		return
	}
	r.lastError = ""
	fields := []any{"file", r.changedFile}
	for _, key := range r.keysOf(value) {
		fields = append(fields, "not_after", key.Leaf.NotAfter)
	}
	r.Logger.Info("a key store has changed and was read again", fields...)
	r.store(value, now)
}

func (r *reloader[T]) store(value T, now time.Time) {
	r.value.Store(&value)
	r.warn(value, now)
	if keys := r.keysOf(value); r.OnKeysLoaded != nil && len(keys) > 0 {
		first := slices.MinFunc(keys, func(a, b tls.Certificate) int { return a.Leaf.NotAfter.Compare(b.Leaf.NotAfter) })
		r.OnKeysLoaded(first.Leaf.NotAfter)
	}
}

func (r *reloader[T]) warn(value T, now time.Time) {
	r.lastWarnCheck = now
	for _, key := range r.keysOf(value) {
		r.warnOfExpiry(r.files[0], key.Leaf, now)
		r.warnOfWeakSignature(r.files[0], key)
	}
}

func (r *reloader[T]) keysOf(value T) []tls.Certificate {
	if r.keys == nil {
		return nil
	}
	return r.keys(value)
}

// unchanged reports whether a and b describe the same file with the same size and modification time. A nil FileInfo
// represents a missing file.
func unchanged(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && os.SameFile(a, b)
}

func (r *reloader[T]) stat() []fs.FileInfo {
	list := make([]fs.FileInfo, len(r.files))
	for i, name := range r.files {
		if info, err := os.Stat(name); err == nil {
			list[i] = info
		}
	}
	return list
}
