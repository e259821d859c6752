// Package ldapgroups looks up the groups of users in an LDAP directory. It corresponds to Hadoop's LdapGroupsMapping
// and RuleBasedLdapGroupsMapping, including the JNDI behavior that they rely on.
package ldapgroups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-ldap/ldap/v3"

	"gojn/internal/base/logging"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ssl"
)

// failoverDelay is how long to wait for a server before also querying the next server. Hadoop's default LDAP timeouts
// are a minute, but a NameNode aborts if a write to the journal takes more than 20 seconds.
const failoverDelay = 5 * time.Second

// FailsInJavaToo reports whether a lookup that failed with err would also fail on the Java JournalNode, which then
// treats the user as having no groups. That is the case, for example, if the servers are unreachable, reject the bind
// or the search, or exceed Hadoop's timeouts. If it reports false for an error, Java might have found groups, including
// one that an ACL blocks.
func FailsInJavaToo(err error) bool { return err != nil && !errors.As(err, &javaMaySucceed{}) }

// javaMaySucceed wraps the error of a lookup that must not count as "no groups", usually because it might have
// succeeded on the Java JournalNode.
type javaMaySucceed struct{ error }

func (e javaMaySucceed) Unwrap() error { return e.error }

// A Directory queries the servers of one LDAP directory. It is safe for concurrent use.
type Directory struct {
	conf      hadoopconf.LDAP
	tlsClient *ssl.NodeClient
	session   *Session
	log       *logging.Limited
	binds     bindGuard
}

// New returns a Directory without reading key stores or opening connections. The caller must close the session.
func New(conf hadoopconf.LDAP, session *Session, log *slog.Logger) *Directory {
	limited := logging.NewLimited(log, time.Minute, len(conf.Servers), time.Now)
	return &Directory{conf: conf, tlsClient: ssl.NewNodeClient(conf.TLS, log), session: session, log: limited}
}

// Check returns an error if a filter is invalid, or if a server uses TLS and the key stores cannot be read. It does not
// contact any server.
func (d *Directory) Check() error {
	errs := []error{checkFilters(d.conf)}
	if slices.ContainsFunc(d.conf.Servers, func(s hadoopconf.LDAPServer) bool { return s.TLS }) {
		errs = append(errs, d.tlsClient.Check())
	}
	return errors.Join(errs...)
}

// An attempt is the result of querying one server.
type attempt struct {
	server int
	groups []string
	err    error
}

// Groups returns the groups of user, or none if the user is unknown (LdapGroupsMapping.getGroupsSet). Use
// [FailsInJavaToo] to classify an error.
func (d *Directory) Groups(ctx context.Context, user string) ([]string, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	order := newServerOrder(d.conf, int(d.session.serverIndex.Load()))
	results := make(chan attempt, len(d.conf.Servers)) // large enough for all concurrent attempts
	var failure error
	for pending := 0; ; {
		if order.attemptsLeft > 0 && (pending == 0 || order.hasUntried()) {
			server := order.next()
			running.Go(func() { results <- d.runAttempt(ctx, server, user) })
			pending++
		}
		if pending == 0 {
			d.session.serverIndex.Store(int64(order.next())) // the next lookup resumes here, as there may be more servers than attempts
			return nil, failure
		}
		select {
		case <-time.After(failoverDelay):
		case result := <-results:
			pending--
			if result.err == nil {
				d.session.serverIndex.Store(int64(result.server))
				return d.convertCase(result.groups), nil
			}
			if ctx.Err() != nil {
				return nil, javaMaySucceed{result.err}
			}
			if failure == nil || FailsInJavaToo(failure) {
				failure = result.err
			}
			if isRefusedBind(result.err) && len(d.conf.BindUsers) > 1 {
				order.repeat(result.server) // the server is up and may accept the next bind user
			}
		}
	}
}

// isRefusedBind reports whether the server has rejected the bind user. Some servers answer with noSuchObject for an unknown user,
// which the JDK also turns into an AuthenticationException (LdapCtx.mapErrorCode). In a search that code means a wrong base.
func isRefusedBind(err error) bool {
	return errors.Is(err, errBind) && ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials, ldap.LDAPResultNoSuchObject)
}

// runAttempt looks up user on the server with the given index, and adds the server's address to any error.
func (d *Directory) runAttempt(ctx context.Context, server int, user string) attempt {
	groups, err := d.queryServer(ctx, d.conf.Servers[server], user)
	if err == nil {
		return attempt{server: server, groups: groups}
	}
	if ctx.Err() != nil {
		err = fmt.Errorf("timed out: %w", context.Cause(ctx))
	}
	return attempt{server: server, err: fmt.Errorf("cannot query the LDAP server %s: %w", d.conf.Servers[server].Address, err)}
}

// queryServer looks up user on one server. It prefers a new connection, because lookups are rare and a firewall may
// have dropped the session's idle connection. If the server rejects the bind user, later attempts use the next bind
// user.
func (d *Directory) queryServer(ctx context.Context, server hadoopconf.LDAPServer, user string) ([]string, error) {
	bindUser := d.session.bindUserIndex.Load()
	c, err := d.connectUnlessRefused(ctx, server, d.conf.BindUsers[bindUser])
	if isRefusedBind(err) {
		d.session.bindUserIndex.CompareAndSwap(bindUser, (bindUser+1)%int64(len(d.conf.BindUsers)))
	}
	if err != nil {
		return d.fallBack(ctx, server, user, err)
	}
	defer c.release()
	groups, err := c.groups(ctx, &d.conf, user)
	if err != nil {
		return nil, err
	}
	d.session.setFallback(c)
	return groups, nil
}

// fallBack looks up user over the connection that the session has kept open, after a new connection has failed with
// connectErr. It skips an unreachable server, which would only cost another timeout.
func (d *Directory) fallBack(ctx context.Context, server hadoopconf.LDAPServer, user string, connectErr error) ([]string, error) {
	if ctx.Err() != nil || isUnreachable(connectErr) {
		return nil, connectErr
	}
	c := d.session.borrow()
	if c == nil {
		return nil, connectErr
	}
	defer c.release()
	// A connection to another server is used only if it has kept this server from being tried. If it is dead, the
	// lookup finds that out, and the next attempt binds again.
	if c.server != server && !errors.As(connectErr, &earlierRefusal{}) {
		return nil, connectErr
	}
	groups, err := c.groups(ctx, &d.conf, user)
	if err != nil {
		return nil, fmt.Errorf("%w; on the previous connection: %w", connectErr, err)
	}
	d.log.Log(slog.LevelWarn, server.Address,
		"cannot open a new LDAP connection: group lookups work only while the old connection stays open",
		"server", server.Address, "error", connectErr)
	return groups, nil
}

func (d *Directory) convertCase(groups []string) []string {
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
