package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net"
	"os"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/internal/admin"
	"gojn/internal/base/shell"
)

// hdfsStore counts a file as durable when it is closed and the NameNode knows its replicas: the library has no hsync.
type hdfsStore struct {
	ctx     context.Context
	options hdfs.ClientOptions
	root    string
	pause   time.Duration // before the second try; it doubles
	hurried atomic.Bool   // a call has failed for good: the next, perhaps of thousands, do not wait as long

	life    context.Context // of the connections
	end     func()
	mu      sync.Mutex
	current *session
}

const hdfsTries = 8

func newHDFSStore(ctx context.Context, o hdfs.ClientOptions, root string) *hdfsStore {
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	release := context.AfterFunc(ctx, func() { time.AfterFunc(500*time.Millisecond, cancel) }) // time to remove what is half written
	return &hdfsStore{ctx: ctx, options: o, root: root, pause: 100 * time.Millisecond, life: life, end: func() { release(); cancel() }}
}

// transient reports whether err is not the answer of a working NameNode.
func transient(err error) bool {
	if remote := hdfs.Error(nil); errors.As(err, &remote) {
		return strings.HasSuffix(remote.Exception(), ".RetriableException") || noDataNodeLeft(err)
	}
	for _, answer := range []error{fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, fs.ErrInvalid, syscall.ENOTEMPTY} {
		if errors.Is(err, answer) {
			return false
		}
	}
	return err != nil && !Refused(err)
}

func noDataNodeLeft(err error) bool {
	remote := hdfs.Error(nil)
	return errors.As(err, &remote) && strings.Contains(remote.Message(), "excluded in this operation")
}

// do calls op until its result is not transient, each time in a new session.
func (s *hdfsStore) do(op func(*session) error) error {
	for try := 1; ; try++ {
		c, err := s.session()
		if err == nil {
			if err = c.call(op); transient(err) {
				s.drop(c)
			}
		}
		if c != nil && errors.Is(err, fs.ErrPermission) {
			return unreadable{fmt.Errorf("%w: if another user has written there, run as the superuser: hdfs dfs -chown -R USER %s", err, shell.Quote(s.root))}
		} else if !transient(err) {
			return err
		}
		if try < hdfsTries && (try < 2 || !s.hurried.Load()) && admin.Sleep(s.ctx, s.pause<<(try-1)) == nil {
			continue
		}
		if s.hurried.Store(true); c == nil || errors.As(err, new(*net.OpError)) {
			return unreadable{err}
		}
		return err
	}
}

func (s *session) call(op func(*session) error) (err error) {
	defer catch(&err)
	return op(s)
}

func (s *hdfsStore) session() (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		c, err := connect(s.life, s.options, s.root)
		if err != nil {
			return nil, err
		}
		s.current = c
	}
	return s.current, nil
}

func (s *hdfsStore) drop(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == c {
		c.close()
		s.current = nil
	}
}

func (s *hdfsStore) close() error {
	s.end()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current != nil {
		s.current.close()
		s.current = nil
	}
	return nil
}

