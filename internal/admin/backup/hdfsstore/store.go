package hdfsstore

import (
	"cmp"
	"context"
	"crypto/cipher"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/hadooprpc"
	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/base/shell"
)

// A Store is a store in HDFS. It considers a file written once the file is closed and the NameNode knows its replicas. The DataNodes may
// not have synced it yet: that takes the flag syncBlock on each block's last packet, which the HDFS library cannot send.
type Store struct {
	ctx context.Context
	Config
	initialDelay time.Duration  // delay before the first retry; it doubles with each further retry
	failFast     atomic.Bool    // set once an operation gives up; later ones, perhaps thousands, retry only once
	backoffs     []atomic.Int32 // nameNodeClient.backoffs for each of nameNodes
	blockPool    atomic.Value

	connCtx context.Context // canceled to close all connections
	cancel  func()
	mu      sync.Mutex
	current *session
}

// An operation is retried for about 13 seconds. While a standby may still become active, it is retried for about three
// minutes, which is at least as long as Hadoop's client retries.
const (
	hdfsTries     = 8
	failoverTries = maxBackoffs + 1
)

// New returns a store that connects when it is first used.
func New(ctx context.Context, p Config) *Store {
	connCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	// Keep the connections open briefly after ctx is canceled, so that partly written files can be removed.
	release := context.AfterFunc(ctx, func() { time.AfterFunc(500*time.Millisecond, cancel) })
	return &Store{
		ctx:          ctx,
		Config:       p,
		initialDelay: 100 * time.Millisecond,
		backoffs:     make([]atomic.Int32, len(p.NameNodes)),
		connCtx:      connCtx,
		cancel: func() {
			release()
			cancel()
		},
	}
}

// Connect makes sure that the active NameNode accepts the user.
func (s *Store) Connect() error { return s.withRetry(func(*session) error { return nil }) }

// isTransient reports whether err is worth retrying, as opposed to a refusal or a definitive response from a working
// NameNode.
func isTransient(err error) bool {
	var remote hdfs.Error
	if errors.As(err, &remote) {
		return strings.HasSuffix(remote.Exception(), ".RetriableException")
	}
	definitive := []error{fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, fs.ErrInvalid, syscall.ENOTEMPTY, syscall.ENOTDIR, errDenied,
		filestore.ErrNoReplica}
	for _, target := range definitive {
		if errors.Is(err, target) {
			return false
		}
	}
	return err != nil && !filestore.Refused(err)
}

// withRetry calls op, and after a transient error retries it in a new session, up to a limited number of times.
func (s *Store) withRetry(op func(*session) error) error {
	for try := 1; ; try++ {
		c, err := s.currentSession()
		if err == nil {
			err = c.runRecovering(op)
			if isTransient(err) {
				s.discardSession(c)
			}
		}
		if isTransient(err) {
			tries := hdfsTries
			if errors.As(err, &noActiveError{}) {
				tries = failoverTries
			}
			if s.failFast.Load() {
				tries = 2
			}
			if try < tries {
				delay := min(s.initialDelay<<(try-1), s.initialDelay*maxDelayFactor)
				if sleepErr := admin.Sleep(s.ctx, delay); sleepErr == nil {
					continue
				}
			}
			s.failFast.Store(true)
		}
		var remote hdfs.Error
		switch {
		case err == nil:
		case errors.As(err, &remote):
			err = fmt.Errorf("%w: %s", err, firstLine(remote.Message()))
		case errors.Is(err, fs.ErrPermission):
			err = fmt.Errorf("%w: if another user has written to the target, run as the superuser: hdfs dfs -chown -R USER %s",
				err, shell.Quote(s.Root))
		case c != nil && err.Error() == "invalid checksum" && !c.dataNodeFailed.Load():
			err = filestore.ErrChecksums
		case c != nil && strings.HasPrefix(err.Error(), "read failed: ERROR (") && !c.dataNodeFailed.Load():
			// The DataNodes respond, but cannot serve the block. A NameNode of 2.7 keeps listing a replica that was lost in a restart.
			err = fmt.Errorf("%w: %s", filestore.ErrNoReplica, firstLine(err.Error()))
		case weakProtectionPattern.MatchString(err.Error()):
			err = fmt.Errorf("%w; the target cluster offers weaker SASL protection than the site files require: "+
				"if that cluster has its own site files, specify their directory with --target-config", err)
		}
		return filestore.WrapAccessError(err)
	}
}

