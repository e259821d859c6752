package authorize

import (
	"context"
	"errors"
	"log/slog"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ldapgroups"
)

// A Lookup returns a user's groups from one source, such as LDAP. It may block until ctx is canceled.
type Lookup func(ctx context.Context, user string) ([]string, error)

// An outageError wraps a lookup error that the Java JournalNode treats as "no groups in this source". After any other
// error, the user is rejected if the blocked ACL lists groups, since the user might belong to one. An outage must not
// have that effect, or HDFS would stop whenever LDAP is down.
type outageError struct{ error }

func (o outageError) Unwrap() error { return o.error }

// errUnknownUser means that the system does not know the user. The id command reports this both for a deleted user and
// for every user of a directory service that is down.
var errUnknownUser = errors.New("no such user")

// newSources returns a Lookup for each source in conf. The filesOnly result reports whether a source uses the system's
// groups although the id command is missing; see SystemGroups.
func newSources(conf hadoopconf.GroupMapping, sessions []ldapgroups.Session, log *slog.Logger) (sources []Lookup, filesOnly bool) {
	for i, source := range conf.Sources {
		if source.LDAP != nil {
			sources = append(sources, ldapSource(*source.LDAP, &sessions[i], log))
			continue
		}
		var lookup Lookup
		lookup, filesOnly = SystemGroups()
		sources = append(sources, systemSource(lookup, conf, source))
	}
	return sources, filesOnly
}

func systemSource(lookup Lookup, conf hadoopconf.GroupMapping, source hadoopconf.GroupSource) Lookup {
	timedOut := errors.New("timed out (hadoop.security.groups.shell.command.timeout)")
	if source.Shell { // otherwise Java may use JNI, which has no timeout and would find the groups
		timedOut = outageError{timedOut}
	}
	return func(ctx context.Context, user string) ([]string, error) {
		ctx, cancel := context.WithTimeoutCause(ctx, hadoopconf.OrForever(conf.Timeout), timedOut)
		defer cancel()
		groups, err := lookup(ctx, user)
		if err == nil && len(groups) == 0 {
			return nil, outageError{errUnknownUser}
		}
		return groups, err
	}
}

func ldapSource(conf hadoopconf.LDAP, session *ldapgroups.Session, log *slog.Logger) Lookup {
	directory := ldapgroups.New(conf, session, log)
	if err := directory.Check(); err != nil {
		log.Warn("LDAP cannot be asked: users whose access depends on their groups are denied", "error", err,
			"remedy", "correct the keys for LDAP, or set hadoop.user.group.static.mapping.overrides")
	}
	return func(ctx context.Context, user string) ([]string, error) {
		groups, err := directory.Groups(ctx, user)
		if ldapgroups.FailsInJavaToo(err) {
			return nil, outageError{err}
		}
		return groups, err
	}
}