func (s *hdfsStore) list(dir string) (names []string, err error) {
	err = s.do(func(c *session) error {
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
	err = s.do(func(c *session) error {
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
	if err := s.do(r.open); err != nil {
		return err
	}
	err := use(r)
	if err != nil && r.failure != nil { // in whatever words use has put it
		return r.failure
	}
	return err
}

// hdfsReader goes on where it was after a failure.
type hdfsReader struct {
	store   *hdfsStore
	name    string
	offset  int64
	session *session
	file    *hdfs.FileReader
	failure error
}

// checkedRead is less than the 512 bytes that a checksum covers. Given room for those, the library reads into the caller's buffer
// and, if the checksum is wrong, returns the bytes without an error. Given less, it checks first and turns to the next replica.
const checkedRead = 256

func (r *hdfsReader) Read(p []byte) (n int, err error) {
	atEnd := false
	r.failure = r.store.do(func(c *session) error {
		err := r.open(c)
		for err == nil && n < len(p) {
			var got int
			got, err = r.file.Read(p[n:min(n+checkedRead, len(p))])
			n, r.offset = n+got, r.offset+int64(got)
		}
		if atEnd = err == io.EOF && r.file != nil; atEnd { //nolint:errorlint // a wrapped one is the end of a connection
			return nil
		}
		return err
	})
	if atEnd && n == 0 {
		return 0, io.EOF
	}
	return n, r.failure
}

func (r *hdfsReader) open(c *session) error {
	if r.session == c {
		return nil
	}
	r.reset()
	f, err := c.Open(r.name)
	if err == nil {
		err = checkPlain(r.name, f.Stat())
	}
	if err == nil {
		_, err = f.Seek(r.offset, io.SeekStart)
	}
	if err == nil {
		r.session, r.file = c, f
	}
	return err
}

func (r *hdfsReader) reset() {
	if r.file != nil {
		_ = r.file.Close()
	}
	r.session, r.file = nil, nil
}

var errEncryptionZone = refusef("encryption zones are not supported: name a directory outside of them")

// checkPlain refuses the files whose blocks the library would mistake for their content.
func checkPlain(name string, info os.FileInfo) error {
	switch status, _ := info.Sys().(*hdfs.FileStatus); {
	case status.GetEcPolicy() != nil:
		return refusef("%s: erasure coding is not supported: use a directory with hdfs ec -setPolicy -replicate", name)
	case status.GetFileEncryptionInfo() != nil:
		return errEncryptionZone
	}
	return nil
}

// ownerOf returns the status of name or, if that is missing, of its nearest parent.
func (s *session) ownerOf(name string) (*hdfs.FileStatus, error) {
	info, err := s.Stat(name)
	if missing(err) && name != "/" {
		return s.ownerOf(path.Dir(name))
	} else if err != nil {
		return nil, err
	}
	status, _ := info.Sys().(*hdfs.FileStatus)
	return status, nil
}

// handOver does for a superuser what ownedFS does for root. Other users are denied it.
func (s *session) handOver(name string) error {
	if s.owner.GetOwner() == s.User() || s.owner.GetPermission().GetPerm()&syscall.S_ISVTX != 0 {
		return nil
	}
	if err := s.Chown(name, s.owner.GetOwner(), s.owner.GetGroup()); transient(err) {
		return err
	}
	return nil
}

func (s *hdfsStore) mkdir(dir string) error {
	return s.do(func(c *session) error {
		if err := c.Mkdir(dir, dirMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		return c.handOver(dir)
	})
}

func (s *hdfsStore) mkdirAll(dir string) error {
	if _, err := s.size(dir); !missing(err) || dir == "/" {
		return err
	}
	if err := s.mkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	return s.mkdir(dir)
}

// write goes through a local file: the library cannot recover a pipeline, so a failure means writing all again.
func (s *hdfsStore) write(name string, fill func(io.Writer) error) error {
	spool, err := os.CreateTemp("", "journalnode")
	if err != nil {
		return fmt.Errorf("no place for a file on its way to HDFS, set TMPDIR: %w", err)
	}
	defer spool.Close()
	if err := os.Remove(spool.Name()); err != nil {
		return err
	}
	if err := fill(spool); err != nil {
		return err
	}
	again := false
	return s.do(func(c *session) error {
		if again {
			if err := c.RemoveAll(name); err != nil {
				return err
			}
		}
		again = true
		return s.upload(c, name, io.NewSectionReader(spool, 0, math.MaxInt64))
	})
}

func (s *hdfsStore) upload(c *session, name string, content io.Reader) (err error) {
	defaults, err := c.ServerDefaults()
	if err != nil {
		return err
	}
	f, err := c.CreateFile(name, defaults.Replication, defaults.BlockSize, fileMode)
	var remote hdfs.Error
	if errors.As(err, &remote) && remote.Exception() == "org.apache.hadoop.hdfs.UnknownCryptoProtocolVersionException" {
		return errEncryptionZone
	} else if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = f.Close() // it ends the library's goroutines
		}
	}()
	info, err := c.Stat(name)
	if err != nil {
		return err
	}
	if err := cmp.Or(checkPlain(name, info), c.handOver(name)); err != nil {
		return err
	}
	if _, err = io.Copy(f, content); err == nil {
		err = f.Close()
	}
	for pause := 5 * time.Millisecond; hdfs.IsErrReplicating(err) && pause < nameNodeTimeout/2; pause *= 2 {
		err = cmp.Or(admin.Sleep(s.ctx, pause), f.Close())
	}
	if noDataNodeLeft(err) {
		excluded.forgive()
	} else if pipeline := pipelineOf(f); transient(err) && len(pipeline) > 0 {
		if _, failed := c.Stat(name); failed == nil { // else it was the NameNode, or the session's end
			excluded.blame(pipeline, err)
		}
	}
	return err
}

func (s *hdfsStore) renameDir(from, to string) error {
	return s.do(func(c *session) error { return c.Rename(from, to) })
}

func (s *hdfsStore) removeAll(dir string) error {
	return s.do(func(c *session) error { return c.RemoveAll(dir) })
}
