package backup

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
	"gojn/internal/base/shell"
)

// An hdfsStore is a store in HDFS. It considers a file durable once the file is closed and the NameNode knows its
// replicas.
type hdfsStore struct {
	ctx context.Context
	hdfsConfig
	initialDelay time.Duration  // delay before the first retry; it doubles with each further retry
	failFast     atomic.Bool    // set once an operation gives up; later ones, perhaps thousands, retry only once
	backoffs     []atomic.Int32 // nameNodeClient.backoffs for each of nameNodes

	connCtx context.Context // canceled to close all connections
	cancel  func()
	mu      sync.Mutex
	current *hdfsSession
}

// An operation is retried for about 13 seconds. While a standby may still become active, it is retried for about three
// minutes, which is at least as long as Hadoop's client retries.
const (
	hdfsTries     = 8
	failoverTries = maxBackoffs + 1
)

var errChecksums = errors.New("each replica has an invalid checksum")

func newHDFSStore(ctx context.Context, p hdfsConfig) *hdfsStore {
	connCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	// Keep the connections open briefly after ctx is canceled, so that partly written files can be removed.
	release := context.AfterFunc(ctx, func() { time.AfterFunc(500*time.Millisecond, cancel) })
	return &hdfsStore{
		ctx:          ctx,
		hdfsConfig:   p,
		initialDelay: 100 * time.Millisecond,
		backoffs:     make([]atomic.Int32, len(p.nameNodes)),
		connCtx:      connCtx,
		cancel: func() {
			release()
			cancel()
		},
	}
}

// isTransient reports whether err is worth retrying, as opposed to a refusal or a definitive response from a working
// NameNode.
func isTransient(err error) bool {
	var remote hdfs.Error
	if errors.As(err, &remote) {
		return strings.HasSuffix(remote.Exception(), ".RetriableException")
	}
	definitive := []error{fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, fs.ErrInvalid, syscall.ENOTEMPTY, errDenied}
	for _, target := range definitive {
		if errors.Is(err, target) {
			return false
		}
	}
	return err != nil && !Refused(err)
}

// withRetry calls op, and after a transient error retries it in a new session, up to a limited number of times.
func (s *hdfsStore) withRetry(op func(*hdfsSession) error) error {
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
				err, shell.Quote(s.root))
		case c != nil && err.Error() == "invalid checksum" && !c.dataNodeFailed.Load():
			err = errChecksums
		case weakProtectionPattern.MatchString(err.Error()):
			err = fmt.Errorf("%w; the target cluster offers weaker SASL protection than the site files require: "+
				"if that cluster has its own site files, specify their directory with --target-config", err)
		}
		return wrapAccessError(err)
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

func (s *hdfsSession) runRecovering(op func(*hdfsSession) error) (err error) {
	defer recoverAsError(&err)
	return op(s)
}

func (s *hdfsStore) currentSession() (*hdfsSession, error) {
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

func (s *hdfsStore) discardSession(c *hdfsSession) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == c {
		c.close()
		s.current = nil
	}
}

func (s *hdfsStore) close() error {
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil {
		s.current.close()
		s.current = nil
	}
	return nil
}

func (s *hdfsStore) list(dir string) (names []string, err error) {
	err = s.withRetry(func(c *hdfsSession) error {
		entries, err := c.ReadDir(dir)
		names = nil
		for _, e := range entries {
			if e.IsDir() {
				names = append(names, e.Name())
			}
		}
		return err
	})
	return names, err
}

func (s *hdfsStore) size(name string) (size int64, err error) {
	err = s.withRetry(func(c *hdfsSession) error {
		info, err := c.Stat(name)
		if err == nil {
			size = info.Size()
		}
		return err
	})
	return size, err
}

func (s *hdfsStore) read(name string, use func(io.Reader) error) error {
	r := &hdfsReader{store: s, name: name}
	defer r.reset()
	if err := s.withRetry(r.open); err != nil {
		return err
	}
	return consumeReader(r, use)
}