// weakProtectionPattern matches the errors that occur if the target cluster offers too little protection for RPCs or
// data transfers, or does not use Kerberos.
var weakProtectionPattern = regexp.MustCompile(
	"No common protection layer|negotiating data protection: invalid qop|" + hadooprpc.ErrNotSecure.Error())

func firstLine(message string) string {
	line, _, _ := strings.Cut(message, "\n") // drop the Java stack trace
	return fmt.Sprintf("%.300s", line)
}

func (s *session) runRecovering(op func(*session) error) (err error) {
	defer recoverAsError(&err)
	return op(s)
}

func (s *Store) currentSession() (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		c, err := s.connect(s.connCtx)
		if err != nil {
			return nil, err
		}
		s.current = c
	}
	return s.current, nil
}

func (s *Store) discardSession(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == c {
		c.close()
		s.current = nil
	}
}

// BlockPool returns the ID of the block pool of the file that was read last, or "" if there is none.
func (s *Store) BlockPool() string {
	id, _ := s.blockPool.Load().(string)
	return id
}

// Close implements [filestore.Store].
func (s *Store) Close() error {
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil {
		s.current.close()
		s.current = nil
	}
	return nil
}

// List implements [filestore.Store].
func (s *Store) List(dir string) ([]string, error) { return s.list(dir, false) }

// Files implements [filestore.Store].
func (s *Store) Files(dir string) ([]string, error) { return s.list(dir, true) }

func (s *Store) list(dir string, files bool) (names []string, err error) {
	err = s.withRetry(func(c *session) error {
		entries, err := c.ReadDir(dir)
		names = nil
		for _, e := range entries {
			if e.IsDir() != files {
				names = append(names, e.Name())
			}
		}
		return err
	})
	return names, err
}

// Size implements [filestore.Store].
func (s *Store) Size(name string) (size int64, err error) {
	err = s.withRetry(func(c *session) error {
		info, err := c.Stat(name)
		if err == nil {
			size = info.Size()
		}
		return err
	})
	return size, err
}

func (s *Store) Read(name string, use func(io.Reader) error) error {
	r := &reader{store: s, name: name}
	defer r.reset()
	if err := s.withRetry(r.open); err != nil {
		return err
	}
	return filestore.ConsumeReader(r, use)
}

// A reader reads a file in HDFS. After a transient failure it reopens the file and resumes at the same offset.
type reader struct {
	store   *Store
	name    string
	offset  int64
	session *session
	file    *hdfs.FileReader
	cipher  cipher.Stream // nil unless the file is in an encryption zone
}

func (r *reader) Read(p []byte) (n int, err error) {
	err = r.store.withRetry(func(c *session) error {
		err := r.open(c)
		if err != nil {
			return err
		}
		n, err = r.file.Read(p)
		if n > 0 || err == io.EOF { //nolint:errorlint // a wrapped EOF means a lost connection
			return nil
		}
		if _, lost := c.lostFiles.Load(r.name); lost && err != nil {
			return filestore.ErrNoReplica
		}
		return err
	})
	if r.cipher != nil {
		r.cipher.XORKeyStream(p[:n], p[:n])
	}
	r.offset += int64(n)
	if err == nil && n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, err
}

func (r *reader) open(c *session) error {
	if r.session == c {
		return nil
	}
	r.reset()
	if r.offset == 0 {
		var err error
		if r.cipher, err = c.cipherOf(r.name); err != nil {
			return err
		}
	}
	f, err := c.Open(r.name)
	if err != nil {
		return err
	}
	if _, err := f.Seek(r.offset, io.SeekStart); err != nil {
		return err
	}
	r.session = c
	r.file = f
	return nil
}

