// Package osuser looks up the user that the process runs as. Without cgo, package os/user reads only /etc/passwd and so
// misses users provided by SSSD, LDAP or nss_wrapper.
package osuser

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A User is an operating system account. Home is empty if the home directory is unknown.
type User struct{ Name, Home string }

// Current returns the current user, as a JVM would report it in user.name and user.home. The result is cached until the
// process gives up root's rights.
func Current() (User, error) {
	if os.Getuid() == 0 {
		return asRoot()
	}
	return asOtherUser()
}

var (
	asRoot      = sync.OnceValues(func() (User, error) { return lookUp(0) })
	asOtherUser = sync.OnceValues(func() (User, error) { return lookUp(os.Getuid()) })
)

// Named returns the account with the given name, if there is one.
func Named(name string) (u User, found bool) {
	if fields := strings.Split(commandOutput("getent", "passwd", "--", name), ":"); len(fields) == 7 {
		return User{fields[0], fields[5]}, true
	}
	if local, err := user.Lookup(name); err == nil { // A container may have no getent.
		return User{local.Username, local.HomeDir}, true
	}
	return User{}, false
}

// Groups returns the IDs of a user's groups, the primary group first. It returns nil if the user has no account.
func Groups(uid int) []int {
	var ids []string
	if name, _, found := strings.Cut(commandOutput("getent", "passwd", strconv.Itoa(uid)), ":"); found {
		ids = strings.Fields(commandOutput("id", "-G", "--", name))
	} else if local, err := user.LookupId(strconv.Itoa(uid)); err == nil { // A container may have no getent.
		others, _ := local.GroupIds() // It may have no /etc/group either.
		ids = append([]string{local.Gid}, others...)
	}
	var groups []int
	for _, id := range ids {
		if gid, err := strconv.Atoi(id); err == nil {
			groups = append(groups, gid)
		}
	}
	return groups
}

func lookUp(uid int) (User, error) {
	id := strconv.Itoa(uid)
	local, err := user.LookupId(id)
	if err == nil && os.Getenv("NSS_WRAPPER_PASSWD") == "" {
		return User{local.Username, local.HomeDir}, nil
	}
	entry := commandOutput("getent", "passwd", id)
	if fields := strings.Split(entry, ":"); len(fields) == 7 {
		return User{fields[0], fields[5]}, nil
	}
	if name := commandOutput("id", "-un"); name != "" {
		return User{name, os.Getenv("HOME")}, nil
	}
	if u, err := user.Current(); err == nil { // as a last resort, this uses $USER and $HOME
		return User{u.Username, u.HomeDir}, nil
	}
	return User{}, fmt.Errorf("cannot find a user name for UID %d", uid)
}

// commandOutput runs a command and returns its trimmed standard output, or "" if the command fails.
func commandOutput(command string, args ...string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, command, args...)
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(out))
}
