package authorize

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// SystemGroups returns a Lookup that runs the id command, and so covers all sources in nsswitch.conf, such as SSSD and
// LDAP. If id is missing, as in a minimal container image, filesOnly is true. The Lookup then reads only /etc/passwd
// and /etc/group, or always fails if the system has other sources.
func SystemGroups() (lookup Lookup, filesOnly bool) {
	if path, err := exec.LookPath("id"); err == nil {
		return idGroups(path), false
	}
	nsswitch, _ := os.ReadFile("/etc/nsswitch.conf") // if it is missing, only local files are used
	if source := nonFileSource(string(nsswitch), os.Getenv); source != "" {
		return func(context.Context, string) ([]string, error) {
			return nil, fmt.Errorf("groups also come from %s, which cannot be queried because the id command is missing", source)
		}, true
	}
	return fileGroups, true
}

var nsswitchEntry = regexp.MustCompile(`(?m)^\s*(?:passwd|group|initgroups):([^#\n]*)`)

// nonFileSource returns the name of a configured source of users or groups other than the local files, or "" if there
// is none. It ignores systemd, which only supplies the users of its own services.
func nonFileSource(nsswitch string, getenv func(string) string) string {
	if getenv("NSS_WRAPPER_PASSWD")+getenv("NSS_WRAPPER_GROUP") != "" {
		return "nss_wrapper"
	}
	for _, m := range nsswitchEntry.FindAllStringSubmatch(nsswitch, -1) {
		for source := range strings.FieldsSeq(m[1]) {
			if !slices.Contains([]string{"files", "compat", "systemd"}, source) && !strings.ContainsAny(source, "[=]") {
				return source
			}
		}
	}
	return ""
}

// isValidUserName reports whether user could be the name of a system account.
func isValidUserName(user string) bool {
	return user != "" && !strings.ContainsFunc(user, func(r rune) bool { return r == ':' || unicode.IsControl(r) })
}

// looksLikeUID reports whether the id command might interpret name as a user ID, and so return another user's groups.
func looksLikeUID(name string) bool { return strings.Trim(name, "+0123456789") == "" }

// idGroups returns a Lookup that runs the id command at path, like Java's ShellBasedUnixGroupsMapping but without a
// shell. Group names may contain spaces, so it requests NUL-separated output if id supports that. Groups without a name
// are omitted.
func idGroups(path string) Lookup {
	return func(ctx context.Context, name string) ([]string, error) {
		if !isValidUserName(name) {
			return nil, nil
		}
		if looksLikeUID(name) { // some directory services allow numeric account names
			names, _, err := runID(ctx, path, "-un", name)
			if err != nil || !slices.Equal(names, []string{name}) {
				return nil, err
			}
		}
		for _, nulFlag := range []string{"z", ""} {
			names, complete, err := runID(ctx, path, "-Gn"+nulFlag, name)
			failedWithoutOutput := len(names) == 0 && !complete && (err == nil || errors.Is(err, errIDFailed))
			if failedWithoutOutput && nulFlag != "" {
				continue // the user is unknown, or id does not support -z
			}
			if err != nil {
				return nil, err
			}
			if complete || len(names) == 0 {
				return names, nil
			}
			numbers, _, err := runID(ctx, path, "-G"+nulFlag, name)
			if err != nil {
				return nil, err
			}
			if len(numbers) != len(names) {
				return nil, fmt.Errorf("%s printed %d group names but %d group IDs", path, len(names), len(numbers))
			}
			var known []string
			for i, group := range names {
				if group != numbers[i] {
					known = append(known, group)
				}
			}
			return known, nil
		}
		return nil, nil
	}
}

var (
	errIDFailed = errors.New("command failed")
	// notFoundMessages matches the messages that coreutils and BusyBox print for an unknown user or a group without a
	// name. Some NSS sources signal "not found" with an errno, whose text id appends.
	notFoundMessages = regexp.MustCompile(
		`(?im)^.*(no such user(: (No such (file or directory|process)|Invalid argument|Value too large.*))?$|` +
			`: unknown user |cannot find name for (group|user) ID|: unknown ID ).*\n?`)
)

// runID runs the id command and returns the fields of its output. If the user is unknown or a group has no name,
// complete is false and err is nil. Any other failure is an error.
func runID(ctx context.Context, path, flags, name string) (words []string, complete bool, err error) {
	cmd := exec.CommandContext(ctx, path, flags, "--", name)
	cmd.Env = append(os.Environ(), "LC_ALL=C") // inherit the environment, which configures nss_wrapper and others
	cmd.WaitDelay = time.Second
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err = cmd.Run()
	if ctx.Err() != nil {
		return nil, false, fmt.Errorf("%s %s: %w", path, flags, context.Cause(ctx))
	}
	var exit *exec.ExitError
	if err != nil && (!errors.As(err, &exit) || exit.ExitCode() != 1) {
		return nil, false, fmt.Errorf("%s %s: %w", path, flags, err)
	}
	if strings.HasSuffix(flags, "z") {
		words = slices.DeleteFunc(strings.Split(stdout.String(), "\x00"), func(w string) bool { return w == "" })
	} else {
		words = strings.Fields(stdout.String())
	}
	if other := notFoundMessages.ReplaceAllString(stderr.String(), ""); other != "" && err != nil {
		return words, false, fmt.Errorf("%s %s: %w: %.200q", path, flags, errIDFailed, strings.TrimSpace(other))
	}
	return words, err == nil, nil
}

// fileGroups returns the groups of the named user from /etc/passwd and /etc/group.
func fileGroups(_ context.Context, name string) ([]string, error) {
	u, err := user.Lookup(name)
	if _, ok := errors.AsType[user.UnknownUserError](err); ok {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	ids, err := u.GroupIds()
	if err != nil {
		return nil, err
	}
	var groups []string
	for _, id := range ids {
		if group, err := user.LookupGroupId(id); err == nil {
			groups = append(groups, group.Name)
		}
	}
	return groups, nil
}
