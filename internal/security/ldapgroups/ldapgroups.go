// Package ldapgroups finds the groups of users in a directory (Java org.apache.hadoop.security.LdapGroupsMapping and
// RuleBasedLdapGroupsMapping, and what they rely on in JNDI).
package ldapgroups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
)

// Failure is a look-up that fails for Java's node too, which then takes the user to have no groups: a server refuses the connection or
// the search, or does not answer within Hadoop's limits. After any other error Java's node might have found groups.
type Failure struct{ Err error }

func (f *Failure) Error() string { return f.Err.Error() }

// Unwrap returns the cause.
func (f *Failure) Unwrap() error { return f.Err }

// doubt marks an error that Java's node might not have had.
type doubt struct{ error }

func (d doubt) Unwrap() error { return d.error }

// Directory asks the servers of a directory. Its methods may be called from any goroutine.
type Directory struct {
	conf   hadoopconf.LDAP
	stores *ssl.NodeClient
	// The indexes of the server and of the user that the next look-up begins with.
	server, user atomic.Int64
}

// New returns a Directory that has not read a store or opened a connection yet.
func New(conf hadoopconf.LDAP, log *slog.Logger) *Directory {
	return &Directory{conf: conf, stores: ssl.NewNodeClient(conf.TLS, log)}
}

// Check returns what will make every look-up fail: a filter or a key store that cannot be read. It asks no server.
func (d *Directory) Check() error {
	errs := []error{checkFilters(d.conf)}
	if slices.ContainsFunc(d.conf.Servers, func(s hadoopconf.LDAPServer) bool { return s.TLS }) {
		errs = append(errs, d.stores.Check())
	}
	return errors.Join(errs...)
}

// Groups returns the groups of a user, none for an unknown one (LdapGroupsMapping.getGroupsSet). The servers share the time until the
// deadline of ctx, so that one that hangs does not keep the others from being asked. The error may be a *Failure.
func (d *Directory) Groups(ctx context.Context, user string) ([]string, error) {
	servers := len(d.conf.Servers)
	first := int(d.server.Load())
	var last, doubted error
	attempts, refusals := 0, 0
	for turn := 0; (turn < servers || attempts < d.conf.Attempts) && refusals < d.conf.Attempts && ctx.Err() == nil; turn++ {
		server := (first + turn) % servers
		share, cancel := shareOf(ctx, servers-turn)
		for range min(d.conf.Attempts, d.conf.AttemptsBeforeFailover) {
			attempts++
			bindUser := d.user.Load()
			groups, err := d.try(share, d.conf.Servers[server], d.conf.Users[bindUser], user)
			if err == nil {
				cancel()
				d.server.Store(int64(server))
				return d.converted(groups), nil
			}
			last = fmt.Errorf("the LDAP server %s: %w", d.conf.Servers[server].Address, err)
			if errors.As(err, &doubt{}) {
				doubted = last
			}
			if ldap.IsErrorWithCode(err, ldap.LDAPResultInvalidCredentials) {
				refusals++ // a directory locks an account after several
				d.user.CompareAndSwap(bindUser, (bindUser+1)%int64(len(d.conf.Users)))
			}
			if share.Err() != nil || refusals == d.conf.Attempts {
				break
			}
		}
		cancel()
	}
	switch {
	case doubted != nil:
		return nil, doubted
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	return nil, &Failure{last}
}

// shareOf returns a context with an equal share of the time that ctx has left.
func shareOf(ctx context.Context, shares int) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok || shares <= 1 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(deadline)/time.Duration(shares))
}

// try looks up a user over a connection of its own. Look-ups are rare, and a firewall may forget a connection that is kept.
func (d *Directory) try(ctx context.Context, server hadoopconf.LDAPServer, as hadoopconf.LDAPUser, user string) (groups []string, err error) {
	c, err := d.connect(ctx, server)
	if err == nil {
		defer c.close()
		if err = c.bind(as); err == nil {
			groups, err = search{LDAP: &d.conf, find: c.find}.groups(user)
		}
	}
	switch {
	case err == nil:
	case ctx.Err() != nil:
		err = doubt{fmt.Errorf("no answer in time: %w", context.Cause(ctx))}
	case c != nil && c.wire.exhausted():
		err = doubt{fmt.Errorf("its answers are longer than %d bytes", maxAnswers)}
	}
	return groups, err
}

func (d *Directory) converted(groups []string) []string {
	for i, group := range groups {
		switch d.conf.Conversion {
		case hadoopconf.ToUpper:
			groups[i] = strings.ToUpper(group)
		case hadoopconf.ToLower:
			groups[i] = strings.ToLower(group)
		case hadoopconf.NoConversion:
		}
	}
	return groups
}
