package owner

import (
	"cmp"
	"fmt"
	"os"
	"syscall"

	"gojn/internal/base/osuser"
	"gojn/storage/vfs"
)

// noGroup is the ID of the group that has no rights.
const noGroup = 65534

// Become makes the whole process the user who owns the directories, with that user's groups, and gives up root's
// rights for good. It does nothing unless the process runs as root and another user owns one of the directories.
// A missing directory is an error, so that its owner cannot keep the process root by moving it away for a moment. The
// command must not continue after an error.
//
// The caller must first read whatever only root may read: the site files, the ticket cache, and other input
// (see [KeepFiles]).
func Become(dirs ...string) error {
	if os.Geteuid() != rootUID {
		return nil
	}
	o, err := ownerOfAll(dirs)
	if err != nil || o.uid == rootUID {
		return err
	}
	groups := osuser.Groups(o.uid)
	if len(groups) == 0 { // A container's user has no account on the host. It must not get root's group.
		groups = []int{cmp.Or(o.gid, noGroup)}
	}
	if err := cmp.Or(syscall.Setgroups(groups), syscall.Setgid(groups[0]), syscall.Setuid(o.uid)); err != nil {
		return fmt.Errorf("cannot act as user id %d, who owns %s (%w): run the command as that user", o.uid, o.path, err)
	}
	if syscall.Setuid(rootUID) == nil { // The securebits can make a process keep its capabilities.
		return fmt.Errorf("cannot drop root privileges: run the command as user id %d, who owns %s", o.uid, o.path)
	}
	if vfs.OS().Access(os.TempDir()) != nil { // The directory is private to root, as with pam_tmpdir.
		return os.Unsetenv("TMPDIR")
	}
	return nil
}
