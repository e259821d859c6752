package check

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"golang.org/x/sys/unix"

	"gojn/internal/admin/fsck"
	"gojn/internal/admin/owner"
	"gojn/internal/base/shell"
	"gojn/internal/daemon"
	"gojn/internal/fault"
	"gojn/internal/monitor"
	"gojn/jnserver/extension/fulldisk"
	"gojn/jnserver/peers"
	"gojn/storage"
	"gojn/storage/editlog"
	"gojn/storage/vfs"
)

// segmentReadTimeout limits the time spent verifying a journal's segments. The newest segments are read first.
const segmentReadTimeout = 3 * time.Second

// becomeOwner makes root act as the owner of the edits directories and of the configured journals in them, because root
// has permissions that the service lacks.
func (c *checker) becomeOwner() error {
	dirs := c.settings.UsedDirs()
	for _, j := range c.configuredJournals() {
		dirs = append(dirs, filepath.Join(c.settings.DirFor(j.Nameservice), j.ID))
	}
	unusable := func(dir string) bool { // checkDirectory reports the reason.
		_, err := os.Stat(dir)
		return err != nil
	}
	return owner.Become(slices.DeleteFunc(dirs, unusable)...)
}

func (c *checker) configuredJournals() []peers.Journal {
	others := peers.New(peers.Config{SharedEdits: c.settings.SharedEdits})
	defer others.Close()
	configured, _ := others.Journals() // The "peers" check reports these errors.
	return configured
}

// checkDirectory checks the permissions, file system and free space of an edits directory, and starts the checks of its
// journals.
func (c *checker) checkDirectory(ctx context.Context, s *subject, dir string) {
	roots, _ := fsck.Roots(dir, nil) // The directory may have no journals yet.
	if warning := owner.RootWarning(dir, roots...); warning != "" {
		s.addf(Warning, "%s", warning)
	}
	existing := dir // dir, or its nearest existing ancestor
	for {
		_, err := c.fsys.Stat(existing)
		if !errors.Is(err, fs.ErrNotExist) || !filepath.IsAbs(existing) {
			break
		}
		existing = filepath.Dir(existing)
	}
	if err := storage.CheckBaseDir(c.fsys, existing); err != nil {
		if cause, ok := errors.AsType[unix.Errno](err); ok { // Hadoop's message omits the errno
			err = fmt.Errorf("%w (%w)", err, cause)
		}
		const remedy = "use a directory that this user can create and write to, or run the check as the service user"
		s.addf(Failed, "%v; %s", err, vfs.MountRemedy(err, dir, remedy))
		return
	}
	if existing != dir {
		s.addf(Warning, "the directory does not exist, and would be created at startup: "+
			"unless this is a new node, correct dfs.journalnode.edits.dir or mount the disk")
		if warning := owner.MissingDirWarning(dir, existing); warning != "" {
			s.addf(Warning, "%s", warning)
		} else if os.Geteuid() == 0 {
			s.addf(Warning, "the check runs as root, which may have permissions that the service user lacks: "+
				"create the directory for the service user, and check again")
		}
	}
	c.CheckFileSystem(c.fsys, existing, s.logger())
	// Check the mount options concurrently with probeDisk, because both may wait for a slow sync.
	c.start(s.name, func(s *subject) { MountOptions(existing, s.logger()) })
	journals := c.startJournalChecks(ctx, dir, roots)
	info, err := c.fsys.Statfs(existing)
	if err != nil {
		s.addf(Failed, "%v", err)
		return
	}
	free := humanize.IBytes(info.FreeBytes)
	neededPerJournal := uint64(fulldisk.DefaultReserve.Promises + fulldisk.DefaultReserve.Segment + editlog.PreallocateSize)
	switch {
	case info.FreeBytes < uint64(max(journals, 1))*neededPerJournal:
		full := fault.DiskFull.Errorf("only %s is free, which is not enough for a new segment and each journal's reserve file: "+
			"free up space", free)
		s.add(Failed, full.WithRemedy(dir+"/journal"))
	case monitor.LowOnSpace(info):
		s.addf(Warning, "only %s and %d inodes are free: free up space", free, info.FreeInodes)
	}
	took, err := probeDisk(daemon.WarnWithoutDirSync(c.fsys, s.logger()), existing)
	if err != nil {
		s.addf(Failed, "%v; the edits need a local file system that supports file locks and fsync, such as ext4 or XFS", err)
		return
	}
	if took > monitor.SlowSync {
		s.addf(Warning, "the disk is slow: a sync took %v; measure the disk with journalnode bench disk", took.Round(time.Millisecond))
	}
	s.okf("%s with %s free; file locking works, and a sync took %v", info.Kind, free, took.Round(10*time.Microsecond))
}