// An hdfsReader reads a file in HDFS. After a transient failure it reopens the file and resumes at the same offset.
type hdfsReader struct {
	store   *hdfsStore
	name    string
	offset  int64
	session *hdfsSession
	file    *hdfs.FileReader
	cipher  cipher.Stream // nil unless the file is in an encryption zone
}

func (r *hdfsReader) Read(p []byte) (n int, err error) {
	err = r.store.withRetry(func(c *hdfsSession) error {
		err := r.open(c)
		if err != nil {
			return err
		}
		n, err = r.file.Read(p)
		if n > 0 || err == io.EOF { //nolint:errorlint // a wrapped EOF means a lost connection
			return nil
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

func (r *hdfsReader) open(c *hdfsSession) error {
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

func (r *hdfsReader) reset() {
	if r.file != nil {
		_ = r.file.Close()
	}
	r.session = nil
	r.file = nil
}

// chownToTargetOwner gives the named file to the owner of the target directory, unless that directory is sticky. The
// chown fails for anyone but a superuser, so errors are ignored unless they are transient. See ownerPreservingFS for
// the purpose.
func (s *hdfsSession) chownToTargetOwner(name string) error {
	sticky := s.owner.GetPermission().GetPerm()&syscall.S_ISVTX != 0
	if s.owner.GetOwner() == s.User() || sticky {
		return nil
	}
	if err := s.Chown(name, s.owner.GetOwner(), s.owner.GetGroup()); isTransient(err) {
		return err
	}
	return nil
}

func (s *hdfsStore) mkdir(dir string) error {
	return s.withRetry(func(c *hdfsSession) error {
		if err := c.Mkdir(dir, dirMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		return c.chownToTargetOwner(dir)
	})
}

func (s *hdfsStore) mkdirAll(dir string) error {
	if _, err := s.size(dir); !isNotExist(err) || dir == "/" {
		return err
	}
	if err := s.mkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return s.mkdir(dir)
}

// write spools the content to a local file and then uploads it, because a failed upload must restart from the
// beginning.
func (s *hdfsStore) write(name string, fill func(io.Writer) error) error {
	spool, err := admin.TempFile()
	if err != nil {
		return err
	}
	defer spool.Close()
	if err := fill(spool); err != nil {
		return err
	}
	isRetry := false
	return s.withRetry(func(c *hdfsSession) error {
		if isRetry {
			if err := c.RemoveAll(name); err != nil {
				return err
			}
		}
		isRetry = true
		return s.upload(c, name, io.NewSectionReader(spool, 0, math.MaxInt64))
	})
}

func (s *hdfsStore) upload(c *hdfsSession, name string, content io.Reader) (err error) {
	defaults, err := c.ServerDefaults()
	if err != nil {
		return err
	}
	f, err := c.CreateFile(name, defaults.Replication, defaults.BlockSize, fileMode)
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

// renameDir renames a directory. The response to a successful rename can be lost, so before a retry renameDir checks
// whether the destination already has the source's file ID. Hadoop's client relies on the NameNode's retry cache
// instead.
func (s *hdfsStore) renameDir(from, to string) error {
	var id uint64
	return s.withRetry(func(c *hdfsSession) (err error) {
		if id == 0 {
			if id, err = c.fileID(from); err != nil {
				return err
			}
		} else {
			destID, err := c.fileID(to)
			if err != nil && !isNotExist(err) {
				return err
			}
			if destID == id {
				return nil
			}
		}
		return c.Rename(from, to)
	})
}

func (s *hdfsSession) fileID(name string) (uint64, error) {
	info, err := s.Stat(name)
	if err != nil {
		return 0, err
	}
	status, _ := info.Sys().(*hdfs.FileStatus)
	return status.GetFileId(), nil
}

func (s *hdfsStore) removeAll(dir string) error {
	return s.withRetry(func(c *hdfsSession) error { return c.RemoveAll(dir) })
}
