// Package osuser finds the user that the process runs as. Without cgo, package os/user reads only /etc/passwd, where the users of
// SSSD, LDAP and nss_wrapper are missing.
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

// User is an account. Home is "" if it is not known.
type User struct{ Name, Home string }

// Current returns the user as a JVM has it in user.name and user.home. It is looked up once.
var Current = sync.OnceValues(func() (User, error) { return lookUp(os.Getuid()) })

func lookUp(uid int) (User, error) {
	id := strconv.Itoa(uid)
	local, err := user.LookupId(id)
	if err == nil && os.Getenv("NSS_WRAPPER_PASSWD") == "" {
		return User{local.Username, local.HomeDir}, nil
	}
	if fields := strings.Split(output("getent", "passwd", id), ":"); len(fields) == 7 {
		return User{fields[0], fields[5]}, nil
	}
	if name := output("id", "-un"); name != "" {
		return User{name, os.Getenv("HOME")}, nil
	}
	if u, err := user.Current(); err == nil { // at last by USER and HOME
		return User{u.Username, u.HomeDir}, nil
	}
	return User{}, fmt.Errorf("the user with the id %d has no name", uid)
}

// output returns what a command prints, "" if it fails.
func output(command string, args ...string) string {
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
