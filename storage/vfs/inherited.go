package vfs

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// InheritedAttrs returns a fingerprint of the attributes that a new file inherits from dir: the group, the default ACL and
// the SELinux label. The result is meant only for comparison and is never empty.
func InheritedAttrs(dir string) string {
	var stat unix.Stat_t
	err := unix.Stat(dir, &stat)
	text := fmt.Sprint(stat.Gid, stat.Mode&unix.S_ISGID, err)
	for _, name := range []string{"system.posix_acl_default", "system.nfs4_acl", "security.selinux"} {
		var value [4 << 10]byte
		n, err := unix.Getxattr(dir, name, value[:])
		text += fmt.Sprintf(" %x %v", value[:max(n, 0)], err)
	}
	return text
}

// GroupAndACL returns a fingerprint of whom the group permissions of a file apply to. The result is meant only for comparison. It is
// empty in a simulated file system.
func GroupAndACL(fsys FS, name string) (string, error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return "", err
	}
	if f.OS() == nil {
		return "", f.Close()
	}
	var stat unix.Stat_t
	var acl [4 << 10]byte
	err = unix.Fstat(int(f.OS().Fd()), &stat)
	n, _ := unix.Fgetxattr(int(f.OS().Fd()), "system.posix_acl_access", acl[:]) // Most files have no ACL.
	return fmt.Sprintf("%d %x", stat.Gid, acl[:max(n, 0)]), errors.Join(err, f.Close())
}
