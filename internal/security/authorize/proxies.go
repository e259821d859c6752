package authorize

import (
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
)

// Proxies has the users that may act for others (Java ProxyUsers, DefaultImpersonationProvider). It does not change.
type Proxies struct {
	users   map[string]proxy // by short name
	ask     Directory
	release compat.Release
}

type proxy struct {
	users ACL
	hosts Machines
}

// NewProxies reads the lists. The error joins a *hadoopconf.KeyError for each that cannot be read.
func NewProxies(conf hadoopconf.Authorization, ask Directory) (*Proxies, error) {
	p := &Proxies{users: map[string]proxy{}, ask: ask, release: conf.Release}
	var errs []error
	for name, lists := range conf.ProxyUsers {
		hosts, err := ask.Machines(lists.Hosts)
		errs = append(errs, err)
		p.users[name] = proxy{newACL(lists.Users.Value, lists.Groups.Value), hosts}
	}
	return p, errors.Join(errs...)
}

// NeedsGroups reports whether a list has groups.
func (p *Proxies) NeedsGroups() bool {
	for _, u := range p.users {
		if u.users.HasGroups() {
			return true
		}
	}
	return false
}

// Check returns a *Denied if a caller acts for another user and may not. It may block until ctx ends, to look up groups.
func (p *Proxies) Check(ctx context.Context, c Caller) error {
	if c.RealUser == "" {
		return nil
	}
	groupsOf := func(user string) []string {
		groups, _ := p.ask.Groups(ctx, user) // a user whose groups are unknown is in none
		return groups
	}
	allowed := p.users[c.ShortRealUser] // without lists it allows no user
	text := ""
	switch {
	case c.ShortUser == "" || !allowed.users.allows(c, groupsOf):
		text = fmt.Sprintf("User: %s is not allowed to impersonate %s", c.RealUser, c.User)
	case !allowed.hosts.Includes(c.Address):
		slash := "/" // 3.x prints a java.net.InetAddress
		if compat.Hadoop2Denials.In(p.release) {
			slash = ""
		}
		text = fmt.Sprintf("Unauthorized connection for super-user: %s from IP %s%s", c.RealUser, slash, c.Address)
	default:
		return nil
	}
	return &Denied{Text: text, Log: "Authorization failed for " + c.String() + ": " + text}
}
