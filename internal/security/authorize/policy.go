package authorize

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/principals"
)

// Policy has the lists of each protocol (Java ServiceAuthorizationManager). It does not change.
type Policy struct {
	rules   map[string]rule
	ask     Directory
	release compat.Release
}

type rule struct {
	allowed, blocked           ACL
	allowedHosts, blockedHosts Machines
	client                     string // the only principal that may connect, with _HOST; "" for any
}

// NewPolicy reads the lists. The error joins a *hadoopconf.KeyError for each that cannot be read.
func NewPolicy(conf hadoopconf.Authorization, ask Directory) (*Policy, error) {
	p := &Policy{rules: map[string]rule{}, ask: ask, release: conf.Release}
	var errs []error
	for _, s := range conf.Services {
		hosts, err := ask.Machines(s.Hosts)
		blocked, err2 := ask.Machines(s.BlockedHosts)
		errs = append(errs, err, err2)
		p.rules[s.Protocol] = rule{ParseACL(s.ACL.Value), ParseACL(s.BlockedACL.Value), hosts, blocked, s.Client}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return p, nil
}

// NeedsGroups reports whether a list has groups.
func (p *Policy) NeedsGroups() bool {
	for _, r := range p.rules {
		if r.allowed.HasGroups() || r.blocked.HasGroups() {
			return true
		}
	}
	return false
}

// Check returns a *Denied if a caller may not connect (Java Server.authorize, ServiceAuthorizationManager.authorize). It may block
// until ctx ends, to look up the caller's groups and the name of its machine.
func (p *Policy) Check(ctx context.Context, c Caller) error {
	if c.Protocol == "" {
		return denied("Null protocol not authorized", c, ": none named")
	}
	r, ok := p.rules[c.Protocol]
	if !ok {
		return denied("Unknown protocol: "+c.Protocol, c, ": not known here")
	}
	client, errDNS := p.expectedClient(ctx, r, c)
	var missing error
	groupsOf := func(user string) []string {
		groups, err := p.ask.Groups(ctx, user)
		missing = errors.Join(missing, err)
		return groups
	}
	// Java fails for an anonymous user, whatever the lists are. A user whose groups are unknown may be in a blocked one.
	if client != "" && c.User != client || c.ShortUser == "" || !r.allowed.allows(c, groupsOf) || r.blocked.allows(c, groupsOf) ||
		missing != nil && r.blocked.HasGroups() {
		cause := ": denied by configured ACL"
		switch {
		case compat.Hadoop2Denials.In(p.release):
			cause = ", expected client Kerberos principal is " + cmp.Or(client, "null")
		case client != "":
			cause = ": this service is only accessible by " + client // Java says so also if a list was the reason
		}
		d := denied(fmt.Sprintf("User %s is not authorized for protocol interface %s%s", c, c.Protocol, cause), c, cause)
		if missing != nil {
			d.Log += " (the user's groups are not known)"
		}
		if errDNS != nil {
			d.Log += " (DNS does not answer, so the name of the caller's address is not known)"
		}
		return d
	}
	if !r.allowedHosts.Includes(c.Address) || r.blockedHosts.Includes(c.Address) {
		return denied(fmt.Sprintf("Host %s is not authorized for protocol interface %s", c.Address, c.Protocol), c,
			" from host = "+c.Address.String())
	}
	return nil
}

// expectedClient returns the only principal that may call from the caller's address, "" if any may. After an error of DNS it has the
// address in place of the host, as in Java.
func (p *Policy) expectedClient(ctx context.Context, r rule, c Caller) (string, error) {
	if !principals.NeedsHost(r.client) {
		return r.client, nil
	}
	host, err := p.ask.NameOf(ctx, c.Address, func(host string) bool { return principals.WithHost(r.client, host) == c.User })
	return principals.WithHost(r.client, host), err
}

func denied(text string, c Caller, cause string) *Denied {
	return &Denied{Text: text, Log: fmt.Sprintf("Authorization failed for %s for protocol=interface %s%s", c, c.Protocol, cause)}
}
