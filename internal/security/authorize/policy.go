package authorize

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
)

// A Policy holds the ACLs and host lists of each protocol (Java ServiceAuthorizationManager). It is immutable.
type Policy struct {
	rules     map[string]protocolRule
	directory Directory
	release   compat.Release
}

type protocolRule struct {
	allowed, blocked           ACL
	allowedHosts, blockedHosts Machines
	clientPrincipal            string // if set, the only principal that may connect; may contain _HOST
}

// NewPolicy parses the service ACLs and host lists in conf. The error joins one *hadoopconf.KeyError per invalid list.
func NewPolicy(conf hadoopconf.Authorization, directory Directory) (*Policy, error) {
	p := &Policy{rules: map[string]protocolRule{}, directory: directory, release: conf.Release}
	var errs []error
	for _, s := range conf.Services {
		hosts, err := directory.Machines(s.Hosts)
		blocked, err2 := directory.Machines(s.BlockedHosts)
		errs = append(errs, err, err2)
		p.rules[s.Protocol] = protocolRule{ParseACL(s.ACL.Value), ParseACL(s.BlockedACL.Value), hosts, blocked, s.Client}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return p, nil
}

// NeedsGroups reports whether any ACL in the policy lists groups.
func (p *Policy) NeedsGroups() bool {
	for _, r := range p.rules {
		if r.allowed.HasGroups() || r.blocked.HasGroups() {
			return true
		}
	}
	return false
}

// Check returns a *Denied if c may not connect (Java Server.authorize, ServiceAuthorizationManager.authorize). Looking
// up the caller's groups and host name may block until ctx is canceled.
func (p *Policy) Check(ctx context.Context, c Caller) error {
	if c.Protocol == "" {
		return denied("Null protocol not authorized", c, ": the client named no protocol")
	}
	r, ok := p.rules[c.Protocol]
	if !ok {
		return denied("Unknown protocol: "+c.Protocol, c, ": this node does not serve that protocol")
	}
	client, errDNS := p.expectedClient(ctx, r, c)
	var errGroups error
	groupsOf := func(user string) []string {
		groups, err := p.directory.Groups(ctx, user)
		errGroups = errors.Join(errGroups, err)
		return groups
	}
	wrongPrincipal := client != "" && c.User != client
	anonymous := c.ShortUser == "" // Java rejects an anonymous user regardless of the ACLs
	rejected := wrongPrincipal || anonymous || !r.allowed.hasCaller(c, groupsOf) || r.blocked.hasCaller(c, groupsOf)
	// If a group lookup in the ACL checks above failed, the user may belong to a blocked group.
	mayBeBlocked := errGroups != nil && r.blocked.HasGroups()
	if rejected || mayBeBlocked {
		cause := ": denied by configured ACL"
		switch {
		case compat.Hadoop2Denials.In(p.release):
			cause = ", expected client Kerberos principal is " + cmp.Or(client, "null")
		case client != "":
			cause = ": this service is only accessible by " + client // Java reports this even if an ACL was the reason
		}
		d := denied(fmt.Sprintf("User %s is not authorized for protocol interface %s%s", c, c.Protocol, cause), c, cause)
		if errGroups != nil {
			d.LogText += " (the lookup of the user's groups failed)"
		}
		if errDNS != nil {
			d.LogText += " (the reverse DNS lookup of the client's address failed)"
		}
		return d
	}
	if !r.allowedHosts.Includes(c.Address) || r.blockedHosts.Includes(c.Address) {
		return denied(fmt.Sprintf("Host %s is not authorized for protocol interface %s", c.Address, c.Protocol), c,
			" from host = "+c.Address.String())
	}
	return nil
}

// expectedClient returns the only principal that may connect from the caller's address, or "" if any principal may. If
// the DNS lookup fails, _HOST is replaced by the IP address, as in Java.
func (p *Policy) expectedClient(ctx context.Context, r protocolRule, c Caller) (string, error) {
	if !kerberos.NeedsHost(r.clientPrincipal) {
		return r.clientPrincipal, nil
	}
	host, err := p.directory.NameOf(ctx, c.Address,
		func(host string) bool { return kerberos.WithHost(r.clientPrincipal, host) == c.User })
	return kerberos.WithHost(r.clientPrincipal, host), err
}

func denied(text string, c Caller, cause string) *Denied {
	return &Denied{Text: text, LogText: fmt.Sprintf("Authorization failed for %s for protocol=interface %s%s", c, c.Protocol, cause)}
}