// startJournalChecks starts a check for each journal in dir. It returns the number of journals that the node would open
// at startup.
func (c *checker) startJournalChecks(ctx context.Context, dir string, roots []string) (opened int) {
	configured := c.configuredJournals()
	for _, j := range configured {
		err := storage.CheckNodeType(c.fsys, filepath.Join(dir, j.ID))
		if err != nil && c.settings.DirFor(j.Nameservice) == dir {
			c.start("journal "+j.ID, func(s *subject) {
				s.addf(Failed, "%v; correct dfs.journalnode.edits.dir, or the journal's name", err)
			})
		}
	}
	for _, root := range roots {
		s := &subject{name: "journal " + filepath.Base(root), unconfigured: daemon.IsUnconfiguredJournal(configured, filepath.Base(root))}
		if !s.unconfigured {
			opened++
		}
		c.startSubject(s, func(s *subject) { checkJournal(ctx, s, root) })
	}
	return opened
}

// probeDisk locks, writes and syncs a scratch file in dir, and returns the duration of the sync. The file does not
// disturb a running node, because both gojn and Hadoop ignore stray files in the edits directory.
func probeDisk(fsys vfs.FS, dir string) (took time.Duration, err error) {
	name := filepath.Join(dir, ".gojn-check-"+rand.Text())
	f, err := fsys.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close(), fsys.Remove(name)) }()
	if err := f.Lock(); err != nil {
		return 0, err
	}
	second, err := fsys.OpenFile(name, os.O_RDWR, 0)
	if err == nil {
		err = errors.Join(second.Lock(), second.Close())
	}
	if !errors.Is(err, vfs.ErrLocked) {
		return 0, errors.Join(errors.New("file locking does not work: a second JournalNode could use the same directory"), err)
	}
	if _, err := f.WriteAt(make([]byte, 4096), 0); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := f.SyncData(); err != nil {
		return 0, err
	}
	return time.Since(began), fsys.SyncDir(dir)
}

func checkJournal(ctx context.Context, s *subject, root string) {
	if err := checkPermissions(root); err != nil {
		s.addf(Failed, "%v; %s", err, vfs.MountRemedy(err, root, owner.Remedy(vfs.OS(), root)))
		return
	}
	if _, err := os.Stat(filepath.Join(root, "previous")); err == nil {
		s.addf(Warning, "an HDFS upgrade is not finalized: finalize it or roll it back before you switch to gojn")
	}
	reading, cancel := context.WithTimeout(ctx, segmentReadTimeout)
	defer cancel()
	report, segments := fsck.CheckNewest(reading, root)
	for _, f := range report.Findings {
		if f.Repairable() {
			s.add(Warning, fault.Damaged.Errorf("txids %s: %s; gojn fetches them from the other nodes", f.Range, f.Reason))
		} else {
			s.add(Failed, fault.Unreadable.Errorf("%s", f.Reason).WithRemedy(root))
		}
	}
	if report.Copies < segments && (reading.Err() != nil || len(report.Findings) == 0) {
		s.unexaminedf("only %d of %d segments were read, the newest first: journalnode fsck %s reads them all",
			report.Copies, segments, shell.Quote(root))
	}
	s.okf("its metadata is valid, and %d of %d segments were verified", report.Copies, segments)
}

// checkPermissions verifies that the current user has the permissions that a node needs on everything under root. It
// uses access(2) instead of opening the files, because the running node has locked one of them.
func checkPermissions(root string) error {
	return filepath.WalkDir(root+"/", func(path string, d fs.DirEntry, err error) error {
		if err == nil {
			if err = unix.Access(path, requiredAccess(d)); err != nil {
				err = fmt.Errorf("%s: %w", path, err)
			}
		}
		if errors.Is(err, fs.ErrNotExist) { // the file was finalized or purged during the walk
			return nil
		}
		return err
	})
}

// requiredAccess returns the access(2) mode that a node needs for a file or directory of a journal.
func requiredAccess(d fs.DirEntry) uint32 {
	if d.IsDir() {
		return unix.R_OK | unix.W_OK | unix.X_OK
	}
	name := d.Name()
	inProgress := strings.HasPrefix(name, "edits_inprogress_") && !strings.Contains(name, ".")
	if inProgress || name == "in_use.lock" || name == "committed-txid" {
		return unix.R_OK | unix.W_OK
	}
	return unix.R_OK
}
