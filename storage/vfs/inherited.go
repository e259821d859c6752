package vfs

import (
	"fmt"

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