func (r *reader) reset() {
	if r.file != nil {
		_ = r.file.Close()
	}
	r.session = nil
	r.file = nil
}

// chownToTargetOwner gives the named file to the owner of the target directory, unless that directory is sticky. The
// chown fails for anyone but a superuser, so errors are ignored unless they are transient. See ownerPreservingFS for
// the purpose.
func (s *session) chownToTargetOwner(name string) error {
	sticky := s.owner.GetPermission().GetPerm()&syscall.S_ISVTX != 0
	if s.owner.GetOwner() == s.User() || sticky {
		return nil
	}
	if err := s.Chown(name, s.owner.GetOwner(), s.owner.GetGroup()); isTransient(err) {
		return err
	}
	return nil
}

// Mkdir implements [filestore.Store].
func (s *Store) Mkdir(dir string) error {
	return s.withRetry(func(c *session) error {
		if err := c.Mkdir(dir, filestore.DirMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		return c.chownToTargetOwner(dir)
	})
}

// MkdirAll implements [filestore.Store].
func (s *Store) MkdirAll(dir string) error {
	if _, err := s.Size(dir); !errors.Is(err, fs.ErrNotExist) || dir == "/" {
		return err
	}
	if err := s.MkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return s.Mkdir(dir)
}

// Write spools the content to a local file and then uploads it, because a failed upload must restart from the
// beginning.
func (s *Store) Write(name string, fill func(io.Writer) error) error {
	spool, err := admin.TempFile()
	if err != nil {
		return err
	}
	defer spool.Close()
	if err := fill(spool); err != nil {
		return err
	}
	isRetry := false
	return s.withRetry(func(c *session) error {
		if isRetry {
			if err := c.RemoveAll(name); err != nil {
				return err
			}
		}
		isRetry = true
		return s.upload(c, name, io.NewSectionReader(spool, 0, math.MaxInt64))
	})
}

func (s *Store) upload(c *session, name string, content io.Reader) (err error) {
	defaults, err := c.ServerDefaults()
	if err != nil {
		return err
	}
	f, err := c.CreateFile(name, defaults.Replication, defaults.BlockSize, filestore.FileMode)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = f.Close() // stop the HDFS library's goroutines
		}
	}()
	stream, err := c.cipherOf(name)
	chownErr := c.chownToTargetOwner(name)
	if err := cmp.Or(err, chownErr); err != nil {
		return err
	}
	if stream != nil {
		content = cipher.StreamReader{S: stream, R: content}
	}
	_, err = io.Copy(f, content)
	if err == nil {
		err = f.Close()
	}
	for pause := 5 * time.Millisecond; hdfs.IsErrReplicating(err) && pause < nameNodeTimeout/2; pause *= 2 {
		sleepErr := admin.Sleep(s.ctx, pause)
		closeErr := f.Close()
		err = cmp.Or(sleepErr, closeErr)
	}
	pipeline, found := c.pipelines.LoadAndDelete(name)
	if found && hdfs.IsErrWritePipelineFailed(err) {
		excludedDataNodes.recordFailure(c.ctx, pipeline.([]dataNode))
	}
	return err
}

// RenameDir renames a directory. The response to a successful rename can be lost, so before a retry renameDir checks
// whether the destination already has the source's file ID. Hadoop's client relies on the NameNode's retry cache
// instead.
func (s *Store) RenameDir(from, to string) error {
	var id uint64
	return s.withRetry(func(c *session) (err error) {
		if id == 0 {
			if id, err = c.fileID(from); err != nil {
				return err
			}
		} else {
			destID, err := c.fileID(to)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			if destID == id {
				return nil
			}
		}
		return c.Rename(from, to)
	})
}

func (s *session) fileID(name string) (uint64, error) {
	info, err := s.Stat(name)
	if err != nil {
		return 0, err
	}
	status, _ := info.Sys().(*hdfs.FileStatus)
	return status.GetFileId(), nil
}

// RemoveAll implements [filestore.Store].
func (s *Store) RemoveAll(dir string) error {
	return s.withRetry(func(c *session) error { return c.RemoveAll(dir) })
}
